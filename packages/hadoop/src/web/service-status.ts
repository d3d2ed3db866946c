/*
 * Asks a NameNode for its HA state, and tells a busy NameNode from an unreachable one.
 *
 * While a NameNode holds its lock, heartbeats occupy all its handlers, and every call waits. But a
 * call also waits if the process is stopped, or if the host is lost after it has accepted the
 * connection. So a NameNode is *busy* only if its web port or its lifeline port answers meanwhile.
 * A call that is rejected as too busy waits in the same way (`ipc/too-busy.ts`).
 */
import { formatAddress, within } from '@baton/runtime'
import type { Address, Clock } from '@baton/runtime'
import { IpcError, RemoteException } from '../ipc/index.ts'
import type { IpcClient } from '../ipc/index.ts'
import { HAServiceProtocol } from '../protocol/index.ts'
import type { ServiceStatus } from '../protocol/index.ts'
import { nameNodeAttribute } from './jmx.ts'
import type { WebEndpoint } from './jmx.ts'
import { fetchText, SAFE_MODE } from './name-node-beans.ts'

export interface ObservedStatus extends ServiceStatus {
  /**
   * Present if calls have to wait. The status then proves no role, because it may come from the web
   * port, which reports a new state when a transition begins (Hadoop 3.4.3 `HAState.setStateInternal`).
   */
  readonly isBusy?: true
}

export interface NameNodePorts {
  readonly address: Address
  /** The lifeline port, or `address` if there is none. */
  readonly healthAddress: Address
  readonly web: WebEndpoint
}

/** The other ports are asked after this time. The whole query can exceed its limit by as much. */
export const OTHER_PORTS_AFTER_MS = 500
const STATE = nameNodeAttribute('NameNodeStatus', 'State')

/** Resolves with the status of a NameNode that answers or is busy. Otherwise it rejects like a call. */
export async function askServiceStatus(
  { ipc, clock }: { readonly ipc: IpcClient; readonly clock: Clock },
  { address, healthAddress, web }: NameNodePorts,
  limitMs: number,
): Promise<ObservedStatus> {
  const limits = { rpcTimeoutMs: limitMs, connectTimeoutMs: limitMs }
  const ask = (at: Address) => ipc.call(at, HAServiceProtocol.getServiceStatus, {}, limits)
  const asked = ask(address)
  const settled = await within(clock, OTHER_PORTS_AFTER_MS, Promise.allSettled([asked]))
  if (settled !== undefined) return asked
  const hasLifeline = formatAddress(healthAddress) !== formatAddress(address)
  const fromLifeline = hasLifeline ? ask(healthAddress).catch(unlessOfPeer) : undefined
  const fromWeb = fetchWebStatus(web, limitMs)
  try {
    return await asked
  } catch (error) {
    const isPending = error instanceof IpcError && error.code === 'timeout'
    const status = isPending ? ((await fromWeb) ?? (await fromLifeline)) : undefined
    if (status === undefined) throw error
    return { ...status, isBusy: true }
  }
}

async function fetchWebStatus(
  web: WebEndpoint,
  limitMs: number,
): Promise<ServiceStatus | undefined> {
  const [state, safeMode] = await Promise.all([
    fetchText(web, STATE, limitMs),
    fetchText(web, SAFE_MODE, limitMs),
  ])
  if (state === 'active') return { state, readyToBecomeActive: true }
  if (state === 'observer') return { state, readyToBecomeActive: false }
  if (state !== 'standby' || safeMode === undefined) return undefined
  return {
    state,
    readyToBecomeActive: safeMode === '',
    ...(safeMode && { notReadyReason: safeMode }),
  }
}

/** Turns the failure of a call into undefined. Programming errors are rethrown. */
export function unlessOfPeer(error: unknown): undefined {
  if (!(error instanceof IpcError || error instanceof RemoteException)) throw error
}
