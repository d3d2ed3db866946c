import { ZooKeeper } from '@baton/client'
import { ZKFCProtocol } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { ask } from '../../test/support/ask.ts'
import { World } from '../../test/support/world.ts'
import { readZkfcConfig } from '../config/config.ts'
import { formatZk } from '../daemon/format-zk.ts'

const PARENT = '/hadoop-ha/mycluster'
const COPY = {
  hosts: { nn1: 'test1', nn2: 'test2' },
  entries: [['dfs.namenode.shared.edits.dir', 'qjournal://test1:8485/mycluster']],
}
const ON_NFS = [['dfs.namenode.shared.edits.dir', 'file:///mnt/edits']]

async function run({ sim }, main) {
  let outcome
  sim.host('admin').spawn('admin', async runtime => (outcome = [await main(runtime)]))
  await sim.runUntil(() => outcome !== undefined)
  return outcome[0]
}

const zkcli = (world, use) =>
  run(world, async runtime => {
    const zk = new ZooKeeper({ runtime, connectString: 'zk:2181', sessionTimeoutMs: 4000 })
    return use(zk).finally(() => zk.close())
  })

/** Runs `-formatZK -force` with the configuration of `world`. */
const format = (world, hosts) =>
  run(world, async runtime => {
    const config = await readZkfcConfig(world.conf('nn1'), 'mycluster', runtime)
    const ids = { nameserviceId: 'mycluster', port: 8020, zkfcPort: 8019 }
    const nodes = Object.entries(hosts).map(([namenodeId, host]) => ({ ...ids, namenodeId, host }))
    const told = []
    const tell = text => told.push(text)
    return [await formatZk(runtime, config, { force: true, nodes, tell }), told.join('\n')]
  })

const stop = (world, ...ids) => ids.forEach(id => world.controllers.get(id).process.kill())
const decisions = world =>
  world.events.flatMap(({ kind, text }) => (kind === 'decision' ? text : []))

/** Starts a cluster, and prepares a second one with the same ids. */
async function twoClusters({ entries, isRecorded = true } = {}) {
  const first = new World({ entries })
  await first.startAll('nn1')
  await first.sim.runFor(1000)
  // Hadoop's controllers write no record.
  if (!isRecorded) await zkcli(first, zk => zk.setData(PARENT, new Uint8Array(0)))
  const copy = new World({ sim: first.sim, ...COPY, ...(entries && { entries }) })
  copy.startNameNode('nn1')
  const startCopy = () => {
    copy.startController('nn1')
    return first.sim.runFor(3000)
  }
  return { first, copy, startCopy, sim: first.sim }
}

const deleteBreadcrumb = world => zkcli(world, zk => zk.delete(`${PARENT}/ActiveBreadCrumb`))

test.each([
  ['JournalNodes', {}],
  ['the same path on NFS', { entries: ON_NFS }],
  ['no record', { isRecorded: false }],
])('a second cluster leaves the lock and the NameNodes of the first alone (%s)', async (_, how) => {
  const { first, copy, startCopy, sim } = await twoClusters(how)
  await startCopy()
  stop(first, 'nn2', 'nn1')
  await sim.runFor(15_000)
  expect(first.nameNodes.get('nn1').node.state).toBe('active')
  // A controller deletes the breadcrumb if its NameNode has crashed.
  first.nameNodes.get('nn1').process.kill()
  if (how.isRecorded === false) first.startNameNode('nn1')
  await deleteBreadcrumb(first)
  await sim.runFor(5000)
  expect([copy.kinds('nn1').includes('lockAcquired'), copy.fenced]).toEqual([false, []])
  expect(decisions(copy)).toEqual([
    expect.stringMatching(/stays out .* mycluster\/nn1 at nn1:8020/),
  ])
  first.startController('nn2')
  await sim.runUntil(() => first.isActive('nn2'))
})

test('a second cluster that starts while there is no breadcrumb waits until the first is gone', async () => {
  const { first, copy, startCopy, sim } = await twoClusters()
  stop(first, 'nn2', 'nn1')
  await sim.runFor(15_000)
  await deleteBreadcrumb(first)
  await startCopy()
  expect(copy.kinds('nn1')).not.toContain('lockAcquired')
  for (const { process } of first.nameNodes.values()) process.kill()
  await sim.runUntil(() => copy.isActive('nn1'))
})

