import { IpcServer, ZKFCProtocol } from '@baton/hadoop'
import { afterEach, expect, test } from 'vitest'
import {
  HINDRANCES,
  TakeoverCluster,
} from '../../../../test/simulated/worlds/controllers/takeover-cluster.ts'
import { FILE_EDITS } from '../../../../test/simulated/worlds/controllers/story.ts'
import { simHttp } from '../../../../test/simulated/worlds/journal/sim-http.ts'

let cluster
afterEach(() => cluster.dispose())

/** Starts a cluster with nn1 active, in which nn2 is the only standby that runs. */
async function start(nodes = ['nn1', 'nn2'], options = {}) {
  const seen = []
  cluster = new TakeoverCluster({
    seed: 1,
    nodes,
    first: 'nn1',
    count: what => seen.push(what),
    ...options,
  })
  await cluster.start()
  await cluster.untilCalm()
  if (nodes.includes('nn3')) HINDRANCES.nameNodeDown(cluster, 'nn3')
  cluster.writer.process.pause()
  return seen
}

/** Lets nn1 hang, and returns whether its controller kills it before it leaves the election. */
async function isKilledWhenHung(seen) {
  seen.length = 0
  cluster.pauseNameNode('nn1', 60_000)
  const isKilled = () => seen.includes('justified kill: hung')
  const endMs = cluster.sim.now + 5000
  await cluster.sim.runUntil(() => isKilled() || cluster.sim.now > endMs)
  return isKilled()
}

const kindsOf = async () => (await cluster.askTakeover('nn2'))?.obstacles.map(({ kind }) => kind)

test.each([
  ['cutFromOneJournalNode', []],
  ['cutFromTwoJournalNodes', ['journalNodes']],
  ['journalNameLost', ['journalNodeName']],
  ['activeUnknown', ['unknownNameNode']],
  ['safeMode', ['safeMode']],
  ['cutFromCoordination', ['election']],
  ['nameNodeDown', ['election']],
  ['ceded', ['election']],
  ['standbyPaused', ['paused']],
  ['controllerHangs', undefined],
])(
  'right after the hindrance %s, the controller of the standby reports the obstacles %j, and a hung NameNode is killed only if there are none',
  async (hindrance, kinds) => {
    const seen = await start(hindrance === 'activeUnknown' ? ['nn1', 'nn2', 'nn3'] : undefined)
    await HINDRANCES[hindrance](cluster, 'nn2', 'nn1')
    expect(await kindsOf()).toEqual(kinds)
    expect(await isKilledWhenHung(seen)).toBe(kinds?.length === 0)
  },
)

test('a standby cannot take over without a JournalNode whose disk hangs', async () => {
  await start()
  const [hung, other] = cluster.journalNodes.values()
  const release = hung.host.disk.hang()
  await cluster.sim.runFor(10_000)
  expect(await kindsOf()).toEqual([])
  cluster.sim.network.cut('nn2', other.host.name)
  expect(await kindsOf()).toEqual(['journalNodes'])
  release()
  await cluster.sim.runFor(100)
  expect(await kindsOf()).toEqual([])
})

test('the active NameNode is not frozen while the disks of all JournalNodes hang', async () => {
  await start()
  const { process } = cluster.nameNodes.get('nn1')
  for (const { host } of cluster.journalNodes.values()) host.disk.hang()
  for (let second = 0; second < 30; second += 1) {
    await cluster.sim.runFor(1_000)
    expect([process.alive, process.paused]).toEqual([true, false])
  }
  expect(await kindsOf()).toEqual(['journalNodes'])
})

const ON_NFS = { lease: false, entries: FILE_EDITS }
const FENCES_DEAD = { fencesDead: true, isLeaseOff: true }

