import { beatWithin, unreachable } from '@baton/runtime'
import type { ServiceState } from '@baton/hadoop'
import type { HealthState } from '../events.ts'
import type { ActiveProcess } from './active-process.ts'
import { ProgressWatch } from './progress-watch.ts'
import type { Hang } from './progress-watch.ts'
import type { AnswerGap } from './standstill.ts'
import type { TransitionListener } from './local-name-node.ts'
import type { HealthInput, ProcessIdentity, ProgressInput } from '../inputs-and-effects.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'

/*
 * Monitors the health of the local NameNode (Java: HealthMonitor).
 *
 * On one connection it calls `getServiceStatus` and `monitorHealth`, then waits for at most the
 * check interval. After the verdict "not responding" it is in the phase `down` between attempts.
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
 * - it is silent for the health timeout, which `ProgressWatch` extends for a NameNode that works;
 * - its process is proven to hang. The controller then kills the process.
 *
 * After the health timeout, Hadoop's controller waits for a thread dump from the web port before it
 * leaves the election (`DFSZKFailoverController.getLocalNNThreadDump`). A JVM that stands still gives
 * none, and so gains `threadDumpTimeoutMs`. This monitor asks the web port at the same moment, and a
 * silent port earns the same time. That rests on no sample, and no key of Baton's changes it.
 *
 * "Server too busy" is neither an answer nor an error. The monitor asks again on a new connection,
 * and the silence goes on as if the first call were still in the NameNode's queue.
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
interface HealthMonitorState {
  phase: 'off' | 'connecting' | 'status' | 'health' | 'pausing' | 'down'
  health: HealthState
  /** The id of the pending connection attempt or RPC to the NameNode. */
  waiting: number
  /** When the last getServiceStatus was sent. */
  askedMs: number
  /**
   * The id of the connection attempt that opened the current connection to the NameNode. It is 0
   * while there is no connection.
   */
  connection: number
  /** True if the NameNode has not yet answered any call on the current connection. */
  fresh: boolean
  /**
   * The time at which the current phase of the health monitor ends. Depending on the phase, this is
   * the time of the next health check, of the next connection attempt, or of the timeout.
   */
  dueMs: number
  /** The time since which the NameNode has not responded. */
  silentSinceMs: number
  /**
   * If the NameNode closes a new connection without answering, the monitor reconnects at once, but
   * only until this time. Infinity means that a working connection has just ended, and the period
   * of quick reconnects has not begun yet. -Infinity turns quick reconnects off.
   */
  retryAtOnceUntilMs: number
  /** How much the timeout has been extended because the controller itself was stalled. */
  graceMs: number
  /**
   * Set once the web port was asked in this silence. The NameNode gets until `untilMs`. `gap` is set
   * if the port was silent.
   */
  webCheck: { readonly id: number; readonly untilMs: number; readonly gap?: AnswerGap } | null
  /** The kind of the last reported connection failure. A repetition is not reported again. */
  reportedFailure: string
  /**
   * True if this controller has frozen the NameNode with SIGSTOP, so that no answer is expected.
   */
  isFrozen: boolean
  /** True if the NameNode has rejected a call as too busy since its last answer. */
  isRejecting: boolean
  /**
   * The process that was recorded before the last rejection. It stays watched, because during an
   * overload no connection may last long enough to record it again.
   */
  overloaded: ProcessIdentity | null
}

/**
 * Why the health monitor considers the NameNode healthy, unhealthy or not responding. Two causes
 * make the controller check whether the NameNode's process has exited: `refused` (a refused
 * connection) and `hung` (the controller has killed the hung process).
 */
export interface HealthCause {
  readonly how: 'replied' | 'unhealthy' | 'refused' | 'hung' | 'silence' | 'error'
  readonly text: string
}

export type HealthNews =
  /** The NameNode has reported its HA state. */
  | { readonly kind: 'status'; readonly state: ServiceState; readonly askedMs: number }
  | { readonly kind: 'changed'; readonly health: Verdict; readonly cause: HealthCause }

/** What the monitor needs to know about the election. */
export interface HangFacts {
  /** True if our NameNode holds the active role, and a failover could follow a kill at once. */
  readonly canFailOver: boolean
  readonly isPaused: boolean
}

type Verdict = 'healthy' | 'unhealthy' | 'notResponding'

type WatchedProcess = Pick<
  ActiveProcess,
  'identity' | 'onSilent' | 'onConnectionEnded' | 'onConnectionNew'
