import type { CoordinationKind } from '../support/zookeeper.ts'
import { ALONE_FIGURES } from './alone-figures.ts'
import { FIGURES as THREE_FIGURES } from './ensemble-figures.ts'
import type { Figure } from './ensemble-figures.ts'
import { benchGrowth } from './ensemble-growth.ts'
import { benchMetrics } from './ensemble-metrics.ts'
import { benchMixed } from './ensemble-mixed.ts'
import { EnsembleRig } from './ensemble-rig.ts'
import { formatMeasured } from './statistics.ts'
import type { Measured } from './statistics.ts'

export interface EnsembleBenchOptions {
  readonly runs: number
  /** The names of the benchmarks to run. If the list is empty, all benchmarks run. */
  readonly only: readonly string[]
  readonly kinds: readonly CoordinationKind[]
  /** Lines for the zoo.cfg of Baton's servers. */
  readonly batonLines: readonly string[]
  /** If this is set, each server also has a TLS port, and these lines are added to its zoo.cfg. */
  readonly secured?: readonly string[]
}

const FIGURES: Readonly<Record<string, Figure>> = { ...THREE_FIGURES, ...ALONE_FIGURES }

export const ENSEMBLE_FIGURES: readonly string[] = [
  ...Object.keys(FIGURES),
  'metrics',
  'mixed',
  'growth',
]

const WORDS = { apache: 'jjj', baton: 'bbb' } as const
const ALONE = { apache: 'j', baton: 'b' } as const

/** Benchmarks Baton and Apache ZooKeeper in turn on one machine, and returns Markdown tables. */
export async function benchEnsemble(options: EnsembleBenchOptions): Promise<string> {
  const names = options.only.length === 0 ? ENSEMBLE_FIGURES : options.only
  const tables: string[] = []
  const rows = await measureEnsembles(FIGURES, { ...options, only: names })
  if (rows.length > 0) tables.push(formatMeasured(rows))
  if (names.includes('metrics')) tables.push(await benchMetrics(options))
  if (names.includes('mixed')) tables.push(await benchMixed(options))
  if (names.includes('growth')) tables.push(await benchGrowth(options))
  return tables.join('\n\n')
}

/** Runs the benchmarks in `figures` whose names are in `options.only`. */
export async function measureEnsembles(
  figures: Readonly<Record<string, Figure>>,
  options: EnsembleBenchOptions,
): Promise<readonly Measured[]> {
  const shared = new Map<CoordinationKind, EnsembleRig>()
  try {
    const rows: Measured[] = []
    for (const name of options.only) {
      const figure = figures[name]
      if (figure === undefined) continue
      const taken = await take(name, figure, shared, options)
      rows.push(...taken)
      process.stderr.write(`${formatMeasured(taken).split('\n').slice(2).join('\n')}\n`)
    }
    return rows
  } finally {
    for (const rig of shared.values()) await rig.stop()
  }
}

async function take(
  name: string,
  figure: Figure,
  shared: Map<CoordinationKind, EnsembleRig>,
  options: EnsembleBenchOptions,
): Promise<readonly Measured[]> {
  const taken: Record<CoordinationKind, (readonly number[])[]> = { apache: [], baton: [] }
  for (let run = 0; run < options.runs * (figure.perRun ?? 1); run++) {
    for (const kind of options.kinds) {
      if (figure.batonOnly === true && kind !== 'baton') continue
      const values = await measureOnce(figure, kind, shared, options)
      taken[kind].push(values)
      process.stderr.write(`${name}: ${kind} ${values.map(v => v.toFixed(1)).join(' ')}\n`)
    }
  }
  return figure.rows.map((row, at) => ({
    ...row,
    java: taken.apache.map(values => values[at] ?? Number.NaN),
    baton: taken.baton.map(values => values[at] ?? Number.NaN),
  }))
}

async function measureOnce(
  figure: Figure,
  kind: CoordinationKind,
  shared: Map<CoordinationKind, EnsembleRig>,
  { batonLines, secured }: EnsembleBenchOptions,
): Promise<readonly number[]> {
  if (figure.on === 'shared') {
    const options = { batonLines, ...(secured && { secured }) }
    let rig = shared.get(kind)
    if (rig === undefined) {
      rig = await EnsembleRig.start(WORDS[kind], options)
      shared.set(kind, rig)
      await rig.warmUp()
    }
    return figure.measure(rig)
  }
  const { java } = figure
  const lines = [...batonLines, ...(figure.batonLines ?? [])]
  const word = (figure.on === 'alone' ? ALONE : WORDS)[kind]
  const rig = await EnsembleRig.create(word, { batonLines: lines, ...(java && { java }) })
  try {
    return await figure.measure(rig)
  } finally {
    await rig.stop()
  }
}
