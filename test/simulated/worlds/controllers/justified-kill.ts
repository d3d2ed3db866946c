import { HUNG_LIMIT_MS, JOURNAL_TIMEOUT_MS, LEASE_MS } from './cluster-conf.ts'
import { isCollecting } from './jvm.ts'
import { RISKS } from './risks.ts'
import { hasLostCluster, REPAIRED_MS } from './watchdog.ts'

/**
 * The longest time that an answer may be in transit to a controller. The checker therefore accepts
 * a kill that is based on information of up to this age.
 */
const ANSWER_MS = 2500
/** The time that a controller may need to learn that its NameNode has stepped down. */
const LEARN_MS = 1000
/** A controller records this often that it still runs. */
const HEARTBEAT_MS = 2000

/**
 * Checks that a controller kills its NameNode only if the true state of the simulated cluster
 * justifies the kill. This checker shares no code with `kill-decision.ts`, and does not rely on
 * what a controller reports.
 */
export class JustifiedKillChecker {
  #violation
  #cluster
  /** What is known about each NameNode process, by pid. */
  #processes = new Map()
  /** For each NameNode, the last time at which it was a standby and its controller was running. */
  #readyMs = new Map()
  /** For each NameNode, the first and the last moment of the latest cut of its host. */
  #cuts = new Map()
  /** For each NameNode, the last time at which its controller was neither dead nor stalled. */
  #controllerRanMs = new Map()
  #breadcrumb = []
  #promisedEpoch = 0
  #isPaused = false
  /** The newest entry that a NameNode has applied, until the writer has its acknowledgment. */
  #unacknowledged
  #applied = new Set()

  constructor(violation, cluster) {
    this.#violation = violation
    this.#cluster = cluster
  }

  on(seen) {
    const { now } = this.#cluster.sim
    const process = this.#processes.get(seen.pid)
    switch (seen.kind) {
      case 'nameNodeStarted':
        return void this.#processes.set(seen.pid, { mayBeActive: false, rejectedPorts: new Set() })
      case 'transitionSent':
        if (seen.call === 'transitionToActive') this.#processOf(seen.to).activationPort = seen.port
        return
      case 'rejectedAsTooBusy':
        if (seen.by !== seen.node) return
        this.#processOf(seen.node).rejectedPorts?.add(seen.port)
        this.#processOf(seen.node).rejectedMs = now
        return
      case 'stateAsked':
        if (seen.by === seen.node) this.#processOf(seen.node).askedMs = now
        return
      case 'transitionReceived':
        return this.#onTransition(seen)
      case 'nameNodeState':
        process.mayBeActive = seen.state === 'active'
        if (process.mayBeActive) process.ownEpoch = this.#promisedEpoch
        else process.steppedDownMs = now
        return
      case 'epochPromised':
        this.#promisedEpoch = seen.epoch
        return
      case 'treeChanged':
        return this.#onTree(seen)
      case 'roleHeld':
        this.#processOf(seen.node).isActivationOver = true
        return
      case 'fenceStarted':
        Object.assign(this.#processOf(seen.target), { askedToStepDownBy: undefined, fencedMs: now })
        return
      case 'paused':
      case 'pauseOver':
        this.#isPaused = seen.kind === 'paused'
        return
      case 'entryApplied':
        if (!this.#applied.has(seen.entry)) this.#unacknowledged = seen.entry
        return void this.#applied.add(seen.entry)
      case 'writeAcknowledged':
        if (seen.entry === this.#unacknowledged) this.#unacknowledged = undefined
        return
      case 'polled':
        this.#noteCuts()
        this.#noteControllers()
        return this.#noteSuccessors()
      case 'nameNodeSignalled':
        if (seen.signal === 'stop' && process.frozenMs === undefined) this.#onFrozen(seen, process)
        if (seen.signal === 'continue') process.frozenMs = undefined
        if (seen.signal === 'kill') this.#judge(seen.node, process)
        return
      default:
    }
  }

  /**
   * Records that a NameNode was asked to become active. During its activation, the NameNode raises
   * the epoch on the JournalNodes itself. So until the activation ends, a new epoch does not prove
   * that another NameNode has replaced this one.
   */
  #onTransition({ call, by, node }) {
    const process = this.#processOf(node)
    process.activationPort = undefined
    if (call !== 'transitionToActive') {
      if (by !== node) process.askedToStepDownBy = by
    } else if (!process.mayBeActive) {
      Object.assign(process, { mayBeActive: true, ownEpoch: Infinity, isActivationOver: false })
      Object.assign(process, { askedToStepDownBy: undefined, isKnownStandby: false })
    }
  }

  #processOf(id) {
    return this.#processes.get(this.#cluster.nameNodes.get(id)?.process?.pid) ?? {}
  }

  /** A controller that replaces the breadcrumb without fencing has seen the NameNode step down. */
  #onTree({ after }) {
    const before = this.#breadcrumb
    this.#breadcrumb = after.crumb?.split('+') ?? []
    for (const id of before.filter(name => this.#namesOnlyOthers(name))) {
      const process = this.#processOf(id)
      const wasAsked = process.askedToStepDownBy === this.#breadcrumb[0]
      process.isKnownStandby = wasAsked && process.isActivationOver
    }
  }

  #onFrozen({ node: id, by }, process) {
    const cluster = this.#cluster
    if (cluster.isUndisturbed)
      this.#violation(`${id} was frozen, although only a clock was stepped`)
    process.frozenMs = cluster.sim.now
    process.cutOffMs = this.#presentCut(id)?.firstMs
    process.frozenWallMs = this.#wallTime(id)
    process.controllerRanMs = by === 'watchdog' ? this.#controllerRanMs.get(id) : undefined
    const couldAskMs = Math.max(
      process.steppedDownMs ?? -Infinity,
      cluster.controllerBackMs(id),
      cluster.lateAnswerMs.get(id) ?? -Infinity,
    )
    process.wasFrozenInDoubt =
      cluster.nameNodes.get(id).process.paused || process.frozenMs < couldAskMs + LEARN_MS
  }

