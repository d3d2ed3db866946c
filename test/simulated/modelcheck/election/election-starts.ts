/*
 * Initial states for three servers that start an election. Each state also names the last
 * acknowledged write. The servers differ by a txn or by an epoch, or some have an empty disk, or
 * one was standalone. In the last two states, a Java leader has named its successor. That successor
 * is up to date in one state, and behind in the other.
 */
import type { ElectionStart } from './election-options.ts'

const of = (peerEpoch: number, zxid: number): ElectionStart['disks'][number] => ({
  peerEpoch,
  zxid,
  blank: false,
})
const BLANK = { peerEpoch: 0, zxid: 0, blank: true }
const UP = [1, 2, 3]

export const ELECTION_STARTS: readonly ElectionStart[] = [
  { disks: [of(1, 5), of(1, 4), of(1, 5)], up: UP, committed: of(1, 5) },
  { disks: [of(1, 5), of(2, 4), of(1, 4)], up: UP, committed: of(1, 4) },
  { disks: [of(1, 5), of(1, 4), BLANK], up: UP, committed: of(1, 5) },
  { disks: [BLANK, BLANK, BLANK], up: UP, committed: of(0, 0) },
  // Server 1 ran standalone before. No quorum has acknowledged its txns, so none counts as
  // committed.
  { disks: [of(0, 5), BLANK, BLANK], up: UP, committed: of(0, 0) },
  { disks: [of(1, 5), of(1, 4), of(1, 5)], up: UP, committed: of(1, 5), heir: 1 },
  { disks: [of(1, 5), of(1, 4), of(1, 5)], up: UP, committed: of(1, 5), heir: 2 },
]
