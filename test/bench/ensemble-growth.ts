import type { CoordinationKind } from '../support/zookeeper.ts'
import { EnsembleRig } from './ensemble-rig.ts'
import { median } from './statistics.ts'

/** The measured throughput and resource use of an ensemble with a given number of servers. */
interface Sample {
  readonly write: number
  readonly read: number
  readonly single: number
  /**
   * The number of processor cores that the leader keeps busy under the write load. The next two
   * fields give the same number for each other server and for the load generator.
   */
  readonly leaderCores: number
  readonly otherCores: number
  readonly loadCores: number
  readonly memoryMb: number
}

const VOTERS: readonly number[] = [1, 3, 5, 7]
const OBSERVERS: readonly number[] = [0, 3]
const HEAD: readonly string[] = [
  'voters + observers',
  'server',
  'write 9 x 32',
  'read 9 x 32',
  'write 1 x 1',
  'cores under write load: leader, each other, load',
  'memory of each',
]
const MANY = { connections: 9, inFlight: 32, forMs: 4_000, warmMs: 2_000 }
const ONE = { connections: 1, inFlight: 1, forMs: 2_000, warmMs: 500 }

/**
 * Benchmarks ensembles with more and more servers. It also reports the processor use of the servers
 * and of the load generator, which shows where the bottleneck is.
 */
export async function benchGrowth(options: {
  readonly runs: number
  readonly kinds: readonly CoordinationKind[]
  readonly batonLines: readonly string[]
}): Promise<string> {
  const lines = [`| ${HEAD.join(' | ')} |`, `| ${HEAD.map(() => '---').join(' | ')} |`]
  for (const voters of VOTERS) {
    for (const observers of OBSERVERS) {
      const taken: Record<CoordinationKind, Sample[]> = { apache: [], baton: [] }
      for (let run = 0; run < options.runs; run++) {
        for (const kind of options.kinds) {
          taken[kind].push(await sample(kind, voters, observers, options.batonLines))
        }
      }
      for (const kind of options.kinds) {
        const line = `| ${voters} + ${observers} | ${kind} | ${cells(taken[kind])} |`
        process.stderr.write(`${line}\n`)
        lines.push(line)
      }
    }
  }
  return lines.join('\n')
}

async function sample(
  kind: CoordinationKind,
  voters: number,
  observers: number,
  batonLines: readonly string[],
): Promise<Sample> {
  const letter = kind === 'baton' ? 'b' : 'j'
  const word = letter.repeat(voters) + letter.toUpperCase().repeat(observers)
  const rig = await EnsembleRig.start(word, { batonLines })
  try {
    const leader = (await rig.ensemble.leader()).sid - 1
    await rig.load('write', { ...MANY, forMs: 500 })
    const before = rig.cpuSeconds()
    const from = performance.now()
    const write = await rig.load('write', { ...MANY, warmMs: 0 })
    const seconds = (performance.now() - from) / 1_000
    const cores = rig.cpuSeconds().map((used, at) => (used - (before[at] ?? 0)) / seconds)
    const others = cores.filter((_, at) => at !== leader)
    const read = await rig.load('read', MANY)
    const single = await rig.load('write', ONE)
    return {
      write: write.perSecond,
      read: read.perSecond,
      single: single.perSecond,
      leaderCores: cores[leader] ?? Number.NaN,
      otherCores: mean(others),
      loadCores: write.generatorCores,
      memoryMb: mean(rig.memoryMb()),
    }
  } finally {
    await rig.stop()
  }
}

function mean(values: readonly number[]): number {
  return values.length === 0 ? 0 : values.reduce((sum, value) => sum + value, 0) / values.length
}

function cells(samples: readonly Sample[]): string {
  const middle = (key: keyof Sample): number => median(samples.map(each => each[key]))
  const rates = (['write', 'read', 'single'] as const).map(key => `${Math.round(middle(key))}/s`)
  const cores = (['leaderCores', 'otherCores', 'loadCores'] as const).map(key =>
    middle(key).toFixed(2),
  )
  return [...rates, cores.join(', '), `${Math.round(middle('memoryMb'))} MB`].join(' | ')
}
