import { IpcClient, IpcServer, ZKFCProtocol } from '@baton/hadoop'
import type { Runtime } from '@baton/runtime'
import { expect, test } from 'vitest'
import { World } from '../../test/support/world.ts'
import { ControlClient } from '../control/control-client.ts'
import { RemoteNodes } from './remote-nodes.ts'
import { resolveTargets } from '../daemon/start-checks.ts'

const CONTROLLER = { host: 'nn2', port: 8019 }

/** Runs `act` in a process of its own on the host of nn1. */
async function onNn1<T>(
  world: World,
  act: (ipc: IpcClient, runtime: Runtime) => Promise<T>,
): Promise<T | undefined> {
  const results: T[] = []
  world.sim.host('nn1').spawn('test', async runtime => {
    const ipc = new IpcClient(runtime, { user: 'hdfs' })
    results.push(await act(ipc, runtime))
    ipc.close()
  })
  await world.sim.runUntil(() => results.length > 0)
  return results[0]
}

function pause(world: World, subject: { namenodeId?: string }): Promise<unknown> {
  return onNn1(world, (ipc, { clock }) => {
    const request = { reason: 'test', untilMs: clock.wallTime() + 60_000, ...subject }
    return new ControlClient(ipc, { rpcTimeoutMs: 1000 }).pause(CONTROLLER, request)
  })
}

async function replaceByJavaController(world: World): Promise<void> {
  world.controllers.get('nn2')?.process.kill()
  let isListening = false
  world.sim.host('nn2').spawn('java', async runtime => {
    const server = new IpcServer(runtime, { address: { host: '0.0.0.0', port: 8019 } })
    server.register(ZKFCProtocol.name, {})
    await server.listen()
    isListening = true
  })
  await world.sim.runUntil(() => isListening)
}

const CASES: readonly (readonly [string, boolean, (world: World) => unknown, boolean?])[] = [
  ['the other NameNode and its controller both run', true, () => {}],
  ["the other controller is Hadoop's", true, replaceByJavaController],
  ['a third NameNode is paused', true, world => pause(world, { namenodeId: 'nn3' })],
  ['no DataNode reaches the other NameNode', false, () => {}, true],
  ['the other NameNode is dead', false, world => world.nameNodes.get('nn2')?.process.kill()],
  ['the other controller is dead', false, world => world.controllers.get('nn2')?.process.kill()],
  ['the other controller hangs', false, world => world.controllers.get('nn2')?.process.pause()],
  ['the nameservice is paused', false, world => pause(world, {})],
  ['the other NameNode is paused', false, world => pause(world, { namenodeId: 'nn2' })],
  [
    'the other controller is stopping',
    false,
    world => {
      // Cut nn2 off from ZooKeeper. Its controller then cannot finish stopping, because it waits
      // for ZooKeeper to confirm that its session is closed.
      world.sim.network.cut('nn2', 'zk')
      void world.zkfc('nn2').stop('handOver')
    },
  ],
  [
    'the other controller has lost ZooKeeper',
    false,
    world => {
      world.sim.network.cut('nn2', 'zk')
      return world.sim.runUntil(() => world.status('nn2')?.session !== 'connected')
    },
  ],
  [
    'the other controller has ceded',
    false,
    world =>
      onNn1(world, ipc =>
        ipc.call(CONTROLLER, ZKFCProtocol.cedeActive, { millisToCede: 5000 }, { rpcTimeoutMs: 0 }),
      ),
  ],
]

test.each(CASES)(
  'if %s, the check whether another NameNode can take over returns %s',
  async (_title, expected, prepare, isBlind = false) => {
    const world = new World({ nodes: ['nn1', 'nn2', 'nn3'] })
    await world.startAll('nn1')
    world.nameNodes.get('nn3')?.process.kill()
    await prepare(world)
    const isReady = await onNn1(world, async (ipc, runtime) => {
      const identity = { nameserviceId: 'mycluster', namenodeId: 'nn1' }
      const { others } = await resolveTargets(world.conf('nn1'), identity, runtime)
      return new RemoteNodes(
        ipc,
        others,
        2000,
        () => {},
        () => isBlind,
      ).isAnyReady()
    })
    expect(isReady).toBe(expected)
  },
)
