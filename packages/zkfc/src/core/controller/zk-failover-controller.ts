import { unreachable } from '@baton/runtime'
import type { Core } from '@baton/runtime'
import type { ServiceState, ServiceStatus } from '@baton/hadoop'
import { describePause } from '../events.ts'
import type { HealthState } from '../events.ts'
import { Activation } from '../election/activation.ts'
import type { ActivationOwner } from '../election/activation.ts'
import { ActiveProcess } from '../name-node/active-process.ts'
import { ActiveStandbyElector, HEAD_START_MS } from '../election/active-standby-elector.ts'
import type { ElectionListener } from '../election/active-standby-elector.ts'
import type { InactivityProof } from '../election/breadcrumb-removal.ts'
import { GracefulFailover, SERVICE_FAILED } from './graceful-failover.ts'
import { HealthMonitor } from '../name-node/health-monitor.ts'
import type { HealthCause, HealthListener } from '../name-node/health-monitor.ts'
import { Pauses } from '../election/pauses.ts'
import { LocalNameNode } from '../name-node/local-name-node.ts'
import type { EndedCall } from '../name-node/local-name-node.ts'
import type {
  Called,
  Effect,
  Input,
  InputBody,
  ProcessIdentity,
  ServiceRequest,
  ZkResult,
} from '../inputs-and-effects.ts'
import { RetryBackoff } from '../election/retry-backoff.ts'
import { RoleKeeper } from '../election/role-keeper.ts'
import type { FailoverSettings } from '../settings.ts'
import { StepContext } from '../step-context.ts'
import type { SessionUser } from '../election/zk-session.ts'

/*
 * The core of the failover controller (Java: ZKFailoverController). It connects the health monitor,
 * the election and the requests from other processes. Each of these has its own file. The
 * breadcrumb is the znode ActiveBreadCrumb, which names the NameNode that the next active must
 * fence. A cede period is the time for which a cedeActive request keeps the controller out of the
 * election.
 *
 * | the local NameNode                  | the controller                                       |
 * | is healthy and an observer          | stays out of the election                            |
 * | is healthy and in any other state   | joins the election, unless a cede period is running  |
 * | is unhealthy                        | leaves the election and keeps the breadcrumb         |
 * | is not responding                   | leaves the election, and deletes the breadcrumb only |
 * |                                     | if the process is proven to be gone                  |
 * | reports an unexpected state twice   | leaves the election for a second and keeps the       |
 * |   in a row                          | breadcrumb (HADOOP-9905)                             |
 *
 * While an operator has paused automatic failover (`baton pause`), the controller does none of
 * this, and `role-keeper.ts` manages the election lock. When the pause ends, the controller acts on
 * the health and state that the NameNode has then.
 *
 * | the controller is stopped             | its active NameNode                                 |
 * | in mode `keep`, or during a pause     | stays active; the session is kept for a restart     |
 * | in mode `handOver`, with a successor  | steps down; the breadcrumb and the lock are removed |
 * | in mode `handOver`, with no successor | stays active, as in mode `keep`                     |
 *
 * The state that the NameNode reports is not compared with the expected state while a call to the
 * NameNode is pending, or before its first transition. If an observer is moved back to standby, the
 * controller joins the election as soon as the NameNode reports that (Hadoop's controller joins
 * only after a change of health). The controller takes a thread dump of an unhealthy NameNode only
 * after it has left the election, so that the dump does not delay the failover.
 */
const BAD_STATE_DELAY_MS = 1000

/** Maps each kind of request from another process to its method name in the RPC protocol. */
const REQUEST_NAMES: Readonly<Record<ServiceRequest['kind'], string>> = {
  cedeRequested: 'cedeActive',
  failoverRequested: 'gracefulFailover',
  pauseRequested: 'pause',
  resumeRequested: 'resume',
  retryRequested: 'retry',
  switchoverAnnounced: 'announceSwitchover',
}

/**
 * Why the controller left the election. The reason decides what the controller does after its
 * ZooKeeper session has been closed.
 */
interface Quit {
  readonly reason: 'health' | 'badState' | 'observer' | 'cede' | 'stop'
  readonly needFence: boolean
  /** If the reason is `cede`, this is the id of the cedeActive request that awaits an answer. */
  readonly request?: number
}

