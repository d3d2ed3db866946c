import { afterEach, expect, test, vi } from 'vitest'
import { Cluster } from './cluster.ts'
import { JOURNAL_HOSTS } from './journal-quorum.ts'
import { HINDRANCES, TakeoverCluster } from './takeover-cluster.ts'

/* Hard takeovers with the timeouts of production. The cluster's checkers watch each of them. */

const RECOVERY_CALLS = ['new-epoch', 'prepare-recovery', 'accept-recovery', 'finalize-segment']
const DEFAULTS = Object.entries({
  'ha.zookeeper.session-timeout.ms': '10000',
  'ha.health-monitor.rpc-timeout.ms': '45000',
  'ha.failover-controller.graceful-fence.rpc-timeout.ms': '5000',
  'ipc.client.connect.timeout': '20000',
  'dfs.qjournal.write-txns.timeout.ms': '20000',
  ...Object.fromEntries(RECOVERY_CALLS.map(call => [`dfs.qjournal.${call}.timeout.ms`, '120000'])),
  'dfs.qjournal.start-segment.timeout.ms': '20000',
  'ha.failover-controller.new-active.rpc-timeout.ms': '60000',
  'dfs.ha.nn.not-become-active-in-safemode': 'false',
  'baton.zkfc.lease.ms': '4000',
  'baton.zkfc.graceful-fence.connect-timeout.ms': '2000',
  'baton.zkfc.activation-backoff.base.ms': '1000',
  'baton.zkfc.activation-backoff.max.ms': '30000',
})
const SSH_AND_SCRIPT = ['sshfence', 'shell(fence)']

let cluster
afterEach(() => cluster.dispose())

/** Starts a cluster in which nn1 is active. By default its script only claims to fence. */
async function start(options, Kind = Cluster) {
  const methodRuns = []
  cluster = new Kind({
    ...{ seed: 'fencing', nodes: ['nn1', 'nn2'], first: 'nn1', lease: true, isQuiet: true },
    entries: DEFAULTS,
    hasNameServers: true,
    fenceMode: () => 'lies',
    count: what => what.startsWith('fence ') && methodRuns.push(what),
    ...options,
  })
  await cluster.start()
  await cluster.sim.runFor(3000)
  return { sim: cluster.sim, nn1: cluster.nameNodes.get('nn1').process, methodRuns }
}

const untilActive = (id, limitMs) =>
  cluster.sim.runUntil(() => cluster.activeNameNodes().includes(id), { limitMs })

test.each([1000, 1600, 2000, 2900, 5000])(
  'a lost host is replaced in one attempt while each lookup takes %i ms',
  async lookupMs => {
    const attempts = []
    const { sim } = await start({
      methods: SSH_AND_SCRIPT,
      onEvent: ({ kind, namenodeId }) => kind === 'failoverEnded' && attempts.push(namenodeId),
    })
    cluster.slowLookups(lookupMs)
    sim.host('nn1').crash()
    await sim.runUntil(() => attempts.includes('nn2'), { limitMs: 30_000 })
    expect(cluster.activeNameNodes()).toEqual(['nn2'])
  },
)

test.each([
  ["a JournalNode's name is unknown", () => HINDRANCES.journalNameLost(cluster, 'nn2')],
  ['no name server answers', () => cluster.slowLookups(Infinity)],
  ['the successor is in safe mode', () => HINDRANCES.safeMode(cluster, 'nn2')],
])('a NameNode that is cut off for 18 s is not fenced while %s', async (_, hinder) => {
  const { sim, nn1, methodRuns } = await start({}, TakeoverCluster)
  await hinder()
  const reconnect = cluster.cutOff(['nn1'])
  await sim.runFor(18_000)
  expect(methodRuns).toEqual([])
  // Either controller may get the lock now. If nn2 exits in its activation, it is fenced itself.
  const observe = vi.spyOn(cluster, 'observe')
  reconnect()
  await sim.runFor(45_000)
  const fences = observe.mock.calls.flat().filter(({ kind }) => kind === 'fenceStarted')
  expect(fences.map(({ target }) => target)).not.toContain('nn1')
  expect([nn1.alive, nn1.frozen]).toEqual([true, false])
  expect(cluster.activeNameNodes()).toHaveLength(1)
})

