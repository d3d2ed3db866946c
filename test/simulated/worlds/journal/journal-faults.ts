import { sampleWithin, hostFaults } from '../inject-faults.ts'

const RANGES_MS = [
  [5, 100],
  [100, 1_000],
  [1_000, 5_000],
  [5_000, 12_000],
]

function sampleMs(random) {
  return sampleWithin(random, RANGES_MS)
}

function anyNode({ world, random }) {
  return random.pick(world.names)
}

function anyHost(context) {
  const { world, random } = context
  return world.host(random.chance(0.7) ? anyNode(context) : random.pick([...world.writers.keys()]))
}

/** Picks a JournalNode, and either a writer or another JournalNode. */
function anyPair(context) {
  const { world, random } = context
  const node = anyNode(context)
  const other = random.pick([...world.writers.keys(), ...world.names.filter(name => name !== node)])
  return random.chance(0.5) ? [node, other] : [other, node]
}

function kill(context, name, downMs) {
  const { world, random } = context
  const slot = world.nodes.get(name) ?? world.writers.get(name)
  if (slot?.process === undefined || name === world.overwrites.unawareVictim) return false
  slot.restartAfterMs = downMs
  slot.process.kill({ sockets: random.chance(0.7) ? 'end' : 'reset' })
  return true
}

function hang(c, names) {
  const hungMs = sampleMs(c.random)
  for (const name of names) c.undoAfter(hungMs, c.world.host(name).disk.hang())
  return true
}

/**
 * Injects a sequence of faults that tests whether an answer from a lost disk still counts. One
 * JournalNode answers a writer's call, and then loses its disk while the writer is paused. Much
 * later, the same call reaches just enough other JournalNodes to form a majority together with the
 * first answer. Those other JournalNodes are unavailable when the next writer starts.
 */
function loseAnswered(c) {
  const { world, random } = c
  const { network } = world.sim
  const writer = random.pick([...world.writers.keys()])
  const answering = anyNode(c)
  const others = world.names.filter(name => name !== answering)
  const late = others.slice(0, others.length / 2)
  const lostMs = random.between(20, 400)
  const lateMs = lostMs + random.between(500, 9_000)
  const goneMs = lateMs + random.between(500, 4_000)
  for (const other of others) network.cut(writer, other)
  c.undoAfter(lostMs, () => {
    world.writers.get(writer)?.process?.stall(lateMs - lostMs)
    world.wipe(answering)
  })
  c.undoAfter(lateMs, () => late.forEach(other => network.heal(writer, other)))
  c.undoAfter(goneMs, () => {
    for (const other of others) network.heal(writer, other)
    for (const other of late) world.crashHost(other, 4_000)
    kill(c, writer, 100)
  })
  return true
}

/** Copies a backup over an open segment. Its host often loses power before the repair. */
function overwriteSegment(c) {
  const { world, random } = c
  const { overwrites, sim } = world
  const name = anyNode(c)
  const restore = overwrites.backUp(name)
  if (restore === undefined) return false
  const crashOnceAware = () => {
    if (overwrites.victim !== name || world.isLoadOver) return
    if (overwrites.unawareVictim === name) return sim.schedule(sim.now + 10, crashOnceAware)
    world.crashHost(name, random.between(10, 2_000))
    world.options.count('restart with an overwritten segment')
  }
  const crashes = random.chance(0.5)
  c.undoAfter(random.between(1, 500), () => {
    restore()
    if (crashes) crashOnceAware()
  })
  return true
}

/** The faults that can be injected. Each returns true if it took effect. */
export const JOURNAL_FAULTS = {
  ...hostFaults({ anyPair, anyHost, anyDisk: c => c.world.host(anyNode(c)).disk, sampleMs }),
  killNode: c => kill(c, anyNode(c), sampleMs(c.random)),
  restartNode: c => kill(c, anyNode(c), c.random.between(0, 200)),
  killWriter: c => {
    const writers = [...c.world.writers.keys()]
    return kill(c, c.random.pick(writers), c.random.between(0, 2_000))
  },
  crashHost: c => {
    c.world.crashHost(anyNode(c), c.random.between(10, 6_000))
    return true
  },
  crashAll: c => {
    for (const name of c.world.names) c.world.crashHost(name, c.random.between(10, 2_000))
    return true
  },
  pauseNode: c => {
    const found = c.world.nodes.get(anyNode(c))?.process
    found?.stall(sampleMs(c.random))
    return found !== undefined
  },
  pauseWriter: c => {
    const found = c.world.writers.get(c.random.pick([...c.world.writers.keys()]))?.process
    found?.stall(sampleMs(c.random))
    return found !== undefined
  },
  hangDisk: c => hang(c, [anyNode(c)]),
  hangAllDisks: c => hang(c, c.world.names),
  forgetConnections: c => {
    c.world.sim.network.forget(...anyPair(c))
    return true
  },
  wipeDisk: c => c.world.wipe(anyNode(c)),
  overwriteSegment,
  missMount: c => {
    const mount = c.world.bootWithoutDisk(anyNode(c))
    if (mount !== undefined) c.undoAfter(c.random.between(500, 12_000), mount)
    return mount !== undefined
  },
  loseAnswered,
  diskFails: c => {
    const { disk } = c.world.host(anyNode(c))
    const code = c.random.pick(['ENOSPC', 'EIO'])
    const kinds = ['append', 'write', 'sync', 'rename', 'syncDirectory']
    c.undoAfter(
      sampleMs(c.random),
      disk.fail({ code, kinds: c.random.chance(0.5) ? kinds : ['write'] }),
    )
    return true
  },
}
