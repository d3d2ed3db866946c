import { sameBytes } from '@baton/runtime'
import { ALREADY_ACTIVE } from '../events.ts'
import type { Activation } from './activation.ts'
import { isSamePlace, judgeBreadcrumb, namedIn, znodeData } from './active-breadcrumb.ts'
import type { ActiveStandbyElector } from './active-standby-elector.ts'
import { BreadcrumbReaders } from './breadcrumb-readers.ts'
import type { LocalNameNode } from '../name-node/local-name-node.ts'
import type { Pauses } from './pauses.ts'
import type { Called, NodeRef, ZkResult } from '../inputs-and-effects.ts'
import { retryAt } from './retry-backoff.ts'
import type { RetryBackoff } from './retry-backoff.ts'
import type { FailoverSettings } from '../settings.ts'
import { reportsInactive, saysActive, seemsActive, StateInquiry } from './state-inquiry.ts'
import type { StateAnswer } from './state-inquiry.ts'
import type { StepContext } from '../step-context.ts'
import { codeOf, isAbsent } from './zk-session.ts'
import type { SessionUser } from './zk-session.ts'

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
 * have changed roles while no controller ran, and when ZooKeeper may have lost the breadcrumb.
 *
 * Two limits remain. A NameNode that was activated while no controller ran, and is then
 * unreachable, is not fenced. And a controller that missed a pause during a ZooKeeper outage may
 * act when ZooKeeper returns, before another controller has written the pause znode; `baton pause`
 * warns of this. `control/pause-by-hand.test.ts` covers these cases.
 */
export interface RoleKeeperState {
  phase: 'off' | 'readCrumb' | 'ask' | 'writeCrumb'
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
  crumb: { readonly version: number; readonly data: Uint8Array; readonly names: readonly NodeRef[] }
  /** The states that the other NameNodes reported in a poll that found one of them active. */
  heard: readonly StateAnswer[]
  active: NodeRef | null
  startedMs: number
  pollAtMs: number
}

/**
 * The first words of the error message for a failover that cannot finish because an operator has
 * paused automatic failover.
 */
export const HELD_BY_PAUSE = 'Held back by a pause'

const POLL_EVERY_MS = 1000
const NO_BREADCRUMB = { version: -1, data: new Uint8Array(0), names: [] }

interface Parts {
  readonly context: StepContext
  readonly nameNode: LocalNameNode
  readonly pauses: Pauses
  readonly elector: ActiveStandbyElector
  readonly activation: Activation
  readonly backoff: RetryBackoff
}

export class RoleKeeper implements SessionUser {
  readonly state: RoleKeeperState = {
    phase: 'off',
    isOutdated: false,
    isFailoverOpen: false,
    leftTo: '',
    crumb: NO_BREADCRUMB,
    heard: [],
    active: null,
    startedMs: 0,
    pollAtMs: 0,
  }
  readonly inquiry: StateInquiry
  readonly readers: BreadcrumbReaders
  readonly #settings: FailoverSettings
  readonly #parts: Parts

  constructor(settings: FailoverSettings, parts: Parts) {
    this.#settings = settings
    this.#parts = parts
    this.inquiry = new StateInquiry(settings, parts.context)
    this.readers = new BreadcrumbReaders(settings, parts.context)
  }

  get phase(): string {
    return this.state.phase
  }

  // Queries and notifications from the controller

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

  /**
   * True if the breadcrumb names several NameNodes. Another NameNode may then be active at the same
   * time as ours, and has to be fenced.
   */
  get namesOthers(): boolean {
    return this.readers.state.names.length > 1
  }

  /**
   * True if the controller may try to take the election lock. While automatic failover is paused,
   * it may do so only if its NameNode has the active role, or if it has a failover to finish.
   */
  get mayContend(): boolean {
    const { nameNode, pauses } = this.#parts
    const { isFailoverOpen, leftTo } = this.state
    if (nameNode.isActive) return true
    return pauses.ours === undefined ? pauses.of(leftTo) === undefined : isFailoverOpen
  }

