/**
 * Handles the calls that format a journal, upgrade it and roll it back. Also handles the internal
 * calls that install segments which were copied from other JournalNodes, or by an operator.
 */
import type { RequestInfo } from '@baton/hadoop'
import type { JournalCall } from './inputs-and-effects.ts'
import { abandonCurrent, forgetAccepted, scanIfNeeded } from './journal-plan.ts'
import type { Calls } from './journal-plan.ts'
import { unrepaired } from './overwritten-segment.ts'
import { dismissRivals, needsFromPeer } from './segment-overlaps.ts'
import { keepSurplus } from './surplus-edits.ts'

type WithEpoch = { request: { reqInfo: RequestInfo } } | { method: 'newEpoch' }

export const MAINTENANCE_CALLS: Calls<Exclude<JournalCall, WithEpoch>['method']> = {
  format(j, { nsInfo: { storageInfo: info }, force }) {
    if (info.namespceID === 0) {
      throw j.error('illegalState', "can't format with uninitialized namespace info")
    }
    j.checkLayout(info.layoutVersion)
    return [abandonCurrent, { kind: 'format', info, isForced: force === true }]
  },

  restored: (_, restored) => [abandonCurrent, { kind: 'restore', restored }],

  discardSegments(j, { startTxId: startTxid }) {
    j.checkFormatted()
    return [abandonCurrent, { kind: 'discard', startTxid }]
  },

  doPreUpgrade(j) {
    j.checkFormatted()
    return [abandonCurrent, { kind: 'preUpgrade' }]
  },

  doUpgrade(j, { sInfo: info }) {
    j.checkLayout(info.layoutVersion)
    return [abandonCurrent, { kind: 'upgrade', info }]
  },

  doRollback: () => [abandonCurrent, { kind: 'rollback' }],

  /**
   * Finalizes an upgrade. The active NameNode calls this while it is writing edits, so the current
   * segment must stay open.
   */
  doFinalize: () => [{ kind: 'finalizeUpgrade' }],

  canRollBack: (_, { storage: info, prevStorage: previous, targetLayoutVersion }) => [
    { kind: 'canRollBack', info, previous, targetLayoutVersion },
  ],

  listDirectory: () => [{ kind: 'listDirectory', isNewestChecked: false }],

  leaveSegment: (j, { startTxId }) =>
    j.state.current?.firstTxid === startTxId ? abandonCurrent(j) : [],

  /** A recovery may have delivered the segment during the download, and its decision then stands. */
  repairSegment(j, { startTxId: startTxid, endTxId: endTxid }) {
    const lost = unrepaired(j.state)
    if (lost?.firstTxid !== startTxid || lost.lastTxid !== endTxid) return []
    return [{ kind: 'repairSegment', startTxid, endTxid }]
  },

  /**
   * Adds a finalized segment that was downloaded from another JournalNode. The call is refused
   * unless this JournalNode knows that all txids of the segment are committed. Otherwise the other
   * JournalNode may be the only one that finalized this copy, and a later recovery could choose a
   * different copy.
   */
  addFinalized(j, { startTxId: startTxid, endTxId: endTxid }) {
    j.checkFormatted()
    if (endTxid > j.state.committedTxid) {
      throw j.error('io', `Segment ${startTxid}-${endTxid} is not known to be committed`)
    }
    // The writer may have purged the segment during its download.
    if (endTxid < j.state.minTxidToKeep) return []
    if (!needsFromPeer(j.state, startTxid, endTxid)) return []
    return [
      () => (j.state.current?.firstTxid === startTxid ? abandonCurrent(j) : []),
      scanIfNeeded(startTxid),
      () => keepSurplus(j, startTxid, endTxid),
      { kind: 'addFinalized', startTxid, endTxid },
      forgetAccepted(startTxid),
      ...dismissRivals(startTxid),
    ]
  },
}
