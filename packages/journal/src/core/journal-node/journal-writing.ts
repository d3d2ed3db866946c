/**
 * Handles the calls with which the active NameNode writes the edit log: starting a segment,
 * appending edits and finalizing the segment.
 */
import { checkOps } from '../edit-log/edit-log-ops.ts'
import type { JournalContext } from './journal-context.ts'
import { abandonCurrent, checkRequest, forgetAccepted, scanIfNeeded } from './journal-plan.ts'
import type { Calls, Plan, RequestOf } from './journal-plan.ts'
import { segmentAt } from './journal-state.ts'
import { checkNotOverwritten } from './overwritten-segment.ts'
import { checkNoRivals, clearWay, dismissRivals } from './segment-overlaps.ts'

type WritingMethod =
  | 'startLogSegment'
  | 'journal'
  | 'heartbeat'
  | 'finalizeLogSegment'
  | 'purgeLogs'

export const WRITING_CALLS: Calls<WritingMethod> = {
  startLogSegment(j, request) {
    const { reqInfo, txid, layoutVersion = j.state.info?.layoutVersion ?? 0 } = request
    j.checkFormatted()
    j.checkLayout(layoutVersion)
    if (txid < 1)
      throw j.error('illegalArgument', `a segment cannot start at txid ${txid}: txids start at 1`)
    const { epoch } = reqInfo
    return [
      ...checkRequest(j, reqInfo),
      () => abandonMissedSegment(j, txid),
      { kind: 'listDirectory', isNewestChecked: true },
      () => checkNoRivals(j, txid),
      scanIfNeeded(txid),
      () => checkReplaceable(j, txid),
      () => clearWay(j, { txid, epoch }),
      () => (j.state.writerEpoch === epoch ? [] : [{ kind: 'saveWriterEpoch', epoch }]),
      // The writer starts a segment at this txid, so any earlier recovery of that txid is over.
      // Delete its stored decision.
      forgetAccepted(txid),
      { kind: 'createSegment', txid, layoutVersion },
    ]
  },

  journal: (j, request) => [...checkRequest(j, request.reqInfo), () => append(j, request)],

  heartbeat: (j, { reqInfo }) => checkRequest(j, reqInfo),

  finalizeLogSegment: (j, { reqInfo, startTxId, endTxId }) => [
    ...checkRequest(j, reqInfo),
    () => checkChosen(j, startTxId, reqInfo.epoch),
    () => closeCurrent(j, startTxId, endTxId),
    () => checkNotOverwritten(j, startTxId),
    scanIfNeeded(startTxId),
    () => finalize(j, startTxId, endTxId),
  ],

  purgeLogs: (j, { reqInfo, minTxIdToKeep: minTxidToKeep }) => [
    ...checkRequest(j, reqInfo),
    { kind: 'purge', minTxidToKeep },
  ],
}

/**
 * Closes a segment that is still open when the writer starts the next one, without finalizing it.
 * That happens if this JournalNode missed the `finalizeLogSegment` call.
 */
function abandonMissedSegment(j: JournalContext, nextTxid: number): Plan {
  const { current } = j.state
  if (current === undefined) return []
  j.log('warn', `segment ${nextTxid} starts while segment ${current.firstTxid} is still open`)
  return abandonCurrent(j)
}

/**
 * Throws if a segment at `txid` already exists and holds more than its `OP_START_LOG_SEGMENT`,
 * because starting the segment again would discard those edits.
 */
function checkReplaceable(j: JournalContext, txid: number): void {
  const segment = segmentAt(j.state, txid)
  if (segment === undefined) return
  const { lastTxid = txid, isInProgress } = segment
  if (!isInProgress) {
    const text = `Already have a finalized segment ${txid}-${lastTxid} beginning at ${txid}`
    throw j.error('illegalState', text)
  }
  if (lastTxid > txid) {
    const text = `The log file from ${txid} to ${lastTxid} seems to contain valid transactions`
    throw j.error('illegalState', text)
  }
}

function append(j: JournalContext, request: RequestOf<'journal'>): Plan {
  const { reqInfo, segmentTxnId, firstTxnId, numTxns, records } = request
  const { current, writerEpoch, committedTxid } = j.state
  if (reqInfo.epoch !== writerEpoch) {
    const text = `IPC's epoch ${reqInfo.epoch} is not the current writer epoch  ${writerEpoch}`
    throw j.error('io', text)
  }
  if (numTxns === 0) return []
  if (numTxns < 0) {
    throw j.error('io', `The batch from txid ${firstTxnId} has an invalid txn count: ${numTxns}`)
  }
  if (current === undefined) throw j.error('outOfSync', "Can't write, no segment open")
  if (current.firstTxid !== segmentTxnId) {
    // This JournalNode missed the calls that finalized the open segment and started the next one.
    const text =
      `Writer out of sync: it thinks it is writing segment ${segmentTxnId}` +
      ` but current segment is ${current.firstTxid}`
    return [abandonCurrent, { kind: 'refuse', error: j.error('outOfSync', text) }]
  }
  if (current.nextTxid !== firstTxnId) {
    const text = `Can't write txid ${firstTxnId} expecting nextTxId=${current.nextTxid}`
    throw j.error('outOfSync', text)
  }
  const why = checkOps(records, firstTxnId, numTxns)
  if (why !== undefined) throw j.error('io', `The batch from txid ${firstTxnId} ${why}`)
  const lastTxid = firstTxnId + numTxns - 1
  return [{ kind: 'append', records, lastTxid, isSynced: lastTxid > committedTxid }]
}

/** Among several files at `txid`, a writer can finalize only the one that it wrote or recovered. */
function checkChosen(j: JournalContext, txid: number, epoch: number): void {
  const { current, accepted } = j.state
  if (current?.firstTxid === txid || accepted.get(txid)?.acceptedInEpoch === epoch) return
  checkNoRivals(j, txid)
}

function closeCurrent(j: JournalContext, startTxid: number, endTxid: number): Plan {
  const { current } = j.state
  if (current?.firstTxid !== startTxid) return []
  if (current.nextTxid === endTxid + 1) return [{ kind: 'closeSegment' }]
  const text =
    `Trying to finalize in-progress log segment ${startTxid} to end at txid ${endTxid} but` +
    ` only written up to txid ${current.nextTxid - 1}`
  return [abandonCurrent, { kind: 'refuse', error: j.error('outOfSync', text) }]
}

function finalize(j: JournalContext, startTxid: number, endTxid: number): Plan {
  const segment = segmentAt(j.state, startTxid)
  if (segment === undefined) {
    throw j.error('outOfSync', `No log file to finalize at transaction ID ${startTxid}`)
  }
  const { lastTxid, isInProgress } = segment
  if (lastTxid === endTxid) {
    // A decision that stayed would make the journal look damaged once an operator moves that file away.
    if (!isInProgress) return [forgetAccepted(startTxid)]
    return [
      { kind: 'finalizeSegment', startTxid, endTxid },
      // The finalized segment makes the stored recovery decision unnecessary.
      forgetAccepted(startTxid),
      ...dismissRivals(startTxid),
    ]
  }
  if (!isInProgress) {
    const range = `${startTxid}-${lastTxid}`
    const text = `Trying to re-finalize already finalized log ${range} with different endTxId`
    throw j.error('illegalArgument', `${text} ${endTxid}`)
  }
  const text =
    `Trying to finalize in-progress log segment ${startTxid} to end at txid ${endTxid} but` +
    ` log on disk only contains up to txid ${lastTxid}`
  throw j.error('outOfSync', text)
}
