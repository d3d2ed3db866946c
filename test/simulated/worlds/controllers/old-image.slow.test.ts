import { HAServiceProtocol } from '@baton/hadoop'
import { afterEach, expect, test } from 'vitest'
import { RPC_PORT, ZKFC_PORT } from './cluster-conf.ts'
import { TakeoverCluster } from './takeover-cluster.ts'
import { pausedInTree } from './tree-spy.ts'

/* The pause for blocks from the future, with each assumption of the controller's README made false. */

const DAY_MS = 24 * 3_600_000
let cluster
afterEach(() => cluster.dispose())

/** Starts a cluster whose active nn1 is in its startup safe mode. Nothing restarts by itself. */
async function start(nodes = ['nn1', 'nn2']) {
  const options = { seed: 'old image', nodes, first: 'nn1', hasJvms: true, isQuiet: true }
  cluster = new TakeoverCluster(options)
  await cluster.start()
  for (const slot of cluster.slots) slot.supervised = false
  cluster.oldImage.start('nn1')
  await cluster.sim.runFor(11_000)
  expect(pausedInTree()).toEqual([])
}

async function startProtecting(nodes) {
  await start(nodes)
  cluster.oldImage.report('nn1')
  await until(() => pausedInTree().includes('nn1'), 1500)
  await cluster.sim.runFor(1000)
}

const until = (holds, limitMs) => cluster.sim.runUntil(holds, { limitMs })
const untilActive = (id, limitMs) => until(() => cluster.activeNameNodes().includes(id), limitMs)
const untilResumed = limitMs => until(() => pausedInTree().length === 0, limitMs)
const kill = (slots, id) => cluster[slots].get(id).process.kill()

function tell(act, ids = cluster.nodes) {
  return cluster.asOperator((control, { clock }) =>
    Promise.all(ids.map(host => act(control, { host, port: ZKFC_PORT }, clock.wallTime()))),
  )
}

async function pausesOf(id) {
  const [answer] = await tell((control, to) => control.getControllerStatus(to), [id])
  return answer.value.pauses
}

const pauseNn1 = forMs =>
  tell((control, to, nowMs) =>
    control.pause(to, { namenodeId: 'nn1', reason: 'disks', untilMs: Math.floor(nowMs + forMs) }),
  )

/** The operator accepts the loss of the blocks, as with `baton resume --force`. */
function resumeByForce(ids) {
  cluster.observe({ kind: 'newerBlocksGone' })
  return tell((control, to) => control.resume(to), ids)
}

async function expectNoActive(forMs = 25_000) {
  await cluster.sim.runFor(forMs)
  expect(cluster.activeNameNodes()).toEqual([])
}

test.each([
  ['it dies', () => kill('nameNodes', 'nn1')],
  ['its host loses power', () => cluster.sim.host('nn1').crash()],
  ['it restarts with its controller', () => cluster.crashHost(cluster.sim.host('nn1'), 2000)],
])('nobody takes over from a NameNode that protects newer blocks if %s', async (_, fail) => {
  await startProtecting(['nn1', 'nn2', 'nn3'])
  fail()
  await expectNoActive()
  await resumeByForce(['nn2', 'nn3'])
  await until(() => cluster.activeNameNodes().length === 1, 15_000)
})

test('the pause ends a second after the protection, also after a restart of its controller', async () => {
  await startProtecting()
  kill('controllers', 'nn1')
  cluster.controllers.get('nn1').start()
  await cluster.sim.runFor(17_000)
  expect(pausedInTree()).toEqual(['nn1'])
  cluster.oldImage.end()
  await untilResumed(1200)
  kill('nameNodes', 'nn1')
  await untilActive('nn2', 5000)
})

test('the pause goes on while no NameNode is active, even if the standbys count no reports', async () => {
  await startProtecting()
  kill('nameNodes', 'nn1')
  cluster.oldImage.end()
  cluster.nameNodes.get('nn1').start()
  await expectNoActive(40_000)
})

