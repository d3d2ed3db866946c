import { sentAdvice, type ProgressSample } from '@baton/hadoop'
import { beatWithin, minOf } from '@baton/runtime'
import type { EventDetails } from '../events.ts'
import { GAP_MAX_MS, isComputing, isStuck, judgeSilence } from './hang-verdict.ts'
import type { NameNodeSample } from './hang-verdict.ts'
import type { ProcessIdentity, ProgressInput } from '../inputs-and-effects.ts'
import { reasonToKillSilent } from '../kill-decision.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'
import { NO_STANDSTILL, updateStandstill } from './standstill.ts'
import type { AnswerGap, Standstill } from './standstill.ts'

/*
 * Decides how long the controller waits for its NameNode. A NameNode *advances* if its txid or its
 * number of files changes, and it *works* if it advances or keeps the CPU or a disk busy. Work alone
 * may be garbage collection, so it earns less patience.
 *
 * | the controller waits for      | it gives up                                                    |
 * | a health call                 | after the health timeout. While the NameNode works, the wait   |
 * |                               | goes on, until its recent silences add up to two timeouts.     |
 * |                               | While it advances, the wait goes on up to the busy limit       |
 * | a transition with a timeout   | when that timeout expires                                      |
 * | an activation without one     | when the NameNode has not worked for the default timeout, or   |
 * |                               | has not advanced for the busy limit                            |
 * | the step-down of a switchover | when the NameNode has not worked for the busy limit            |
 *
 * Hadoop cannot cancel a transition, so the NameNode completes it even after the controller has
 * given up. Meanwhile it answers no RPC, and is sampled through its web port. The txid there
 * advances only at the end of a segment (Hadoop 3.5 `FSImage.loadEdits`). An activation also works
 * while it waits for a KDC: by default, Java asks a silent KDC for 90 s, and then succeeds at the
 * next one. Only a thread dump shows that wait.
 *
 * The process of an active NameNode is sampled too, and is killed once it is proven to hang
 * (`hang-verdict.ts`), because a process that is gone needs no fencing. Three things can be
 * outstanding:
 *
 * - `health`: a call from the health monitor.
 * - `namespace`: a request that needs the namespace lock. A deadlock on that lock does not affect
 *   the health calls while a handler thread is free, and never affects them if they have their own
 *   port (`dfs.namenode.lifeline.rpc-address`).
 * - `disk`: a thread's wait for a disk. Edits are written by a separate thread, so the NameNode
 *   still answers when its disk is dead.
 *
 * Only the process that was recorded while it reported active is killed, and only if another
 * NameNode is ready to take over: a stopped process may still continue. It is not killed during a
 * pause, or while this controller has frozen it. Deadlocks are reported by the JVM through the
 * attach protocol that `jstack` uses, because `/stacks` does not name the holder of the namespace
 * lock. A NameNode that somebody else holds gets `heldLimitMs` from the start of that hold.
 */
const OUTSTANDING = ['health', 'namespace', 'disk'] as const
type Outstanding = (typeof OUTSTANDING)[number]
type Silence = EventDetails['silenceJudged']

interface ProgressWatchState {
  /** The time since which each kind of request or disk wait has been pending, or Infinity. */
  outstanding: Record<Outstanding, number>
  /** The id of the pending request that tests the namespace lock, or 0. */
  namespaceId: number
  /** The recent samples of the process, the oldest first. */
  samples: NameNodeSample[]
  /** The id of the pending request for a sample of the process, or 0. */
  sampleId: number
  sampleDueMs: number
  lastThoroughMs: number
  /** When thread dumps were requested during the pending request that tests the namespace lock. */
  dumpsMs: number[]
  /** True if the NameNode is held, and will be killed if that lasts for `heldLimitMs`. */
  isKillPending: boolean
  /** The latest verdict on what is outstanding, once that has been reported in an event. */
  reported: Silence | null
  standstill: Standstill
  /** The longest standstill during the health call that has just been answered. */
  endedStandstillMs: number
  transition: Transition | null
  /** The times at which the NameNode was last seen to work, and to advance. */
  workedMs: number
  advancedMs: number
  /** The recent periods in which the NameNode neither answered a health call nor advanced. */
  silences: { readonly endMs: number; readonly durationMs: number }[]
}

