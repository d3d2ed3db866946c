/** Queries a NameNode for the facts on which a pause for safe mode depends. */
import {
  classifySafeMode,
  fetchFutureBytes,
  fetchNumber,
  fetchPendingReportCount,
  fetchText,
  LIVE_COUNT,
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

/** `fetchByRpc` reads the safe mode without its cause, if `/jmx` does not say. */
export async function fetchSafeModeFacts(
  { id, web, fetchStatus }: FactSource,
  fetchByRpc: () => Promise<string | undefined>,
): Promise<SafeModeFacts> {
  const [status, shown] = await Promise.all([fetchStatus(), fetchSafeModeCause(web)])
  // The web port says `active` as soon as an activation begins, even if that never ends.
  if (status === undefined || status.isBusy) return { id, cause: shown }
  const { state } = status
  if (shown === undefined)
    return { id, state, ...((await fetchByRpc()) === '' && { cause: 'off' }) }
  if (shown !== 'off') return { id, state, cause: shown }
  return state === 'active'
    ? { id, state, cause: shown, liveCount: await fetchNumber(web, LIVE_COUNT) }
    : { id, state, cause: shown, pendingReportCount: await fetchPendingReportCount(web) }
}
