import { sampleKinds } from '../inject-faults.ts'
import { CONTROLLER_FAULTS } from './controller-faults.ts'
import { FAILURES, HINDRANCES, TakeoverCluster } from './takeover-cluster.ts'

const TAKEOVER_MS_MAX = 60_000
/** These faults give the cluster a history before the standbys are hindered. */
const FAULTS = ['restartNameNode', 'restartController', 'stopHandOver', 'askFailover', 'resetLinks']

/**
 * The simulation of a promise: whenever a controller says that its NameNode can take over and only
 * the active NameNode then fails, the takeover succeeds. A standby without a hindrance must say so.
 */
export const takeover = {
  faults: Object.fromEntries(FAULTS.map(kind => [kind, CONTROLLER_FAULTS[kind]])),
  sample: random => ({
    kinds: sampleKinds(random, FAULTS, 2),
    meanPauseMs: 1500,
    durationMs: random.between(0, 4000),
    nodes: random.chance(0.5) ? ['nn1', 'nn2'] : ['nn1', 'nn2', 'nn3'],
    hindrances: sampleKinds(random, Object.keys(HINDRANCES), 2),
    /** The time between the last hindrance and the question. */
    waitMs: random.pick([0, random.between(0, 1000), random.between(0, 12_000)]),
    failure: random.pick(Object.keys(FAILURES)),
    isBlind: random.chance(0.3),
  }),
  open: ({ random: _, ...options }) => new TakeoverCluster(options),
  async settle(cluster) {
    const { sim, random, nodes, options } = cluster
    // The last fault may still be under way, and a controller's answer assumes that none is.
    await sim.runFor(8000)
    const active = await cluster.untilCalm()
    const standbys = nodes.filter(id => id !== active)
    if ((await findPromises(cluster, standbys)).length < standbys.length) {
      throw new Error('a standby without a hindrance says that it cannot take over')
    }
    for (const kind of options.hindrances) {
      await HINDRANCES[kind](cluster, random.pick(standbys), active)
    }
    await sim.runFor(options.waitMs)
    const promised = await findPromises(cluster, standbys)
    cluster.count(promised.length > 0 ? 'takeover promised' : 'takeover not promised')
    if (promised.length > 0) await expectTakeover(cluster, active, promised)
    await cluster.end()
  },
}

async function findPromises(cluster, standbys) {
  const promised = []
  for (const id of standbys) if ((await cluster.askTakeover(id))?.isPossible) promised.push(id)
  return promised
}

async function expectTakeover(cluster, active, promised) {
  const { sim, options } = cluster
  FAILURES[options.failure](cluster, active)
  const failedMs = sim.now
  const hasSucceeded = () => cluster.lastAcknowledgedMs > failedMs
  await sim.runUntil(() => hasSucceeded() || sim.now > failedMs + TAKEOVER_MS_MAX)
  if (hasSucceeded()) return
  throw new Error(
    `${promised.join(' and ')} promised to take over in spite of ${options.hindrances.join(' and ')}, but no write succeeds`,
  )
}
