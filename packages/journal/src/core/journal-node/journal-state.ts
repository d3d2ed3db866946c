/** The in-memory state of a journal, and queries on it. */
import { INVALID_TXID, sentAdvice } from '@baton/hadoop'
import type {
  GetEditLogManifestRequest,
  PersistedRecoveryPaxosData,
  RemoteEditLog,
  RemoteEditLogManifest,
  SegmentState,
  StorageInfo,
} from '@baton/hadoop'
import type { OverwrittenSegment, Segment, StoredJournal } from './inputs-and-effects.ts'
import { JournalError } from './journal-error.ts'
import { findSegment, indexFrom, isFinalizedWith } from './segment-list.ts'

export interface JournalState {
  /** The contents of the VERSION file, or undefined if the journal is not formatted. */
  info: StorageInfo | undefined
  /** The reason why this unformatted journal cannot be restored from the other JournalNodes yet. */
  waitsFor: string | undefined
  promisedEpoch: number
  writerEpoch: number
  committedTxid: number
  /**
   * The committed txid that the writer of an in-progress segment has last reported, by the segment's
   * first txid (`surplus-edits.ts`).
   */
  readonly committedIn: Map<number, number>
  /** The last segment that was overwritten while it was open, until it is finalized or purged. */
  overwritten: OverwrittenSegment | undefined
  /** One segment for each first txid, in the order of these txids. */
  segments: Segment[]
  /** The further files that begin at the txid of a segment, in the same order. */
  rivals: readonly Segment[]
  /** The writer has purged the segments that end before this txid. The value is not stored. */
  minTxidToKeep: number
  accepted: Map<number, PersistedRecoveryPaxosData>
  /**
   * A recovery whose decision is already stored on disk, but whose downloaded segment has not yet
   * replaced the local copy.
   */
  halfDone: PersistedRecoveryPaxosData | undefined
  /**
   * What the latest recovery has proposed for the open segment, even if this JournalNode could not
   * download it. A proposal includes every committed edit, so readers are offered none beyond it.
   */
  proposed: SegmentState | undefined
  /** The IPC serial number of the last call from the writer that has the promised epoch. */
  ipcSerial: number
  current: CurrentSegment | undefined
  highestWrittenTxid: number
  readonly counts: JournalCounts
}

/** The segment that is being written. */
export interface CurrentSegment {
  readonly firstTxid: number
  readonly layoutVersion: number
  nextTxid: number
}

/** Counters since startup, named after Hadoop's metrics. */
export interface JournalCounts {
  batchesWritten: number
  txnsWritten: number
  bytesWritten: number
  batchesWrittenWhileLagging: number
}

export function toJournalState(stored: StoredJournal): JournalState {
  const newest = stored.segments.at(-1)
  return {
    info: stored.info,
    waitsFor: undefined,
    promisedEpoch: stored.promisedEpoch,
    writerEpoch: stored.writerEpoch,
    committedTxid: stored.committedTxid,
    committedIn: committedInStored(stored),
    overwritten: stored.overwritten,
    segments: stored.segments.slice(),
    rivals: stored.rivals ?? [],
    minTxidToKeep: 0,
    accepted: new Map(stored.accepted.map(data => [data.segmentState.startTxId, data])),
    halfDone: undefined,
    proposed: undefined,
    ipcSerial: -1,
    current: undefined,
    highestWrittenTxid: newest?.lastTxid ?? 0,
    counts: { batchesWritten: 0, txnsWritten: 0, bytesWritten: 0, batchesWrittenWhileLagging: 0 },
  }
}

/**
 * Returns the initial value of `JournalState.committedIn`. The stored txid is from the writer of the
 * newest segment if no later writer has called, which would have raised the promised epoch.
 */
function committedInStored(stored: StoredJournal): Map<number, number> {
  const { promisedEpoch, writerEpoch, committedTxid, hasLaterFile } = stored
  const { firstTxid = 0, lastTxid = 0, isInProgress } = stored.segments.at(-1) ?? {}
  const isOfWriter = isInProgress && promisedEpoch === writerEpoch && !hasLaterFile
  return new Map(isOfWriter && committedTxid <= lastTxid ? [[firstTxid, committedTxid]] : [])
}

/**
 * Returns the segment that starts at `txid`. If that segment is being written, its `lastTxid` is
 * that of the edit which was appended last.
 */
export function segmentAt(
  state: Pick<JournalState, 'segments' | 'current'>,
  txid: number,
): Segment | undefined {
  const found = findSegment(state.segments, txid)
  const { current } = state
  if (found === undefined || current?.firstTxid !== txid) return found
  return { ...found, lastTxid: current.nextTxid - 1 }
}

