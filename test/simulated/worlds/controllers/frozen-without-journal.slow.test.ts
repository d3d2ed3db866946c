import { expect, onTestFinished, test } from 'vitest'
import { HINDRANCES, TakeoverCluster } from './takeover-cluster.ts'

/** Freezes nn1 for so long that clients give up. Then its host reaches only `reached`. */
async function freezeForLong(reached, arrange = _cluster => {}) {
  const cluster = new TakeoverCluster({ seed: 1, nodes: ['nn1', 'nn2'], first: 'nn1', count() {} })
  onTestFinished(() => cluster.dispose())
  await cluster.start()
  await cluster.untilCalm()
  cluster.writer.process.pause()
  await cluster.sim.runFor(3000)
  const { process } = cluster.nameNodes.get('nn1')
  cluster.sockets = { hasAbandonedCalls: true }
  cluster.cutOff(['nn1'], reached)
  arrange(cluster)
  cluster.server.restartAfterMs = 6000
  cluster.server.process.kill()
  await cluster.sim.runFor(40_000)
  return { cluster, process }
}

test.each([[['zk']], [['zk', 'nn2']]])(
  'a frozen NameNode whose host reaches only %j is replaced by one that has JournalNodes',
  async reached => {
    const { cluster } = await freezeForLong(reached)
    expect(cluster.activeNameNodes()).toEqual(['nn2'])
  },
)

test.each([
  ['reaches no JournalNode either', cluster => cluster.cutOff(['nn2'], ['zk', 'nn1'])],
  ['has no controller', cluster => HINDRANCES.controllerDown(cluster, 'nn2')],
])('a frozen NameNode is not killed while the standby %s', async (_, arrange) => {
  const { process } = await freezeForLong(['zk', 'nn2'], arrange)
  expect([process.alive, process.frozen]).toEqual([true, true])
})
