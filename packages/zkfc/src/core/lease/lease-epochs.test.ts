import { expect, test } from 'vitest'
import { isUnchangedAtMajority, majorityEpoch, newerEpochAtMajority } from './lease-epochs.ts'

/** Reads one epoch for each JournalNode. A dash stands for one that does not answer. */
const epochs = text => text.split(' ').map(word => (word === '-' ? null : Number(word)))

test.each([
  ['9 11 10', 10],
  ['5 - 7', 5],
  ['5 7 7 5', 5],
  ['- 7 -', undefined],
  ['7 7 - -', undefined],
])('with the epochs %s, a majority has reached %s', (text, epoch) => {
  expect(majorityEpoch(epochs(text))).toBe(epoch)
})

test.each([
  ['5 5 5', '5 - 5', true, undefined],
  ['5 5 5', '5 6 5', true, undefined],
  ['5 5 3', '- 5 5', true, undefined],
  ['5 5 -', '- 5 4', true, undefined],
  ['5 5 6', '- 5 6', true, undefined],
  ['5 5 5', '5 - -', false, undefined],
  ['5 5 -', '5 - -', false, undefined],
  ['5 5 5', '5 6 -', false, undefined],
  ['5 - -', '5 5 5', false, undefined],
  ['5 5 5 5', '5 5 6 6', false, undefined],
  ['5 - 6', '6 6 6', false, undefined],
  ['5 5 5', '5 6 6', false, 6],
  ['5 - 6', '7 8 -', false, 7],
])('after %s, the answers %s renew the lease: %s, and prove the epoch %s', (...row) => {
  const [baseline, current] = row.slice(0, 2).map(epochs)
  expect([
    isUnchangedAtMajority(baseline, current),
    newerEpochAtMajority(baseline, current),
  ]).toEqual(row.slice(2))
})
