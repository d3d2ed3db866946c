/**
 * Benchmarks of clients that wait for each answer. Java, Baton and the minimal programs of `floor/`
 * are started once and warmed up. They then take turns in short runs, because the speed of a shared
 * machine changes from one second to the next.
 */
import type { Address } from '@baton/runtime'
import { Teardown } from '../support/child.ts'
import { changeList, createList, meanwhile, openClients, repeated } from '../support/load/burst.ts'
import { getChildrenFrame } from '../support/load/frames.ts'
import type { LoadOptions } from '../support/load/load.ts'
import { EnsembleRig, runChecked } from './ensemble-rig.ts'
import { startFloor } from './floor/floor.ts'
import type { Service } from './floor/floor.ts'
import { openWriters } from './journal-load.ts'
import { JournalRig } from './journal-rig.ts'
import { baselineOf, OURS } from './side.ts'
import { median, spread } from './statistics.ts'

/** With `--baseline`, another build of Baton takes the place of `java`. */
type Side = 'java' | 'baton' | 'node' | 'c'

interface Run {
  readonly perSecond: number
  readonly generatorCores: number
}

/** A load on one side's servers. */
interface Load {
  warmUp(forMs: number): Promise<unknown>
  run(): Promise<Run>
}

interface Figure {
  readonly title: string
  readonly service: Service
  readonly sides: readonly Side[]
  readonly open: (servers: readonly Address[], teardown: Teardown) => Load | Promise<Load>
}

type Shape = Pick<LoadOptions, 'kind' | 'connections' | 'inFlight'>

/** Both the JVM and Node compile code only after it has run some thousand times. */
const WARM_MS = 15_000
/** Node is warm sooner, which suffices if both sides are Baton. */
const BATON_WARM_MS = 3000
const RUN_MS = 500
/** The number of znodes that each run creates. A fixed number keeps both trees equally large. */
const RUN_CREATES = 30_000
const WARM_CREATES = 300_000
const BURST = { clientCount: 200, childCount: 5000, listCount: 10, warmCount: 3 }
const JAVA_FLAGS = ['-Xmx3g']
/** The sides start in this order, so a missing C compiler is reported before the first warm-up. */
const ALL_SIDES: readonly Side[] = ['c', 'node', 'java', 'baton']
const ONE_WRITE: Shape = { kind: 'write', connections: 1, inFlight: 1 }

const FIGURES: Readonly<Record<string, Figure>> = {
  three: {
    title: 'three servers, one write at a time on a follower',
    service: 'ensemble',
    sides: ALL_SIDES,
    open: servers => timed(servers, ONE_WRITE),
  },
  write: {
    title: 'one server, one write at a time',
    service: 'alone',
    sides: ALL_SIDES,
    open: servers => timed(servers, ONE_WRITE),
  },
  read: {
    title: 'one server, 64 connections that each read one at a time',
    service: 'alone',
    sides: ALL_SIDES,
    open: servers => timed(servers, { kind: 'read', connections: 64, inFlight: 1 }),
  },
  create: {
    title: 'one server, creates, 8 connections with 32 in flight',
    service: 'alone',
    sides: ['java', 'baton'],
    open(servers) {
      const shape = { servers, kind: 'create', connections: 8, inFlight: 32 } as const
      const create = (operationsMax: number): Promise<Run> =>
        runChecked({ ...shape, operationsMax, forMs: 600_000 })
      return { warmUp: () => create(WARM_CREATES), run: () => create(RUN_CREATES) }
    },
  },
  lists: {
    title: 'one server, 200 clients that each list 5,000 children ten times at once',
    service: 'alone',
    sides: ['java', 'baton'],
    open: ([server], teardown) => listBursts(server, teardown, { isChanging: false }),
  },
  changing: {
    title: 'the same while one client changes the list',
    service: 'alone',
    sides: ['java', 'baton'],
    open: ([server], teardown) => listBursts(server, teardown, { isChanging: true }),
  },
  journal: {
    title: 'JournalNode, one `journal()` call at a time',
    service: 'journal',
    sides: ALL_SIDES,
    async open([address], teardown) {
      const writers = await openWriters(address, 1)
      teardown.add(() => writers.close())
      return { warmUp: forMs => writers.run(forMs), run: () => writers.run(RUN_MS) }
    },
  },
}

export const WAITING_FIGURES: readonly string[] = Object.keys(FIGURES)

function timed(servers: readonly Address[], shape: Shape): Load {
  const runFor = (forMs: number): Promise<Run> => runChecked({ servers, ...shape, forMs })
  return { warmUp: runFor, run: () => runFor(RUN_MS) }
}

