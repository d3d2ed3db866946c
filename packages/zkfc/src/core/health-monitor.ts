import { unreachable } from '@baton/runtime'
import type { ServiceStatus } from '@baton/hadoop'
import type { HealthState } from '../events.ts'
import { HangWatch } from './hang-watch.ts'
import type { HangWatchOwner } from './hang-watch.ts'
import type { TransitionListener } from './local-name-node.ts'
import type { HangInput, HealthInput, ProcessIdentity } from './inputs-and-effects.ts'
import type { FailoverSettings } from './settings.ts'
import type { StepContext } from './step-context.ts'

/*
 * Monitors the health of the local NameNode (Java: HealthMonitor).
 *
 * On one connection it calls `getServiceStatus` and `monitorHealth`, then waits for the check
 * interval. After the verdict "not responding" it is in the phase `down` between attempts.
 *
 *   off -> connecting -> status -> health -> pausing -> status ...
 *              ^                                 |
 *              +---- the connection ended -------+
 *
 * The NameNode is healthy if it answers both calls, and unhealthy if it throws
 * HealthCheckFailedException. If the connection ends, the monitor reconnects at once. The NameNode
 * is not responding if:
 *
 * - it refuses a connection, or answers a call with any other error;
 * - it closes new connections without an answer. A dying listener does that shortly before it
 *   refuses connections, so the monitor first retries for 200 ms;
 * - it is silent for the health timeout. While its process is seen working, the timeout restarts,
 *   up to the busy limit;
 * - its process is proven to hang. The controller then kills the process.
 *
 * A failed login leaves the verdict unchanged: the NameNode is running, and a missing ticket is no
 * reason to fence it. Silence does not count while this controller has frozen the NameNode, or
 * while a transition that it requested is within its time limit. A refused connection always
 * counts. Time in which the controller itself was stalled is not counted as silence either, but
 * only up to one extra timeout, so that a controller that is always late still reaches a verdict.
 *
 * Hadoop's monitor differs in three ways. It notices a crash only at the next poll, it retries a
 * connect that times out 45 times for 20 s each, and it treats a NameNode that is busy with a
 * transition as dead.
 */
export interface HealthMonitorState {
  phase: 'off' | 'connecting' | 'status' | 'health' | 'pausing' | 'down'
  health: HealthState
  /** The id of the pending connect or call. */
  waiting: number
  /** The id of the connect that opened the current connection, or 0 without a connection. */
  connection: number
  /** No call was answered on this connection yet. */
  fresh: boolean
  /** The deadline of the phase: the next check, the next connect, or the timeout. */
  dueMs: number
  /** Since when the NameNode has been silent. */
  silentSinceMs: number
  /**
   * Until this time, a connection that is closed before its first answer is retried at once.
   * Infinity means that a working connection has just ended and the period has not begun. -Infinity
   * means that there are no quick retries.
   */
  retryAtOnceUntilMs: number
  /** How much the timeout has been extended because the controller itself was stalled. */
  graceMs: number
  /** The kind of the last reported connection failure. A repetition is not reported again. */
  reportedFailure: string
  /** Silence is ignored until this time, because the NameNode is busy with our transition. */
  suspendedUntilMs: number
  /** Whether this controller has frozen the process, in which case silence is expected. */
  isFrozen: boolean
}

/**
 * Why the health monitor reached its verdict. The controller tries to prove that the NameNode's
 * process is gone only after `refused`, or after `hung`, in which case it has killed the process.
 */
export interface HealthCause {
  readonly how: 'replied' | 'unhealthy' | 'refused' | 'hung' | 'silence' | 'error'
  readonly text: string
}

export interface HealthListener {
  /** The process of our NameNode, if it is active and may be killed when it hangs. */
  readonly activeProcess: ProcessIdentity | null
  readonly isPaused: boolean
  onHealth(health: HealthState, cause: HealthCause): void
  onStatus(status: ServiceStatus): void
  onConnectionEnded(): void
  /** Called at the first answer on a new connection, which may come from another process. */
  onConnectionNew(): void
}

type ConnectFailure = Extract<HealthInput, { kind: 'healthConnectFailed' }>['how']

/**
 * How long a connection that was closed without an answer is retried at once. A killed process
 * closes its sockets within a few ms, or within tens of ms on an overloaded host.
 */
