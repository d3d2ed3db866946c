import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import type { Ended } from '../../../support/child.ts'
import { EditWriter } from '../../../support/edit-writer.ts'
import { HadoopCluster, otherThan } from '../../../support/hadoop-cluster.ts'
import type { NameNodeId } from '../../../support/hadoop-cluster.ts'
import { LockWatch } from '../../../support/lock-watch.ts'

/*
 * Starts real NameNodes with two unmodified Java ZKFCs on Baton's server. One ZKFC is replaced with
 * Baton's controller and back, while a client writes. The two controllers read each other's znodes
 * and answer each other's requests. Each test continues where the previous one ended.
 */
const IDS = ['nn1', 'nn2'] as const
const ANSWER_MS = 60_000
const teardown = new Teardown()
let cluster: HadoopCluster
let lock: LockWatch
let writer: EditWriter
let bothActive = 0

beforeAll(async () => {
  cluster = await HadoopCluster.start({ teardown })
  lock = new LockWatch(cluster.connectString, cluster.nameservice)
  teardown.add(() => lock.close())
  await cluster.startControllers({ nn1: 'java', nn2: 'java' })
  writer = new EditWriter(cluster.probe, IDS, 'exchange', { pauseMs: 50 })
  teardown.add(() => writer.stop())
  void countBothActive()
})

afterAll(() => teardown.run())

async function countBothActive(): Promise<void> {
  let isOver = false
  teardown.add(() => void (isOver = true))
  while (!isOver) {
    if ((await cluster.probe.active()).length > 1) bothActive += 1
    await sleep(50)
  }
}

/**
 * Commands that contact no server are compared with recorded Java transcripts in `packages/cli`.
 */
const COMMANDS = [
  ['-getAllServiceState'],
  ['-checkHealth', 'nn2'],
  ['-transitionToActive', 'nn2'],
  ['-ns', 'mycluster', '-getServiceState', 'nn1'],
]

test("Baton's haadmin and Java's have the same output and exit codes", async () => {
  for (const args of COMMANDS) {
    const java = await cluster.haadmin('java', args)
    const baton = await cluster.haadmin('baton', args)
    expect(comparable(baton), args.join(' ')).toEqual(comparable(java))
  }
})

test("Baton's controller recognizes the lock of the Java controller that it replaces, although the lock spells the host name differently", async () => {
  // Java has written `localhost`. Processes that start from now on write `127.0.0.1`.
  cluster.configure({ core: { 'hadoop.security.token.service.use_ip': 'false' } })
  const before = await lock.read()
  await cluster.controllers.get('nn1')?.kill()
  const ours = cluster.startController('baton', 'nn1')
  const waits = (): boolean =>
    ours.log.includes('the lock belongs to an earlier session of this controller')
  await until('our controller waits for the old lock', waits, { watch: [ours] })
  expect(await cluster.probe.active(ANSWER_MS)).toEqual(['nn1'])
  const isNew = async (): Promise<boolean> =>
    ((await lock.read()) ?? before)?.owner !== before?.owner
  await until('a new session holds the lock', isNew)
  if ((await cluster.active()) === 'nn2') await cluster.failOver('baton', 'nn1')
  await cluster.untilWatches('nn2')
})

test.each<readonly [string, NameNodeId]>([
  [
    "Java's controller takes over when the active NameNode, which has Baton's controller, is killed",
    'nn1',
  ],
  [
    "Baton's controller takes over when the active NameNode, which has Java's controller, is killed",
    'nn2',
  ],
])('%s', async (_, id) => {
  await cluster.nameNodes.get(id)?.kill()
  await cluster.untilActive(otherThan(id))
  await cluster.startNameNode(id)
  await cluster.untilStandby(id)
})

test("both Baton's and Java's haadmin can fail over between a Baton controller and a Java controller", async () => {
  await cluster.failOver('java', 'nn2')
  await cluster.failOver('baton', 'nn1')
})

