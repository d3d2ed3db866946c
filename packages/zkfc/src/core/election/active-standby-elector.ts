import { enterPhase, unreachable } from '@baton/runtime'
import type { PhaseTable } from '@baton/runtime'
import type { ZkOperation, ZkResult } from '../inputs-and-effects.ts'
import type { LocalNameNode } from '../name-node/local-name-node.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'
import { nameOf } from '../session/active-breadcrumb.ts'
import type { Outcome, SessionUser } from '../session/session-user.ts'
import { ZkRefusal } from '../session/zk-refusal.ts'
import { aclAdvice, codeOf, isAbsent } from '../session/zk-results.ts'
import type { ZkSession } from '../session/zk-session.ts'

/*
 * Contends for the election lock and watches it (Java: ActiveStandbyElector).
 *
 * There are two znodes under /hadoop-ha/<nameservice>, with the same bytes as Hadoop writes. The
 * ephemeral ActiveStandbyElectorLock names the NameNode that may be active. The persistent
 * ActiveBreadCrumb names the NameNode that must be fenced before another becomes active.
 *
 * This controller holds the lock only if its `create` succeeded, or if a read shows its session as
 * the ephemeralOwner. A read may be stale, so the controller checks more before it sends a healthy
 * active NameNode to standby. It sends a `sync`, and the read after that must show both another
 * session *and* another NameNode's data. A lock with our own data but another session was created
 * by this controller before a restart, so the controller waits for it to expire.
 *
 * | role    | meaning                                                                           |
 * | init    | the controller is not in the election                                             |
 * | neutral | the controller is in the election, and the next reply decides its role            |
 * | waiting | our own earlier session holds the lock; we wait for its expiry and demote nothing |
 * | standby | another controller holds the lock                                                 |
 * | active  | this controller holds the lock, and our NameNode has the active role              |
 */
export type ElectorRole = 'init' | 'neutral' | 'waiting' | 'standby' | 'active'

type Phase =
  /** The elector has no pending request. It may have a watch on the lock. */
  | 'none'
  /** At startup, it checks whether the election's parent znode exists. */
  | 'checkParent'
  /** The parent znode is missing, and an operator has to create it again. */
  | 'awaitParent'
  /** It may not take the lock now, or it lets another controller try first. */
  | 'heldBack'
  | 'createLock'
  /** It reads the lock, because the reply to its `create` was lost. */
  | 'readLock'
  /** It reads the owner of the lock and sets a watch. */
  | 'monitor'
  /** It proves with a `sync` and a read that another controller holds the lock. */
  | 'proveLock'

/** `interrupt` leads from every phase to `none`. */
const PHASES: PhaseTable<Phase> = {
  none: { next: ['checkParent', 'awaitParent', 'heldBack', 'createLock', 'monitor'] },
  checkParent: { next: ['checkParent'] },
  awaitParent: { next: ['awaitParent', 'heldBack', 'createLock'] },
  heldBack: { next: ['heldBack', 'createLock'] },
  createLock: { next: ['awaitParent', 'readLock', 'monitor', 'proveLock'] },
  readLock: { next: ['heldBack', 'createLock', 'readLock', 'monitor', 'proveLock'] },
  monitor: { next: ['heldBack', 'createLock', 'monitor', 'proveLock'] },
  proveLock: { next: ['heldBack', 'createLock', 'monitor', 'proveLock'] },
}

/**
 * How long a standby's controller waits before it contends for the lock. This gives the active
 * NameNode's controller, which may still be starting, time to take the lock first.
 */
export const HEAD_START_MS = 3000
const PARENT_EVERY_MS = 1000
/** How long the controller of a standby that is not ready leaves a released lock to a ready one. */
const YIELD_MS = 1000
/** It yields only once in this time, because the ready standby may fail to become active. */
const YIELD_EVERY_MS = 30_000

const VACANT: Outcome = { kind: 'vacant' }

interface ElectorState {
  role: ElectorRole
  phase: Phase
  /** The end of the wait in the phases `awaitParent` and `heldBack`. */
  dueMs: number
  /** In the role `waiting`, the id of our earlier session, which still owns the lock. */
  waitedOwner: bigint
  /**
   * Says whether the election must start from scratch, because ZooKeeper has lost its data or the
   * parent znode was deleted. `suspected` means that this may have happened. `awaited` means that
   * the controller has reported the missing znode and waits for an operator to create it.
   */
  newElection: 'no' | 'suspected' | 'awaited'
  /**
   * True if a session has ended unexpectedly, or the election's parent znode was found new or
   * missing, and this controller has neither seen nor written a breadcrumb since then.
   */
  mayHaveLostBreadcrumb: boolean
  /** The last time at which this controller let another one try the lock first. */
  yieldedAtMs: number
}