test('a pause, a switchover and -formatZK of a second cluster do not reach the first', async () => {
  const { first, copy, startCopy, sim } = await twoClusters()
  await startCopy()
  first.events.length = 0
  const to = { host: 'test1', port: 8019 }
  const failover = (_, ipc) =>
    ipc.call(to, ZKFCProtocol.gracefulFailover, {}, { rpcTimeoutMs: 5000 }).catch(error => error)
  expect((await ask(sim, failover, 'hdfs')).message).toMatch(/does not match any known remote node/)
  const untilMs = sim.wallTimeAtStartMs + 3_600_000
  await ask(sim, control => control.pause(to, { reason: 'test', untilMs }), 'hdfs')
  expect(await format(copy, COPY.hosts)).toEqual([
    'denied',
    expect.stringMatching(/nn1:8020.*ha\.zookeeper\.parent-znode/),
  ])
  await sim.runFor(3000)
  expect(copy.kinds('nn1')).toContain('paused')
  expect(first.events).toEqual([])
})

test('-formatZK gives the znode to a cluster that has stayed out, without a restart', async () => {
  const { first, copy, startCopy, sim } = await twoClusters({ isRecorded: false })
  await startCopy()
  stop(first, 'nn2', 'nn1')
  await sim.runFor(15_000)
  expect((await format(copy, COPY.hosts))[0]).toBe('formatted')
  await sim.runUntil(() => copy.isActive('nn1'))
})

test.each([
  ['still runs', undefined, []],
  ['is down', undefined, ['nn1']],
  ['is down, with edits on NFS', ON_NFS, ['nn1']],
])(
  'a NameNode that has moved is fenced at its old address, where it %s',
  async (_, entries, down) => {
    const before = new World({ entries })
    await before.startAll('nn1')
    await before.sim.runFor(1000)
    stop(before, 'nn2', 'nn1')
    for (const id of down) before.nameNodes.get(id).process.kill()
    const after = new World({ sim: before.sim, entries, hosts: { nn1: 'new1' } })
    after.startNameNode('nn1')
    after.startController('nn2')
    await after.sim.runUntil(() => after.isActive('nn2'))
    const asked = after.events.filter(({ kind }) => kind === 'gracefulFenceStarted')
    expect(asked.map(({ target }) => target.address)).toEqual(['nn1:8020', 'new1:8020'])
    expect(after.fenced).toEqual(down)
  },
)

test('a cluster on NFS does not take itself for another one after its ports have changed', async () => {
  const world = new World({ entries: ON_NFS })
  await world.startAll('nn1')
  stop(world, 'nn2', 'nn1')
  await world.sim.runFor(15_000)
  await deleteBreadcrumb(world)
  await zkcli(world, async zk => {
    const record = Buffer.from((await zk.getData(PARENT)).data).toString()
    expect(record).toContain('8020')
    await zk.setData(PARENT, Buffer.from(record.replaceAll('8020', '9000')))
  })
  world.nameNodes.get('nn1').process.kill()
  world.events.length = 0
  world.startController('nn2')
  await world.sim.runFor(10_000)
  expect(decisions(world)).not.toContainEqual(expect.stringContaining('stays out'))
  expect(world.nameNodes.get('nn2').node.state).toBe('active')
})

test('a controller that has the former address of the active NameNode stays in the election', async () => {
  const stale = new World()
  await stale.startAll('nn1')
  const moved = new World({ sim: stale.sim, hosts: { nn2: 'new2' } })
  stop(stale, 'nn2')
  moved.startNameNode('nn2')
  moved.startController('nn2')
  stale.nameNodes.get('nn1').process.kill()
  await stale.sim.runUntil(() => moved.isActive('nn2'))
  stale.startNameNode('nn1')
  await stale.sim.runUntil(() => stale.isStandby('nn1'))
  stop(moved, 'nn2')
  await stale.sim.runUntil(() => stale.isActive('nn1'))
  expect(moved.nameNodes.get('nn2').node.state).toBe('standby')
})
