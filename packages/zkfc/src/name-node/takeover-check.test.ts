import { IpcServer, ZKFCProtocol } from '@baton/hadoop'
import { afterEach, expect, test } from 'vitest'
import {
  HINDRANCES,
  TakeoverCluster,
} from '../../../../test/simulation/controllers/takeover-cluster.ts'
import { simHttp } from '../../../../test/simulation/journal/sim-http.ts'

let cluster
afterEach(() => cluster.dispose())

/** Starts a cluster with nn1 active, in which nn2 is the only standby that runs. */
async function start(nodes = ['nn1', 'nn2']) {
  const seen = []
  cluster = new TakeoverCluster({ seed: 1, nodes, first: 'nn1', count: what => seen.push(what) })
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

test('a name whose lookup does not end is an obstacle at the first question', async () => {
  await start()
  cluster.lostNames.set('nn2', 'j3')
  cluster.lookupMs = 60_000
  await cluster.sim.runFor(17_000)
  expect(await kindsOf()).toEqual(['journalNodeName'])
})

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
  cluster.sim.host('nn2').spawn('java', async runtime => {
    const server = new IpcServer(runtime, { address: { host: '0.0.0.0', port: 8019 } })
    server.register(ZKFCProtocol.name, {})
    await server.listen()
  })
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
function serveBeans(id, counts) {
  const answer = async () => {
    const nodes = Array.from({ length: counts[id] }, (_, at) => [`dn${at}`, { lastContact: 1 }])
    const LiveNodes = JSON.stringify(Object.fromEntries(nodes))
    const beans = [{ Safemode: '', NumLiveDataNodes: counts[id], LiveNodes }]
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
