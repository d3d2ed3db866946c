import { assert, enterPhase } from '@baton/runtime'
import type { PhaseTable } from '@baton/runtime'
import { alreadyActive } from '../events.ts'
import type { Called, NodeRef, ZkResult } from '../inputs-and-effects.ts'
import type { LocalNameNode } from '../name-node/local-name-node.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'
import { includes, isSameAddress } from '../session/active-breadcrumb.ts'
import type { Breadcrumb } from './breadcrumb.ts'
import { BreadcrumbReaders } from './breadcrumb-readers.ts'
import type { SharedBreadcrumb } from './breadcrumb-readers.ts'
import type { Pauses } from './pauses.ts'
import { scheduleRetry } from '../session/retry-backoff.ts'
import type { Failure, RetryBackoff } from '../session/retry-backoff.ts'
import type { ElectionFacts, Outcome, SessionUser } from '../session/session-user.ts'
import { saysActive, StateInquiry } from './state-inquiry.ts'
import type { StateAnswer } from './state-inquiry.ts'
import { whoMayBeActive } from './who-may-be-active.ts'
import { isAbsent } from '../session/zk-results.ts'
import type { ZkSession } from '../session/zk-session.ts'

/*
 * Holds the lock during a pause, when operators may move the active role by hand and no controller
 * moves it. It maintains one invariant: **the breadcrumb names every NameNode that may be active**.
 * After the pause, an ordinary activation therefore needs only the breadcrumb.
 *
 *   readCrumb -> ask -> writeCrumb -> decide
 *
 * The new breadcrumb keeps each NameNode that was in the old one, unless it now reports that it is
 * not active, and adds each NameNode that reports active. If neither our NameNode nor one in the
 * breadcrumb is paused, the activation then takes over. Otherwise:
 *
 * - If our NameNode is active, the controller keeps the lock.
 * - If another NameNode is active, the controller releases the lock for that NameNode's controller.
 * - If none is active, and a failover from before the pause has failed, the controller completes
 *   that failover as soon as the breadcrumb names no other NameNode. It does not fence.
 * - If none is active, but ours was while we held the lock, the controller keeps the lock and polls
 *   the other NameNodes every second.
 * - In all other cases the controller releases the lock.
 *
 * The breadcrumb is also updated before the first activation after a pause, because operators may
 * have changed roles while no controller ran, and when ZooKeeper may have lost the breadcrumb or
 * returned to an older one.
 *
 * Two limits remain. A NameNode that was activated while no controller could write the
 * breadcrumb, and is then unreachable, or silent without `#suspectsSilence`, is not fenced.
 * And a controller that missed a pause during a
 * ZooKeeper outage may act when ZooKeeper returns, before another controller has written the pause
 * znode; `baton pause` warns of this.
 * `control/pause-by-hand.slow.test.ts` covers these cases.
 */
type Phase = 'off' | 'readCrumb' | 'ask' | 'writeCrumb'

/** It starts again with `readCrumb` if a reply is lost or the pauses change. */
const PHASES: PhaseTable<Phase> = {
  off: { next: ['readCrumb'] },
  readCrumb: { next: ['readCrumb', 'ask', 'off'] },
  ask: { next: ['readCrumb', 'writeCrumb', 'off'] },
  writeCrumb: { next: ['readCrumb', 'off'] },
}

interface PausedElectionState {
  phase: Phase
  /**
   * True if another NameNode may have become active since the controller last compared the
   * breadcrumb with the NameNodes' states.
   */
  isOutdated: boolean
  /** True if a failover from before the pause has failed, and no NameNode has been active since. */
  isFailoverOpen: boolean
  /**
   * The id of the paused NameNode for which this controller has released the election lock, so that
   * the controller of that NameNode can take it.
   */
  leftTo: string
  /** The NameNodes in the breadcrumb. After the phase `ask`, those in the new breadcrumb. */
  names: readonly NodeRef[]
  /** The states that the other NameNodes reported in a poll that found one of them active. */
  heard: readonly StateAnswer[]
  /** Another NameNode that has reported that it is active. */
  active: NodeRef | null
  startedMs: number
  pollAtMs: number
}

const POLL_EVERY_MS = 1000
const TO_ACTIVATION: Outcome = { kind: 'pass', to: 'activation' }