const QUICK_LIMIT_MS = 200
const QUICK_PAUSE_MS = 10
/** A tick that is later than this means that the controller's process was stalled. */
const LATE_MAX_MS = 200

const ANSWERS: Readonly<Record<HealthMonitorState['phase'], readonly HealthInput['kind'][]>> = {
  off: [],
  connecting: ['healthConnected', 'healthConnectFailed'],
  status: ['statusReplied', 'healthCallFailed'],
  health: ['healthReplied', 'healthCallFailed'],
  pausing: [],
  down: [],
}

export class HealthMonitor implements TransitionListener, HangWatchOwner {
  readonly state: HealthMonitorState = {
    phase: 'off',
    health: 'initializing',
    waiting: 0,
    connection: 0,
    fresh: true,
    dueMs: Infinity,
    silentSinceMs: 0,
    retryAtOnceUntilMs: -Infinity,
    graceMs: 0,
    reportedFailure: '',
    suspendedUntilMs: -Infinity,
    isFrozen: false,
  }
  readonly watch: HangWatch
  readonly #settings: FailoverSettings
  readonly #context: StepContext
  readonly #listener: HealthListener

  constructor(settings: FailoverSettings, context: StepContext, listener: HealthListener) {
    this.#settings = settings
    this.#context = context
    this.#listener = listener
    this.watch = new HangWatch(settings, context, this)
  }

  get deadline(): number {
    return this.state.phase === 'off' ? Infinity : Math.min(this.state.dueMs, this.watch.deadline)
  }

  get activeProcess(): ProcessIdentity | null {
    return this.state.isFrozen ? null : this.#listener.activeProcess
  }

  get isPaused(): boolean {
    return this.#listener.isPaused
  }

  get isHealthy(): boolean {
    return this.state.health === 'healthy'
  }

  begin(): void {
    this.state.silentSinceMs = this.#context.now
    this.#connect()
  }

  step(input: HealthInput | HangInput): void {
    const s = this.state
    if (input.kind === 'namespaceAnswered' || input.kind === 'processSampled') {
      return this.watch.step(input)
    }
    if (input.kind === 'healthConnectionEnded') {
      if (input.id === s.connection && s.connection !== 0) this.#onEnded(input.how)
      return
    }
    if (input.id !== s.waiting || s.waiting === 0 || !ANSWERS[s.phase].includes(input.kind)) return
    switch (input.kind) {
      case 'healthConnected':
        return this.#onConnected(input.id)
      case 'healthConnectFailed':
        return this.#onConnectFailed(input.how, input.text)
      case 'statusReplied':
        this.#answered()
        this.#heard()
        this.#ask('health')
        if (input.status.state === 'active') this.watch.askNamespace()
        return this.#listener.onStatus(input.status)
      case 'healthReplied':
        this.#heard()
        this.#enter('healthy', { how: 'replied', text: 'both health calls were answered' })
        return this.#pause()
      case 'healthCallFailed':
        return this.#onCallFailed(input.how, input.text)
      default:
        return unreachable(input)
    }
  }

  onTick(): void {
    const s = this.state
    if (s.phase === 'off') return
    this.watch.onTick()
    if (this.#context.now < s.dueMs) return
    switch (s.phase) {
      case 'pausing':
        return this.#ask('status')
      case 'down':
        s.silentSinceMs = this.#context.now
        s.graceMs = 0
        return this.#connect()
      case 'connecting':
      case 'status':
      case 'health':
        return this.#onSilence()
      default:
        return unreachable(s.phase)
    }
  }

  #connect(): void {
    const s = this.state
    const leftMs = this.#timeoutAtMs() - this.#context.now
    const limitMs = Math.max(1, Math.min(this.#settings.connectTimeoutMs, leftMs))
    s.phase = 'connecting'
    s.connection = 0
    s.fresh = true
    s.waiting = this.#context.nextId()
    this.watch.onAsked('health')
    // The code that connects enforces `limitMs` itself. This deadline is only a fallback.
    s.dueMs = Math.max(
      this.#context.now + limitMs,
      s.silentSinceMs + this.#settings.healthTimeoutMs,
    )
    this.#context.emit({ kind: 'connectHealth', id: s.waiting, limitMs })
  }

  #ask(call: 'status' | 'health'): void {
    const s = this.state
    s.phase = call
    s.waiting = this.#context.nextId()
    s.dueMs = this.#context.now + this.#settings.healthTimeoutMs
    this.watch.onAsked('health')
    this.#context.emit({ kind: call === 'status' ? 'getStatus' : 'checkHealth', id: s.waiting })
  }

  #pause(): void {
    this.state.phase = 'pausing'
    this.state.waiting = 0
    this.state.dueMs = this.#context.now + this.#settings.checkIntervalMs
  }

