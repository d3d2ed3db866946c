import { BACK_MS, SESSION_TIMEOUT_MS } from './cluster-conf.ts'
import { JOURNAL_HOSTS } from './journal-quorum.ts'
import { hasValidLease } from './tree-spy.ts'
import { hasLostCluster, watchdogsOn } from './watchdog.ts'

/** The time that a stopped controller may need to reconnect to ZooKeeper and withdraw its lease. */
const WITHDRAW_MS = 3000
/** The time that a watchdog may need to notice that its host is cut off. */
const WATCHDOG_MS = 1500

const untilFrozenMs = old => Math.min(old.controllerBackMs + BACK_MS, old.watchedMs + WATCHDOG_MS)

/**
 * The manual's cases of "Two active NameNodes", as far as the simulation can
 * produce them. `situation` quotes the page. `applies` gets the facts about the old NameNode (see
 * `#factsOf`), and `untilMs` returns the time by which it must be frozen, a standby or dead.
 */
export const LIMITS = [
  {
    situation: 'A script such as `shell(/bin/true)` reports a false success while the lease is off',
    applies: old => old.wasFalselyFenced && old.hadNoLease,
    untilMs: () => Infinity,
  },
  {
    situation: "or while the old NameNode's controller is down",
    applies: old => old.wasFalselyFenced && old.hadNoController,
    untilMs: () => Infinity,
  },
  {
    situation: 'Its controller is down or hangs, and [the watchdog cannot act]',
    applies: old => old.wasCutOff && !old.wasStopped && !old.wasWatchdogHeard,
    untilMs: untilFrozenMs,
  },
  {
    situation: 'Its controller is down or hangs, on a host that the standby reaches',
    applies: old => old.haveMethodsFailed && !old.wasStopped && !old.wasWatchdogHeard,
    untilMs: untilFrozenMs,
  },
  {
    situation: 'You have stopped a controller that could not withdraw its lease',
    applies: old =>
      (old.wasCutOff || old.haveMethodsFailed) && old.couldNotWithdraw && !old.wasWatchdogHeard,
    untilMs: untilFrozenMs,
  },
  {
    situation: 'A restarted controller cannot resume its lease',
    applies: old => (old.wasCutOff || old.haveMethodsFailed) && old.cannotResumeLease,
    untilMs: old => old.inContactMs + 2 * SESSION_TIMEOUT_MS,
  },
  {
    situation: 'You have made it active by hand, and it hangs or is cut off',
    applies: old => old.isUnrecorded && old.wasCutOff,
    untilMs: old => old.inContactMs + 2 * SESSION_TIMEOUT_MS,
  },
  {
    situation: 'You have changed roles by hand while the coordination service was unreachable',
    applies: old => old.isUnrecorded && old.isForgotten,
    untilMs: () => Infinity,
  },
]

