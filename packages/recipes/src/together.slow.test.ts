/**
 * Checks the guarantees of all recipes while they share paths, sessions expire, servers lag and
 * containers are deleted. `RECIPE_SEEDS=FIRST-LAST` runs other seeds.
 */
import { expect, test } from 'vitest'
import { runTogether } from '../test/together/run.ts'
import * as recipes from './index.ts'

const USUAL_SEEDS = import.meta.env.MODE === 'full' ? '1-6' : '1-2'
const [FIRST, LAST = FIRST] = (process.env.RECIPE_SEEDS ?? USUAL_SEEDS).split('-').map(Number)
const SEEDS = Array.from({ length: LAST - FIRST + 1 }, (_, at) => FIRST + at)

test.each(SEEDS)('recipes on overlapping paths keep their guarantees (seed %i)', async seed => {
  const { problems, counts } = await runTogether(seed, () => recipes)
  expect(problems).toEqual([])
  // A workload that never gets its turn would check nothing.
  expect(Object.keys(counts).length).toBeGreaterThan(15)
})
