import { HAServiceProtocol, ZKFCProtocol } from '@baton/hadoop'
import { sampleWithin, hostFaults } from '../inject-faults.ts'
import { RPC_PORT, ZKFC_PORT } from './cluster-conf.ts'
import { JOURNAL_HOSTS } from './journal-quorum.ts'

/**
 * Picks a NameNode at random. It prefers the active NameNode, because a fault matters most there.
 */
export function anyNode({ world, random }) {
  const active = world.activeControllers()[0] ?? world.activeNameNodes()[0]
  if (active !== undefined && random.chance(0.6)) return active
  return random.pick(world.nodes)
}

function nameNodeOf(context, id) {
  return context.world.nameNodes.get(id)?.process
}

function controllerOf(context, id) {
  return context.world.controllers.get(id)?.process
}

function anyHost({ world, random }) {
  return world.sim.host(random.pick([...world.nodes, 'zk', anyJournalHost(random)]))
}

function anyDisk(context) {
  const { world, random } = context
  return world.sim.host(random.pick(['zk', anyJournalHost(random), anyNode(context)])).disk
}

function anyJournalHost(random) {
  return random.pick(JOURNAL_HOSTS)
}

/**
 * Picks a random duration for a fault. It is usually short, but sometimes longer than every timeout
 * of the cluster.
 */
export function sampleMs(random) {
  return sampleWithin(random, RANGES_MS)
}

const RANGES_MS = [
  [20, 400],
  [400, 3000],
  [3000, 7000],
  [7000, 15_000],
]

/**
 * Picks two hosts that communicate with each other. Usually these are a NameNode's host and a host
 * that the NameNode or its controller depends on.
 */
function anyPair(context) {
  const { world, random } = context
  const node = anyNode(context)
  const others = world.nodes.filter(other => other !== node)
  const other = random.pick(['zk', 'zk', 'client', anyJournalHost(random), ...others])
  return random.chance(0.5) ? [node, other] : [other, node]
}

const TURN_KINDS = ['timer', 'data', 'connect', 'accept', 'disk', 'exec', 'close']

/**
 * The approximate number of events (timers, messages and so on) that the standby's controller
 * handles during a failover, from the death of the active NameNode until its own NameNode is
 * active.
 */
const FAILOVER_TURNS = 60

/**
 * How long a NameNode hangs in a fault. The time is longer than the health check timeout plus the
 * graceful fencing timeout.
 */
const HANG_RANGE_MS = [6000, 12_000]

/** Kills a process, which its supervisor restarts after `afterMs`. */
function kill(context, which, afterMs) {
  const slot = context.world[which].get(anyNode(context))
  if (slot?.process === undefined) return false
  slot.restartAfterMs = afterMs
  slot.process.kill({ sockets: context.random.chance(0.7) ? 'end' : 'reset' })
  return true
}

export function stopController(context, mode, id = anyNode(context)) {
  const { world, random } = context
  const slot = world.controllers.get(id)
  if (!world.runningControllers.has(id)) return false
  slot.restartAfterMs = random.pick([0, random.between(50, 1500), sampleMs(random)])
  world.observe({ kind: 'askedToGo', node: id })
  world.sim.note(id, 'SIGTERM', mode)
  world.stopController(id, mode)
  return true
}

/**
 * Stalls a controller just before one of its next events of a randomly chosen kind, so that a stall
 * can hit any step of its work.
 */
function pauseAtStep(context) {
  const { world, random } = context
  const target = controllerOf(context, anyNode(context))
  if (target === undefined) return false
  const kind = random.pick(TURN_KINDS)
  // Timers and incoming data are frequent, so a few of them are skipped. For a rare kind of event
  // the stall comes at the first one, because a later one may never happen.
  let left = kind === 'timer' || kind === 'data' ? random.int(6) : 0
  world.pauseAt(target, turn => turn === kind && left-- === 0, sampleMs(random))
  return true
}

/** Makes the active NameNode hang, and stalls a controller just as its fencing command ends. */
function pauseAfterFence(context) {
  const { world, random } = context
  const active = world.activeControllers()[0]
  if (active === undefined) return false
  world.pauseNameNode(active, random.between(...HANG_RANGE_MS))
  for (const id of world.nodes) {
    const target = controllerOf(context, id)
    if (target === undefined || id === active) continue
    world.pauseAt(target, kind => kind === 'exec', sampleMs(random))
  }
  return true
}

/**
 * Causes a failover, and stalls the controller that carries it out after a random number of events.
 */
function pauseDuringFailover(context) {
  const { world, random } = context
  const active = world.activeControllers()[0]
  const others = world.nodes.filter(id => id !== active)
  if (active === undefined || others.length === 0) return false
  const slot = world[random.pick(['nameNodes', 'controllers'])].get(active)
  if (slot?.process === undefined) return false
  slot.restartAfterMs = sampleMs(random)
  for (const id of others) {
    const target = controllerOf(context, id)
    let left = random.int(FAILOVER_TURNS)
    if (target !== undefined) world.pauseAt(target, () => left-- === 0, sampleMs(random))
  }
  slot.process.kill()
  return true
}

/** Stalls a whole host, as the migration of a virtual machine does. */
function freezeHost(context) {
  const { world, random } = context
  const id = anyNode(context)
  const durationMs = sampleMs(random)
  world.pauseNameNode(id, durationMs)
  controllerOf(context, id)?.stall(durationMs)
  return true
}

