import { expect, test } from 'vitest'
import { runMany } from '../../worlds/run-many.ts'

const OTHER_LOSSES = 'cut off: (zoo|journal)|silent|read-only|slow step-down'

// Two faults give too many states for every step of the model, so each search leaves some out.
test.each([
  [
    'crashes',
    'steps down|gives up|operator|is deleted|network is back|suspended|clock|stopped|stalls',
  ],
  ['has its clock stepped', 'successor|expires|suspended|stopped|stalls|crashes'],
])('the lease is kept by a controller that is cut off and %s', async (_, others) => {
  const bounds = { lost: 1, crashes: 1, without: `${OTHER_LOSSES}|${others}` }
  const [found] = await runMany([{ model: 'lease', starts: [0], bounds }])
  expect([found.failure, found.outcome]).toEqual([undefined, 'complete'])
})

test('a restarted controller sends no NameNode that can write to standby without a roll', async () => {
  const bounds = {
    crashes: 1,
    without: 'step-down|steps down|writes the|suspended|clock|stopped|stalls',
  }
  const [found] = await runMany([{ model: 'lease', starts: [0], bounds }])
  expect([found.failure, found.outcome]).toEqual([undefined, 'complete'])
})

test('a lease file that could not be removed freezes no NameNode that steps down slowly', async () => {
  const without = 'cut off|silent|writes the|gives up|operator|suspended|clock|stopped|stalls'
  const bounds = { lost: 1, crashes: 1, without }
  const [found] = await runMany([{ model: 'lease', starts: [0], bounds }])
  expect([found.failure, found.outcome]).toEqual([undefined, 'complete'])
})
