import { expect, test } from 'vitest'
import { listRows } from './compared-rows.ts'

/** Each letter of `digests` stands for the copy of one JournalNode. */
const segment = (firstTxid, digests = 'aaa', isInProgress = false) => ({
  firstTxid,
  lastTxid: firstTxid + 9,
  isInProgress,
  parts: [...digests].map((digest, at) => ({ journalNode: `j${at + 1}`, digest })),
})

const SEGMENTS = [
  segment(1),
  segment(11),
  segment(21),
  segment(31, 'aab'),
  segment(41, 'aab'),
  segment(51),
  segment(61, 'aa'),
  segment(71),
  segment(91),
  segment(101, 'aaa', true),
]

test('a terminal sums up equal segments, and hides no difference, missing copy or gap', () => {
  expect(listRows(SEGMENTS, true).map(row => row.join(' | '))).toEqual([
    '1-30, 3 segments | j1, j2, j3 | the same',
    '31-40 | j1, j2, j3 | DIFFERENT (2 versions)',
    '41-50 | j1, j2, j3 | DIFFERENT (2 versions)',
    '51-60 | j1, j2, j3 | the same',
    '61-70 | j1, j2 | the same',
    '71-80 | j1, j2, j3 | the same',
    '91-100 | j1, j2, j3 | the same',
    '101-110, in progress | j1, j2, j3 | the same',
  ])
  expect(listRows(SEGMENTS, false)).toHaveLength(SEGMENTS.length)
})
