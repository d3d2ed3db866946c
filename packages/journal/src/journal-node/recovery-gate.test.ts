import { expect, test } from 'vitest'
import { RecoveryGate } from './recovery-gate.ts'

/** A name begins a call, `answer` ends the oldest running one, and `silence` lets all timers fire. */
test.each([
  ['journal', true],
  ['newEpoch silence', false],
  ['newEpoch answer', false],
  ['newEpoch answer silence', true],
  ['newEpoch answer prepareRecovery silence', false],
  ['prepareRecovery answer acceptRecovery silence', false],
  ['prepareRecovery answer acceptRecovery answer', true],
  ['acceptRecovery newEpoch answer', false],
])('after "%s", early and late readers have passed: %s', async (story, isOpen) => {
  const [timers, running] = [[], []]
  const gate = new RecoveryGate({ after: (_, run) => timers.push(run) })
  const words = story.split(' ')
  let passedCount = 0
  for (const word of words) {
    if (word === 'answer') running.shift()({})
    else if (word === 'silence') for (const run of timers.splice(0)) run()
    else gate.onCall({ method: word }, new Promise(resolve => running.push(resolve)))
    void gate.pass().then(() => passedCount++)
    await new Promise(setImmediate)
  }
  expect(passedCount).toBe(isOpen ? words.length : 0)
})
