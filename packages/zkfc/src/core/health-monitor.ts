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
 * Is the local NameNode well? (Java: HealthMonitor.)
 *
 * One connection; on it `getServiceStatus`, then `monitorHealth`, then a pause of the check
 * interval. Phases:
 *
 *   off -> connecting -> status -> health -> pausing -> status ...
 *              ^                                 |
 *              +---- the connection ended -------+        down: between two tries after a verdict
 *
 * | what happens                                  | verdict                                       |
 * | both calls answered                           | healthy                                       |
 * | HealthCheckFailedException                    | unhealthy; the connection stays               |
 * | the connection ends, however                  | none: connect again at once                   |
 * |   ... and the connect is refused              | not responding, now                           |
 * |   ... it is accepted, and the next call fails | not responding, now                           |
 * |   ... it is reset, or ends unanswered         | none yet: a dying listener does so before it  |
 * |                                               | refuses. Asked again, for 200 ms in all       |
 * | no answer for the time-out, no connect either | not responding: silence                       |
 * | ... while its process is seen at work         | none yet: the time-out counts from there, up  |
 * |                                               | to a limit of its own                         |
 * | its process is proven to hang                 | not responding; that is ended                 |
 * | ... because this controller froze it          | none, until it goes on                        |
 * | any other error answer                        | not responding                                |
 * | it answers, and the login fails               | the last one stands: it lives, and a missing  |
 * |                                               | ticket is no reason to fence anybody          |
 *
 * The same silence of our own process (it was stopped, or starved) is no silence of the NameNode,
 * up to one time-out more in all: a process that is late at every tick comes to a verdict, too.
 * Differences from Java: it polls, so a death is seen up to one interval late; it retries a connect
 * that times out 45 times 20 s; and it takes the silence of a NameNode that is busy with our own
 * transition for death. Here silence is not judged while such a transition runs, up to that
 * transition's own limit. Evidence of death (a refused connect) counts at any time.
 */
export interface HealthMonitorState {
  phase: 'off' | 'connecting' | 'status' | 'health' | 'pausing' | 'down'
  health: HealthState
  /** Id of the connect or call that is waited for. */
  waiting: number
  /** Id of the connect that made the present connection; 0 without one. */
  connection: number
  /** No call was answered on this connection yet. */
  fresh: boolean
  /** When the phase ends by itself: the next check, the next connect, the time-out. */
  dueMs: number
  /** Since when nothing was heard of the NameNode. */
  silentSinceMs: number
  /**
   * Until when a connection that is cut before it answered is asked again at once. Infinity: the
   * answered one has just ended, and none was cut yet. -Infinity: that is the verdict.
   */
  retryAtOnceUntilMs: number
  /** How much longer this silence was borne because our own process was late. */
  graceMs: number
  /** The last failed connect that was told; the same again is told once. */
  told: string
  /** Silence is not judged before this: our own transition keeps the NameNode busy. */
  suspendedUntilMs: number
  /** This controller keeps the process from running, so its silence says nothing. */
  isFrozen: boolean
}

/**
 * How a verdict was reached. Only `refused` and `hung` can lead to the proof that the process is gone:
 * one that hung was ended.
 */
export interface HealthCause {
  readonly how: 'replied' | 'unhealthy' | 'refused' | 'hung' | 'silence' | 'error'
  readonly text: string
}

export interface HealthListener {
  /** Of our NameNode, where that is active and may be ended if it hangs. */
  readonly activeProcess: ProcessIdentity | null
  readonly isPaused: boolean
  onHealth(health: HealthState, cause: HealthCause): void
  onStatus(status: ServiceStatus): void
  onConnectionEnded(): void
  /** The first answer on another connection: perhaps of another process. */
  onConnectionNew(): void
}

type ConnectFailure = Extract<HealthInput, { kind: 'healthConnectFailed' }>['how']

/** Closing its sockets takes a killed process a few ms, on a starved host some tens. */
const QUICK_LIMIT_MS = 200
const QUICK_PAUSE_MS = 10
/** A tick later than this means that this process did not run. */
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
    told: '',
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
    if (input.kind === 'namespaceAnswered' || input.kind === 'processLooked') {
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
    // The driver keeps the limit; silence is judged a little later, in case it does not.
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
    this.state.told = ''
    this.watch.onAnswered('health')
  }

  #onConnected(id: number): void {
    this.state.connection = id
    this.#ask('status')
  }

  /** Before its first answer nothing says that this is another process than the last one. */
  #answered(): void {
    if (!this.state.fresh) return
    this.state.fresh = false
    this.#listener.onConnectionNew()
  }

  #onConnectFailed(how: ConnectFailure, text: string): void {
    this.#tellOnce(how, text)
    if (how === 'refused') return this.#giveUp({ how: 'refused', text })
    if (how === 'login') {
      this.state.silentSinceMs = this.#context.now
      return this.#connectAfter(this.#settings.connectRetryIntervalMs)
    }
    this.#excludeOwnDelay()
    // No sign of life, and no evidence of death either: try until the silence is long enough.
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
   * A new connection was cut. Right after the end of the one that worked this is what a listener
   * does that is being torn down with its process, and the next connect will be refused: only that
   * lets the controller ask whether the process is gone.
   */
  #mayAskAtOnce(): boolean {
    const s = this.state
    s.retryAtOnceUntilMs = Math.min(s.retryAtOnceUntilMs, this.#context.now + QUICK_LIMIT_MS)
    return this.#context.now < s.retryAtOnceUntilMs
  }

  #tellOnce(how: 'end' | 'other' | ConnectFailure, text: string | undefined): void {
    const s = this.state
    const cause = text === undefined ? {} : { cause: text }
    if (s.told !== how) this.#context.event({ kind: 'healthConnectionEnded', how, ...cause })
    s.told = how
  }

  #timeoutAtMs(): number {
    const s = this.state
    const { healthTimeoutMs, busyLimitMs } = this.#settings
    // Nobody tells when it goes on: that is looked for.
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
      this.#tellOnce(how, undefined)
      if (how !== 'other' && this.#mayAskAtOnce()) {
        return this.#connectAfter(QUICK_PAUSE_MS)
      }
      const text = `a new connection to the NameNode ended (${how}) before it answered anything`
      return this.#giveUp({ how: 'error', text })
    }
    this.#context.event({ kind: 'healthConnectionEnded', how })
    this.#listener.onConnectionEnded()
    // The kernel of its host answered: the time-out begins anew.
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
      // We stood still, and what it said meanwhile may lie in our buffers.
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

  /** The time we were late by is not its silence. Returns how long to wait on; 0: we were not. */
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
    // The NameNode answered the transition: the health call behind that gets its full time again.
    this.#heard()
    s.dueMs = Math.max(s.dueMs, this.#context.now + this.#settings.healthTimeoutMs)
  }

  /**
   * While this controller keeps the process from running (SIGSTOP), nothing is made of its silence;
   * that it is gone shows as ever. Afterwards it has its full time to answer.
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
    // Where the first verdict is already known to be bad, only the pace of the retries differs.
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
