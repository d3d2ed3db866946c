import { existsSync, writeFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Teardown, until } from '../../harness/child.ts'
import { eventsIn } from '../../harness/controller-events.ts'
import { EditWriter } from '../../harness/edit-writer.ts'
import { otherThan } from '../../harness/hadoop-cluster.ts'
import type { ControllerKind, NameNodeId } from '../../harness/hadoop-cluster.ts'
import { HostCluster, seconds } from '../../harness/host-cluster.ts'
import { ROOT } from '../../harness/paths.ts'

/*
 * Tests what happens to HDFS when a host, its network or a NameNode fails while a client writes.
 * All keys have their defaults, and `sshfence` is the only fencing method. The tests run first with
 * Hadoop's controllers, and then with Baton's on the same NameNodes. Each test continues where the
 * previous one ended.
 */
const IDS = ['nn1', 'nn2'] as const
/** How long a test waits to confirm that Hadoop's controllers do not fail over. */
const NEVER_MS = 60_000
const BUSY_S = 50
/** The number of writing clients. It exceeds the number of a NameNode's RPC handler threads. */
const CLIENTS = 12
/**
 * How long a test watches for an unwanted failover. It is longer than the session timeout plus the
 * failover that an expired session would cause.
 */
const KEPT_MS = 20_000

const teardown = new Teardown()
let cluster: HostCluster
let writer: EditWriter

beforeAll(async () => {
  const nameNodeProgram = join(ROOT, 'test/peers/java/TroubledNameNode.java')
  cluster = await HostCluster.start(teardown, 'java', { nameNodeProgram })
  writer = new EditWriter(cluster.hadoop.probe, IDS, 'edits', { threads: CLIENTS })
  teardown.add(() => writer.stop())
})
afterAll(() => teardown.run())

async function edits(count: number): Promise<void> {
  const before = writer.acknowledged.length
  await until(`${count} more edits`, () => writer.acknowledged.length >= before + count)
}

/** A failure to test: `harm` causes it, and `mend` repairs the cluster afterwards. */
interface Failure {
  readonly name: string
  readonly harm: (active: NameNodeId) => Promise<unknown> | unknown
  readonly mend: (old: NameNodeId) => Promise<unknown>
  /** The time limit of the failover, without the NameNode's own time in `transitionToActive`. */
  readonly limitMs: number
  /** Set if Hadoop's controllers never fail over after this failure. */
  readonly isNeverByJava?: true
}

const FAILURES: readonly Failure[] = [
  {
    name: 'NameNode killed',
    harm: id => cluster.hadoop.nameNodes.get(id)?.signal('SIGKILL'),
    mend: id => cluster.startNameNode(id),
    // On a busy machine the controller may take too long to prove that the NameNode is gone. The
    // NameNode is then fenced by ssh, and the limit allows for that.
    limitMs: 3_000,
  },
  {
    name: 'NameNode stopped',
    harm: id => cluster.hadoop.nameNodes.get(id)?.signal('SIGSTOP'),
    mend: standsByAgain,
    limitMs: 14_000,
  },
  {
    name: 'NameNode deadlocked',
    harm: id => trouble(id, 'deadlock 0'),
    mend: standsByAgain,
    limitMs: 14_000,
  },
  {
    name: 'host without power',
    harm: async id => {
      await cluster.haveLeader(id, false)
      await cluster.powerOff(id)
    },
    mend: id => cluster.powerOn(id),
    limitMs: 25_000,
    isNeverByJava: true,
  },
]

/**
 * The active NameNode's host is cut off from the other hosts, but clients still reach all hosts.
 */
const CUT_OFF: Failure = {
  name: 'host cut off',
  harm: async id => {
    await cluster.haveLeader(id, false)
    await cluster.cutOff(id)
  },
  mend: async id => {
    cluster.fabric.heal()
    await standsByAgain(id)
  },
  limitMs: 25_000,
  isNeverByJava: true,
}

/** The active NameNode keeps working, but answers no request for `BUSY_S` seconds. */
const BUSY: Pick<Failure, 'name' | 'harm'> = {
  name: `NameNode busy for ${BUSY_S} s`,
  harm: id => trouble(id, `work ${BUSY_S}`),
}

async function trouble(id: NameNodeId, what: string): Promise<void> {
  const file = join(cluster.hadoop.directory, `trouble-${id}`)
  writeFileSync(file, what)
  await until(`${id} has begun: ${what}`, () => !existsSync(file), { everyMs: 10 })
}

/**
 * Waits until the old active NameNode has exited or become standby. Restarts it if it has exited.
 */
async function standsByAgain(id: NameNodeId): Promise<void> {
  const nameNode = cluster.hadoop.nameNodes.get(id)
  const isDone = async (): Promise<boolean> =>
    nameNode?.exitCode !== undefined || (await cluster.hadoop.probe.state(id)) === 'standby'
  await until(`${id} is ended, or standby`, isDone)
  if (nameNode?.exitCode !== undefined) await cluster.startNameNode(id)
}

