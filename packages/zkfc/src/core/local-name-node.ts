import { assert } from '@baton/runtime'
import type { ServiceState } from '@baton/hadoop'
import type { Called, CallOutcome, ProgressSampled } from './inputs-and-effects.ts'
import type { FailoverSettings } from './settings.ts'
import type { StepContext } from './step-context.ts'
import { TransitionWatch } from './transition-watch.ts'

/*
 * The local NameNode: its expected state, its reported state, and the queue of calls to it.
 *
 * Calls are made one at a time and in order. If a `transitionToStandby` overtook a
 * `transitionToActive`, a NameNode would stay active without having been elected.
 */
export interface NameNodeCall {
  /** `open` only opens the connection on which a later `active` call is sent. */
  readonly call: 'standby' | 'status' | 'open' | 'active'
  /** Why the call is made, which decides the component that gets its result. */
  readonly purpose: 'elected' | 'activate' | 'revoke' | 'cede' | 'handOver' | 'read'
  /** For `activate`, the number of the attempt that the call belongs to. */
  readonly attempt?: number
  /** For `cede`, the id of the request to answer and the time to stay out of the election. */
  readonly cede?: { readonly request: number; readonly periodMs: number }
  /**
   * A `standby` call for a switchover has no timeout: `TransitionWatch` decides how long to wait.
   */
  readonly isForSwitchover?: boolean
  readonly callerContext?: string | undefined
}

export interface EndedCall extends NameNodeCall {
  readonly outcome: CallOutcome
  readonly durationMs: number
}

export interface LocalNameNodeState {
  /** The state that the NameNode should report. `initializing` means that any state is accepted. */
  expected: ServiceState
  reported: ServiceState | 'unknown'
  /** Whether a transitionToActive has been sent since the last report. */
  isReportOld: boolean
  /**
   * Whether the NameNode has confirmed transitionToStandby since its last status report, and no
   * unanswered transitionToActive can still take effect.
   */
  hasSteppedDown: boolean
  /** The number of consecutive reports of an unexpected state. */
  mismatchCount: number
  /**
   * Whether the NameNode has been active since this controller started. Later transitions then need
   * extra checks.
   */
  wasActive: boolean
  /** Whether transitionToActive has succeeded and the lock has not been read again since. */
  isUnconfirmed: boolean
  /** Whether a transitionToActive went unanswered, so that the NameNode may still carry it out. */
  mayActLate: boolean
  calls: NameNodeCall[]
  current: NameNodeCall | null
  currentId: number
  currentSinceMs: number
  /** Whether a connection for transitionToActive is open and still unused. */
  isOpened: boolean
  /** The caller context of the last cede request. It is passed on with the calls that follow. */
  callerContext: string | undefined
}

/**
 * The limit on queued calls to the NameNode. The RPC server admits 64 requests, and each may be a
 * cedeActive that queues one call. The rest is for the controller's own calls.
 */
const CALLS_MAX = 80

/**
 * Is notified when a transition of the NameNode starts and ends. In between, a NameNode that does
 * not answer does not count as dead.
 */
export interface TransitionListener {
  /** Called when a transition starts, and again whenever its deadline `untilMs` changes. */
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
    // An unanswered transitionToActive has taken effect after all. The lock has not been read
    // since.
    s.mayActLate = false
    s.isUnconfirmed = true
  }

  onSilent(): void {
    this.state.reported = 'unknown'
  }

  /** Counts a report of an unexpected state, and returns the number of consecutive ones. */
  countMismatch(): number {
    return (this.state.mismatchCount += 1)
  }

  /** Called when the NameNode is active and a later read has shown that we hold the lock. */
  onConfirmed(): void {
    this.state.isUnconfirmed = false
    this.state.wasActive = true
  }

  /** Called when the transitionToStandby that revokes an activation has ended, with any outcome. */
  onRevoked(): void {
    this.expect('initializing')
    this.state.isUnconfirmed = false
  }

  /** Sets the caller context that is passed on to the NameNode. */
  onBehalfOf(callerContext: string | undefined): void {
    this.state.callerContext = callerContext
  }

  /** Whether the last report said `active`. */
  get isActive(): boolean {
    return this.state.reported === 'active'
  }

  /**
   * Whether the NameNode reports that it is not active, and no call of ours can still activate it.
   */
  get reportsInactiveWithNoCallPending(): boolean {
    const { reported, isReportOld, mayActLate } = this.state
    return reported !== 'active' && reported !== 'unknown' && !isReportOld && !mayActLate
  }

  /**
   * Whether the NameNode reports that it is not active, and has never been active since this
   * controller started.
   */
  get isInactiveAndNeverActivated(): boolean {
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

  /** Sends the NameNode to standby because another controller holds the lock. */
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

  /** Starts the next call unless a call is running. */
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

  /** Gives up on a transition that has taken too long, and returns the input that ends its call. */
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

  /** Ends the current call and returns it. Returns undefined if `id` belongs to another call. */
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

  /** Drops the queued calls of an activation, and closes its connection if that is still unused. */
  cancelActivation(): void {
    const s = this.state
    s.calls = s.calls.filter(call => call.purpose !== 'activate')
    const isOpening = s.current?.purpose === 'activate' && s.current.call === 'open'
    if (s.isOpened || isOpening) this.#closeOpened()
  }

  /** Closes a connection that was opened for an attempt that has since been revoked. */
  closeUnused(): void {
    if (this.state.isOpened) this.#closeOpened()
  }

  #closeOpened(): void {
    this.#context.emit({ kind: 'closeForActive' })
    this.state.isOpened = false
  }
}
