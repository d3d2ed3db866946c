import { afterAll, beforeAll, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { EditWriter } from '../../../support/edit-writer.ts'
import { Ensemble, serversOf } from '../../../support/ensemble.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import { LockWatch } from '../../../support/lock-watch.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import type { CoordinationKind } from '../../../support/zookeeper.ts'
import { Workload } from '../ensemble/workload.ts'

/*
 * Replaces the three coordination servers of an HDFS cluster one at a time, each on the data
 * directory of its predecessor, while a NameNode and other clients write. The same NameNode must
 * stay active, and no session may be lost.
 */
const teardown = new Teardown()
let ensemble: Ensemble
let cluster: HadoopCluster
let lock: LockWatch
let writer: EditWriter
let workload: Workload

beforeAll(async () => {
  const directory = temporaryDirectory('server-exchange')
  teardown.add(directory.remove)
  ensemble = await Ensemble.start({
    directory: directory.path,
    servers: serversOf('jjj'),
    teardown,
    // Frequent snapshots make every start combine snapshots and logs.
    extra: ['snapCount=100', 'preAllocSize=64'],
  })
  const { connectString } = ensemble
  cluster = await HadoopCluster.start({
    teardown,
    connectString,
    // This is the longest timeout that the servers grant, so only a bug ends a session, even on a
    // busy machine.
    core: { 'ha.zookeeper.session-timeout.ms': '40000' },
  })
  await cluster.startControllers({ nn1: 'baton', nn2: 'java' })
  lock = new LockWatch(connectString, cluster.nameservice)
  teardown.add(() => lock.close())
  writer = new EditWriter(cluster.probe, ['nn1', 'nn2'], 'exchange')
  teardown.add(() => writer.stop())
  workload = await Workload.start({ ensemble, clients: 3, seed: 1, sessionTimeoutMs: 40_000 })
})

afterAll(() => teardown.run())

async function exchangeAll(kind: CoordinationKind): Promise<void> {
  const held = await lock.read()
  for (const { sid } of ensemble.servers) {
    await ensemble.replace(sid, kind)
    await workload.progress(50)
    expect(await cluster.active()).toBe('nn1')
  }
  expect(await lock.read(), 'the lock of the active NameNode').toEqual(held)
}

test.each<readonly [string, CoordinationKind]>([
  ['Java servers are restarted', 'apache'],
  ["Java's servers are replaced by Baton's", 'baton'],
  ["Baton's servers are restarted", 'baton'],
  ["Baton's servers are replaced by Java's again", 'apache'],
])('the same NameNode stays active while the coordination servers change: %s', async (_, kind) => {
  await exchangeAll(kind)
})

test('no write and no session is lost while the coordination servers are replaced', async () => {
  expect(workload.expiredSessions).toBe(0)
  await workload.judge()
  await cluster.failOver('java', 'nn2')
  expect(await writer.missingOn('nn2')).toEqual([])
})
