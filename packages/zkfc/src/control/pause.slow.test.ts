import { expect, test } from 'vitest'
import { ask } from '../../test/support/ask.ts'
import { World } from '../../test/support/world.ts'
import { describeEvent } from '../core/events.ts'
import { describeChange } from '../reports/describe-change.ts'
import { roleChanges } from '../reports/role-changes.ts'

const MINUTE_MS = 60_000
const at = id => ({ host: id, port: 8019 })

const wallTime = ({ sim }) => sim.wallTimeAtStartMs + Math.floor(sim.now)

async function started() {
  const world = new World()
  await world.startAll('nn1')
  await world.sim.runFor(2000)
  world.events.length = 0
  const tell = (id, run, user = 'hdfs') => ask(world.sim, control => run(control, at(id)), user)
  const tellAll = async (ids, run, user) => {
    const answers = []
    for (const id of ids) answers.push(await tell(id, run, user))
    return answers
  }
  const pause = (ids, minutes, user) => {
    const untilMs = wallTime(world) + minutes * MINUTE_MS
    return tellAll(ids, (c, to) => c.pause(to, { reason: 'new disks', untilMs }), user)
  }
  const resume = ids => tellAll(ids, (c, to) => c.resume(to))
  const stop = id => world.controllers.get(id).process.kill()
  /** Returns the transitions that were requested and the NameNodes that were fenced. */
  const moves = () => [
    ...world.events.filter(e => /^(standby|activation|fencing|gracefulFence)Started/.test(e.kind)),
    ...world.fenced,
  ]
  return { world, tell, pause, resume, stop, moves }
}

test('an active NameNode that dies while automatic failover is paused is replaced only after the pause ends', async () => {
  const { world, tell, pause, resume, moves } = await started()
  const [first] = await pause(['nn1', 'nn2'], 60)
  expect(first.value.pauses).toEqual([
    expect.objectContaining({ reason: 'new disks', owner: expect.stringMatching(/^hdfs at /) }),
  ])
  world.nameNodes.get('nn1').process.kill()
  await world.sim.runFor(MINUTE_MS)
  expect(moves()).toEqual([])
  const refused = await tell('nn2', (c, to) => c.retry(to))
  expect(refused.error.message).toMatch(/paused until .* by hdfs at .*: "new disks"/)
  await resume(['nn1', 'nn2'])
  await world.sim.runUntil(() => world.isActive('nn2'))
})

test('the active NameNode stays active if all controllers restart while automatic failover is paused and the pause then expires', async () => {
  const { world, pause, stop, moves } = await started()
  await pause(['nn1', 'nn2'], 2)
  for (const id of ['nn1', 'nn2']) stop(id)
  await world.sim.runFor(MINUTE_MS)
  // Start the standby's controller first. It finds the election lock free, but must not take it
  // while automatic failover is paused.
  world.startController('nn2')
  await world.sim.runFor(10_000)
  world.startController('nn1')
  await world.sim.runFor(10_000)
  expect(world.status('nn1').role).toBe('active')
  await world.sim.runUntil(() => world.isActive('nn1') && world.isStandby('nn2'))
  expect(moves().filter(({ namenodeId }) => namenodeId !== 'nn2')).toEqual([])
})

test('a controller that was down when automatic failover was paused learns of the pause from ZooKeeper', async () => {
  const { world, pause, stop, moves } = await started()
  stop('nn2')
  await pause(['nn1'], 60)
  await world.sim.runFor(5000)
  stop('nn1')
  await world.sim.runFor(20_000)
  world.startController('nn2')
  await world.sim.runFor(MINUTE_MS)
  expect(moves()).toEqual([])
})

test('a pause of automatic failover that is requested while ZooKeeper is down still applies when ZooKeeper is back', async () => {
  const { world, pause, moves } = await started()
  for (const id of ['nn1', 'nn2']) world.sim.network.cut(id, 'zk')
  await world.sim.runFor(MINUTE_MS)
  await pause(['nn1', 'nn2'], 60)
  world.nameNodes.get('nn1').process.kill()
  world.sim.network.healAll()
  await world.sim.runFor(MINUTE_MS)
  expect(moves()).toEqual([])
})

test('only an administrator may pause automatic failover, and must give a reason and an end time', async () => {
  const { world, tell, pause } = await started()
  const [refused] = await pause(['nn1'], 60, 'guest')
  expect(refused.error.message).toMatch(/^Disallowed RPC access from guest/)
  for (const [request, message] of [
    [{ untilMs: wallTime(world) + 1000 }, 'a pause needs a reason'],
    [{ reason: 'x' }, 'a pause needs an end time'],
    [{ reason: 'x', untilMs: wallTime(world) - 1 }, /in the past/],
    [{ reason: 'x', untilMs: wallTime(world) + 8 * 24 * 60 * MINUTE_MS }, /7 days/],
  ]) {
    const { error } = await tell('nn1', (c, to) => c.pause(to, request))
    expect(error.message).toMatch(message)
  }
  const { error } = await tell('nn1', (c, to) => c.resume(to, { namenodeId: 'nn7' }))
  expect(error.message).toBe('unknown NameNode id; the ids of this nameservice are nn1, nn2')
})

/** Pauses nn1 as its stopping controller does, stops that controller, and lets its lock expire. */
async function stoppedInSafeMode() {
  const world = new World()
  await world.startAll('nn1')
  world.nameNodes.get('nn1').node.setSafeMode(true)
  const untilMs = wallTime(world) + 60 * MINUTE_MS
  const request = { namenodeId: 'nn1', reason: 'blocks are at risk', cause: 'safeMode', untilMs }
  for (const id of ['nn1', 'nn2']) await ask(world.sim, c => c.pause(at(id), request), 'hdfs')
  void world.zkfc('nn1').stop('keep')
  await world.sim.runFor(30_000)
  return world
}

test('a controller that stops during a pause does not log that another controller will take over', async () => {
  const world = await stoppedInSafeMode()
  const find = wanted => world.events.find(({ kind }) => kind === wanted)
  expect(describeEvent(find('paused'))).toMatch(/ends by itself when the controller of nn1 runs/)
  expect(describeEvent(find('controllerStopping'))).not.toMatch(/must be back|takes over/)
})

test('the history reports no takeover if another controller only held the lock during a pause', async () => {
  const world = await stoppedInSafeMode()
  const last = () => describeChange(roleChanges(world.events).at(-1))
  const why =
    'the controller of nn1 was away, and the controller of nn2 took the lock but did not make nn2 active'
  expect(last()).toBe(`nobody took over from nn1: ${why}`)
  world.startController('nn1')
  await world.sim.runUntil(() => world.kinds('nn1').includes('resumed'))
  expect(last()).toBe(`nn1 is still active: ${why}`)
})
