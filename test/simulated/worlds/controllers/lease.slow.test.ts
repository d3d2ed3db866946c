import { ControlClient } from '@baton/zkfc'
import { afterEach, expect, test } from 'vitest'
import { LEASE_MS, ZKFC_PORT } from './cluster-conf.ts'
import { Cluster } from './cluster.ts'
import { JOURNAL_HOSTS } from './journal-quorum.ts'

/* Sequences between the lease and other mechanisms. The cluster's checkers watch each of them. */

let cluster
afterEach(() => cluster.dispose())

/** Starts a cluster in which nn1 is active, and records what happens to that NameNode. */
async function start(options) {
  const news = []
  cluster = new Cluster({
    ...{ seed: 'lease', nodes: ['nn1', 'nn2'], first: 'nn1', lease: true, isQuiet: true },
    fenceMode: () => 'fails',
    onEvent: ({ kind, namenodeId, what }) => {
      if (kind === 'leaseChanged' && namenodeId === 'nn1' && what !== 'kept') news.push(what)
    },
    ...options,
  })
  await cluster.start()
  await cluster.sim.runFor(3000)
  return { sim: cluster.sim, nn1: cluster.nameNodes.get('nn1').process, news }
}

test('a replaced NameNode is not continued when another controller has written its name back', async () => {
  const { sim, nn1, news } = await start()
  cluster.cutOff(['nn1'])
  await sim.runUntil(() => cluster.activeControllers().includes('nn2'))
  sim.network.heal('nn1', 'nn2')
  const pause = { reason: 'a restart', untilMs: Math.floor(sim.wallTimeAtStartMs + sim.now + 7000) }
  cluster.ask('pause', ipc =>
    new ControlClient(ipc, {}).pause({ host: 'nn2', port: ZKFC_PORT }, pause),
  )
  await sim.runFor(1000)
  cluster.nameNodes.get('nn2').process.kill()
  await sim.runFor(16_000)
  expect(cluster.activeNameNodes()).toEqual(['nn1'])
  sim.network.heal('nn1', 'zk')
  await sim.runUntil(() => !nn1.alive && cluster.activeControllers().includes('nn2'))
  expect(news).toEqual(['frozen', 'ended'])
})

test('a replaced NameNode does not stay frozen when the breadcrumb names it after another one', async () => {
  const { sim, nn1, news } = await start({ nodes: ['nn2', 'nn3', 'nn1'] })
  // After a stall, the controller cannot tell from the epoch alone that its NameNode was replaced.
  const controller = cluster.controllers.get('nn1').process
  for (const process of [nn1, controller]) process.pause()
  sim.network.cut('nn3', 'zk')
  await sim.runUntil(() => cluster.activeControllers().includes('nn2'))
  await sim.runFor(8000)
  // The controller of nn2 cedes and deletes the breadcrumb. That of nn3 has lost its session, and
  // returns only then. So it asks the other NameNodes, and names both because they are silent.
  const onCrumb = (crumb, run) =>
    cluster.once(
      ({ kind, after }) => kind === 'treeChanged' && after.crumb === crumb,
      () => 0,
      run,
    )
  onCrumb(undefined, () => {
    cluster.pauseNameNode('nn2', 8000)
    sim.network.healAll()
  })
  onCrumb('nn2+nn1', () => controller.resume())
  cluster.ask('cede', ipc =>
    new ControlClient(ipc, {}).cedeActive(
      { host: 'nn2', port: ZKFC_PORT },
      { millisToCede: 20_000 },
    ),
  )
  await sim.runUntil(() => nn1.frozen, { limitMs: 20_000 })
  nn1.resume()
  await cluster.settle()
  expect(news.at(-1)).toBe('ended')
})

test.each([
  [2000, []],
  [3_600_000, ['frozen', 'thawed']],
])('a NameNode that writes survives a step of its clock by %i ms', async (stepMs, expected) => {
  const { sim, nn1, news } = await start({
    sockets: { busyCount: 3, deliveredCount: 3 },
    entries: [
      ['baton.zkfc.lease.ms', '15000'],
      ['dfs.qjournal.write-txns.timeout.ms', '20000'],
    ],
  })
  // The NameNode must answer its controller before the servers do.
  for (const { process } of [cluster.server, ...cluster.journalNodes.values()]) process.stall(1200)
  sim.host('nn1').stepWallClock(stepMs)
  await sim.runFor(10_000)
  expect([news, nn1.frozen]).toEqual([expected, false])
})

test('a script that only claims to fence does not shorten the wait for the lease', async () => {
  const { sim, nn1 } = await start({ fenceMode: () => 'lies' })
  cluster.cutOff(['nn1'], [...JOURNAL_HOSTS, 'client'])
  await sim.runUntil(() => cluster.activeNameNodes().includes('nn2'))
  expect(nn1.alive && !nn1.frozen).toBe(false)
})

test('a standby is continued if its controller has stalled until just after the end of the lease', async () => {
  const { sim, nn1, news } = await start()
  const reconnect = cluster.cutOff(['nn1'], ['nn2', ...JOURNAL_HOSTS])
  await sim.runUntil(() => cluster.runningNameNodes.get('nn1').state === 'standby')
  cluster.controllers.get('nn1').process.stall(LEASE_MS)
  await sim.runUntil(() => news.length > 0)
  reconnect()
  await sim.runUntil(() => news.length > 1)
  expect([news, nn1.alive]).toEqual([['frozen', 'thawed'], true])
})
