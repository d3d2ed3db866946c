import { expect, onTestFinished, test } from 'vitest'
import { SESSION_TIMEOUT_MS, ZKFC_PORT } from './cluster-conf.ts'
import { FAILURES, HINDRANCES, TakeoverCluster } from './takeover-cluster.ts'

/** Pauses nn2 of three NameNodes, stalls it, and kills the active nn1. */
async function failBesidePausedStandby(stallMs, prepare = () => {}) {
  const nodes = ['nn1', 'nn2', 'nn3']
  const cluster = new TakeoverCluster({ seed: 'paused', nodes, first: 'nn1', isQuiet: true })
  onTestFinished(() => cluster.dispose())
  await cluster.start()
  await cluster.sim.runUntil(() => nodes.every(id => cluster.watchesLock(id)))
  await HINDRANCES.standbyPaused(cluster, 'nn2')
  await prepare(cluster)
  cluster.pauseNameNode('nn2', stallMs)
  FAILURES.killed(cluster, 'nn1')
  return cluster
}

const untilThirdIsActive = (cluster, limitMs) =>
  cluster.sim.runUntil(() => cluster.activeNameNodes().includes('nn3'), { limitMs })

test('a paused standby that hangs neither blocks the failover to a third NameNode, nor is fenced', async () => {
  const cluster = await failBesidePausedStandby(600_000)
  await untilThirdIsActive(cluster, 3000)
  expect(cluster.nameNodes.get('nn2').process.paused).toBe(true)
})

test.each([
  ['it answers', 20_000, () => {}],
  ['`baton resume`', 600_000, control => control.resume({ host: 'nn3', port: ZKFC_PORT })],
])(
  'if the breadcrumb may be lost, a silent paused standby is awaited only until %s',
  async (_, stallMs, act) => {
    const cluster = await failBesidePausedStandby(stallMs, async ({ sim }) => {
      sim.network.cut('nn3', 'zk')
      await sim.runFor(2 * SESSION_TIMEOUT_MS)
    })
    await cluster.sim.runUntil(() => cluster.znodes.crumb === undefined)
    cluster.sim.network.healAll()
    await cluster.sim.runFor(18_000)
    expect(cluster.activeNameNodes()).toEqual([])
    await cluster.asOperator(act)
    await untilThirdIsActive(cluster, 15_000)
  },
)
