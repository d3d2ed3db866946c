import type { ServiceState } from '@baton/hadoop'
import type { InactivityProof } from '../election/breadcrumb-removal.ts'
import type { Election } from '../election/election.ts'
import type { Pauses } from '../election/pauses.ts'
import type { ZkSession } from '../session/zk-session.ts'
import type { ActiveProcess } from '../name-node/active-process.ts'
import type { HealthCause, HealthMonitor } from '../name-node/health-monitor.ts'
import type { EndedCall, LocalNameNode } from '../name-node/local-name-node.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'
import type { Facts } from '../survey/facts.ts'
import type { RefusalWatch } from '../survey/refusal-watch.ts'

/*
 * Decides when the controller joins and leaves the election (Java:
 * ZKFailoverController.recheckElectability and verifyChangedServiceState).
 *
 * | the local NameNode                  | the controller                                       |
 * | is healthy and an observer          | stays out of the election                            |
 * | is a standby that would refuse to   | stays out of the election                            |
 * |   become active (`RefusalWatch`)    |                                                      |
 * | is healthy and in any other state   | joins the election, unless a cede period is running  |
 * | is unhealthy                        | leaves the election and keeps the breadcrumb         |
 * | is not responding                   | leaves the election, and deletes the breadcrumb only |
 * |                                     | if the process is proven to be gone                  |
 * | reports an unexpected state twice   | leaves the election for a second and keeps the       |
 * |   in a row                          | breadcrumb (HADOOP-9905)                             |
 *
 * While an operator has paused automatic failover, the controller does not leave the election for
 * any of these reasons but a refusal. When the pause ends, it acts on the health and state that the
 * NameNode has then.
 *
 * The state that the NameNode reports is not compared with the expected state while a call to the
 * NameNode is pending, or before its first transition. If an observer is moved back to standby, the
 * controller joins the election as soon as the NameNode reports that (Hadoop's controller joins
 * only after a change of health). The controller takes a thread dump of an unhealthy NameNode only
 * after it has left the election, so that the dump does not delay the failover.
 */
const BAD_STATE_DELAY_MS = 1000

/** Why the controller leaves the election, and so what it does once its session is closed. */
interface Quit {
  readonly reason: 'health' | 'badState' | 'observer' | 'refusal' | 'cede' | 'stop'
  readonly proof?: InactivityProof | undefined
  /** If the reason is `cede`, this is the id of the cedeActive request that awaits an answer. */
  readonly request?: number | undefined
}

interface CandidacyState {
  /** The controller stays out of the election until this time. */
  delayUntilMs: number
  /** The reasons for which the controller is leaving the election now. */
  quits: Quit[]
  /** True if the controller is stopping, and does not join the election again. */
  isRetired: boolean
}

interface Parts {
  readonly context: StepContext
  readonly health: Pick<HealthMonitor, 'health' | 'isHealthy'>
  readonly session: Pick<ZkSession, 'isWanted' | 'isConnected'>
  readonly nameNode: LocalNameNode
  readonly process: ActiveProcess
  readonly pauses: Pauses
  readonly election: Election
  readonly refusals: Pick<RefusalWatch, 'refusal' | 'objection'>
}

export class Candidacy {
  private readonly state: CandidacyState = { delayUntilMs: -Infinity, quits: [], isRetired: false }
  readonly #settings: FailoverSettings
  readonly #parts: Parts

  constructor(settings: FailoverSettings, parts: Parts) {
    this.#settings = settings
    this.#parts = parts
  }

  get deadline(): number {
    const { delayUntilMs } = this.state
    return delayUntilMs === -Infinity ? Infinity : delayUntilMs
  }

  /** True from the decision to leave the election until the session is closed. */
  get isLeaving(): boolean {
    return this.state.quits.length > 0
  }

  // Joining

  joinIfEligible(): void {
    const { context, health, nameNode, election, refusals } = this.#parts
    const { isRetired, delayUntilMs } = this.state
    if (!health.isHealthy || nameNode.isObserver || isRetired || this.isLeaving) return
    if (context.now >= delayUntilMs && refusals.objection === undefined) election.join()
  }