interface Transition {
  readonly to: 'active' | 'standby'
  readonly sinceMs: number
  /** The timeout of the RPC, or 0 if it has none. */
  readonly timeoutMs: number
  /** The last request to the web port. `id` is 0 once it is answered. */
  request: { readonly id: number; readonly endMs: number }
  sample: (ProgressSample & { readonly atMs: number }) | null
  /** When the last thread dump was requested. */
  dumpedMs: number
}

/** Describes a running transition to active, or to standby for `baton switchover`. */
export interface TransitionProgress {
  readonly to: 'active' | 'standby'
  readonly runningMs: number
  /** How long ago the NameNode last showed progress or CPU use in this state transition. */
  readonly idleMs: number
  /** How much longer the controller will wait, unless the NameNode shows progress. */
  readonly leftMs: number
  /** True if the operator has configured a timeout. Progress then does not extend it. */
  readonly isLimitFixed: boolean
  /** `txid` and `fileCount` are null until the NameNode's web port has reported them. */
  readonly txid: number | null
  readonly fileCount: number | null
}

/** A NameNode that has hung for `silentMs` and was killed. `reason` describes the hang. */
export interface Hang {
  readonly reason: string
  readonly silentMs: number
}

const ROUTINE_INTERVAL_MS = 2000
/** The interval between samples of the process while something is outstanding. */
const SAMPLE_INTERVAL_MS = 1000
/** How long a request must be unanswered before the progress and a successor are checked. */
const THOROUGH_AFTER_MS = 2000
const THOROUGH_INTERVAL_MS = 4000
/** A proof of a deadlock needs two thread dumps. If the JVM gives none, later attempts are rare. */
const QUICK_DUMPS_MAX = 3
/** How many samples of the process are kept. They cover the default busy limit. */
const SAMPLES_MAX = 300
/** A shorter silence is an ordinary slow answer, and is not added to the others. */
const SILENCE_MIN_MS = 5000
const SILENCES_KEPT_MS = 600_000
/**
 * A NameNode in a transition works if it uses this fraction of one CPU. An idle NameNode that only
 * answers the controller's HTTP requests uses far less.
 */
const WORKING_CPU_SHARE = 0.1

const WAITS_FOR_KDC =
  'the NameNode waits for a KDC that does not answer, so the controller goes on waiting for it to ' +
  `become active. ${sentAdvice('silentKdc')}`

const nothingOutstanding = () => ({
  outstanding: { health: Infinity, namespace: Infinity, disk: Infinity },
  namespaceId: 0,
  samples: [],
  sampleId: 0,
  sampleDueMs: -Infinity,
  lastThoroughMs: -Infinity,
  dumpsMs: [],
  isKillPending: false,
  reported: null,
  standstill: NO_STANDSTILL,
  endedStandstillMs: 0,
})

export class ProgressWatch {
  private readonly state: ProgressWatchState = {
    ...nothingOutstanding(),
    transition: null,
    workedMs: -Infinity,
    advancedMs: -Infinity,
    silences: [],
  }
  readonly #settings: FailoverSettings
  readonly #context: StepContext

  constructor(settings: FailoverSettings, context: StepContext) {
    this.#settings = settings
    this.#context = context
  }

