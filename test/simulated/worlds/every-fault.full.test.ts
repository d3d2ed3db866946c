import { expect, test } from 'vitest'
import { report, runMany } from './run-many.ts'

/** The number of random pairs of faults to try. Each failure prints the command that repeats it. */
const PAIRS = Number(process.env['BATON_SIM_PAIRS'] ?? 200)
const SHOWN = 3
const STORIES = [
  ['controllers', 'kill'],
  ['controllers', 'graceful'],
  ['journal', 'takeOver'],
  ['journal', 'otherMajorities'],
  ['ensemble', 'grows'],
  ['ensemble', 'leaves'],
  ['ensemble', 'replaced'],
  ['ensemble', 'demoted'],
  ['ensemble', 'promoted'],
  ['ensemble', 'observersJoin'],
  ['ensemble', 'followerMoves'],
  ['ensemble', 'leaderMoves'],
]

test.each(STORIES)(
  'in the %s simulation, the sequence "%s" violates no invariant with any fault at any step',
  { timeout: 0 },
  async (world, story) => {
    const [clean] = await runMany([{ world, story }])
    expect(clean.failure).toBeUndefined()
    const faults = clean.points.flatMap(({ hows, label: _, ...step }) =>
      hows.map(how => ({ ...step, how })),
    )
    // In the journal's stories, a pair has one fault on each of two JournalNodes, which are a
    // majority.
    const [ones, twos] = [0, 1].map(at => faults.filter(({ node = at }) => node === at))
    const pick = list => list[Math.floor(Math.random() * list.length)]
    const pairs = Array.from({ length: PAIRS }, () => [pick(ones), pick(twos)])
    const tasks = [...faults.map(fault => [fault]), ...pairs].map(faults => ({
      world,
      story,
      faults,
    }))
    const results = await runMany(tasks)
    const failures = results.filter(({ failure }) => failure !== undefined)
    expect(failures.length, failures.slice(0, SHOWN).map(report).join('\n\n')).toBe(0)
    const missed = results.filter(({ task, hitCount }) => task.faults.length > hitCount + 1)
    process.stdout.write(`${world} ${story}: ${faults.length} faults, ${PAIRS} pairs\n`)
    expect(missed, 'runs in which the injected faults were never reached').toEqual([])
  },
)