  /**
   * Called when a pause of automatic failover begins or ends. It marks the breadcrumb to be checked
   * again. It does not do so if a pause begins while an activation has already acted on the
   * breadcrumb, because that activation is allowed to finish.
   */
  onPausesChanged(hasEnded: boolean): void {
    if (hasEnded || !this.#parts.activation.hasActed) this.state.isOutdated = true
    this.state.heard = []
    if (this.state.phase !== 'off') this.start()
  }

  onFailoverFailed(): void {
    this.state.isFailoverOpen = true
  }

  /** Called when a NameNode has taken the active role, or this controller has left the election. */
  onRoleTaken(): void {
    this.readers.onWritten([])
    this.state.isFailoverOpen = false
  }

  // The methods below update the breadcrumb, so that it names every NameNode that may be active.

  start(): void {
    const { context, elector } = this.#parts
    const { session } = elector
    this.inquiry.cancel()
    this.state.phase = 'readCrumb'
    this.state.isOutdated = false
    this.state.startedMs = context.now
    if (session.isConnected) session.ask({ op: 'getData', path: 'crumb' })
    else session.forgetRequest()
  }

  onAnswerLost(): void {
    if (this.state.phase !== 'ask') this.start()
  }

  onReply(result: ZkResult): void {
    if (this.state.phase === 'readCrumb') return this.#onRead(result)
    if (!result.ok) return this.#fail(`could not write the breadcrumb: ${codeOf(result)}`)
    this.#parts.context.event({ kind: 'breadcrumbWritten' })
    this.#decide()
  }

  #onRead(result: ZkResult): void {
    const { local, others } = this.#settings
    if (!result.ok && !isAbsent(result)) {
      return this.#fail(`could not read the breadcrumb: ${codeOf(result)}`)
    }
    const { data = NO_BREADCRUMB.data, version = -1 } = result.ok ? result : {}
    const { ownData } = this.#parts.elector.state
    const isUsable = judgeBreadcrumb(data, ownData, local, others).kind !== 'refuse'
    const names = isUsable ? namedIn(data) : []
    this.state.crumb = { data, version, names: typeof names === 'string' ? [] : names }
    this.state.active = null
    // The breadcrumb's data is not usable and may belong to another cluster, so do not overwrite
    // it. The activation reads the breadcrumb too, and reports the error.
    if (result.ok && !isUsable) return this.#decide()
    const isHeld = this.#isHeld
    if (isHeld && !this.#hasRole) return this.#decide()
    const { heard } = this.state
    this.state.heard = []
    if (heard.length > 0) return this.#onAnswers(heard)
    // If automatic failover is not paused, the NameNodes in the breadcrumb need not be asked for
    // their state, because the activation fences them anyway.
    const named = this.#others
    const unnamed = others.filter(node => !named.some(other => isSamePlace(other, node)))
    const { pauses, nameNode } = this.#parts
    const isUnnamedAsked = !nameNode.isActive && (isHeld || pauses.isUnsettled || !result.ok)
    this.#ask([...(isHeld ? named : []), ...(isUnnamedAsked ? unnamed : [])])
  }

  #ask(nodes: readonly NodeRef[]): void {
    this.state.phase = 'ask'
    if (nodes.length === 0) return this.#onAnswers([])
    this.inquiry.ask(nodes)
  }

  onCalled(input: Called): void {
    const answers = this.inquiry.onCalled(input)
    if (answers === undefined) return
    if (this.state.phase === 'ask') return this.#onAnswers(answers)
    if (!this.#isPolling || !answers.some(saysActive)) return
    this.state.heard = answers
    this.#parts.elector.lend(this)
  }

  #onAnswers(answers: readonly StateAnswer[]): void {
    const s = this.state
    const { elector, pauses, context } = this.#parts
    s.active = answers.find(saysActive)?.node ?? null
    const names = this.#whoMayBeActive(answers)
    if (s.active !== null && !this.#isHeld) {
      const why = pauses.isUnsettled
        ? 'may have been activated by hand during the pause'
        : 'may still be active, though no breadcrumb names it'
      const text = `${s.active.namenodeId} ${why}, so it is fenced first`
      context.event({ kind: 'decision', text })
    }
    const [first = this.#settings.local, ...unfenced] = names
    const isOurs = unfenced.length === 0 && first === this.#settings.local
    const data = isOurs ? elector.state.ownData : znodeData(first, unfenced)
    const { version, data: found } = s.crumb
    s.crumb = { version, data, names }
    if (sameBytes(data, found)) return this.#decide()
    s.phase = 'writeCrumb'
    if (version < 0) return elector.session.ask({ op: 'create', path: 'crumb', data })
    elector.session.ask({ op: 'setData', path: 'crumb', data, version })
  }

  /**
   * Lists the NameNodes for the new breadcrumb: all that may be active. The one that is known to be
   * active comes first, because Hadoop's controller reads only the first entry.
   */
  #whoMayBeActive(answers: readonly StateAnswer[]): readonly NodeRef[] {
    const { local } = this.#settings
    const { nameNode } = this.#parts
    const { crumb, active } = this.state
    const isNamed = (node: NodeRef): boolean => crumb.names.some(one => isSamePlace(one, node))
    const ours = nameNode.reportsInactiveWithNoCallPending ? [] : [local].filter(isNamed)
    const inactive = answers.filter(reportsInactive).map(({ node }) => node)
    const found = answers.filter(answer => !isNamed(answer.node) && seemsActive(answer))
    const first = nameNode.isActive ? local : active
    const all = [
      ...(first === null ? [] : [first]),
      ...this.#others.filter(node => !inactive.some(other => isSamePlace(other, node))),
      ...found.map(({ node }) => node),
      ...ours,
    ]
    return all.filter((node, at) => all.findIndex(other => isSamePlace(other, node)) === at)
  }