async function listBursts(server: Address, teardown: Teardown, { isChanging }): Promise<Load> {
  const clients = await openClients(server, BURST.clientCount + 1)
  teardown.add(() => clients.forEach(({ link }) => link.destroy()))
  const [writer, ...readers] = clients
  await createList(writer, '/list', BURST.childCount)
  const lists = repeated(getChildrenFrame('/list'), BURST.listCount)
  const burst = async (): Promise<Run> => {
    const [beganMs, cpu] = [performance.now(), process.cpuUsage()]
    await Promise.all(readers.map(reader => reader.ask(lists)))
    const seconds = (performance.now() - beganMs) / 1000
    const { user, system } = process.cpuUsage(cpu)
    const perSecond = (readers.length * lists.length) / seconds
    return { perSecond, generatorCores: (user + system) / 1e6 / seconds }
  }
  const run = (): Promise<Run> =>
    isChanging ? meanwhile(burst(), () => changeList(writer, '/list')) : burst()
  const warmUp = async (): Promise<void> => {
    for (let count = 0; count < BURST.warmCount; count++) await run()
  }
  return { warmUp, run }
}

/** Runs the benchmarks in `only`, or all if it is empty, and returns a Markdown table. */
export async function benchWaiting(options: {
  readonly runs: number
  readonly only: readonly string[]
  readonly baseline?: string
}): Promise<string> {
  const rows = [
    `| load | ${baselineOf(options.baseline).name} | Baton | ratio | minimal Node program / Java | minimal C program / Java | cores of the load generator with Baton |`,
    '| --- | --- | --- | --- | --- | --- | --- |',
  ]
  for (const name of options.only.length === 0 ? WAITING_FIGURES : options.only) {
    const figure = FIGURES[name]
    rows.push(formatRow(figure.title, await measure(figure, options)))
    process.stderr.write(`${rows.at(-1)}\n`)
  }
  return rows.join('\n')
}

async function measure(figure: Figure, { runs, baseline }): Promise<Record<Side, Run[]>> {
  const teardown = new Teardown()
  try {
    const loads = new Map<Side, Load>()
    for (const side of baseline === undefined ? figure.sides : ['java', 'baton']) {
      process.stderr.write(`${figure.title}: warming up ${side}\n`)
      const load = await figure.open(
        await start(side, figure.service, teardown, baseline),
        teardown,
      )
      await load.warmUp(baseline === undefined ? WARM_MS : BATON_WARM_MS)
      loads.set(side, load)
    }
    process.stderr.write(`${figure.title}: measuring ${runs} runs of each\n`)
    const taken: Record<Side, Run[]> = { java: [], baton: [], node: [], c: [] }
    for (let run = 0; run < runs; run++) {
      // One side's snapshot or garbage collection can reach into the next turn, so alternate the order.
      const order = run % 2 === 0 ? [...loads] : [...loads].toReversed()
      for (const [side, load] of order) taken[side].push(await load.run())
    }
    return taken
  } finally {
    await teardown.run()
  }
}

/** Returns the addresses for clients. Those of an ensemble belong to its followers. */
async function start(
  side: Side,
  service: Service,
  teardown: Teardown,
  baseline: string | undefined,
): Promise<readonly Address[]> {
  if (side === 'node' || side === 'c') return startFloor(side, service, teardown)
  const { kind, build } = side === 'java' ? baselineOf(baseline) : OURS
  if (service === 'journal') {
    const rig = await JournalRig.start(kind, {}, build)
    teardown.add(() => rig.stop())
    return [rig.address]
  }
  const word = (kind === 'java' ? 'j' : 'b').repeat(service === 'ensemble' ? 3 : 1)
  const rig = await EnsembleRig.start(word, { batonLines: [], java: JAVA_FLAGS, build })
  teardown.add(() => rig.stop())
  await rig.warmUp()
  return rig.serversForOneClient()
}

function formatRow(title: string, taken: Record<Side, Run[]>): string {
  const rates = (side: Side): number[] => taken[side].map(run => run.perSecond)
  const ratio = (side: Side): string => (median(rates(side)) / median(rates('java'))).toFixed(2)
  const floor = (side: Side): string => (taken[side].length === 0 ? '-' : ratio(side))
  const cells = [
    title,
    spread(rates('java'), '/s'),
    spread(rates('baton'), '/s'),
    ratio('baton'),
    floor('node'),
    floor('c'),
    median(taken.baton.map(run => run.generatorCores)).toFixed(2),
  ]
  return `| ${cells.join(' | ')} |`
}
