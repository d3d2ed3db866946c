import { BACK_MS, SESSION_TIMEOUT_MS } from './cluster-conf.ts'

/**
 * The cases of deploy/failover.md, "Two active NameNodes", as far as the simulation can produce
 * them. `situation` quotes the page. `applies` gets the facts about the old NameNode (see
 * `#factsOf`), and `untilMs` returns the time by which it must be frozen, a standby or dead.
 */
export const LIMITS = [
  {
    situation: 'A script such as `shell(/bin/true)` reports a false success while the lease is off',
    applies: old => old.wasLeaseSkipped,
    untilMs: () => Infinity,
  },
  {
    situation: 'The old controller has crashed or stalls, and its host is cut off',
    applies: old => old.wasCutOff && !old.wasStopped,
    untilMs: old => old.controllerBackMs + BACK_MS,
  },
  {
    situation: 'has crashed or stalls, and its host is cut off or every fencing method fails',
    applies: old => old.haveMethodsFailed && !old.wasStopped,
    untilMs: old => old.controllerBackMs + BACK_MS,
  },
  {
    situation: 'You stop a controller whose log says that it cannot withdraw its lease',
    applies: old => (old.wasCutOff || old.haveMethodsFailed) && old.hasWarned,
    untilMs: old => old.controllerBackMs + BACK_MS,
  },
  {
    situation: 'cannot resume its lease: it lacks its state directory',
    applies: old => (old.wasCutOff || old.haveMethodsFailed) && old.hasLostState,
    untilMs: old => old.inContactMs + 2 * SESSION_TIMEOUT_MS,
  },
  {
    situation: 'You make a NameNode active by hand, and its host is cut off',
    applies: old => old.isUnrecorded && old.wasCutOff,
    untilMs: old => old.inContactMs + 2 * SESSION_TIMEOUT_MS,
  },
]

/**
 * Checks that no two NameNode processes are active at the same time, except as `LIMITS` allows. A
 * process that a fault has stalled counts as active. A process that its controller has frozen with
 * SIGSTOP does not count, but it must not get SIGCONT once another NameNode has been active. The
 * rules are guaranteed, and checked, only if the lease is on or no method reports a false success.
 */
export class OneActiveChecker {
  #violation
  #cluster
  /** What is known about each active process, by pid, in the order of their activation. */
  #active = new Map()
  #frozen = new Set()
  /** The ids of the NameNodes in the breadcrumb. */
  #named = []
  /** What has happened since the lock was last taken. */
  #attempt = newAttempt(undefined)
  /** How the last process of each controller has ended, by NameNode id. */
  #ends = new Map()
  /**
   * The ids of the stalled NameNodes that a script has only pretended to fence. Such a NameNode may
   * have a queued `transitionToActive`, and then becomes active after its successor.
   */
  #falselyFenced = new Set()

  constructor(violation, cluster) {
    this.#violation = violation
    this.#cluster = cluster
  }

