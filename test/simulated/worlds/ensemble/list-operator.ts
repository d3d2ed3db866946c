/*
 * A simulated operator who changes the quorum configuration in one of the manual's two ways.
 *
 * By restarts: the operator edits each zoo.cfg and restarts the servers one by one. New servers
 * start first, with an empty disk and the file `initialize`. Removed servers are stopped once a
 * leader has used the new configuration.
 *
 * By `reconfig`: the operator starts the new servers, repeats the request until it succeeds, and
 * stops the removed servers. The other servers keep their old zoo.cfg, even across restarts, until
 * the next change by restarts.
 *
 * The operator may also undo a change halfway, which is handled like any other change.
 *
 * The manual (deploy/manual/maintenance.md) requires that the new servers alone are not a majority.
 * So a change begins only when every server has the history.
 */
import { ZooKeeper } from '@baton/client'
import { SESSION_TIMEOUT_MS } from './ensemble.ts'

const LOOKS_EVERY_MS = 100
/**
 * The probability that the simulated operator hurries during a membership change. A hurried
 * operator takes the next step without waiting until the last restarted server serves again.
 */
const HURRY_CHANCE = 0.5
const HURRY_MS_MAX = 2_000
const TAKES_BACK_CHANCE = 0.2
const KEEPS_DISK_CHANCE = 0.5
const ASKS_FOR_MS = 3_000
/** The quorum port and the election port. */
const PORTS = [2888, 3888]
const MOVED_PORTS = [2889, 3889]

/**
 * Creates a quorum configuration from the ids of its voters and its observers. The servers in
 * `moved` get different quorum and election ports.
 */