>

type WebChecked = Extract<HealthInput | ProgressInput, { kind: 'webPortChecked' }>
type ConnectFailure = Extract<HealthInput, { kind: 'healthConnectFailed' }>['how']

/**
 * For how long the monitor reconnects at once when the NameNode closes connections without an
 * answer. A process that was killed does that until all its sockets are closed. This takes a few
 * ms, or tens of ms on an overloaded host.
 */
const QUICK_LIMIT_MS = 200
const QUICK_PAUSE_MS = 10
/** A health call is overdue if it has taken longer than this. */
const ANSWER_MS_MAX = 200

const REJECTED_PAUSE_MS = 250
const REJECTIONS_REPORTED_EVERY_MS = 600_000
const REJECTS_CALLS = 'the NameNode rejects calls as too busy'

const ANSWERS: Readonly<Record<HealthMonitorState['phase'], readonly HealthInput['kind'][]>> = {
  off: [],
  connecting: ['healthConnected', 'healthConnectFailed'],
  status: ['statusReplied', 'healthCallFailed'],
  health: ['healthReplied', 'healthCallFailed'],
  pausing: [],
  down: [],
}

export class HealthMonitor implements TransitionListener {
  private readonly state: HealthMonitorState = {
    phase: 'off',
    health: 'initializing',
    waiting: 0,
    askedMs: 0,
    connection: 0,
    fresh: true,
    dueMs: Infinity,
    silentSinceMs: 0,
    retryAtOnceUntilMs: -Infinity,
    graceMs: 0,
    webCheck: null,
    reportedFailure: '',
    isFrozen: false,
    isRejecting: false,
    overloaded: null,
  }
  readonly watch: ProgressWatch
  readonly #settings: FailoverSettings
  readonly #context: StepContext
  readonly #process: WatchedProcess
  #begunMs = Infinity
  /** When the last pause between two health checks ended. A stall of the controller delays that. */
  #pauseEndedMs = -Infinity
  #rejectionReportedMs = -Infinity

  constructor(settings: FailoverSettings, context: StepContext, process: WatchedProcess) {
    this.#settings = settings
    this.#context = context
    this.#process = process
    this.watch = new ProgressWatch(settings, context)
  }

