/** The inputs, effects and timeouts of the writer's state machine. */
import { QJOURNAL_KEYS, QJOURNAL_TIMEOUT_KEYS } from '@baton/hadoop'
import type { QJournalProtocol } from '@baton/hadoop'
import type { NamespaceInfo } from '@baton/hadoop'
import type { Address } from '@baton/runtime'
import { defaultsOf, type ValuesOf } from '@baton/runtime/settings'
import type { QuorumError } from './quorum-error.ts'
import type { NodeOutcome } from './quorum-call.ts'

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

/** Calls that must succeed on every JournalNode, not only on a majority. */
export type EveryNodeCall =
  | { readonly method: 'isFormatted' }
  | { readonly method: 'format'; readonly force: boolean }

/**
 * An input of the writer's state machine. `ticket` is the id of a request. The `done` or `failed`
 * effect that completes the request carries the same id.
 */
export type QuorumInput =
  | { readonly kind: 'recover'; readonly ticket: number }
  | {
      readonly kind: 'startLogSegment'
      readonly ticket: number
      readonly txid: number
      readonly layoutVersion: number
    }
  /**
   * Writes `count` ops starting at `firstTxid`. The state machine keeps `records`, so the caller
   * must not modify that buffer afterwards.
   */
  | {
      readonly kind: 'journal'
      readonly ticket: number
      readonly firstTxid: number
      readonly count: number
      readonly records: Uint8Array
    }
  | {
      readonly kind: 'finalizeLogSegment'
      readonly ticket: number
      readonly firstTxid: number
      readonly lastTxid: number
    }
  /**
   * Asks the JournalNodes to purge old segments. Nobody waits for the result, so this input has no
   * `ticket` to identify a reply.
   */
  | { readonly kind: 'purgeLogs'; readonly minTxidToKeep: number }
  | { readonly kind: 'everyNode'; readonly ticket: number; readonly call: EveryNodeCall }
  /** The result of the outstanding call to a JournalNode. */
  | { readonly kind: 'answer'; readonly node: number; readonly outcome: NodeOutcome }
  | { readonly kind: 'tick' }
  | { readonly kind: 'close' }

export type QuorumEffect =
  | { readonly kind: 'call'; readonly node: number; readonly call: NodeCall }
  /** Aborts the outstanding call to a JournalNode after a timeout. Its outcome is unknown. */
  | { readonly kind: 'abandon'; readonly node: number }
  | { readonly kind: 'done'; readonly ticket: number; readonly result: unknown }
  | { readonly kind: 'failed'; readonly ticket: number; readonly error: QuorumError }
  /** Reports that the writer has stopped permanently. All further requests fail. */
  | { readonly kind: 'ended'; readonly error: QuorumError }
  /**
   * Asks for a log roll: a JournalNode that missed edits is reachable again, but can rejoin only
   * when a new segment starts.
   */
  | { readonly kind: 'rollWanted'; readonly node: number }
  | { readonly kind: 'log'; readonly level: 'info' | 'warn'; readonly message: string }
