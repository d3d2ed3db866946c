/**
 * The inputs and effects of the state machine of a journal.
 *
 * One storage operation runs at a time. Its outcome is the input that resumes the current call.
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
  SegmentState,
  StartLogSegmentRequest,
  StorageInfo,
} from '@baton/hadoop'
import type { JournalErrorKind } from './journal-error.ts'

/** The txid range of a segment file. */
export interface Segment {
  readonly firstTxid: number
  /**
   * The segment's last txid. It is undefined after a failed disk operation, and for an in-progress
   * file that was copied in. The file must then be scanned before the segment is used.
   */
  readonly lastTxid: number | undefined
  readonly isInProgress: boolean
}

/** An open segment that another program has overwritten (`overwritten-segment.ts`). */
export interface OverwrittenSegment {
  readonly firstTxid: number
  /** The last edit that this JournalNode has confirmed in it. */
  readonly lastTxid: number
  /** The epoch of the writer of these edits. */
  readonly writerEpoch: number
  readonly isRepaired: boolean
}

/** The state of a journal as it was loaded from its directory. */
export interface StoredJournal {
  /** The contents of the VERSION file, or undefined if the journal is not formatted. */
  readonly info: StorageInfo | undefined
  readonly promisedEpoch: number
  readonly writerEpoch: number
  readonly committedTxid: number
  /** The non-empty segments, sorted by first txid. */
  readonly segments: readonly Segment[]
  /** The further files that begin at the txid of a segment, if there are any. */
  readonly rivals?: readonly Segment[]
  /** Present if a file that was moved aside begins after the newest segment. */
  readonly hasLaterFile?: true
  /** Present if a segment was overwritten before the restart, and still lacks confirmed edits. */
  readonly overwritten?: OverwrittenSegment
  /**
   * The recovery decisions that this JournalNode stored in `acceptRecovery`, for segments that are
   * not finalized yet. The file of each such segment is already the copy that the recovery chose.
   */
  readonly accepted: readonly PersistedRecoveryPaxosData[]
}

/**
 * The calls that change a journal. They run one at a time. Read-only calls are not listed here,
 * because `journal-rpc.ts` answers them directly.
 */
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
  /** An internal call that adds a finalized segment downloaded from another JournalNode. */
  | { readonly method: 'addFinalized'; readonly request: FinalizedSegment }
  /** An internal call that closes the open segment after it was found overwritten. */
  | { readonly method: 'leaveSegment'; readonly request: { readonly startTxId: number } }
  /** An internal call that replaces an overwritten segment with another JournalNode's copy. */
  | { readonly method: 'repairSegment'; readonly request: FinalizedSegment }
  /** An internal call that takes in the changes of other programs to the segment files. */
  | { readonly method: 'listDirectory'; readonly request: object }
  /**
   * An internal call that installs the journal copied from other JournalNodes after a disk loss.
   */
  | { readonly method: 'restored'; readonly request: RestoredJournal }

export interface FinalizedSegment {
  readonly startTxId: number
  readonly endTxId: number
}

/**
 * The state with which a JournalNode restores its journal after losing its disk. It is collected
 * from a majority of the other JournalNodes.
 */
export interface RestoredJournal {
  readonly info: StorageInfo
  readonly promisedEpoch: number
  readonly writerEpoch: number
  readonly committedTxid: number
  /**
   * The segments that were downloaded into `edits.sync`. Each was verified and synced when it
   * was downloaded.
   */
  readonly segments: readonly RestoredSegment[]
}

export interface RestoredSegment {
  readonly firstTxid: number
  readonly lastTxid: number
  readonly isInProgress: boolean
}