  #heard(): void {
    this.state.silentSinceMs = this.#context.now
    this.state.graceMs = 0
    this.state.retryAtOnceUntilMs = -Infinity
    this.state.reportedFailure = ''
    this.watch.onAnswered('health')
  }

  #onConnected(id: number): void {
    this.state.connection = id
    this.#ask('status')
  }

  /**
   * Reports a new connection to the listener when the NameNode first answers on it. Until then, the
   * controller keeps the process identity that it recorded on the previous connection.
   */
  #answered(): void {
    if (!this.state.fresh) return
    this.state.fresh = false
    this.#listener.onConnectionNew()
  }

  #onConnectFailed(how: ConnectFailure, text: string): void {
    this.#reportOnce(how, text)
    if (how === 'refused') return this.#giveUp({ how: 'refused', text })
    if (how === 'login') {
      this.state.silentSinceMs = this.#context.now
      return this.#connectAfter(this.#settings.connectRetryIntervalMs)
    }
    this.#excludeOwnDelay()
    // This failure does not show whether the NameNode is running, so retry until the health
    // timeout.
    if (this.#context.now >= this.#timeoutAtMs()) return this.#giveUp({ how: 'silence', text })
    if (how === 'reset' && this.#mayAskAtOnce()) return this.#connectAfter(QUICK_PAUSE_MS)
    this.#connectAfter(this.#settings.connectRetryIntervalMs)
  }

  #connectAfter(pauseMs: number): void {
    const s = this.state
    s.phase = 'connecting'
    s.waiting = 0
    s.dueMs = Math.min(this.#context.now + pauseMs, this.#timeoutAtMs())
  }

  /**
   * Whether to retry at once after a new connection was closed. Right after a working connection
   * has ended, this is typical of a listener whose process is exiting. The next connect will then
   * be refused, which lets the controller check whether the process is gone.
   */
  #mayAskAtOnce(): boolean {
    const s = this.state
    s.retryAtOnceUntilMs = Math.min(s.retryAtOnceUntilMs, this.#context.now + QUICK_LIMIT_MS)
    return this.#context.now < s.retryAtOnceUntilMs
  }

  #reportOnce(how: 'end' | 'other' | ConnectFailure, text: string | undefined): void {
    const s = this.state
    const cause = text === undefined ? {} : { cause: text }
    if (s.reportedFailure !== how)
      this.#context.event({ kind: 'healthConnectionEnded', how, ...cause })
    s.reportedFailure = how
  }

  #timeoutAtMs(): number {
    const s = this.state
    const { healthTimeoutMs, busyLimitMs } = this.#settings
    // The monitor is not woken when a frozen NameNode is resumed, so it checks after each interval.
    if (s.isFrozen) return this.#context.now + this.#settings.checkIntervalMs
    const busyMs = Math.min(
      this.watch.state.busyMs + healthTimeoutMs,
      s.silentSinceMs + busyLimitMs,
    )
    return Math.max(s.silentSinceMs + healthTimeoutMs, busyMs, s.suspendedUntilMs)
  }

  #onEnded(how: 'end' | 'reset' | 'other'): void {
    const s = this.state
    s.connection = 0
    if (s.fresh) {
      this.#reportOnce(how, undefined)
      if (how !== 'other' && this.#mayAskAtOnce()) {
        return this.#connectAfter(QUICK_PAUSE_MS)
      }
      const text = `a new connection to the NameNode ended (${how}) before it answered anything`
      return this.#giveUp({ how: 'error', text })
    }
    this.#context.event({ kind: 'healthConnectionEnded', how })
    this.#listener.onConnectionEnded()
    // The kernel of the NameNode's host has responded, so the timeout restarts.
    this.#heard()
    s.retryAtOnceUntilMs = Infinity
    this.#connect()
  }

  #onCallFailed(how: 'unhealthy' | 'error', text: string): void {
    this.#answered()
    if (how === 'error') return this.#giveUp({ how: 'error', text })
    this.#heard()
    this.#enter('unhealthy', { how: 'unhealthy', text })
    this.#pause()
  }

  #onSilence(): void {
    const s = this.state
    const graceMs = this.#excludeOwnDelay()
    if (s.phase === 'connecting' && s.waiting === 0 && this.#context.now < this.#timeoutAtMs()) {
      return this.#connect()
    }
    if (graceMs > 0) {
      // The controller was stalled, and the NameNode's answer may be waiting in a buffer.
      s.dueMs = this.#context.now + graceMs
      return
    }
    if (this.#context.now < this.#timeoutAtMs()) {
      s.dueMs = this.#timeoutAtMs()
      return
    }
    const silentMs = Math.round(this.#context.now - s.silentSinceMs)
    const what = s.phase === 'connecting' ? 'connect' : s.phase
    this.#giveUp({ how: 'silence', text: `no answer for ${silentMs} ms (${what})` })
  }

  /**
   * Subtracts the controller's own stall from the silence. Returns the extra time to wait, or 0.
   */
  #excludeOwnDelay(): number {
    const s = this.state
    const lateMs = this.#context.now - s.dueMs
    if (lateMs <= LATE_MAX_MS || s.graceMs >= this.#settings.healthTimeoutMs) return 0
    const graceMs = Math.min(lateMs, this.#settings.healthTimeoutMs)
    s.graceMs += graceMs
    s.silentSinceMs += lateMs
    return graceMs
  }

  onTransitionStarted(untilMs: number): void {
    this.state.suspendedUntilMs = untilMs
  }

  onTransitionEnded(isAlive: boolean): void {
    const s = this.state
    s.suspendedUntilMs = -Infinity
    if (!isAlive || (s.phase !== 'status' && s.phase !== 'health')) return
    // The NameNode has answered the transition. The health call that waited for it gets a new
    // timeout.
    this.#heard()
    s.dueMs = Math.max(s.dueMs, this.#context.now + this.#settings.healthTimeoutMs)
  }

  /**
   * Records whether this controller has frozen the NameNode (SIGSTOP). A frozen NameNode's silence
   * is ignored, but its exit is still noticed. After SIGCONT it gets the full timeout to answer.
   */
  setFrozen(isFrozen: boolean): void {
    const s = this.state
    if (s.isFrozen === isFrozen) return
    s.isFrozen = isFrozen
    this.watch.forget()
    s.silentSinceMs = this.#context.now
    if (isFrozen || s.waiting === 0) return
    s.dueMs = this.#context.now + this.#settings.healthTimeoutMs
    this.watch.onAsked('health')
  }

  onHung(reason: string, silentMs: number): void {
    const seconds = Math.round(silentMs / 1000)
    this.state.silentSinceMs = this.#context.now - silentMs
    this.#giveUp({ how: 'hung', text: `${reason}, for ${seconds} s. It was killed` })
  }

  #giveUp(cause: HealthCause): void {
    const s = this.state
    this.watch.forget()
    // A NameNode that was already not responding is retried at the connect retry interval.
    const pause =
      s.health === 'notResponding'
        ? this.#settings.connectRetryIntervalMs
        : this.#settings.sleepAfterDisconnectMs
    s.phase = 'down'
    s.retryAtOnceUntilMs = -Infinity
    s.waiting = 0
    s.connection = 0
    s.dueMs = this.#context.now + pause
    this.#context.emit({ kind: 'closeHealth' })
    this.#enter('notResponding', cause)
  }

  #enter(health: HealthState, cause: HealthCause): void {
    const s = this.state
    if (s.health === health) return
    const silentMs = Math.round(this.#context.now - s.silentSinceMs)
    this.#context.event({
      kind: 'healthChanged',
      from: s.health,
      to: health,
      cause: cause.text,
      ...(cause.how === 'silence' || cause.how === 'hung' ? { silentMs } : {}),
    })
    s.health = health
    this.#listener.onHealth(health, cause)
  }
}