  /** Called when `RefusalWatch` has learned something. `facts` are those of its survey, if any. */
  onRefusalsKnown({ members = [], breadcrumb }: Facts = {}): void {
    const { context, session, election, refusals } = this.#parts
    if (session.isWanted) {
      if (refusals.refusal !== undefined && !this.isLeaving) this.quit({ reason: 'refusal' })
      return
    }
    // A NameNode that an operator has made active, as under manual failover, is in no breadcrumb.
    // During a cede period, the breadcrumb cannot be read, but a controller has moved the role.
    const isCeding = context.now < this.state.delayUntilMs
    const named = [this.#settings.local.namenodeId, ...(breadcrumb?.ok ? breadcrumb.value : [])]
    if (!isCeding && members.some(({ id, isActive }) => isActive && !named.includes(id)))
      election.onUnnamedActive()
    this.joinIfEligible()
  }

  /** Keeps the controller from joining the election for `periodMs`. */
  stayOutFor(periodMs: number): void {
    this.state.delayUntilMs = this.#parts.context.now + periodMs
  }

  stopStayingOut(): void {
    this.state.delayUntilMs = -Infinity
    this.joinIfEligible()
  }

  retire(): void {
    this.state.isRetired = true
  }

  onTick(): void {
    if (this.#parts.context.now >= this.deadline) this.stopStayingOut()
  }

  /** Called when the pause of our NameNode has ended. */
  onPauseEnded(): void {
    const { health, session, election } = this.#parts
    if (this.state.isRetired) return
    const isUnhealthy = health.health === 'unhealthy' || health.health === 'notResponding'
    if (isUnhealthy && session.isWanted) return this.quit({ reason: 'health' })
    election.onPauseEnded()
    this.joinIfEligible()
  }

  // The state that the NameNode reports

  onStatus(state: ServiceState, askedMs: number): void {
    const { nameNode, process, pauses } = this.#parts
    nameNode.onReported(state, askedMs)
    if (nameNode.isBusy || this.isLeaving || process.isProving) return
    if (pauses.ours === undefined) this.#compareWithExpected(state)
    else this.#followOperator(state)
  }

  /** During a pause, an operator may move the active role by hand. So no state is an error. */
  #followOperator(state: ServiceState): void {
    const { nameNode, process, election } = this.#parts
    nameNode.forgetMismatches()
    if (state !== 'active') return
    if (election.isActive) return process.record()
    this.joinIfEligible()
    election.onActivatedByHand()
  }

  #compareWithExpected(state: ServiceState): void {
    const { context, session, nameNode, process, pauses, election } = this.#parts
    const { expected } = nameNode
    if (state === 'observer') {
      if (expected === 'observer') return
      const text = 'its NameNode is an observer, so the controller stays out of the election'
      context.event({ kind: 'decision', text, isObserver: true })
      if (session.isWanted) return this.quit({ reason: 'observer' })
      return nameNode.expect('observer')
    }
    if (expected === 'observer') nameNode.expect('initializing')
    if (expected === 'observer' || expected === 'initializing') {
      this.joinIfEligible()
      if (state === 'active' && pauses.isAnyHolding) election.onPausedReplacedByHand()
      return
    }
    if (state !== expected) return this.#onMismatch(state)
    nameNode.forgetMismatches()
    if (state !== 'active') return
    process.record()
    // Our NameNode is active under our lock, so the roles are known again after any earlier pause.
    if (election.isActive) pauses.settle(nameNode.observed)
  }