/** Disk operations. They run one at a time and are durable when they report success. */
export type StorageOperation =
  | { readonly kind: 'savePromisedEpoch'; readonly epoch: number }
  | { readonly kind: 'saveWriterEpoch'; readonly epoch: number }
  /**
   * Creates and opens a segment file. An existing file for the same txid, which holds at most one
   * txn, is replaced.
   */
  | { readonly kind: 'createSegment'; readonly txid: number; readonly layoutVersion: number }
  /**
   * Appends edits to the open segment. If `isSynced` is false, the file is not synced afterwards.
   * That is the case when this JournalNode lags behind and the edits are already committed, because
   * a majority then has them on disk.
   */
  | {
      readonly kind: 'append'
      readonly records: Uint8Array
      readonly lastTxid: number
      readonly isSynced: boolean
    }
  /** Truncates the open segment after its last op and closes it. */
  | { readonly kind: 'closeSegment' }
  /** Closes the open segment without truncating it. The outcome may be `overwritten`. */
  | { readonly kind: 'abandonSegment' }
  | { readonly kind: 'finalizeSegment'; readonly startTxid: number; readonly endTxid: number }
  /** Scans a segment for its last txid. An empty segment is moved aside and not reported. */
  | { readonly kind: 'scanSegment'; readonly txid: number }
  /**
   * Syncs the segment's ops up to `endTxid`. Any partly written data after the last of them is
   * overwritten with padding.
   */
  | { readonly kind: 'settleSegment'; readonly txid: number; readonly endTxid: number }
  /**
   * Downloads a segment into a temporary file, checks that it ends at `endTxid` and syncs it. The
   * outcome is `otherEdits` if the local in-progress file has other edits for the same txids.
   */
  | {
      readonly kind: 'fetchSegment'
      readonly txid: number
      readonly endTxid: number
      readonly epoch: number
      readonly url: string
    }
  /** Replaces the local copy of a segment with the file that `fetchSegment` downloaded. */
  | { readonly kind: 'installSegment'; readonly txid: number; readonly epoch: number }
  | { readonly kind: 'saveAccepted'; readonly data: PersistedRecoveryPaxosData }
  | { readonly kind: 'deleteAccepted'; readonly txid: number }
  /**
   * Removes the files that hold only txids below `minTxidToKeep`. The outcome is `purged`. Finalized
   * segments are out of use at once, but their files may be removed later, and a crash may bring
   * them back. If a file cannot be removed, the next purge tries again.
   */
  | { readonly kind: 'purge'; readonly minTxidToKeep: number }
  /** Removes the `previous` directory of an upgrade. A segment may be open meanwhile. */
  | { readonly kind: 'finalizeUpgrade' }
  /**
   * The operations from `format` to `rollback` change the whole directory and then reload it. Their
   * outcome is `stored`, which carries the new state of the journal.
   */
  | { readonly kind: 'format'; readonly info: StorageInfo; readonly isForced: boolean }
  | { readonly kind: 'restore'; readonly restored: RestoredJournal }
  | { readonly kind: 'discard'; readonly startTxid: number }
  | { readonly kind: 'preUpgrade' }
  | { readonly kind: 'upgrade'; readonly info: StorageInfo }
  | { readonly kind: 'rollback' }
  /**
   * Checks whether an upgrade can be rolled back. The result comes in an outcome of kind `answer`.
   */
  | {
      readonly kind: 'canRollBack'
      readonly info: StorageInfo
      readonly previous: StorageInfo
      readonly targetLayoutVersion: number
    }
  /** Installs a finalized segment that was downloaded from another JournalNode. */
  | { readonly kind: 'addFinalized'; readonly startTxid: number; readonly endTxid: number }
  /** Like `addFinalized`, but the download replaces an overwritten file and stays in progress. */
  | { readonly kind: 'repairSegment'; readonly startTxid: number; readonly endTxid: number }
  /**
   * Copies an in-progress segment to `*.superseded`, which a purge removes, or for a conflict to
   * `*.conflict.N`, which no purge removes.
   */
  | { readonly kind: 'copyAside'; readonly txid: number; readonly isConflict: boolean }
  /**
   * Finds what other programs have done to the segment files. The outcome is `listed`. With
   * `isNewestChecked`, which needs a closed segment, it also looks for an overwritten file.
   */
  | { readonly kind: 'listDirectory'; readonly isNewestChecked: boolean }
  /** Reads `last-writer-epoch` again. The outcome is `epoch`. */
  | { readonly kind: 'readWriterEpoch' }
  /** Renames an operator's file to `*.kept.N`, which no purge removes. A listing must follow. */
  | { readonly kind: 'keepAside'; readonly segment: Segment }

