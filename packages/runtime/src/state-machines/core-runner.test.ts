import { expect, test } from 'vitest'
import { CoreRunner } from './core-runner.ts'
import { Simulation } from '@baton/simulation'

test('CoreRunner carries out the actions (effects) that a state machine requests in order, even if one action causes further actions', () => {
  const done = []
  const effects = { a: ['a1', 'a2'], b: ['b1'] }
  const core = { wakeAt: Infinity, step: input => effects[input] }
  const carryOut = effect => {
    done.push(effect)
    if (effect === 'a1') run.step('b')
  }
  const clock = { now: () => 0, after: () => () => {} }
  const run = new CoreRunner({ core, clock, carryOut, wake: () => {} })
  run.step('a')
  expect(done).toEqual(['a1', 'a2', 'b1'])
  run.close()
  run.step('a')
  expect(done).toHaveLength(3)
})

test('CoreRunner wakes its state machine only once, at the final deadline, even if the deadline was postponed several times', async () => {
  const sim = new Simulation({ seed: 1 })
  const woken = []
  const core = {
    wakeAt: Infinity,
    step(input, now) {
      if (input === 'tick') woken.push(now)
      this.wakeAt = input === 'tick' ? Infinity : now + 100
      return []
    },
  }
  const clock = { now: () => sim.now, after: (ms, act) => sim.schedule(sim.now + ms, act) }
  const run = new CoreRunner({ core, clock, carryOut: () => {}, wake: () => run.step('tick') })
  run.step('heard')
  sim.schedule(60, () => run.step('heard'))
  await sim.runUntil(1_000)
  expect(woken).toEqual([160])
})
