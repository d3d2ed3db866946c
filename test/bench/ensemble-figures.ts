import { rename } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../support/child.ts'
import type { LoadKind } from '../support/load/load.ts'
import { newSessionMs } from '../support/load/new-session.ts'
import type { PauseClient } from '../support/load/pause-client.ts'
import type { EnsembleRig } from './ensemble-rig.ts'
import type { Measured } from './statistics.ts'

/** One row of the table of benchmark results. */
export interface Row {
  readonly name: string
  readonly unit: Measured['unit']
  readonly goal: string
}

export interface Figure {
  readonly rows: readonly Row[]
  /**
   * The servers on which the benchmark runs. `shared` is a running ensemble of three servers that
   * earlier benchmarks have used. `fresh` is a new ensemble that has not been started, and `alone`
   * is a new standalone server.
   */
  readonly on: 'shared' | 'fresh' | 'alone'
  /** The number of samples in each run. */
  readonly perRun?: number
  /** True if the measured feature exists only in Baton, and not in Apache ZooKeeper. */
  readonly batonOnly?: boolean
  /** Additional lines for the zoo.cfg of Baton's servers in this benchmark. */
  readonly batonLines?: readonly string[]
  /** JVM flags, for benchmarks that need more than 1 GB of heap. */
  readonly java?: readonly string[]
  /**
   * Runs the benchmark once, and returns one measured value for each of its rows in the result
   * table.
   */
  readonly measure: (rig: EnsembleRig) => Promise<readonly number[]>
}

export const MANY = { connections: 9, inFlight: 32, forMs: 5_000, warmMs: 2_000 }
const KNOWN_WRITES = 10_000
const MISSED_WRITES = 100_000
const BIG_TREE = { count: 500_000, valueBytes: 1_000 }
/** A Java heap that is large enough for 500 MB of znodes. */
const BIG_HEAP = ['-Xmx3g']

function throughput(kind: LoadKind, name: string, goal: string): Figure {
  return {
    rows: [{ name, unit: '/s', goal }],
    on: 'shared',
    measure: async rig => [(await rig.load(kind, MANY)).perSecond],
  }
}

export const KILL: Figure = {
  rows: [
    {
      name: 'leader kill -9 to a new session granted by a survivor',
      unit: 'ms',
      goal: '100 ms median, 200 ms worst',
    },
    { name: 'the same, by the last survivor', unit: 'ms', goal: '' },
  ],
  on: 'shared',
  perRun: 4,
  measure: killToSession,
}

export const PAUSE: Figure = {
  rows: pauseRows('leader kill -9', '150 ms median'),
  on: 'shared',
  perRun: 4,
  measure: rig => pauseAfter(rig, 'SIGKILL', { calmMs: 1_000, sessionTimeoutMs: 10_000 }),
}

export const FIGURES: Readonly<Record<string, Figure>> = {
  write: throughput('write', 'write, 9 connections x 32 in flight', '2.5 x'),
  read: throughput('read', 'read, 9 x 32', '6 x'),
  readWrite: throughput('mixed', 'mixed, 10 % writes, 9 x 32', '4 x'),
  memory: {
    rows: [{ name: 'memory of each server after the load', unit: 'MB', goal: '0.3 x' }],
    on: 'shared',
    async measure(rig) {
      for (const kind of ['write', 'read', 'mixed'] as const) {
        await rig.load(kind, { ...MANY, warmMs: 0, forMs: 3_000 })
      }
      const each = rig.memoryMb()
      return [each.reduce((sum, mb) => sum + mb, 0) / each.length]
    },
  },
  kill: KILL,
  pause: PAUSE,
  stop: {
    rows: pauseRows('leader SIGSTOP', '1.0 x'),
    on: 'shared',
    measure: rig => pauseAfter(rig, 'SIGSTOP', { calmMs: 20_000, sessionTimeoutMs: 40_000 }),
  },
  stopShort: {
    rows: pauseRows('leader SIGSTOP, baton.server.syncLimitMs=1000', 'reported'),
    on: 'fresh',
    batonOnly: true,
    batonLines: ['baton.server.syncLimitMs=1000'],
    async measure(rig) {
      await startAll(rig)
      return pauseAfter(rig, 'SIGSTOP', { calmMs: 3_000, sessionTimeoutMs: 20_000 })
    },
  },
  cold: {
    rows: [{ name: 'cold start until each grants a session', unit: 'ms', goal: '0.25 x' }],
    on: 'fresh',
    async measure(rig) {
      for (const server of rig.ensemble.servers) server.start()
      const each = await Promise.all(rig.ensemble.clients.map(client => newSessionMs(client)))
      return [Math.max(...each)]
    },
  },
  back: {
    rows: [
      {
        name: 'a follower back after 100,000 missed writes: from its start until in sync',
        unit: 'ms',
        goal: '0.5 x',
      },
    ],
    on: 'fresh',
    measure: followerBack,
  },
  snap: {
    rows: [
      {
        name: '500 MB of znodes, leader lost and back with an empty disk: longest write pause',
        unit: 'ms',
        goal: '300 ms',
      },
      { name: 'the same: from its start until in sync', unit: 'ms', goal: '' },
    ],
    on: 'fresh',
    java: BIG_HEAP,
    measure: snapWhileWriting,
  },
}

