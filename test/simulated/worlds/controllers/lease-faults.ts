import { LEASE_MS } from './cluster-conf.ts'
import { anyNode, sampleMs, stopController } from './controller-faults.ts'
import { JOURNAL_HOSTS } from './journal-quorum.ts'
import { watchdogsOn } from './watchdog.ts'

/*
 * The faults of runs in which the controllers offer leases. Most of them are short sequences,
 * because a lease matters only if a second fault follows the first at the right moment. Each step
 * and its time are chosen at random.
 */

/** The longest network outage. Even half of it exceeds every timeout of the cluster. */
export const LONG_OUTAGE_MS = 30_000

/** Injects a long network outage, at most once per run, because it takes much time. */
export function longOutage(context) {
  const { world, random, undoAfter } = context
  if (world.hadLongOutage) return false
  world.hadLongOutage = true
  const node = anyNode(context)
  const [hosts, except] = random.pick([
    [[node], []],
    [world.nodes, []],
    [[...world.nodes, 'zk', ...JOURNAL_HOSTS], []],
    [[node], ['client']],
    [world.nodes, ['client', ...world.nodes]],
  ])
  undoAfter(random.between(LONG_OUTAGE_MS / 2, LONG_OUTAGE_MS), world.cutOff(hosts, except))
  return true
}

/** Picks a duration that is usually long enough for a takeover by the lease. */
export const takeoverMs = random => random.between(6000, 16_000)

/** Makes a fault that begins with the active NameNode, and does nothing if there is none. */
export const onActive = inject => context => {
  const [id] = context.world.activeControllers()
  if (id !== undefined) inject(context, id)
  return id !== undefined
}

/** Cuts a host off. It may still reach the JournalNodes, so that its lease is renewed. */
export function cutOff({ world, random, undoAfter }, id) {
  undoAfter(takeoverMs(random), world.cutOff([id], random.pick([[], [], JOURNAL_HOSTS])))
}

export function kill(slot, restartAfterMs) {
  if (slot.process === undefined) return
  slot.restartAfterMs = restartAfterMs
  slot.process.kill()
}

/** The host swaps: its kernel answers, its NameNode stalls, and its controller stalls or dies. */
function standStill({ world, random }, id) {
  const controller = world.controllers.get(id)
  world.pauseNameNode(id, takeoverMs(random))
  if (random.chance(0.5)) kill(controller, takeoverMs(random))
  else controller.process.stall(takeoverMs(random))
}

/** The controller hangs, is killed or is restarted, and its host is cut off before or after that. */
function lateAndCutOff({ world, random, undoAfter }, id) {
  const controller = world.controllers.get(id)
  const anyMs = () => random.pick([random.between(200, 3000), takeoverMs(random)])
  const allButNodes = [...JOURNAL_HOSTS, 'zk', 'client']
  const steps = [
    () => (random.chance(0.5) ? kill(controller, anyMs()) : controller.process?.stall(anyMs())),
    () =>
      undoAfter(
        anyMs(),
        world.cutOff([id], random.pick([[], [], ['client'], ['zk'], allButNodes])),
      ),
  ]
  const [first, second] = random.chance(0.7) ? steps : steps.toReversed()
  first()
  const delayMs = random.between(0, random.pick([50, 1500, 6000]))
  world.once(
    () => true,
    () => delayMs,
    second,
  )
}

/** The watchdog dies or stalls. For a while, no new one may start. */
function loseWatchdog({ world, random, undoAfter }, id) {
  for (const watchdog of watchdogsOn(world.sim.host(id))) {
    if (random.chance(0.5)) watchdog.kill()
    else watchdog.stall(sampleMs(random))
  }
  world.cannotStartWatchdogs = random.chance(0.3)
  undoAfter(takeoverMs(random), () => (world.cannotStartWatchdogs = false))
}

/** For a while, each answer of a NameNode to its own controller may be late. */
function lateAnswers({ world, random, undoAfter }) {
  const maxMs = random.between(50, 2000)
  world.answerDelayMs = () => (random.chance(0.5) ? random.between(0, maxMs) : 0)
  undoAfter(sampleMs(random) + 3000, () => (world.answerDelayMs = () => 0))
  return true
}

/** Calls `run` with the id of the next NameNode that becomes active, at most `maxMs` later. */
export function afterActivation({ world, random }, maxMs, run) {
  world.once(
    ({ kind, state }) => kind === 'nameNodeState' && state === 'active',
    () => random.between(0, maxMs),
    ({ node }) => run(node),
  )
}

/** Causes a failover, and cuts off the host of the new active NameNode. */
function cutAfterActivation(context, id) {
  const { world, random } = context
  if (random.chance(0.7)) lateAnswers(context)
  kill(world.nameNodes.get(id), random.between(500, 3000))
  afterActivation(context, random.pick([50, 1500]), next => cutOff(context, next))
}