  deadline(facts: HangFacts): number {
    return Math.min(this.state.dueMs, this.watch.deadline(this.#target(facts)))
  }

  /** Returns the process that may be killed if it hangs, or null if there is none. */
  #target({ canFailOver }: HangFacts): ProcessIdentity | null {
    const { isFrozen, overloaded } = this.state
    return canFailOver && !isFrozen ? (this.#process.identity ?? overloaded) : null
  }

  get health(): HealthState {
    return this.state.health
  }

  /** True until the NameNode has answered or timed out. Here failed logins time out too. */
  get awaitsFirstVerdict(): boolean {
    const { health, connection, isFrozen } = this.state
    const isInTime = this.#context.now < this.#begunMs + this.#settings.healthTimeoutMs
    return health === 'initializing' && (connection !== 0 || isInTime) && !isFrozen
  }

  get isRejecting(): boolean {
    return this.state.isRejecting
  }

  get isHealthy(): boolean {
    return this.state.health === 'healthy'
  }

  /**
   * How much longer the monitor waits at most for an overdue answer, unless the NameNode writes
   * edits. Null if no answer is overdue.
   */
  leftMsAt(now: number): number | null {
    const { phase, health, isFrozen, silentSinceMs, webCheck } = this.state
    const isOverdue = now - silentSinceMs > 2 * this.#settings.checkIntervalMs
    if (phase === 'off' || health === 'notResponding' || isFrozen || !isOverdue) return null
    const webMs = webCheck?.untilMs ?? (this.watch.standstillMs > 0 ? this.#webLimitAtMs : 0)
    const limitMs = Math.max(this.watch.silenceLimitAtMs(silentSinceMs, true), webMs)
    return Math.max(0, Math.round(limitMs - now))
  }

  begin(): void {
    this.#begunMs = this.#context.now
    this.state.silentSinceMs = this.#context.now
    this.#connect()
  }

  step(input: HealthInput | ProgressInput, facts: HangFacts): HealthNews | undefined {
    const s = this.state
    if (
      input.kind === 'namespaceAnswered' ||
      input.kind === 'processSampled' ||
      input.kind === 'progressSampled'
    ) {
      if (input.kind === 'processSampled') this.#endGap(input.sample?.answeredMs)
      const hang = this.watch.step(input, this.#target(facts), facts.isPaused)
      return hang && this.#onHung(hang)
    }
    if (input.kind === 'webPortChecked') return this.#onWebChecked(input)
    if (input.kind === 'healthConnectionEnded') {
      return input.id === s.connection && s.connection !== 0 ? this.#onEnded(input.how) : undefined
    }
    const isAwaited = input.id === s.waiting && s.waiting !== 0
    if (!isAwaited || !ANSWERS[s.phase].includes(input.kind)) return undefined
    switch (input.kind) {
      case 'healthConnected':
        return this.#onConnected(input.id)
      case 'healthConnectFailed':
        return this.#onConnectFailed(input.how, input.text)
      case 'statusReplied':
        this.#answered()
        this.#heard()
        this.#ask('health')
        if (input.status.state === 'active' && this.#target(facts) !== null)
          this.watch.askNamespace()
        return { kind: 'status', state: input.status.state, askedMs: s.askedMs }
      case 'healthReplied':
        this.#heard()
        this.#pause()
        return this.#enter('healthy', { how: 'replied', text: 'both health calls were answered' })
      case 'healthCallFailed':
        return input.how === 'busy' ? this.#onRejected() : this.#onCallFailed(input.how, input.text)
      default:
        return unreachable(input)
    }
  }

  onTick(facts: HangFacts): HealthNews | undefined {
    const s = this.state
    this.watch.onTick(this.#target(facts))
    if (s.phase === 'off' || this.#context.now < s.dueMs) return undefined
    switch (s.phase) {
      case 'pausing':
        this.#pauseEndedMs = this.#context.now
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

  #connect(): undefined {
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

  #ask(call: 'status' | 'health'): undefined {
    const s = this.state
    s.phase = call
    if (call === 'status') s.askedMs = this.#context.now
    s.waiting = this.#context.nextId()
    s.dueMs = s.isRejecting
      ? this.#timeoutAtMs()
      : this.#context.now + this.#settings.healthTimeoutMs
    this.watch.onAsked('health')
    this.#context.emit({ kind: call === 'status' ? 'getStatus' : 'checkHealth', id: s.waiting })
  }

  #pause(): void {
    this.state.phase = 'pausing'
    this.state.waiting = 0
    this.state.dueMs = beatWithin(this.#context.now, this.#settings.checkIntervalMs)
  }

  #heard(): void {
    if (this.state.webCheck?.gap) this.watch.countAsStandstill(this.state.webCheck.gap)
    this.state.webCheck = null
    this.state.silentSinceMs = this.#context.now
    this.state.graceMs = 0
    this.state.retryAtOnceUntilMs = -Infinity
    this.state.reportedFailure = ''
    this.state.isRejecting = false
    this.watch.onAnswered('health')
  }

  #onConnected(id: number): undefined {
    this.state.connection = id
    this.#ask('status')
  }

  /**
   * Counts a connection as new when the NameNode first answers on it. Until then, the
   * controller keeps the process identity that it recorded on the previous connection.
   */
  #answered(): void {
    if (!this.state.fresh) return
    this.state.fresh = false
    this.#process.onConnectionNew()
  }

  #onConnectFailed(how: ConnectFailure, text: string): HealthNews | undefined {
    this.#reportOnce(how, text)
    if (how === 'refused') return this.#giveUp({ how: 'refused', text })
    if (how === 'login') {
      this.state.silentSinceMs = this.#context.now
      this.state.webCheck = null
      return this.#connectAfter(this.#settings.connectRetryIntervalMs)
    }
    // This failure does not show whether the NameNode is running, so retry until the health
    // timeout.
    if (this.#context.now >= this.#timeoutAtMs() && !this.#checksWeb()) {
      return this.#giveUp({ how: 'silence', text })
    }
    if (how === 'reset' && this.#mayAskAtOnce()) return this.#connectAfter(QUICK_PAUSE_MS)
    return this.#connectAfter(this.#settings.connectRetryIntervalMs)
  }

  #connectAfter(pauseMs: number): undefined {
    const s = this.state
    s.phase = 'connecting'
    s.waiting = 0
    s.dueMs = Math.min(this.#context.now + pauseMs, this.#timeoutAtMs())
  }

  /**
   * True if the monitor should reconnect at once after the NameNode closed a new connection. If a
   * working connection has only just ended, the NameNode's process is probably exiting. The next
   * connection attempt will then be refused, and the controller can check that the process is gone.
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
    // The monitor gets no event when a NameNode that was frozen with SIGSTOP continues. So while
    // the NameNode is frozen, the timeout is looked at again after each check interval.
    if (s.isFrozen) return this.#context.now + this.#settings.checkIntervalMs
    return Math.max(this.watch.silenceLimitAtMs(s.silentSinceMs), s.webCheck?.untilMs ?? -Infinity)
  }

  /** When Hadoop's controller gives up at the latest. It counts from its call, which follows a pause. */
  get #webLimitAtMs(): number {
    const { checkIntervalMs, healthTimeoutMs, threadDumpTimeoutMs: dumpMs } = this.#settings
    const { silentSinceMs } = this.state
    if (dumpMs <= 0) return silentSinceMs + healthTimeoutMs
    return Math.max(silentSinceMs + checkIntervalMs, this.#pauseEndedMs) + healthTimeoutMs + dumpMs
  }

  /** Asks the web port, and returns true, if its silence would give a contender more time. */
  #checksWeb(): boolean {
    const s = this.state
    const untilMs = this.#webLimitAtMs
    if (s.webCheck !== null || s.health !== 'healthy' || this.#context.now >= untilMs) return false
    s.webCheck = { id: this.#context.nextId(), untilMs }
    this.#context.emit({ kind: 'checkWebPort', id: s.webCheck.id })
    return true
  }

  #onWebChecked({ id, isSilent, answeredMs = -Infinity }: WebChecked): HealthNews | undefined {
    const s = this.state
    if (id !== s.webCheck?.id) return undefined
    const gap = { fromMs: answeredMs, toMs: Infinity }
    s.webCheck = isSilent ? { ...s.webCheck, gap } : { id, untilMs: -Infinity }
    return isSilent ? undefined : this.#onSilence()
  }

  /** The JVM may run again long before a handler is free for the health call. */
  #endGap(answeredMs = -Infinity): void {
    const gap = this.state.webCheck?.gap
    if (gap && answeredMs > gap.fromMs) gap.toMs = Math.min(gap.toMs, answeredMs)
  }

  #onEnded(how: 'end' | 'reset' | 'other'): HealthNews | undefined {
    const s = this.state
    // The server closes the connection with a rejection, and a reset can overtake that.
    if (s.isRejecting) return this.#onRejected()
    s.connection = 0
    s.overloaded = null
    if (s.fresh) {
      this.#reportOnce(how, undefined)
      if (how !== 'other' && this.#mayAskAtOnce()) {
        return this.#connectAfter(QUICK_PAUSE_MS)
      }
      // A busy server closes a connection as idle if it has not come to read from it.
      const hasWaited = this.#context.now - s.askedMs > this.#settings.checkIntervalMs
      if (hasWaited && this.awaitsFirstVerdict) return this.#connect()
      const text = `a new connection to the NameNode ended (${how}) before it answered anything`
      return this.#giveUp({ how: 'error', text })
    }
    const silentMs = this.#sinceAnswerMs
    const isOverdue = s.waiting !== 0 && silentMs > this.#settings.checkIntervalMs + ANSWER_MS_MAX
    this.#context.event({ kind: 'healthConnectionEnded', how, ...(isOverdue && { silentMs }) })
    this.#process.onConnectionEnded()
    // The end of the connection is a response from the NameNode's host, so the timeout for missing
    // answers starts again.
    this.#heard()
    s.retryAtOnceUntilMs = Infinity
    return this.#connect()
  }

  #onCallFailed(how: 'unhealthy' | 'error', text: string): HealthNews | undefined {
    this.#answered()
    if (how === 'error') return this.#giveUp({ how: 'error', text })
    this.#heard()
    this.#pause()
    return this.#enter('unhealthy', { how: 'unhealthy', text })
  }

  /** Most rejections end the connection, so all are treated as if they did. */
  #onRejected(): undefined {
    const s = this.state
    const { now } = this.#context
    if (now >= this.#rejectionReportedMs + REJECTIONS_REPORTED_EVERY_MS) {
      this.#rejectionReportedMs = now
      const text = `${REJECTS_CALLS}. The controller waits as for any busy NameNode`
      this.#context.event({ kind: 'decision', text })
    }
    s.isRejecting = true
    s.overloaded = this.#process.identity ?? s.overloaded
    s.connection = 0
    this.#process.onConnectionEnded()
    this.#context.emit({ kind: 'closeHealth' })
    return this.#connectAfter(REJECTED_PAUSE_MS)
  }

  #onSilence(): HealthNews | undefined {
    const s = this.state
    if (this.#context.now < this.#timeoutAtMs() || this.#checksWeb()) {
      if (s.phase === 'connecting' && s.waiting === 0) return this.#connect()
      s.dueMs = this.#timeoutAtMs()
      return undefined
    }
    const silentMs = Math.round(this.#context.now - s.silentSinceMs)
    const what = s.isRejecting ? REJECTS_CALLS : s.phase === 'connecting' ? 'connect' : s.phase
    return this.#giveUp({ how: 'silence', text: `no answer for ${silentMs} ms (${what})` })
  }

  /**
   * Called before every input. If the controller was stalled across the monitor's deadline, the
   * NameNode's answer may be waiting unread in the socket, so that time is not counted as silence.
   */
  allowForStall(): void {
    const s = this.state
    const { now, stalledMs } = this.#context
    const { healthTimeoutMs } = this.#settings
    const isWaiting = s.phase === 'connecting' || s.waiting !== 0
    if (stalledMs === 0 || !isWaiting || now < s.dueMs || s.graceMs >= healthTimeoutMs) return
    const graceMs = Math.min(stalledMs, healthTimeoutMs)
    s.graceMs += graceMs
    s.silentSinceMs += stalledMs
    if (s.waiting !== 0) s.dueMs = now + graceMs
  }

  onTransitionEnded(isAlive: boolean): void {
    const s = this.state
    this.watch.endTransition()
    const isAsking = s.phase === 'status' || s.phase === 'health'
    if (!isAlive || !(isAsking || s.isRejecting)) return
    // The NameNode has finished the state transition. A health call may have been blocked behind
    // that transition, so it gets a full timeout from now.
    this.#heard()
    if (isAsking) s.dueMs = Math.max(s.dueMs, this.#context.now + this.#settings.healthTimeoutMs)
  }

  /**
   * Records whether this controller has frozen the NameNode (SIGSTOP). A frozen NameNode's silence
   * is ignored, but its exit is still noticed. After SIGCONT it gets the full timeout to answer.
   */
  setFrozen(isFrozen: boolean): void {
    const s = this.state
    if (s.isFrozen === isFrozen) return
    s.isFrozen = isFrozen
    s.webCheck = null
    this.watch.forget()
    s.silentSinceMs = this.#context.now
    if (isFrozen || s.waiting === 0) return
    s.dueMs = this.#context.now + this.#settings.healthTimeoutMs
    this.watch.onAsked('health')
  }

  #onHung({ reason, silentMs }: Hang): HealthNews | undefined {
    const seconds = Math.round(silentMs / 1000)
    // `silentMs` counts from the request that got no answer. The hang may be as old as the answer
    // before it.
    this.state.silentSinceMs = Math.min(this.state.silentSinceMs, this.#context.now - silentMs)
    return this.#giveUp({ how: 'hung', text: `${reason}, for ${seconds} s. It was killed` })
  }

  #giveUp(cause: HealthCause): HealthNews | undefined {
    const s = this.state
    this.watch.forget()
    // If the NameNode already counted as not responding, the next connection attempt follows after
    // the connect retry interval.
    const pause =
      s.health === 'notResponding'
        ? this.#settings.connectRetryIntervalMs
        : this.#settings.sleepAfterDisconnectMs
    s.phase = 'down'
    s.webCheck = null
    s.isRejecting = false
    s.overloaded = null
    s.retryAtOnceUntilMs = -Infinity
    s.waiting = 0
    s.connection = 0
    s.dueMs = this.#context.now + pause
    this.#context.emit({ kind: 'closeHealth' })
    return this.#enter('notResponding', cause)
  }

  /** The time since the NameNode's last answer, including stalls of the controller itself. */
  get #sinceAnswerMs(): number {
    return Math.round(this.#context.now - this.state.silentSinceMs + this.state.graceMs)
  }

  #enter(health: Verdict, cause: HealthCause): HealthNews | undefined {
    const s = this.state
    if (s.health === health) return undefined
    const silentMs = this.#sinceAnswerMs
    this.#context.event({
      kind: 'healthChanged',
      from: s.health,
      to: health,
      cause: cause.text,
      ...(cause.how === 'silence' || cause.how === 'hung' ? { silentMs } : {}),
    })
    s.health = health
    if (health === 'notResponding') this.#process.onSilent()
    return { kind: 'changed', health, cause }
  }
}