  /** The NameNodes in the breadcrumb other than our own. */
  get #others(): readonly NodeRef[] {
    return this.state.crumb.names.filter(node => !isSamePlace(node, this.#settings.local))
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
  get #hasRole(): boolean {
    const { nameNode, elector } = this.#parts
    return nameNode.isActive || elector.isActive || this.#isFailoverOurs
  }

  get #isFailoverOurs(): boolean {
    return this.state.isFailoverOpen && this.#parts.pauses.ours !== undefined
  }

  #decide(): void {
    const { nameNode, elector, activation } = this.#parts
    const { active } = this.state
    const others = this.#others
    this.state.phase = 'off'
    this.readers.onWritten(this.state.crumb.names)
    if (!this.#isHeld) return elector.lend(activation)
    if (nameNode.isActive) return this.#keep(others)
    if (active !== null || !this.#hasRole) return this.#releaseLock(active, others)
    if (!this.#isFailoverOurs) return elector.keepLock()
    if (others.length === 0) return elector.lend(activation)
    this.#fail(
      `${HELD_BY_PAUSE}: ${formatNameNodeIds(others)} may still be active, and fencing is not allowed during a pause`,
    )
  }

  #keep(others: readonly NodeRef[]): void {
    const { nameNode, elector, context } = this.#parts
    if (!elector.isActive) {
      const text = `${this.#settings.localName} ${ALREADY_ACTIVE}`
      context.event({ kind: 'decision', text })
    }
    this.state.isFailoverOpen = false
    if (others.length > 0) {
      const text = `${formatNameNodeIds(others)} may be active, too, and will be fenced at the next failover or when the pause ends`
      context.event({ kind: 'decision', text })
    }
    nameNode.expect('active')
    elector.keepLock()
  }

  #releaseLock(active: NodeRef | null, others: readonly NodeRef[]): void {
    const { nameNode, elector, pauses, context } = this.#parts
    this.state.isFailoverOpen = false
    const paused = others.find(({ namenodeId }) => pauses.of(namenodeId) !== undefined)
    this.state.leftTo = (active ?? paused)?.namenodeId ?? ''
    if (active !== null) {
      const text = `${active.namenodeId} was made active by hand: the breadcrumb now names it, and this controller releases the lock`
      context.event({ kind: 'decision', text })
    }
    nameNode.expect('initializing')
    elector.releaseLock()
  }

  #fail(text: string): void {
    const { context, backoff, elector } = this.#parts
    const { startedMs } = this.state
    this.state.phase = 'off'
    elector.releaseLock(text, retryAt(context, backoff, { text, startedMs }))
  }

  onSessionGone(): void {
    this.abandon()
    this.#parts.elector.releaseLock()
  }

  abandon(): void {
    this.inquiry.cancel()
    this.state.phase = 'off'
  }

  // Polling: our NameNode is no longer active, and an operator may activate another one

  get #isPolling(): boolean {
    const { nameNode, elector, pauses } = this.#parts
    const isIdle = elector.isActive && elector.isQuiet && elector.session.isConnected
    return isIdle && !nameNode.isActive && pauses.ours !== undefined
  }

  get nextPollMs(): number {
    return this.#isPolling ? this.state.pollAtMs : Infinity
  }

  poll(): void {
    const { context } = this.#parts
    if (context.now < this.nextPollMs) return
    this.state.pollAtMs = context.now + POLL_EVERY_MS
    if (!this.inquiry.isUnderWay) this.inquiry.ask(this.#settings.others)
  }
}

function formatNameNodeIds(nodes: readonly NodeRef[]): string {
  return nodes.map(({ namenodeId }) => namenodeId).join(', ')
}
