/**
 * The rules for an open segment that another program has overwritten, for example with a backup.
 *
 * The file then lacks edits that this JournalNode has confirmed. A recovery that believed the file
 * could drop them, so the JournalNode counts as failed for that segment: it closes the segment, and
 * neither describes nor finalizes it. That ends when a peer or a recovery delivers the edits.
 *
 * Copies of one segment agree as far as each goes (`edit-log-selection.ts`). A peer's copy that is
 * cut after the last confirmed edit therefore restores exactly what this JournalNode had.
 */
import type { OverwrittenSegment } from './inputs-and-effects.ts'
import type { JournalContext } from './journal-context.ts'
import type { JournalState } from './journal-state.ts'

/** Records that the open segment was overwritten. It must be called before the segment is left. */
export function noteOverwritten(j: JournalContext): void {
  const { current } = j.state
  if (current === undefined) return
  const { firstTxid, nextTxid } = current
  j.state.overwritten = { firstTxid, lastTxid: nextTxid - 1, isRepaired: false }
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
