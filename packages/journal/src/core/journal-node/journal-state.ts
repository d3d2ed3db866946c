/** The in-memory state of a journal, and queries on it. */
import { INVALID_TXID } from '@baton/hadoop'
import type {
  GetEditLogManifestRequest,
  PersistedRecoveryPaxosData,
  RemoteEditLog,
  RemoteEditLogManifest,
  SegmentState,
  StorageInfo,
} from '@baton/hadoop'
import type { Segment, StoredJournal } from './inputs-and-effects.ts'
import { findSegment, indexFrom } from './segment-list.ts'

export interface JournalState {
  /** The contents of the VERSION file, or undefined if the journal is not formatted. */
  info: StorageInfo | undefined
  /** The reason why this unformatted journal cannot be restored from the other JournalNodes yet. */
  waitsFor: string | undefined
  promisedEpoch: number
  writerEpoch: number
  committedTxid: number
  /** The segments, sorted by first txid. */
  segments: Segment[]
  /** The other segment files that `listDirectory` has last found, as their names describe them. */
  unused: readonly Segment[]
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
    segments: stored.segments.slice(),
    unused: [],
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

/**
 * Returns true if the segment is known to hold at least one txn. Returns false if it is empty or if
 * its last txid is unknown.
 */
export function hasTxns({ firstTxid, lastTxid = -1 }: Segment): boolean {
  return lastTxid >= firstTxid
}

/**
 * Lists the segments that hold txids of `sinceTxId` or higher (`Journal.getEditLogManifest`). If an
 * in-progress segment overlaps the next segment, it is reported as ending just before that one,
 * because its later edits were abandoned. The list must have no overlap, because Hadoop's NameNode
 * would reject it. Hadoop's own JournalNode fails the call in this situation.
 */
export function manifestOf(
  state: Pick<JournalState, 'segments' | 'current' | 'proposed' | 'committedTxid'>,
  request: Omit<GetEditLogManifestRequest, 'jid'>,
): RemoteEditLogManifest {
  const {
    sinceTxId,
    inProgressOk = false,
    newestCount = Infinity,
    oldestCount = Infinity,
  } = request
  const { segments, current, proposed } = state
  const logs: RemoteEditLog[] = []
  const from = Math.max(0, indexFrom(segments, sinceTxId) - 1, segments.length - newestCount)
  for (let at = from; logs.length < oldestCount; at += 1) {
    const segment = segments[at]
    if (segment === undefined) break
    const { firstTxid, isInProgress, lastTxid = firstTxid - 1 } = segment
    const writtenTxid = current?.firstTxid === firstTxid ? current.nextTxid - 1 : lastTxid
    const nextTxid = segments[at + 1]?.firstTxid ?? Infinity
    const endTxId = Math.min(writtenTxid, nextTxid - 1, proposedEndOf(segment, proposed))
    const isWanted = (inProgressOk || !isInProgress) && Math.max(firstTxid, endTxId) >= sinceTxId
    if (isWanted) logs.push({ startTxId: firstTxid, endTxId, isInProgress })
  }
  return { logs, committedTxnId: state.committedTxid }
}

/** Returns the last txid that a recovery's proposal leaves to this segment. */
function proposedEndOf({ firstTxid, isInProgress }: Segment, proposed?: SegmentState): number {
  if (!isInProgress || proposed === undefined || firstTxid > proposed.startTxId) return Infinity
  return firstTxid === proposed.startTxId ? proposed.endTxId : proposed.startTxId - 1
}

/** The number of committed txns that this JournalNode lacks (`Journal.getCurrentLagTxns`). */
export function lagTxnCount({ committedTxid, highestWrittenTxid }: JournalState): number {
  if (committedTxid === INVALID_TXID) return 0
  return Math.max(committedTxid - highestWrittenTxid, 0)
}
