/**
 * Injects random faults into a simulation, one after another. Each run uses only some kinds of
 * faults, because one kind of fault can hide the bugs that another kind would expose. Returns a
 * function that stops the injection and undoes all faults that are still in effect.
 */
export function injectFaults({ world, faults, kinds, meanPauseMs, count }) {
  const { sim } = world
  const random = sim.random.fork('faults')
  const undos = new Set()
  let isOver = false
  const undoAfter = (ms, undo) => {
    const once = () => {
      if (undos.delete(once)) undo()
    }
    undos.add(once)
    sim.schedule(sim.now + ms, once)
  }
  const next = () => {
    sim.schedule(sim.now + random.between(0, 2 * meanPauseMs), () => {
      if (isOver) return
      const kind = random.pick(kinds)
      sim.note('fault', kind)
      if (faults[kind]({ world, random, undoAfter })) count(`fault ${kind}`)
      next()
    })
  }
  next()
  return () => {
    isOver = true
    for (const undo of [...undos]) undo()
  }
}

/** Picks at least one and at most `max` different kinds of fault from `all`, at random. */
export function sampleKinds(random, all, max) {
  const count = 1 + random.int(max)
  const left = [...all]
  const kinds = []
  while (kinds.length < count) kinds.push(...left.splice(random.int(left.length), 1))
  return kinds
}

/** Chooses one of the ranges `[minMs, maxMs]`, and then a random duration within it. */
export function sampleWithin(random, ranges) {
  const [min, max] = random.pick(ranges)
  return random.between(min, max)
}

/** Picks a duration between two limits, such that each order of magnitude is equally likely. */
export function sampleScale(random, minMs, maxMs) {
  return Math.round(minMs * (maxMs / minMs) ** random.between(0, 1))
}

/** The latency of a healthy disk. */
export const USUAL_LATENCY = { minMs: 0.01, maxMs: 0.1, syncMinMs: 0.1, syncMaxMs: 2 }

/**
 * Returns the network, disk and clock faults that all simulations share. The given functions pick
 * the pair of hosts, the disk, the host and the duration of a fault.
 */
export function hostFaults({ anyPair, anyDisk, anyHost, sampleMs }) {
  const cut = (c, oneWay) => {
    const { network } = c.world.sim
    const [from, to] = anyPair(c)
    network.cut(from, to, { oneWay })
    c.undoAfter(sampleMs(c.random), () => network.heal(from, to))
    return true
  }
  return {
    cut: c => cut(c, false),
    cutOneWay: c => cut(c, true),
    resetLinks: c => {
      c.world.sim.network.reset(...anyPair(c))
      return true
    },
    slowNetwork: c => {
      const { network } = c.world.sim
      const [a, b] = anyPair(c)
      const loss = c.random.pick([0, 0.02, 0.1])
      network.setLink(a, b, { minMs: 1, maxMs: c.random.between(5, 1_200), loss })
      c.undoAfter(sampleMs(c.random), () =>
        network.setLink(a, b, { minMs: 0.2, maxMs: 1, loss: 0 }),
      )
      return true
    },
    slowDisk: c => {
      const disk = anyDisk(c)
      disk.setLatency({ maxMs: c.random.between(1, 30), syncMaxMs: c.random.between(20, 2_000) })
      c.undoAfter(sampleMs(c.random), () => disk.setLatency(USUAL_LATENCY))
      return true
    },
    stepClock: c => {
      anyHost(c).stepWallClock(c.random.between(-1, 1) * c.random.pick([1_000, 1e5, 1e9]))
      return true
    },
    lag: c => {
      const host = anyHost(c)
      host.lag({ chance: c.random.between(0.01, 0.1), maxMs: c.random.between(5, 400) })
      c.undoAfter(sampleMs(c.random), () => host.lag({ chance: 0, maxMs: 0 }))
      return true
    },
  }
}