  /** `target` is the process that may be killed if it hangs, or null if there is none. */
  deadline(target: ProcessIdentity | null): number {
    return Math.min(this.#processDueMs(target), this.#webDueMs, this.transitionGiveUpAtMs)
  }

  onTick(target: ProcessIdentity | null): void {
    const { transition } = this.state
    const { now } = this.#context
    if (transition !== null && now >= this.#webDueMs) {
      transition.request = { ...transition.request, id: this.#context.nextId() }
      const withThreads = this.#needsThreads(transition)
      if (withThreads) transition.dumpedMs = now
      this.#context.emit({
        kind: 'sampleProgress',
        id: transition.request.id,
        ...(withThreads && { withThreads }),
      })
    }
    if (target !== null && now >= this.#processDueMs(target)) this.#sampleProcess(target)
  }

  step(input: ProgressInput, target: ProcessIdentity | null, isPaused: boolean): Hang | undefined {
    const s = this.state
    if (input.id === 0) return undefined
    if (input.kind === 'namespaceAnswered' && input.id === s.namespaceId) {
      this.onAnswered('namespace')
    } else if (input.kind === 'progressSampled' && input.id === s.transition?.request.id) {
      this.#onWebSampled(s.transition, input.sample)
    } else if (input.kind === 'processSampled' && input.id === s.sampleId) {
      s.sampleId = 0
      if (input.sample !== undefined) this.#onSeen(this.#withoutHarmlessWaits(input.sample))
      if (this.#sinceMs !== Infinity) return this.#judge(target, isPaused)
    }
    return undefined
  }

  // How long to wait

  /**
   * The time at which a NameNode that has answered no health call since `sinceMs` counts as not
   * responding. That is never earlier than with Hadoop. If `isWorkAssumed`, a NameNode that has
   * worked in this silence is assumed to go on working.
   */
  silenceLimitAtMs(sinceMs: number, isWorkAssumed = false): number {
    const { workedMs, advancedMs, silences, isKillPending } = this.state
    const { healthTimeoutMs, busyLimitMs, checkIntervalMs } = this.#settings
    const earlierMs = silences
      .filter(({ endMs }) => endMs > sinceMs - SILENCES_KEPT_MS)
      .reduce((sum, { durationMs }) => sum + durationMs, 0)
    const patienceMs = Math.max(healthTimeoutMs, 2 * healthTimeoutMs - earlierMs)
    const busyUntilMs = Math.min(
      isWorkAssumed && workedMs > sinceMs ? Infinity : workedMs + healthTimeoutMs,
      Math.max(sinceMs, advancedMs) + patienceMs,
      sinceMs + busyLimitMs,
    )
    // The kill of a held NameNode is due at the timeout too, but needs a last sample. It saves fencing.
    const lastSampleMs = isKillPending ? checkIntervalMs + GAP_MAX_MS : 0
    return Math.max(
      sinceMs + healthTimeoutMs + lastSampleMs,
      busyUntilMs,
      this.#transitionLimitAtMs,
    )
  }

  /** The time at which to give up on a transition. Infinity if its RPC has a timeout. */
  get transitionGiveUpAtMs(): number {
    return this.state.transition?.timeoutMs === 0 ? this.#transitionLimitAtMs : Infinity
  }

  get #transitionLimitAtMs(): number {
    const { transition, advancedMs, workedMs } = this.state
    const { newActiveTimeoutMs, busyLimitMs, healthTimeoutMs } = this.#settings
    if (transition === null) return -Infinity
    if (transition.timeoutMs > 0) return transition.sinceMs + transition.timeoutMs
    if (transition.to === 'standby') return workedMs + Math.max(busyLimitMs, healthTimeoutMs)
    const busyUntilMs = Math.min(workedMs + newActiveTimeoutMs, advancedMs + busyLimitMs)
    return Math.max(advancedMs + newActiveTimeoutMs, busyUntilMs)
  }

  /** Remembers the silence that an answer or an edit has just ended. */
  #endSilence(): void {
    const s = this.state
    const { now: endMs } = this.#context
    const durationMs = endMs - Math.max(s.outstanding.health, s.advancedMs)
    if (durationMs < SILENCE_MIN_MS || s.transition !== null) return
    const recent = s.silences.filter(silence => silence.endMs > endMs - SILENCES_KEPT_MS)
    s.silences = [...recent, { endMs, durationMs }]
  }

  /** How long the NameNode's JVM has been standing still, or 0. */
  get standstillMs(): number {
    return this.state.standstill.currentMs
  }

  /** True if the JVM has been standing still for longer than the health timeout. */
  get isStandstillLong(): boolean {
    return this.standstillMs > this.#settings.healthTimeoutMs
  }

  /** Counts a gap as a standstill, as far as a health call was pending. That needs no samples. */
  countAsStandstill({ fromMs, toMs }: AnswerGap): void {
    const s = this.state
    const durationMs = Math.min(toMs, this.#context.now) - Math.max(fromMs, s.outstanding.health)
    s.endedStandstillMs = Math.max(s.endedStandstillMs, durationMs)
  }

  /** Returns, once, how long the JVM stood still before its latest answer. */
  takeEndedStandstillMs(): number {
    const { endedStandstillMs } = this.state
    this.state.endedStandstillMs = 0
    return endedStandstillMs
  }

  // Transitions

  beginTransition(to: Transition['to'], timeoutMs: number): void {
    const s = this.state
    const { now } = this.#context
    s.transition = {
      to,
      sinceMs: now,
      timeoutMs,
      request: { id: 0, endMs: now },
      sample: null,
      dumpedMs: -Infinity,
    }
    s.workedMs = s.advancedMs = now
  }

  /** The time in a transition is no silence, and its work earns no patience afterwards. */
  endTransition(): void {
    this.state.transition = null
    this.state.workedMs = -Infinity
    this.state.advancedMs = this.#context.now
  }

  /** The running transition, unless it is an ordinary step-down, which has a short timeout. */
  get #longTransition(): Transition | null {
    const { transition } = this.state
    return transition?.to === 'standby' && transition.timeoutMs > 0 ? null : transition
  }

