import { describe, expect, test } from 'vitest'
import { reasonToKillFrozen, reasonToKillSilent } from './kill-decision.ts'

describe('a frozen NameNode', () => {
  /** The NameNode was frozen at 10 s, and its outage has lasted for the write timeout. */
  const decide = facts =>
    reasonToKillFrozen({
      ...{ hasEpochs: true, wasOwnEpochKnown: false, isOtherNamedFirst: false },
      ...{ hasNotSteppedDown: false, answerDueMs: null, frozenMs: 10_000, nowMs: 30_000 },
      ...{ hasUnsyncedEdits: false, check: null, writeTimeoutMs: 20_000, journalNodeCount: 3 },
      ...{ outageMs: 20_000, writeWaitMs: 20_000, heldBackMs: 20_000 },
      ...facts,
    })
  const abandoned = (answeredCount, writableCount, more) => ({
    check: { hasAbandonedCalls: true, answeredCount, writableCount, ...more },
  })
  const REPLACED = { newerEpoch: 7, wasOwnEpochKnown: true, hasNotSteppedDown: true }
  const IN_WRITE = { hasUnsyncedEdits: true }
  const RESTARTED = abandoned(2, 0)
  const CUT_OFF = abandoned(1, 1, { hasSuccessor: true })

  test.each([
    ['the breadcrumb names nn2', { successorId: 'nn2' }],
    ['the newer epoch 7', REPLACED],
    ['the newer epoch 7', { ...REPLACED, wasOwnEpochKnown: false, isOtherNamedFirst: true }],
    ['it could not write', IN_WRITE],
    ['would accept its next write', RESTARTED],
    ['would accept its next write', { ...RESTARTED, journalNodeCount: 4 }],
    ['may be waiting to take over', CUT_OFF],
  ])('is killed with the words "%s"', (words, facts) => {
    expect(decide(facts)).toContain(words)
  })

  test.each([
    ['nothing is known', {}],
    ['the epoch is the same', { ...REPLACED, newerEpoch: undefined }],
    ['the newer epoch may be its own', { ...REPLACED, wasOwnEpochKnown: false }],
    ['it may have stepped down for its successor', { ...REPLACED, hasNotSteppedDown: false }],
    ['its write can still succeed', { ...IN_WRITE, ...RESTARTED, writeWaitMs: 19_999 }],
    ['the JournalNodes take writes', abandoned(3, 2, { hasSuccessor: true })],
    ['the freeze was short', { ...RESTARTED, outageMs: 19_999 }],
    ['no client has given up a call', abandoned(2, 0, { hasAbandonedCalls: false })],
    ['silent JournalNodes may return, and no successor waits', abandoned(1, 1)],
    ['the successor has not waited long', { ...CUT_OFF, heldBackMs: 19_999 }],
  ])('is not killed if %s', (_, facts) => {
    expect(decide(facts)).toBeUndefined()
  })

  test.each([
    ['a newer epoch', 40_000, { newerEpoch: 7 }],
    ['a newer epoch and a stall of the controller', 45_000, { newerEpoch: 7, answerDueMs: 15_000 }],
    [
      'a stall of the controller, without epochs',
      35_000,
      { hasEpochs: false, answerDueMs: 35_000 },
    ],
  ])('that cannot continue may have stepped down after %s, and waits until %i', (...row) => {
    const [, untilMs, doubt] = row
    for (const cause of [IN_WRITE, RESTARTED, CUT_OFF]) {
      const isKilled = more => decide({ ...cause, ...doubt, ...more }) !== undefined
      expect(isKilled({ nowMs: untilMs - 1 })).toBe(false)
      expect(isKilled({ nowMs: untilMs })).toBe(true)
      expect(isKilled({ nowMs: untilMs - 1, hasNotSteppedDown: true })).toBe(true)
    }
  })
})

describe('a silent NameNode', () => {
  const HUNG = {
    verdict: { kind: 'hung', how: 'deadlock' },
    heldLeftMs: 0,
    hasSuccessor: true,
    isPaused: false,
    killsHung: true,
  }

  test('is killed if it hangs and another one can take over', () => {
    expect(reasonToKillSilent(HUNG)).toContain('deadlocked')
  })

  test.each([
    ['it is busy', { verdict: { kind: 'busy' } }],
    ['somebody may still hold it', { heldLeftMs: 1 }],
    ['nobody can take over', { hasSuccessor: false }],
    ['failover is paused', { isPaused: true }],
    ['the kill is turned off', { killsHung: false }],
  ])('is not killed if %s', (_, facts) => {
    expect(reasonToKillSilent({ ...HUNG, ...facts })).toBeUndefined()
  })
})
