import { sameBytes, unreachable } from '@baton/runtime'
import { ALREADY_ACTIVE } from '../events.ts'
import type { FailoverStep, NodeName } from '../events.ts'
import type { BreadcrumbVerdict } from './active-breadcrumb.ts'
import type { ActiveStandbyElector } from './active-standby-elector.ts'
import { judgeBreadcrumb, nodeName } from './active-breadcrumb.ts'
import type { EndedCall, LocalNameNode } from '../name-node/local-name-node.ts'
import type { CallOutcome, Fenced, NodeRef, ZkResult } from '../inputs-and-effects.ts'
import { retryAt } from './retry-backoff.ts'
import type { RetryBackoff } from './retry-backoff.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'
import { codeOf, isAbsent } from './zk-session.ts'
import type { SessionUser, ZkSession } from './zk-session.ts'

/*
 * Runs the steps from winning the election lock to an active NameNode (Java:
 * ActiveStandbyElector.becomeActive and fenceOldActive; FailoverController.tryGracefulFence). One
 * run of these steps is called an activation. "Crumb" is the breadcrumb znode, which names the
 * NameNodes that must be fenced first.
 *
 *   readCrumb -> writeCrumb -> open -> transition -> confirm -> active
 *       |            ^
 *       |            +------ the last target is fenced -----+
 *       |                                                   |
 *       +-> gracefulFence --refused or silent--> fence -----+   for each address in the breadcrumb
 *                 ^                                         |
 *                 +-------------- the next target ----------+
 *
 * The preconditions of the steps:
 *
 * - Every step needs a connected session. After a reconnect, a stall of this process or a change of
 *   the lock, a `sync` and a read must first show that this session still owns the lock.
 * - Fencing needs a breadcrumb that names the target, and recent contact with ZooKeeper.
 * - `writeCrumb` needs every other NameNode in the old breadcrumb to be fenced.
 * - `open` needs our own breadcrumb, written at the version that was read.
 * - `transition` needs recent contact with ZooKeeper. This is checked after the connection to the
 *   NameNode is open, so that nothing slow happens between the check and the request.
 * - The activation is complete when the NameNode has confirmed it and a later read shows that this
 *   session still owns the lock.
 *
 * "Recent contact" (`ZkSession.hasRecentContact`) means that data arrived from ZooKeeper within a
 * third of the negotiated session timeout, and that this process has not stalled since. The server
 * counts the timeout from the last data that *we* sent. So the session, and with it the lock, lasts
 * for another two thirds of the timeout, in which the step can run.
 *
 * If a ZooKeeper write ends in a connection loss, the znode is read back before the next step.
 * After a failure the controller releases the lock, so that another controller can try, and backs
 * off. If it has already sent transitionToActive, it first revokes the activation with
 * transitionToStandby. There is one exception. If our NameNode is active, and the breadcrumb names
 * it together with a NameNode that cannot be fenced, the lock is kept: a demotion would gain
 * nothing.
 */
type Step =
  | 'readCrumb'
  | 'gracefulFence'
  | 'fence'
  | 'writeCrumb'
  | 'readBackCrumb'
  | 'open'
  | 'transition'
  | 'confirm'

export type ActivationPhase =
  | 'off'
  | Step
  /** The controller waits for a connection to ZooKeeper, then continues with the step `next`. */
  | 'parked'
  | 'verifySync'
  | 'verifyLock'
  /**
   * The attempt to activate our NameNode has failed. The controller first undoes any
   * transitionToActive with transitionToStandby, and then releases the election lock.
   */
  | 'givingUp'
  /**
   * The election lock was lost while the controller was making its NameNode active. The controller
   * first undoes any transitionToActive with transitionToStandby, and then reads the lock again.
   */
  | 'surrender'

export interface ActivationState {
  phase: ActivationPhase
  /** The step to continue with once a read has shown that this session still owns the lock. */
  next: Step
  /**
   * The number of the current attempt to activate the NameNode. It is incremented when an attempt
   * starts or is canceled, so that a reply to an earlier attempt can be recognized.
   */
  attempt: number
  startedMs: number
  breadcrumbVersion: number
  /** True if the breadcrumb names our own NameNode together with others. */
  namesOwn: boolean
  /** The NameNodes that still have to be fenced, in order. */
  toFence: readonly NodeRef[]
  /** The id of the running fencing operation (graceful or forced), or 0 if there is none. */
  fencing: number
  fencingSinceMs: number
  /** A message that says why the attempt to make the NameNode active failed, or that it worked. */
  text: string
  /** The previous active NameNode, for the `failoverEnded` event. */
  from: NodeName | null
  steps: FailoverStep[]
}