  #noteCuts() {
    const cluster = this.#cluster
    const { now } = cluster.sim
    for (const id of cluster.nodes) {
      if (hasLostCluster(cluster, id, other => cluster.isCutOff(id, other)))
        this.#cuts.set(id, { firstMs: this.#presentCut(id)?.firstMs ?? now, lastMs: now })
    }
  }

  #noteControllers() {
    const { sim, controllers } = this.#cluster
    for (const [id, { process }] of controllers) {
      if (process?.alive && !process.paused) this.#controllerRanMs.set(id, sim.now)
    }
  }

  #presentCut(id) {
    const cut = this.#cuts.get(id)
    return this.#cluster.sim.now - cut?.lastMs < REPAIRED_MS ? cut : undefined
  }

  #noteSuccessors() {
    const { sim, nodes, runningNameNodes, runningControllers } = this.#cluster
    for (const id of nodes) {
      const isReady = runningNameNodes.get(id)?.state === 'standby' && runningControllers.has(id)
      if (isReady) this.#readyMs.set(id, sim.now)
    }
  }

  #judge(id, process) {
    this.#noteSuccessors()
    const mayKillHung = this.#cluster.conf(id).get('baton.zkfc.hung-namenode.limit.ms') !== '0'
    const reasons = {
      replaced: this.#wasReplaced(id, process),
      'cannot write': this.#hasWriteTimedOut(id, process),
      hung: mayKillHung && !this.#isPaused && this.#isHungWithSuccessor(id),
    }
    const reason = Object.keys(reasons).find(name => reasons[name])
    if (reason !== undefined) return this.#cluster.count(`justified kill: ${reason}`)
    const state = this.#cluster.runningNameNodes.get(id)?.state
    this.#violation(`the controller of ${id} killed its NameNode (${state}) without a proof`)
  }

  #namesOnlyOthers(id) {
    return this.#breadcrumb.length > 0 && !this.#breadcrumb.includes(id)
  }

  /**
   * A standby may be killed only if it was frozen before it could report its state, and no
   * successor's record can have told its controller. The new epoch may arrive before that record,
   * and counts if the NameNode was active until just before the freeze.
   */
  #wasReplaced(id, process) {
    const { mayBeActive, ownEpoch, steppedDownMs, frozenMs } = process
    const hasNewEpoch = this.#promisedEpoch > ownEpoch
    const isUnrecorded =
      !process.isKnownStandby || (hasNewEpoch && frozenMs < steppedDownMs + LEASE_MS / 4)
    if (!hasNewEpoch && !this.#namesOnlyOthers(id)) return false
    if (mayBeActive) return true
    // Hadoop's controller would fence this NameNode too, because no step-down has reached it since.
    if (process.rejectedPorts.has(process.activationPort))
      return this.#cluster.excuse(RISKS.rejectedActivation)
    const { askedMs = -Infinity, rejectedMs, fencedMs } = process
    if (askedMs < steppedDownMs && rejectedMs > steppedDownMs && fencedMs > steppedDownMs)
      return this.#cluster.excuse(RISKS.unheardStepDown)
    const isInDoubt = process.wasFrozenInDoubt && isUnrecorded
    return isInDoubt && this.#cluster.excuse(RISKS.unrecordedStepDown)
  }

  /**
   * A write may have waited since the last confirmation, which was a lease time before the freeze.
   * If the freeze came later, as the watchdog's does, it has waited since the host was cut off.
   */
  #hasWriteTimedOut(id, process) {
    const { mayBeActive, frozenMs, frozenWallMs, cutOffMs } = process
    const { sim, sockets, controllers, options } = this.#cluster
    // A controller learns of a waiting write from the sockets, or from the NameNode's web port.
    const showsWrite =
      sockets !== undefined || (options.hasJvms && this.#unacknowledged !== undefined)
    if (!mayBeActive || !showsWrite || frozenMs === undefined) return false
    const leastMs = JOURNAL_TIMEOUT_MS - LEASE_MS
    if (sim.now - frozenMs >= leastMs || sim.now - cutOffMs >= JOURNAL_TIMEOUT_MS) return true
    const wasRestarted = controllers.get(id).process.startedAtMs > frozenMs
    const seemsOver = this.#wallTime(id) - frozenWallMs >= leastMs
    if (wasRestarted && seemsOver) return this.#cluster.excuse(RISKS.earlyWriteTimeout)
    return this.#mayHaveWaitedUnseen(id, process, wasRestarted)
  }

  /**
   * Nothing tests the network between a controller's last run and its watchdog's first attempt to
   * connect, and a restarted controller does not get the old watchdog's findings. A cut that began
   * unseen counts from the controller's last run, because a later time could lose a change.
   */
  #mayHaveWaitedUnseen(id, { controllerRanMs, cutOffMs }, wasRestarted) {
    const cluster = this.#cluster
    if (controllerRanMs === undefined || cutOffMs === undefined) return false
    const sessionMs = Number(cluster.conf(id).get('ha.zookeeper.session-timeout.ms'))
    if (!wasRestarted && cutOffMs > controllerRanMs + sessionMs) return false
    const lastKnownMs = controllerRanMs - (wasRestarted ? HEARTBEAT_MS : LEASE_MS / 4)
    return cluster.sim.now - lastKnownMs >= JOURNAL_TIMEOUT_MS && cluster.excuse(RISKS.unseenCut)
  }

  #wallTime(id) {
    return this.#cluster.nameNodes.get(id).process.runtime.clock.wallTime()
  }

  #isHungWithSuccessor(id) {
    const { sim, nodes, stalledMs, nameNodes } = this.#cluster
    if (isCollecting(nameNodes.get(id).process)) return false
    // Accept a stall that is up to one second shorter than the limit for a hang. The controller
    // first samples the NameNode's process one second after its unanswered request, so it cannot
    // see whether the process was stalled during that second.
    const isHung =
      nameNodes.get(id).process.paused && sim.now - stalledMs.get(id) >= HUNG_LIMIT_MS - 1000
    return (
      isHung && nodes.some(other => other !== id && sim.now - this.#readyMs.get(other) <= ANSWER_MS)
    )
  }
}
