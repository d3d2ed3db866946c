import { canTakeHandover, considerRivals } from '@baton/zkfc'
import { sampleKinds } from '../inject-faults.ts'
import { CONTROLLER_FAULTS } from './controller-faults.ts'
import { RISKS } from './risks.ts'
import { FAILURES, FENCINGS, HINDRANCES, TakeoverCluster } from './takeover-cluster.ts'

const TAKEOVER_MS_MAX = 60_000
/** These faults give the cluster a history before the standbys are hindered. */
const FAULTS = ['restartNameNode', 'restartController', 'stopHandOver', 'askFailover', 'resetLinks']

/**
 * The simulation of a promise: whenever a controller says that its NameNode can take over and only
 * the active NameNode then fails, the takeover succeeds. A standby without a hindrance must say so.
 * And whatever the standbys say, a stalled NameNode is killed only if the takeover then succeeds.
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
    fencing: random.pick(Object.keys(FENCINGS)),
    isLeaseOff: random.chance(0.4),
    fencesDead: random.chance(0.4),
  }),
  open: ({ random: _, ...options }) => new TakeoverCluster(options),
  async settle(cluster) {
    const { sim, random, nodes, options } = cluster
    // The last fault may still be under way, and a controller's answer assumes that none is.
    await sim.runFor(8000)
    const active = await cluster.untilCalm()
    const standbys = nodes.filter(id => id !== active)
    if ((await findStandbys(cluster, standbys, canTakeHandover)).length < standbys.length) {
      throw new Error('a standby without a hindrance says that it cannot take over')
    }
    for (const kind of options.hindrances) {
      await HINDRANCES[kind](cluster, random.pick(standbys), active)
    }
    await sim.runFor(options.waitMs)
    const promised = await findStandbys(cluster, standbys, answer => isPromise(answer, cluster))
    cluster.count(promised.length > 0 ? 'takeover promised' : 'takeover not promised')
    if (promised.length > 0) {
      const failure = `${promised.join(' and ')} promised to take over in spite of ${options.hindrances.join(' and ')}`
      const hindered = standbys.filter(id => !promised.includes(id))
      await failAndExpectWrite(
        cluster,
        active,
        () =>
          !needsBrokenMethod(cluster, hindered) &&
          !hasNotYielded(cluster, hindered, active) &&
          failure,
      )
    } else if (options.failure === 'stalls') {
      const { pid } = cluster.nameNodes.get(active).process
      await failAndExpectWrite(
        cluster,
        active,
        () => cluster.killed.has(pid) && `${active} was killed for a stall`,
      )
    }
    await cluster.end()
  },
}

/**
 * Without `canFence`, a controller promises the takeover from a NameNode that exits, and from no other
 * that has to be fenced. Nor can it know that a method is broken which it cannot rehearse.
 */
function isPromise({ isPossible, canFence }, cluster) {
  const { fencing, fencesDead, failure } = cluster.options
  const { works, rehearses } = FENCINGS[fencing]
  if (!isPossible) return false
  if (canFence || works || (failure === 'killed' && (!fencesDead || rehearses))) return true
  if (!rehearses) cluster.excuse(RISKS.brokenMethod)
  return false
}

/**
 * A standby whose hindrance is new may get the lock first, and exit in its activation. It has no lease
 * yet, so only a method can fence it, as with Hadoop.
 */
function needsBrokenMethod(cluster, hindered) {
  const isBroken = cluster.options.fencing === 'secretlyBroken'
  return isBroken && hindered.includes(cluster.znodes.crumb) && cluster.excuse(RISKS.brokenMethod)
}

/** A standby in safe mode has taken the role, and its host has had no link to the old active NameNode. */
function hasNotYielded(cluster, hindered, active) {
  const { sim, safeModeIds } = cluster
  const winner = hindered.find(id => cluster.activeNameNodes().includes(id))
  if (!safeModeIds.has(winner)) return false
  const isCutOff = sim.network.blocked(sim.host(winner), sim.host(active))
  return isCutOff && cluster.excuse(RISKS.unyieldingStandby)
}

/** Combines the answers of the controllers, as `baton status` does. */
async function findStandbys(cluster, standbys, isGood) {
  const answers = new Map()
  for (const id of standbys) answers.set(id, await cluster.askTakeover(id))
  const failingIds = standbys.filter(id => answers.get(id)?.mayFailWithLock)
  return standbys.filter(
    id => answers.get(id) && isGood(considerRivals(id, answers.get(id), failingIds)),
  )
}

/** `whyExpected` is called if no write succeeds, and returns false if none had to. */
async function failAndExpectWrite(cluster, active, whyExpected) {
  const { sim, options } = cluster
  FAILURES[options.failure](cluster, active)
  const failedMs = sim.now
  const hasSucceeded = () => cluster.lastAcknowledgedMs > failedMs
  await sim.runUntil(() => hasSucceeded() || sim.now > failedMs + TAKEOVER_MS_MAX)
  const why = !hasSucceeded() && whyExpected()
  if (why) throw new Error(`${why}, but no write succeeds`)
}
