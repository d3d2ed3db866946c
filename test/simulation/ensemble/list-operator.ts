/*
 * An operator who changes the list of servers, in one of two ways as the manuals tell.
 *
 * By restarts: writes it into zoo.cfg of each server and restarts one after another, new ones first, with
 * an empty disk and the file `initialize`. Servers that are not in it any more are stopped once somebody
 * has led with it.
 *
 * By `reconfig`: starts the new servers, asks for the list until it is in force, and stops who is not in it.
 * zoo.cfg of the others stays as it was, however often they start again, until the next change by restarts.
 *
 * A change may be taken back half-way, and that is one like any other.
 *
 * What the manual asks (deploy/changes.md, the list of coordination servers): the new servers
 * alone are no majority of the new list. So a change begins when every server had the history.
 */
import { ZooKeeper } from '@baton/client'
import { SESSION_TIMEOUT_MS } from './ensemble.ts'

const LOOKS_EVERY_MS = 100
/** One in a hurry does not wait until the server serves that it restarted last. */
const HURRY_CHANCE = 0.5
const HURRY_MS_MAX = 2_000
const TAKES_BACK_CHANCE = 0.2
const KEEPS_DISK_CHANCE = 0.5
const ASKS_FOR_MS = 3_000
/** For the quorum and for elections. */
const PORTS = [2888, 3888]
const MOVED_PORTS = [2889, 3889]

/** A list: who votes, who follows without a vote, and who has other ports than at first. */
const listOf = (voters, observers, moved = []) => {
  const [first, second] = [voters, observers].map(sids => [...sids].sort((a, b) => a - b))
  return {
    voters: first,
    observers: second,
    moved,
    all: [...first, ...second],
    text: `${first}|${second}`,
  }
}

export class ListOperator {
  onReconfigure = () => {}
  #world
  #random
  /** As zoo.cfg of each server has it. */
  #lists = new Map()
  /** Servers that were taken out, with their disks. */
  #stopped = []
  /** Hosts where no server ever was. */
  #spare
  /** The change that is under way: the list before it, and whether `reconfig` makes it. */
  #before
  #byReconfig = false
  #target
  #hurries = false
  /** New servers start with a zoo.cfg that lists them as observers. */
  #joinersObserve = false
  #nextMs = 0
  /** Until then the last `reconfig` may be answered. */
  #asksUntilMs = 0