/**
 * Checks that no two NameNode processes are active at the same time, except as `LIMITS` allows. A
 * process that a fault has stalled counts as active. A process that its controller has frozen with
 * SIGSTOP does not count, but it must not get SIGCONT once another NameNode has been active.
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
  /** The last time at which each controller could not have withdrawn its lease, by NameNode id. */
  #hinderedMs = new Map()
  /**
   * The takeovers from stalled NameNodes that a script has only pretended to fence, by NameNode id.
   * Such a NameNode may have a queued `transitionToActive`, and then becomes active after its successor.
   */
  #falselyFenced = new Map()
  /** The last time at which each host was not cut off or had no running watchdog, by NameNode id. */
  #unwatchedMs = new Map()
  /** The last time at which `#canHearWatchdog` was false, by NameNode id. */
  #unheardMs = new Map()

  constructor(violation, cluster) {
    this.#violation = violation
    this.#cluster = cluster
  }

  on(seen) {
    const { now } = this.#cluster.sim
    this.#noteHosts()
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
        return void this.#ends.set(seen.node, {
          ...seen,
          atMs: now,
          couldNotWithdraw: seen.wasStopped && now - this.#hinderedMs.get(seen.node) < WITHDRAW_MS,
        })
      case 'movedByHand':
        return this.#onMovedByHand(seen)
      case 'stateLost':
        for (const process of this.#active.values())
          process.isForgotten ||= process.knownOnlyTo === seen.node
        return
      case 'linkBroken':
        if (seen.target === 'zk') this.#hinderedMs.set(seen.by, now)
        return
      case 'fenceStarted':
        if (seen.by === this.#attempt.by) this.#attempt.methodStartsMs.push(now)
        return
      case 'fenceEnded':
        if (seen.by === this.#attempt.by && seen.ok && seen.isFalse)
          this.#attempt.liedAbout.add(seen.target)
        return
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

  #noteHosts() {
    const { by, cutOff, liedAbout, withoutLease, withoutController } = this.#attempt
    const cluster = this.#cluster
    for (const node of cluster.nodes) {
      const hasWatchdog = watchdogsOn(cluster.sim.host(node)).some(({ paused }) => !paused)
      if (!hasWatchdog || !hasLostCluster(cluster, node, other => cluster.isBlocked(node, other)))
        this.#unwatchedMs.set(node, cluster.sim.now)
      if (!hasWatchdog || !this.#canHearWatchdog(node)) this.#unheardMs.set(node, cluster.sim.now)
      const isTakenOver = by !== undefined && by !== node
      if (isTakenOver || !cluster.canWriteZnodes(node)) this.#hinderedMs.set(node, cluster.sim.now)
      if (!isTakenOver) continue
      if (cluster.isCutOff(by, node)) cutOff.add(node)
      if (liedAbout.has(node) && !cluster.runningControllers.has(node)) withoutController.add(node)
      // The successor's own breadcrumb voids the lease too, which is no excuse.
      const isNamed = cluster.znodes.crumb?.includes(node)
      if (isNamed && !hasValidLease(node)) withoutLease.add(node)
    }
  }

  /** True if the host is cut off from the other NameNodes, and reaches JournalNodes that all run. */
  #canHearWatchdog(node) {
    const cluster = this.#cluster
    const isReached = name =>
      cluster.journalNodes.get(name)?.process?.paused === false && !cluster.isCutOff(node, name)
    const others = cluster.nodes.filter(other => other !== node)
    return others.every(other => cluster.isBlocked(node, other)) && JOURNAL_HOSTS.every(isReached)
  }

  #onActivated({ pid, node }) {
    const isUnrecorded = !this.#named.includes(node)
    this.#active.set(pid, { pid, node, isUnrecorded, outOfContactMs: -Infinity })
    for (const other of this.#active.values()) if (other.node !== node) other.replacedBy = node
    this.#judge(node, 'became active')
  }

  /** Without the coordination service, only the formerly active controller remembers to ask. */
  #onMovedByHand({ from, to }) {
    const cluster = this.#cluster
    const isDown = cluster.server.process?.paused !== false
    if (!isDown && !cluster.nodes.every(id => cluster.isCutOff(id, 'zk'))) return
    const process = this.#active.get(cluster.nameNodes.get(to).process?.pid)
    if (process !== undefined) process.knownOnlyTo = from
  }

  #onDeactivated({ pid, node }) {
    this.#active.delete(pid)
    this.#falselyFenced.delete(node)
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
    for (const node of this.#attempt.liedAbout) {
      if (!this.#cluster.isAnswering(node))
        this.#falselyFenced.set(node, this.#describeTakeover({ node }))
    }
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
    const { cutOff, liedAbout, methodStartsMs, isCanceled } = this.#attempt
    const { controllers, methods, sim } = this.#cluster
    const hadController =
      controllers.get(node).process !== undefined ||
      this.#ends.get(node)?.atMs >= methodStartsMs.at(-1)
    const haveAllRun = methodStartsMs.length >= methods.length && !isCanceled
    return {
      wasCutOff: cutOff.has(node),
      haveMethodsFailed: haveAllRun && hadController,
      wasWatchdogHeard: sim.now - this.#unheardMs.get(node) > WATCHDOG_MS && !liedAbout.has(node),
      ...this.#describeLie(node),
    }
  }

  #describeLie(node) {
    const { liedAbout, withoutLease, withoutController } = this.#attempt
    return {
      wasFalselyFenced: liedAbout.has(node),
      hadNoLease: withoutLease.has(node),
      hadNoController: withoutController.has(node),
    }
  }

  #onPolled() {
    const cluster = this.#cluster
    for (const process of this.#active.values()) {
      // As with Hadoop, a controller that wins the lock does not send its own NameNode to standby.
      const canLearn = cluster.isInContact(process.node) && this.#attempt.by !== process.node
      // A NameNode that takes no calls cannot be asked to step down.
      if (!canLearn || !cluster.isAnswering(process.node)) process.outOfContactMs = cluster.sim.now
    }
    const newest = [...this.#active.values()].findLast(({ pid }) => !this.#frozen.has(pid))
    if (newest !== undefined) this.#judge(newest.node, 'stays active')
  }

  #factsOf({ node, takeover, isUnrecorded, isForgotten, outOfContactMs }) {
    const cluster = this.#cluster
    const { process } = cluster.controllers.get(node)
    const { wasStopped = false, couldNotWithdraw = false } = process ? {} : this.#ends.get(node)
    return {
      ...takeover,
      isUnrecorded,
      isForgotten,
      /** True if the controller is down after a planned stop. */
      wasStopped,
      couldNotWithdraw,
      cannotResumeLease: cluster.cannotResumeLease(node),
      controllerBackMs: process?.paused ? Infinity : cluster.controllerBackMs(node),
      watchedMs: this.#unwatchedMs.get(node),
      /** The time since which the NameNode and its controller run and reach ZooKeeper. */
      inContactMs: outOfContactMs,
    }
  }

  #judge(node, what) {
    const cluster = this.#cluster
    for (const other of this.#active.values()) {
      if (other.node === node || this.#frozen.has(other.pid)) continue
      const facts = this.#factsOf(other)
      // A NameNode that finishes its activation after its successor is itself the old one.
      const takeover = this.#falselyFenced.get(node)
      const olds = takeover ? [facts, this.#factsOf({ node, takeover })] : [facts]
      const limit = LIMITS.find(row =>
        olds.some(old => row.applies(old) && cluster.sim.now < row.untilMs(old)),
      )
      if (limit !== undefined) cluster.excuse(limit.situation)
      else {
        const text = `${node} ${what} while ${other.node} is alive and active`
        this.#violation(`${text} (${Object.keys(facts).filter(name => facts[name] === true)})`)
      }
    }
  }
}

function newAttempt(by) {
  return {
    by,
    cutOff: new Set(),
    liedAbout: new Set(),
    withoutLease: new Set(),
    withoutController: new Set(),
    methodStartsMs: [],
    isCanceled: false,
  }
}