const membershipOf = (voters, observers, moved = []) => {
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
  /** The quorum configuration in each server's zoo.cfg, by server id. */
  #lists = new Map()
  /** Servers that were removed and still have their disks. */
  #stopped = []
  /** Hosts that have never run a server. */
  #spare
  /**
   * The quorum configuration that was in force before the current membership change. It is
   * undefined if no change is in progress.
   */
  #before
  #byReconfig = false
  #target
  #hurries = false
  /** If true, new servers start with a zoo.cfg that lists them as observers. */
  #joinersObserve = false
  #nextMs = 0
  /**
   * The earliest time for the next `reconfig` request. Until then, the answer to the previous
   * request may still arrive.
   */
  #asksUntilMs = 0
  /**
   * True from the undoing of a `reconfig` until the request for the old configuration succeeds. The
   * first request may still be committed, even if the leader shows the old configuration.
   */
  #isUndoing = false

  constructor(world, { voters, observers, spare }) {
    this.#world = world
    this.#random = world.sim.random.fork('operator')
    this.#target = membershipOf(voters, observers)
    this.#spare = spare
    for (const sid of this.#target.all) this.#lists.set(sid, this.#target)
  }

  /** Returns the `server.N` lines in a server's zoo.cfg. */
  linesOf(sid) {
    return linesOf(this.#lists.get(sid))
  }

  /**
   * The ids of all servers that are voters in at least one quorum configuration that is still in
   * use.
   */
  get everyVoter() {
    const { sids } = this.#world
    const lists = [...sids.map(sid => this.#lists.get(sid)), this.#target, this.#before]
    return new Set(lists.flatMap(list => list?.voters ?? []))
  }

  /**
   * A description of what remains to be done in the membership change. It is undefined once every
   * server uses the target quorum configuration.
   */
  get isDue() {
    if (this.#before !== undefined) return `the list becomes ${this.#target.text}`
    const other = this.#world.sids.find(sid => !this.#isInForceAt(sid))
    return other && `server ${other} has another list than ${this.#target.text}`
  }

  /**
   * Starts a random membership change, and returns its description. Returns undefined if no change
   * is possible now.
   */
  change({ byReconfig }) {
    const { whole } = this.#world
    if (this.#before !== undefined) {
      if (byReconfig !== this.#byReconfig || !this.#random.chance(TAKES_BACK_CHANCE))
        return undefined
      ;[this.#before, this.#target] = [this.#target, this.#before]
      this.#isUndoing = byReconfig
      return 'is taken back'
    }
    if (!this.#target.all.every(sid => whole.has(sid))) return undefined
    // Start a reconfig only while all servers are serving. A server that is down could miss two
    // reconfigs, and might then not know any of the current members when it returns.
    if (byReconfig && this.#world.whoDoesNotServe() !== undefined) return undefined
    // A change adds at most two servers, so two unused hosts must be available.
    if (this.#spare.length + this.#stopped.length < 2) return undefined
    const [what, voters, observers = this.#target.observers] = this.#sample(byReconfig)
    const target = membershipOf(voters, observers)
    // A change by restarts works by editing zoo.cfg. After a `reconfig`, a server's zoo.cfg may be
    // outdated and already contain the target configuration. There would then be nothing to edit,
    // so only another `reconfig` can make this change.
    const isOld = target.all.some(sid => this.#lists.get(sid)?.text === target.text)
    if (isOld && !byReconfig) return undefined
    this.#hurries = this.#random.chance(HURRY_CHANCE)
    this.#begins(target, byReconfig)
    return what
  }

  reconfigureTo({ voters, observers, moved, joinersObserve = false }) {
    this.#joinersObserve = joinersObserve
    this.#begins(membershipOf(voters, observers, moved), true)
  }

  #begins(target, byReconfig) {
    this.#before = this.#target
    this.#byReconfig = byReconfig
    this.#target = target
    this.#look()
  }

  /**
   * Makes the simulated operator stop hurrying. From now on, each step of a membership change waits
   * until all servers are serving.
   */
  calmDown() {
    this.#hurries = false
  }

  /**
   * True if server `sid` could rejoin after losing its disk. It would then know only the servers in
   * its zoo.cfg. Those servers, not counting `sid`, must be a majority of both the old and the new
   * quorum configuration.
   */
  mayWipe(sid) {
    const known = this.#listOnceWiped(sid).all.filter(other => other !== sid)
    return [this.#target, this.#before ?? this.#target].every(({ voters }) => {
      return voters.filter(other => known.includes(other)).length * 2 > voters.length
    })
  }

  onWiped(sid) {
    this.#lists.set(sid, this.#listOnceWiped(sid))
  }

  /**
   * Returns the quorum configuration for the zoo.cfg of a server whose disk is wiped. The server
   * loses what it learned from reconfigs, so an outdated zoo.cfg is replaced with the current
   * configuration.
   */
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

  /**
   * Picks a server to add to the ensemble. It is either a new server, or a server that was removed
   * earlier and still has its old disk.
   */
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
    // Wait only for the servers whose zoo.cfg lists the current leader as a voter. The other
    // servers cannot find that leader, so they cannot serve yet.
    const mayServe = sids.filter(sid => this.#lists.get(sid).voters.includes(leader))
    return leader !== undefined && this.#world.whoDoesNotServe(mayServe) === undefined
  }

  /** Takes the next step of the membership change. Returns false if the change is complete. */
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
    if (this.#isUndoing || (this.#byReconfig && !this.#isInForceAt(this.#world.leader()))) {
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

  /**
   * True if server `sid` reports that it uses the quorum configuration that the current change aims
   * for.
   */
  #isInForceAt(sid) {
    const voters = this.#world.running.get(sid)?.view().peer.voters
    if (voters === undefined || [...voters.keys()].join() !== this.#target.voters.join())
      return false
    return this.#target.moved.every(
      one => voters.get(one).server_addresses[0] === `s${one}:${MOVED_PORTS[0]}`,
    )
  }

  /**
   * Sends a `reconfig` request. The answer may be lost, so the operator later reads the
   * leader's quorum configuration to see whether the request took effect.
   */
  #reconfigure() {
    const { sim, connectString } = this.#world
    if (sim.now < this.#asksUntilMs) return
    this.#asksUntilMs = sim.now + ASKS_FOR_MS
    const target = this.#target
    sim.note('operator', 'reconfig', this.#target.text)
    this.onReconfigure()
    sim.host('admin').spawn('reconfig', async (runtime, self) => {
      runtime.clock.after(ASKS_FOR_MS, () => self.exit(0))
      const zk = new ZooKeeper({ runtime, connectString, sessionTimeoutMs: SESSION_TIMEOUT_MS })
      try {
        await zk.reconfig({ members: linesOf(target) })
        if (target === this.#target) this.#isUndoing = false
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
    this.#lists.set(
      sid,
      this.#joinersObserve ? membershipOf(this.#before.voters, [sid]) : this.#target,
    )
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