function pauseRows(fault: string, goal: string): readonly Row[] {
  return [
    { name: `${fault}: longest pause of a writing client on a survivor`, unit: 'ms', goal },
    { name: `${fault}: connections kept`, unit: '%', goal: 'reported' },
    { name: `${fault}: writes lost, done twice, sessions lost`, unit: '', goal: '0' },
  ]
}

async function killToSession(rig: EnsembleRig): Promise<readonly number[]> {
  const leader = await rig.ensemble.leader()
  const survivors = rig.ensemble.others(leader.sid)
  leader.signal('SIGKILL')
  const each = await Promise.all(survivors.map(server => newSessionMs(server.client)))
  await leader.child.exited
  await rig.restartServer(leader.sid)
  return [Math.min(...each), Math.max(...each)]
}

let pauseCount = 0

async function pauseAfter(
  rig: EnsembleRig,
  signal: 'SIGKILL' | 'SIGSTOP',
  times: { readonly calmMs: number; readonly sessionTimeoutMs: number },
): Promise<readonly number[]> {
  const leader = await rig.ensemble.leader()
  const name = `${rig.word}-${pauseCount++}`
  const clients = await rig.pauseClients(name, leader.sid, times.sessionTimeoutMs)
  const before = clients.map(client => client.written)
  leader.signal(signal)
  await sleep(200)
  await allWriteAgain(clients, before)
  await sleep(times.calmMs)
  const pauses = clients.map(client => client.takeLongestPauseMs())
  const kept = clients.filter(client => client.reconnects === 0).length
  await Promise.all(clients.map(client => client.stop()))
  leader.signal('SIGCONT')
  await rig.restartServer(leader.sid)
  const broken = clients.flatMap(client => client.violations)
  for (const text of broken) process.stderr.write(`${rig.word}: ${text}\n`)
  return [Math.max(...pauses), (100 * kept) / clients.length, broken.length]
}

/**
 * Waits until each client has received more than two new answers since the fault. A single new
 * answer would not prove that writes work again, because the server may have sent it before the
 * fault.
 */
async function allWriteAgain(
  clients: readonly PauseClient[],
  before: readonly number[],
): Promise<void> {
  const goOn = (client: PauseClient, at: number): boolean => client.written > (before[at] ?? 0) + 2
  await until('all clients write again', () => clients.every(goOn))
}

async function followerBack(rig: EnsembleRig): Promise<readonly number[]> {
  const { ensemble } = rig
  await startAll(rig)
  // The measured start time of the follower includes loading its data. To keep the comparison fair,
  // Baton and Apache ZooKeeper are filled with the same amount of data.
  await rig.fill(KNOWN_WRITES, 100)
  const leader = await ensemble.leader()
  const follower = ensemble.others(leader.sid)[0]
  if (follower === undefined) throw new Error('an ensemble of one has no follower')
  await follower.stop()
  await rig.fill(MISSED_WRITES, 100)
  const from = performance.now()
  follower.start()
  const mode = await until('the follower is back', () => follower.mode(), {
    everyMs: 5,
    watch: [follower.child],
  })
  const tookMs = performance.now() - from
  if (mode !== 'follower') throw new Error(`the follower came back as ${mode}`)
  return [tookMs]
}

async function snapWhileWriting(rig: EnsembleRig): Promise<readonly number[]> {
  const { ensemble } = rig
  await startAll(rig)
  await rig.fill(BIG_TREE.count, BIG_TREE.valueBytes)
  const leader = await ensemble.leader()
  const clients = await rig.pauseClients(`snap-${rig.word}`, leader.sid, 40_000)
  await leader.kill()
  // Simulate the loss of the server's data by renaming its directory. Deleting so much data would
  // stall the benchmark's clients, which run in this process.
  await rename(join(leader.dataDirectory, 'version-2'), join(leader.directory, 'lost'))
  const from = performance.now()
  leader.start()
  await ensemble.serving([leader])
  const syncedMs = performance.now() - from
  await sleep(2_000)
  const pauses = clients.map(client => client.takeLongestPauseMs())
  await Promise.all(clients.map(client => client.stop()))
  const broken = clients.flatMap(client => client.violations)
  if (broken.length > 0) throw new Error(broken.join('\n'))
  return [Math.max(...pauses), syncedMs]
}

async function startAll(rig: EnsembleRig): Promise<void> {
  for (const server of rig.ensemble.servers) server.start()
  await rig.ensemble.serving()
}