test('the pause ends if an operator activates a standby by hand after the loss of the host', async () => {
  await startProtecting()
  cluster.sim.host('nn1').crash()
  await expectNoActive()
  cluster.oldImage.end()
  cluster.ask('by hand', async ipc => {
    const [address, request] = [{ host: 'nn2', port: RPC_PORT }, { source: 'userForced' }]
    const limits = { rpcTimeoutMs: 5000, connectTimeoutMs: 1000 }
    await ipc.call(address, HAServiceProtocol.transitionToActive, request, limits)
    cluster.observe({ kind: 'movedByHand', from: 'nn1', to: 'nn2' })
  })
  await untilResumed(20_000)
  await until(() => cluster.activeControllers().includes('nn2'), 20_000)
  expect(cluster.activeNameNodes()).toEqual(['nn2'])
})

test('a manual safe mode pauses nothing, unless it hides newer blocks', async () => {
  await start()
  cluster.oldImage.isHidden = true
  await cluster.sim.runFor(12_000)
  expect(pausedInTree()).toEqual([])
  cluster.oldImage.report('nn1')
  await until(() => pausedInTree().includes('nn1'), 6000)
})

test('an unreadable /jmx pauses nothing', async () => {
  await start()
  cluster.oldImage.closedIds.add('nn1')
  cluster.oldImage.hasNewerBlocks = true
  await cluster.sim.runFor(12_000)
  kill('nameNodes', 'nn1')
  await untilActive('nn2', 5000)
})

test('if /jmx becomes unreadable, the pause lasts as long as the safe mode', async () => {
  await startProtecting()
  cluster.oldImage.closedIds.add('nn1')
  await cluster.sim.runFor(20_000)
  expect(pausedInTree()).toEqual(['nn1'])
  cluster.oldImage.end()
  await untilResumed(6000)
})

test("a standby's controller sets the pause if the active NameNode's controller does not", async () => {
  await start()
  cluster.options.entries.push(['dfs.namenode.http-address.mycluster.nn1', 'nn1:1'])
  kill('controllers', 'nn1')
  cluster.controllers.get('nn1').start()
  cluster.oldImage.report('nn1')
  await until(() => pausedInTree().includes('nn1'), 12_000)
  expect(await pausesOf('nn2')).toMatchObject([{ owner: 'the controller of nn2' }])
  await resumeByForce()
  await cluster.sim.runFor(55_000)
  expect(pausedInTree()).toEqual([])
})

test('a pause that the others have missed ends when one of them has taken over', async () => {
  await start()
  cluster.sim.network.cut('nn1', 'zk')
  cluster.sim.network.cut('nn1', 'nn2')
  cluster.oldImage.report('nn1')
  await cluster.sim.runFor(1500)
  expect(await pausesOf('nn1')).toHaveLength(1)
  await untilActive('nn2', 15_000)
  // nn1 was fenced.
  cluster.nameNodes.get('nn1').start()
  cluster.sim.network.healAll()
  await cluster.sim.runFor(15_000)
  expect([await pausesOf('nn1'), await pausesOf('nn2')]).toEqual([[], []])
  expect(cluster.watchesLock('nn1')).toBe(true)
})

test("an operator's shorter pause, before or after, does not shorten the pause", async () => {
  await start()
  await pauseNn1(8000)
  cluster.oldImage.report('nn1')
  await cluster.sim.runFor(2000)
  cluster.sim.host('nn1').crash()
  await expectNoActive(15_000)
  await pauseNn1(1000)
  await expectNoActive(15_000)
})

test("the end of the protection leaves an operator's pause as it was", async () => {
  await startProtecting()
  await pauseNn1(DAY_MS)
  cluster.oldImage.end()
  await cluster.sim.runFor(12_000)
  for (const id of cluster.nodes) {
    const [{ reason, cause, sinceMs, untilMs }, ...others] = await pausesOf(id)
    expect([reason, cause, others]).toEqual(['disks', undefined, []])
    expect(untilMs - sinceMs).toBeLessThanOrEqual(DAY_MS)
  }
})

test('after a resume by force, the pause returns a minute later', async () => {
  await startProtecting()
  await resumeByForce()
  await cluster.sim.runFor(55_000)
  expect(pausedInTree()).toEqual([])
  await until(() => pausedInTree().includes('nn1'), 12_000)
})

