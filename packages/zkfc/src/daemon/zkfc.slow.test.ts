import { ZooKeeper } from '@baton/client'
import { encodeActiveNodeInfo, HAServiceProtocol, IpcClient, ZKFCProtocol } from '@baton/hadoop'
import { AssertionFailure } from '@baton/runtime'
import { describe, expect, test, vi } from 'vitest'
import { ZkFailoverController } from '../core/controller/zk-failover-controller.ts'
import type { ProcessIdentity } from '../core/name-node/process-identity.ts'
import { CRUMB_NAME, LOCK_NAME } from '../zookeeper/election-znodes.ts'
import { World } from '../../test/support/world.ts'
import type { NodeId } from '../../test/support/world.ts'

const STATE_TRANSITIONS = new Set(['standbyStarted', 'activationStarted'])

async function started(options: ConstructorParameters<typeof World>[0] = {}): Promise<World> {
  const world = new World(options)
  await world.startAll('nn1')
  world.events.length = 0
  return world
}

/** Calls a controller from a separate simulated host, as haadmin would. */
async function ask(
  world: World,
  to: NodeId,
  call: 'gracefulFailover' | 'cede',
  user = 'hdfs',
): Promise<string> {
  let answer: string | undefined
  world.sim.host('admin').spawn('haadmin', async runtime => {
    const ipc = new IpcClient(runtime, { user, callerContext: 'CLI' })
    const address = { host: to, port: 8019 }
    const options = { rpcTimeoutMs: 90_000 }
    const done =
      call === 'cede'
        ? ipc.call(address, ZKFCProtocol.cedeActive, { millisToCede: 5000 }, options)
        : ipc.call(address, ZKFCProtocol.gracefulFailover, {}, options)
    answer = await done.then(
      () => 'ok',
      (error: Error) => error.message,
    )
    ipc.close()
  })
  await world.sim.runUntil(() => answer !== undefined)
  return answer ?? ''
}

async function lookUp(world: World, host: string): Promise<readonly string[]> {
  let found: readonly string[] | undefined
  world.sim.host('admin').spawn('lookup', async ({ network }) => {
    found = await network.resolve(host)
  })
  await world.sim.runUntil(() => found !== undefined)
  return found ?? []
}

async function atZooKeeper(world: World, run: (client: ZooKeeper) => Promise<void>): Promise<void> {
  let isDone = false
  world.sim.host('admin').spawn('zkcli', async runtime => {
    const client = new ZooKeeper({ runtime, connectString: 'zk:2181', sessionTimeoutMs: 5000 })
    await run(client)
    await client.close()
    isDone = true
  })
  await world.sim.runUntil(() => isDone)
}

async function stateOf(world: World, id: NodeId): Promise<string> {
  let state: string | undefined
  world.sim.host('admin').spawn('getServiceState', async runtime => {
    const ipc = new IpcClient(runtime, { user: 'hdfs' })
    const method = HAServiceProtocol.getServiceStatus
    const found = await ipc.call({ host: id, port: 8020 }, method, {}, { rpcTimeoutMs: 5000 })
    state = found.state
    ipc.close()
  })
  await world.sim.runUntil(() => state !== undefined)
  return state ?? ''
}

function transitions(world: World): readonly string[] {
  return world.events
    .filter(event => STATE_TRANSITIONS.has(event.kind))
    .map(event => `${event.namenodeId} ${event.kind}`)
}

test('a killed NameNode is replaced at once, after fencing', async () => {
  const world = await started()
  const before = world.sim.now
  world.nameNodes.get('nn1')?.process.kill()
  await world.sim.runUntil(() => world.isActive('nn2'))
  expect(world.sim.now - before).toBeLessThan(300)
  expect(world.fenced).toEqual(['nn1'])
})

test('a silent NameNode is replaced only after the health timeout', async () => {
  const world = await started()
  const before = world.sim.now
  world.nameNodes.get('nn1')?.process.pause()
  await world.sim.runUntil(() => world.isActive('nn2'))
  expect(world.sim.now - before).toBeGreaterThan(45_000)
  expect(world.sim.now - before).toBeLessThan(51_500)
  expect(world.fenced).toEqual(['nn1'])
})

test("if the active NameNode's controller is killed, another NameNode takes over and the old one becomes standby", async () => {
  const world = await started()
  world.controllers.get('nn1')?.process.kill()
  await world.sim.runUntil(() => world.isActive('nn2'))
  expect(world.fenced).toEqual([])
  expect(await stateOf(world, 'nn1')).toBe('standby')
})

