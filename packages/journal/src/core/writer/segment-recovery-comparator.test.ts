import { expect, test } from 'vitest'
import type { PrepareRecoveryResponse } from '@baton/hadoop'
import { chooseSegment } from './segment-recovery-comparator.ts'
import { part } from '../../../test/quorum-world.ts'

const nothing: PrepareRecoveryResponse = { lastWriterEpoch: 9 }
const finalized = { isInProgress: false }

/** Each case has the answers of the nodes, the expected txid range and the nodes that hold it. */
const CASES: readonly {
  readonly name: string
  readonly answers: readonly PrepareRecoveryResponse[]
  readonly range?: string
  readonly holders?: readonly number[]
  readonly kind?: 'nothing' | 'contradiction'
}[] = [
  {
    name: 'no copy is chosen if no JournalNode has the segment',
    answers: [nothing, nothing],
    kind: 'nothing',
  },
  {
    name: 'if only one JournalNode has the segment, its copy is chosen',
    answers: [nothing, part(1, 3)],
    range: '1-3',
    holders: [1],
  },
  {
    name: 'the longest copy wins within one epoch',
    answers: [part(1, 2), part(1, 4)],
    range: '1-4',
    holders: [1],
  },
  {
    name: 'if all copies are identical, every JournalNode is a download source',
    answers: [part(1, 4), part(1, 4)],
    range: '1-4',
    holders: [0, 1],
  },
  {
    name: 'a copy from a newer epoch wins over a longer copy from an older epoch',
    answers: [part(1, 9, { lastWriterEpoch: 1 }), part(1, 2, { lastWriterEpoch: 2 })],
    range: '1-2',
    holders: [1],
  },
  {
    name: 'the epoch in which a recovery accepted a copy ranks that copy as a writer epoch would',
    answers: [
      part(1, 9, { lastWriterEpoch: 2 }),
      part(1, 5, { lastWriterEpoch: 1, acceptedInEpoch: 3 }),
    ],
    range: '1-5',
    holders: [1],
  },
  {
    name: 'a finalized copy wins over an in-progress copy of any epoch and length',
    answers: [part(1, 9, { lastWriterEpoch: 8 }), part(1, 4, finalized), part(1, 4)],
    range: '1-4',
    holders: [1],
  },
  {
    name: 'every JournalNode with the same finalized copy is a download source',
    answers: [part(1, 4, finalized), part(1, 4, { ...finalized, lastWriterEpoch: 7 })],
    range: '1-4',
    holders: [0, 1],
  },
  {
    name: 'copies with different first txids are a contradiction',
    answers: [part(1, 4), part(2, 4)],
    kind: 'contradiction',
  },
  {
    name: 'a copy without any txn is reported as a contradiction',
    answers: [part(1, 0)],
    kind: 'contradiction',
  },
  {
    name: 'finalized copies with different last txids are a contradiction',
    answers: [part(1, 4, finalized), part(1, 5, finalized)],
    kind: 'contradiction',
  },
]

test.each(CASES.map(row => [row.name, row] as const))(
  'in segment recovery, %s',
  (_, { answers, range, holders, kind }) => {
    const choice = chooseSegment(answers.map((answer, node) => ({ node, answer })))
    if (choice.kind !== 'segment') return expect(choice.kind).toBe(kind)
    const { startTxId, endTxId } = choice.segment
    expect(`${startTxId}-${endTxId}`).toBe(range)
    expect(choice.holders).toEqual(holders)
  },
)
