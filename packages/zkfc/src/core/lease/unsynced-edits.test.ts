import { expect, test } from 'vitest'
import { isSafeToContinue, showsAnsweredWrite, showsWrite } from './unsynced-edits.ts'

const HEALTHY = { stuckCount: 0, deliveredCount: 0, answeredCount: 3, writableCount: 3 }
const SILENT = { answeredCount: 1, writableCount: 1 }
const RESTARTED = { answeredCount: 2, writableCount: 0 }

const judge = (check, facts) =>
  isSafeToContinue({
    ...{ hasUnsyncedEdits: false, writeTimeoutMs: 20_000, journalNodeCount: 3 },
    ...{ outageMs: 20_000, writeWaitMs: 20_000 },
    check: check && { ...HEALTHY, hasAbandonedCalls: true, ...check },
    ...facts,
  })

test.each([
  [true, 'its write can still succeed', {}],
  [true, 'its bytes have reached a majority', { stuckCount: 1, deliveredCount: 2 }],
  [false, 'its bytes are stuck', { stuckCount: 1, deliveredCount: 1 }],
  [false, 'most JournalNodes are silent', SILENT],
  [false, 'only half of them take writes', { writableCount: 2 }, { journalNodeCount: 4 }],
  [false, 'its sockets have not been checked', null],
  [false, 'its write has timed out', {}, { writeWaitMs: 20_000 }],
])('a NameNode with unsynced edits may continue (%s) if %s', (isSafe, _, check, facts = {}) => {
  expect(judge(check, { hasUnsyncedEdits: true, writeWaitMs: 19_999, ...facts })).toBe(isSafe)
})

test.each([
  [true, 'the JournalNodes take writes', {}],
  [true, 'the freeze was short', RESTARTED, { outageMs: 19_999 }],
  [true, 'no client has given up a call', { ...RESTARTED, hasAbandonedCalls: false }],
  [false, 'silent JournalNodes may return', SILENT],
  [false, 'a majority would refuse its next write', RESTARTED],
])('a NameNode without unsynced edits may continue (%s) if %s', (isSafe, _, check, facts = {}) => {
  expect(judge(check, facts)).toBe(isSafe)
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
