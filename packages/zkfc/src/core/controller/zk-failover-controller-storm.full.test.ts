import { expect, test } from 'vitest'
import { CoreWorld } from '../../../test/support/core-world.ts'

/**
 * The number of random seeds to run. To repeat one that failed, set `CORE_STORM_FIRST=<seed>
 * CORE_STORM_SEEDS=1`.
 */
const SEEDS = Number(process.env['CORE_STORM_SEEDS'] ?? 200)
const FIRST = Number(process.env['CORE_STORM_FIRST'] ?? 1)

test('after any sequence of random faults the NameNode is active again and every request is answered', () => {
  const problems: string[] = []
  const totals = { activations: 0, asked: 0 }
  for (let seed = FIRST; seed < FIRST + SEEDS; seed += 1) {
    const world = new CoreWorld(seed)
    const problem = world.run()
    if (problem !== '') problems.push(`seed ${seed}: ${problem}`)
    totals.activations += world.activations
    totals.asked += world.asked
  }
  expect(problems).toEqual([])
  expect(totals.activations, 'a storm has failovers').toBeGreaterThan(1.5 * SEEDS)
  expect(totals.asked, 'a storm has requests').toBeGreaterThan(5 * SEEDS)
})
