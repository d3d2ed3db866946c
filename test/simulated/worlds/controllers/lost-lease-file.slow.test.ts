import { afterEach, beforeEach, expect, test } from 'vitest'
import { Cluster } from './cluster.ts'
import { watchdogsOn } from './watchdog.ts'

/* The active NameNode rejects all calls for 25 s, and its controller restarts without its files. */

let cluster
afterEach(() => cluster.dispose())

beforeEach(async () => {
  const nodes = ['nn1', 'nn2']
  cluster = new Cluster({ seed: 1, nodes, first: 'nn1', lease: true, fenceMode: () => 'fails' })
  await cluster.start()
  cluster.writer.process.pause()
  await cluster.sim.runFor(3000)
  cluster.makeBusy('nn1', 25_000, 'queue')
  const slot = cluster.controllers.get('nn1')
  slot.restartAfterMs = 100
  slot.process.kill()
  cluster.forgetLease('nn1')
  cluster.sim.host('nn1').disk.wipe()
})

test('a controller withdraws the lease that it cannot keep, so no second NameNode becomes active', async () => {
  await cluster.sim.runFor(1000)
  cluster.cutOff(['nn1'])
  await cluster.sim.runFor(12_000)
  expect(cluster.activeNameNodes()).toEqual(['nn1'])
})

test('if the host was cut off before that, the old watchdog freezes the NameNode', async () => {
  cluster.cutOff(['nn1'])
  await cluster.sim.runUntil(() => cluster.activeNameNodes().includes('nn2'))
  expect(cluster.nameNodes.get('nn1').process.frozen).toBe(true)
})

test('if the watchdog has died too, the old NameNode is active until it takes calls again', async () => {
  for (const watchdog of watchdogsOn(cluster.sim.host('nn1'))) watchdog.kill()
  const heal = cluster.cutOff(['nn1'])
  await cluster.sim.runUntil(() => cluster.activeNameNodes().length === 2)
  heal()
  await cluster.sim.runUntil(() => cluster.isAnswering('nn1'))
  await cluster.sim.runFor(4000)
  expect(cluster.activeNameNodes()).toEqual(['nn2'])
})
