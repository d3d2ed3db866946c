import { BACK_MS, HUNG_LIMIT_MS } from './cluster-conf.ts'

/**
 * The longest time that an answer may be in transit to a controller. The checker therefore accepts
 * a kill that is based on information of up to this age.
 */
const ANSWER_MS = 2500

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
  #breadcrumb = []
  #promisedEpoch = 0
  #isPaused = false

  constructor(violation, cluster) {
    this.#violation = violation
    this.#cluster = cluster
  }

  on(seen) {
    const { now } = this.#cluster.sim
    const process = this.#processes.get(seen.pid)
    switch (seen.kind) {
      case 'nameNodeStarted':
        return void this.#processes.set(seen.pid, { mayBeActive: false })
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
        this.#breadcrumb = seen.after.crumb?.split('+') ?? []
        return
      case 'paused':
      case 'pauseOver':
        this.#isPaused = seen.kind === 'paused'
        return
      case 'polled':
        return this.#noteSuccessors()
      case 'nameNodeSignalled':
        if (seen.signal === 'stop' && process.frozenMs === undefined) {
          process.frozenMs = now
          // A NameNode whose answers are late could not yet report that it has stepped down.
          const lateMs = this.#cluster.lateAnswerMs.get(seen.node)
          const isLate = lateMs > Math.max(process.steppedDownMs, now - 1000)
          process.wasFrozenInDoubt = isLate || this.#looksActive(seen.node, process)
        }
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
  #onTransition({ call, node }) {
    const process = this.#processes.get(this.#cluster.nameNodes.get(node).process.pid)
    if (call !== 'transitionToActive' || process.mayBeActive) return
    process.mayBeActive = true
    process.ownEpoch = Infinity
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
    const reasons = {
      replaced: this.#wasReplaced(id, process),
      hung: !this.#isPaused && this.#isHungWithSuccessor(id),
    }
    const reason = Object.keys(reasons).find(name => reasons[name])
    if (reason !== undefined) return this.#cluster.count(`justified kill: ${reason}`)
    const state = this.#cluster.runningNameNodes.get(id)?.state
    this.#violation(`the controller of ${id} killed its NameNode (${state}) without a proof`)
  }

  /**
   * True if the controller cannot tell its standby from an active NameNode: the NameNode stepped
   * down while the controller was away, and has been stalled since the controller came back. The
   * controller would see the same if the NameNode were still active and a successor relied on the
   * lease, and `one-active.ts` then demands a freeze within `BACK_MS`. A frozen NameNode can never
   * report its state, because it might serve clients as soon as it continues.
   *
   * One thing does tell the two apart: a takeover that has made another NameNode active and has
   * raised the epoch only once did not use the lease. A controller that has had time to learn that
   * has no excuse.
   */
  #looksActive(id, { ownEpoch, steppedDownMs }) {
    const { sim, nameNodes, stalledMs } = this.#cluster
    const backMs = this.#cluster.controllerBackMs(id)
    const isSilent = nameNodes.get(id).process.paused && stalledMs.get(id) < backMs + 1000
    const answersActive = other => !nameNodes.get(other).process.paused
    const isDisproved =
      this.#namesOnlyOthers(id) &&
      this.#cluster.activeNameNodes().some(answersActive) &&
      this.#promisedEpoch <= ownEpoch + 1
    return steppedDownMs < backMs && isSilent && !(isDisproved && sim.now >= backMs + BACK_MS)
  }

  #namesOnlyOthers(id) {
    return this.#breadcrumb.length > 0 && !this.#breadcrumb.includes(id)
  }

  #wasReplaced(id, process) {
    const { mayBeActive, ownEpoch, steppedDownMs = -Infinity, frozenMs = Infinity } = process
    const { stalledMs } = this.#cluster
    // Killing a standby is normally a violation. It is allowed if the NameNode was frozen or
    // stalled within a second of stepping down, because it had no time to report its new state.
    const isSoonAfter = atMs => atMs >= steppedDownMs && atMs < steppedDownMs + 1000
    const hadNoTime = isSoonAfter(frozenMs) || isSoonAfter(stalledMs.get(id))
    if (!mayBeActive && !hadNoTime && !process.wasFrozenInDoubt) return false
    return this.#promisedEpoch > ownEpoch || this.#namesOnlyOthers(id)
  }

  #isHungWithSuccessor(id) {
    const { sim, nodes, stalledMs, nameNodes } = this.#cluster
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