test("baton pause blocks a failover by Java's haadmin, and reports that Java's controller is not paused", async () => {
  const paused = await cluster.baton('pause', ['--reason', 'new disks'])
  expect(paused.stdout).toMatch(/^ {2}nn1: confirmed\n {2}nn2: NOT CONFIRMED, .* is Hadoop's own/m)
  expect(paused.exitCode).toBe(1)
  await cluster.controllers.get('nn1')?.kill()
  const restarted = cluster.startController('baton', 'nn1')
  const isBack = (): boolean => restarted.log.includes('was resumed')
  await until('our controller is back', isBack, { watch: [restarted] })
  const ask = () => cluster.haadmin('java', ['-failover', 'nn1', 'nn2'])
  const first = await ask()
  // Java's controller may still have a connection to the killed one, and notices only by using it.
  const failover = first.stderr.includes('EOFException') ? await ask() : first
  expect(failover.exitCode).not.toBe(0)
  expect(failover.stderr).toMatch(/paused until .*: "new disks"/)
  expect(await cluster.probe.active(ANSWER_MS)).toEqual(['nn1'])
  await cluster.baton('resume', [])
  await cluster.failOver('java', 'nn2')
  await cluster.failOver('baton', 'nn1')
})

test("Baton's controller updates the breadcrumb when an operator changes the active NameNode during a pause while Java's controller is down", async () => {
  await cluster.controllers.get('nn2')?.kill()
  await cluster.baton('pause', ['--reason', 'new disks'])
  const before = await lock.breadcrumb()
  for (const args of [
    ['-transitionToStandby', '--forcemanual', 'nn1'],
    ['-transitionToActive', '--forcemanual', 'nn2'],
  ]) {
    expect(await cluster.baton('haadmin', args, 'y\n')).toMatchObject({ exitCode: 0 })
  }
  await until('the breadcrumb names nn2', async () => (await lock.breadcrumb()) !== before)
  cluster.startController('java', 'nn2')
  const inHex = Buffer.from('nn2').toString('hex')
  const hasLock = async (): Promise<boolean> => (await lock.read())?.data.includes(inHex) === true
  await until("Java's controller has the lock", hasLock)
  await cluster.untilActive('nn2')
  await cluster.baton('resume', [])
  await cluster.failOver('java', 'nn1')
})

test("Java's controller replaces Baton's again, and writes identical znodes", async () => {
  const ours = { lock: (await lock.read())?.data, breadcrumb: await lock.breadcrumb() }
  expect(ours.lock).toBe(ours.breadcrumb)
  await cluster.controllers.get('nn1')?.kill()
  await cluster.untilActive('nn2')
  cluster.startController('java', 'nn1')
  await cluster.untilWatches('nn1')
  await cluster.failOver('java', 'nn1')
  expect({ lock: (await lock.read())?.data, breadcrumb: await lock.breadcrumb() }).toEqual(ours)
})

test("no acknowledged edit is lost and two NameNodes are never active at once while Baton's and Java's controllers replace each other", async () => {
  await writer.stop()
  expect(writer.acknowledged.length).toBeGreaterThan(0)
  expect(await writer.missingOn('nn1')).toEqual([])
  expect(bothActive).toBe(0)
})

/**
 * Removes what differs on purpose: log lines, stack traces, Baton's extra hints, and Java's two
 * spellings of one address.
 */
function comparable({ exitCode, stdout, stderr }: Ended): Omit<Ended, 'text'> {
  return { exitCode, stdout: plain(stdout), stderr: plain(stderr) }
}

function plain(text: string): string {
  return text
    .split('\n')
    .filter(
      line =>
        !/^\d{4}-\d\d-\d\d |^\s+at |^SLF4J|^WARNING:|^Known: |^To fail over, run: |^log4j:/.test(
          line,
        ),
    )
    .map(line => line.replaceAll('localhost/127.0.0.1:', '/127.0.0.1:').trimEnd())
    .join('\n')
    .trim()
}