test('a resume by force does not delay the pause for a protection that begins anew', async () => {
  await startProtecting()
  await resumeByForce()
  cluster.oldImage.end()
  await cluster.sim.runFor(6000)
  cluster.oldImage.start('nn1')
  cluster.oldImage.report('nn1')
  await until(() => pausedInTree().includes('nn1'), 15_000)
})

test('the pause outlasts its three days while any controller runs', async () => {
  await startProtecting()
  cluster.sim.host('nn1').crash()
  for (let day = 0; day < 4; day++) {
    cluster.sim.host('nn2').stepWallClock(1.5 * DAY_MS)
    await expectNoActive(15_000)
  }
})

test('the pause runs out on a host whose clock jumps by over three days', async () => {
  await startProtecting()
  cluster.sim.host('nn1').crash()
  cluster.observe({ kind: 'newerBlocksGone' })
  cluster.sim.host('nn2').stepWallClock(4 * DAY_MS)
  await untilActive('nn2', 20_000)
})

/** Stops the controller of nn1, whose NameNode is in safe mode. */
async function stopInSafeMode() {
  cluster.stopController('nn1', 'handOver')
  await until(() => cluster.controllers.get('nn1').process === undefined, 15_000)
  expect(await pausesOf('nn2')).toMatchObject([{ cause: 'safeMode' }])
}

async function startWithManualSafeMode() {
  await start()
  cluster.oldImage.isHidden = true
  await stopInSafeMode()
}

test('the pause of a stop lasts while its NameNode runs in safe mode, and ends with that safe mode', async () => {
  await startWithManualSafeMode()
  await cluster.sim.runFor(30_000)
  expect(cluster.activeNameNodes()).toEqual(['nn1'])
  cluster.oldImage.end()
  await untilActive('nn2', 5000)
})

test.each([
  ['ends', () => kill('nameNodes', 'nn1')],
  ['loses its host', () => cluster.sim.host('nn1').crash()],
])('the pause of a stop ends if its NameNode %s', async (_, end) => {
  await startWithManualSafeMode()
  end()
  await cluster.sim.runFor(10_000)
  expect(await pausesOf('nn2')).toEqual([])
})

test('after a stop in safe mode, a host starts without the other one, and fences nobody', async () => {
  await startWithManualSafeMode()
  cluster.sim.host('nn2').crash()
  kill('nameNodes', 'nn1')
  cluster.nameNodes.get('nn1').start()
  cluster.controllers.get('nn1').start()
  await cluster.sim.runFor(1000)
  await untilActive('nn1', 15_000)
})

test('the pause of a stop outlives a NameNode that had reported newer blocks', async () => {
  await start()
  cluster.oldImage.hasNewerBlocks = true
  await stopInSafeMode()
  kill('nameNodes', 'nn1')
  await expectNoActive()
})

test('the pause of a stop turns into the lasting one if its NameNode then finds newer blocks', async () => {
  await startWithManualSafeMode()
  cluster.oldImage.report('nn1')
  await until(() => pausedInTree().includes('nn1'), 3000)
})

test('a stop does not replace a pause for newer blocks that begins while it checks the standby', async () => {
  await start()
  cluster.oldImage.isCached = true
  cluster.stopController('nn1', 'handOver')
  await cluster.sim.runFor(3000)
  expect(pausedInTree()).toEqual([])
  cluster.oldImage.report('nn1')
  await until(() => cluster.controllers.get('nn1').process === undefined, 15_000)
  kill('nameNodes', 'nn1')
  await expectNoActive()
})

test('the pause of a stop ends if it arrives after another NameNode has taken over', async () => {
  await start()
  cluster.oldImage.end()
  cluster.stopController('nn1', 'handOver')
  await untilActive('nn2', 5000)
  await tell(
    (control, to, nowMs) => {
      const untilMs = Math.floor(nowMs + DAY_MS)
      return control.pause(to, { namenodeId: 'nn1', reason: 'stop', cause: 'safeMode', untilMs })
    },
    ['nn2'],
  )
  cluster.controllers.get('nn1').start()
  await cluster.sim.runFor(12_000)
  expect([await pausesOf('nn1'), await pausesOf('nn2')]).toEqual([[], []])
})
