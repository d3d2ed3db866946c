/** Times each feature in `features` at a usual size and at ten times that size. */
import { readdirSync } from 'node:fs'
import { basename } from 'node:path'
import { Teardown } from '../../support/child.ts'
import { temporaryDirectory } from '../../support/paths.ts'
import { median } from '../statistics.ts'
import type { Cost, Feature } from './feature.ts'

const FACTOR = 10
const FOLDER = new URL('features/', import.meta.url)
const COLUMNS = ['feature', 'sizes', 'Baton', 'growth', 'baseline', 'its cost', 'ratios']

/** The names that `--only` accepts, which are those of the files in `features`. */
export const GROWTH_FIGURES = readdirSync(FOLDER).map(file => basename(file, '.ts'))

/** The costs of all runs at one size. */
interface Costs {
  readonly baton: Cost[]
  readonly baseline: Cost[]
}

export async function benchGrowth(options: {
  readonly runs: number
  /** The names of the benchmarks to run. If the list is empty, all benchmarks run. */
  readonly only: readonly string[]
}): Promise<string> {
  const rows = [COLUMNS, COLUMNS.map(() => '---')]
  for (const name of options.only.length === 0 ? GROWTH_FIGURES : options.only) {
    const { features } = await import(new URL(`${name}.ts`, FOLDER).href)
    for (const feature of features as readonly Feature[]) {
      const usual = await measure(feature, feature.usualSize, options.runs)
      const large = await measure(feature, FACTOR * feature.usualSize, options.runs)
      rows.push(cellsOf(feature, usual, large))
    }
  }
  return rows.map(cells => `| ${cells.join(' | ')} |`).join('\n')
}

/** Measures Baton and the baseline in turn, so that a change of the machine's speed affects both. */
async function measure(feature: Feature, size: number, runs: number): Promise<Costs> {
  const teardown = new Teardown()
  const { path: directory, remove } = temporaryDirectory('bench-growth')
  teardown.add(remove)
  // A KDC sets variables, which must not reach the daemons of the next feature.
  const environment = { ...process.env }
  teardown.add(() => {
    for (const name of Object.keys(process.env)) Reflect.deleteProperty(process.env, name)
    Object.assign(process.env, environment)
  })
  try {
    const sides = await feature.prepare(size, { directory, teardown })
    const costs: Costs = { baton: [], baseline: [] }
    for (let run = 0; run < runs; run += 1) {
      for (const side of ['baseline', 'baton'] as const) {
        const cost = await sides[side]?.()
        if (cost === undefined) continue
        costs[side].push(cost)
        process.stderr.write(`${feature.name}, ${size} ${feature.unit}: ${side} ${show([cost])}\n`)
      }
    }
    return costs
  } finally {
    await teardown.run()
  }
}

/** A cell with two figures has the one for the usual size first. */
function cellsOf(feature: Feature, usual: Costs, large: Costs): string[] {
  const sizes = [1, FACTOR].map(factor => (factor * feature.usualSize).toLocaleString('en-US'))
  const both = (format: (costs: Costs) => string): string => `${format(usual)}; ${format(large)}`
  const own = [
    feature.name,
    `${sizes.join('; ')} ${feature.unit}`,
    both(({ baton }) => show(baton)),
    (cpuMsOf(large.baton) / cpuMsOf(usual.baton)).toFixed(1),
  ]
  if (feature.baseline === undefined) return [...own, '', '', '']
  return [...own, feature.baseline, both(({ baseline }) => show(baseline)), both(ratio)]
}

function cpuMsOf(costs: readonly Cost[]): number {
  return median(costs.map(({ cpuMs }) => cpuMs))
}

function ratio({ baton, baseline }: Costs): string {
  return cpuMsOf(baseline) === 0 ? '-' : (cpuMsOf(baton) / cpuMsOf(baseline)).toFixed(2)
}

/** Formats the median processor time, and in brackets the median peak of the memory. */
function show(costs: readonly Cost[]): string {
  const time = `${(cpuMsOf(costs) / 1_000).toFixed(2)} s`
  const peaks = costs.flatMap(({ peakMB }) => peakMB ?? [])
  return peaks.length === 0 ? time : `${time} (${Math.round(median(peaks))} MB)`
}
