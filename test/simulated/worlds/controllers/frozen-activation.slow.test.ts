import { expect, onTestFinished, test } from 'vitest'
import { Cluster } from './cluster.ts'

const CALL_TIMEOUT_MS = 20_000

test('a new active NameNode that reaches the JournalNodes is not frozen for the loss of ZooKeeper', async () => {
  const told = []
  const cluster = new Cluster({
    ...{ seed: 'without ZooKeeper', nodes: ['nn1', 'nn2'], first: 'nn1', lease: true },
    fenceMode: () => 'fails',
    entries: [['ha.zookeeper.session-timeout.ms', '10000']],
    onEvent({ kind, what, namenodeId }) {
      told.push(`${namenodeId} ${what ?? kind}`)
      if (told.at(-1) === 'nn2 activationStarted') cluster.sim.network.cut('nn2', 'zk')
    },
  })
  onTestFinished(() => cluster.dispose())
  await cluster.start()
  const { sim } = cluster
  cluster.nameNodes.get('nn1').supervised = false
  cluster.nameNodes.get('nn1').process.kill()
  await sim.runUntil(() => told.includes('nn2 activationEnded'))
  await sim.runFor(8000)
  expect(sim.now - cluster.lastAcknowledgedMs).toBeLessThan(1000)
  await sim.runFor(20_000)
  expect(told).not.toContain('nn2 frozen')
})

test('a controller does not wait for its frozen NameNode before it learns of the successor', async () => {
  let reconnect
  const cluster = new Cluster({
    ...{ seed: 'frozen activation', nodes: ['nn1', 'nn2'], first: 'nn1', lease: true },
    isQuiet: true,
    fenceMode: () => 'lies',
    entries: [['ha.failover-controller.graceful-fence.rpc-timeout.ms', `${CALL_TIMEOUT_MS}`]],
    onEvent({ kind, namenodeId }) {
      if (kind !== 'activationStarted' || namenodeId !== 'nn2') return
      cluster.sim.network.healAll()
      reconnect = cluster.cutOff(['nn2'])
    },
  })
  onTestFinished(() => cluster.dispose())
  await cluster.start()
  const { sim } = cluster
  const nn2 = cluster.nameNodes.get('nn2').process
  sim.network.cut('nn1', 'zk')
  await sim.runUntil(() => nn2.frozen && cluster.activeNameNodes().includes('nn1'))
  reconnect()
  const reconnectedMs = sim.now
  await sim.runUntil(() => !nn2.alive)
  expect(sim.now - reconnectedMs).toBeLessThan(CALL_TIMEOUT_MS / 4)
})
