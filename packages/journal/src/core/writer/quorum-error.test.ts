import { expect, test } from 'vitest'
import { parseNewerEpoch } from './quorum-error.ts'

const CASES: readonly (readonly [string, number | undefined])[] = [
  ["IPC's epoch 1 is less than the last promised epoch 6 ; journal id: j", 6],
  ['Proposed epoch 5 <= last promise 7', 7],
  ['Unable to fetch the segment: a writer of epoch 9 came ; journal id: j', 9],
  ["IPC's epoch 1 is not the current writer epoch  3", undefined],
  ['Unable to fetch the segment: the JournalNode stops', undefined],
]

test.each(CASES)(
  'the writer finds the newer epoch, if any, in this error of a JournalNode: %s',
  (message, epoch) => {
    expect(parseNewerEpoch({ reason: 'remote', message })).toBe(epoch)
  },
)

test('parseNewerEpoch finds no newer epoch in an error that did not come from a JournalNode', () => {
  const message = 'Proposed epoch 5 <= last promise 7'
  expect(parseNewerEpoch({ reason: 'unknown', message })).toBeUndefined()
})
