/** The settings of a writer, and its calls to the JournalNodes with their timeouts. */
import { QJOURNAL_KEYS, QJOURNAL_TIMEOUT_KEYS } from '@baton/hadoop'
import type { QJournalProtocol } from '@baton/hadoop'
import type { NamespaceInfo } from '@baton/hadoop'
import type { Address } from '@baton/runtime'
import { defaultsOf, type ValuesOf } from '@baton/runtime/settings'

export type QuorumTimeouts = Readonly<ValuesOf<typeof QJOURNAL_TIMEOUT_KEYS>>

/** Hadoop's default timeouts. */
export const QUORUM_TIMEOUTS: QuorumTimeouts = defaultsOf(QJOURNAL_TIMEOUT_KEYS)
export const QUEUED_EDITS_BYTES_MAX = defaultsOf(QJOURNAL_KEYS).queuedEditsBytesMax

/** The settings with which a writer (a NameNode) writes to one journal. */
export interface WriterOptions {
  readonly journalNodes: readonly Address[]
  readonly journalId: string
  readonly nameServiceId?: string | undefined
  readonly namespace: NamespaceInfo
  readonly timeouts: QuorumTimeouts
  readonly queuedEditsBytesMax: number
  /**
   * If true, the writer sends the committed txid to the JournalNodes even when it has no further
   * edits to send. A standby that tails in-progress segments then sees the newest edits without
   * waiting for the next write (HDFS-10519).
   */
  readonly updateCommittedTxid: boolean
}

type Methods = typeof QJournalProtocol
export type NodeMethod = Exclude<keyof Methods, 'name'>
export type RequestTo<M extends NodeMethod> = Parameters<Methods[M]['encodeRequest']>[0]
export type ResponseOf<M extends NodeMethod> = ReturnType<Methods[M]['decodeResponse']>

/** A call to one JournalNode. Each JournalNode has at most one outstanding call. */
export interface NodeCall {
  readonly method: NodeMethod
  readonly request: object
  readonly timeoutMs: number
}

/** The methods that have their own timeout setting. All others use `operationsMs`. */
const TIMEOUTS: { readonly [M in NodeMethod]?: keyof QuorumTimeouts } = {
  getJournalState: 'getJournalStateMs',
  newEpoch: 'newEpochMs',
  prepareRecovery: 'prepareRecoveryMs',
  acceptRecovery: 'acceptRecoveryMs',
  startLogSegment: 'startSegmentMs',
  journal: 'writeTxnsMs',
  finalizeLogSegment: 'finalizeSegmentMs',
}
/** If a heartbeat takes longer than this, the connection is closed and opened again. */
const HEARTBEAT_TIMEOUT_MS = 5_000

export function timeoutOf(method: NodeMethod, timeouts: QuorumTimeouts): number {
  if (method === 'heartbeat') return Math.min(HEARTBEAT_TIMEOUT_MS, timeouts.writeTxnsMs)
  return timeouts[TIMEOUTS[method] ?? 'operationsMs']
}
