import { expect, test } from 'vitest'
import { showsAnsweredWrite, showsWrite, whenSafeToContinue } from './unsynced-edits.ts'

const HEALTHY = { stuckCount: 0, deliveredCount: 0, answeredCount: 3, writableCount: 3 }
const SILENT = { answeredCount: 1, writableCount: 1 }
const RESTARTED = { answeredCount: 2, writableCount: 0 }

const judge = (check, facts) =>
  whenSafeToContinue({
    ...{ hasUnsyncedEdits: false, writeTimeoutMs: 20_000, journalNodeCount: 3 },
    ...{ outageMs: 20_000, writeWaitMs: 20_000, heldBackMs: 20_000 },
    check: check && { ...HEALTHY, hasAbandonedCalls: true, ...check },
    ...facts,
  })

test.each([
  ['now', 'its write can still succeed', {}],
  ['now', 'its bytes have reached a majority', { stuckCount: 1, deliveredCount: 2 }],
  ['later', 'its bytes are stuck', { stuckCount: 1, deliveredCount: 1 }],
  ['later', 'most JournalNodes are silent', SILENT],
  ['later', 'only half of them take writes', { writableCount: 2 }, { journalNodeCount: 4 }],
  ['later', 'its sockets have not been checked', null],
  ['never', 'its write has timed out', {}, { writeWaitMs: 20_000 }],
])('a NameNode with unsynced edits may continue %s if %s', (when, _, check, facts = {}) => {
  expect(judge(check, { hasUnsyncedEdits: true, writeWaitMs: 19_999, ...facts })).toBe(when)
})

test.each([
  ['now', 'the JournalNodes take writes', {}],
  ['now', 'the freeze was short', RESTARTED, { outageMs: 19_999 }],
  ['now', 'no client has given up a call', { ...RESTARTED, hasAbandonedCalls: false }],
  ['later', 'silent JournalNodes may return', SILENT],
  [
    'later',
    'a successor has not waited long',
    { ...SILENT, hasSuccessor: true },
    { heldBackMs: 9 },
  ],
  ['never', 'it keeps a successor waiting', { ...SILENT, hasSuccessor: true }],
  ['never', 'a majority would refuse its next write', RESTARTED],
])('a NameNode without unsynced edits may continue %s if %s', (when, _, check, facts = {}) => {
  expect(judge(check, facts)).toBe(when)
})

test.each([
  [1, 1, false, false],
  [2, 0, true, false],
  [3, 1, true, false],
  [4, 1, true, true],
])('%i busy and %i stuck of 4 connections show a write: %s, and its answer: %s', (...row) => {
  const [busyCount, stuckCount, ...shown] = row
  expect(
    [showsWrite, showsAnsweredWrite].map(shows => shows({ busyCount, stuckCount }, 4)),
  ).toEqual(shown)
})