export function rivalsAt({ rivals }: Pick<JournalState, 'rivals'>, txid: number): Segment[] {
  return rivals.slice(indexFrom(rivals, txid), indexFrom(rivals, txid + 1))
}

export function hasRivals({ rivals }: Pick<JournalState, 'rivals'>, txid: number): boolean {
  return findSegment(rivals, txid) !== undefined
}

/** Returns the finalized file that begins at `txid`, unless several do. A remnant does not count. */
export function soleFinalizedAt(
  state: Pick<JournalState, 'segments' | 'rivals'>,
  txid: number,
): Segment | undefined {
  const files = [findSegment(state.segments, txid), ...rivalsAt(state, txid)]
  const finalized = files.filter(file => file?.isInProgress === false)
  return finalized.length === 1 ? finalized[0] : undefined
}

export function describeOverlap(txid: number): string {
  return (
    `More than one segment file holds txid ${txid}, and this JournalNode does not choose between` +
    ` them. ${sentAdvice('overlap')}`
  )
}

/**
 * Returns true if the segment is known to hold at least one txn. Returns false if it is empty or if
 * its last txid is unknown.
 */
export function hasTxns({ firstTxid, lastTxid = -1 }: Segment): boolean {
  return lastTxid >= firstTxid
}

export interface ManifestRequest extends Omit<GetEditLogManifestRequest, 'jid'> {
  /** True if the syncer of another JournalNode asks, which downloads only finalized files. */
  readonly isForSyncer?: boolean
}

/**
 * Lists the segments that hold txids of `sinceTxId` or higher (`Journal.getEditLogManifest`). If an
 * in-progress segment overlaps the next segment, it is reported as ending just before that one,
 * because its later edits were abandoned. Any other overlap fails the call, as in Hadoop.
 */
export function manifestOf(
  state: Pick<JournalState, 'segments' | 'rivals' | 'current' | 'proposed' | 'committedTxid'>,
  request: ManifestRequest,
): RemoteEditLogManifest {
  const {
    sinceTxId,
    inProgressOk = false,
    isForSyncer = false,
    newestCount = Infinity,
    oldestCount = Infinity,
  } = request
  const { segments, current, proposed } = state
  const logs: RemoteEditLog[] = []
  // A finalized file may reach over later files, so a binary search could miss it.
  const holder = segments.findIndex(isFinalizedWith(sinceTxId))
  const first = holder === -1 ? indexFrom(segments, sinceTxId) - 1 : holder
  let listedTxid = -Infinity
  for (
    let at = Math.max(0, first, segments.length - newestCount);
    logs.length < oldestCount;
    at++
  ) {
    const segment = segments[at]
    if (segment === undefined) break
    for (const file of [segment].concat(rivalsAt(state, segment.firstTxid))) {
      const { firstTxid, isInProgress, lastTxid = firstTxid - 1 } = file
      const writtenTxid = current?.firstTxid === firstTxid ? current.nextTxid - 1 : lastTxid
      const nextTxid = segments[at + 1]?.firstTxid ?? Infinity
      const endTxId = isInProgress
        ? Math.min(writtenTxid, nextTxid - 1, proposedEndOf(firstTxid, proposed))
        : lastTxid
      if ((isInProgress && !inProgressOk) || Math.max(firstTxid, endTxId) < sinceTxId) continue
      if (firstTxid <= listedTxid)
        throw new JournalError('illegalState', describeOverlap(firstTxid))
      listedTxid = Math.max(firstTxid, endTxId)
      // A NameNode's download does not say that it wants the finalized file, so it is refused if the
      // file has rivals. The NameNode must rely on the other JournalNodes instead.
      const isServed =
        !hasRivals(state, firstTxid) || (isForSyncer && file === soleFinalizedAt(state, firstTxid))
      if (isServed) logs.push({ startTxId: firstTxid, endTxId, isInProgress })
    }
  }
  return { logs, committedTxnId: state.committedTxid }
}

/** Returns the last txid that a recovery's proposal leaves to an in-progress segment. */
function proposedEndOf(firstTxid: number, proposed?: SegmentState): number {
  if (proposed === undefined || firstTxid > proposed.startTxId) return Infinity
  return firstTxid === proposed.startTxId ? proposed.endTxId : proposed.startTxId - 1
}

/** The number of committed txns that this JournalNode lacks (`Journal.getCurrentLagTxns`). */
export function lagTxnCount({ committedTxid, highestWrittenTxid }: JournalState): number {
  if (committedTxid === INVALID_TXID) return 0
  return Math.max(committedTxid - highestWrittenTxid, 0)
}
