import { sameBytes, unreachable } from '@baton/runtime'
import { ALREADY_ACTIVE } from '../events.ts'
import type { FailoverStep, NodeName } from '../events.ts'
import type { BreadcrumbVerdict } from './active-breadcrumb.ts'
import type { ActiveStandbyElector } from './active-standby-elector.ts'
import { judgeBreadcrumb, nodeName } from './active-breadcrumb.ts'
import type { EndedCall, LocalNameNode } from './local-name-node.ts'
import type { CallOutcome, Fenced, NodeRef, ZkResult } from './inputs-and-effects.ts'
import { retryAt } from './retry-backoff.ts'
import type { RetryBackoff } from './retry-backoff.ts'
import type { FailoverSettings } from './settings.ts'
import type { StepContext } from './step-context.ts'
import { codeOf, isAbsent } from './zk-session.ts'
import type { SessionUser, ZkSession } from './zk-session.ts'

/*
 * From the lock to an active NameNode (Java: ActiveStandbyElector.becomeActive, fenceOldActive;
 * FailoverController.tryGracefulFence).
 *
 *   readCrumb -> writeCrumb -> open -> transition -> confirm -> active
 *       |            ^
 *       |            +--------- the last one is safe -------+
 *       |                                                   |
 *       +-> gracefulFence --refused or silent--> fence -----+   for each address that it names
 *                 ^                                         |
 *                 +---------------- the next one -----------+
 *
 * | before         | must hold                                                                  |
 * | every step     | this session lives and is connected; after a reconnect, a lag of this      |
 * |                | process or a change of the lock, `sync` and a read show the lock as ours   |
 * | a fence        | the breadcrumb names that one; the lock was heard in time                  |
 * | writeCrumb     | all that it names are fenced, or there is nobody to fence                  |
 * | open           | the breadcrumb is ours, written at the version that was read               |
 * | transition     | as a fence, judged after the connection stands: nothing slow lies between  |
 * |                | the go-ahead and the bytes                                                 |
 * | active         | the NameNode confirmed, and a later read shows the lock as ours            |
 *
 * "In good time": bytes came within a third of the negotiated time-out and this process did not
 * stand still since. The server counts from what *we* sent, so two thirds are left for the step.
 *
 * A step whose ZooKeeper write ended in connection loss is read back before the next. Whatever
 * fails, the lock is released, so that another controller may try, and the next try waits. If our
 * NameNode was already told to be active, that is revoked first: it is sent to standby. A NameNode that
 * is active and that the breadcrumb names beside another one, which cannot be fenced, keeps the lock:
 * else it would be demoted for nothing.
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
  /** Waits for the connection, then goes on with `next`. */
  | 'parked'
  | 'verifySync'
  | 'verifyLock'
  /** Given up; the lock is released (or is gone with its session) once the activation is revoked. */
  | 'givingUp'
  /** The lock is another's, or nobody's; it is read again once the activation is revoked. */
  | 'surrender'

export interface ActivationState {
  phase: ActivationPhase
  /** What goes on once the lock is verified. */
  next: Step
  /** Grows with each attempt, and when one is given up: calls of an earlier one are told by it. */
  attempt: number
  startedMs: number
  crumbVersion: number
  /** The breadcrumb names our own NameNode beside others. */
  namesOwn: boolean
  /** Who still has to be made safe, the next one first. */
  toFence: readonly NodeRef[]
  /** Id of the fence under way, graceful or not; 0: none. */
  fencing: number
  fencingSinceMs: number
  /** How it went, for people: why it was given up, or what the NameNode confirmed. */
  text: string
  /** For the report at the end: whom we follow, and how long each step took. */
  from: NodeName | null
  steps: FailoverStep[]
}

/** There was no breadcrumb when it was read. */
const NO_CRUMB = -1
const NOTHING = new Uint8Array(0)

const NEEDS_GOOD_TIME: ReadonlySet<Step> = new Set<Step>(['gracefulFence', 'fence', 'transition'])
const WAITS_FOR_OTHERS: ReadonlySet<ActivationPhase> = new Set<Step>([
  'gracefulFence',
  'fence',
  'open',
  'transition',
])
const CRUMB_WRITTEN: ReadonlySet<Step> = new Set<Step>([
  'readBackCrumb',
  'open',
  'transition',
  'confirm',
])

