import { Teardown, until } from '../support/child.ts'
import type { ControllerKind, NameNodeId } from '../support/hadoop-cluster.ts'
import type { Realm } from '../support/kerberos-cluster.ts'
import { FailoverRig, otherThan } from './failover-rig.ts'
import { baselineOf, OURS } from './side.ts'
import type { Side } from './side.ts'
import { formatMeasured } from './statistics.ts'
import type { Measured } from './statistics.ts'

/**
 * The definition of one failover benchmark: a function that measures it once, and its target value.
 */
interface Figure {
  readonly name: string
  readonly unit: 'ms'
  readonly goal: string
  readonly measure: (rig: FailoverRig, kind: ControllerKind, active: NameNodeId) => Promise<number>
}

const FIGURES: Readonly<Record<string, Figure>> = {
  kill: {
    name: 'NameNode killed: no active',
    unit: 'ms',
    goal: '0.25 x',
    measure: (rig, _kind, active) =>
      rig.noActiveMs(otherThan(active), () => {
        rig.cluster.nameNodes.get(active)?.signal('SIGKILL')
      }),
  },
  bounce: {
    name: 'controller killed, started again: longest gap in 30 s',
    unit: 'ms',
    goal: 'no gap (one look every 50 ms)',
    measure: (rig, kind, active) =>
      rig.longestGapMs(30_000, async () => {
        await rig.controller(active).kill()
        rig.cluster.startController(kind, active)
      }),
  },
  lost: {
    name: 'the same, the state file lost: longest gap in 30 s',
    unit: 'ms',
    goal: 'none before the old lock expires, then 400 ms',
    measure: (rig, kind, active) =>
      rig.longestGapMs(30_000, async () => {
        await rig.controller(active).kill()
        rig.cluster.clearControllerState(active)
        rig.cluster.startController(kind, active)
      }),
  },
  term: {
    name: 'controller stopped for good by SIGTERM, role kept: no active',
    unit: 'ms',
    goal: 'as killed for good',
    measure: (rig, _kind, active) =>
      rig.noActiveMs(otherThan(active), async () => {
        await rig.controller(active).stop()
      }),
  },
  handOver: {
    name: 'controller stopped for good, role handed over (Java: SIGTERM): no active',
    unit: 'ms',
    goal: '400 ms',
    measure: (rig, kind, active) =>
      rig.noActiveMs(otherThan(active), () => {
        rig.controller(active).signal(kind === 'baton' ? 'SIGUSR2' : 'SIGTERM')
      }),
  },
  away: {
    name: 'controller killed for good: no active',
    unit: 'ms',
    goal: '370 ms',
    measure: (rig, _kind, active) =>
      rig.noActiveMs(otherThan(active), () => rig.controller(active).kill()),
  },
  graceful: {
    name: 'ZKFCProtocol.gracefulFailover asked of the target: no active',
    unit: 'ms',
    goal: '1.0 x',
    measure: (rig, _kind, active) =>
      rig.noActiveMs(otherThan(active), () => rig.gracefulFailover(otherThan(active))),
  },
  query: {
    name: 'haadmin -getServiceState: wall time',
    unit: 'ms',
    goal: '0.25 x',
    async measure(rig, kind, active) {
      const from = performance.now()
      await rig.cluster.haadmin(kind, ['-getServiceState', active])
      return performance.now() - from
    },
  },
  start: {
    name: 'controller start to lock held',
    unit: 'ms',
    goal: '0.25 x',
    async measure(rig, kind, active) {
      for (const id of ['nn1', 'nn2'] as const) await rig.controller(id).kill()
      await until('free lock', async () => (await rig.lock.read()) === undefined)
      rig.cluster.clearControllerState(active)
      const from = performance.now()
      rig.cluster.startController(kind, active)
      await until('lock held', async () => (await rig.lock.read()) !== undefined, { everyMs: 5 })
      return performance.now() - from
    },
  },
}

export const FAILOVER_FIGURES: readonly string[] = Object.keys(FIGURES)

export interface FailoverBenchOptions {
  readonly runs: number
  readonly only: readonly string[]
  /** The Kerberos realm. By default the cluster does not use Kerberos. */
  readonly realm?: Realm
  /** The checkout whose controllers take the place of Hadoop's. */
  readonly baseline?: string
}

/**
 * Benchmarks Baton's and Hadoop's controllers in turn, with the same NameNodes and the same
 * ZooKeeper server.
 */
export async function benchFailover(options: FailoverBenchOptions): Promise<string> {
  const table = formatMeasured(await measureFailovers(options))
  return options.baseline === undefined ? table : table.replace('stock Java', 'baseline')
}

export async function measureFailovers(
  options: FailoverBenchOptions,
): Promise<readonly Measured[]> {
  const names = options.only.length === 0 ? FAILOVER_FIGURES : options.only
  const teardown = new Teardown()
  try {
    const rig = await FailoverRig.start(teardown, DEFAULT_TIMES, options.realm)
    await warm(rig)
    const rows: Measured[] = []
    for (const name of names) {
      const figure = FIGURES[name]
      if (figure === undefined) throw new RangeError(`no figure ${name}`)
      rows.push(await take(rig, figure, baselineOf(options.baseline), options.runs))
      process.stderr.write(`${formatMeasured(rows.slice(-1)).split('\n').at(-1)}\n`)
    }
    return rows
  } finally {
    await teardown.run()
  }
}

/**
 * Configuration overrides that remove the timeouts of Baton's sample site files, so that Hadoop's
 * default timeouts apply.
 */
const DEFAULT_TIMES = {
  'ha.health-monitor.rpc-timeout.ms': undefined,
  'ha.failover-controller.graceful-fence.rpc-timeout.ms': undefined,
  'ha.zookeeper.session-timeout.ms': undefined,
}

/** Makes each NameNode active once before the measurements, so that its JVM is warmed up. */
async function warm(rig: FailoverRig): Promise<void> {
  const active = await rig.controllers('baton')
  const to = otherThan(active)
  await rig.cluster.haadmin('baton', ['-failover', active, to])
  await rig.active(to)
}

async function take(
  rig: FailoverRig,
  figure: Figure,
  other: Side,
  runs: number,
): Promise<Measured> {
  const taken = new Map<Side, number[]>([other, OURS].map(side => [side, []]))
  for (let run = 0; run < runs; run++) {
    for (const [side, values] of taken) {
      const active = await rig.controllers(side.kind, side.build)
      values.push(await figure.measure(rig, side.kind, active))
      process.stderr.write(`${figure.name}: ${side.name} ${Math.round(values.at(-1))}\n`)
    }
  }
  const { name, unit, goal } = figure
  return { name, unit, goal, java: taken.get(other), baton: taken.get(OURS) }
}