test('a script does not shorten the wait for a valid lease if the successor is in safe mode', async () => {
  const { nn1 } = await start({}, TakeoverCluster)
  await HINDRANCES.safeMode(cluster, 'nn2')
  cluster.cutOff(['nn1'], [...JOURNAL_HOSTS, 'client'])
  await untilActive('nn2', 90_000)
  expect(nn1.alive && !nn1.frozen).toBe(false)
})

test.each(['lock', 'handlers'])(
  'a successor takes over by the lease soon after it has its %s free again',
  async what => {
    const { sim, methodRuns } = await start({ methods: ['sshfence'], fenceMode: () => 'hangs' })
    cluster.makeBusy('nn2', 18_000, what)
    sim.host('nn1').crash()
    await untilActive('nn2', 21_000)
    expect(methodRuns.length).toBeLessThan(2)
  },
)

test('the lease does not turn a slow sshfence on a reachable host into a power-off', async () => {
  const { sim, nn1, methodRuns } = await start({
    methods: SSH_AND_SCRIPT,
    fenceMode: () => 'slow',
    fenceRangeMs: [8000, 9000],
  })
  cluster.pauseNameNode('nn1', 60_000)
  sim.network.cut('nn1', 'zk')
  await untilActive('nn2', 40_000)
  expect([methodRuns, nn1.alive]).toEqual([['fence slow'], false])
})

test('the record of an earlier step-down does not continue a NameNode that was replaced', async () => {
  const { sim, nn1 } = await start()
  sim.network.cut('nn1', 'zk')
  await untilActive('nn2')
  sim.network.healAll()
  await sim.runUntil(() => cluster.watchesLock('nn1'))
  await sim.runFor(5000)
  // nn1 becomes active again. Its lease file is late, so it is cut off before it offers a lease.
  const release = sim.host('nn1').disk.hang()
  cluster.nameNodes.get('nn2').process.kill()
  await sim.runUntil(() => cluster.activeControllers().includes('nn1'))
  cluster.cutOff(['nn1'])
  release()
  await untilActive('nn2')
  expect(nn1.frozen).toBe(true)
  sim.network.healAll()
  await sim.runUntil(() => !nn1.alive, { limitMs: 30_000 })
})

test("a late step-down does not make the successor's NameNode propose its controller's epoch", async () => {
  const options = { methods: ['sshfence'], fenceMode: () => 'really', fenceRangeMs: [2000, 2500] }
  const { sim } = await start(options)
  const nn2 = cluster.nameNodes.get('nn2').process
  for (const name of JOURNAL_HOSTS)
    sim.host(name).disk.setLatency({ syncMinMs: 2000, syncMaxMs: 2000 })
  sim.network.cut('nn1', 'zk')
  await sim.runUntil(() => !nn2.alive || cluster.activeNameNodes().includes('nn2'))
  expect(nn2.alive).toBe(true)
})

const untilLockIsWith = id => cluster.sim.runUntil(() => cluster.znodes.lock?.names === id)

test('an unready successor holds back anew in a second outage, after it lost the lock in the first', async () => {
  const { sim, methodRuns } = await start({}, TakeoverCluster)
  HINDRANCES.journalNameLost(cluster, 'nn2')
  const endOutage = cluster.cutOff(['nn1'])
  await untilLockIsWith('nn2')
  await sim.runFor(3000)
  sim.network.cut('nn2', 'zk')
  await untilLockIsWith(undefined)
  endOutage()
  await untilLockIsWith('nn1')
  sim.network.healAll()
  await sim.runUntil(() => cluster.watchesLock('nn2') && cluster.isAnswering('nn1'))
  cluster.cutOff(['nn1'])
  await untilLockIsWith('nn2')
  await sim.runFor(35_000)
  expect(methodRuns).toEqual([])
})

test("a successor that loses a JournalNode's name during its safe mode does not fence when that ends", async () => {
  const { sim, nn1, methodRuns } = await start({ methods: ['sshfence'] }, TakeoverCluster)
  await HINDRANCES.safeMode(cluster, 'nn2')
  const endOutage = cluster.cutOff(['nn1'])
  await untilLockIsWith('nn2')
  await sim.runFor(3000)
  HINDRANCES.journalNameLost(cluster, 'nn2')
  await sim.runFor(1000)
  cluster.runningNameNodes.get('nn2').setSafeMode(false)
  await sim.runFor(5000)
  endOutage()
  await untilLockIsWith('nn1')
  expect([methodRuns, nn1.alive]).toEqual([[], true])
})
