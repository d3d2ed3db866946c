import { unreachable } from '@baton/runtime'
import type { Core } from '@baton/runtime'
import { Breadcrumb } from '../election/breadcrumb.ts'
import { Election } from '../election/election.ts'
import type { ElectionNews } from '../election/election.ts'
import { Pauses } from '../election/pauses.ts'
import { ZkSession } from '../session/zk-session.ts'
import { describePause } from '../events.ts'
import type { Called, Effect, Input, InputBody, ServiceRequest } from '../inputs-and-effects.ts'
import { LeaseKeeper } from '../lease/lease-keeper.ts'
import type { RoleFacts } from '../lease/lease-keeper.ts'
import { OfferedLease } from '../lease/offered-lease.ts'
import type { WatchdogDuty } from '../lease/watchdog.ts'
import { ActiveProcess } from '../name-node/active-process.ts'
import { HealthMonitor } from '../name-node/health-monitor.ts'
import type { HangFacts, HealthNews } from '../name-node/health-monitor.ts'
import { LocalNameNode } from '../name-node/local-name-node.ts'
import type { EndedCall } from '../name-node/local-name-node.ts'
import type { FailoverSettings } from '../settings.ts'
import { StepContext } from '../step-context.ts'
import { EditLogRoller } from '../survey/edit-log-roller.ts'
import { MarkGuard } from '../survey/mark-guard.ts'
import { MarkKeeper } from '../survey/mark-keeper.ts'
import { ReadinessWatch } from './readiness-watch.ts'
import { RefusalWatch } from '../survey/refusal-watch.ts'
import { SafeModePause } from '../survey/safe-mode-pause.ts'
import type { Standing } from '../readiness/standing.ts'
import { StandstillHandover } from './standstill-handover.ts'
import { StopGuard } from '../survey/stop-guard.ts'
import { Successors } from '../survey/successors.ts'
import { Surveys } from '../survey/surveys.ts'
import type { Surveyed } from '../survey/facts.ts'
import { Candidacy } from './candidacy.ts'
import { CedeRequests } from './cede-requests.ts'
import { GracefulFailover, SERVICE_FAILED } from './graceful-failover.ts'
import { Shutdown } from './shutdown.ts'

/*
 * The core of the failover controller (Java: ZKFailoverController). It passes each input to the
 * component that awaits it, and passes what that component returns to those that must know.
 *
 *   ReadinessWatch, EditLogRoller, StopGuard    act on the surveys of the cluster
 *   SafeModePause                               pauses failovers while safe mode protects blocks
 *   MarkKeeper                                  stores how far the edit log is committed
 *   StandstillHandover                          gives the role away after a long collection
 *   Shutdown, CedeRequests, GracefulFailover    serve signals and requests
 *   Candidacy                                   decides whether to be in the election
 *   Election                                    wins the lock, fences and activates
 *   LeaseKeeper                                 keeps the lease of our NameNode
 *   Breadcrumb                                  owns the breadcrumb
 *   OfferedLease                                owns the lease znode
 *   LocalNameNode, ZkSession, Pauses            send calls, and remember the answers
 *   Successors                                  judges who can take over
 *   RefusalWatch                                foresees that our standby would refuse the role
 *   MarkGuard                                   finds out whether committed edits are missing
 *   Surveys                                     requests facts about the cluster
 *   HealthMonitor                               judges the NameNode's health
 *   ActiveProcess                               identifies the NameNode's process
 *
 * A component calls only components in the rows below its own, and its state is private. What it
 * has to tell a higher component, it returns. What it needs from one, it gets as an argument.
 */
