import { considerRivals } from '@baton/zkfc'
import { afterEach, expect, test } from 'vitest'
import { FAILURES, HINDRANCES, TakeoverCluster } from './takeover-cluster.ts'

/* No fencing method works, and nn3 would fail in its activation if it got the lock before nn2. */

let cluster
afterEach(() => cluster.dispose())

async function start(hindrance, healthTimeoutMs = 4000) {
  const entries = [
    ['ha.health-monitor.rpc-timeout.ms', String(healthTimeoutMs)],
    ['baton.zkfc.hung-namenode.limit.ms', '3000'],
  ]
  const nodes = ['nn1', 'nn2', 'nn3']
  cluster = new TakeoverCluster({ seed: 1, nodes, first: 'nn1', fencing: 'visiblyBroken', entries })
  await cluster.start()
  await cluster.untilCalm()
  cluster.writer.process.pause()
  await cluster.sim.runFor(11_000)
  HINDRANCES[hindrance](cluster, 'nn3')
  return cluster.sim
}

async function isPromised() {
  const failingIds = (await cluster.askTakeover('nn3')).mayFailWithLock ? ['nn3'] : []
  return considerRivals('nn2', await cluster.askTakeover('nn2'), failingIds).isPossible
}

test('a takeover is promised only after a standby that hangs has left the election', async () => {
  const sim = await start('nameNodeHangs')
  expect(await isPromised()).toBe(false)
  await sim.runUntil(() => !cluster.watchesLock('nn3'))
  expect(await isPromised()).toBe(true)
})

test('a NameNode that hangs is killed only after a standby without JournalNodes has begun to yield', async () => {
  const sim = await start('cutFromTwoJournalNodes', 45_000)
  FAILURES.hangs(cluster, 'nn1')
  await sim.runFor(8000)
  expect(cluster.killed.size).toBe(0)
  await sim.runFor(12_000)
  expect([cluster.killed.size, cluster.activeNameNodes()]).toEqual([1, ['nn2']])
})

test('a third controller that does not answer lets a NameNode that hangs be killed', async () => {
  const sim = await start('controllerHangs', 45_000)
  await sim.runFor(11_000)
  FAILURES.hangs(cluster, 'nn1')
  await sim.runFor(10_000)
  expect([cluster.killed.size, cluster.activeNameNodes()]).toEqual([1, ['nn2']])
})
