import { expect, test } from 'vitest'
import { updateTailing } from './tailing.ts'

const BEHIND = {
  ...{ txid: 100, fileCount: 50, attemptCount: 0, isAttempting: false },
  ...{ writtenTxid: 900, finalizedTxid: 500 },
}

/** Samples a standby every 10 s for 20 minutes. Returns the seconds at which the verdict changes. */
function changesOf(sampleAt) {
  const changes = []
  let tailing
  for (let second = 0; second <= 1200; second += 10) {
    const wasStuck = tailing?.isStuck ?? false
    tailing = updateTailing(
      tailing,
      { ...BEHIND, cacheStamp: second, ...sampleAt(second) },
      second * 1000,
    )
    if (tailing.isStuck !== wasStuck) changes.push(second)
  }
  return changes
}

const every = (period, second) => ({ attemptCount: Math.floor(second / period) })
const ATTEMPTING = { isAttempting: true }

test.each([
  ['lacks only the open segment', s => ({ ...every(5, s), finalizedTxid: 100 })],
  [
    'tails an idle cluster without a pause',
    s => ({ ...every(0.001, s), ...ATTEMPTING, txid: 900 }),
  ],
  [
    'was caught in an attempt by metrics that are cached for 10 minutes',
    s => ({ ...every(600, s), isAttempting: s < 600, cacheStamp: Math.floor((s + 300) / 600) }),
  ],
  ['tails every ten minutes', s => every(600, s)],
  ['writes a long checkpoint', s => every(0.1, Math.min(s, 5))],
  ['loads a long segment of new files', s => ({ ...ATTEMPTING, fileCount: s })],
  ['loads ten million changes of permissions', () => ({ ...ATTEMPTING, writtenTxid: 1e7 })],
  ['waits 30 s for its lock', s => (s <= 30 ? ATTEMPTING : { txid: 500, attemptCount: 1 })],
  ['loads an unknown number of edits', () => ({ ...ATTEMPTING, writtenTxid: 0, finalizedTxid: 0 })],
])('a standby that %s is not stuck', (_, sampleAt) => {
  expect(changesOf(sampleAt)).toEqual([])
})

test.each([
  ['fails every minute', [180], s => every(60, s)],
  [
    'fails every second, until it is repaired',
    [30, 100],
    s => ({ ...every(1, s), txid: s < 100 ? 100 : 500 }),
  ],
  ['has downloads that time out', [50], s => ({ ...every(180, s), isAttempting: true })],
  [
    'hangs, with metrics that are cached for 2 minutes',
    [240],
    s => ({ ...ATTEMPTING, cacheStamp: Math.floor(s / 120) }),
  ],
  ['hangs before it has asked for a roll', [50], () => ({ ...ATTEMPTING, finalizedTxid: 100 })],
  [
    'fails, and loses the active NameNode',
    [30],
    s => ({ ...every(1, s), ...(s > 50 && { finalizedTxid: 0 }) }),
  ],
])('the verdict on a standby that %s changes at the seconds %j', (_, changes, sampleAt) => {
  expect(changesOf(sampleAt)).toEqual(changes)
})