export interface ActivationOwner {
  /**
   * Does the breadcrumb name all that may be active, as far as anybody knows? Asked before somebody is
   * fenced for it, and before our NameNode is told. `isThere`: or does there have to be one?
   */
  isBreadcrumbUpToDate(isThere: boolean): boolean
  /** Whether this controller has frozen its own NameNode. */
  readonly isFrozen: boolean
  /** The breadcrumb has to be updated before the activation goes on. */
  onBreadcrumbOutdated(): void
  /** The lock was won. */
  onAttemptStarted(): void
  /** Our NameNode is active, or the attempt to make it so has failed. */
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
    crumbVersion: NO_CRUMB,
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

  /** What our breadcrumb holds. */
  get #ownData(): Uint8Array {
    return this.#elector.state.ownData
  }

  get phase(): ActivationPhase {
    return this.state.phase
  }

  /** Between winning the lock and the confirmed end; false also while the activation is revoked. */
  get isUnderWay(): boolean {
    const { phase } = this.state
    return phase !== 'off' && phase !== 'givingUp' && phase !== 'surrender'
  }

  /** Somebody was asked to step down, or told to be active: it is brought to its end. */
  get hasActed(): boolean {
    return this.state.phase !== 'off' && this.state.next !== 'readCrumb'
  }

  get ownsCrumb(): boolean {
    const { phase, next } = this.state
    return phase !== 'off' && (!this.isUnderWay || CRUMB_WRITTEN.has(next))
  }

  /** The lock was won. */
  start(): void {
    const s = this.state
    s.attempt += 1
    s.startedMs = this.#context.now
    s.crumbVersion = NO_CRUMB
    s.namesOwn = false
    s.toFence = []
    s.fencing = 0
    this.#owner.onAttemptStarted()
    this.#proceed('readCrumb')
  }

  /** Without a connection to ZooKeeper it may go on only as long as the session certainly lives. */
  get deadline(): number {
    const isCutOff = this.#session.state.link === 'disconnected' && this.isUnderWay
    return isCutOff ? this.#session.endsAtMs : Infinity
  }

  onTick(): void {
    this.#elector.onSilent()
  }

  /** Goes on with `step`, as soon as it may. */
  #proceed(step: Step): void {
    const s = this.state
    s.next = step
    if (!this.#session.isConnected) {
      s.phase = 'parked'
      return
    }
    const isOurs = NEEDS_GOOD_TIME.has(step) ? this.#session.isFresh : this.#session.isSure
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

  /** ZooKeeper's answer to what the present phase asked. */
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
    // If time was lost while we asked, the answer may have lain in a buffer: it is asked again.
    this.#proceed(this.state.next)
  }

  #onReadCrumb(result: ZkResult): void {
    const s = this.state
    // The last look before anything is done.
    if (!this.#owner.isBreadcrumbUpToDate(!isAbsent(result))) return this.#updateBreadcrumbFirst()
    const verdict = this.#judgeCrumb(result)
    if (verdict.kind === 'refuse') return this.#fail(verdict.reason)
    if (result.ok) s.crumbVersion = result.version ?? NO_CRUMB
    const isOthers = verdict.kind === 'fence'
    const names = isOthers ? { names: verdict.names } : {}
    this.#context.event({ kind: 'breadcrumbRead', own: verdict.kind === 'own', ...names })
    if (!isOthers) return this.#proceed('writeCrumb')
    // Our NameNode was replaced while it was frozen, so its namespace is out of date.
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

  #judgeCrumb(result: ZkResult): BreadcrumbVerdict | { readonly kind: 'none' } {
    if (isAbsent(result)) return { kind: 'none' }
    if (!result.ok) {
      return { kind: 'refuse', reason: `could not read the breadcrumb: ${codeOf(result)}` }
    }
    const { local, others, parentPath } = this.#settings
    const verdict = judgeBreadcrumb(result.data ?? NOTHING, this.#ownData, local, others)
    if (verdict.kind !== 'refuse') return verdict
    const reason =
      `refusing to become active, and fencing nobody: ${parentPath}/ActiveBreadCrumb cannot be ` +
      `acted on: ${verdict.reason}. If the NameNode it stands for is certainly stopped, ` +
      'delete that znode or run zkfc -formatZK'
    return { kind: 'refuse', reason }
  }

  /**
   * Each stage has a go-ahead of its own: the one to be fenced may be active by right once the lock
   * has gone.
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
    // The stored address has no host any more, another is configured, and the operator trusts it.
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
    const { crumbVersion: version } = this.state
    const data = this.#ownData
    if (version === NO_CRUMB) return this.#session.ask({ op: 'create', path: 'crumb', data })
    this.#session.ask({ op: 'setData', path: 'crumb', data, version })
  }

  #onWriteCrumb(result: ZkResult): void {
    if (!result.ok) return this.#fail(`could not write the breadcrumb: ${codeOf(result)}`)
    this.#onCrumbWritten()
  }

  /** The write ended in connection loss: was it done? */
  #onReadBackCrumb(result: ZkResult): void {
    const { crumbVersion } = this.state
    if (isAbsent(result)) {
      if (crumbVersion === NO_CRUMB) return this.#proceed('writeCrumb')
      return this.#fail('the breadcrumb was deleted by somebody while it was written')
    }
    if (!result.ok) return this.#fail(`could not read back the breadcrumb: ${codeOf(result)}`)
    if (sameBytes(result.data ?? NOTHING, this.#ownData)) return this.#onCrumbWritten()
    if (result.version === crumbVersion) return this.#proceed('writeCrumb')
    this.#fail('the breadcrumb was changed by somebody while it was written')
  }

  #onCrumbWritten(): void {
    this.#context.event({ kind: 'breadcrumbWritten' })
    if (!this.#owner.isBreadcrumbUpToDate(true)) return this.#updateBreadcrumbFirst()
    this.#proceed('open')
  }

  /**
   * A NameNode that may be active already (the lock was won anew after our session had expired) is
   * asked for its state first, and not told again if it is. So there is nothing to revoke if the
   * lock is lost once more, and ZooKeeper's absence does not demote it.
   */
  #open(): void {
    const { wasActive } = this.#nameNode.state
    this.#call(wasActive || this.#nameNode.isActive ? 'status' : 'open')
  }

  #call(call: 'status' | 'open' | 'active'): void {
    this.#nameNode.call({ call, purpose: 'activate', attempt: this.state.attempt })
  }

  /** The go-ahead is for this moment: it may not wait in the queue behind another call. */
  #transition(): void {
    if (this.#nameNode.isBusy) return this.#proceed('open')
    this.#call('active')
  }

  /**
   * What became of a call to our NameNode.
   *
   * | answer to transitionToActive | taken for                                                  |
   * | success                      | active, once the lock was read again                       |
   * | an error of the NameNode     | failed                                                     |
   * | connect failed, nothing sent | failed                                                     |
   * | time-out, connection lost    | unknown: read the state, send standby, keep the            |
   * |                              | breadcrumb, only then release the lock                     |
   * | any, after this was given up | the same as unknown, without reading the state             |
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
        // Only ever sent to take an activation back.
        return
      default:
        return unreachable(call)
    }
  }

  #onStateBefore(outcome: CallOutcome): void {
    if (!outcome.ok || outcome.state !== 'active') return this.#call('open')
    // The NameNode may be active by a call of an earlier attempt, and the next call sends it to standby.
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
   * The next try waits. Until then the lock is let go, unless only a fence failed beside a NameNode of
   * ours that `isServing`.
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

  /** Read and certain: another has the lock, or nobody. */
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

  /** The lock is gone with it. */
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

  /** Nothing more may be sent, and a NameNode that was told active goes to standby. */
  #revoke(): void {
    const s = this.state
    s.attempt += 1
    if (s.fencing !== 0) this.#context.emit({ kind: 'abortFencing', id: s.fencing })
    s.fencing = 0
    s.toFence = []
    this.#nameNode.cancelActivation()
    // The answer to a transitionToActive that is out leads on.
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
      : `does not say (${outcome.text})`
    const text = `after an unanswered transitionToActive the NameNode ${found}: it is sent to standby`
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