/** The value of `breadcrumbVersion` if there was no breadcrumb. */
const NO_BREADCRUMB = -1
const NOTHING = new Uint8Array(0)

const NEEDS_RECENT_CONTACT: ReadonlySet<Step> = new Set<Step>([
  'gracefulFence',
  'fence',
  'transition',
])
const WAITS_FOR_OTHERS: ReadonlySet<ActivationPhase> = new Set<Step>([
  'gracefulFence',
  'fence',
  'open',
  'transition',
])
const BREADCRUMB_WRITTEN: ReadonlySet<Step> = new Set<Step>([
  'readBackCrumb',
  'open',
  'transition',
  'confirm',
])

export interface ActivationOwner {
  /**
   * True if the breadcrumb is known to name every NameNode that may be active. This is checked
   * before fencing and before transitionToActive. `isThere` says whether a breadcrumb exists.
   */
  isBreadcrumbUpToDate(isThere: boolean): boolean
  /** True if this controller has frozen its own NameNode with SIGSTOP. */
  readonly isFrozen: boolean
  /**
   * Called if the breadcrumb may not name every NameNode that could be active. It has to be updated
   * before the controller may fence a NameNode or make its own active.
   */
  onBreadcrumbOutdated(): void
  /** Called when the controller has won the election lock and starts to activate its NameNode. */
  onAttemptStarted(): void
  /** Called when our NameNode has become active, or when the attempt to activate it has failed. */
  onAttemptEnded(isActive: boolean, text: string): void
}

interface Parts {
  readonly context: StepContext
  readonly nameNode: LocalNameNode
  readonly elector: ActiveStandbyElector
  readonly backoff: RetryBackoff
}

export class Activation implements SessionUser {
  readonly state: ActivationState = {
    phase: 'off',
    next: 'readCrumb',
    attempt: 0,
    startedMs: 0,
    breadcrumbVersion: NO_BREADCRUMB,
    namesOwn: false,
    toFence: [],
    fencing: 0,
    fencingSinceMs: 0,
    text: '',
    from: null,
    steps: [],
  }
  readonly #settings: FailoverSettings
  readonly #context: StepContext
  readonly #nameNode: LocalNameNode
  readonly #elector: ActiveStandbyElector
  readonly #session: ZkSession
  readonly #backoff: RetryBackoff
  readonly #owner: ActivationOwner

  constructor(settings: FailoverSettings, parts: Parts, owner: ActivationOwner) {
    this.#settings = settings
    this.#context = parts.context
    this.#nameNode = parts.nameNode
    this.#elector = parts.elector
    this.#session = parts.elector.session
    this.#backoff = parts.backoff
    this.#owner = owner
  }

