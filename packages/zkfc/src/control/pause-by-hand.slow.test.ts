import { HAServiceProtocol } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { ask } from '../../test/support/ask.ts'
import { World } from '../../test/support/world.ts'

const FORCED = { source: 'userForced' }
const LIMITS = { rpcTimeoutMs: 5000, connectTimeoutMs: 1000 }

/** Sends the RPC of `haadmin -transitionToStandby` or `-transitionToActive` with --forcemanual. */
function tellByHand(sim, host, call) {
  const send = (_, ipc) => ipc.call({ host, port: 8020 }, HAServiceProtocol[call], FORCED, LIMITS)
  return ask(sim, send, 'hdfs')
}

/** Starts a cluster in which nn1 is active, runs `before`, and then pauses the nameservice. */
async function paused(forMs = 3_600_000, options = {}, before = async () => {}) {
  const world = new World(options)
  await world.startAll('nn1')
  const { sim } = world
  await before(world)
  const at = id => ({ host: id, port: 8019 })
  const untilMs = sim.wallTimeAtStartMs + Math.floor(sim.now) + forMs
  for (const id of world.nodes) {
    await ask(sim, control => control.pause(at(id), { reason: 'disks', untilMs }), 'hdfs')
  }
  const tell = (id, call) => tellByHand(sim, id, call)
  const stop = id => world.controllers.get(id).process.kill()
  const resume = id => ask(sim, control => control.resume(at(id)), 'hdfs')
  return { world, tell, stop, resume }
}

/** Returns the NameNodes that were asked to step down or were fenced before `id` was activated. */
function madeSafeBefore(world, id) {
  const end = world.events.findLastIndex(
    event => event.kind === 'activationStarted' && event.namenodeId === id,
  )
  const safe = world.events.slice(0, end).filter(({ kind }) => kind === 'gracefulFenceEnded')
  return safe.filter(({ ok }) => ok).map(({ target }) => target.namenodeId)
}

/** Moves the active role from nn1 to nn2, as an operator would. */
async function moveByHand({ tell, world }) {
  await tell('nn1', 'transitionToStandby')
  await tell('nn2', 'transitionToActive')
  await world.sim.runFor(20_000)
}

test('a NameNode that an operator activated by hand is fenced in the next failover, even if the other controller was down during the manual change', async () => {
  const { world, stop, resume, ...rest } = await paused()
  stop('nn1')
  await moveByHand({ world, ...rest })
  stop('nn2')
  world.startController('nn1')
  await world.sim.runFor(20_000)
  await resume('nn1')
  await world.sim.runUntil(() => world.isActive('nn1'))
  expect(madeSafeBefore(world, 'nn1')).toEqual(['nn2'])
})

test('a NameNode that was activated by hand while its controller was down is fenced if it later hangs', async () => {
  const { world, stop, resume, ...rest } = await paused()
  stop('nn2')
  await moveByHand({ world, ...rest })
  world.sim.host('nn2').crash()
  await resume('nn1')
  await world.sim.runUntil(() => world.isActive('nn1'))
  expect(world.fenced).toEqual(['nn2'])
})

test('after a manual failover while no controller runs, the first controller to restart finds the active NameNode', async () => {
  const { world, stop, ...rest } = await paused(25_000)
  for (const id of ['nn1', 'nn2']) stop(id)
  await moveByHand({ world, ...rest })
  await world.sim.runFor(10_000)
  world.startController('nn1')
  await world.sim.runUntil(() => world.isActive('nn1'))
  expect(madeSafeBefore(world, 'nn1')).toEqual(['nn2'])
})

test('a report from before the end of a pause does not hide a NameNode that was activated by hand', async () => {
  const entries = [['ha.health-monitor.check-interval.ms', '30000']]
  const { world, tell, stop, resume } = await paused(3_600_000, { entries })
  const { sim } = world
  stop('nn2')
  sim.network.cut('nn1', 'zk')
  await sim.runFor(35_000)
  await tell('nn1', 'transitionToStandby')
  await tell('nn2', 'transitionToActive')
  await resume('nn1')
  const end = world.events.length
  sim.network.healAll()
  await sim.runUntil(() => world.events.slice(end).some(({ kind }) => kind === 'activationEnded'))
  expect(madeSafeBefore(world, 'nn1')).toEqual(['nn2'])
})

test('pausing automatic failover stops the retries of failed fencing, and the failover completes once the old active NameNode restarts as a standby', async () => {
  const world = new World({ onFence: () => 1 })
  await world.startAll('nn1')
  const { sim } = world
  sim.network.isolate('nn1')
  await sim.runUntil(() => world.fenced.length > 1)
  const untilMs = sim.wallTimeAtStartMs + Math.floor(sim.now) + 3_600_000
  await ask(sim, c => c.pause({ host: 'nn2', port: 8019 }, { reason: 'disks', untilMs }), 'hdfs')
  await sim.runFor(10_000)
  const fencedCount = world.fenced.length
  await sim.runFor(60_000)
  expect(world.isActive('nn2')).toBe(false)
  const { value } = await ask(sim, c => c.getControllerStatus({ host: 'nn2', port: 8019 }), 'hdfs')
  expect(value.why).toMatchObject({
    reason: expect.stringMatching(/Held back by a pause: nn1 may still be active/),
    advice: '`baton resume` ends the pause, and the failover continues with fencing',
  })
  // After its host is back, the restarted nn1 reports that it is not active.
  world.controllers.get('nn1').process.kill()
  world.nameNodes.get('nn1').process.kill()
  sim.network.healAll()
  world.startNameNode('nn1')
  await sim.runUntil(() => world.isActive('nn2'))
  expect(world.fenced).toHaveLength(fencedCount)
})