  get #webDueMs(): number {
    const request = this.#longTransition?.request
    return request?.id === 0 ? request.endMs + ROUTINE_INTERVAL_MS : Infinity
  }

  /** A dump halts all threads, so one is taken only after a third of the patience is used up. */
  #needsThreads({ to, timeoutMs, dumpedMs }: Transition): boolean {
    const idleMs = this.#context.now - Math.max(this.state.workedMs, dumpedMs)
    const { newActiveTimeoutMs, busyLimitMs } = this.#settings
    const mayWaitLonger = to === 'active' && timeoutMs === 0 && busyLimitMs > newActiveTimeoutMs
    return mayWaitLonger && idleMs >= newActiveTimeoutMs / 3
  }

  transitionAt(now: number): TransitionProgress | null {
    const transition = this.#longTransition
    if (transition === null) return null
    return {
      to: transition.to,
      runningMs: Math.round(now - transition.sinceMs),
      idleMs: Math.round(now - this.state.workedMs),
      leftMs: Math.max(0, Math.round(this.#transitionLimitAtMs - now)),
      isLimitFixed: transition.timeoutMs > 0,
      txid: transition.sample?.txid ?? null,
      fileCount: transition.sample?.fileCount ?? null,
    }
  }

  #onWebSampled(transition: Transition, sample: ProgressSample | undefined): void {
    const { now } = this.#context
    const { to, sinceMs, request, sample: before } = transition
    const { newActiveTimeoutMs, gracefulFenceTimeoutMs } = this.#settings
    const usualMs = to === 'active' ? newActiveTimeoutMs : gracefulFenceTimeoutMs
    if (request.endMs - sinceMs <= usualMs && now - sinceMs > usualMs) {
      const text =
        `the NameNode needs more than ${usualMs} ms to become ${to}. ` +
        'The controller keeps the lock and waits as long as the NameNode shows activity'
      this.#context.event({ kind: 'decision', text })
    }
    transition.request = { id: 0, endMs: now }
    if (sample !== undefined) transition.sample = { ...sample, atMs: now }
    if (sample?.waitsForKdc === true) {
      this.state.workedMs = now
      this.#context.event({ kind: 'decision', text: WAITS_FOR_KDC })
    }
    if (sample === undefined || before === null) return
    const hasAdvanced = sample.txid !== before.txid || sample.fileCount !== before.fileCount
    // A thread dump uses the CPU too.
    const isDumped = (sample.waitsForKdc ?? before.waitsForKdc) !== undefined
    const isBusy =
      !isDumped && sample.cpuMs - before.cpuMs >= (now - before.atMs) * WORKING_CPU_SHARE
    if (hasAdvanced) this.state.advancedMs = now
    if (hasAdvanced || isBusy) this.state.workedMs = now
  }

  // Outstanding requests, and the samples of the process

  get #sinceMs(): number {
    return minOf(Object.values(this.state.outstanding))
  }

  /** The verdict on what is outstanding, or null if that has not lasted for the hung limit. */
  silenceAt(now: number): Silence | null {
    const { reported } = this.state
    return reported && { ...reported, silentMs: Math.round(now - this.#sinceMs) }
  }

  /** Records when a request or a disk wait began, unless one of its kind is pending already. */
  onAsked(what: Outstanding): void {
    const s = this.state
    s.outstanding[what] = Math.min(s.outstanding[what], this.#context.now)
    s.sampleDueMs = Math.min(s.sampleDueMs, this.#context.now + SAMPLE_INTERVAL_MS)
  }

  onAnswered(what: Outstanding): void {
    const s = this.state
    const sinceMs = this.#sinceMs
    if (what === 'health') {
      this.#endSilence()
      s.endedStandstillMs = Math.max(s.endedStandstillMs, s.standstill.longestMs)
      s.standstill = NO_STANDSTILL
    }
    if (what === 'namespace') Object.assign(s, { namespaceId: 0, dumpsMs: [] })
    s.outstanding[what] = Infinity
    // The sample that the request has brought forward joins the next health check.
    if (this.#sinceMs === Infinity && sinceMs < Infinity)
      s.sampleDueMs = Math.min(s.sampleDueMs, beatWithin(this.#context.now, SAMPLE_INTERVAL_MS))
    if (s.reported === null || this.#sinceMs === sinceMs) return
    s.reported = null
    s.isKillPending = false
    this.#context.event({ kind: 'silenceEnded', silentMs: Math.round(this.#context.now - sinceMs) })
  }

  /** Forgets all pending requests, disk waits and samples of the process. */
  forget(): void {
    Object.assign(this.state, nothingOutstanding())
  }

  /** Sends the active NameNode a request that needs the namespace lock, unless one is pending. */
  askNamespace(): void {
    const s = this.state
    if (s.namespaceId !== 0) return
    s.namespaceId = this.#context.nextId()
    this.onAsked('namespace')
    this.#context.emit({ kind: 'askNamespace', id: s.namespaceId })
  }

  #processDueMs(target: ProcessIdentity | null): number {
    return target !== null ? this.state.sampleDueMs : Infinity
  }

  #sampleProcess(identity: ProcessIdentity): void {
    const s = this.state
    const { now } = this.#context
    const sinceMs = this.#sinceMs
    const verdictMs = sinceMs + this.#settings.hungLimitMs
    s.sampleDueMs = now + (sinceMs === Infinity ? ROUTINE_INTERVAL_MS : SAMPLE_INTERVAL_MS)
    if (verdictMs > now) s.sampleDueMs = Math.min(s.sampleDueMs, verdictMs)
    if (s.sampleId !== 0) return
    // A long standstill may end at any moment, and the step-down then needs a recent check.
    const intervalMs = this.isStandstillLong ? 0 : THOROUGH_INTERVAL_MS
    const isThorough = now - sinceMs >= THOROUGH_AFTER_MS && now - s.lastThoroughMs >= intervalMs
    if (isThorough) s.lastThoroughMs = now
    s.sampleId = this.#context.nextId()
    const withTxid = now - sinceMs >= THOROUGH_AFTER_MS
    const withThreads = this.#needsDump
    if (withThreads) s.dumpsMs = [...s.dumpsMs, now].slice(-QUICK_DUMPS_MAX)
    // A health call can be stuck while the NameNode serves its clients.
    if (withTxid) this.askNamespace()
    const id = s.sampleId
    this.#context.emit({
      kind: 'sampleProcess',
      id,
      identity,
      isThorough,
      withThreads,
      withHandlers: this.#isRequestLate,
      withTxid,
    })
  }

  /**
   * A dump halts all threads, so only a NameNode that is stuck is asked for one. The two dumps of a
   * proof are taken as late as the limit allows, and the second only if the first shows a deadlock.
   * A NameNode that computes is left alone until Hadoop's controller would take a dump too.
   */
  get #needsDump(): boolean {
    const { outstanding, dumpsMs } = this.state
    const { hungLimitMs, healthTimeoutMs, killsHung } = this.#settings
    const samples = this.#samplesOfSilence
    const dueMs = Math.max(
      this.#sinceMs + (isComputing(samples) ? healthTimeoutMs : (hungLimitMs * 2) / 3),
      (dumpsMs.at(-1) ?? outstanding.namespace) +
        (dumpsMs.length < QUICK_DUMPS_MAX ? hungLimitMs / 4 : healthTimeoutMs),
    )
    if (!killsHung || this.#context.now < dueMs) return false
    if (samples.at(-1)?.isStopped === true || outstanding.disk < Infinity) return false
    const dumps = samples.flatMap(({ deadlock }) => (deadlock ? [deadlock] : []))
    return dumps.length < 2 && dumps[0]?.length !== 0 && isStuck(samples)
  }

  get #isRequestLate(): boolean {
    const { health, namespace } = this.state.outstanding
    return this.#context.now - Math.min(health, namespace) >= SAMPLE_INTERVAL_MS
  }

  /** The routine sample that goes with a request cannot show yet what that request waits for. */
  get #samplesOfSilence(): readonly NameNodeSample[] {
    const sinceMs = this.#sinceMs
    return this.state.samples.filter(
      ({ atMs, diskWaits }) =>
        atMs >= sinceMs + (diskWaits.length > 0 ? 0 : SAMPLE_INTERVAL_MS / 2),
    )
  }

  /**
   * Removes harmless disk waits from a sample of the NameNode's process. One RPC can wait for an
   * unrelated disk while all other RPCs are served. For example, `refreshNodes` reads a hosts file.
   * Such a wait counts as a sign of a hang only while the controller's own requests are stuck too.
   */
  #withoutHarmlessWaits(sample: Omit<NameNodeSample, 'atMs'>): NameNodeSample {
    const { now: atMs } = this.#context
    if (this.#isRequestLate) return { ...sample, atMs }
    const diskWaits = sample.diskWaits.filter(
      wait => sample.requestDiskWaits?.includes(wait) !== true,
    )
    return { ...sample, atMs, diskWaits }
  }

  #onSeen(sample: NameNodeSample): void {
    const s = this.state
    const before = s.samples.at(-1)?.diskWaits ?? []
    const samples = this.#samplesOfSilence
    const lastTxid = samples.findLast(({ txid }) => txid !== undefined)?.txid
    // The dumps are not repeated, so they must last until another NameNode is ready.
    const dumps = samples.slice(0, 1 - SAMPLES_MAX).filter(({ deadlock }) => deadlock !== undefined)
    // Only the samples of the current silence are needed, and the newest one.
    s.samples = [...dumps, ...samples.slice(1 - SAMPLES_MAX), sample]
    s.standstill = updateStandstill(s.standstill, sample, s.outstanding.health)
    if ((sample.txid ?? 0) > (lastTxid ?? Infinity)) {
      this.#endSilence()
      s.advancedMs = sample.atMs
    }
    // If this sample has none of the disk waits from the previous sample, the disk has responded.
    if (!sample.diskWaits.some(wait => before.includes(wait))) this.onAnswered('disk')
    if (sample.diskWaits.length > 0) this.onAsked('disk')
  }

  #judge(identity: ProcessIdentity | null, isPaused: boolean): Hang | undefined {
    const s = this.state
    const { now: nowMs } = this.#context
    const sinceMs = this.#sinceMs
    const samples = this.#samplesOfSilence
    const verdict = judgeSilence(samples, { nowMs, sinceMs, limitMs: this.#settings.hungLimitMs })
    if (verdict.kind === 'busy') s.workedMs = nowMs
    if (identity === null || nowMs - sinceMs < this.#settings.hungLimitMs) return undefined
    const successorSample = samples.findLast(sample => sample.hasSuccessor !== undefined)
    const { killsHung } = this.#settings
    const hasSuccessor = successorSample?.hasSuccessor === true
    const isHung = verdict.kind === 'hung'
    const heldSinceMs = (isHung ? verdict.heldSinceMs : undefined) ?? -Infinity
    const heldLeftMs = Math.ceil(heldSinceMs + this.#settings.heldLimitMs - nowMs)
    const isProven = isHung && heldLeftMs <= 0
    s.isKillPending = killsHung && heldSinceMs > -Infinity && hasSuccessor && !isPaused
    if (heldLeftMs > 0) s.sampleDueMs = Math.min(s.sampleDueMs, nowMs + heldLeftMs)
    if (killsHung && isProven && hasSuccessor && successorSample.atMs < nowMs) {
      // A hung NameNode is killed only if a standby is ready to take over at that moment. The last
      // check of the standby is some seconds old. So take another sample now, which includes a new
      // check of the standby.
      s.lastThoroughMs = -Infinity
      s.sampleDueMs = nowMs
      return undefined
    }
    const reason = reasonToKillSilent({ verdict, heldLeftMs, hasSuccessor, isPaused, killsHung })
    const silence: Silence = {
      verdict: verdict.kind === 'hung' ? verdict.how : verdict.kind,
      isEnded: reason !== undefined,
      of: OUTSTANDING.find(what => s.outstanding[what] === sinceMs) ?? 'health',
      silentMs: Math.round(nowMs - sinceMs),
      pid: identity.pid,
      cpuMs: (samples.at(-1)?.cpuMs ?? 0) - (samples[0]?.cpuMs ?? 0),
      threads: samples.findLast(({ deadlock }) => deadlock !== undefined)?.deadlock ?? [],
      ...(heldLeftMs > 0 && { heldLeftMs }),
      ...(!killsHung && { isKillOff: true }),
    }
    const isNewHold = heldLeftMs > 0 && s.reported?.heldLeftMs === undefined
    if (silence.isEnded || isNewHold || s.reported === null) {
      this.#context.event({ kind: 'silenceJudged', ...silence })
    }
    s.reported = silence
    if (reason === undefined) return undefined
    this.#context.emit({ kind: 'killProcess', identity })
    this.forget()
    return { reason, silentMs: nowMs - sinceMs }
  }
}