async function failure(kind: ControllerKind, { name, harm, mend, ...row }: Failure): Promise<void> {
  const old = await cluster.hadoop.active()
  await cluster.untilReady(old)
  await edits(10)
  const withinMs = row.isNeverByJava && kind === 'java' ? NEVER_MS : undefined
  await harm(old)
  const faultAt = Date.now()
  const took = await cluster.takeover(otherThan(old), faultAt, withinMs)
  tell(kind, name, took === undefined ? 'nobody' : `${seconds(took.totalMs)}: ${took.steps}`)
  expect(took === undefined).toBe(kind === 'java' && row.isNeverByJava === true)
  if (took !== undefined) await edits(10)
  await mend(old)
  if (kind === 'java') return
  expect(took && took.totalMs - took.ownMs).toBeLessThan(row.limitMs)
}

function tell(kind: ControllerKind, name: string, text: string): void {
  process.stdout.write(`${kind}, ${name}: ${text} (load ${loadavg()[0]?.toFixed(1)})\n`)
}

const moves = (): number =>
  IDS.flatMap(id => eventsIn(cluster.hadoop.controllers.get(id)?.log ?? '')).filter(
    ({ kind }) => kind === 'lockAcquired' || kind === 'electionLeft',
  ).length

const byJava = [...FAILURES, CUT_OFF, { ...BUSY, mend: standsByAgain, limitMs: Infinity }]
test.each(byJava)(
  "Hadoop's controllers fail over unless the active NameNode's host is unreachable: $name",
  failed => failure('java', failed),
)

describe("with Baton's controllers", () => {
  beforeAll(() => cluster.exchangeControllers())

  test.each(FAILURES)(
    'the standby takes over within the time limit after this failure: $name',
    failed => failure('baton', failed),
  )

  test("the standby takes over after a power loss of the host that runs both the active NameNode and the ensemble's leader", async () => {
    if ((await cluster.hadoop.active()) === 'nn1') await cluster.hadoop.failOver('baton', 'nn2')
    await failure('baton', {
      name: 'host without power, which led the coordination service',
      harm: async id => {
        await cluster.haveLeader(id, true)
        await cluster.powerOff(id)
      },
      mend: id => cluster.powerOn(id),
      limitMs: 35_000,
    })
  })

  test('an active NameNode whose host is cut off stops answering before the standby becomes active', async () => {
    const { hadoop } = cluster
    let old: NameNodeId | undefined
    let answeredAt = 0
    // Keeps reading from the old NameNode, as clients on its side of the partition would.
    const ask = setInterval(() => {
      if (old === undefined) return
      hadoop.probe.exists(old, '/').then(
        () => void (answeredAt = Date.now()),
        () => {}, // frozen, ended, or standby
      )
    }, 10)
    teardown.add(() => clearInterval(ask))
    await failure('baton', {
      ...CUT_OFF,
      harm: id => {
        old = id
        return CUT_OFF.harm(id)
      },
      mend: async id => {
        clearInterval(ask)
        const controller = hadoop.controllers.get(otherThan(id))
        const activation = eventsIn(controller?.log ?? '').findLast(
          event => event.kind === 'activationStarted',
        )
        const aheadMs = (activation?.at ?? 0) - answeredAt
        tell('baton', CUT_OFF.name, `its last answer was ${seconds(aheadMs)} before`)
        expect(answeredAt).toBeGreaterThan(0)
        expect(aheadMs).toBeGreaterThan(0)
        cluster.fabric.heal()
        await hadoop.nameNodes.get(id)?.exited
        await CUT_OFF.mend(id)
      },
    })
  })

  test.each<readonly [string, () => Promise<unknown>]>([
    ['the network of its host is gone for 3 s', () => outage(3_000)],
    ['the network of its host is gone for 6 s', () => outage(6_000)],
    ['all coordination servers are restarted', restart],
    [
      BUSY.name,
      async () => {
        await BUSY.harm(await cluster.hadoop.active())
        await sleep(BUSY_S * 1000)
      },
    ],
  ])('the active NameNode stays active through this disturbance: %s', async (name, harm) => {
    const active = await cluster.hadoop.active()
    await cluster.untilReady(active)
    await edits(10)
    const before = moves()
    writer.takeLongestGapMs()
    await harm()
    await sleep(KEPT_MS)
    await edits(10)
    tell('baton', name, `no edit for ${seconds(writer.takeLongestGapMs())}`)
    expect(moves()).toBe(before)
    expect(await cluster.hadoop.active()).toBe(active)
  })

  async function outage(forMs: number): Promise<void> {
    cluster.fabric.isolate(cluster.hostOf(await cluster.hadoop.active()))
    await sleep(forMs)
    cluster.fabric.heal()
  }

  async function restart(): Promise<void> {
    await cluster.ensemble.stop()
    for (const server of cluster.ensemble.servers) server.start()
    await cluster.ensemble.serving()
  }
})

test('no acknowledged edit is lost during all the host and NameNode failures', async () => {
  await writer.stop()
  expect(writer.acknowledged.length).toBeGreaterThan(100)
  expect(await writer.missingOn(await cluster.hadoop.active())).toEqual([])
})