interface Parts {
  readonly context: StepContext
  readonly session: ZkSession
  readonly nameNode: Pick<LocalNameNode, 'isActive' | 'isInactiveAndNeverActivated'>
}

export class ActiveStandbyElector implements SessionUser {
  private readonly state: ElectorState = {
    role: 'init',
    phase: 'none',
    dueMs: Infinity,
    waitedOwner: 0n,
    newElection: 'no',
    mayHaveLostBreadcrumb: false,
    yieldedAtMs: -Infinity,
  }
  readonly #settings: FailoverSettings
  readonly #context: StepContext
  readonly #session: ZkSession
  readonly #nameNode: Parts['nameNode']
  readonly #refusal: ZkRefusal
  /** The time of the first refused request in this session, unless the refusals have ended. */
  #refusedSince: { readonly handle: number; readonly atMs: number } | undefined
  /** True once this process has won or watched the lock, which proves its configuration. */
  #wasAdmitted = false

  constructor(settings: FailoverSettings, parts: Parts) {
    this.#settings = settings
    this.#context = parts.context
    this.#session = parts.session
    this.#nameNode = parts.nameNode
    this.#refusal = new ZkRefusal(parts.context)
  }

  // Queries

  get role(): ElectorRole {
    return this.state.role
  }

  get phase(): string {
    const { phase } = this.state
    return phase === 'proveLock' && this.#session.isSyncing ? 'proveSync' : phase
  }

  get deadline(): number {
    return this.state.dueMs
  }

  get isIdle(): boolean {
    return this.state.phase === 'none'
  }

  /** True if the elector is idle or only sets its watch, so that no change of role is under way. */
  get isQuiet(): boolean {
    return this.isIdle || this.state.phase === 'monitor'
  }

  get isHeldBack(): boolean {
    return this.state.phase === 'heldBack'
  }

  get mayHaveLostBreadcrumb(): boolean {
    return this.state.mayHaveLostBreadcrumb
  }

  get refusal(): string | undefined {
    return this.#refusal.text
  }

  // Commands from the election

  /** Ends the current phase, whichever it is. */
  interrupt(): undefined {
    this.state.phase = 'none'
    this.state.dueMs = Infinity
  }

  setRole(role: 'init' | 'neutral' | 'active'): void {
    this.state.role = role
  }

  /** Forgets that another controller holds the lock, so that the next read reports it again. */
  forgetHolder(): void {
    if (this.state.role === 'standby') this.state.role = 'neutral'
  }

  /** Records that the lock has ended with the session. */
  loseLock(cause: string): void {
    this.#loseRole(cause)
    if (this.state.role !== 'init') this.state.role = 'neutral'
  }

  /** Called when a session has ended unexpectedly, or the parent znode is not the same any more. */
  distrustMissingBreadcrumb(): void {
    this.state.mayHaveLostBreadcrumb = true
  }

  /**
   * Called when a breadcrumb exists. A takeover would now fence only the NameNodes in it. If their
   * controller deletes it later, the others need not be asked or fenced either.
   */
  trustMissingBreadcrumb(): void {
    this.state.mayHaveLostBreadcrumb = false
  }

  onDataLost(): void {
    this.state.newElection = 'suspected'
  }

  checkParent(): undefined {
    this.#ask('checkParent', { op: 'exists', path: 'parent', watch: false })
  }

  /** Begins to contend for the lock. */
  contend(): Outcome | undefined {
    return this.state.newElection === 'no' ? VACANT : this.#awaitParent()
  }

  holdBack(): void {
    this.#refusal.clear()
    this.#enter('heldBack')
  }

  /** Ends the phase `heldBack` after `delayMs`. */
  contendAfter(delayMs: number): Outcome | undefined {
    this.#enter('heldBack', delayMs === 0 ? Infinity : this.#context.now + delayMs)
    return delayMs === 0 && this.#session.isReady ? VACANT : undefined
  }

  /**
   * Ends the phase `heldBack` now. If another controller holds the lock, the elector only watches
   * it, and returns no outcome until the lock is released or `forgetHolder` is called.
   */
  contendOrWatch(): Outcome | undefined {
    this.state.role = 'standby'
    return this.contendAfter(0)
  }

  createLock(): undefined {
    this.#ask('createLock', { op: 'create', path: 'lock', data: this.#session.ownData })
  }

  /** Reads the owner of the lock and sets a watch on it. */
  watchLock(): undefined {
    this.#enter('monitor')
    this.#session.watchLock()
  }