interface Parts {
  readonly context: StepContext
  readonly session: ZkSession
  readonly nameNode: LocalNameNode
  readonly breadcrumb: Breadcrumb
  readonly pauses: Pauses
  readonly backoff: RetryBackoff
}

export class PausedElection implements SessionUser {
  private readonly state: PausedElectionState = {
    phase: 'off',
    isOutdated: false,
    isFailoverOpen: false,
    leftTo: '',
    names: [],
    heard: [],
    active: null,
    startedMs: 0,
    pollAtMs: 0,
  }
  private readonly inquiry: StateInquiry
  private readonly readers: BreadcrumbReaders
  readonly #settings: FailoverSettings
  readonly #parts: Parts

  constructor(settings: FailoverSettings, parts: Parts) {
    this.#settings = settings
    this.#parts = parts
    this.inquiry = new StateInquiry(settings, parts.context)
    this.readers = new BreadcrumbReaders(settings, parts.context)
  }

  // Queries and notifications from the election

  get phase(): Phase {
    return this.state.phase
  }

  get isRunning(): boolean {
    return this.state.phase !== 'off'
  }

  /**
   * True if the breadcrumb must be checked before the controller uses the election lock. That is so
   * during and just after a pause, because an operator may have activated a NameNode by hand.
   */
  get isNeeded(): boolean {
    const { pauses } = this.#parts
    return pauses.isAnyHolding || pauses.isUnsettled
  }

  get isBreadcrumbUpToDate(): boolean {
    return !this.isNeeded || !this.state.isOutdated
  }

  get sharedBreadcrumb(): SharedBreadcrumb | undefined {
    return this.readers.sharedBreadcrumb
  }

  /**
   * True if the controller of a standby may try to take the election lock. During a pause, it may do
   * so only if it has a failover to finish.
   */
  get mayContend(): boolean {
    const { pauses } = this.#parts
    const { isFailoverOpen, leftTo } = this.state
    return pauses.ours === undefined ? pauses.of(leftTo) === undefined : isFailoverOpen
  }

  /** Called when a pause begins or ends. `isOutdated` says to check the breadcrumb again. */
  onPausesChanged({ isOutdated }: { readonly isOutdated: boolean }): void {
    this.state.isOutdated ||= isOutdated
    this.state.heard = []
    if (this.isRunning) this.start()
  }

  onFailoverFailed(): void {
    this.state.isFailoverOpen = true
  }

  /** Called when a NameNode has taken the active role, or this controller has left the election. */
  forgetFailover(): void {
    this.readers.onWritten([])
    this.state.isFailoverOpen = false
  }

  onSessionGone(): Outcome {
    this.abandon()
    return { kind: 'release' }
  }

  abandon(): void {
    this.inquiry.cancel()
    this.#enter('off')
  }

  // Updating the breadcrumb, so that it names every NameNode that may be active

  start(): void {
    const { breadcrumb, context, session } = this.#parts
    this.inquiry.cancel()
    this.#enter('readCrumb')
    this.state.isOutdated = false
    this.state.startedMs = context.now
    if (session.isConnected) breadcrumb.read()
    else session.forgetRequest()
  }

  onReplyLost(): undefined {
    if (this.state.phase !== 'ask') this.start()
  }

  onReply(result: ZkResult, facts: ElectionFacts): Outcome | undefined {
    if (this.state.phase === 'readCrumb') return this.#onRead(result, facts)
    assert(
      this.state.phase === 'writeCrumb',
      'the paused election must get only replies that it awaits',
    )
    const failure = this.#parts.breadcrumb.onWritten(result)
    return failure === undefined ? this.#decide(facts) : this.#fail(failure)
  }

  #onRead(result: ZkResult, facts: ElectionFacts): Outcome | undefined {
    const s = this.state
    const { breadcrumb } = this.#parts
    const failure = breadcrumb.onRead(result, facts.hasLeaseRunOut)
    s.names = breadcrumb.names
    s.active = null
    // An unusable breadcrumb is not overwritten. The activation reads it too, and reports the error.
    if (failure?.failure === 'unusableBreadcrumb') return this.#decide(facts)
    if (failure !== undefined) return this.#fail(failure)
    if (this.#isHeld && !this.#hasRole(facts)) return this.#decide(facts)
    const { heard } = s
    s.heard = []
    this.#enter('ask')
    const nodes = heard.length > 0 ? [] : this.#whomToAsk(isAbsent(result))
    if (nodes.length === 0) return this.#onAnswers(heard, facts)
    this.inquiry.ask(nodes)
    return undefined
  }