test('a NameNode that an operator activated by hand after fencing failed stays active when automatic failover is resumed', async () => {
  const dead = ({ sim }) => {
    sim.host('nn1').crash()
    return sim.runFor(20_000)
  }
  const options = { nodes: ['nn1', 'nn2', 'nn3'], onFence: () => 1 }
  const { world, tell, resume } = await paused(3_600_000, options, dead)
  await tell('nn2', 'transitionToActive')
  await world.sim.runFor(20_000)
  const nn2 = { host: 'nn2', port: 8019 }
  const meanwhile = await ask(world.sim, control => control.getControllerStatus(nn2), 'hdfs')
  expect(meanwhile.value.breadcrumb).toEqual({
    names: ['nn2', 'nn1'],
    readers: [{ namenodeId: 'nn1', isForeign: false, misses: [] }],
  })
  for (const id of ['nn2', 'nn3']) await resume(id)
  const end = world.events.length
  await world.sim.runFor(60_000)
  const { value } = await ask(world.sim, control => control.getControllerStatus(nn2), 'hdfs')
  expect(value).toMatchObject({ nameNode: { reported: 'active' }, lockHolder: 'nn2' })
  expect(world.events.slice(end).map(({ kind }) => kind)).not.toContain('standbyStarted')
  expect(world.fenced.at(-1)).toBe('nn1')
})

/** Pauses one NameNode at every controller. */
async function pauseOne(world, namenodeId, untilMs) {
  const pause = { namenodeId, reason: 'disks', untilMs }
  for (const host of world.nodes)
    await ask(world.sim, control => control.pause({ host, port: 8019 }, pause), 'hdfs')
}

/** Kills the controller of nn1, and starts it again after its session has expired. */
async function restartLate(world) {
  world.controllers.get('nn1').process.kill()
  await world.sim.runFor(25_000)
  world.startController('nn1')
  await world.sim.runFor(15_000)
}

/** Pauses only nn1, and restarts its controller after that of nn2 has left the lock to it. */
async function leftToPaused(options = {}) {
  const world = new World(options)
  await world.startAll('nn1')
  const { sim } = world
  const untilMs = sim.wallTimeAtStartMs + Math.floor(sim.now) + 120_000
  await pauseOne(world, 'nn1', untilMs)
  await restartLate(world)
  return {
    world,
    untilMs,
    tell: (id, call) => tellByHand(sim, id, call),
    runToEnd: offsetMs => sim.runFor(untilMs + offsetMs - sim.wallTimeAtStartMs - sim.now),
  }
}

const statesOf = world => world.nodes.map(id => world.nameNodes.get(id).node.state)

test.each([0, 500])(
  "a manual failover holds if the standby's controller has left the lock to the paused NameNode (after %i ms)",
  async delayMs => {
    const { world, tell } = await leftToPaused()
    await world.sim.runFor(delayMs)
    await moveByHand({ world, tell })
    expect(world.nodes.filter(id => world.isActive(id))).toEqual(['nn2'])
  },
)

test.each([
  ['was killed', world => world.controllers.get('nn1').process.kill()],
  ['is cut off from ZooKeeper', world => world.sim.network.cut('nn1', 'zk')],
])(
  "such a failover holds until the lock is free, if the paused NameNode's controller %s",
  async (_, fail) => {
    const { world, tell } = await leftToPaused()
    fail(world)
    await moveByHand({ world, tell })
    expect(statesOf(world)).toEqual(['standby', 'active'])
    expect(world.isActive('nn2')).toBe(true)
  },
)

test.each([
  ['is connected to', () => {}],
  ['has just lost', world => world.sim.network.cut('nn2', 'zk')],
])(
  'a NameNode that has not got the lock steps down when the pause ends, if its controller %s ZooKeeper',
  async (_, fail) => {
    const { world, tell, runToEnd } = await leftToPaused()
    const { sim } = world
    await runToEnd(-4000)
    fail(world)
    await tell('nn2', 'transitionToActive')
    await sim.runFor(5000)
    sim.network.healAll()
    await sim.runFor(30_000)
    expect(statesOf(world)).toEqual(['active', 'standby'])
  },
)

test('after the pause, an activation by hand is undone, also if the operator has taken one back during the pause', async () => {
  const { world, tell, runToEnd } = await leftToPaused()
  await tell('nn2', 'transitionToActive')
  await world.sim.runFor(3000)
  await tell('nn2', 'transitionToStandby')
  await world.sim.runFor(3000)
  await restartLate(world)
  await runToEnd(6000)
  await tell('nn2', 'transitionToActive')
  await world.sim.runFor(20_000)
  expect(statesOf(world)).toEqual(['active', 'standby'])
})

test('the pause of a third NameNode does not keep two others active', async () => {
  const { world, tell, untilMs, runToEnd } = await leftToPaused({ nodes: ['nn1', 'nn2', 'nn3'] })
  await pauseOne(world, 'nn3', untilMs + 3_600_000)
  await runToEnd(100)
  await tell('nn2', 'transitionToActive')
  await world.sim.runFor(20_000)
  expect(statesOf(world)).toEqual(['active', 'standby', 'standby'])
})
