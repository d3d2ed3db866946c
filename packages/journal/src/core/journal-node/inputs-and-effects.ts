/**
 * What the core of a journal is told, what it wants done, and the values both speak of.
 *
 * One storage operation is under way at a time: its outcome is the input that goes on with the call
 * that asked for it. Txids are numbers; `INVALID_TXID` is none.
 */
import type {
  AcceptRecoveryRequest,
  CanRollBackRequest,
  DiscardSegmentsRequest,
  FinalizeLogSegmentRequest,
  FormatRequest,
  JournalRequest,
  NewEpochRequest,
  PersistedRecoveryPaxosData,
  PrepareRecoveryRequest,
  PurgeLogsRequest,
  RequestInfo,
  StartLogSegmentRequest,
  StorageInfo,
} from '@baton/hadoop'
import type { JournalErrorKind } from './journal-error.ts'

/** A segment as its file says it. */
export interface Segment {
  readonly firstTxid: number
  /** undefined: unknown since a disk operation on it failed; scan it before use. */
  readonly lastTxid: number | undefined
  readonly isInProgress: boolean
}

/** What a storage directory holds. */
export interface StoredJournal {
  /** undefined: not formatted. */
  readonly info: StorageInfo | undefined
  readonly promisedEpoch: number
  readonly writerEpoch: number
  readonly committedTxid: number
  /** By first txid, ascending; none is empty. */
  readonly segments: readonly Segment[]
  /** Recoveries accepted and not yet finalized, each with its file in place. */
  readonly accepted: readonly PersistedRecoveryPaxosData[]
}

/** Calls that run one after the other. `journal-rpc.ts` answers those that only read. */
export type JournalCall =
  | { readonly method: 'format'; readonly request: FormatRequest }
  | { readonly method: 'newEpoch'; readonly request: NewEpochRequest }
  | { readonly method: 'journal'; readonly request: JournalRequest }
  | { readonly method: 'heartbeat'; readonly request: { readonly reqInfo: RequestInfo } }
  | { readonly method: 'startLogSegment'; readonly request: StartLogSegmentRequest }
  | { readonly method: 'finalizeLogSegment'; readonly request: FinalizeLogSegmentRequest }
  | { readonly method: 'purgeLogs'; readonly request: PurgeLogsRequest }
  | { readonly method: 'prepareRecovery'; readonly request: PrepareRecoveryRequest }
  | { readonly method: 'acceptRecovery'; readonly request: AcceptRecoveryRequest }
  | { readonly method: 'doPreUpgrade'; readonly request: object }
  | { readonly method: 'doUpgrade'; readonly request: { readonly sInfo: StorageInfo } }
  | { readonly method: 'doFinalize'; readonly request: object }
  | { readonly method: 'canRollBack'; readonly request: CanRollBackRequest }
  | { readonly method: 'doRollback'; readonly request: object }
  | { readonly method: 'discardSegments'; readonly request: DiscardSegmentsRequest }
  /** Of the syncer: a finalized segment was fetched beside the others. */
  | { readonly method: 'addFinalized'; readonly request: FinalizedSegment }
  /** Of the restorer: everything of a lost disk was put in place. */
  | { readonly method: 'restored'; readonly request: RestoredJournal }

export interface FinalizedSegment {
  readonly startTxId: number
  readonly endTxId: number
}

/** Read from a majority of the other JournalNodes. */
export interface RestoredJournal {
  readonly info: StorageInfo
  readonly promisedEpoch: number
  readonly writerEpoch: number
  readonly committedTxid: number
  /** What waits in `edits.sync`: each of them must be there, up to its last txid at least. */
  readonly segments: readonly RestoredSegment[]
}

export interface RestoredSegment {
  readonly firstTxid: number
  readonly lastTxid: number
  readonly isInProgress: boolean
}

