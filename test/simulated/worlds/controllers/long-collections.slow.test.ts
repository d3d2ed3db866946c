import { roleChanges } from '@baton/zkfc'
import { afterEach, expect, test } from 'vitest'
import { intercept } from '../intercept.ts'
import { RPC_PORT } from './cluster-conf.ts'
import { collectGarbage } from './jvm.ts'
import { FAILURES, HINDRANCES, TakeoverCluster } from './takeover-cluster.ts'

/* nn1 collects garbage for 7 s, while the health timeout is 4 s. */

let cluster
afterEach(() => cluster.dispose())

/** `onResigning` runs when the controller of nn1 decides that its NameNode steps down. */
async function collect({ before, during, onResigning, durationMs = 7000 }) {
  const events = []
  const onEvent = event => {
    events.push(event)
    if (event.standstillMs) cluster.sim.schedule(cluster.sim.now, () => onResigning?.())
  }
  const nodes = ['nn1', 'nn2']
  cluster = new TakeoverCluster({ seed: 1, nodes, first: 'nn1', hasJvms: true, onEvent })
  await cluster.start()
  await cluster.untilCalm()
  cluster.writer.process.pause()
  const { process } = cluster.nameNodes.get('nn1')
  await before?.()
  collectGarbage(cluster, 'nn1', durationMs)
  // The check of the successor may be 2.5 s old when the collection ends.
  await cluster.sim.runFor(4500)
  await during?.()
  await cluster.sim.runFor(10_000)
  const hasResigned = events.some(event => event.standstillMs)
  return { events, hasResigned, isAlive: process.alive, active: cluster.activeNameNodes() }
}

test('the history names the collection as the cause, and counts it as outage', async () => {
  const { events } = await collect({})
  const { to, why, withoutActive } = roleChanges(events).at(-1)
  expect(`${to}: ${why}`).toMatch(
    /^nn2: nn1 was entirely silent for .*, as in a garbage collection$/,
  )
  expect(withoutActive.leastMs).toBeGreaterThan(4000)
  expect(events.find(event => event.outage?.why === why)?.namenodeId).toBe('nn1')
})

test.each(['nameNodeDown', 'controllerDown', 'cutFromTwoJournalNodes', 'safeMode', 'allPaused'])(
  'the NameNode keeps its role after a hindrance during the collection: %s',
  async name => {
    const outcome = await collect({ during: () => HINDRANCES[name](cluster, 'nn2', 'nn1') })
    expect(outcome).toMatchObject({ hasResigned: false, isAlive: true, active: ['nn1'] })
  },
)

test('a NameNode that has just entered safe mode keeps its role', async () => {
  const before = () => HINDRANCES.safeMode(cluster, 'nn1')
  const outcome = await collect({ before })
  expect(outcome).toMatchObject({ hasResigned: false, isAlive: true, active: ['nn1'] })
})

test.each([
  ['the successor dies', 'nn1', true, () => FAILURES.killed(cluster, 'nn2')],
  ['the lock is held', 'nn2', true, () => cluster.makeBusy('nn1', 3500, 'handlers')],
  ['the queue is full', 'nn2', true, () => cluster.makeBusy('nn1', 3500, 'queue')],
  ['the controller crashes', 'nn2', true, () => HINDRANCES.controllerDown(cluster, 'nn1')],
  ['the next collection begins', 'nn2', false, () => collectGarbage(cluster, 'nn1', 60_000)],
])('if %s during the step-down, %s becomes active', async (_, id, isAlive, onResigning) => {
  expect(await collect({ onResigning })).toMatchObject({ hasResigned: true, isAlive, active: [id] })
})

test('a short collection at the health timeout does not turn a long lock into a standstill', async () => {
  const before = async () => {
    cluster.makeBusy('nn1', 9000, 'handlers')
    await cluster.sim.runFor(3000)
  }
  const outcome = await collect({ before, durationMs: 2500 })
  expect(outcome).toMatchObject({ hasResigned: false, isAlive: true, active: ['nn1'] })
})

const listenerAt = port =>
  [...cluster.sim.network.listening].find(
    ({ owner, address }) => owner.host.name === 'nn1' && address.port === port,
  )

/** Lets a port of nn1 drop connection attempts. */
function fillBacklog(port, durationMs) {
  const listener = listenerAt(port)
  listener.backlogCount += 1000
  cluster.sim.schedule(cluster.sim.now + durationMs, () => (listener.backlogCount -= 1000))
}

/** Makes the web port of nn1 slower than the limit of a sample. */
function slowWebPort() {
  const listener = listenerAt(9870)
  const { onConnection, owner } = listener
  listener.onConnection = link => owner.runtime.clock.after(600, () => onConnection(link))
}

test.each([
  ['had a full backlog', () => fillBacklog(9870, 7000)],
  ['is slow', slowWebPort],
])('a NameNode gets time for a slow step-down if its web port %s', async (_, before) => {
  const onResigning = () => cluster.makeBusy('nn1', 3800, 'handlers')
  const { events, ...outcome } = await collect({ before, onResigning })
  expect(outcome).toEqual({ hasResigned: true, isAlive: true, active: ['nn2'] })
  expect(events.filter(({ kind, ok }) => kind === 'standbyEnded' && !ok)).toEqual([])
})

test('the step-down needs no new connection to a port whose backlog is full', async () => {
  const before = async () => {
    fillBacklog(RPC_PORT, 60_000)
    // The pooled connection is closed when it is idle.
    await cluster.sim.runFor(12_000)
  }
  const outcome = await collect({ before })
  expect(outcome).toMatchObject({ hasResigned: true, isAlive: true, active: ['nn2'] })
})

/** Lists the ports of nn1 to which the controllers connect. */
class CountingCluster extends TakeoverCluster {
  ports = []

  wrap(runtime, label) {
    const connect = (proceed, { host, port }) => {
      if (label.endsWith('/zkfc') && host === 'nn1') this.ports.push(port)
      return proceed()
    }
    return super.wrap({ ...runtime, network: intercept(runtime.network, { connect }) }, label)
  }

  conf(id) {
    return super.conf(id).with([['ha.health-monitor.rpc-timeout.ms', '200000']])
  }
}

test('few connections wait for a JVM that stands still for four minutes', async () => {
  cluster = new CountingCluster({ seed: 1, nodes: ['nn1', 'nn2'], first: 'nn1', hasJvms: true })
  await cluster.start()
  await cluster.untilCalm()
  cluster.writer.process.pause()
  cluster.ports = []
  collectGarbage(cluster, 'nn1', 240_000)
  await cluster.sim.runFor(239_000)
  const counts = [9870, RPC_PORT].map(port => cluster.ports.filter(one => one === port).length)
  expect(Math.min(...counts)).toBeGreaterThan(0)
  expect(Math.max(...counts)).toBeLessThanOrEqual(12)
  await cluster.sim.runFor(5000)
  expect(cluster.activeNameNodes()).toEqual(['nn2'])
})