  /** Takes the role `active`, and watches the lock. */
  keepLock(): void {
    this.state.role = 'active'
    this.state.mayHaveLostBreadcrumb = false
    this.#keepWatching()
  }

  // Inputs

  onReply(result: ZkResult): Outcome | undefined {
    switch (this.state.phase) {
      case 'checkParent':
        return this.#onParentChecked(result)
      case 'awaitParent':
        return this.#onParentAwaited(result)
      case 'createLock':
        return this.#onCreateLock(result)
      case 'readLock':
        return this.#onReadLock(result)
      case 'monitor':
        return this.#onMonitor(result)
      case 'proveLock':
        return this.#onProveLock(result)
      case 'none':
      case 'heldBack':
        return undefined
      default:
        return unreachable(this.state.phase)
    }
  }

  onReplyLost(): Outcome | undefined {
    switch (this.state.phase) {
      case 'checkParent':
        return this.checkParent()
      case 'awaitParent':
        return this.#awaitParent()
      case 'heldBack':
        return VACANT
      case 'createLock':
      case 'readLock':
        return this.#ask('readLock', { op: 'getData', path: 'lock' })
      case 'monitor':
        return this.watchLock()
      case 'proveLock':
        return this.#prove()
      case 'none':
        return undefined
      default:
        return unreachable(this.state.phase)
    }
  }

  onDeadline(): Outcome | undefined {
    return this.isHeldBack ? this.contendAfter(0) : this.#awaitParent()
  }

  /** Called when the watch on the lock has fired while the elector was idle. */
  onLockChanged(isDeleted: boolean): Outcome | undefined {
    if (!isDeleted) return this.watchLock()
    this.#loseRole('the lock was deleted')
    if (this.state.role === 'waiting') this.state.role = 'neutral'
    return this.#onLockReleased()
  }

  // The parent znode

