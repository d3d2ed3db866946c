import { assert } from '@baton/runtime'
import type { ServiceState } from '@baton/hadoop'
import type { Called, CallOutcome, ProgressSampled } from './inputs-and-effects.ts'
import type { FailoverSettings } from './settings.ts'
import type { StepContext } from './step-context.ts'
import { TransitionWatch } from './transition-watch.ts'

/*
 * Our own NameNode: what it was told, what it reports, and the calls to it.
 *
 * They are made one at a time and in order: a `transitionToStandby` that overtakes a
 * `transitionToActive` would leave a NameNode active that nobody elected.
 */
export interface NameNodeCall {
  /** `open`: only the connection for `active`, which is sent once that stands. */
  readonly call: 'standby' | 'status' | 'open' | 'active'
  /** Who wants it, and so who hears of its end. */
  readonly purpose: 'elected' | 'activate' | 'revoke' | 'cede' | 'handOver' | 'read'
  /** Of an `activate`: which attempt it belongs to. */
  readonly attempt?: number
  /** Of a `cede`: the request to be answered, and for how long. */
  readonly cede?: { readonly request: number; readonly periodMs: number }
  /** Of a `standby`: it has no time-out, and `TransitionWatch` decides how long to wait. */
  readonly isForSwitchover?: boolean
  readonly callerContext?: string | undefined
}

export interface EndedCall extends NameNodeCall {
  readonly outcome: CallOutcome
  readonly durationMs: number
}

export interface LocalNameNodeState {
  /** The state it was last told to take; `initializing`: nothing is expected of it. */
  expected: ServiceState
  reported: ServiceState | 'unknown'
  /** The NameNode was told to be active after it had reported that. */
  isReportOld: boolean
  /** Since its last report it has confirmed standby, and no call of ours can undo that. */
  hasSteppedDown: boolean
  /** How often in a row it reported another state than the expected. */
  mismatchCount: number
  /** We made it active once: before it is demoted, or told again, that is looked at closely. */
  wasActive: boolean
  /** The NameNode is active because we told it so, and the lock was not yet read again. */
  isUnconfirmed: boolean
  /** A transitionToActive got no answer: it may still carry that out, late. */
  mayActLate: boolean
  calls: NameNodeCall[]
  current: NameNodeCall | null
  currentId: number
  currentSinceMs: number
  /** A connection for transitionToActive stands and was not used yet. */
  isOpened: boolean
  /** Of the request that made us join the election; sent with the calls that follow from it. */
  callerContext: string | undefined
}

/** The RPC server lets 64 requests in, each of which may be a cede; the rest are our own. */
const CALLS_MAX = 80

/** While a transition is out, silence is not taken for death. */
export interface TransitionListener {
  /** Called again whenever `untilMs` moves. */
  onTransitionStarted(untilMs: number): void
  onTransitionEnded(isAlive: boolean): void
}

export class LocalNameNode {
  readonly state: LocalNameNodeState = {
    expected: 'initializing',
    reported: 'unknown',
    isReportOld: false,
    hasSteppedDown: false,
    mismatchCount: 0,
    wasActive: false,
    isUnconfirmed: false,
    mayActLate: false,
    calls: [],
    current: null,
    currentId: 0,
    currentSinceMs: 0,
    isOpened: false,
    callerContext: undefined,
  }
  readonly watch: TransitionWatch
  readonly #settings: FailoverSettings
  readonly #context: StepContext
  readonly #listener: TransitionListener

  constructor(settings: FailoverSettings, context: StepContext, listener: TransitionListener) {
    this.#settings = settings
    this.#context = context
    this.#listener = listener
    this.watch = new TransitionWatch(settings, context)
  }

  expect(state: ServiceState): void {
    this.state.expected = state
    this.state.mismatchCount = 0
  }

  onReported(state: ServiceState): void {
    const s = this.state
    s.reported = state
    s.isReportOld = false
    s.hasSteppedDown = false
    if (state !== 'active' || !s.mayActLate) return
    // The late call has made it active, and nobody has read since whether the lock is ours.
    s.mayActLate = false
    s.isUnconfirmed = true
  }

  onSilent(): void {
    this.state.reported = 'unknown'
  }

  /** The NameNode reports another state than expected. Returns how often in a row it did. */
  countMismatch(): number {
    return (this.state.mismatchCount += 1)
  }

  /** The NameNode is active, and since then the lock was read as ours. */
  onConfirmed(): void {
    this.state.isUnconfirmed = false
    this.state.wasActive = true
  }

  /** After `transitionToActive` it was sent to standby, whatever came of that. */
  onRevoked(): void {
    this.expect('initializing')
    this.state.isUnconfirmed = false
  }

  /** Whoever asks us to move the role is named to the NameNode, too. */
  onBehalfOf(callerContext: string | undefined): void {
    this.state.callerContext = callerContext
  }

  /** As it said last. */
  get isActive(): boolean {
    return this.state.reported === 'active'
  }

  /** The NameNode says that it is not active, and no call of ours can still make it so. */
  get isProvenInactive(): boolean {
    const { reported, isReportOld, mayActLate } = this.state
    return reported !== 'active' && reported !== 'unknown' && !isReportOld && !mayActLate
  }

  /** By its own word, and nothing that was told to it can change that any more. */
  get isSurelyInactive(): boolean {
    const { reported, wasActive } = this.state
    return !wasActive && reported !== 'active' && reported !== 'unknown'
  }

  get isObserver(): boolean {
    return this.state.reported === 'observer' || this.state.expected === 'observer'
  }

  get isBusy(): boolean {
    return this.state.current !== null || this.state.calls.length > 0
  }