test('if a controller is killed and restarted at once, its NameNode stays active and gets no state transition', async () => {
  const world = await started()
  world.controllers.get('nn1')?.process.kill()
  await world.sim.runFor(500)
  world.startController('nn1')
  await world.sim.runFor(30_000)
  expect(transitions(world)).toEqual([])
  expect(world.isActive('nn1')).toBe(true)
  expect(world.kinds('nn1')).toContain('sessionReattach')
  expect(await stateOf(world, 'nn1')).toBe('active')
})

test('a controller that restarts without its state file waits for its old lock to expire and leaves its NameNode active', async () => {
  const world = await started()
  world.controllers.get('nn1')?.process.kill()
  await world.sim.runFor(500)
  world.sim.host('nn1').disk.wipe()
  world.startController('nn1')
  await world.sim.runUntil(() => world.status('nn1')?.role === 'waiting')
  expect(transitions(world)).toEqual([])
  await world.sim.runUntil(() => world.isActive('nn1') || world.isActive('nn2'))
  const kinds = world.events.map(event => `${event.namenodeId} ${event.kind}`)
  const demoted = kinds.indexOf('nn1 standbyStarted')
  if (demoted >= 0) expect(kinds.indexOf('nn2 lockAcquired')).toBeLessThan(demoted)
})

test('a controller recognizes a lock and breadcrumb as its own even if they spell its host name differently', async () => {
  const world = await started()
  const [ip = ''] = await lookUp(world, 'nn1')
  const ours = { nameserviceId: 'mycluster', namenodeId: 'nn1', port: 8020, zkfcPort: 8019 }
  const data = encodeActiveNodeInfo({ ...ours, hostname: ip })
  await atZooKeeper(world, async client => {
    for (const name of [LOCK_NAME, CRUMB_NAME]) {
      await client.setData(`/hadoop-ha/mycluster/${name}`, data)
    }
  })
  // Simulate that Hadoop's controller wrote these znodes and was killed, and that Baton's
  // controller starts in its place.
  world.controllers.get('nn1')?.process.kill()
  world.controllers.get('nn2')?.process.kill()
  world.sim.host('nn1').disk.wipe()
  world.startController('nn1')
  await world.sim.runUntil(() => world.status('nn1')?.role === 'waiting')
  await world.sim.runUntil(() => world.isActive('nn1'))
  expect(transitions(world)).toEqual([])
  expect(world.kinds('nn1')).not.toContain('gracefulFenceStarted')
})

test('a controller that gets SIGTERM leaves its NameNode active and keeps the lock for its restart', async () => {
  const world = await started()
  void world.zkfc('nn1').stop('keep')
  await world.sim.runUntil(() => world.controllers.get('nn1')?.process.alive === false)
  const stopping = world.events.find(event => event.kind === 'controllerStopping')
  expect(stopping).toMatchObject({ mode: 'keep', returnByWallTime: expect.any(Number) as number })
  world.startController('nn1')
  await world.sim.runFor(20_000)
  expect(world.isActive('nn1')).toBe(true)
  expect(transitions(world)).toEqual([])
})

test('a failed assertion crashes the controller, and its NameNode stays active through the restart', async () => {
  const world = await started({ mayCrash: true })
  const { process } = world.controllers.get('nn1')
  const { step } = ZkFailoverController.prototype
  let stepsAfterFailure = -1
  const spy = vi.spyOn(ZkFailoverController.prototype, 'step')
  spy.mockImplementation(function (input, now) {
    if (!this.election.isActive) return step.call(this, input, now)
    stepsAfterFailure += 1
    throw new AssertionFailure('a rule was broken')
  })
  try {
    await world.sim.runUntil(() => !process.alive)
  } finally {
    spy.mockRestore()
  }
  expect(process.exited).toMatchObject({ kind: 'crash', code: 1 })
  expect(stepsAfterFailure).toBe(0)
  world.startController('nn1')
  await world.sim.runUntil(() => world.isActive('nn1'))
  expect(transitions(world)).toEqual([])
})

test('a controller that stops in handOver mode sends its NameNode to standby and deletes the breadcrumb, so no fencing is needed', async () => {
  const world = await started()
  const before = world.sim.now
  void world.zkfc('nn1').stop('handOver')
  await world.sim.runUntil(() => world.isActive('nn2'))
  expect(world.sim.now - before).toBeLessThan(400)
  expect(world.kinds('nn1')).toEqual([
    'controllerStopping',
    'standbyStarted',
    'standbyEnded',
    'electionLeft',
    'breadcrumbDeleted',
    'sessionChanged',
    'controllerStopped',
  ])
  expect(world.kinds('nn2')).not.toContain('gracefulFenceStarted')
})