test.each([
  ['edits are on NFS', 'secretlyBroken', ON_NFS, [], false],
  ['edits are on NFS', 'visiblyBroken', ON_NFS, ['fencing'], false],
  ['edits are on NFS', 'proven', ON_NFS, [], true],
  ['a dead process is fenced', 'untested', FENCES_DEAD, [], false],
  ['a dead process is fenced by its lease', 'visiblyBroken', { fencesDead: true }, [], true],
  [
    'only the operator may fence a dead process',
    'secretlyBroken',
    { fencesDead: true, methods: ['shell(always-fail.sh)'] },
    [],
    false,
  ],
  ['a dead process needs no fencing', 'visiblyBroken', { isLeaseOff: true }, [], true],
])(
  'the obstacles, and whether a hung NameNode is killed, if %s and the fencing method is %s',
  async (_, fencing, options, kinds, isKilled) => {
    const seen = await start(undefined, { fencing, ...options })
    cluster.nameNodes.get('nn1').supervised = false
    expect(await kindsOf()).toEqual(kinds)
    expect(await isKilledWhenHung(seen)).toBe(isKilled)
    if (isKilled) await cluster.sim.runUntil(() => cluster.activeNameNodes().includes('nn2'))
  },
)

test('a controller that is stopped hands over although fencing is broken', async () => {
  await start(undefined, { fencing: 'visiblyBroken', ...ON_NFS })
  cluster.stopController('nn1', 'handOver')
  await cluster.sim.runUntil(() => cluster.activeNameNodes().includes('nn2'))
})

test.each([
  ['slow', 5000, []],
  ['silent', Infinity, ['journalNodeName']],
])(
  'the obstacles if the name servers are %s, although the controller remembers the names',
  async (_, lookupMs, kinds) => {
    await start()
    cluster.sim.network.lookupMs = 1
    expect(await kindsOf()).toEqual([])
    await cluster.sim.runFor(3000)
    cluster.sim.network.lookupMs = lookupMs
    await kindsOf()
    await cluster.sim.runFor(6100)
    expect(await kindsOf()).toEqual(kinds)
  },
)

test("a hung disk on the standby's host is an obstacle after 10 s, until it answers again", async () => {
  await start()
  const { disk } = cluster.sim.host('nn2')
  disk.setLatency({ minMs: 15_000, maxMs: 15_000 })
  await cluster.sim.runFor(10_100)
  expect(await kindsOf()).toEqual(['disk'])
  disk.setLatency({ minMs: 1, maxMs: 1 })
  await cluster.sim.runFor(8000)
  expect(await kindsOf()).toEqual([])
})

test('a pause of a third NameNode is no obstacle', async () => {
  await start(['nn1', 'nn2', 'nn3'])
  await HINDRANCES.standbyPaused(cluster, 'nn3')
  expect(await kindsOf()).toEqual([])
})

test('a controller that is stopped keeps the role if the standby reaches no majority of the JournalNodes', async () => {
  await start()
  HINDRANCES.cutFromTwoJournalNodes(cluster, 'nn2')
  const { process } = cluster.controllers.get('nn1')
  cluster.stopController('nn1', 'handOver')
  await cluster.sim.runUntil(() => !process.alive)
  expect(cluster.activeNameNodes()).toEqual(['nn1'])
})

test('a standby with an obstacle still takes over if no other does, as with Hadoop', async () => {
  await start()
  await HINDRANCES.safeMode(cluster, 'nn2')
  cluster.nameNodes.get('nn1').supervised = false
  cluster.nameNodes.get('nn1').process.kill()
  await cluster.sim.runFor(900)
  expect(cluster.activeNameNodes()).toEqual(['nn2'])
})

/** Starts a cluster in which nn2 has a stand-in for Hadoop's controller. */
async function startBesideHadoop() {
  const seen = await start()
  HINDRANCES.controllerDown(cluster, 'nn2')
  // The checker of kills asks only whether some controller runs there.
  cluster.runningControllers.set('nn2', { status: () => ({ role: 'standby' }) })
  let isListening = false
  cluster.sim.host('nn2').spawn('java', async runtime => {
    const server = new IpcServer(runtime, { address: { host: '0.0.0.0', port: 8019 } })
    server.register(ZKFCProtocol.name, {})
    await server.listen()
    isListening = true
  })
  await cluster.sim.runUntil(() => isListening)
  // The other controller's connection to the old process has to end first.
  await cluster.sim.runFor(10)
  return seen
}

