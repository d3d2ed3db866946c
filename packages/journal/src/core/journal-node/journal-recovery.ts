/**
 * Handles the calls with which a new writer obtains an epoch and recovers the last segment (one
 * Paxos round per segment; HDFS-3077, HDFS-3955).
 */
import { INVALID_TXID } from '@baton/hadoop'
import type { SegmentState } from '@baton/hadoop'
import type { JournalContext } from './journal-context.ts'
import type { Segment } from './inputs-and-effects.ts'
import { abandonCurrent, checkRequest, scanIfNeeded } from './journal-plan.ts'
import type { Calls, Plan } from './journal-plan.ts'
import { hasRivals, hasTxns, segmentAt } from './journal-state.ts'
import type { JournalState } from './journal-state.ts'
import { checkNotOverwritten, isUnrepaired, unrepaired } from './overwritten-segment.ts'
import { checkNoRivals, listIfRivals } from './segment-overlaps.ts'
import { lastCommittedIn } from './surplus-edits.ts'

export const RECOVERY_CALLS: Calls<'newEpoch' | 'prepareRecovery' | 'acceptRecovery'> = {
  newEpoch(j, { nsInfo, epoch, wantsLeaseProbeAge }) {
    j.checkNamespace(nsInfo.storageInfo)
    const { promisedEpoch } = j.state
    if (epoch <= promisedEpoch) {
      throw j.error('io', `Proposed epoch ${epoch} <= last promise ${promisedEpoch}`)
    }
    // A controller that fences recovers nothing, so it need not wait for the directory.
    const update: Plan = wantsLeaseProbeAge
      ? []
      : [{ kind: 'listDirectory', isNewestChecked: true }]
    return [{ kind: 'savePromisedEpoch', epoch }, abandonCurrent, ...update, answerNewestSegment]
  },

  prepareRecovery: (j, { reqInfo, segmentTxId: txid }) => [
    ...checkRequest(j, reqInfo),
    abandonCurrent,
    () => checkNotOverwritten(j, txid),
    () => checkNoRivals(j, txid),
    scanIfNeeded(txid),
    () => readCopiedWriterEpoch(j, txid),
    () => answerSegmentState(j, txid),
  ],

  acceptRecovery(j, { reqInfo, stateToAccept, fromURL: url }) {
    const { startTxId: txid, endTxId: endTxid } = stateToAccept
    const { epoch } = reqInfo
    return [
      ...checkRequest(j, reqInfo),
      abandonCurrent,
      () => checkAcceptable(j, stateToAccept, epoch),
      scanIfNeeded(txid),
      () => {
        const segment = segmentAt(j.state, txid)
        const isSame = hasCopy(j.state, stateToAccept)
        if (!isSame) checkShortening(j, segment, stateToAccept)
        j.state.proposed = stateToAccept
        if (isSame) return [{ kind: 'settleSegment', txid, endTxid }]
        return [{ kind: 'fetchSegment', txid, endTxid, epoch, url }]
      },
      // Once this step has saved the recovery decision, the recovery survives a crash: the
      // JournalNode installs the downloaded segment when it starts again.
      { kind: 'saveAccepted', data: { segmentState: stateToAccept, acceptedInEpoch: epoch } },
      finishHalfDone,
    ]
  },
}

/**
 * True if a recovery needs no download. If several files begin at its txid, the JournalNode cannot
 * tell which is the right one.
 */
export function hasCopy(state: JournalState, { startTxId, endTxId }: SegmentState): boolean {
  const isInDoubt = hasRivals(state, startTxId) || isUnrepaired(state, startTxId)
  return segmentAt(state, startTxId)?.lastTxid === endTxId && !isInDoubt
}

/** Answers `newEpoch` with the first txid of the newest segment that is not empty. */
function answerNewestSegment(j: JournalContext): Plan {
  const newest = j.state.segments.at(-1)
  const lost = unrepaired(j.state)
  // The writer must recover an overwritten segment even if its file has no edit left.
  if (lost !== undefined && lost.firstTxid >= (newest?.firstTxid ?? 0))
    return [{ kind: 'answer', response: { lastSegmentTxId: lost.firstTxid } }]
  if (newest === undefined) return []
  const { firstTxid } = newest
  if (!hasTxns(newest))
    return [scanIfNeeded(firstTxid), ...listIfRivals(j, firstTxid), answerNewestSegment]
  return [{ kind: 'answer', response: { lastSegmentTxId: firstTxid } }]
}

