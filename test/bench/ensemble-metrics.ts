import { ZooKeeper } from '@baton/client'
import { createNodeRuntime } from '@baton/runtime/node'
import { EnsembleRig } from './ensemble-rig.ts'
import { MANY } from './ensemble-figures.ts'
import { median } from './statistics.ts'

const PROVIDER = 'metricsProvider.className=org.apache.zookeeper.metrics.impl'
const SIDES = {
  on: [`${PROVIDER}.DefaultMetricsProvider`, 'enforceQuota=true'],
  off: [`${PROVIDER}.NullMetricsProvider`],
}
const KINDS = ['read', 'write', 'mixed'] as const

interface Sample {
  readonly perSecond: number
  /** The processor time that all servers together use per 1,000 requests. */
  readonly cpuMs: number
}

/**
 * Measures the overhead of metrics and quota counting in Baton's servers. The overhead shows more
 * clearly in processor time than in throughput.
 */
export async function benchMetrics(options: {
  readonly runs: number
  readonly batonLines: readonly string[]
}): Promise<string> {
  const rigs = new Map<string, EnsembleRig>()
  const taken = new Map<string, Sample[]>()
  try {
    for (const [side, lines] of Object.entries(SIDES)) {
      const rig = await EnsembleRig.start('bbb', { batonLines: [...options.batonLines, ...lines] })
      rigs.set(side, rig)
      if (side === 'on') await limit(rig)
    }
    for (let run = 0; run < options.runs; run++) {
      for (const kind of KINDS) {
        // Alternate which of the two server configurations is measured first. The first measurement
        // runs on a cooler machine, so a fixed order would favor one configuration.
        const both = run % 2 === 0 ? [...rigs] : [...rigs].toReversed()
        for (const [side, rig] of both) {
          const found = await sample(rig, kind)
          const name = `${kind} ${side}`
          taken.set(name, [...(taken.get(name) ?? []), found])
          process.stderr.write(`${name}: ${cells(found)}\n`)
        }
      }
    }
  } finally {
    for (const rig of rigs.values()) await rig.stop()
  }
  const rows = KINDS.map(kind => {
    const [on, off] = ['on', 'off'].map(side => middle(taken.get(`${kind} ${side}`) ?? []))
    if (on === undefined || off === undefined) throw new Error(`${kind} was not measured`)
    const ratios = [on.perSecond / off.perSecond, on.cpuMs / off.cpuMs].map(n => n.toFixed(2))
    return `| ${kind}, 9 x 32 | ${cells(on)} | ${cells(off)} | ${ratios.join('; ')} |`
  })
  const head =
    '| three servers: requests; least processor time of 1,000 | metrics and quotas | neither | ratios |'
  return [head, '| --- | --- | --- | --- |', ...rows].join('\n')
}

/** Sets a generous quota on each znode that the load generator writes. */
async function limit(rig: EnsembleRig): Promise<void> {
  const { connectString } = rig.ensemble
  const zk = new ZooKeeper({ runtime: createNodeRuntime(), connectString })
  const room = Buffer.from('count=-1,bytes=-1=;byteHardLimit=1000000;countHardLimit=1000000')
  for (let at = 0; at < MANY.connections; at++) {
    const quota = `/zookeeper/quota/load-${at}`
    await zk.create(quota, Buffer.alloc(0))
    await zk.create(`${quota}/zookeeper_limits`, room)
    await zk.create(`${quota}/zookeeper_stats`, Buffer.from('count=0,bytes=0'))
  }
  await zk.close()
}

async function sample(rig: EnsembleRig, kind: (typeof KINDS)[number]): Promise<Sample> {
  const total = (): number => rig.cpuSeconds().reduce((sum, used) => sum + used, 0)
  await rig.load(kind, { ...MANY, warmMs: 0, forMs: 500 })
  const before = total()
  const { perSecond, operations } = await rig.load(kind, { ...MANY, warmMs: 0 })
  return { perSecond, cpuMs: ((total() - before) * 1_000_000) / operations }
}

/**
 * Combines several samples into one. It takes the median throughput, but the minimum processor
 * time, because other work on the machine can only add processor time.
 */
function middle(samples: readonly Sample[]): Sample {
  return {
    perSecond: median(samples.map(({ perSecond }) => perSecond)),
    cpuMs: Math.min(...samples.map(({ cpuMs }) => cpuMs)),
  }
}

function cells({ perSecond, cpuMs }: Sample): string {
  return `${Math.round(perSecond)}/s; ${cpuMs.toFixed(1)} ms`
}
