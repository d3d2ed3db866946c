/** Times loads that meet each other, as in an outage, at a usual size and at ten times that size. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Teardown } from '../../support/child.ts'
import { baselineOf, OURS, type Side } from '../side.ts'
import { median } from '../statistics.ts'
import { ENSEMBLE_LOADS } from './ensemble-loads.ts'
import { JOURNAL_LOADS } from './journal-loads.ts'
import { MEASURES, type MixedLoad, type Sample, type Stage } from './mixed-load.ts'
import { SERVER_LOADS } from './server-loads.ts'
import { untilQuiet } from './timing.ts'

const LOADS: readonly MixedLoad<unknown>[] = [...SERVER_LOADS, ...ENSEMBLE_LOADS, ...JOURNAL_LOADS]
const FACTORS = [1, 10]
const RUN_MS_MAX = 90_000
const REST_MS_MAX = 2000

export const MIXED_FIGURES = LOADS.map(({ name }) => name)

/** The samples of one size, for the baseline and then for Baton. */
type Samples = readonly [Sample[], Sample[]]

/** The running daemons of both sides. */
interface Started {
  readonly stage: Stage<unknown>
  readonly rigs: readonly unknown[]
}

export async function benchMixedLoads(options: {
  readonly runs: number
  readonly only: readonly string[]
  readonly baseline?: string
}): Promise<string> {
  const { runs, only } = options
  const sides = [baselineOf(options.baseline), OURS]
  const head = ['load', 'name for `--only`', 'N', 'measure', sides[0].name, 'Baton', 'ratios']
  const rows = [head, head.map(() => '---')].map(lineOf)
  const daemons = new Teardown()
  let started: Started | undefined
  for (const load of LOADS.filter(({ name }) => only.length === 0 || only.includes(name))) {
    const beganMs = performance.now()
    let lines: string[]
    try {
      if (started?.stage !== load.stage) {
        await daemons.run()
        started = await start(load.stage, sides, daemons)
      }
      lines = rowsOf(load, await measure(load, started, sides, runs)).map(lineOf)
    } catch (error) {
      // The other loads still run, on new daemons.
      console.error(error)
      process.exitCode = 1
      started = undefined
      lines = [lineOf([load.title, `\`${load.name}\``, '', 'failed', '', '', ''])]
    }
    for (const line of lines) rows.push(line)
    const seconds = Math.round((performance.now() - beganMs) / 1000)
    process.stderr.write(`${lines.join('\n')}\n${load.name} took ${seconds} s\n`)
  }
  await daemons.run()
  return rows.join('\n')
}

async function start(stage, sides: readonly Side[], teardown: Teardown): Promise<Started> {
  const rigs = []
  for (const side of sides) rigs.push(await stage.start(side, teardown))
  return { stage, rigs }
}

/** Returns the samples of each size. The sides take turns, and alternate in going first. */
async function measure(load, { rigs }: Started, sides, runs: number): Promise<Samples[]> {
  const sizes: Samples[] = []
  for (const size of FACTORS.map(factor => factor * load.usualSize)) {
    const samples: Samples = [[], []]
    for (let run = 0; run < runs; run++) {
      for (const at of run % 2 === 0 ? [0, 1] : [1, 0]) {
        process.stderr.write(`${load.name}, ${size}: ${sides[at].name} `)
        const sample = await runOnce(load, rigs[at], size)
        samples[at].push(sample)
        const figures = Object.entries(sample).map(([name, value]) => `${name}=${show(value)}`)
        process.stderr.write(`${figures.join(' ')}\n`)
      }
    }
    sizes.push(samples)
  }
  return sizes
}

async function runOnce(load: MixedLoad<unknown>, rig: unknown, size: number): Promise<Sample> {
  const teardown = new Teardown()
  let sample: Sample | undefined
  try {
    const limit = sleep(RUN_MS_MAX, undefined, { ref: false })
    sample = await Promise.race([load.run(rig, size, teardown), limit])
    if (sample === undefined) throw new Error(`the run has not ended within ${RUN_MS_MAX} ms`)
  } finally {
    await teardown.run()
  }
  // What the daemons have to clean up must not reach into the other side's turn.
  await untilQuiet(() => load.stage.cpuMs(rig), REST_MS_MAX)
  return sample
}

/** A cell has the figure for the usual size first. */
function rowsOf(load: MixedLoad<unknown>, sizes: readonly Samples[]): string[][] {
  const counts = FACTORS.map(factor => show(factor * load.usualSize)).join('; ')
  return Object.keys(sizes[0][0][0]).map((name, at) => {
    const [words, unit] = MEASURES[name]
    const medians = sizes.map(sides => sides.map(runs => median(runs.map(run => run[name]))))
    const cell = (side: number): string =>
      `${medians.map(pair => show(pair[side])).join('; ')} ${unit}`.trimEnd()
    const ratios = medians.map(([other, ours]) => (other === 0 ? '-' : (ours / other).toFixed(2)))
    const what = at === 0 ? [load.title, `\`${load.name}\``, counts] : ['', '', '']
    return [...what, words, cell(0), cell(1), ratios.join('; ')]
  })
}

function show(value: number): string {
  return value.toLocaleString('en-US', { maximumFractionDigits: value < 10 ? 1 : 0 })
}

function lineOf(cells: readonly string[]): string {
  return `|${cells.map(cell => (cell === '' ? ' |' : ` ${cell} |`)).join('')}`
}
