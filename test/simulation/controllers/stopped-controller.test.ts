import { HAServiceProtocol } from '@baton/hadoop'
import { afterEach, expect, test } from 'vitest'
import { RPC_PORT } from './cluster-conf.ts'
import { Cluster } from './cluster.ts'

/* What becomes of the promise of a controller that hands the role over and is not started again. */

let cluster
afterEach(() => cluster.dispose())

/** nn1 is active, and its controller has promised. No fence works, and nothing restarts by itself. */
async function promised() {
  const told = []
  cluster = new Cluster({
    ...{ seed: 'stopped', nodes: ['nn1', 'nn2'], first: 'nn1', lease: true },
    fenceMode: () => 'fails',
    onEvent: ({ namenodeId, kind, what }) => told.push(`${namenodeId} ${what ?? kind}`),
  })
  await cluster.start()
  await cluster.sim.runUntil(() => told.includes('nn1 kept') && told.includes('nn2 standbyEnded'))
  for (const slot of cluster.slots) slot.supervised = slot === cluster.writer
  return told
}

async function handOver(id) {
  const { process } = cluster.controllers.get(id)
  void cluster.runningControllers.get(id).stop('handOver')
  await cluster.sim.runUntil(() => !process.alive)
}

const untilActive = id => cluster.sim.runUntil(() => cluster.activeNameNodes().includes(id))

test('a NameNode that got the role back meanwhile is not ended when its controller returns', async () => {
  const told = await promised()
  const { process } = cluster.nameNodes.get('nn1')
  await handOver('nn1')
  await cluster.sim.runUntil(() => cluster.activeControllers().includes('nn2'))
  await handOver('nn2')
  const call = [HAServiceProtocol.transitionToActive, { source: 'userForced' }, { rpcTimeoutMs: 0 }]
  const stepDown = [HAServiceProtocol.transitionToStandby, ...call.slice(1)]
  cluster.ask('by hand', ipc => ipc.call({ host: 'nn2', port: RPC_PORT }, ...stepDown))
  await cluster.sim.runUntil(() => cluster.activeNameNodes().length === 0)
  cluster.ask('by hand', ipc => ipc.call({ host: 'nn1', port: RPC_PORT }, ...call))
  await untilActive('nn1')
  told.length = 0
  cluster.controllers.get('nn1').start()
  await cluster.sim.runUntil(() => told.includes('nn1 kept') || !process.alive)
  expect(process.alive).toBe(true)
})

test('a NameNode that does not step down is gone before another is active', async () => {
  await promised()
  const { process } = cluster.nameNodes.get('nn1')
  cluster.pauseNameNode('nn1', 60_000)
  await handOver('nn1')
  await untilActive('nn2')
  expect(process.alive).toBe(false)
})