/** The states in which a controller may be when it is stopped. */
const BEFORE_STOP = [
  () => {},
  ({ world, random }, id) => world.pauseNameNode(id, takeoverMs(random)),
  ({ world, random, undoAfter }, id) => {
    undoAfter(sampleMs(random), world.cutOff([id], [...world.nodes, ...JOURNAL_HOSTS]))
  },
  ({ world }, id) => world.sim.network.reset(id, 'zk'),
  ({ world, random, undoAfter }, id) => {
    const node = world.runningNameNodes.get(id)
    const durationMs = random.between(3000, 6000)
    if (!world.isPaused) undoAfter(durationMs, world.pauseRoles(durationMs))
    node?.setSafeMode(true)
    undoAfter(takeoverMs(random), () => node?.setSafeMode(false))
  },
]

/** Stops a controller in some state, leaves it down for long, and then cuts off its host. */
function stopAndCutOff(context, id) {
  const { world, random, undoAfter } = context
  random.pick(BEFORE_STOP)(context, id)
  undoAfter(random.between(0, random.pick([50, 2500])), () => {
    if (!stopController(context, random.pick(['keep', 'handOver']), id)) return
    world.controllers.get(id).restartAfterMs = takeoverMs(random)
    world.once(
      ({ kind, node }) => kind === 'controllerEnded' && node === id,
      () => random.between(0, random.pick([0, 2000])),
      () => cutOff(context, id),
    )
  })
}

/**
 * Cuts off the host of the active NameNode until another has taken over, which may die in turn. The
 * host then reaches ZooKeeper, the JournalNodes and the other NameNodes again, each at its own time.
 */
function returnInStages(context, id) {
  const { world, random, undoAfter } = context
  const { network } = world.sim
  undoAfter(random.between(10_000, 20_000), world.cutOff([id]))
  afterActivation(context, 2000, next => {
    if (random.chance(0.7)) kill(world.nameNodes.get(next), takeoverMs(random))
    for (const hosts of [['zk'], JOURNAL_HOSTS, world.nodes]) {
      undoAfter(random.between(0, 5000), () => hosts.forEach(host => network.heal(id, host)))
    }
  })
}

/**
 * After a takeover, the new NameNode is restarted during a pause. Its controller reaches the frozen
 * NameNode, takes it for active, and writes its name back. The old host then reaches only ZooKeeper.
 */
function writeNameBack(context, id) {
  const { world, random, undoAfter } = context
  const { network } = world.sim
  undoAfter(LONG_OUTAGE_MS, world.cutOff([id]))
  afterActivation(context, 500, next => {
    if (world.isPaused) return
    for (const host of world.nodes) network.heal(id, host)
    const pauseMs = random.between(5000, 9000)
    undoAfter(pauseMs, world.pauseRoles(pauseMs))
    undoAfter(random.between(500, 1500), () =>
      kill(world.nameNodes.get(next), random.between(500, 1500)),
    )
    undoAfter(random.between(8000, 16_000), () => network.heal(id, 'zk'))
  })
}

/** The active NameNode's controller loses ZooKeeper, and stalls just as its NameNode steps down. */
function stepDownUnseen({ world, random, undoAfter }, id) {
  undoAfter(takeoverMs(random), world.cutOff([id], [...world.nodes, ...JOURNAL_HOSTS, 'client']))
  world.once(
    ({ kind, node, state }) => kind === 'nameNodeState' && node === id && state === 'standby',
    () => 0,
    () => world.controllers.get(id).process?.stall(random.between(1000, 4000)),
  )
}

/**
 * Steps the wall clock forward, as NTP may do. The lease has enough time left for one such step.
 * Two at once would be a step longer than the lease, which looks like a suspension.
 */
export const smallClockStep = onActive(({ world, random }, id) => {
  if (world.sim.now < (world.clockSteppedMs ?? -Infinity) + LEASE_MS / 4) return
  world.clockSteppedMs = world.sim.now
  world.endangerPause()
  world.sim.host(id).stepWallClock(random.between(500, 1500))
})

export const LEASE_FAULTS = {
  stepDownUnseen: onActive(stepDownUnseen),
  writeNameBack: onActive(writeNameBack),
  lateAnswers,
  cutOffActive: onActive(cutOff),
  standStill: onActive(standStill),
  lateAndCutOff: onActive(lateAndCutOff),
  loseWatchdog: onActive(loseWatchdog),
  cutAfterActivation: onActive(cutAfterActivation),
  stopAndCutOff: onActive(stopAndCutOff),
  returnInStages: onActive(returnInStages),
}