test("a hung NameNode is not killed if the other controller is Hadoop's, which confirms nothing", async () => {
  expect(await isKilledWhenHung(await startBesideHadoop())).toBe(false)
})

test.each([
  ['nothing is seen to be wrong', () => {}, []],
  ['its NameNode is in safe mode', () => HINDRANCES.safeMode(cluster, 'nn2'), ['nn1']],
  ['the name of a JournalNode is lost', () => HINDRANCES.journalNameLost(cluster, 'nn1'), ['nn1']],
])(
  "whether a stopped controller hands over if the other controller is Hadoop's and %s",
  async (_, hinder, stillActive) => {
    await startBesideHadoop()
    await hinder()
    const { process } = cluster.controllers.get('nn1')
    cluster.stopController('nn1', 'handOver')
    await cluster.sim.runUntil(() => !process.alive)
    expect(cluster.activeNameNodes()).toEqual(stillActive)
  },
)

/** Serves the beans of a NameNode that hears `counts[id]` DataNodes. Returns the process. */
function serveBeans(id, counts, more = {}) {
  const answer = async () => {
    const nodes = Array.from({ length: counts[id] }, (_, at) => [`dn${at}`, { lastContact: 1 }])
    const LiveNodes = JSON.stringify(Object.fromEntries(nodes))
    const beans = [{ Safemode: '', NumLiveDataNodes: counts[id], LiveNodes, ...more }]
    return { status: 200, headers: {}, body: new TextEncoder().encode(JSON.stringify({ beans })) }
  }
  return cluster.sim
    .host(id)
    .spawn('web', ({ network }) => simHttp(network)({ host: '0.0.0.0', port: 9870 }, answer))
}

test('a lack of DataNodes stays an obstacle while the active NameNode hangs, and ends with the repair', async () => {
  await start()
  const counts = { nn1: 3, nn2: 1 }
  const [web] = cluster.nodes.map(id => serveBeans(id, counts))
  await cluster.sim.runFor(11_000)
  expect(await kindsOf()).toEqual(['fewDataNodes'])
  counts.nn2 = 3
  expect(await kindsOf()).toEqual([])
  counts.nn2 = 1
  web.pause()
  await cluster.sim.runFor(25_000)
  expect(await kindsOf()).toEqual(['fewDataNodes'])
})

test('an active NameNode that no DataNode reaches hands over without being fenced', async () => {
  const seen = await start(undefined, { entries: [['baton.zkfc.handover.after.ms', '4000']] })
  serveBeans('nn1', { nn1: 1 }, { LiveNodes: '{"dn0":{"lastContact":100}}', DeadNodes: '{}' })
  serveBeans('nn2', { nn2: 1 })
  seen.length = 0
  await cluster.sim.runUntil(() => cluster.activeNameNodes().includes('nn2'), { limitMs: 10_000 })
  expect(seen).not.toContain('fenceStarted')
})

test('a controller whose NameNode is kept in safe mode pauses failover at its stop, until it is back', async () => {
  const events = []
  await start(undefined, {
    onEvent: ({ namenodeId, kind }) => events.push(`${namenodeId} ${kind}`),
  })
  cluster.runningNameNodes.get('nn1').setSafeMode(true)
  serveBeans('nn1', { nn1: 1 }, { Safemode: 'Safe mode is ON. It was turned on manually.' })
  await cluster.sim.runFor(100)
  const slot = cluster.controllers.get('nn1')
  slot.supervised = false
  cluster.stopController('nn1', 'handOver')
  await cluster.sim.runFor(10_000)
  expect([slot.process, cluster.activeNameNodes()]).toEqual([undefined, ['nn1']])
  expect(events).toEqual(expect.arrayContaining(['nn1 paused', 'nn2 paused']))
  slot.start()
  await cluster.sim.runUntil(() => events.includes('nn2 resumed'), { limitMs: 15_000 })
  expect(cluster.activeNameNodes()).toEqual(['nn1'])
})
