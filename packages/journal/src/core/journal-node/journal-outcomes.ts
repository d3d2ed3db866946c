/**
 * Applies the outcome of each storage operation to the journal's in-memory state. This is the only
 * file that changes the fields of that state which describe the disk. Memory and disk therefore
 * agree whenever no call is running.
 */
import { assert } from '@baton/runtime'
import type { JournalContext } from './journal-context.ts'
import type { Listing, Segment, StorageOperation, StorageOutcome } from './inputs-and-effects.ts'
import { scanIfNeeded } from './journal-plan.ts'
import type { Plan } from './journal-plan.ts'
import { hasCopy } from './journal-recovery.ts'
import { toJournalState } from './journal-state.ts'
import type { JournalState } from './journal-state.ts'
import { noteOverwritten } from './overwritten-segment.ts'
import { byFirstTxid, dropSegment, putSegment } from './segment-list.ts'
import { keepOtherEdits } from './surplus-edits.ts'

type Failure = Extract<StorageOutcome, { kind: 'failed' }>

/**
 * Updates the journal's in-memory state after a storage operation has ended. Returns any additional
 * steps that the running call must perform next.
 */
export function onOutcome(
  j: JournalContext,
  operation: StorageOperation,
  outcome: StorageOutcome,
): Plan | void {
  if (outcome.kind === 'failed') return onFailed(j, operation, outcome)
  const { state } = j
  switch (operation.kind) {
    case 'savePromisedEpoch':
      j.log('info', `promised epoch ${operation.epoch} to ${j.client}, was ${state.promisedEpoch}`)
      state.promisedEpoch = operation.epoch
      state.ipcSerial = -1
      return j.effects.emit({ kind: 'emptyCache' })
    case 'readWriterEpoch':
      assert(outcome.kind === 'epoch', 'the outcome of reading an epoch must contain it')
      state.writerEpoch = outcome.epoch
      return
    case 'saveWriterEpoch':
      state.writerEpoch = operation.epoch
      return
    case 'createSegment': {
      const { txid, layoutVersion } = operation
      putSegment(state.segments, { firstTxid: txid, lastTxid: txid - 1, isInProgress: true })
      state.current = { firstTxid: txid, layoutVersion, nextTxid: txid }
      state.proposed = undefined
      return forgetInProgress(state, txid)
    }
    case 'append':
      return onAppended(j, operation)
    case 'closeSegment':
    case 'abandonSegment':
      if (outcome.kind === 'overwritten') noteOverwritten(j)
      return leaveCurrent(state, state.current?.nextTxid)
    case 'scanSegment':
      assert(outcome.kind === 'segment', 'the outcome of a scan must be a segment')
      dropSegment(state.segments, operation.txid)
      if (outcome.segment !== undefined) onFound(state, outcome.segment)
      return
    case 'finalizeSegment':
    case 'addFinalized': {
      const { startTxid: firstTxid, endTxid: lastTxid } = operation
      putSegment(state.segments, { firstTxid, lastTxid, isInProgress: false })
      return forgetInProgress(state, firstTxid)
    }
    case 'repairSegment':
      return onReplaced(state, operation.startTxid, operation.endTxid)
    case 'listDirectory':
      assert(outcome.kind === 'listed', 'the outcome of a listing must say what has changed')
      return onListed(j, outcome)
    case 'saveAccepted': {
      const { segmentState } = operation.data
      state.accepted.set(segmentState.startTxId, operation.data)
      if (!hasCopy(state, segmentState)) state.halfDone = operation.data
      return
    }
    case 'installSegment':
      return onInstalled(state)
    case 'deleteAccepted':
      return void state.accepted.delete(operation.txid)
    case 'purge':
      assert(outcome.kind === 'purged', 'the outcome of a purge must say what was purged')
      return onPurged(state, operation.minTxidToKeep, outcome)
    case 'canRollBack': {
      const canRollBack = outcome.kind === 'answer' && outcome.answer
      return [{ kind: 'answer', response: { canRollBack } }]
    }
    case 'fetchSegment':
      return outcome.kind === 'otherEdits' ? keepOtherEdits(j, operation) : []
    case 'keepAside':
    case 'copyAside':
    case 'settleSegment':
    case 'finalizeUpgrade':
      return
    default:
      assert(
        outcome.kind === 'stored',
        'an operation that changes the journal directory must return the new stored state',
      )
      j.state = { ...toJournalState(outcome.stored), ipcSerial: state.ipcSerial }
      return j.effects.emit({ kind: 'emptyCache' })
  }
}

/** Forgets what was known about the in-progress file at `txid`, which no longer exists. */
function forgetInProgress(state: JournalState, txid: number): void {
  state.committedIn.delete(txid)
  if (state.overwritten?.firstTxid === txid) state.overwritten = undefined
}

function onFound(state: JournalState, segment: Segment): void {
  putSegment(state.segments, segment)
  if (segment === state.segments.at(-1)) noteWritten(state, segment)
}

