/**
 * The rules for an open segment that another program has overwritten, for example with a backup.
 *
 * The file then lacks edits that this JournalNode has confirmed. A recovery that believed the file
 * could drop them, so the JournalNode counts as failed for that segment: it closes the segment, and
 * neither describes nor finalizes it. That ends when a peer or a recovery delivers the edits.
 * A restart does not end it (`storage/overwritten-record.ts`).
 *
 * Copies of one segment agree as far as each goes (`edit-log-selection.ts`). A peer's copy that is
 * cut after the last confirmed edit therefore restores exactly what this JournalNode had.
 */
import type { OverwrittenSegment, StoredJournal } from './inputs-and-effects.ts'
import type { JournalContext } from './journal-context.ts'
import type { JournalState } from './journal-state.ts'
import { findSegment } from './segment-list.ts'

/** Records that the open segment was overwritten. It must be called before the segment is left. */
export function noteOverwritten(j: JournalContext): void {
  const { current, writerEpoch } = j.state
  if (current === undefined) return
  const { firstTxid, nextTxid } = current
  j.state.overwritten = { firstTxid, lastTxid: nextTxid - 1, writerEpoch, isRepaired: false }
  j.log(
    'warn',
    `another program has overwritten the open segment ${firstTxid}-${nextTxid - 1} in ${j.directory}/current.` +
      ' Stop that program, and never copy a backup over a JournalNode. This JournalNode confirms no' +
      ' edits until the next segment begins, and needs a copy from another JournalNode',
  )
}

/** Returns the overwritten segment while its file lacks confirmed edits. */
export function unrepaired({ overwritten }: JournalState): OverwrittenSegment | undefined {
  return overwritten?.isRepaired === false ? overwritten : undefined
}

/**
 * True if the files show that a segment which was overwritten before a restart needs no repair. It
 * has its edits back, a recovery has decided its end, or a writer has begun another segment here.
 * A backup is older than the segment's last edit, so it cannot bring any of these signs.
 */
export function isSettled(lost: OverwrittenSegment, stored: StoredJournal): boolean {
  const { segments, accepted, writerEpoch } = stored
  const { isInProgress = true, lastTxid = 0 } = findSegment(segments, lost.firstTxid) ?? {}
  const isDecided = accepted.some(
    ({ segmentState, acceptedInEpoch }) =>
      segmentState.startTxId === lost.firstTxid && acceptedInEpoch > lost.writerEpoch,
  )
  const hasMovedOn =
    writerEpoch > lost.writerEpoch || (segments.at(-1)?.firstTxid ?? 0) > lost.firstTxid
  return !isInProgress || lastTxid >= lost.lastTxid || isDecided || hasMovedOn
}

export function isUnrepaired(state: JournalState, txid: number): boolean {
  return unrepaired(state)?.firstTxid === txid
}

/** True if the JournalNode has left its segment for this reason, and has not begun another one. */
export function hasLeftSegment({ overwritten, segments }: JournalState): boolean {
  return overwritten !== undefined && (segments.at(-1)?.firstTxid ?? 0) <= overwritten.firstTxid
}

export function checkNotOverwritten(j: JournalContext, txid: number): void {
  if (isUnrepaired(j.state, txid)) throw j.error('outOfSync', describeOverwritten(txid))
}

export function describeOverwritten(txid: number): string {
  return `Another program has overwritten segment ${txid} on this JournalNode, so the file lacks confirmed edits`
}