export class ZkFailoverController implements Core<Input, Effect> {
  readonly process: ActiveProcess
  readonly health: HealthMonitor
  readonly nameNode: LocalNameNode
  readonly session: ZkSession
  readonly pauses: Pauses
  readonly lease: LeaseKeeper
  readonly election: Election
  readonly shutdown: Shutdown
  readonly successors: Successors
  readonly readiness: ReadinessWatch
  private readonly graceful: GracefulFailover
  private readonly leaseZnode: OfferedLease
  private readonly breadcrumb: Breadcrumb
  readonly #context = new StepContext()
  readonly #candidacy: Candidacy
  readonly #cedes: CedeRequests
  readonly #surveys = new Surveys(this.#context)
  readonly #markGuard = new MarkGuard(this.#surveys)
  readonly #markKeeper = new MarkKeeper(this.#context, this.#surveys)
  readonly #refusals: RefusalWatch
  readonly #roller: EditLogRoller
  readonly #stopGuard: StopGuard
  readonly #safeModePause: SafeModePause
  readonly #standstill: StandstillHandover
  readonly #settings: FailoverSettings
  #wakeAt = Infinity

  constructor(settings: FailoverSettings) {
    const context = this.#context
    this.process = new ActiveProcess(settings, context)
    this.health = new HealthMonitor(settings, context, this.process)
    this.nameNode = new LocalNameNode(settings, context, this.health)
    this.session = new ZkSession(context)
    this.pauses = new Pauses(settings, context)
    const { process, health, nameNode, session, pauses } = this
    const leaseZnode = new OfferedLease(settings.leaseMs, context, session)
    const breadcrumb = new Breadcrumb(settings, { context, session, leaseZnode })
    const { observed } = nameNode
    const lease = new LeaseKeeper(settings, {
      context,
      observed,
      health,
      process,
      breadcrumb,
      znode: leaseZnode,
    })
    this.leaseZnode = leaseZnode
    this.lease = lease
    this.breadcrumb = breadcrumb
    const surveys = this.#surveys
    const ids = {
      own: settings.local.namenodeId,
      others: settings.others.map(one => one.namenodeId),
    }
    const refusals = new RefusalWatch(ids, context, surveys)
    this.#refusals = refusals
    const base = {
      context,
      process,
      health,
      nameNode,
      session,
      pauses,
      lease,
      leaseZnode,
      breadcrumb,
      refusals,
    }
    const election = new Election(settings, {
      ...base,
      markGuard: this.#markGuard,
      otherNameNodes: refusals,
    })
    const candidacy = new Candidacy(settings, { ...base, election })
    this.election = election
    this.#candidacy = candidacy
    this.graceful = new GracefulFailover(settings, { ...base, election })
    this.#cedes = new CedeRequests(settings, { ...base, election, candidacy })
    const successors = new Successors(settings, context, refusals)
    this.shutdown = new Shutdown(settings, { ...base, election, candidacy, surveys })
    this.successors = successors
    const forHandovers = { context, surveys, successors, cedes: this.#cedes }
    this.readiness = new ReadinessWatch(settings, forHandovers)
    this.#standstill = new StandstillHandover(settings, { ...forHandovers, watch: health.watch })
    this.#roller = new EditLogRoller(context, surveys)
    this.#stopGuard = new StopGuard(settings.local.namenodeId, { context, surveys, pauses })
    this.#safeModePause = new SafeModePause(ids.own, { context, surveys, pauses, nameNode })
    this.#settings = settings
  }

  /** Only a step moves a deadline, so each step finds the earliest one once. */
  get wakeAt(): number {
    return this.#wakeAt
  }

  #findDeadline(): number {
    return Math.min(
      this.process.deadline,
      this.health.deadline(this.#hangFacts),
      this.pauses.deadline,
      this.election.deadline,
      this.#candidacy.deadline,
      this.graceful.deadline,
      this.lease.deadline(this.#roleFacts),
      this.breadcrumb.deadline,
      this.shutdown.deadline,
      this.#refusals.deadline,
      this.#surveys.deadline,
    )
  }

  /** What the watchdog must do if no further step follows. */
  get watchdogDuty(): WatchdogDuty | undefined {
    const { election, session } = this
    const isOpen = session.isConnected || session.link === 'disconnected'
    const holdsLock = election.isActive && isOpen && session.isWatching
    return this.lease.watchdogDuty(holdsLock ? session.endsAtMs : -Infinity)
  }

  /** True if automatic failover is paused for our NameNode. */
  get isPaused(): boolean {
    return this.pauses.ours !== undefined
  }

  get #hangFacts(): HangFacts {
    const { isPaused } = this
    const holdsRole = this.election.isActive && this.session.isConnected
    return { isPaused, canFailOver: holdsRole && !this.#candidacy.isLeaving && !isPaused }
  }

  get #mayResign(): boolean {
    const { health, nameNode, lease, shutdown } = this
    const isServing = health.isHealthy && nameNode.isActive && !nameNode.isBusy && !lease.isFrozen
    const isStopping = this.#stopGuard.isStopping || shutdown.mode !== undefined
    return this.#hangFacts.canFailOver && isServing && !isStopping
  }

  get #keepsMark(): boolean {
    return this.election.isActive && this.nameNode.isActive
  }

