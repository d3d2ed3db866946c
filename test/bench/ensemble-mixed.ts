import type { CoordinationKind } from '../support/zookeeper.ts'
import { KILL, PAUSE } from './ensemble-figures.ts'
import type { Row } from './ensemble-figures.ts'
import { EnsembleRig } from './ensemble-rig.ts'
import { spread } from './statistics.ts'

interface Sample {
  readonly column: string
  readonly row: Row
  readonly value: number
}

/**
 * The ensembles to measure, with one letter for each server: `b` is Baton and `j` is Java. The two
 * servers with the largest ids are of different kinds. So each time the leader is killed, a server
 * of the other kind becomes the leader.
 */
const WORDS: readonly string[] = ['bbj', 'jjb']
const KINDS: readonly CoordinationKind[] = ['baton', 'apache']
const FIGURES = [KILL, PAUSE]

/**
 * Measures how the death of the leader affects an ensemble that mixes Baton and Apache ZooKeeper
 * servers.
 */
export async function benchMixed(options: {
  readonly runs: number
  readonly batonLines: readonly string[]
}): Promise<string> {
  const samples: Sample[] = []
  for (const word of WORDS) {
    const rig = await EnsembleRig.start(word, { batonLines: options.batonLines })
    try {
      for (const { perRun = 1, rows, measure } of FIGURES) {
        for (let run = 0; run < options.runs * perRun; run++) {
          const column = columnOf(word, (await rig.ensemble.leader()).kind)
          const values = await measure(rig)
          rows.forEach((row, at) => samples.push({ column, row, value: values[at] ?? Number.NaN }))
          process.stderr.write(`${column}: ${values.map(v => v.toFixed(1)).join(' ')}\n`)
        }
      }
    } finally {
      await rig.stop()
    }
  }
  return table(samples)
}

function columnOf(word: string, killed: CoordinationKind): string {
  return `${word}, ${killed} led`
}

function table(samples: readonly Sample[]): string {
  const columns = WORDS.flatMap(word => KINDS.map(kind => columnOf(word, kind)))
  const head = ['what (b: Baton, j: Apache ZooKeeper)', ...columns]
  const body = FIGURES.flatMap(({ rows }) => rows).map(row => {
    const own = samples.filter(sample => sample.row === row)
    const valuesOf = (column: string): readonly number[] =>
      own.filter(sample => sample.column === column).map(({ value }) => value)
    return [row.name, ...columns.map(column => spread(valuesOf(column), row.unit))]
  })
  return [head, head.map(() => '---'), ...body].map(cells => `| ${cells.join(' | ')} |`).join('\n')
}
