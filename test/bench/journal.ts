import type { JournalNodeKind } from '../support/journal-node-process.ts'
import { GROUPS, ROWS } from './journal-figures.ts'
import type { JournalFigure, JournalGroup, JournalValues } from './journal-figures.ts'
import { formatMeasured } from './statistics.ts'
import type { Measured } from './statistics.ts'

export interface JournalBenchOptions {
  readonly runs: number
  /** The names of the benchmarks to run. If the list is empty, all benchmarks run. */
  readonly only: readonly string[]
  /** The size of the segment that is recovered or fetched. */
  readonly segmentMb: number
  /** The number of segments for `backlog` and `restore`. */
  readonly segments: number
}

const KINDS: readonly JournalNodeKind[] = ['java', 'baton']

export const JOURNAL_FIGURES = Object.keys(ROWS) as readonly JournalFigure[]

/**
 * Benchmarks Baton's and Java's JournalNodes in turn with the same writer, and returns a Markdown
 * table.
 */
export async function benchJournal(options: JournalBenchOptions): Promise<string> {
  if (!(options.segmentMb >= 1)) {
    throw new RangeError('--segment-mb: a number of megabytes, 1 or more, was expected')
  }
  const wanted = JOURNAL_FIGURES.filter(
    name => options.only.length === 0 || options.only.includes(name),
  )
  const rows: Measured[] = []
  for (const group of GROUPS) {
    const figures = group.figures.filter(name => wanted.includes(name))
    if (figures.length === 0) continue
    const taken = await take(group, figures, options)
    rows.push(...taken)
    process.stderr.write(`${formatMeasured(taken).split('\n').slice(2).join('\n')}\n`)
  }
  return formatMeasured(rows)
}

async function take(
  group: JournalGroup,
  figures: readonly JournalFigure[],
  { runs, segmentMb, segments }: JournalBenchOptions,
): Promise<readonly Measured[]> {
  const taken: Record<JournalNodeKind, JournalValues[]> = { java: [], baton: [] }
  for (let run = 0; run < runs; run += 1) {
    for (const kind of KINDS) {
      const values = await group.measure(kind, { only: new Set(figures), segmentMb, segments })
      taken[kind].push(values)
      const words = figures.flatMap(name => values[name] ?? []).map(value => value.toFixed(2))
      process.stderr.write(`${figures.join(' ')}: ${kind} ${words.join(' ')}\n`)
    }
  }
  const of = (kind: JournalNodeKind, name: JournalFigure, at: number): readonly number[] =>
    taken[kind]
      .map(values => values[name]?.[at] ?? Number.NaN)
      .filter(value => !Number.isNaN(value))
  return figures.flatMap(name =>
    ROWS[name].map((row, at) => ({
      ...row,
      java: of('java', name, at),
      baton: of('baton', name, at),
    })),
  )
}