  get #roleFacts(): RoleFacts {
    const { isActive: holdsRole, activationStage: stage } = this.election
    return { holdsRole, stage, isWithdrawing: this.shutdown.isWithdrawing }
  }

  get #standing(): Standing {
    const { now } = this.#context
    const { health, watch } = this.health
    return {
      role: this.election.role,
      health: { state: health },
      session: { state: this.session.link },
      pauses: this.pauses.holding,
      silence: watch.silenceAt(now),
      transition: watch.transitionAt(now),
      places: [this.#settings.local, ...this.#settings.others],
      isStopping: this.#stopGuard.isStopping,
    }
  }

  /**
   * Handles one input, in four parts. The rules of the third part run after every input, because
   * any input can change what they depend on.
   */
  step(input: Input, now: number): readonly Effect[] {
    // 1. The input may have waited while the controller did not run. `wakeAt` shows such a gap only
    // before the input moves a deadline. The health monitor and the lease allow for the gap next,
    // so that it is not taken for the NameNode's silence, and no old answer counts as current.
    const effects = this.#context.begin(now, input, this.wakeAt)
    this.session.onHeard(input.heardMs)
    this.health.allowForStall()
    this.lease.beforeInput()
    // The elector needs this fact when the input releases the lock, but may not call the components
    // above it. The target of a graceful failover was chosen by an operator, so it yields to nobody.
    this.#context.isOutranked = this.readiness.isOutranked && !this.graceful.isMoving

    // 2. Several kinds of input begin or end a pause, so the pauses are compared before and after.
    const { holding } = this.pauses
    const wasPaused = this.isPaused
    this.#dispatch(input)

    // 3. The input may have ended the session, on which a requested failover then gets no reply.
    this.graceful.checkSession()
    // The end of a pause can start an activation or leave the election. The later rules read the
    // role, so they must see that change.
    this.#followPauses(this.pauses.changesSince(holding), wasPaused)
    // This can leave the election too, so it also comes before the lease.
    this.#standstill.advance(this.#hangFacts.canFailOver, () => this.#mayResign)
    this.lease.advance(this.#roleFacts)
    // The lease may just have frozen the NameNode, whose silence is then no failure.
    this.health.setFrozen(this.lease.isFrozen)
    if (this.lease.isFrozen) this.#whileFrozen()
    // A stop waits for the lease and for calls to the NameNode, so it follows both.
    this.shutdown.advance()
    this.#refusals.advance()
    this.#safeModePause.advance()
    this.#markKeeper.advance(this.#keepsMark)
    // The calls above only plan their surveys. This one sends those that are due.
    this.#surveys.advance()
    // The guard may write the breadcrumb, so it runs when the role and the lease are final.
    this.breadcrumb.guard(this.#needsBreadcrumb)

    // 4. The assertion comes last, so that it judges the state from which the effects are sent.
    this.lease.assertInvariant(this.#roleFacts)
    this.#wakeAt = this.#findDeadline()
    return effects
  }

  #dispatch(input: InputBody): void {
    switch (input.kind) {
      case 'tick':
        return this.#onTick()
      case 'start':
        return this.election.start(input)
      case 'begin':
        this.pauses.begin()
        this.election.begin(input.appData)
        return this.health.begin()
      case 'beginSurveys':
        this.#refusals.begin()
        this.#safeModePause.begin()
        if (this.#settings.journalNodeCount > 0) {
          this.#markGuard.begin()
          this.#markKeeper.begin()
        }
        if (this.#settings.rollsEdits) this.#roller.askLater(this.#standing)
        return this.readiness.begin(this.#standing, input.hasMetrics)
      case 'surveyed':
        return this.#onSurveyed(input)
      case 'takeoverAsked':
        return this.#surveys.ask('takeover', this.successors.wanted)
      case 'stopIntended':
        this.shutdown.onIntended()
        this.#markKeeper.onStopIntended()
        return this.#stopGuard.onStopIntended(
          this.election.isActive || this.election.isAboutToResume || this.nameNode.isActive,
        )
      case 'stop':
        return this.shutdown.onRequested(input.mode)
      case 'zkReplied':
        this.graceful.onLockRead(input)
        this.leaseZnode.onZkReply(input.id, input.result)
        this.breadcrumb.onGuardReply(input.id, input.result)
        return this.#onElectionNews(this.election.step(input))
      case 'session':
      case 'loginRefused':
      case 'watchFired':
        return this.#onElectionNews(this.election.step(input))
      case 'ownerRead':
        return this.election.onOwnerRead(input)
      case 'breadcrumbChanged':
        // A lease is valid for only one version of the breadcrumb.
        this.leaseZnode.onOutdated()
        return this.breadcrumb.onChanged()
      case 'leaseRestored':
      case 'frozenByWatchdog':
      case 'leaseRecorded':
      case 'leaseWritten':
      case 'epochAnswered':
      case 'editsSampled':
      case 'signalled':
        return this.lease.step(input)
      case 'freezeChecked': {
        const { check, facts } = input
        const hasSuccessor = facts !== undefined && this.successors.mayAnyBeWaiting(facts)
        return this.lease.step({ ...input, check: { ...check, hasSuccessor } })
      }
      case 'fenced':
        return this.#onElectionNews(this.election.onFenced(input))
      case 'healthConnected':
        this.#refusals.onConnected()
        this.#markGuard.onConnected()
        return this.#onHealthNews(this.health.step(input, this.#hangFacts))
      case 'healthConnectFailed':
      case 'healthConnectionEnded':
      case 'statusReplied':
      case 'healthReplied':
      case 'healthCallFailed':
      case 'namespaceAnswered':
      case 'webPortChecked':
      case 'progressSampled':
        return this.#onHealthNews(this.health.step(input, this.#hangFacts))
      case 'processSampled': {
        const { sample, facts } = input
        if (facts !== undefined) this.#standstill.remember(facts)
        const judged = sample &&
          facts && {
            sample: { ...sample, hasSuccessor: this.successors.isAnyReady(facts, 'kill') },
          }
        return this.#onHealthNews(this.health.step({ ...input, ...judged }, this.#hangFacts))
      }
      case 'called':
        return this.#onCalled(input)
      case 'processRecorded':
        return this.process.onRecorded(input)
      case 'evidence':
        return this.#candidacy.onProcessChecked(this.process.onEvidence(input))
      case 'sessionKept':
        return this.shutdown.onSessionKept(input)
      case 'pausesReceived':
        return this.pauses.take(input.records)
      default:
        return this.#onRequest(input)
    }
  }

  #onTick(): void {
    this.pauses.refresh()
    this.#onElectionNews(this.election.onTick())
    this.#candidacy.onProcessChecked(this.process.onTick())
    this.#candidacy.onTick()
    const overdue = this.nameNode.onTick()
    if (overdue !== undefined) this.#onCalled(overdue)
    this.graceful.onTick()
    this.#onHealthNews(this.health.onTick(this.#hangFacts))
    this.election.poll()
  }

  #onSurveyed(input: Surveyed): void {
    const { purpose, facts, askedMs } = input
    const { successors } = this
    this.#surveys.onSurveyed(input)
    successors.remember(facts, askedMs)
    this.#standstill.remember(facts)
    switch (purpose) {
      case 'readiness':
        this.#safeModePause.onReadiness(facts)
        this.#markGuard.onReadiness(facts)
        this.#markKeeper.onReadiness(facts)
        return this.readiness.onReadiness(facts, this.#standing)
      case 'handover':
        return this.readiness.onPeers(facts, this.#standing)
      case 'takeover':
        return this.#context.emit({
          kind: 'takeoverJudged',
          takeover: successors.judgeOwn(facts, this.#standing),
        })
      case 'roll':
        return this.#roller.onSurveyed(input, this.#standing)
      case 'stopGuard':
        return this.#stopGuard.onSurveyed(facts, this.nameNode.observed.staysInactive)
      case 'safeModePause':
        return this.#safeModePause.onSurveyed(input, this.#standing)
      case 'mark':
        return this.#markKeeper.onSurveyed(facts)
      case 'markCheck':
        return this.#onElectionNews(this.election.onMarkChecked(this.#markGuard.onSurveyed(facts)))
      case 'journalReturn':
        if (this.#markGuard.onPresence(facts)) this.election.retryNow()
        return
      case 'standstill':
        return this.#standstill.onSurveyed(input, this.#mayResign)
      case 'duringStandstill':
        return this.#standstill.onEarlyAnswer(input)
      case 'refusal':
        this.#refusals.onSurveyed(input)
        return this.#candidacy.onRefusalsKnown(facts)
      case 'cutOff':
        return this.shutdown.onCutOffKnown(facts.isCutOff === true)
      case 'successor':
        return this.shutdown.onSuccessorFound(successors.isAnyReady(facts, 'stop'))
    }
  }

  // What the components return

  #onElectionNews(news: ElectionNews | undefined): void {
    if (news?.kind === 'left') this.#candidacy.onLeft()
    if (news?.kind === 'attemptEnded') this.graceful.onAttemptEnded(news)
  }

  #onHealthNews(news: HealthNews | undefined): void {
    if (news === undefined) return
    if (news.kind === 'status') {
      this.#refusals.onStatus(news.state)
      return this.#candidacy.onStatus(news.state, news.askedMs)
    }
    if (news.health === 'healthy') return this.#candidacy.joinIfEligible()
    if (news.health === 'notResponding') {
      this.nameNode.onSilent()
      this.#refusals.onSilent()
    }
    if (this.isPaused) return
    this.graceful.onUnhealthy()
    this.#candidacy.onUnhealthy(news.cause)
  }

  /** Handles the result of a call to our NameNode, or to another NameNode or controller. */
  #onCalled(input: Called): void {
    if (this.nameNode.onQueryEnded(input)) return this.lease.onQueryEnded(input.outcome)
    const ended = this.nameNode.end(input)
    if (ended === undefined) {
      this.election.onAnswered(input)
      this.readiness.onCalled(input)
      this.#roller.onCalled(input, this.#standing)
      return this.graceful.onCalled(input)
    }
    this.#onNameNodeCalled(ended)
    if (!ended.outcome.ok && ended.outcome.isManual) {
      this.#refusals.onRefusedAsManual()
      this.#candidacy.onRefusalsKnown()
    }
    this.nameNode.next()
  }

  #onNameNodeCalled(ended: EndedCall): void {
    switch (ended.purpose) {
      case 'elected':
        return this.nameNode.expect('standby')
      case 'activate':
      case 'revoke':
        return this.#onElectionNews(this.election.onCalled(ended))
      case 'cede':
        return this.#cedes.onSteppedDown(ended)
      case 'handOver':
        return this.shutdown.onSteppedDown(ended)
      case 'read':
        return this.graceful.onStateRead(ended)
      default:
        return unreachable(ended.purpose)
    }
  }

  // Requests from other processes

  #onRequest(input: ServiceRequest): void {
    switch (input.kind) {
      case 'cedeRequested':
        if (input.periodMs > 0 && this.#refuseWhilePaused('cedeActive', input)) return
        return this.#cedes.onRequested(input)
      case 'switchoverAnnounced':
        this.#cedes.expectSwitchover(input.isExpected)
        return this.#answer(input)
      case 'failoverRequested':
        if (this.#refuseWhilePaused('gracefulFailover', input)) return
        return this.graceful.onRequested(input)
      case 'pauseRequested':
        this.pauses.pause(input.pause)
        return this.#answer(input)
      case 'resumeRequested':
        this.pauses.resume(input.namenodeId)
        if (input.givesUpEdits && this.#markGuard.giveUp()) this.election.retryNow()
        return this.#answer(input)
      case 'retryRequested':
        if (this.#refuseWhilePaused('retry', input)) return
        if (this.election.retryNow()) return this.#answer(input)
        return this.#refuse(input, 'there is no failed attempt to retry')
      default:
        return unreachable(input)
    }
  }

  /** Returns true if it has refused the request. `method` is its name in the RPC protocol. */
  #refuseWhilePaused(method: string, input: ServiceRequest): boolean {
    const pause = this.pauses.ours
    if (pause === undefined) return false
    const cause = describePause(pause)
    this.#context.event({ kind: 'requestRefused', request: method, caller: input.caller, cause })
    this.#refuse(input, cause)
    return true
  }

  #answer({ request }: ServiceRequest): void {
    this.#context.emit({ kind: 'answer', request })
  }

  #refuse({ request }: ServiceRequest, message: string): void {
    this.#context.emit({ kind: 'answer', request, error: { className: SERVICE_FAILED, message } })
  }

  // After every input

  #followPauses(change: { begun: boolean; ended: boolean }, wasPaused: boolean): void {
    const { isPaused } = this
    if (change.begun || change.ended) this.election.onPausesChanged(change.ended)
    // A failover that failed earlier may succeed under the new conditions.
    if (wasPaused !== isPaused) this.election.retryNow()
    if (change.ended && !isPaused) this.#candidacy.onPauseEnded()
  }

  /** True if our NameNode is active, and the election is not about to change the breadcrumb. */
  get #needsBreadcrumb(): boolean {
    const { election, session, nameNode, lease } = this
    const holdsRole = election.onlyWatchesLock && session.isConnected && !lease.hasRunOut
    return holdsRole && nameNode.isActive && !nameNode.observed.isInactive
  }

  /** True if a revoked activation still waits for calls to our NameNode. */
  get #isRevoking(): boolean {
    const { election, nameNode } = this
    const hasCalls = nameNode.has('revoke') || nameNode.has('activate', 'active')
    return hasCalls && election.activationStage === undefined
  }

  /**
   * The lease keeper reads the breadcrumb to learn whether to thaw or kill a frozen NameNode. It
   * needs a session for that, even if the controller has left the election. A revoked activation
   * would wait for its calls before a new session is opened, but a frozen NameNode cannot reply. So
   * they are given up. Other calls hold up no session, and stay pending to succeed after a thaw.
   */
  #whileFrozen(): void {
    while (this.nameNode.currentCall !== null && this.#isRevoking) {
      this.#onCalled(this.nameNode.giveUp('the NameNode is frozen'))
    }
    if (this.shutdown.mode === undefined) this.election.ensureSession()
  }
}
