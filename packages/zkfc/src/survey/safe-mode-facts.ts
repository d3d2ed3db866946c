/** Queries a NameNode for the facts on which a pause for safe mode depends. */
import {
  classifySafeMode,
  fetchFutureBytes,
  fetchText,
  mayHideBlocksFromFuture,
  SAFE_MODE,
} from '@baton/hadoop'
import type { SafeModeCause, WebEndpoint } from '@baton/hadoop'
import type { SafeModeFacts } from '../core/readiness/safe-mode-pause-end.ts'
import type { FactSource } from './serving-facts.ts'

/** Resolves to undefined unless `/jmx` shows whether the NameNode has found blocks from the future. */
export async function fetchSafeModeCause(web: WebEndpoint): Promise<SafeModeCause | undefined> {
  const message = await fetchText(web, SAFE_MODE)
  if (message === undefined) return undefined
  const cause = classifySafeMode(message)
  if (!mayHideBlocksFromFuture(cause)) return cause
  const bytes = await fetchFutureBytes(web)
  if (bytes === undefined) return undefined
  return bytes > 0 ? 'blocksFromFuture' : cause
}

interface RpcPort {
  /** Reads the safe mode without its cause, if `/jmx` does not say. */
  fetchSafeMode(): Promise<string | undefined>
  acceptsConnection(): Promise<boolean>
}

export async function fetchSafeModeFacts(
  { id, web, fetchStatus }: FactSource,
  port: RpcPort,
): Promise<SafeModeFacts> {
  const [status, cause] = await Promise.all([fetchStatus(), fetchSafeModeCause(web)])
  if (status === undefined && cause === undefined)
    return { id, isGone: !(await port.acceptsConnection()) }
  // The web port says `active` as soon as an activation begins, even if that never ends.
  if (status === undefined || status.isBusy) return { id, cause }
  const isOff = cause === undefined && (await port.fetchSafeMode()) === ''
  return { id, state: status.state, cause: isOff ? 'off' : cause }
}
