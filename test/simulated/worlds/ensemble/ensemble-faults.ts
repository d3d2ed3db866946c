import { sampleWithin, hostFaults } from '../inject-faults.ts'
import { lateBytes } from './late-bytes.ts'

function anyServer({ world, random }) {
  const leader = world.leader()
  return leader !== undefined && random.chance(0.4) ? leader : random.pick(world.sids)
}

function anyHost(context) {
  const { world, random } = context
  if (random.chance(0.85)) return world.host(anyServer(context))
  return world.sim.host(random.pick([...world.clients.keys()]))
}

/** Picks the duration of a fault. It is sometimes longer than every timeout of the ensemble. */
function sampleMs(random) {
  return sampleWithin(random, RANGES_MS)
}

/**
 * How long a membership change counts as an ongoing fault. During that time, the simulated operator
 * may restart servers without waiting for the ensemble to recover. The value is longer than any
 * run, so this lasts until all faults are undone at the end.
 */
const CHANGE_MS_MAX = 1e6

const ELECTION_PORT = 3888

const RANGES_MS = [
  [5, 100],
  [100, 1_000],
  [1_000, 4_000],
  [4_000, 9_000],
]

/** Picks the two ends of a network link at random: two servers, or a client and a server. */
function anyPair(context) {
  const { world, random } = context
  const one = anyServer(context)
  const others = world.sids.filter(sid => sid !== one).map(sid => `s${sid}`)
  const other = random.chance(0.8) ? random.pick(others) : random.pick([...world.clients.keys()])
  return random.chance(0.5) ? [`s${one}`, other] : [other, `s${one}`]
}

function partition(context) {
  const { world, random } = context
  const names = [...world.sids.map(sid => `s${sid}`), ...world.clients.keys()]
  const left = names.filter(() => random.chance(0.5))
  const right = names.filter(name => !left.includes(name))
  if (left.length === 0 || right.length === 0) return false
  const each = run => {
    for (const a of left) for (const b of right) run(a, b)
  }
  const { network } = world.sim
  each((a, b) => network.cut(a, b))
  context.undoAfter(sampleMs(random), () => each((a, b) => network.heal(a, b)))
  return true
}

/**
 * A firewall forgets either all connections between two hosts, or all election connections, which
 * are the idle ones. The second fault shows only in an election, so a server is killed too.
 */
function forgetLinks(context) {
  const { world, random } = context
  const { network } = world.sim
  if (random.chance(0.5)) {
    network.forget(...anyPair(context))
    return true
  }
  for (const a of world.sids)
    for (const b of world.sids) if (a < b) network.forget(`s${a}`, `s${b}`, { port: ELECTION_PORT })
  return killServer(context, sampleMs(random))
}

function killServer(context, downMs) {
  const slot = context.world.servers.get(anyServer(context))
  if (slot?.process === undefined) return false
  slot.restartAfterMs = downMs
  slot.process.kill({ sockets: context.random.chance(0.7) ? 'end' : 'reset' })
  return true
}

/** Cuts the power of all servers within 20 ms. */
function crashAll({ world, random }) {
  for (const sid of world.sids) {
    const downMs = random.between(10, 2_000)
    world.sim.schedule(world.sim.now + random.between(0, 20), () => {
      world.crashHost(world.host(sid), downMs)
    })
  }
  return true
}

function hangDisks({ world, random, undoAfter }, sids) {
  const ms = sampleMs(random)
  for (const sid of sids) undoAfter(ms + random.between(0, 200), world.host(sid).disk.hang())
  return true
}

function changeList({ world, undoAfter }, how) {
  const what = world.operator.change(how)
  if (what === undefined) return false
  undoAfter(CHANGE_MS_MAX, () => world.operator.calmDown())
  world.options.count(`the list ${what}`)
  return true
}

function oldCopy(context) {
  context.undoAfter(sampleMs(context.random), context.world.oldCopies.take(anyServer(context)))
  return true
}

/** A server runs on its empty mount point for a while. Its disk then returns as an old copy. */
function missedMount(context) {
  const { world, random, undoAfter } = context
  const sid = anyServer(context)
  if (!world.mayWipe(sid)) return false
  undoAfter(sampleMs(random), world.oldCopies.take(sid))
  world.wipe(sid)
  return true
}

const FAULTS = {
  ...hostFaults({ anyPair, anyHost, anyDisk: c => c.world.host(anyServer(c)).disk, sampleMs }),
  killServer: c => killServer(c, sampleMs(c.random)),
  restartServer: c => killServer(c, c.random.between(0, 200)),
  crashHost: c => {
    c.world.crashHost(c.world.host(anyServer(c)), c.random.between(10, 6_000))
    return true
  },
  crashAll,
  pauseServer: c => {
    const found = c.world.servers.get(anyServer(c))?.process
    found?.stall(sampleMs(c.random))
    return found !== undefined
  },
  killClient: c => {
    const slot = c.world.clients.get(c.random.pick([...c.world.clients.keys()]))
    slot?.process?.kill()
    return slot !== undefined
  },
  pauseClient: c => {
    const slot = c.world.clients.get(c.random.pick([...c.world.clients.keys()]))
    slot?.process?.stall(sampleMs(c.random))
    return slot !== undefined
  },
  clientAway: c => {
    const { network } = c.world.sim
    const client = c.random.pick([...c.world.clients.keys()])
    const servers = c.world.sids.map(sid => `s${sid}`)
    for (const server of servers) {
      network.reset(client, server)
      network.cut(client, server)
    }
    c.undoAfter(c.random.between(50, 1_500), () => {
      for (const server of servers) network.heal(client, server)
    })
    return true
  },
  lateBytes,
  wipeDisk: c => {
    const sid = anyServer(c)
    if (!c.world.mayWipe(sid)) return false
    c.world.wipe(sid)
    return true
  },
  oldCopy,
  missedMount,
  partition,
  forgetLinks,
  hangDisk: c => hangDisks(c, [anyServer(c)]),
  hangAllDisks: c => hangDisks(c, c.world.sids),
  changeList: c => changeList(c, { byReconfig: false }),
  reconfigure: c => changeList(c, { byReconfig: true }),
  diskFails: c => {
    const { disk } = c.world.host(anyServer(c))
    const code = c.random.pick(['ENOSPC', 'EIO'])
    c.undoAfter(sampleMs(c.random), disk.fail({ code, kinds: ['append', 'write', 'sync'] }))
    return true
  },
}

/** The faults by name. Each returns true if it was injected. About half of them hit the leader. */
export const ENSEMBLE_FAULTS = Object.fromEntries(
  Object.entries(FAULTS).map(([kind, fault]) => [kind, c => c.world.oldCopies.inject(fault, c)]),
)
