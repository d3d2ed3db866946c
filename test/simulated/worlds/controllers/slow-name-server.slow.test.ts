import { expect, test } from 'vitest'
import { withEnsemble } from '../../../../packages/server/test/support/ensemble-world.ts'
import { Cluster } from './cluster.ts'
import { HINDRANCES, TakeoverCluster } from './takeover-cluster.ts'

/* The name servers fail at the same moment as a NameNode or the leader of the ensemble. */

const LOOKUPS = [
  { lookups: 'take 5 s', lookupMs: 5_000 },
  { lookups: 'get no answer', lookupMs: Infinity },
]
const FAILURES = {
  'a killed NameNode': cluster => cluster.nameNodes.get('nn1').process.kill(),
  'a lost host': cluster => cluster.sim.host('nn1').crash(),
}

async function failoverMs(failure, lookupMs) {
  const cluster = new Cluster({
    ...{ seed: 'names', nodes: ['nn1', 'nn2'], first: 'nn1', lease: true, isQuiet: true },
    methods: ['shell(fence)'],
    fenceMode: () => 'really',
  })
  const { sim } = cluster
  sim.network.lookupMs = 1
  await cluster.start()
  await sim.runFor(5_000)
  sim.network.lookupMs = lookupMs
  const failedMs = sim.now
  FAILURES[failure](cluster)
  await sim.runUntil(() => cluster.activeNameNodes().includes('nn2'))
  cluster.dispose()
  return sim.now - failedMs
}

async function electionMs(lookupMs) {
  let tookMs
  await withEnsemble(async world => {
    const { sim } = world
    sim.network.lookupMs = 1
    const leader = await world.leader()
    await world.sleep(5_000)
    sim.network.lookupMs = lookupMs
    const failedMs = sim.now
    sim.host(`s${leader}`).crash()
    const others = world.sids.filter(sid => sid !== leader)
    await world.until('another server leads', 60_000, async () => {
      const modes = await Promise.all(others.map(sid => world.mode(sid)))
      return modes.sort().join() === 'follower,leader'
    })
    tookMs = sim.now - failedMs
  })
  return tookMs
}

// The name servers may have been lost together with the host. A NameNode exits without them, so its
// controller waits for an answer, at most as long as Hadoop's would wait for that host.
test.each([
  ['a killed NameNode', 1_000, 5_000],
  ['a killed NameNode', 1_000, Infinity],
  ['a lost host', 6_000, 5_000],
  ['a lost host', 41_000, Infinity],
])(
  '%s is replaced at most %d ms later than usual while a lookup takes %d ms',
  async (failure, laterMs, lookupMs) => {
    expect(await failoverMs(failure, lookupMs)).toBeLessThan(
      (await failoverMs(failure, 1)) + laterMs,
    )
  },
)

test.each(LOOKUPS)(
  'a lost leader is replaced at most 1 s later than usual while lookups $lookups',
  async ({ lookupMs }) => {
    expect(await electionMs(lookupMs)).toBeLessThan((await electionMs(1)) + 1_000)
  },
)

test('a standby that cannot resolve the name of a JournalNode does not fence by the lease', async () => {
  const cluster = new TakeoverCluster({
    ...{ seed: 'names', nodes: ['nn1', 'nn2'], first: 'nn1', isQuiet: true },
    fencing: 'visiblyBroken',
  })
  const { sim } = cluster
  await cluster.start()
  await sim.runFor(5_000)
  const { process } = cluster.nameNodes.get('nn1')
  HINDRANCES.journalNameLost(cluster, 'nn2')
  const causes = []
  const onEvent = cluster.onEvent.bind(cluster)
  cluster.onEvent = event => (onEvent(event), causes.push(event.fencingStep?.cause))
  sim.network.cut('nn1', 'zk')
  sim.network.cut('nn1', 'nn2')
  await sim.runFor(30_000)
  cluster.dispose()
  expect(causes).toContainEqual(expect.stringContaining('does not resolve'))
  expect(cluster.killed.has(process.pid)).toBe(false)
})

test.each([
  ['until the name resolves again', 30_000, 'is active'],
  ["no longer than Hadoop's controller waits for that host", Infinity, 'has exited'],
])(
  "if a host is lost while a JournalNode's name does not resolve, a script waits %s",
  async (_, lostMs, outcome) => {
    const cluster = new TakeoverCluster({
      ...{ seed: 'names', nodes: ['nn1', 'nn2'], first: 'nn1', isQuiet: true },
      fencing: 'proven',
    })
    const { sim } = cluster
    await cluster.start()
    await sim.runFor(5_000)
    const { process } = cluster.nameNodes.get('nn2')
    const hasExited = () => cluster.nameNodes.get('nn2').process !== process
    const failedMs = sim.now
    HINDRANCES.journalNameLost(cluster, 'nn2')
    if (lostMs < Infinity) sim.schedule(failedMs + lostMs, () => cluster.lostNames.clear())
    sim.host('nn1').crash()
    await sim.runUntil(() => hasExited() || cluster.activeNameNodes().includes('nn2'))
    const found = hasExited() ? 'has exited' : 'is active'
    cluster.dispose()
    expect(found).toBe(outcome)
    expect(sim.now - failedMs).toBeGreaterThan(Math.min(lostMs, 40_000))
    expect(sim.now - failedMs).toBeLessThan(Math.min(lostMs + 5_000, 56_000))
  },
)

test('the takeover from a NameNode that has exited waits for no name, because the JVM may know it', async () => {
  const cluster = new TakeoverCluster({
    ...{ seed: 'names', nodes: ['nn1', 'nn2'], first: 'nn1', isQuiet: true },
    fencing: 'proven',
  })
  const { sim } = cluster
  await cluster.start()
  cluster.areNamesCached = true
  HINDRANCES.journalNameLost(cluster, 'nn2')
  await sim.runFor(15_000)
  const failedMs = sim.now
  HINDRANCES.nameNodeDown(cluster, 'nn1')
  await sim.runUntil(() => cluster.activeNameNodes().includes('nn2'))
  cluster.dispose()
  expect(sim.now - failedMs).toBeLessThan(3_000)
})