  /** The bytes that this controller writes into the breadcrumb znode to name its own NameNode. */
  get #ownData(): Uint8Array {
    return this.#elector.state.ownData
  }

  get phase(): ActivationPhase {
    return this.state.phase
  }

  /**
   * True from winning the election lock until our NameNode is confirmed active. False once the
   * attempt has failed, even while the controller is still sending the NameNode back to standby.
   */
  get isUnderWay(): boolean {
    const { phase } = this.state
    return phase !== 'off' && phase !== 'givingUp' && phase !== 'surrender'
  }

  /**
   * True if the attempt to make our NameNode active has gone beyond reading the breadcrumb. If an
   * operator pauses automatic failover after that point, the attempt is still allowed to finish.
   */
  get hasActed(): boolean {
    return this.state.phase !== 'off' && this.state.next !== 'readCrumb'
  }

  get ownsBreadcrumb(): boolean {
    const { phase, next } = this.state
    return phase !== 'off' && (!this.isUnderWay || BREADCRUMB_WRITTEN.has(next))
  }

  /**
   * Starts an attempt to activate our NameNode, after this controller has won the election lock.
   */
  start(): void {
    const s = this.state
    s.attempt += 1
    s.startedMs = this.#context.now
    s.breadcrumbVersion = NO_BREADCRUMB
    s.namesOwn = false
    s.toFence = []
    s.fencing = 0
    this.#owner.onAttemptStarted()
    this.#proceed('readCrumb')
  }

  /**
   * The time at which the attempt to make our NameNode active must be given up. While ZooKeeper is
   * disconnected, this is the earliest time at which the session can expire, because another
   * controller may take the lock from then on. While ZooKeeper is connected, there is no deadline.
   */
  get deadline(): number {
    const isCutOff = this.#session.state.link === 'disconnected' && this.isUnderWay
    return isCutOff ? this.#session.endsAtMs : Infinity
  }

  onTick(): void {
    this.#elector.onSilent()
  }

  /**
   * Begins `step`. If ZooKeeper is disconnected, the step waits for the connection. If this session
   * may have lost the election lock, the owner of the lock is read first.
   */
  #proceed(step: Step): void {
    const s = this.state
    s.next = step
    if (!this.#session.isConnected) {
      s.phase = 'parked'
      return
    }
    const isOurs = NEEDS_RECENT_CONTACT.has(step)
      ? this.#session.hasRecentContact
      : this.#session.isTrusted
    if (!isOurs) {
      s.phase = 'verifySync'
      return this.#session.ask({ op: 'sync', path: 'lock' })
    }
    s.phase = step
    this.#begin(step)
  }

  #begin(step: Step): void {
    switch (step) {
      case 'readCrumb':
      case 'readBackCrumb':
        return this.#session.ask({ op: 'getData', path: 'crumb' })
      case 'gracefulFence':
      case 'fence':
        return this.#fence(step)
      case 'writeCrumb':
        return this.#writeCrumb()
      case 'open':
        return this.#open()
      case 'transition':
        return this.#transition()
      case 'confirm':
        return this.#session.watchLock()
      default:
        return unreachable(step)
    }
  }

  /** Handles ZooKeeper's reply to the request of the current phase. */
  onReply(result: ZkResult): void {
    switch (this.state.phase) {
      case 'verifySync':
        return this.#onVerifySync(result)
      case 'verifyLock':
        return this.#onVerifyLock(result)
      case 'readCrumb':
        return this.#onReadCrumb(result)
      case 'writeCrumb':
        return this.#onWriteCrumb(result)
      case 'readBackCrumb':
        return this.#onReadBackCrumb(result)
      case 'confirm':
        return this.#onConfirm(result)
      default:
    }
  }

  onAnswerLost(): void {
    const { phase, next } = this.state
    if (phase === 'writeCrumb') return this.#proceed('readBackCrumb')
    if (this.isUnderWay && !WAITS_FOR_OTHERS.has(phase)) this.#proceed(next)
  }

  #onVerifySync(result: ZkResult): void {
    if (!result.ok) return this.#fail(`could not verify the lock: ${codeOf(result)}`)
    this.state.phase = 'verifyLock'
    this.#session.ask({ op: 'getData', path: 'lock' })
  }

  #onVerifyLock(result: ZkResult): void {
    if (!this.#session.owns(result)) return this.#loseLock(result)
    this.#session.trust()
    // If this process was stalled while the read was pending, the reply may be out of date.
    // `#proceed` detects that case and checks the owner of the lock again.
    this.#proceed(this.state.next)
  }

  #onReadCrumb(result: ZkResult): void {
    const s = this.state
    // The next steps fence other NameNodes and overwrite the breadcrumb. They are safe only if the
    // breadcrumb names every NameNode that may be active, so check that first.
    if (!this.#owner.isBreadcrumbUpToDate(!isAbsent(result))) return this.#updateBreadcrumbFirst()
    const verdict = this.#judgeBreadcrumb(result)
    if (verdict.kind === 'refuse') return this.#fail(verdict.reason)
    if (result.ok) s.breadcrumbVersion = result.version ?? NO_BREADCRUMB
    const isOthers = verdict.kind === 'fence'
    const names = isOthers ? { names: verdict.names } : {}
    this.#context.event({ kind: 'breadcrumbRead', own: verdict.kind === 'own', ...names })
    if (!isOthers) return this.#proceed('writeCrumb')
    // Another NameNode became active while ours was frozen with SIGSTOP. The namespace in our
    // NameNode's memory is therefore out of date, and it must not become active.
    if (this.#owner.isFrozen) {
      return this.#fail(`its NameNode is frozen, and ${verdict.names.namenodeId} has replaced it`)
    }
    s.toFence = verdict.nodes
    s.namesOwn = verdict.namesOwn
    this.#proceed('gracefulFence')
  }

  #updateBreadcrumbFirst(): void {
    this.state.phase = 'off'
    this.#owner.onBreadcrumbOutdated()
  }

  #judgeBreadcrumb(result: ZkResult): BreadcrumbVerdict | { readonly kind: 'none' } {
    if (isAbsent(result)) return { kind: 'none' }
    if (!result.ok) {
      return { kind: 'refuse', reason: `could not read the breadcrumb: ${codeOf(result)}` }
    }
    const { local, others, parentPath } = this.#settings
    const verdict = judgeBreadcrumb(result.data ?? NOTHING, this.#ownData, local, others)
    if (verdict.kind !== 'refuse') return verdict
    const reason =
      `refusing to become active, and not fencing any NameNode: ${parentPath}/ActiveBreadCrumb cannot be ` +
      `used: ${verdict.reason}. If you are sure that the NameNode it names is stopped, ` +
      'delete that znode or run zkfc -formatZK'
    return { kind: 'refuse', reason }
  }

  /**
   * Starts graceful or forced fencing of the next target. The owner of the election lock is checked
   * before each of the two. If this controller has lost the lock, the target may be the rightful
   * active NameNode, and must not be fenced.
   */
  #fence(how: 'gracefulFence' | 'fence'): void {
    const s = this.state
    const [node] = s.toFence
    if (node === undefined) return
    const target = nodeName(node)
    const id = this.#context.nextId()
    s.from ??= target
    s.fencing = id
    s.fencingSinceMs = this.#context.now
    if (how === 'fence') return this.#context.emit({ kind: 'runFencing', id, node })
    const limitMs = this.#settings.gracefulFenceTimeoutMs
    this.#context.event({ kind: 'gracefulFenceStarted', target })
    this.#context.emit({ kind: 'gracefulFence', id, node, limitMs })
  }

  onFenced({ id, ok, text, unresolved }: Fenced): void {
    const s = this.state
    const [node, ...others] = s.toFence
    if (node === undefined || id !== s.fencing) return
    const isGraceful = s.next === 'gracefulFence'
    const durationMs = this.#context.now - s.fencingSinceMs
    s.fencing = 0
    s.steps.push({ name: isGraceful ? 'gracefulFence' : 'fencing', durationMs })
    const kind = isGraceful ? 'gracefulFenceEnded' : 'fencingEnded'
    this.#context.event({ kind, target: nodeName(node), ok, cause: text, durationMs })
    // A NameNode that has moved is listed twice: with its address from the breadcrumb, and then
    // with its address from the configuration. Fencing of the old address is skipped if its host
    // name no longer resolves and the operator has chosen to trust the configured address.
    const isElsewhere = others[0]?.namenodeId === node.namenodeId
    const isSkipped = isElsewhere && unresolved === true && this.#settings.trustConfiguredAddress
    if (ok || isSkipped) {
      s.toFence = others
      return this.#proceed(others.length === 0 ? 'writeCrumb' : 'gracefulFence')
    }
    if (isGraceful) return this.#proceed('fence')
    const who = `${node.nameserviceId}/${node.namenodeId} at ${node.host}:${node.port}`
    this.#fail(`Unable to fence ${who}: ${text}`, s.namesOwn && this.#nameNode.isActive)
  }

  #writeCrumb(): void {
    const { breadcrumbVersion: version } = this.state
    const data = this.#ownData
    if (version === NO_BREADCRUMB) return this.#session.ask({ op: 'create', path: 'crumb', data })
    this.#session.ask({ op: 'setData', path: 'crumb', data, version })
  }

  #onWriteCrumb(result: ZkResult): void {
    if (!result.ok) return this.#fail(`could not write the breadcrumb: ${codeOf(result)}`)
    this.#onBreadcrumbWritten()
  }

  /**
   * Handles the read that follows when the connection was lost during a write of the breadcrumb.
   * The data that was read shows whether ZooKeeper applied the write.
   */
  #onReadBackCrumb(result: ZkResult): void {
    const { breadcrumbVersion } = this.state
    if (isAbsent(result)) {
      if (breadcrumbVersion === NO_BREADCRUMB) return this.#proceed('writeCrumb')
      return this.#fail(
        'another client deleted the breadcrumb while this controller was writing it',
      )
    }
    if (!result.ok) return this.#fail(`could not read back the breadcrumb: ${codeOf(result)}`)
    if (sameBytes(result.data ?? NOTHING, this.#ownData)) return this.#onBreadcrumbWritten()
    if (result.version === breadcrumbVersion) return this.#proceed('writeCrumb')
    this.#fail('another client changed the breadcrumb while this controller was writing it')
  }

  #onBreadcrumbWritten(): void {
    this.#context.event({ kind: 'breadcrumbWritten' })
    if (!this.#owner.isBreadcrumbUpToDate(true)) return this.#updateBreadcrumbFirst()
    this.#proceed('open')
  }

  /**
   * Opens the connection for transitionToActive. The NameNode may be active already, if the
   * controller won the lock again after its session expired. In that case the NameNode's state is
   * read first, and transitionToActive is not sent to a NameNode that is active. This matters if
   * the lock is lost once more: the controller then has no transition to undo, so a ZooKeeper
   * outage does not send the NameNode to standby.
   */
  #open(): void {
    const { wasActive } = this.#nameNode.state
    this.#call(wasActive || this.#nameNode.isActive ? 'status' : 'open')
  }

  #call(call: 'status' | 'open' | 'active'): void {
    this.#nameNode.call({ call, purpose: 'activate', attempt: this.state.attempt })
  }

  /**
   * Sends transitionToActive directly after checking that this session owns the lock. If another
   * call to the NameNode is pending, the transition would have to wait, and the check would be out
   * of date when it is sent. In that case the controller goes back to the step `open`, which waits
   * for the pending call and then checks the lock again.
   */
  #transition(): void {
    if (this.#nameNode.isBusy) return this.#proceed('open')
    this.#call('active')
  }

  /**
   * Handles the end of a call to our NameNode. The results of transitionToActive are these:
   *
   * - Success: the NameNode counts as active once the lock has been read again.
   * - An error from the NameNode, or a failure to connect: the attempt has failed.
   * - A timeout or a lost connection: the outcome is unknown. The controller reads the state, sends
   *   transitionToStandby, keeps the breadcrumb, and only then releases the lock.
   * - Any result after the attempt was canceled: the controller acts as for a timeout, but does not
   *   read the state.
   */
  onCalled(ended: EndedCall): void {
    const { call, outcome, durationMs, purpose, attempt } = ended
    if (purpose === 'revoke') return this.#onRevokeCalled(call, outcome)
    if (call === 'active') this.state.steps.push({ name: 'activation', durationMs })
    if (attempt !== this.state.attempt) return this.#onCalledTooLate(ended)
    switch (call) {
      case 'status':
        return this.#onStateBefore(outcome)
      case 'open':
        return outcome.ok ? this.#proceed('transition') : this.#fail(this.#couldNot(outcome.text))
      case 'active':
        return this.#onTransitioned(outcome)
      case 'standby':
        // Nothing to do: this class sends transitionToStandby only with the purpose `revoke`, and
        // that purpose was handled above.
        return
      default:
        return unreachable(call)
    }
  }

  #onStateBefore(outcome: CallOutcome): void {
    if (!outcome.ok || outcome.state !== 'active') return this.#call('open')
    // The NameNode may be active only because of an earlier attempt, and a queued call may be about
    // to send it to standby. So check its state again after that call.
    if (this.#nameNode.isBusy) return this.#proceed('open')
    this.#nameNode.expect('active')
    this.state.text = `${this.#settings.localName} ${ALREADY_ACTIVE}`
    this.#context.event({ kind: 'decision', text: this.state.text })
    this.#proceed('confirm')
  }

  #onTransitioned(outcome: CallOutcome): void {
    const s = this.state
    if (outcome.ok) {
      this.#nameNode.expect('active')
      s.text = `Successfully transitioned ${this.#settings.localName} to active state`
      return this.#proceed('confirm')
    }
    const text = this.#couldNot(outcome.text)
    if (outcome.how !== 'noAnswer') return this.#fail(text)
    s.phase = 'givingUp'
    s.text = text
    this.#nameNode.call({ call: 'status', purpose: 'revoke' })
    this.#sendStandby()
  }

  #couldNot(why: string): string {
    return `Couldn't make ${this.#settings.localName} active\n${why}`
  }

  #onConfirm(result: ZkResult): void {
    if (!this.#session.owns(result)) return this.#loseLock(result)
    this.state.phase = 'off'
    this.#nameNode.onConfirmed()
    this.#backoff.reset()
    this.#report(true, this.state.text)
    this.#elector.keepLock()
    this.#owner.onAttemptEnded(true, this.state.text)
  }

  /**
   * Ends a failed attempt to activate our NameNode, and waits before the next attempt. The election
   * lock is released unless `isServing` is true. `isServing` means that our NameNode is active, and
   * only the fencing of another NameNode has failed.
   */
  #fail(text: string, isServing = false): void {
    if (!isServing && this.#nameNode.state.isUnconfirmed) {
      this.state.phase = 'givingUp'
      this.state.text = text
      return this.#sendStandby()
    }
    this.state.phase = 'off'
    const { startedMs } = this.state
    const nextMs = retryAt(this.#context, this.#backoff, { text, startedMs })
    this.#report(false, text)
    if (isServing) this.#elector.fenceAgain(text, nextMs)
    else this.#elector.releaseLock(text, nextMs)
    this.#owner.onAttemptEnded(false, text)
  }

  /**
   * Called when a read did not show this session as the owner of the election lock. The attempt to
   * make our NameNode active is reported as failed and is canceled.
   */
  #loseLock(result: ZkResult): void {
    const unread = isAbsent(result)
      ? 'the lock is gone'
      : `the lock cannot be read: ${codeOf(result)}`
    const cause = result.ok ? 'another session holds the lock' : unread
    this.#session.trust()
    this.state.phase = 'surrender'
    this.#context.event({ kind: 'lockLost', cause })
    this.#report(false, cause)
    this.#elector.onLockLost()
    this.#owner.onAttemptEnded(false, cause)
    this.#revoke()
  }

  /** Called when the ZooKeeper session has ended, which also releases the lock. */
  onSessionGone(cause: string): void {
    const { isUnderWay } = this
    this.state.text = cause
    this.state.phase = 'givingUp'
    if (isUnderWay) this.#revoke()
  }

  abandon(): void {
    const s = this.state
    s.from = null
    s.steps = []
    if (s.phase === 'off') return
    s.phase = 'off'
    this.#revoke()
  }

  /**
   * Cancels the attempt to make our NameNode active, and aborts any running fencing. If
   * transitionToActive was already sent, the controller undoes it with transitionToStandby.
   */
  #revoke(): void {
    const s = this.state
    s.attempt += 1
    if (s.fencing !== 0) this.#context.emit({ kind: 'abortFencing', id: s.fencing })
    s.fencing = 0
    s.toFence = []
    this.#nameNode.cancelActivation()
    // If a transitionToActive call is pending, wait. transitionToStandby is sent when it ends.
    if (this.#nameNode.has('activate', 'active')) return
    if (this.#nameNode.state.isUnconfirmed) return this.#sendStandby()
    if (!this.#nameNode.has('revoke')) this.#onAllRevoked()
  }

  #onCalledTooLate({ call }: EndedCall): void {
    if (call === 'active') return this.#sendStandby()
    if (call === 'open') this.#nameNode.closeUnused()
  }

  #sendStandby(): void {
    if (this.#nameNode.has('revoke', 'standby')) return
    this.#nameNode.call({ call: 'standby', purpose: 'revoke' })
  }

  #onRevokeCalled(call: EndedCall['call'], outcome: CallOutcome): void {
    if (call === 'standby') {
      this.#nameNode.onRevoked()
      return this.#onAllRevoked()
    }
    const found = outcome.ok
      ? `reports ${outcome.state ?? 'nothing'}`
      : `does not report its state (${outcome.text})`
    const text = `transitionToActive was not answered and the NameNode ${found}: sending it to standby`
    this.#context.event({ kind: 'decision', text })
  }

  #onAllRevoked(): void {
    const s = this.state
    if (s.phase === 'givingUp') return this.#fail(s.text)
    if (s.phase !== 'surrender') return
    s.phase = 'off'
    this.#elector.watchLock()
  }

  #report(isActive: boolean, text: string): void {
    const { from, steps } = this.state
    this.state.from = null
    this.state.steps = []
    if (steps.length > 0) {
      const whom = from === null ? {} : { from }
      const cause = inOneLine(text)
      this.#context.event({ kind: 'failoverEnded', ok: isActive, steps, cause, ...whom })
    }
    this.#nameNode.onBehalfOf(undefined)
    if (!isActive && !this.#nameNode.isBusy) this.#nameNode.expect('initializing')
  }
}

function inOneLine(text: string): string {
  const [first = '', second] = text.split('\n')
  return second === undefined ? first : `${first}: ${second}`
}
