import { expect, test } from 'vitest'
import { report, runMany, seedsFrom } from '../run-many.ts'
import { ROUTINES } from './world.ts'

const SEEDS_PER_ROUTINE = 5

test.each(['baton', 'hadoop'])(
  'HDFS returns by itself after each routine under the controllers of %s',
  { timeout: 0 },
  async controller => {
    const seeds = seedsFrom(Math.floor(Math.random() * 1e9), SEEDS_PER_ROUTINE)
    const tasks = Object.keys(ROUTINES).flatMap(name =>
      seeds.map(seed => ({ world: 'routines', seed, directed: { routines: [name], controller } })),
    )
    const failures = (await runMany(tasks)).filter(({ failure }) => failure !== undefined)
    expect(failures.slice(0, 3).map(report).join('\n\n')).toBe('')
  },
)