export interface Listing {
  /** The first txids of the segments whose files are gone. */
  readonly deleted: readonly number[]
  /** The first txid of the newest segment, if it is in progress and its file was overwritten. */
  readonly overwrittenTxid?: number | undefined
  /** The new files that begin at a free txid, which are in use from now on. */
  readonly added: readonly Segment[]
  /** All files that begin at the txid of another one, sorted by that txid. */
  readonly rivals: readonly Segment[]
}

export type StorageOutcome =
  | ({ readonly kind: 'listed' } & Listing)
  | { readonly kind: 'done' }
  /** The open segment was closed, and its file lacks edits that were appended. */
  | { readonly kind: 'overwritten' }
  | { readonly kind: 'otherEdits' }
  | { readonly kind: 'epoch'; readonly epoch: number }
  | { readonly kind: 'segment'; readonly segment: Segment | undefined }
  | { readonly kind: 'stored'; readonly stored: StoredJournal }
  | { readonly kind: 'answer'; readonly answer: boolean }
  /** The first txids of the removed in-progress segments and recovery decisions. */
  | {
      readonly kind: 'purged'
      readonly inProgress: readonly number[]
      readonly decisions: readonly number[]
    }
  | {
      readonly kind: 'failed'
      readonly error: JournalErrorKind
      readonly message: string
      /** True if the open segment's file also lacks edits that were appended earlier. */
      readonly isOverwritten?: boolean
    }

export type JournalInput =
  /** A call to the journal. `client` names the caller in log and error messages. */
  | {
      readonly kind: 'call'
      readonly ticket: number
      readonly client: string
      readonly call: JournalCall
    }
  | { readonly kind: 'outcome'; readonly outcome: StorageOutcome }
  /**
   * Tells the journal why it cannot be restored from the other JournalNodes yet, so that its "not
   * formatted" errors can give the reason. `why` is undefined if the journal is not waiting to be
   * restored.
   */
  | { readonly kind: 'waits'; readonly why: string | undefined }
  /** Gives a journal that was reloaded after a disk error what it knew only in memory. */
  | {
      readonly kind: 'reopened'
      readonly proposed: SegmentState | undefined
      readonly overwritten: OverwrittenSegment | undefined
    }

export type JournalEffect =
  | { readonly kind: 'storage'; readonly operation: StorageOperation }
  | { readonly kind: 'answer'; readonly ticket: number; readonly response: object }
  | { readonly kind: 'refuse'; readonly ticket: number; readonly error: Error }
  /** Saves the committed txid in the background. Losing it in a crash is harmless. */
  | { readonly kind: 'saveCommitted'; readonly txid: number }
  /**
   * Aborts the running download of a segment, because a writer with a newer epoch is waiting for
   * its call to run. The download then ends with the outcome `failed`.
   */
  | { readonly kind: 'abortFetch'; readonly why: string }
  /** Adds durable edits to the cache from which `getJournaledEdits` is served. */
  | {
      readonly kind: 'cache'
      readonly records: Uint8Array
      readonly firstTxid: number
      readonly lastTxid: number
      readonly layoutVersion: number
    }
  /** Clears the cache, because a new writer's recovery may discard the cached edits. */
  | { readonly kind: 'emptyCache' }
  | { readonly kind: 'log'; readonly level: 'info' | 'warn'; readonly message: string }