function loseState(context) {
  const { world, random } = context
  const id = anyNode(context)
  const slot = world.controllers.get(id)
  if (slot?.process === undefined) return false
  slot.restartAfterMs = random.between(0, 2000)
  slot.process.kill()
  world.endangerPause()
  world.forgetLease(id)
  world.sim.host(id).disk.wipe()
  return true
}

const HOST_FAULTS = hostFaults({ anyPair, anyHost, anyDisk, sampleMs })

/**
 * The faults that a simulation run can inject, by name. Each function returns true if it injected
 * its fault.
 */
export const CONTROLLER_FAULTS = {
  ...HOST_FAULTS,
  stepClock: c => {
    c.world.endangerPause()
    return HOST_FAULTS.stepClock(c)
  },
  killNameNode: c => kill(c, 'nameNodes', c.random.between(500, 8000)),
  restartNameNode: c => kill(c, 'nameNodes', c.random.between(0, 100)),
  pauseNameNode: c => {
    const id = anyNode(c)
    if (nameNodeOf(c, id) === undefined) return false
    c.world.pauseNameNode(id, sampleMs(c.random))
    return true
  },
  killController: c => kill(c, 'controllers', sampleMs(c.random)),
  restartController: c => kill(c, 'controllers', c.random.between(0, 300)),
  pauseController: c => {
    const target = controllerOf(c, anyNode(c))
    target?.stall(sampleMs(c.random))
    return target !== undefined
  },
  pauseControllerAtStep: pauseAtStep,
  pauseDuringFailover,
  pauseAfterFence,
  freezeHost,
  loseStateFile: loseState,
  stopKeep: c => stopController(c, 'keep'),
  stopHandOver: c => stopController(c, 'handOver'),
  killServer: c => {
    const { server } = c.world
    server.restartAfterMs = c.random.between(0, 6000)
    server.process?.kill()
    return true
  },
  pauseServer: c => {
    c.world.server.process?.stall(sampleMs(c.random))
    return true
  },
  crashServerHost: c => {
    c.world.crashHost(c.world.sim.host('zk'), c.random.between(100, 8000))
    return true
  },
  killJournalNode: c => {
    const slot = c.world.journalNodes.get(anyJournalHost(c.random))
    if (slot?.process === undefined) return false
    slot.restartAfterMs = c.random.between(0, 6000)
    slot.process.kill({ sockets: c.random.chance(0.7) ? 'end' : 'reset' })
    return true
  },
  pauseJournalNode: c => {
    const slot = c.world.journalNodes.get(anyJournalHost(c.random))
    slot?.process?.stall(sampleMs(c.random))
    return slot?.process !== undefined
  },
  crashJournalHost: c => {
    const host = c.world.sim.host(anyJournalHost(c.random))
    c.world.crashHost(host, c.random.between(100, 8000))
    return true
  },
  crashNodeHost: c => {
    c.world.crashHost(c.world.sim.host(anyNode(c)), c.random.between(500, 10_000))
    return true
  },
  isolate: c => {
    const { network } = c.world.sim
    const host = anyHost(c)
    network.isolate(host)
    c.undoAfter(sampleMs(c.random), () => {
      for (const other of c.world.sim.hosts) if (other !== host) network.heal(host, other)
    })
    return true
  },
  stateDiskFails: c => {
    const id = anyNode(c)
    const code = c.random.pick(['ENOSPC', 'EIO', 'EROFS'])
    c.undoAfter(sampleMs(c.random), c.world.failStateDisk(id, code))
    return true
  },
  journalDiskFails: c => {
    const { disk } = c.world.sim.host(anyJournalHost(c.random))
    const code = c.random.pick(['ENOSPC', 'EIO', 'EROFS'])
    c.undoAfter(sampleMs(c.random), disk.fail({ code, pathPart: '/data' }))
    return true
  },
  /**
   * Puts a NameNode into safe mode. In this simulated cluster, a NameNode in safe mode fails its
   * health checks.
   */
  unhealthy: c => {
    const node = c.world.runningNameNodes.get(anyNode(c))
    node?.setSafeMode(true)
    c.undoAfter(sampleMs(c.random), () => node?.setSafeMode(c.world.oldImage.isHeldBy(node)))
    return node !== undefined
  },
  askFailover: c => {
    const host = c.random.pick(c.world.nodes)
    const address = { host, port: ZKFC_PORT }
    c.world.ask('failover', ipc =>
      ipc.call(address, ZKFCProtocol.gracefulFailover, {}, { rpcTimeoutMs: 60_000 }),
    )
    return true
  },
  pauseRoles: c => {
    if (c.world.isPaused) return false
    const durationMs = c.random.between(10_000, 25_000)
    c.undoAfter(durationMs * c.random.between(0.3, 2), c.world.pauseRoles(durationMs))
    return true
  },
  askCede: c => {
    const address = { host: anyNode(c), port: ZKFC_PORT }
    const millisToCede = c.random.pick([-1, c.random.int(3000), c.random.int(12_000)])
    c.world.ask('cede', ipc =>
      ipc.call(address, ZKFCProtocol.cedeActive, { millisToCede }, { rpcTimeoutMs: 20_000 }),
    )
    return true
  },
  /**
   * Requests a manual transition. With automatic failover the NameNode refuses the request, so its
   * state must not change.
   */
  askByHand: c => {
    const address = { host: anyNode(c), port: RPC_PORT }
    const method = c.random.chance(0.5)
      ? HAServiceProtocol.transitionToActive
      : HAServiceProtocol.transitionToStandby
    c.world.ask('by hand', ipc =>
      ipc.call(address, method, { source: 'user' }, { rpcTimeoutMs: 5000 }),
    )
    return true
  },
}
