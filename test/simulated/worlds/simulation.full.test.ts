import { expect, test } from 'vitest'
import { report, runMany, seedsFrom } from './run-many.ts'
import { WORLDS } from './run-task.ts'

/**
 * BATON_SIM_SEEDS sets the number of seeds for each world, and BATON_SIM_FROM the first seed
 * (default: random).
 */
const COUNT = Number(process.env['BATON_SIM_SEEDS'] ?? 300)
const FROM = Number(process.env['BATON_SIM_FROM'] ?? Math.floor(Math.random() * 1e9))
const SHOWN = 3
const AGAIN = 3

test.each(Object.entries(WORLDS))(
  'the %s simulation violates no invariant with new random seeds',
  { timeout: 0 },
  async (world, { faults }) => {
    process.stdout.write(`${world}: ${COUNT} seeds, BATON_SIM_FROM=${FROM}\n`)
    const tasks = seedsFrom(FROM, COUNT).map(seed => ({ world, seed }))
    const results = await runMany(tasks)
    const failures = results.filter(({ failure }) => failure !== undefined)
    expect(failures.length, failures.slice(0, SHOWN).map(report).join('\n\n')).toBe(0)

    // The same seed must produce the same trace.
    const hashes = new Map(results.map(({ task, hash }) => [task.seed, hash]))
    for (const { task, hash } of await runMany(tasks.slice(0, AGAIN).reverse())) {
      expect(hash, `seed ${task.seed} again`).toBe(hashes.get(task.seed))
    }

    const happened = new Set(results.flatMap(({ counts }) => Object.keys(counts)))
    const missing = Object.keys(faults).filter(kind => !happened.has(`fault ${kind}`))
    expect(COUNT < 200 ? [] : missing, 'faults that never happened').toEqual([])
  },
)