  on(seen) {
    const { now } = this.#cluster.sim
    this.#noteCuts()
    switch (seen.kind) {
      case 'nameNodeSignalled':
        if (seen.signal === 'stop') this.#frozen.add(seen.pid)
        if (seen.signal === 'continue') this.#onContinued(seen.pid)
        return
      case 'nameNodeState':
        return seen.state === 'active' ? this.#onActivated(seen) : this.#onDeactivated(seen)
      case 'nameNodeEnded':
        return this.#onDeactivated(seen)
      case 'controllerEnded':
        return void this.#ends.set(seen.node, { ...seen, atMs: now })
      case 'fenceStarted':
        if (seen.by !== this.#attempt.by) return
        this.#attempt.methodStartsMs.push(now)
        this.#attempt.target = seen.target
        return
      case 'leaseSkipped':
        return this.#onLeaseSkipped()
      case 'fenceCanceled':
        if (seen.by === this.#attempt.by) this.#attempt.isCanceled = true
        return
      case 'treeChanged':
        return this.#onTree(seen)
      case 'transitionSent':
        if (seen.call !== 'transitionToActive') return
        this.#falselyFenced.delete(seen.to)
        return this.#judge(seen.to, 'was told to be active')
      case 'polled':
        return this.#onPolled()
      default:
    }
  }

  #noteCuts() {
    const { by, cutOff } = this.#attempt
    if (by === undefined) return
    for (const { node } of this.#active.values()) {
      if (node !== by && this.#cluster.isCutOff(by, node)) cutOff.add(node)
    }
  }

  #onActivated({ pid, node }) {
    const isUnrecorded = !this.#named.includes(node)
    this.#active.set(pid, { pid, node, isUnrecorded, outOfContactMs: -Infinity })
    for (const other of this.#active.values()) if (other.node !== node) other.replacedBy = node
    this.#judge(node, 'became active')
  }

  #onDeactivated({ pid, node }) {
    this.#active.delete(pid)
    this.#falselyFenced.delete(node)
  }

  #onLeaseSkipped() {
    const { target } = this.#attempt
    this.#attempt.wasLeaseSkipped = true
    if (this.#cluster.nameNodes.get(target)?.process?.paused) this.#falselyFenced.add(target)
  }

  #onContinued(pid) {
    const { node, replacedBy } = this.#active.get(pid) ?? {}
    if (!this.#frozen.delete(pid) || replacedBy === undefined) return
    this.#violation(`${node} was continued although ${replacedBy} has been active in its place`)
  }

  #onTree({ before, after }) {
    if (before.lock?.owner !== after.lock?.owner) this.#attempt = newAttempt(after.lock?.names)
    if (before.crumb === after.crumb) return
    this.#named = after.crumb?.split('+') ?? []
    for (const process of this.#active.values()) {
      if (!this.#named.includes(process.node)) process.takeover ??= this.#describeTakeover(process)
      else if (!this.#frozen.has(process.pid) && !this.#isRivaled(process)) {
        Object.assign(process, { isUnrecorded: false, takeover: undefined, replacedBy: undefined })
      }
    }
  }

  /** True while the NameNode that took over is active too. A pause then only records them both. */
  #isRivaled({ replacedBy }) {
    return [...this.#active.values()].some(({ node }) => node === replacedBy)
  }

  /**
   * Describes the takeover that has just left this NameNode out of the breadcrumb. Failed methods
   * are no excuse if the controller was down all the while, because its port then shows that.
   */
  #describeTakeover({ node }) {
    const { cutOff, methodStartsMs, isCanceled, wasLeaseSkipped } = this.#attempt
    const { controllers, methods } = this.#cluster
    const hadController =
      controllers.get(node).process !== undefined ||
      this.#ends.get(node).atMs >= methodStartsMs.at(-1)
    const haveAllRun = methodStartsMs.length >= methods.length && !isCanceled
    return {
      wasCutOff: cutOff.has(node),
      haveMethodsFailed: haveAllRun && hadController,
      wasLeaseSkipped,
    }
  }

  #onPolled() {
    const cluster = this.#cluster
    for (const process of this.#active.values()) {
      // As with Hadoop, a controller that wins the lock does not send its own NameNode to standby.
      const canLearn = cluster.isInContact(process.node) && this.#attempt.by !== process.node
      if (!canLearn) process.outOfContactMs = cluster.sim.now
    }
    const newest = [...this.#active.values()].findLast(({ pid }) => !this.#frozen.has(pid))
    if (newest !== undefined) this.#judge(newest.node, 'stays active')
  }

  #factsOf({ node, takeover, isUnrecorded, outOfContactMs }) {
    const cluster = this.#cluster
    const { process } = cluster.controllers.get(node)
    const { wasStopped = false, hasWarned = false } = process ? {} : this.#ends.get(node)
    return {
      ...takeover,
      isUnrecorded,
      /** True if the controller is down after a planned stop. */
      wasStopped,
      hasWarned,
      hasLostState: cluster.hasLostState(node),
      controllerBackMs: process?.paused ? Infinity : cluster.controllerBackMs(node),
      /** The time since which the NameNode and its controller run and reach ZooKeeper. */
      inContactMs: outOfContactMs,
    }
  }

  #judge(node, what) {
    const cluster = this.#cluster
    for (const other of this.#active.values()) {
      if (other.node === node || this.#frozen.has(other.pid)) continue
      const facts = this.#factsOf(other)
      facts.wasLeaseSkipped ||= this.#falselyFenced.has(node)
      const limit = LIMITS.find(row => row.applies(facts) && cluster.sim.now < row.untilMs(facts))
      if (limit !== undefined) cluster.count(`known limit: ${limit.situation}`)
      else {
        const text = `${node} ${what} while ${other.node} is alive and active`
        this.#violation(`${text} (${Object.keys(facts).filter(name => facts[name] === true)})`)
      }
    }
  }
}

function newAttempt(by) {
  return { by, cutOff: new Set(), methodStartsMs: [], isCanceled: false }
}