  constructor(world, { voters, observers, spare }) {
    this.#world = world
    this.#random = world.sim.random.fork('operator')
    this.#target = listOf(voters, observers)
    this.#spare = spare
    for (const sid of this.#target.all) this.#lists.set(sid, this.#target)
  }

  /** The `server.N` lines of one of them. */
  linesOf(sid) {
    return linesOf(this.#lists.get(sid))
  }

  /** All that vote in a list that somebody has. */
  get everyVoter() {
    const { sids } = this.#world
    const lists = [...sids.map(sid => this.#lists.get(sid)), this.#target, this.#before]
    return new Set(lists.flatMap(list => list?.voters ?? []))
  }

  /** undefined: no change is under way, and every server goes by the list that was asked for. */
  get isDue() {
    if (this.#before !== undefined) return `the list becomes ${this.#target.text}`
    const other = this.#world.sids.find(sid => !this.#isInForceAt(sid))
    return other && `server ${other} has another list than ${this.#target.text}`
  }

  /** What is asked for; undefined: not now. */
  change({ byReconfig }) {
    const { whole } = this.#world
    if (this.#before !== undefined) {
      if (byReconfig !== this.#byReconfig || !this.#random.chance(TAKES_BACK_CHANCE))
        return undefined
      ;[this.#before, this.#target] = [this.#target, this.#before]
      this.#asksUntilMs = 0
      return 'is taken back'
    }
    if (!this.#target.all.every(sid => whole.has(sid))) return undefined
    // Who misses two changes that zoo.cfg tells nothing of may know nobody any more.
    if (byReconfig && this.#world.whoDoesNotServe() !== undefined) return undefined
    // A list grows by two at most.
    if (this.#spare.length + this.#stopped.length < 2) return undefined
    const [what, voters, observers = this.#target.observers] = this.#sample(byReconfig)
    const target = listOf(voters, observers)
    // What zoo.cfg says already, and `reconfig` changed, comes back by `reconfig` alone.
    const isOld = target.all.some(sid => this.#lists.get(sid)?.text === target.text)
    if (isOld && !byReconfig) return undefined
    this.#hurries = this.#random.chance(HURRY_CHANCE)
    this.#begins(target, byReconfig)
    return what
  }

  reconfigureTo({ voters, observers, moved, joinersObserve = false }) {
    this.#joinersObserve = joinersObserve
    this.#begins(listOf(voters, observers, moved), true)
  }

  #begins(target, byReconfig) {
    this.#before = this.#target
    this.#byReconfig = byReconfig
    this.#target = target
    this.#look()
  }

  /** From now on each step waits until all serve. */
  calmDown() {
    this.#hurries = false
  }

  /** Those it finds by its zoo.cfg are more than half of each list, without it. */
  mayWipe(sid) {
    const known = this.#listOnceWiped(sid).all.filter(other => other !== sid)
    return [this.#target, this.#before ?? this.#target].every(({ voters }) => {
      return voters.filter(other => known.includes(other)).length * 2 > voters.length
    })
  }

  onWiped(sid) {
    this.#lists.set(sid, this.#listOnceWiped(sid))
  }

  /** With its disk it loses what `reconfig` made of its zoo.cfg, which may be of long ago. */
  #listOnceWiped(sid) {
    const list = this.#lists.get(sid)
    const isKnown = list === this.#target || list === this.#before
    return isKnown ? list : (this.#before ?? this.#target)
  }

  #sample(byReconfig) {
    const random = this.#random
    const { observers } = this.#target
    const left = [...this.#target.voters]
    const takeOut = () => left.splice(random.int(left.length), 1)[0]
    if (byReconfig && random.chance(0.3)) {
      const [first, ...others] = observers
      if (first !== undefined) return ['has an observer vote', [...left, first], others]
      if (left.length > 2) {
        const one = takeOut()
        return ['has a voter observe', left, [one]]
      }
    }
    if (left.length > 2 && random.chance(0.4)) {
      takeOut()
      return ['has one replaced', [...left, this.#oneMore(left)]]
    }
    if (left.length > 3) {
      takeOut()
      takeOut()
      return ['shrinks', left]
    }
    const one = this.#oneMore(left)
    if (left.length < 3) return ['grows', [...left, one]]
    return ['grows', [...left, one, this.#oneMore([...left, one])]]
  }

  /** One that was taken out before comes back with its old disk, or a new one comes. */
  #oneMore(others) {
    const fresh = this.#spare.filter(sid => !others.includes(sid))
    const old = this.#stopped.filter(sid => !others.includes(sid))
    const isFresh =
      old.length === 0 || (fresh.length > 0 && !this.#random.chance(KEEPS_DISK_CHANCE))
    return this.#random.pick(isFresh ? fresh : old)
  }

  #look() {
    const { sim } = this.#world
    sim.schedule(sim.now + LOOKS_EVERY_MS, () => {
      if (this.#mayGoOn() && !this.#step()) {
        this.#before = undefined
        sim.note('operator', 'the list is changed', this.#target.text)
      } else this.#look()
    })
  }

  #mayGoOn() {
    const { sim, sids } = this.#world
    if (this.#hurries && sim.now >= this.#nextMs) return true
    const leader = this.#world.leader()
    // Who never had a list with the leader in it does not know where that is.
    const mayServe = sids.filter(sid => this.#lists.get(sid).voters.includes(leader))
    return leader !== undefined && this.#world.whoDoesNotServe(mayServe) === undefined
  }

  /** False: nothing is left to be done. */
  #step() {
    const { sids, sim } = this.#world
    this.#nextMs = sim.now + this.#random.between(0, HURRY_MS_MAX)
    const missing = this.#target.all.filter(sid => !sids.includes(sid))
    if (missing.length > 0) {
      for (const sid of missing) this.#begin(sid)
      return true
    }
    const old = this.#target.all.filter(sid => !this.#has(sid))
    if (!this.#byReconfig && old.length > 0) {
      this.#restart(this.#random.pick(old))
      return true
    }
    if (this.#byReconfig && !this.#isInForceAt(this.#world.leader())) {
      this.#reconfigure()
      return true
    }
    const surplus = sids.filter(sid => !this.#target.all.includes(sid))
    const isEstablished = this.#byReconfig || this.#has(this.#world.leader())
    if (surplus.length > 0 && isEstablished) this.#stop(this.#random.pick(surplus))
    return surplus.length > 0
  }

  #has(sid) {
    return this.#lists.get(sid)?.text === this.#target.text
  }

  /** As that server says. */
  #isInForceAt(sid) {
    const voters = this.#world.running.get(sid)?.view().peer.voters
    if (voters === undefined || [...voters.keys()].join() !== this.#target.voters.join())
      return false
    return this.#target.moved.every(
      one => voters.get(one).server_addresses[0] === `s${one}:${MOVED_PORTS[0]}`,
    )
  }

  /** Whatever comes of it is seen by the list that holds then. */
  #reconfigure() {
    const { sim, connectString } = this.#world
    if (sim.now < this.#asksUntilMs) return
    this.#asksUntilMs = sim.now + ASKS_FOR_MS
    const members = linesOf(this.#target)
    sim.note('operator', 'reconfig', this.#target.text)
    this.onReconfigure()
    sim.host('admin').spawn('reconfig', async (runtime, self) => {
      runtime.clock.after(ASKS_FOR_MS, () => self.exit(0))
      const zk = new ZooKeeper({ runtime, connectString, sessionTimeoutMs: SESSION_TIMEOUT_MS })
      try {
        await zk.reconfig({ members })
        this.#world.options.count('reconfig ok')
      } catch (error) {
        this.#world.options.count(`reconfig ${error.codeName}`)
      }
      this.#asksUntilMs = 0
      self.exit(0)
    })
  }

  #begin(sid) {
    this.#note(sid, 'starts')
    const isNew = this.#spare.includes(sid)
    if (isNew) this.#world.host(sid).disk.put('/data/initialize', new Uint8Array(0))
    this.#spare = this.#spare.filter(other => other !== sid)
    this.#stopped = this.#stopped.filter(other => other !== sid)
    this.#lists.set(sid, this.#joinersObserve ? listOf(this.#before.voters, [sid]) : this.#target)
    this.#world.addServer(sid).start()
  }

  #restart(sid) {
    this.#note(sid, 'restarts')
    this.#lists.set(sid, this.#target)
    this.#world.servers.get(sid).process?.kill({ sockets: 'end' })
  }

  #stop(sid) {
    this.#note(sid, 'stops')
    this.#stopped.push(sid)
    this.#lists.delete(sid)
    this.#world.removeServer(sid)
  }

  #note(sid, what) {
    this.#world.sim.note('operator', `${what} server ${sid}`, `for ${this.#target.text}`)
  }
}

function linesOf({ voters, observers, moved }) {
  const ports = sid => (moved.includes(sid) ? MOVED_PORTS : PORTS).join(':')
  const line = (sid, role = '') => `server.${sid}=s${sid}:${ports(sid)}${role};s${sid}:2181`
  return [...voters.map(sid => line(sid)), ...observers.map(sid => line(sid, ':observer'))]
}
