/**
 * Decides when the answers that a JournalNode gave before losing its disk can no longer count.
 *
 * A writer may hold such an answer for any length of time, for example while it is suspended. If
 * another JournalNode then answers too, they form a majority although only one has the data. No
 * timeout can rule that out, so the restoration waits until a majority of all JournalNodes, not
 * counting this one,
 *
 * - has a segment that starts after every edit that they held when this node was found blank,
 * - was written to in the same epoch `w`, and has promised no newer epoch.
 *
 * Let `e` be the epoch of a call that was answered here before the loss.
 *
 * - e < w: Each node of that majority has promised `w` and refuses the call from now on.
 * - e = w: A writer starts a segment only after all earlier calls have ended, so answers to them no
 *   longer count. Calls within the new segment follow its start on a majority; had this node
 *   answered one, another node would already have had the segment when first asked. (This node may
 *   have answered the start and the first op, but that whole majority has both.)
 * - e > w: This is impossible. A majority would have promised `e` before the loss, and it would
 *   overlap this majority, which has promised no epoch after `w`.
 *
 * The exception is `newEpoch`, which precedes the promise. An old answer to it can only make a
 * writer overlook the newest segments. That is harmless: each later step needs a new majority, and
 * a segment with more than its start op is never restarted.
 */
import { maxOf } from '@baton/runtime'
import type { PeerJournal } from './journal-peers.ts'

export type Witness = Pick<PeerJournal, 'promisedEpoch' | 'writerEpoch' | 'committedTxid' | 'logs'>

/** Returns the highest txid that any of the peers has stored or knows to be committed. */
export function lastTxidOf(witnesses: readonly Witness[]): number {
  const lastOf = ({ committedTxid, logs }: Witness): number =>
    logs.reduce((last, log) => Math.max(last, log.startTxId, log.endTxId), committedTxid)
  return Math.max(0, maxOf(witnesses.map(lastOf)))
}

/**
 * Returns true if no writer can still count an answer that this JournalNode gave before it lost its
 * disk. That requires `neededCount` other JournalNodes on which the same writer has started a new
 * segment, and which have promised no newer epoch. That writer starts a segment only after its
 * earlier calls have ended, and those JournalNodes refuse all older writers. The comment at the top
 * of this file has the full argument.
 */
export function areAnswersOver(
  witnesses: readonly Witness[],
  neededCount: number,
  lastTxid: number,
): boolean {
  const moved = witnesses.filter(
    ({ promisedEpoch, writerEpoch, logs }) =>
      promisedEpoch === writerEpoch &&
      logs.some(({ startTxId, endTxId }) => startTxId > lastTxid && endTxId >= startTxId),
  )
  return moved.some(
    ({ writerEpoch }) =>
      moved.filter(other => other.writerEpoch === writerEpoch).length >= neededCount,
  )
}
