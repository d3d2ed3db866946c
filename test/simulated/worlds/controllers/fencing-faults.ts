import { sampleWithin } from '../inject-faults.ts'
import { afterActivation, cutOff, kill, onActive, takeoverMs } from './lease-faults.ts'

/* The faults that make a takeover hard for the successor, or tempt it to fence more than it must. */

/** The ranges lie on both sides of each limit of `host-names.ts`. After 20 s a lookup fails. */
const LOOKUP_RANGES_MS = [
  [20, 1500],
  [1500, 3000],
  [3000, 8000],
  [8000, 40_000],
]

/** Makes a fault that hinders all standbys, and cuts off the host of the active NameNode. */
const hindering = hinder =>
  onActive((context, id) => {
    for (const other of context.world.nodes) if (other !== id) hinder(context, other)
    cutOff(context, id)
  })

function enterSafeMode({ world, random, undoAfter }, id) {
  const node = world.runningNameNodes.get(id)
  node?.setSafeMode(true)
  undoAfter(takeoverMs(random), () => node?.setSafeMode(false))
}

function becomeBusy({ world, random, undoAfter }, id) {
  undoAfter(random.between(0, 4000), () =>
    world.makeBusy(id, random.between(500, 14_000), random.pick(['lock', 'handlers'])),
  )
}

function slowLookups(context, id) {
  const { world, random, undoAfter } = context
  undoAfter(random.between(3000, 25_000), world.slowLookups(sampleWithin(random, LOOKUP_RANGES_MS)))
  if (random.chance(0.8)) cutOff(context, id)
}

/** Both daemons crash on a host that stays reachable. The controller is back before the NameNode. */
function crashBoth({ world, random }, id) {
  kill(world.controllers.get(id), random.between(200, 6000))
  kill(world.nameNodes.get(id), takeoverMs(random))
}

/** A NameNode becomes active while its controller cannot write the lease file, and is cut off. */
function lateLeaseFile(context, id) {
  const { world, random, undoAfter } = context
  const others = world.nodes.filter(other => other !== id)
  for (const other of others) {
    undoAfter(random.between(1000, 2500), world.failStateDisk(other))
  }
  kill(world.nameNodes.get(id), random.between(500, 3000))
  afterActivation(context, 300, next => cutOff(context, next))
}

export const FENCING_FAULTS = {
  unreadySuccessor: hindering(enterSafeMode),
  busySuccessor: hindering(becomeBusy),
  slowLookups: onActive(slowLookups),
  crashBoth: onActive(crashBoth),
  lateLeaseFile: onActive(lateLeaseFile),
}