test('stopping the last controller leaves its NameNode active', async () => {
  const world = await started()
  for (const id of ['nn2', 'nn1'] as const) {
    void world.zkfc(id).stop('handOver')
    await world.sim.runUntil(() => world.controllers.get(id)?.process.alive === false)
  }
  expect(transitions(world)).toEqual([])
  expect(await stateOf(world, 'nn1')).toBe('active')
  // The breadcrumb is still there, so the next controller asks nn1 to step down first.
  world.startController('nn2')
  await world.sim.runUntil(() => world.isActive('nn2'))
  expect(await stateOf(world, 'nn1')).toBe('standby')
  expect(world.fenced).toEqual([])
})

test('a standby controller that stops closes its session', async () => {
  const world = await started()
  void world.zkfc('nn2').stop('keep')
  await world.sim.runUntil(() => world.controllers.get('nn2')?.process.alive === false)
  expect(world.kinds('nn2')).not.toContain('standbyStarted')
  expect(world.isActive('nn1')).toBe(true)
})

test('gracefulFailover makes the target NameNode active, and returns only after that', async () => {
  const world = await started({ nodes: ['nn1', 'nn2', 'nn3'] })
  expect(await ask(world, 'nn2', 'gracefulFailover')).toBe('ok')
  expect(await stateOf(world, 'nn2')).toBe('active')
  expect(await stateOf(world, 'nn1')).toBe('standby')
  expect(world.fenced).toEqual([])
  await world.sim.runFor(2000)
  expect(world.status('nn1')?.role).toBe('standby')
  expect(await ask(world, 'nn2', 'gracefulFailover')).toBe('ok')
})

test('a dead third controller does not prevent a graceful failover', async () => {
  const world = await started({ nodes: ['nn1', 'nn2', 'nn3'] })
  world.controllers.get('nn3')?.process.kill()
  expect(await ask(world, 'nn2', 'gracefulFailover')).toBe('ok')
  expect(world.isActive('nn2')).toBe(true)
})

test('a user who is not an administrator may call neither cedeActive nor gracefulFailover', async () => {
  const world = await started()
  const why = 'Disallowed RPC access from nobody (auth:SIMPLE) at '
  expect(await ask(world, 'nn2', 'gracefulFailover', 'nobody')).toContain(why)
  expect(await ask(world, 'nn1', 'cede', 'nobody')).toContain(why)
  expect(world.isActive('nn1')).toBe(true)
})

test('after cedeActive, a controller makes its NameNode active again only when the requested period has passed', async () => {
  const world = await started()
  world.controllers.get('nn2')?.process.kill()
  await world.sim.runFor(12_000)
  const before = world.sim.now
  expect(await ask(world, 'nn1', 'cede')).toBe('ok')
  expect(await stateOf(world, 'nn1')).toBe('standby')
  await world.sim.runUntil(() => world.isActive('nn1'))
  expect(world.sim.now - before).toBeGreaterThanOrEqual(5000)
})

describe('when the process of the NameNode exits', () => {
  const identity: ProcessIdentity = {
    pid: 4711,
    startTicks: '1',
    bootId: 'boot-1',
    pidNamespace: 'p',
    networkNamespace: 'n',
    ports: [8020],
  }

  async function withEvidence(
    verdicts: readonly ('gone' | 'alive' | 'unknown')[],
    options: ConstructorParameters<typeof World>[0] = {},
  ): Promise<World> {
    const world = new World(options)
    const left = [...verdicts]
    world.localProcesses = {
      listener: () => Promise.resolve(identity),
      inspect: () => Promise.resolve({ identity }),
      gone: () => Promise.resolve(left.shift() ?? 'unknown'),
      bootId: () => Promise.resolve('boot-1'),
    }
    await world.startAll('nn1')
    await world.sim.runFor(2500)
    world.nameNodes.get('nn1')?.process.kill()
    await world.sim.runUntil(() => world.isActive('nn2'))
    return world
  }

  test('a controller that proves that its NameNode has exited deletes the breadcrumb before it releases the lock, so no fencing runs', async () => {
    const world = await withEvidence(['alive', 'alive', 'gone'])
    expect(world.fenced).toEqual([])
    const deleted = world.events.find(event => event.kind === 'breadcrumbDeleted')
    expect(deleted).toMatchObject({ proof: 'processGone', namenodeId: 'nn1' })
  })

  test('with baton.zkfc.fence-dead-process, the NameNode is fenced even though its process is gone', async () => {
    const entries = [['baton.zkfc.fence-dead-process', 'true']] as const
    expect((await withEvidence(['gone'], { entries })).fenced).toEqual(['nn1'])
  })

  test('the controller keeps the breadcrumb if it cannot determine whether the NameNode process has exited', async () => {
    const world = await withEvidence(['unknown'])
    expect(world.fenced).toEqual(['nn1'])
  })

  test('the breadcrumb is kept if the process still exists when the time limit for the check expires', async () => {
    const world = await withEvidence(new Array<'alive'>(50).fill('alive'))
    expect(world.fenced).toEqual(['nn1'])
  })
})

