import { afterEach, expect, test } from 'vitest'
import { RPC_PORT } from './cluster-conf.ts'
import { rejectAsStarting } from './jvm.ts'
import { TakeoverCluster } from './takeover-cluster.ts'
import { tapNetwork } from './wire-tap.ts'

/** A cluster in which nn1 rejects all calls until `startedMs`. */
class LateStartCluster extends TakeoverCluster {
  startedMs = 0

  wrap(runtime, label) {
    const wrapped = super.wrap(runtime, label)
    if (label !== 'nn1/namenode') return wrapped
    const drops = link => {
      if (link.local.port !== RPC_PORT || this.sim.now >= this.startedMs) return false
      rejectAsStarting(link)
      return true
    }
    return { ...wrapped, network: tapNetwork(wrapped.network, { drops }) }
  }
}

let cluster
afterEach(() => cluster.dispose())

const until = (holds, limitMs) => cluster.sim.runUntil(holds, { limitMs })
const isSecondActive = () => cluster.activeNameNodes().includes('nn2')

async function start(onEvent, more = {}) {
  const options = { seed: 'late start', nodes: ['nn1', 'nn2'], first: 'nn1', onEvent, ...more }
  cluster = new LateStartCluster({ ...options, fencesDead: true, isQuiet: true })
  await cluster.start()
  await cluster.sim.runFor(3000)
  for (const slot of cluster.slots) slot.supervised = false
}

test('a NameNode that opens its port late, and then is still starting, is not fenced', async () => {
  await start()
  const { sim, nameNodes, controllers } = cluster
  for (const slot of [...controllers.values(), ...nameNodes.values()]) slot.process.kill()
  await sim.runFor(10_000)
  nameNodes.get('nn2').start()
  controllers.get('nn2').start()
  await until(() => cluster.znodes.lock?.names === 'nn2', 5000)
  await sim.runFor(500)
  cluster.startedMs = sim.now + 800
  nameNodes.get('nn1').start()
  await until(isSecondActive, 10_000)
  expect(cluster.runningNameNodes.get('nn1')?.state).toBe('standby')
})

test('a late NameNode is also spared if an old session has held the lock first', async () => {
  let fencingCount = 0
  await start(({ kind }) => (fencingCount += Number(kind === 'fencingStarted')))
  const { sim, nameNodes, controllers } = cluster
  for (const slot of [...controllers.values(), ...nameNodes.values()]) slot.process.kill()
  nameNodes.get('nn2').start()
  controllers.get('nn2').start()
  const startedMs = sim.now
  await until(() => cluster.znodes.lock?.names === 'nn2', 20_000)
  expect(sim.now - startedMs).toBeGreaterThan(1000)
  await sim.runFor(1500)
  nameNodes.get('nn1').start()
  await until(isSecondActive, 10_000)
  expect(cluster.runningNameNodes.get('nn1')?.state).toBe('standby')
  expect(fencingCount).toBe(0)
})

test('a NameNode that stays down is not awaited if no fencing method could harm it', async () => {
  await start(undefined, { methods: ['shell(/bin/true)'], isLeaseOff: true })
  const { sim, nameNodes, controllers } = cluster
  for (const slot of [...controllers.values(), ...nameNodes.values()]) slot.process.kill()
  await sim.runFor(10_000)
  nameNodes.get('nn2').start()
  controllers.get('nn2').start()
  const startedMs = sim.now
  await until(isSecondActive, 10_000)
  expect(sim.now - startedMs).toBeLessThan(1000)
})

test('a crash is not taken for a late start by a standby that has just joined', async () => {
  let joinCount = 0
  await start(({ kind }) => (joinCount += Number(kind === 'lockHeldByOther')))
  const { sim, nameNodes } = cluster
  nameNodes.get('nn2').process.kill()
  await sim.runFor(5000)
  nameNodes.get('nn2').start()
  await until(() => joinCount === 2, 10_000)
  nameNodes.get('nn1').process.kill()
  const crashedMs = sim.now
  await until(isSecondActive, 10_000)
  expect(sim.now - crashedMs).toBeLessThan(1000)
})