  has(purpose: NameNodeCall['purpose'], name?: NameNodeCall['call']): boolean {
    const { calls, current } = this.state
    const all = current === null ? calls : [current, ...calls]
    return all.some(call => call.purpose === purpose && (name === undefined || call.call === name))
  }

  /** The lock is another's: it has to be standby. */
  becomeStandby(): void {
    if (this.has('elected')) return
    this.expect('initializing')
    const { callerContext } = this.state
    this.call({ call: 'standby', purpose: 'elected', callerContext })
  }

  call(call: NameNodeCall): void {
    const { calls } = this.state
    assert(calls.length < CALLS_MAX, 'calls to the local NameNode do not pile up')
    calls.push(call)
    this.next()
  }

  /** Begins the next call, where none is under way. */
  next(): void {
    const s = this.state
    if (s.current !== null) return
    const next = s.calls.shift()
    if (next === undefined) return
    s.current = next
    s.currentId = this.#context.nextId()
    s.currentSinceMs = this.#context.now
    this.#start(next, s.currentId)
  }

  #start({ call, callerContext, isForSwitchover }: NameNodeCall, id: number): void {
    const { gracefulFenceTimeoutMs, connectTimeoutMs, newActiveTimeoutMs } = this.#settings
    const context = this.#context
    const more = {
      id,
      limitMs: gracefulFenceTimeoutMs,
      ...(callerContext === undefined ? {} : { callerContext }),
    }
    switch (call) {
      case 'status':
        return context.emit({ kind: 'call', call: 'getServiceStatus', ...more })
      case 'standby':
        context.event({ kind: 'standbyStarted' })
        if (isForSwitchover === true) {
          this.#watchTransition('standby')
          return context.emit({ kind: 'call', call: 'transitionToStandby', ...more, limitMs: 0 })
        }
        this.#listener.onTransitionStarted(context.now + gracefulFenceTimeoutMs)
        return context.emit({ kind: 'call', call: 'transitionToStandby', ...more })
      case 'open': {
        const limitMs = Math.min(connectTimeoutMs, newActiveTimeoutMs)
        this.state.isOpened = false
        return context.emit({ kind: 'openForActive', id, limitMs })
      }
      case 'active': {
        this.state.isOpened = false
        this.state.isReportOld = true
        this.state.hasSteppedDown = false
        context.event({ kind: 'activationStarted' })
        this.#watchTransition('active')
        const limitMs = this.#settings.isNewActiveTimeoutSet ? newActiveTimeoutMs : 0
        return context.emit({ kind: 'transitionToActive', id, limitMs })
      }
    }
  }

  #watchTransition(to: 'active' | 'standby'): void {
    this.watch.begin(to)
    this.#listener.onTransitionStarted(this.watch.limitAtMs)
  }

  onProgressSampled(input: ProgressSampled): void {
    if (this.watch.state.transition === null) return
    this.watch.onSampled(input)
    this.#listener.onTransitionStarted(this.watch.limitAtMs)
  }

  /** Returns the end of the current transition if the controller has waited long enough for it. */
  onTick(): Called | undefined {
    const { now } = this.#context
    if (now >= this.watch.giveUpAtMs) {
      const waitedMs = Math.round(now - this.state.currentSinceMs)
      return this.giveUp(`no answer within ${waitedMs} ms, and the NameNode shows no progress`)
    }
    this.watch.onTick()
    return undefined
  }

  /** Stops waiting for the current transition. Returns the input that ends its call. */
  giveUp(text: string): Called {
    const { current, currentId: id } = this.state
    if (current?.call === 'active') this.#closeOpened()
    return { kind: 'called', id, outcome: { ok: false, how: 'noAnswer', text } }
  }

  /** The call that has ended; undefined where `id` is not that of the one under way. */
  end({ id, outcome }: Called): EndedCall | undefined {
    const s = this.state
    if (s.current === null || id !== s.currentId) return undefined
    const ended = { ...s.current, outcome, durationMs: this.#context.now - s.currentSinceMs }
    s.current = null
    s.currentId = 0
    this.watch.end()
    if (ended.call === 'open') s.isOpened = outcome.ok
    if (ended.call === 'standby' || ended.call === 'active') this.#onTransitionEnded(ended)
    return ended
  }

  #onTransitionEnded({ call, outcome, durationMs }: EndedCall): void {
    const s = this.state
    const cause = outcome.ok ? {} : { cause: outcome.text }
    this.#listener.onTransitionEnded(outcome.ok || outcome.how === 'remote')
    if (call === 'standby') {
      if (outcome.ok) s.isUnconfirmed = false
      s.hasSteppedDown = outcome.ok && !s.mayActLate
      return this.#context.event({ kind: 'standbyEnded', ok: outcome.ok, durationMs, ...cause })
    }
    const isUnknown = !outcome.ok && outcome.how === 'noAnswer'
    if (isUnknown) s.mayActLate = true
    if (outcome.ok) {
      s.isUnconfirmed = true
      s.mayActLate = false
    }
    const taken = outcome.ok ? 'active' : isUnknown ? 'unknown' : 'failed'
    this.#context.event({ kind: 'activationEnded', outcome: taken, durationMs, ...cause })
  }

  /** Takes back what of an activation was not sent, and gives up a connection that was not used. */
  cancelActivation(): void {
    const s = this.state
    s.calls = s.calls.filter(call => call.purpose !== 'activate')
    const isOpening = s.current?.purpose === 'activate' && s.current.call === 'open'
    if (s.isOpened || isOpening) this.#closeOpened()
  }

  /** Closes a connection that was opened for an attempt that was given up meanwhile. */
  closeUnused(): void {
    if (this.state.isOpened) this.#closeOpened()
  }

  #closeOpened(): void {
    this.#context.emit({ kind: 'closeForActive' })
    this.state.isOpened = false
  }
}
