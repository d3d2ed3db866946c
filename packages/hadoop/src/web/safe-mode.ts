/** Finds out whether a NameNode is in safe mode, and why. */
import { every, poll } from '@baton/runtime'
import type { Address } from '@baton/runtime'
import { IpcError, RemoteException } from '../ipc/index.ts'
import type { IpcClient, IpcConnection } from '../ipc/index.ts'
import { ClientProtocol, SAFEMODE_GET } from '../protocol/index.ts'
import { fetchMsSinceLoad } from './edit-log-tailer.ts'
import { nameNodeAttribute } from './jmx.ts'
import type { WebEndpoint } from './jmx.ts'
import { fetchNumber, LIVE_COUNT } from './name-node-beans.ts'

/**
 * Why a NameNode is in safe mode.
 * - `startup`: it has not left safe mode since its start, and waits for block reports.
 * - `blocksFromFuture`: DataNodes have blocks that are newer than the namespace, as after a start
 *   from an old image (`BlockManagerSafeMode.checkBlocksWithFutureGS`).
 * - `permanent`: an administrator has entered safe mode, or has set a threshold above 1.
 * - `other`: a full disk, or an unknown cause.
 */
export type SafeModeCause = 'off' | 'startup' | 'blocksFromFuture' | 'permanent' | 'other'

/**
 * Reads the cause from a safe mode message (`BlockManagerSafeMode.getSafeModeTip`). If an
 * administrator or a full disk has turned safe mode on as well, Hadoop reports only that cause.
 */
export function classifySafeMode(message: string): SafeModeCause {
  if (message === '') return 'off'
  if (message.includes('generation stamps in future')) return 'blocksFromFuture'
  if (message.includes('turned on manually') || hasUnreachableThreshold(message)) return 'permanent'
  return /The reported blocks|The number of live datanodes/.test(message) ? 'startup' : 'other'
}

/** Reads what a NameNode lacks to leave safe mode. Undefined if its message names nothing. */
export function findSafeModeNeed(message: string): 'space' | 'blocks' | 'dataNodes' | undefined {
  if (message.includes('Resources are low')) return 'space'
  if (message.includes('needs additional')) return 'blocks'
  return message.includes('needs an additional') ? 'dataNodes' : undefined
}

/** True if a health check has failed because of `dfs.ha.nn.not-become-active-in-safemode`. */
export function isUnhealthyInSafeMode(problem: string): boolean {
  return problem.includes('UNHEALTHY to ZKFC in Safemode')
}

/** True if a safe mode message shows a `dfs.namenode.safemode.threshold-pct` above 1. */
export function hasUnreachableThreshold(message: string): boolean {
  // Java writes the number with the decimal separator of its locale.
  const [, whole, fraction] = /to reach the threshold (\d+)[.,](\d+)/.exec(message) ?? []
  return Number(`${whole}.${fraction}`) > 1
}

/** Resolves to the number of block reports that a standby has queued, or undefined on a failure. */
export function fetchPendingReportCount(web: WebEndpoint): Promise<number | undefined> {
  return fetchNumber(web, nameNodeAttribute('FSNamesystem', 'PendingDataNodeMessageCount'))
}

/** By default, Hadoop caches its metrics for 10 s. `hadoop-metrics2.properties` can set any period. */
export const QUEUE_PROOF_MS = 11_000
const RENEWAL_POLL_MS = 500
const STAMP_MS = 2000

/**
 * Resolves to true if a standby provably holds no block report. That takes up to `limitMs`, because
 * the count is known to be fresh only when the cache of the metrics is seen to change. All DataNodes
 * must be alive too, because `BlockManager.removeBlocksAssociatedTo` drops the reports of a dead one.
 */
export async function proveQueueEmpty(web: WebEndpoint, limitMs: number): Promise<boolean> {
  const { clock } = web.access
  const endMs = clock.now() + limitMs
  const firstStamp = await fetchMsSinceLoad(web, STAMP_MS)
  if (firstStamp === undefined) return false
  const stamp = await poll(() => fetchMsSinceLoad(web, STAMP_MS), {
    ...every(clock, RENEWAL_POLL_MS),
    first: firstStamp,
    limitMs: endMs - clock.now(),
    isDone: one => one !== firstStamp,
  })
  if (stamp === undefined || stamp === firstStamp) return false
  if ((await fetchPendingReportCount(web)) !== 0) return false
  const [liveCount = 0, deadCount, retiredCount] = await Promise.all([
    fetchNumber(web, LIVE_COUNT),
    fetchNumber(web, nameNodeAttribute('FSNamesystemState', 'NumDeadDataNodes')),
    fetchNumber(web, nameNodeAttribute('FSNamesystemState', 'NumDecomDeadDataNodes')),
  ])
  return liveCount > 0 && deadCount !== undefined && deadCount === retiredCount
}

/**
 * Once an administrator or a full disk has turned safe mode on as well, Hadoop's message no longer
 * mentions blocks that are newer than the namespace.
 */
export function mayHideBlocksFromFuture(cause: SafeModeCause): boolean {
  return cause === 'permanent' || cause === 'other'
}

/** Resolves to the size of the blocks that are newer than the namespace, or undefined on a failure. */
export function fetchFutureBytes(web: WebEndpoint): Promise<number | undefined> {
  return fetchNumber(web, nameNodeAttribute('NameNodeStatus', 'BytesWithFutureGenerationStamps'))
}

/** Completes a safe mode message that hides blocks from the future. */
export async function revealBlocksFromFuture(web: WebEndpoint, message: string): Promise<string> {
  if (!mayHideBlocksFromFuture(classifySafeMode(message))) return message
  if (((await fetchFutureBytes(web)) ?? 0) === 0) return message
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
  via?: IpcConnection,
): Promise<string | undefined> {
  const options = { rpcTimeoutMs: limitMs, connectTimeoutMs: limitMs, isUrgent: true, via }
  try {
    const request = { action: SAFEMODE_GET }
    const { result } = await ipc.call(address, ClientProtocol.setSafeMode, request, options)
    return result ? 'Safe mode is ON. The cause is unknown, because /jmx cannot be read.' : ''
  } catch (error) {
    if (error instanceof IpcError || error instanceof RemoteException) return undefined
    throw error
  }
}
