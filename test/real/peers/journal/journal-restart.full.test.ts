import { afterAll, beforeAll, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { EditWriter } from '../../../support/edit-writer.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'

/*
 * Restarts JournalNodes beside a real NameNode. The standby never rolls the edit log here, so every
 * new segment is the controller's work.
 */
const INDEXES = [0, 1, 2]

const teardown = new Teardown()
let cluster: HadoopCluster

beforeAll(async () => {
  cluster = await HadoopCluster.start({
    teardown,
    journalNodes: ['baton', 'baton', 'baton'],
    hdfs: { 'dfs.ha.log-roll.period': '-1' },
  })
  await cluster.startControllers({ nn1: 'baton', nn2: 'baton' })
})

afterAll(() => teardown.run())

const node = index => cluster.journalNodes.get(index)
const rollCount = () => cluster.nameNodes.get('nn1').log.split('Roll Edit Log from').length - 1
const readiness = async index => (await node(index).get('/health/ready')).text()
const untilTrue = (what, check) => until(what, check, { watch: [cluster.nameNodes.get('nn1')] })
const untilReady = index =>
  untilTrue(`JournalNode ${index} is ready`, async () => (await readiness(index)) === 'ready\n')
const list = () => cluster.baton('journal', ['ls'])

async function restart(index, kind = 'baton') {
  await node(index).stop()
  await cluster.startJournalNode(index, kind)
}

/** A decision not to roll leaves no trace, so only time can show it. */
async function untilSurveyed() {
  const endMs = performance.now() + 12_000
  await untilTrue('the controller has had time for three surveys', () => performance.now() > endMs)
}

test('all JournalNodes are restarted in turn within a minute, waiting only for /health/ready, and no write fails', async () => {
  const writer = new EditWriter(cluster.probe, ['nn1'], 'restart')
  teardown.add(() => writer.stop())
  const waitsMs = []
  for (const index of INDEXES) {
    await restart(index)
    const startedMs = writer.elapsedMs
    await untilReady(index)
    waitsMs.push(Math.round(writer.elapsedMs - startedMs))
  }
  const totalMs = Math.round(writer.elapsedMs)
  await writer.stop()
  console.log({ totalMs, waitsMs, writeCount: writer.acknowledged.length })
  expect(totalMs).toBeLessThan(60_000)
  expect(Math.max(...waitsMs)).toBeLessThan(10_000)
  expect([writer.refusedCount, rollCount()]).toEqual([0, 3])
  expect(await writer.missingOn('nn1')).toEqual([])
})

test('an idle NameNode is not rolled while a second JournalNode hangs, nor in safe mode, but afterwards', async () => {
  const before = rollCount()
  node(1).child.signal('SIGSTOP')
  await restart(0)
  await untilSurveyed()
  await cluster.probe.setSafeMode('nn1', 'enter')
  node(1).child.signal('SIGCONT')
  await untilSurveyed()
  expect(rollCount()).toBe(before)
  expect(await readiness(0)).toContain('the active NameNode does not write to this JournalNode')
  expect((await list()).exitCode).toBe(1)
  await cluster.probe.setSafeMode('nn1', 'leave')
  await untilReady(0)
  expect((await list()).exitCode).toBe(0)
})

test("Hadoop's JournalNodes count again after a roll, and count for the majority of the next", async () => {
  for (const index of INDEXES) {
    const before = rollCount()
    await restart(index, 'java')
    await untilTrue('the log is rolled', () => rollCount() > before)
    await untilTrue('all count', async () => (await list()).exitCode === 0)
  }
  expect(await cluster.probe.makeDirectory('nn1', '/java')).toBe(true)
})