  #whomToAsk(isBreadcrumbMissing: boolean): readonly NodeRef[] {
    const { breadcrumb, pauses } = this.#parts
    const isHeld = this.#isHeld
    const named = this.#others
    const unnamed = this.#settings.others.filter(node => !includes(named, node))
    const isDoubtful = isBreadcrumbMissing || breadcrumb.isDoubtful(this.#isOursActive)
    const isUnnamedAsked = !this.#isOursActive && (isHeld || pauses.isUnsettled || isDoubtful)
    // Usually the NameNodes in the breadcrumb need not be asked, because the activation fences them.
    return [...(isHeld || breadcrumb.isRestored ? named : []), ...(isUnnamedAsked ? unnamed : [])]
  }

  /**
   * True if there is a reason to take a silent NameNode for active, although the breadcrumb does not
   * name it. The pause of a standby is none: such a standby is often silent, as for a heap dump.
   */
  #suspectsSilence({ mayHaveLostBreadcrumb }: ElectionFacts): boolean {
    const { breadcrumb, pauses } = this.#parts
    const isLost = breadcrumb.isRestored || (breadcrumb.names.length === 0 && mayHaveLostBreadcrumb)
    const isByHand = (this.#isHeld || pauses.isUnsettled) && pauses.allowsManualChange
    return !this.#isOursActive && (isByHand || isLost)
  }