function noteWritten(state: JournalState, newest: Segment | undefined): void {
  state.highestWrittenTxid = Math.max(state.highestWrittenTxid, newest?.lastTxid ?? 0)
}

function onListed(j: JournalContext, { deleted, added, rivals, overwrittenTxid }: Listing): Plan {
  const { state } = j
  const gone = new Set(deleted)
  if (gone.size + added.length > 0)
    j.log('info', `segment files were changed: ${gone.size} are gone, and ${added.length} are new`)
  if (gone.size > 0) state.segments = state.segments.filter(({ firstTxid }) => !gone.has(firstTxid))
  if (added.length > 0) {
    state.segments = state.segments.concat(added).sort(byFirstTxid)
    if (state.current === undefined) noteWritten(state, state.segments.at(-1))
  }
  state.rivals = rivals
  if (overwrittenTxid !== undefined) return [{ kind: 'scanSegment', txid: overwrittenTxid }]
  // A format writes no epoch file, and a journal with segments does not open without that file.
  const lacksEpochFile = added.length > 0 && state.promisedEpoch === 0
  return lacksEpochFile ? [{ kind: 'savePromisedEpoch', epoch: 0 }] : []
}

function onAppended(
  { state, effects }: JournalContext,
  { records, lastTxid, isSynced }: Extract<StorageOperation, { kind: 'append' }>,
): void {
  const { current, counts } = state
  assert(current !== undefined, 'a segment must be open when edits are appended')
  const { nextTxid: firstTxid, layoutVersion } = current
  current.nextTxid = lastTxid + 1
  state.highestWrittenTxid = lastTxid
  counts.batchesWritten += 1
  counts.txnsWritten += lastTxid - firstTxid + 1
  counts.bytesWritten += records.length
  if (!isSynced) counts.batchesWrittenWhileLagging += 1
  effects.emit({ kind: 'cache', records, firstTxid, lastTxid, layoutVersion })
}

function onPurged(
  state: JournalState,
  minTxidToKeep: number,
  { inProgress, decisions }: Extract<StorageOutcome, { kind: 'purged' }>,
): void {
  const removed = new Set(inProgress)
  state.minTxidToKeep = minTxidToKeep
  state.segments = state.segments.filter(({ firstTxid, lastTxid = firstTxid, isInProgress }) =>
    isInProgress ? !removed.has(firstTxid) : lastTxid >= minTxidToKeep,
  )
  for (const txid of inProgress) forgetInProgress(state, txid)
  if (state.overwritten && state.overwritten.lastTxid < minTxidToKeep) state.overwritten = undefined
  for (const txid of decisions) state.accepted.delete(txid)
}

function onInstalled(state: JournalState): void {
  const { halfDone } = state
  assert(
    halfDone !== undefined,
    'a recovery must have been accepted before its segment is installed',
  )
  state.halfDone = undefined
  onReplaced(state, halfDone.segmentState.startTxId, halfDone.segmentState.endTxId)
}

/** Records that a download has become the in-progress file of a segment. */
function onReplaced(state: JournalState, firstTxid: number, lastTxid: number): void {
  const { overwritten } = state
  if (overwritten?.firstTxid === firstTxid) state.overwritten = { ...overwritten, isRepaired: true }
  putSegment(state.segments, { firstTxid, lastTxid, isInProgress: true })
  state.highestWrittenTxid = state.segments.reduce(
    (most, one) => Math.max(most, one.lastTxid ?? 0),
    0,
  )
}

/**
 * Records in the journal's state that the open segment is no longer open. `nextTxid` is the txid
 * after its last edit, or undefined if a disk error has left the file's content unknown.
 */
function leaveCurrent(state: JournalState, nextTxid: number | undefined): void {
  if (state.current === undefined) return
  const { firstTxid } = state.current
  const lastTxid = nextTxid === undefined ? undefined : nextTxid - 1
  state.current = undefined
  putSegment(state.segments, { firstTxid, lastTxid, isInProgress: true })
}

function onFailed(
  j: JournalContext,
  operation: StorageOperation,
  { error, message, isOverwritten }: Failure,
): Plan {
  if (isOverwritten === true) noteOverwritten(j)
  const refusal = { kind: 'refuse', error: j.error(error, message) } as const
  const { current } = j.state
  switch (operation.kind) {
    case 'createSegment':
      dropSegment(j.state.segments, operation.txid)
      return [refusal]
    case 'closeSegment':
    case 'abandonSegment':
      leaveCurrent(j.state, undefined)
      return [refusal]
    case 'append':
      assert(current !== undefined, 'a segment must be open when edits are appended')
      leaveCurrent(j.state, undefined)
      // After a failed append, it is unknown where the segment ends. Close it and scan it again, so
      // that readers can still see the edits that it holds.
      return [{ kind: 'abandonSegment' }, scanIfNeeded(current.firstTxid), refusal]
    default:
      return [refusal]
  }
}
