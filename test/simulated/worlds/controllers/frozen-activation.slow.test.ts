import { expect, onTestFinished, test } from 'vitest'
import { Cluster } from './cluster.ts'

const CALL_TIMEOUT_MS = 20_000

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