/**
 * Reads the writer epoch if the segment is here although no writer has started one since the format.
 * An operator may have copied both files, and the epoch decides which copy the recovery takes. Hadoop
 * also reads that file only when it is first needed (`PersistentLongFile`).
 */
function readCopiedWriterEpoch({ state }: JournalContext, txid: number): Plan {
  const mayBeCopy = state.writerEpoch === 0 && segmentAt(state, txid)?.isInProgress === true
  return mayBeCopy ? [{ kind: 'readWriterEpoch' }] : []
}

/** Answers `prepareRecovery` with the local copy's state and any recovery accepted earlier. */
function answerSegmentState(j: JournalContext, txid: number): Plan {
  const { writerEpoch, committedTxid } = j.state
  const segment = segmentAt(j.state, txid)
  const accepted = j.state.accepted.get(txid)
  const known = {
    lastWriterEpoch: writerEpoch,
    ...(committedTxid === INVALID_TXID ? {} : { lastCommittedTxId: committedTxid }),
  }
  if (accepted === undefined || segment?.isInProgress === false) {
    const part = segment === undefined ? {} : { segmentState: toSegmentState(segment) }
    return [{ kind: 'answer', response: { ...known, ...part } }]
  }
  const { segmentState, acceptedInEpoch } = accepted
  if (segmentState.endTxId === INVALID_TXID)
    throw j.error('illegalState', `Bad persisted data for segment ${txid}`)
  if (segment?.lastTxid !== segmentState.endTxId) {
    const text = `accepted to end at txid ${segmentState.endTxId} in an earlier recovery`
    throw j.error('assertion', `Segment ${txid} was ${text}, but the disk has ${inWords(segment)}`)
  }
  return [{ kind: 'answer', response: { ...known, segmentState, acceptedInEpoch } }]
}

/**
 * Completes an accepted recovery whose downloaded segment has not yet replaced the local copy. If a
 * disk error prevents the replacement, this step runs again at the start of every later call. It
 * must run before the call itself, because replacing the segment afterwards would overwrite the
 * edits that the call wrote.
 */
export function finishHalfDone({ state: { halfDone } }: JournalContext): Plan {
  if (halfDone === undefined) return []
  const { segmentState, acceptedInEpoch: epoch } = halfDone
  return [{ kind: 'installSegment', txid: segmentState.startTxId, epoch }]
}

function checkAcceptable(
  j: JournalContext,
  { startTxId, endTxId }: SegmentState,
  epoch: number,
): void {
  if (endTxId <= 0 || endTxId < startTxId) {
    throw j.error('illegalArgument', `bad recovery state for segment ${startTxId}: to ${endTxId}`)
  }
  const before = j.state.accepted.get(startTxId)
  if (before === undefined || before.acceptedInEpoch <= epoch) return
  const text = `Bad paxos transition, out-of-order epochs: ${before.acceptedInEpoch} was accepted`
  throw j.error('assertion', `${text} for segment ${startTxId} before ${epoch}`)
}

/** Refuses a recovery that would discard a committed txn or replace a finalized segment. */
function checkShortening(
  j: JournalContext,
  segment: Segment | undefined,
  wanted: SegmentState,
): void {
  if (segment === undefined) return
  const { firstTxid, lastTxid = firstTxid - 1, isInProgress } = segment
  const committedTxid =
    j.state.committedTxid <= lastTxid ? j.state.committedTxid : lastCommittedIn(j.state, firstTxid)
  if (committedTxid > wanted.endTxId) {
    const text =
      `Cannot replace segment ${inWords(segment)} with new segment to ${wanted.endTxId}:` +
      ` would discard already-committed txn ${committedTxid}`
    throw j.error('assertion', text)
  }
  if (isInProgress || hasRivals(j.state, firstTxid)) return
  const text = 'Should never be asked to synchronize a different log on top of'
  throw j.error('assertion', `${text} an already-finalized segment ${inWords(segment)}`)
}

function toSegmentState({
  firstTxid,
  lastTxid = firstTxid - 1,
  isInProgress,
}: Segment): SegmentState {
  return { startTxId: firstTxid, endTxId: lastTxid, isInProgress }
}

function inWords(segment: Segment | undefined): string {
  if (segment === undefined) return 'nothing'
  const { firstTxid, lastTxid, isInProgress } = segment
  return `${firstTxid}-${lastTxid ?? '?'}${isInProgress ? ' (in progress)' : ''}`
}