  /** A confirmed step-down is newer than the last health check. */
  get #isOursActive(): boolean {
    const { isActive, observed } = this.#parts.nameNode
    return isActive && !observed.isInactive && !this.#parts.pauses.mayHaveMovedRole(observed)
  }

  /** Handles the result of a query to another NameNode or controller. */
  onAnswered(input: Called, facts: ElectionFacts, onlyWatchesLock: boolean): Outcome | undefined {
    this.readers.onCalled(input)
    const answers = this.inquiry.onCalled(input)
    if (answers === undefined) return undefined
    if (this.state.phase === 'ask') return this.#onAnswers(answers, facts)
    if (!this.#isPolling(onlyWatchesLock) || !answers.some(saysActive)) return undefined
    this.state.heard = answers
    return { kind: 'pass', to: 'pausedElection' }
  }

  #onAnswers(answers: readonly StateAnswer[], facts: ElectionFacts): Outcome | undefined {
    const s = this.state
    const { local } = this.#settings
    const { breadcrumb, pauses, context, nameNode } = this.#parts
    s.active = answers.find(saysActive)?.node ?? null
    if (s.active !== null && !this.#isHeld && !includes(s.names, s.active)) {
      const why = pauses.isUnsettled
        ? 'may have been activated by hand during the pause'
        : 'may still be active, though no breadcrumb names it'
      const text = `${s.active.namenodeId} ${why}, so it is fenced first`
      context.event({ kind: 'decision', text })
    }
    const wasHeld = this.#isHeld
    const counted = answers.filter(({ outcome }) => outcome.ok || this.#suspectsSilence(facts))
    s.names = whoMayBeActive({ local, named: s.names, answers: counted, nameNode })
    // In the breadcrumb, a paused NameNode would hold back every controller until its pause ends.
    if (this.#isHeld && !wasHeld && s.active === null) return this.#holdBack()
    assert(
      answers.filter(saysActive).every(({ node }) => includes(s.names, node)),
      'the breadcrumb must name every NameNode that has reported that it is active',
    )
    if (breadcrumb.has(s.names)) return this.#decide(facts)
    this.#enter('writeCrumb')
    breadcrumb.write(s.names)
    return undefined
  }

  /** The NameNodes in the breadcrumb other than our own. */
  get #others(): readonly NodeRef[] {
    return this.state.names.filter(node => !isSameAddress(node, this.#settings.local))
  }

  // Deciding what to do with the lock

  /** True if a pause forbids this controller to take over the active role. */
  get #isHeld(): boolean {
    const { pauses } = this.#parts
    const nodes = [this.#settings.local, ...this.#others]
    return nodes.some(({ namenodeId }) => pauses.of(namenodeId) !== undefined)
  }

  /**
   * True if our NameNode has the active role: it is active now, or it was active or about to become
   * active when automatic failover was paused.
   */
  #hasRole({ holdsRole }: ElectionFacts): boolean {
    return this.#parts.nameNode.isActive || holdsRole || this.#isFailoverOurs
  }

  get #isFailoverOurs(): boolean {
    return this.state.isFailoverOpen && this.#parts.pauses.ours !== undefined
  }

  #decide(facts: ElectionFacts): Outcome {
    const { active, names } = this.state
    this.readers.onWritten(names)
    if (!this.#isHeld) return this.#finish(TO_ACTIVATION)
    if (this.#parts.nameNode.isActive) return this.#keep(facts)
    if (active !== null || !this.#hasRole(facts)) return this.#release()
    if (!this.#isFailoverOurs) return this.#finish({ kind: 'keep' })
    return this.#others.length === 0 ? this.#finish(TO_ACTIVATION) : this.#holdBack()
  }

  /** Fails the attempt, so that the next one asks the NameNodes again. */
  #holdBack(): Outcome {
    const why = 'may still be active, and fencing is not allowed during a pause'
    const text = `Held back by a pause: ${formatNameNodeIds(this.#others)} ${why}`
    return this.#fail({ text, failure: 'paused' })
  }

  #keep({ holdsRole }: ElectionFacts): Outcome {
    const { nameNode, context } = this.#parts
    const others = this.#others
    if (!holdsRole) {
      context.event(alreadyActive(this.#settings.localName))
    }
    if (others.length > 0) {
      const text =
        `${formatNameNodeIds(others)} may be active, too, and will be fenced at the next failover ` +
        'or when the pause ends'
      context.event({ kind: 'decision', text })
    }
    this.state.isFailoverOpen = false
    nameNode.expect('active')
    return this.#finish({ kind: 'keep' })
  }

  #release(): Outcome {
    const { nameNode, pauses, context } = this.#parts
    const { active } = this.state
    const paused = this.#others.find(({ namenodeId }) => pauses.of(namenodeId) !== undefined)
    this.state.isFailoverOpen = false
    this.state.leftTo = (active ?? paused)?.namenodeId ?? ''
    if (active !== null) {
      const text =
        `${active.namenodeId} was made active by hand: the breadcrumb now names it, and this ` +
        'controller releases the lock'
      context.event({ kind: 'decision', text })
    }
    nameNode.expect('initializing')
    return this.#finish({ kind: 'release' })
  }

  #fail(reason: Failure): Outcome {
    const { context, backoff } = this.#parts
    const failure = scheduleRetry(context, backoff, { ...reason, startedMs: this.state.startedMs })
    return this.#finish({ kind: 'retry', failure, keepsLock: false })
  }

  #finish(outcome: Outcome): Outcome {
    this.#enter('off')
    return outcome
  }

  #enter(phase: Phase): void {
    enterPhase(PHASES, this.state, phase)
  }

  // Polling: our NameNode is no longer active, and an operator may activate another one

  #isPolling(onlyWatchesLock: boolean): boolean {
    const { nameNode, session, pauses } = this.#parts
    return onlyWatchesLock && session.isConnected && !nameNode.isActive && pauses.ours !== undefined
  }

  nextPollMs(onlyWatchesLock: boolean): number {
    const pollAtMs = this.#isPolling(onlyWatchesLock) ? this.state.pollAtMs : Infinity
    return Math.min(pollAtMs, this.readers.deadline)
  }

  poll(onlyWatchesLock: boolean): void {
    const { now } = this.#parts.context
    if (this.#isPolling(onlyWatchesLock) && now >= this.state.pollAtMs) {
      this.state.pollAtMs = now + POLL_EVERY_MS
      if (!this.inquiry.isUnderWay) this.inquiry.ask(this.#settings.others)
    }
    this.readers.onTick()
  }
}

function formatNameNodeIds(nodes: readonly NodeRef[]): string {
  return nodes.map(({ namenodeId }) => namenodeId).join(', ')
}
