/** Queries a NameNode for the facts that only the guard of safe mode needs. */
import {
  ClientProtocol,
  IpcError,
  nameNodeAttribute,
  RemoteException,
  SAFEMODE_GET,
} from '@baton/hadoop'
import type { IpcClient, WebEndpoint } from '@baton/hadoop'
import type { Address } from '@baton/runtime'
import { classifySafeMode } from '../core/readiness/readiness.ts'
import { fetchNumber } from './name-node-beans.ts'

/** Resolves to the number of block reports that a standby has queued, or undefined on a failure. */
export function fetchPendingReportCount(web: WebEndpoint): Promise<number | undefined> {
  return fetchNumber(web, nameNodeAttribute('FSNamesystem', 'PendingDataNodeMessageCount'))
}

/**
 * Completes a safe mode message. Once an administrator or a full disk has turned safe mode on as
 * well, Hadoop's message no longer mentions blocks that are newer than the namespace.
 */
export async function revealBlocksFromFuture(web: WebEndpoint, message: string): Promise<string> {
  const cause = classifySafeMode(message)
  if (cause !== 'permanent' && cause !== 'other') return message
  const bytes = nameNodeAttribute('NameNodeStatus', 'BytesWithFutureGenerationStamps')
  if (((await fetchNumber(web, bytes)) ?? 0) === 0) return message
  return `${message} The NameNode has also detected blocks with generation stamps in future.`
}

/**
 * Stands in for the safe mode message if `/jmx` cannot be read. The RPC does not give the cause of
 * the safe mode. Resolves to undefined if it fails too.
 */
export async function fetchSafeModeByRpc(
  ipc: IpcClient,
  address: Address,
  limitMs: number,
): Promise<string | undefined> {
  const limits = { rpcTimeoutMs: limitMs, connectTimeoutMs: limitMs }
  try {
    const request = { action: SAFEMODE_GET }
    const { result } = await ipc.call(address, ClientProtocol.setSafeMode, request, limits)
    return result ? 'Safe mode is ON. The cause is unknown, because /jmx cannot be read.' : ''
  } catch (error) {
    if (error instanceof IpcError || error instanceof RemoteException) return undefined
    throw error
  }
}
