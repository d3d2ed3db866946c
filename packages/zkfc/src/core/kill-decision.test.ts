import { expect, test } from 'vitest'
import { reasonToKill } from './kill-decision.ts'

const HUNG = { proof: 'it is deadlocked', hasSuccessor: true }

test.each([
  [{ newerEpoch: 7 }, 'the newer epoch 7'],
  [{ successorId: 'nn2' }, 'the breadcrumb names nn2'],
  [{ cannotContinue: true }, 'confirm a change and then lose it'],
])('a frozen NameNode is killed with the proof %j, also during a pause', (facts, reason) => {
  for (const isPaused of [false, true]) expect(reasonToKill({ ...facts, isPaused })).toMatch(reason)
})

test('a hung NameNode is killed if another one can take over', () => {
  expect(reasonToKill({ hung: HUNG })).toBe(HUNG.proof)
})

test.each([
  ['without a proof', { cannotContinue: false }],
  ['if it hangs, but nobody can take over', { hung: { ...HUNG, hasSuccessor: false } }],
  ['if it hangs during a pause', { hung: HUNG, isPaused: true }],
])('a NameNode is not killed %s', (_, facts) => {
  expect(reasonToKill(facts)).toBeUndefined()
})