export interface ControllerState {
  /** The controller stays out of the election until this time. */
  delayUntilMs: number
  /**
   * `baton switchover` announces itself before cedeActive is sent. A cedeActive request that
   * arrives before this time is treated as part of the announced switchover.
   */
  switchoverUntilMs: number
  quits: Quit[]
  stopping: 'no' | 'keep' | 'handOver'
  /**
   * True if the controller was asked to stop, but first has to finish making its NameNode active.
   */
  isStopDeferred: boolean
  /**
   * Before it hands over the active role, a stopping controller asks whether another NameNode can
   * take over. This is the id of that query, or 0 if none is pending.
   */
  successorQueryId: number
  /**
   * The id of the pending request to store the ZooKeeper session on disk, so that the controller
   * can resume the session after a restart. It is 0 if there is no such request.
   */
  keepId: number
  ended: boolean
}

export class ZkFailoverController
  implements Core<Input, Effect>, HealthListener, ElectionListener, ActivationOwner
{
  readonly state: ControllerState = {
    delayUntilMs: -Infinity,
    switchoverUntilMs: -Infinity,
    quits: [],
    stopping: 'no',
    isStopDeferred: false,
    successorQueryId: 0,
    keepId: 0,
    ended: false,
  }
  readonly health: HealthMonitor
  readonly nameNode: LocalNameNode
  readonly process: ActiveProcess
  readonly elector: ActiveStandbyElector
  readonly activation: Activation
  readonly keeper: RoleKeeper
  readonly graceful: GracefulFailover
  readonly pauses: Pauses
  readonly #settings: FailoverSettings
  readonly #context = new StepContext()
  readonly #backoff: RetryBackoff

  constructor(settings: FailoverSettings) {
    const context = this.#context
    this.#settings = settings
    this.health = new HealthMonitor(settings, context, this)
    this.nameNode = new LocalNameNode(settings, context, this.health)
    this.process = new ActiveProcess(settings, context)
    this.pauses = new Pauses(settings, context, () => this.graceful.isMoving)
    this.#backoff = new RetryBackoff(settings)
    const parts = { context, nameNode: this.nameNode, backoff: this.#backoff }
    this.elector = new ActiveStandbyElector(settings, parts, this)
    const { elector, pauses } = this
    this.activation = new Activation(settings, { ...parts, elector }, this)
    const { activation } = this
    this.keeper = new RoleKeeper(settings, { ...parts, elector, activation, pauses })
    this.graceful = new GracefulFailover(settings, context, this)
  }

  get wakeAt(): number {
    const { delayUntilMs } = this.state
    return Math.min(
      delayUntilMs === -Infinity ? Infinity : delayUntilMs,
      this.health.deadline,
      this.nameNode.watch.deadline,
      this.process.deadline,
      this.elector.deadline,
      this.graceful.deadline,
      this.pauses.deadline,
      this.keeper.nextPollMs,
      this.keeper.readers.deadline,
    )
  }

  step(input: Input, now: number): readonly Effect[] {
    const effects = this.#context.begin(now, input.wallMs)
    this.elector.session.observe(input)
    this.health.setFrozen(input.isFrozen === true)
    // The target of a graceful failover was chosen by an operator, so it yields to nobody.
    this.#context.isOutranked = input.isOutranked === true && !this.graceful.isMoving
    const { holding } = this.pauses.state
    const wasPaused = this.pauses.ours !== undefined
    this.#on(input)
    const isPaused = this.pauses.ours !== undefined
    const { begun, ended } = this.pauses.changesSince(holding)
    if (begun || ended) this.keeper.onPausesChanged(ended)
    // An operator has just paused or resumed automatic failover. A failover that failed earlier may
    // succeed under the new conditions, so try it again now, without waiting for the backoff.
    if (wasPaused !== isPaused) this.elector.retry()
    if (ended && !isPaused) this.#onResumed()
    this.#stopWaitingIfFrozen()
    // The lease keeper reads the breadcrumb to learn whether to thaw or kill a frozen NameNode. It
    // needs a session for that, even if the controller has left the election.
    if (this.isFrozen && this.state.stopping === 'no') this.elector.ensureSession()
    this.#continueStop()
    this.#endIfStopped()
    return effects
  }

  #on(input: InputBody): void {
    switch (input.kind) {
      case 'tick':
        return this.#onTick()
      case 'start':
        this.#backoff.seed(input.jitterSeed)
        return this.elector.start(input.resume, input.sessionId)
      case 'begin':
        this.pauses.begin()
        this.elector.begin(input.appData)
        return this.health.begin()
      case 'stop':
        return this.#onStop(input.mode)
      case 'session':
      case 'zkReplied':
      case 'watchFired':
        return this.elector.step(input)
      case 'healthConnected':
      case 'healthConnectFailed':
      case 'healthConnectionEnded':
      case 'statusReplied':
      case 'healthReplied':
      case 'healthCallFailed':
      case 'namespaceAnswered':
      case 'processSampled':
        return this.health.step(input)
      case 'called':
        return this.#onCalled(input)
      case 'progressSampled':
        return this.nameNode.onProgressSampled(input)
      case 'switchoverAnnounced':
        return this.#onSwitchoverAnnounced(input)
      case 'fenced':
        return this.activation.onFenced(input)
      case 'processRecorded':
        return this.process.onRecorded(input)
      case 'evidence':
        return this.#onProofEnded(this.process.onEvidence(input))
      case 'successorFound':
        return this.#onSuccessorFound(input)
      case 'sessionKept':
        return this.#onSessionKept(input)
      case 'cedeRequested':
        return this.#onCedeRequested(input)
      case 'failoverRequested':
        return this.#refuseWhilePaused(input) ? undefined : this.graceful.onRequested(input)
      case 'pauseRequested':
        this.pauses.pause(input.pause)
        return this.#context.emit({ kind: 'answer', request: input.request })
      case 'resumeRequested':
        this.pauses.resume(input.namenodeId)
        return this.#context.emit({ kind: 'answer', request: input.request })
      case 'pausesReceived':
        return this.pauses.take(input.records)
      case 'retryRequested':
        return this.#refuseWhilePaused(input) ? undefined : this.#onRetryRequested(input)
      default:
        return unreachable(input)
    }
  }

  #onTick(): void {
    const s = this.state
    this.pauses.refresh()
    this.elector.onTick()
    this.#onProofEnded(this.process.onTick())
    if (s.delayUntilMs !== -Infinity && this.#context.now >= s.delayUntilMs) {
      s.delayUntilMs = -Infinity
      this.#recheckElectability()
    }
    const overdue = this.nameNode.onTick()
    if (overdue !== undefined) this.#onCalled(overdue)
    this.graceful.onTick()
    this.health.onTick()
    this.keeper.poll()
    this.keeper.readers.onTick()
  }

  // The methods below react to the health and the HA state that our NameNode reports.

  /**
   * The process of our active NameNode, which may be killed if it hangs. It is null if no failover
   * could follow the kill at once, for example while automatic failover is paused.
   */
  get activeProcess(): ProcessIdentity | null {
    const isOurs = this.elector.isActive && this.elector.session.isConnected
    const isLeft = this.state.quits.length > 0 || this.isPaused
    return isOurs && !isLeft ? this.process.state.identity : null
  }

  get isPaused(): boolean {
    return this.pauses.ours !== undefined
  }

  onHealth(health: HealthState, cause: HealthCause): void {
    if (health === 'notResponding') this.process.onSilent()
    if (health !== 'healthy' && health !== 'unhealthy') this.nameNode.onSilent()
    if (health !== 'healthy' && health !== 'monitorFailed' && this.pauses.ours !== undefined) {
      return
    }
    switch (health) {
      case 'healthy':
        return this.#recheckElectability()
      case 'unhealthy':
      case 'notResponding':
        this.graceful.onUnhealthy()
        return this.#leaveUnhealthy(cause)
      case 'initializing':
        return this.#quit('health')
      case 'monitorFailed':
        return this.#context.emit({ kind: 'fatal', text: 'Health monitor failed!' })
      default:
        return unreachable(health)
    }
  }

  onConnectionEnded(): void {
    this.process.onConnectionEnded()
  }

  onConnectionNew(): void {
    this.process.onConnectionNew()
  }

  onStatus({ state }: ServiceStatus): void {
    this.nameNode.onReported(state)
    const isLeaving = this.state.quits.length > 0 || this.process.state.proof !== null
    if (this.nameNode.isBusy || isLeaving) return
    if (this.pauses.ours === undefined) return this.#onStatus(state)
    // While automatic failover is paused, an operator may change the active NameNode by hand. So
    // an unexpected state is not an error, and the count of unexpected states is reset. If our
    // NameNode is now active, this controller tries to take the election lock.
    this.nameNode.expect(this.nameNode.state.expected)
    if (state !== 'active') return
    if (this.elector.isActive) this.process.record()
    else this.elector.contend()
  }

  #onStatus(state: ServiceState): void {
    const { expected } = this.nameNode.state
    if (state === 'observer') {
      if (expected === 'observer') return
      if (this.elector.session.state.wanted) return this.#quit('observer')
      return this.nameNode.expect('observer')
    }
    if (expected === 'observer') this.nameNode.expect('initializing')
    if (expected === 'observer' || expected === 'initializing') return this.#recheckElectability()
    if (state !== expected) return this.#onMismatch(state)
    this.nameNode.expect(state)
    if (state !== 'active') return
    this.process.record()
    // While automatic failover was paused, an operator may have changed the active NameNode by
    // hand. Our NameNode has now reported that it is active. If this controller also holds the
    // election lock, the roles are known again, so mark the ended pauses as settled.
    if (this.elector.isActive) this.pauses.settle()
  }

  /**
   * Called when a pause of automatic failover ends. Does what the controller was not allowed to do
   * during the pause, such as leaving the election because its NameNode is unhealthy.
   */
  #onResumed(): void {
    if (this.state.stopping !== 'no') return
    const { elector, nameNode } = this
    const { health } = this.health.state
    const isUnhealthy = health === 'unhealthy' || health === 'notResponding'
    if (isUnhealthy && elector.session.state.wanted) return this.#quit('health')
    if (elector.isActive) {
      // This controller holds the election lock, and fencing is allowed again. Unless our NameNode
      // is active and the breadcrumb names no other, run the steps that follow winning the lock.
      // They fence the other NameNodes in the breadcrumb and make ours active.
      const isDone = nameNode.isActive && !this.keeper.namesOthers
      if (elector.isQuiet && !isDone) elector.useLock()
    } else if (!elector.contend(nameNode.isActive ? 0 : HEAD_START_MS)) elector.recheckLock()
    this.#recheckElectability()
  }

  /**
   * Refuses the request if automatic failover is paused for our NameNode. Returns true if it did.
   */
  #refuseWhilePaused({ kind, request, caller }: ServiceRequest): boolean {
    const pause = this.pauses.ours
    if (pause === undefined) return false
    const message = describePause(pause)
    this.#context.event({
      kind: 'requestRefused',
      request: REQUEST_NAMES[kind],
      caller,
      cause: message,
    })
    this.#context.emit({ kind: 'answer', request, error: { className: SERVICE_FAILED, message } })
    return true
  }

  #onRetryRequested({ request }: ServiceRequest): void {
    if (this.elector.retry()) return this.#context.emit({ kind: 'answer', request })
    const message = 'there is no failed attempt to retry'
    this.#context.emit({ kind: 'answer', request, error: { className: SERVICE_FAILED, message } })
  }

  #onMismatch(state: ServiceState): void {
    const { expected } = this.nameNode.state
    const consecutiveCount = this.nameNode.countMismatch()
    this.#context.event({ kind: 'stateMismatch', expected, reported: state, consecutiveCount })
    // The NameNode may have sent this report before its last state transition. So act only if it
    // reports an unexpected state twice in a row.
    if (consecutiveCount < 2) return
    const text =
      `Local service ${this.#settings.localName} has changed the serviceState to ${state}. ` +
      `Expected was ${expected}. Quitting election marking fencing necessary.`
    this.#context.event({ kind: 'decision', text })
    this.state.delayUntilMs = this.#context.now + BAD_STATE_DELAY_MS
    this.#quit('badState')
  }

  // The methods below decide whether to join the election, and react to its result.

  #recheckElectability(): void {
    const { stopping, quits, delayUntilMs } = this.state
    if (!this.health.isHealthy || this.nameNode.isObserver || stopping !== 'no' || quits.length > 0)
      return
    if (this.#context.now >= delayUntilMs) this.elector.join()
  }

  mayContend(): boolean {
    return this.keeper.mayContend
  }

  chooseUser(): SessionUser {
    return this.keeper.isNeeded ? this.keeper : this.activation
  }

  onStandby(): void {
    this.keeper.onRoleTaken()
    if (this.pauses.ours === undefined) this.nameNode.becomeStandby()
  }

  // The methods below support the class `Activation`, which makes our NameNode active, and take
  // the controller out of the election.

  isBreadcrumbUpToDate(isThere: boolean): boolean {
    // A missing breadcrumb normally means that no NameNode needs fencing. That cannot be trusted if
    // ZooKeeper may have lost the breadcrumb.
    const isMissed = !isThere && this.elector.state.mayHaveLostBreadcrumb && !this.nameNode.isActive
    return !isMissed && this.keeper.isBreadcrumbUpToDate
  }

  get isFrozen(): boolean {
    return this.health.state.isFrozen
  }

  /**
   * Stops waiting for the reply to transitionToActive if the NameNode is frozen with SIGSTOP.
   * Normally, after an attempt to make the NameNode active is canceled, the controller waits for
   * that reply before it opens a new ZooKeeper session. That would be a deadlock here: a frozen
   * NameNode cannot reply, and the controller needs the new session to find out whether it may
   * send SIGCONT.
   */
  #stopWaitingIfFrozen(): void {
    if (!this.isFrozen || this.activation.isUnderWay) return
    if (this.nameNode.state.current?.call !== 'active') return
    this.#onCalled(this.nameNode.giveUp('the NameNode is frozen'))
  }

  onBreadcrumbOutdated(): void {
    this.elector.lend(this.keeper)
  }

  onAttemptStarted(): void {
    this.process.record()
  }

  onAttemptEnded(isActive: boolean, text: string): void {
    if (isActive) {
      this.keeper.onRoleTaken()
      this.process.record()
    } else if (!this.elector.isActive) this.keeper.onFailoverFailed()
    this.graceful.onAttemptEnded(isActive, text)
  }

  onRoleResumed(): void {
    this.nameNode.onConfirmed()
    this.nameNode.expect('active')
    this.process.record()
  }

  /*
   * Leaves the election. The breadcrumb znode, which tells the next active NameNode's controller to
   * fence our NameNode, is deleted in two cases:
   *
   * - Our NameNode has confirmed that it is standby, after cedeActive or while the controller
   *   stops. In addition, no unanswered transitionToActive can still take effect.
   * - Our NameNode refused a connection or was killed, and the controller has verified that the
   *   NameNode's process no longer exists. `ActiveProcess.prove` sets a deadline for that check.
   *
   * In all other cases the breadcrumb stays, and our NameNode is fenced in the next failover.
   */
  #quit(reason: Quit['reason'], proof?: InactivityProof, request?: number): void {
    const limitMs = this.#context.now + this.#settings.crumbDeleteMs
    const proven = proof === 'processGone' ? this.process.state.proof : null
    const needFence = proof === undefined
    this.state.quits.push({ reason, needFence, ...(request === undefined ? {} : { request }) })
    this.process.stopProving()
    this.nameNode.expect(reason === 'observer' ? 'observer' : 'initializing')
    this.keeper.onRoleTaken()
    this.elector.quit(proof, proven?.untilMs ?? limitMs)
  }

  /**
   * Leaves the election because the NameNode is not healthy. If the NameNode may have died, the
   * controller first checks briefly whether its process still exists. If the process is gone, the
   * next active NameNode can take over without fencing.
   */
  #leaveUnhealthy(cause: HealthCause): void {
    const isProvable =
      (cause.how === 'refused' || cause.how === 'hung') &&
      this.elector.isActive &&
      this.elector.session.isConnected &&
      this.nameNode.state.expected === 'active'
    if (!isProvable || !this.process.prove(cause.how === 'hung')) this.#quit('health')
  }

  #onProofEnded(how: 'gone' | 'unproven' | undefined): void {
    if (how !== undefined) this.#quit('health', how === 'gone' ? 'processGone' : undefined)
  }

  onElectionLeft(): void {
    const { quits } = this.state
    this.state.quits = []
    for (const { reason, needFence, request } of quits) {
      if (reason === 'health' && this.#settings.threadDumps)
        this.#context.emit({ kind: 'threadDump' })
      if (request === undefined) continue
      this.#context.event({ kind: 'cedeEnded', ok: !needFence, needFence })
      this.#context.emit({ kind: 'answer', request })
    }
    this.#recheckElectability()
  }

  // The methods below handle the results of calls to NameNodes, and requests from other processes.

  #onCalled(input: Called): void {
    const ended = this.nameNode.end(input)
    if (ended === undefined) {
      return this.#onOtherCalled(input)
    }
    this.#onNameNodeCalled(ended)
    this.nameNode.next()
  }

  #onOtherCalled(input: Called): void {
    if (this.keeper.inquiry.isFor(input)) return this.keeper.onCalled(input)
    if (this.keeper.readers.inquiry.isFor(input)) return this.keeper.readers.onCalled(input)
    this.graceful.onCalled(input)
  }

  #onNameNodeCalled(ended: EndedCall): void {
    // If the call succeeded and no earlier transitionToActive can still take effect, a NameNode
    // that was sent to standby is certain to stay there. It then needs no fencing.
    const isClean = ended.outcome.ok && !this.nameNode.state.mayActLate
    const proof = isClean ? 'standbyConfirmed' : undefined
    switch (ended.purpose) {
      case 'elected':
        return this.nameNode.expect('standby')
      case 'activate':
      case 'revoke':
        return this.activation.onCalled(ended)
      case 'cede':
        this.state.delayUntilMs = this.#context.now + (ended.cede?.periodMs ?? 0)
        this.#quit('cede', proof, ended.cede?.request)
        // An operator paused automatic failover while our NameNode was stepping down, so the other
        // NameNode will not take over. Treat the switchover as failed, so that our NameNode becomes
        // active again.
        if (ended.isForSwitchover === true && this.pauses.ours !== undefined) {
          this.keeper.onFailoverFailed()
        }
        return
      case 'handOver':
        return this.#quit('stop', proof)
      case 'read':
        return this.graceful.onStateRead(ended)
      default:
        return unreachable(ended.purpose)
    }
  }

  #onCedeRequested(input: Extract<ServiceRequest, { kind: 'cedeRequested' }>): void {
    const { periodMs, caller, request, callerContext } = input
    if (periodMs > 0 && this.#refuseWhilePaused(input)) return
    this.#context.event({ kind: 'cedeRequested', periodMs, caller })
    this.nameNode.onBehalfOf(callerContext)
    if (periodMs > 0) return this.#cede({ request, periodMs }, callerContext)
    this.state.delayUntilMs = -Infinity
    this.#context.emit({ kind: 'answer', request })
    this.#recheckElectability()
  }

  /**
   * Handles cedeActive. Hadoop's controller releases the lock when transitionToStandby times out.
   * The next controller then fences a NameNode that may only be busy saving its namespace. To avoid
   * that during `baton switchover`, this controller keeps the lock until its NameNode has stepped
   * down. A cedeActive from any other source ends that wait, because it means that the operator
   * wants a failover even at the cost of fencing.
   */
  #cede(cede: NonNullable<EndedCall['cede']>, callerContext: string | undefined): void {
    const { nameNode } = this
    const isForSwitchover = this.#context.now < this.state.switchoverUntilMs
    this.state.switchoverUntilMs = -Infinity
    if (!isForSwitchover && nameNode.state.current?.isForSwitchover === true) {
      this.#onCalled(
        nameNode.giveUp(
          'the controller stopped waiting for the NameNode to step down, because a failover was requested',
        ),
      )
    }
    nameNode.call({ call: 'standby', purpose: 'cede', cede, isForSwitchover, callerContext })
  }

  #onSwitchoverAnnounced(input: Extract<ServiceRequest, { kind: 'switchoverAnnounced' }>): void {
    const { others, gracefulFenceTimeoutMs } = this.#settings
    // The controller of the next active NameNode sends cedeActive to the other controllers one at a
    // time, and to this controller last. So the announced switchover must stay valid long enough
    // for all of those calls.
    const withinMs = (others.length + 1) * 2 * gracefulFenceTimeoutMs
    this.state.switchoverUntilMs = input.isExpected ? this.#context.now + withinMs : -Infinity
    this.#context.emit({ kind: 'answer', request: input.request })
  }

  onActiveRead(result: ZkResult): void {
    this.graceful.onActiveRead(result)
  }

  // The methods below stop the controller, which either keeps or hands over the active role.

  /**
   * Begins to stop the controller, for example after SIGTERM. In mode `keep`, an active NameNode
   * stays active. In mode `handOver`, it steps down if another NameNode can take over.
   */
  #onStop(mode: 'keep' | 'handOver'): void {
    const s = this.state
    if (s.stopping !== 'no') return
    s.stopping = mode
    s.isStopDeferred = true
  }

  /**
   * Continues a requested stop of the controller. If transitionToActive has been sent, the stop
   * waits until the attempt to make the NameNode active has ended. Leaving the election earlier
   * would cancel the attempt and send the NameNode back to standby.
   */
  #continueStop(): void {
    const s = this.state
    const isSent = this.nameNode.has('activate', 'active') || this.nameNode.state.isUnconfirmed
    if (!s.isStopDeferred || (this.activation.isUnderWay && isSent)) return
    s.isStopDeferred = false
    // While automatic failover is paused, keep the active role even in mode `handOver`. A host that
    // shuts down for maintenance stops its controller in that mode, and the operator has paused
    // automatic failover so that such maintenance causes no failover.
    if (s.stopping === 'keep' || this.pauses.ours !== undefined) return this.#keepRole()
    if (!this.#holdsRole) return this.#handOver()
    s.successorQueryId = this.#context.nextId()
    this.#context.emit({ kind: 'findSuccessor', id: s.successorQueryId })
  }

  get #holdsRole(): boolean {
    return this.elector.isActive && this.elector.isQuiet
  }

  #onSuccessorFound({ id, isReady }: Extract<InputBody, { kind: 'successorFound' }>): void {
    if (id !== this.state.successorQueryId || id === 0) return
    this.state.successorQueryId = 0
    if (this.pauses.ours !== undefined) return this.#keepRole()
    if (isReady || !this.#holdsRole) return this.#handOver()
    const text =
      'no other NameNode is ready to take over (it must be healthy and have a running controller), so this NameNode stays active'
    this.#context.event({ kind: 'decision', text })
    this.#keepRole()
  }

  #handOver(): void {
    this.#context.event({ kind: 'controllerStopping', mode: 'handOver' })
    if (this.#holdsRole) this.nameNode.call({ call: 'standby', purpose: 'handOver' })
    else this.#quit('stop')
  }

  /**
   * Stops the controller and leaves the NameNode as it is. The ZooKeeper session is stored for a
   * restart only if the controller certainly holds the active role and the NameNode is healthy.
   */
  #keepRole(): void {
    const s = this.state
    s.stopping = 'keep'
    const isHealthyActive = this.health.isHealthy && this.nameNode.state.expected === 'active'
    if (
      !this.#holdsRole ||
      !isHealthyActive ||
      this.nameNode.isBusy ||
      this.process.state.proof !== null
    ) {
      return this.#quit('stop')
    }
    s.keepId = this.#context.nextId()
    const { handle } = this.elector.session.state
    this.#context.emit({ kind: 'keepSession', id: s.keepId, handle })
  }

  #onSessionKept({ id, ok, text }: Extract<InputBody, { kind: 'sessionKept' }>): void {
    if (id !== this.state.keepId || id === 0) return
    if (!ok) this.#context.event({ kind: 'decision', text })
    this.#end()
  }

  /** Ends the controller once it is stopping and all pending work has finished. */
  #endIfStopped(): void {
    const { stopping, isStopDeferred, successorQueryId, keepId, quits } = this.state
    if (isStopDeferred || successorQueryId !== 0) return
    if (stopping === 'no' || keepId !== 0 || quits.length > 0 || this.nameNode.isBusy) return
    if (!this.elector.isActive) this.#end()
  }

  #end(): void {
    if (this.state.ended) return
    this.state.ended = true
    this.#context.emit({ kind: 'ended', exitCode: 0 })
  }
}