/** Done one at a time, each durable once its outcome says so. */
export type StorageOperation =
  | { readonly kind: 'savePromisedEpoch'; readonly epoch: number }
  | { readonly kind: 'saveWriterEpoch'; readonly epoch: number }
  /** A new file with its header, replacing one without txns or with one; then open for writing. */
  | { readonly kind: 'createSegment'; readonly txid: number; readonly layoutVersion: number }
  /** `isSynced` false: the edits are safe elsewhere, this JournalNode is catching up. */
  | {
      readonly kind: 'append'
      readonly records: Uint8Array
      readonly lastTxid: number
      readonly isSynced: boolean
    }
  /** The open file ends with its last op from now on. */
  | { readonly kind: 'closeSegment' }
  /** The open file stays as it is. */
  | { readonly kind: 'abandonSegment' }
  | { readonly kind: 'finalizeSegment'; readonly startTxid: number; readonly endTxid: number }
  /** Outcome: `segment`, undefined where no file begins there or it was empty (moved aside). */
  | { readonly kind: 'scanSegment'; readonly txid: number }
  /** All ops up to `endTxid` are durable, and nothing but padding stands behind them. */
  | { readonly kind: 'settleSegment'; readonly txid: number; readonly endTxid: number }
  /** Beside the segment, durable, checked to end with `endTxid`. */
  | {
      readonly kind: 'fetchSegment'
      readonly txid: number
      readonly endTxid: number
      readonly epoch: number
      readonly url: string
    }
  /** What was fetched replaces the segment. */
  | { readonly kind: 'installSegment'; readonly txid: number; readonly epoch: number }
  | { readonly kind: 'saveAccepted'; readonly data: PersistedRecoveryPaxosData }
  | { readonly kind: 'deleteAccepted'; readonly txid: number }
  /** Outcome: `purged`. What cannot be removed stays until the next purge. */
  | { readonly kind: 'purge'; readonly minTxidToKeep: number }
  /** Removes what an upgrade kept for a rollback; a segment may be open. */
  | { readonly kind: 'finalizeUpgrade' }
  /** Outcomes of those below: `stored`. */
  | { readonly kind: 'format'; readonly info: StorageInfo; readonly isForced: boolean }
  | { readonly kind: 'restore'; readonly restored: RestoredJournal }
  | { readonly kind: 'discard'; readonly startTxid: number }
  | { readonly kind: 'preUpgrade' }
  | { readonly kind: 'upgrade'; readonly info: StorageInfo }
  | { readonly kind: 'rollback' }
  /** Outcome: `answer`. */
  | {
      readonly kind: 'canRollBack'
      readonly info: StorageInfo
      readonly previous: StorageInfo
      readonly targetLayoutVersion: number
    }
  /** Takes over a segment that the syncer fetched; outcome `answer`: whether it was needed. */
  | { readonly kind: 'addFinalized'; readonly startTxid: number; readonly endTxid: number }

export type StorageOutcome =
  | { readonly kind: 'done' }
  | { readonly kind: 'segment'; readonly segment: Segment | undefined }
  | { readonly kind: 'stored'; readonly stored: StoredJournal }
  | { readonly kind: 'answer'; readonly answer: boolean }
  /** The first txids of the segments, and of the decisions, that are gone. */
  | {
      readonly kind: 'purged'
      readonly segments: readonly number[]
      readonly decisions: readonly number[]
    }
  | {
      readonly kind: 'failed'
      readonly error: JournalErrorKind
      readonly message: string
    }

export type JournalInput =
  /** `client`: who asks, for messages. */
  | {
      readonly kind: 'call'
      readonly ticket: number
      readonly client: string
      readonly call: JournalCall
    }
  | { readonly kind: 'outcome'; readonly outcome: StorageOutcome }
  /** What is missing before the journal can be restored; undefined: it is not being restored. */
  | { readonly kind: 'waits'; readonly why: string | undefined }
  /**
   * Another program deleted the files of these segments. They are compared by identity, so that a
   * segment that was fetched again in the meantime stays.
   */
  | { readonly kind: 'deleted'; readonly segments: ReadonlySet<Segment> }

export type JournalEffect =
  | { readonly kind: 'storage'; readonly operation: StorageOperation }
  | { readonly kind: 'answer'; readonly ticket: number; readonly response: object }
  | { readonly kind: 'refuse'; readonly ticket: number; readonly error: Error }
  /** Written when there is time; a crash may lose it without harm. */
  | { readonly kind: 'saveCommitted'; readonly txid: number }
  /** A newer writer waits: give up the fetch that is under way, its outcome is `failed`. */
  | { readonly kind: 'abortFetch'; readonly why: string }
  /** These edits are durable: kept in memory for `getJournaledEdits`. */
  | {
      readonly kind: 'cache'
      readonly records: Uint8Array
      readonly firstTxid: number
      readonly lastTxid: number
      readonly layoutVersion: number
    }
  /** What is cached may have been given up: a new writer decides it. */
  | { readonly kind: 'emptyCache' }
  | { readonly kind: 'log'; readonly level: 'info' | 'warn'; readonly message: string }