  #onMismatch(state: ServiceState): void {
    const { context, nameNode } = this.#parts
    const { expected } = nameNode
    const consecutiveCount = nameNode.countMismatch()
    context.event({ kind: 'stateMismatch', expected, reported: state, consecutiveCount })
    // The NameNode may have sent this report before its last state transition. So act only if it
    // reports an unexpected state twice in a row.
    if (consecutiveCount < 2) return
    const text =
      `Local service ${this.#settings.localName} has changed the serviceState to ${state}. ` +
      `Expected was ${expected}. Quitting election marking fencing necessary.`
    context.event({ kind: 'decision', text })
    this.stayOutFor(BAD_STATE_DELAY_MS)
    this.quit({ reason: 'badState' })
  }

  // Leaving

  /**
   * Leaves the election because the NameNode is not healthy. If the NameNode may have died, the
   * controller first checks briefly whether its process still exists. If the process is gone, the
   * next active NameNode can take over without fencing.
   */
  onUnhealthy({ how }: HealthCause): void {
    if (this.#parts.process.isProving) return
    const mayHaveExited = how === 'refused' || how === 'hung'
    if (!mayHaveExited || !this.#proveExit(how === 'hung')) this.quit({ reason: 'health' })
  }

  /**
   * Leaves the election after a transitionToStandby. A NameNode that is being stopped may have
   * exited instead of answering, and the controller then leaves when it has checked that.
   */
  quitAfterStepDown(quit: Omit<Quit, 'proof'>, { hasSteppedDown, outcome }: EndedCall): void {
    if (hasSteppedDown) return this.quit({ ...quit, proof: 'standbyConfirmed' })
    const { process, pauses } = this.#parts
    const mayHaveExited = !outcome.ok && (outcome.how === 'refused' || outcome.isClosed === true)
    const awaitsProof =
      pauses.ours === undefined && (process.isProving || (mayHaveExited && this.#proveExit(false)))
    if (awaitsProof) this.state.quits.push(quit)
    else this.quit(quit)
  }

  /** Starts the check that the NameNode's process is gone. Returns false if it would not help. */
  #proveExit(wasKilled: boolean): boolean {
    const { session, nameNode, process, election } = this.#parts
    const holdsRole = election.isActive && session.isConnected && nameNode.expected === 'active'
    return holdsRole && process.prove(wasKilled)
  }

  /** Takes the result of the check for the NameNode's process. Undefined means that it goes on. */
  onProcessChecked(result: 'gone' | 'unproven' | undefined): void {
    if (result === undefined) return
    this.#parts.process.stopProving()
    const quit = this.state.quits.pop() ?? { reason: 'health' }
    this.quit({ ...quit, proof: result === 'gone' ? 'processGone' : undefined })
  }

  /**
   * Leaves the election. Without a `proof` the breadcrumb stays, and our NameNode is fenced in the
   * next failover. There are two proofs:
   *
   * - `standbyConfirmed`: the NameNode has confirmed that it is standby, and no unanswered
   *   transitionToActive can still take effect.
   * - `processGone`: the NameNode refused or closed a connection, or was killed, and its process
   *   no longer exists.
   *
   * A stop does not cut that check short. The controller leaves the election when the check ends.
   */
  quit(quit: Quit): void {
    const { context, nameNode, process, election } = this.#parts
    if (quit.reason === 'stop' && quit.proof === undefined && process.isProving) return
    const untilMs = context.now + this.#settings.crumbDeleteMs
    this.state.quits.push(quit)
    process.stopProving()
    nameNode.expect(quit.reason === 'observer' ? 'observer' : 'initializing')
    if (election.quit(quit.proof, untilMs)?.kind === 'left') this.onLeft()
  }

  /** Called when the controller has left the election and has no ZooKeeper session. */
  onLeft(): void {
    const { context, nameNode } = this.#parts
    const { quits } = this.state
    this.state.quits = []
    for (const { reason, proof, request } of quits) {
      if (reason === 'health' && this.#settings.threadDumps) context.emit({ kind: 'threadDump' })
      if (request === undefined) continue
      const needFence = proof === undefined && nameNode.reported !== 'observer'
      context.event({ kind: 'cedeEnded', ok: proof !== undefined, needFence })
      context.emit({ kind: 'answer', request })
    }
    this.joinIfEligible()
  }
}
