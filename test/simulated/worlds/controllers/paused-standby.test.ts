import { expect, onTestFinished, test } from 'vitest'
import { ZKFC_PORT } from './cluster-conf.ts'
import { FAILURES, HINDRANCES, TakeoverCluster } from './takeover-cluster.ts'

test('if a paused standby hangs and the active NameNode dies, a third one takes over after `baton resume`', async () => {
  const nodes = ['nn1', 'nn2', 'nn3']
  const cluster = new TakeoverCluster({ seed: 'paused', nodes, first: 'nn1' })
  onTestFinished(() => cluster.dispose())
  const { sim } = cluster
  await cluster.start()
  expect(await cluster.untilCalm()).toBe('nn1')
  await HINDRANCES.standbyPaused(cluster, 'nn2')
  HINDRANCES.nameNodeHangs(cluster, 'nn2')
  FAILURES.killed(cluster, 'nn1')
  await sim.runFor(30_000)

  await cluster.asOperator(control => control.resume({ host: 'nn3', port: ZKFC_PORT }))

  const resumedMs = sim.now
  await sim.runUntil(() => cluster.lastAcknowledgedMs > resumedMs, { limitMs: 30_000 })
  expect(cluster.activeNameNodes()).toEqual(['nn3'])
})