test('failed fencing is retried with growing delays', async () => {
  const world = await started({ onFence: () => 1 })
  world.nameNodes.get('nn1')?.process.kill()
  await world.sim.runFor(120_000)
  expect(world.isActive('nn2')).toBe(false)
  expect(world.fenced.length).toBeGreaterThan(3)
  expect(world.fenced.length).toBeLessThan(14)
})

test('a controller cut off from ZooKeeper leaves its NameNode active', async () => {
  const world = await started()
  world.sim.network.cut('nn1', 'zk')
  await world.sim.runUntil(() => world.isActive('nn2'))
  expect(await stateOf(world, 'nn1')).toBe('standby')
  world.sim.network.healAll()
  await world.sim.runUntil(() => world.status('nn1')?.role === 'standby')
})

test('a second controller for the same NameNode refuses to start', async () => {
  const world = await started()
  world.sim.host('nn1').spawn('second', async runtime => {
    const { Zkfc } = await import('./zkfc.ts')
    const zkfc = new Zkfc({
      runtime,
      conf: world.conf('nn1'),
      identity: { nameserviceId: 'mycluster', namenodeId: 'nn1' },
      localProcesses: world.localProcesses,
      stateDirectory: '/state',
      user: 'hdfs',
    })
    await expect(zkfc.start()).rejects.toThrow('another controller is running')
  })
  await world.sim.runFor(1000)
  expect(world.isActive('nn1')).toBe(true)
})

test('without shared edits the controller warns once that a dead NameNode is always fenced', async () => {
  const world = new World({ entries: [['dfs.namenode.shared.edits.dir', '']] })
  const said: string[] = []
  world.sim.onLog = ({ message }) => void said.push(message)
  await world.startAll('nn1')
  const warnings = said.filter(text => text.startsWith('dfs.namenode.shared.edits.dir is not set'))
  expect(warnings).toHaveLength(world.nodes.length)
})

test("the controller notices a jump of the wall clock, as after a suspend of the host, and does not change its NameNode's state", async () => {
  const world = await started()
  const steps = vi.spyOn(ZkFailoverController.prototype, 'step')
  /** The offset between the wall clock and the monotonic clock of each controller. */
  const ahead = async () => {
    await world.sim.runFor(2000)
    const { calls, contexts } = steps.mock
    return new Map(calls.map(([{ wallMs }, now], at) => [contexts[at], wallMs - now]))
  }
  try {
    const before = await ahead()
    for (const id of ['nn1', 'nn2']) world.sim.host(id).stepWallClock(60_000)
    const after = await ahead()
    expect(after.size).toBe(2)
    for (const [core, aheadMs] of after) {
      // Allow a small difference, because the wall clock is rounded to whole milliseconds.
      expect(Math.abs(aheadMs - before.get(core) - 60_000)).toBeLessThan(2)
    }
  } finally {
    steps.mockRestore()
  }
  expect(transitions(world)).toEqual([])
})

test('with baton.zkfc.unattended, the controller waits for ZooKeeper and creates the parent znode', async () => {
  const world = new World({ entries: [['baton.zkfc.unattended', 'true']] })
  const paths: string[] = []
  world.startController('nn1')
  await world.sim.runFor(60_000)
  await world.startServer()
  await world.sim.runUntil(() => world.status('nn1')?.session === 'connected')
  await atZooKeeper(world, async client => {
    paths.push(...(await client.getChildren('/hadoop-ha')).children)
  })
  expect(paths).toEqual(['mycluster'])
})