  #onParentChecked(result: ZkResult): undefined {
    if (!result.ok && !isAbsent(result)) {
      const text = `Couldn't determine existence of znode '${this.#settings.parentPath}'`
      return this.#fatal(result, text)
    }
    if (result.ok && result.childVersion === 0) this.state.mayHaveLostBreadcrumb = true
    this.interrupt()
    this.#context.emit({ kind: 'parentChecked', exists: result.ok })
  }

  /**
   * Polls for the election's parent znode. After ZooKeeper has lost its data, an operator has to
   * create that znode again (`zkfc -formatZK`). Once it exists, the controllers of standby
   * NameNodes wait for `HEAD_START_MS`. The active NameNode's controller therefore gets the lock
   * first, and no fencing is needed.
   */
  #awaitParent(): undefined {
    this.#ask('awaitParent', { op: 'exists', path: 'parent', watch: false })
  }

  #onParentAwaited(result: ZkResult): Outcome | undefined {
    const s = this.state
    if (isAbsent(result)) {
      const { parentPath: path } = this.#settings
      if (s.newElection !== 'awaited') this.#context.event({ kind: 'electionZnodeMissing', path })
      s.newElection = 'awaited'
      return this.#enter('awaitParent', this.#context.now + PARENT_EVERY_MS)
    }
    if (!result.ok) return this.#onReadRefused(result)
    s.newElection = 'no'
    return this.#nameNode.isActive ? VACANT : this.contendAfter(HEAD_START_MS)
  }

  // The lock

  #onCreateLock(result: ZkResult): Outcome | undefined {
    if (result.ok) return this.#onWon()
    if (result.error === 'nodeExists') return this.#onHeldByOther()
    if (isAbsent(result)) {
      this.state.newElection = 'suspected'
      this.state.mayHaveLostBreadcrumb = true
      return this.#awaitParent()
    }
    const { lockPath } = this.#settings
    const text = `Received create error from Zookeeper. code:${codeOf(result)} for path ${lockPath}`
    return this.#onRefused(result, text)
  }

  #onReadLock(result: ZkResult): Outcome | undefined {
    if (this.#session.owns(result)) return this.#onWon()
    if (isAbsent(result)) return VACANT
    return result.ok ? this.#onHeldByOther() : this.#onReadRefused(result)
  }

  #onMonitor(result: ZkResult): Outcome | undefined {
    const { role, waitedOwner } = this.state
    if (this.#session.owns(result)) return role === 'active' ? this.#keepWatching() : this.#onWon()
    if (isAbsent(result)) {
      this.#loseRole('the lock is gone')
      return this.#onLockReleased()
    }
    if (!result.ok) {
      return this.#onRefused(result, `Received stat error from Zookeeper. code:${codeOf(result)}`)
    }
    if (role === 'standby') return this.#keepWatching()
    if (role === 'waiting' && result.owner === waitedOwner) return this.#keepWatching()
    this.#loseRole('another session holds the lock')
    return this.#onHeldByOther()
  }

  #onLockReleased(): Outcome | undefined {
    const s = this.state
    const { now, isOutranked } = this.#context
    const mayYield = s.role === 'standby' && now - s.yieldedAtMs >= YIELD_EVERY_MS
    if (!isOutranked || !mayYield) return VACANT
    s.yieldedAtMs = now
    const text = 'this NameNode is not ready, so a ready standby may try the lock first'
    this.#context.event({ kind: 'decision', text })
    return this.contendAfter(YIELD_MS)
  }

  #keepWatching(): undefined {
    this.#onAdmitted()
    return this.#session.isWatching ? this.interrupt() : this.watchLock()
  }

  #onWon(): Outcome {
    this.#onAdmitted()
    this.state.role = 'neutral'
    this.#session.trust()
    this.#context.event({ kind: 'lockAcquired', sessionTimeoutMs: this.#session.timeoutMs })
    this.#context.emit({ kind: 'storeSession', handle: this.#session.handle })
    return { kind: 'won' }
  }

  #loseRole(cause: string): void {
    if (this.state.role !== 'active') return
    this.state.role = 'neutral'
    this.#context.event({ kind: 'lockLost', cause })
  }

  // Another session holds the lock

  #onHeldByOther(): Outcome | undefined {
    const isProofNeeded = !this.#nameNode.isInactiveAndNeverActivated
    return isProofNeeded ? this.#prove() : this.#becomeStandby(undefined)
  }

  #prove(): undefined {
    this.#enter('proveLock')
    this.#session.verifyLock()
  }

  #onProveLock(result: ZkResult): Outcome | undefined {
    if (this.#session.owns(result)) return this.watchLock()
    if (isAbsent(result) && !this.#session.isSyncing) return VACANT
    if (!result.ok) return this.#onReadRefused(result)
    if (!this.#session.hasOwnData(result)) return this.#becomeStandby(result.data)
    this.state.role = 'waiting'
    this.state.waitedOwner = result.owner ?? 0n
    const text =
      'the lock belongs to an earlier session of this controller: waiting for that session to ' +
      'expire, and leaving the state of the NameNode unchanged'
    this.#context.event({ kind: 'decision', text })
    return this.watchLock()
  }

  #becomeStandby(lockData: Uint8Array | undefined): Outcome | undefined {
    if (this.state.role === 'standby') return this.watchLock()
    const holder = nameOf(lockData)
    this.state.role = 'standby'
    this.#context.event({ kind: 'lockHeldByOther', ...(holder === undefined ? {} : { holder }) })
    this.watchLock()
    return { kind: 'standby' }
  }

  // Phases and errors

  #enter(phase: Phase, dueMs = Infinity): undefined {
    enterPhase(PHASES, this.state, phase)
    this.state.dueMs = dueMs
  }

  #ask(phase: Phase, operation: ZkOperation): undefined {
    this.#enter(phase)
    this.#session.ask(operation)
  }

  #onReadRefused(result: ZkResult): Outcome | undefined {
    const { lockPath } = this.#settings
    const text = `Received getData error from Zookeeper. code:${codeOf(result)} for path ${lockPath}`
    return this.#onRefused(result, text)
  }

  /**
   * Repeats a request that has failed, because an operator can repair an ACL or a quota at any time.
   * The session may own the lock, so it is given up if the refusals last for its timeout. An ACL that
   * has never admitted this controller is a mistake in the configuration, as with Hadoop.
   */
  #onRefused(result: ZkResult, text: string): Outcome | undefined {
    const advice = aclAdvice(result)
    if (advice !== undefined && !this.#wasAdmitted) return this.#fatal(result, text)
    this.#refusal.onRefused(advice === undefined ? text : `${text}: ${advice}`)
    const { now } = this.#context
    const { handle, timeoutMs } = this.#session
    if (this.#refusedSince?.handle !== handle) this.#refusedSince = { handle, atMs: now }
    if (now - this.#refusedSince.atMs < timeoutMs) return void this.#session.retryLater()
    this.#loseRole('the coordination service refuses the requests of this controller')
    return { kind: 'release' }
  }

  #onAdmitted(): void {
    this.#wasAdmitted = true
    this.#refusedSince = undefined
    this.#refusal.clear()
  }

  /** Stops the controller because of the error in `result`. `text` is Hadoop's message. */
  #fatal(result: ZkResult, text: string): undefined {
    const advice = aclAdvice(result)
    this.interrupt()
    this.#context.emit({ kind: 'fatal', text: advice === undefined ? text : `${text}: ${advice}` })
  }
}
