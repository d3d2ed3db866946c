import type { ProgressSample, ProgressSampled } from '../inputs-and-effects.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'

/*
 * Decides how long the controller waits for a slow transition of its NameNode. Hadoop cannot cancel
 * a transition, so the NameNode completes it even after the controller has given up.
 *
 * The NameNode answers no RPC during a transition, but its web port still works. The txid there
 * advances only at the end of a segment (Hadoop 3.5 `FSImage.loadEdits`). Within a segment, the
 * number of files and the CPU time show that the NameNode is working. The controller gives up:
 *
 * - on an activation with a configured timeout, when that timeout expires;
 * - on an activation with the default timeout, when the NameNode has shown no progress for that
 *   long. CPU time alone counts only up to the busy limit, because it may be garbage collection;
 * - on the step-down of a switchover, when the NameNode has been idle for the busy limit.
 */
export interface WatchedTransition {
  readonly to: 'active' | 'standby'
  readonly sinceMs: number
  sample: (ProgressSample & { readonly atMs: number }) | null
  /** The time at which the txid or the number of files was last seen to change. */
  advancedMs: number
  /** The time at which the NameNode was last seen to load edits or to use the CPU. */
  workedMs: number
  /** The id of the pending request for the NameNode's progress, or 0 if there is none. */
  sampleId: number
  nextSampleMs: number
  /** True if the controller has logged that the transition takes longer than usual. */
  isLogged: boolean
}

/**
 * Describes a running state transition of the NameNode: either to active, or to standby for `baton
 * switchover`.
 */
export interface TransitionProgress {
  readonly to: 'active' | 'standby'
  readonly runningMs: number
  /** How long ago the NameNode last showed progress or CPU use in this state transition. */
  readonly idleMs: number
  /**
   * How much longer the controller will wait for the transition, unless the NameNode shows
   * progress.
   */
  readonly leftMs: number
  /**
   * True if the operator has configured the transition's timeout. Progress then does not extend it.
   */
  readonly isLimitFixed: boolean
  /** `txid` and `fileCount` are null until the NameNode's web port has reported them. */
  readonly txid: number | null
  readonly fileCount: number | null
}

const SAMPLE_EVERY_MS = 2000
/**
 * A NameNode counts as working if it uses this fraction of one CPU. An idle NameNode that only
 * answers the controller's HTTP requests uses far less.
 */
const WORKING_CPU_SHARE = 0.1

export class TransitionWatch {
  private readonly state: { transition: WatchedTransition | null } = { transition: null }
  readonly #settings: FailoverSettings
  readonly #context: StepContext

  constructor(settings: FailoverSettings, context: StepContext) {
    this.#settings = settings
    this.#context = context
  }

  begin(to: WatchedTransition['to']): void {
    const { now } = this.#context
    this.state.transition = {
      to,
      sinceMs: now,
      sample: null,
      advancedMs: now,
      workedMs: now,
      sampleId: 0,
      nextSampleMs: now + SAMPLE_EVERY_MS,
      isLogged: false,
    }
  }

  get isWatching(): boolean {
    return this.state.transition !== null
  }

  progressAt(now: number): TransitionProgress | null {
    const { transition } = this.state
    if (transition === null) return null
    return {
      to: transition.to,
      runningMs: Math.round(now - transition.sinceMs),
      idleMs: Math.round(now - transition.workedMs),
      leftMs: Math.max(0, Math.round(this.limitAtMs - now)),
      isLimitFixed: this.giveUpAtMs === Infinity,
      txid: transition.sample?.txid ?? null,
      fileCount: transition.sample?.fileCount ?? null,
    }
  }

  end(): void {
    this.state.transition = null
  }

  /**
   * The time at which the controller stops waiting for the NameNode's state transition, unless the
   * NameNode shows progress before then. Infinity if no transition is running.
   */
  get limitAtMs(): number {
    const { transition } = this.state
    if (transition === null) return Infinity
    const { sinceMs, advancedMs, workedMs } = transition
    const { newActiveTimeoutMs, busyLimitMs, healthTimeoutMs } = this.#settings
    if (transition.to === 'standby') return workedMs + Math.max(busyLimitMs, healthTimeoutMs)
    if (this.#settings.isNewActiveTimeoutSet) return sinceMs + newActiveTimeoutMs
    const busyUntilMs = Math.min(workedMs + newActiveTimeoutMs, advancedMs + busyLimitMs)
    return Math.max(advancedMs + newActiveTimeoutMs, busyUntilMs)
  }

  /**
   * The time at which the controller gives up on the NameNode's state transition. Infinity if the
   * RPC has its own timeout.
   */
  get giveUpAtMs(): number {
    const hasTimeout =
      this.state.transition?.to === 'active' && this.#settings.isNewActiveTimeoutSet
    return hasTimeout ? Infinity : this.limitAtMs
  }

  get deadline(): number {
    return Math.min(this.state.transition?.nextSampleMs ?? Infinity, this.giveUpAtMs)
  }

  onTick(): void {
    const { transition } = this.state
    if (transition === null || this.#context.now < transition.nextSampleMs) return
    transition.nextSampleMs = Infinity
    transition.sampleId = this.#context.nextId()
    this.#context.emit({ kind: 'sampleProgress', id: transition.sampleId })
  }

  onSampled({ id, sample }: ProgressSampled): void {
    const { transition } = this.state
    if (transition === null || id !== transition.sampleId || id === 0) return
    const { now } = this.#context
    transition.sampleId = 0
    transition.nextSampleMs = now + SAMPLE_EVERY_MS
    this.#logIfSlow(transition)
    if (sample === undefined) return
    const before = transition.sample
    transition.sample = { ...sample, atMs: now }
    if (before === null) return
    const hasAdvanced = sample.txid !== before.txid || sample.fileCount !== before.fileCount
    const isBusy = sample.cpuMs - before.cpuMs >= (now - before.atMs) * WORKING_CPU_SHARE
    if (hasAdvanced) transition.advancedMs = now
    if (hasAdvanced || isBusy) transition.workedMs = now
  }

  #logIfSlow(transition: WatchedTransition): void {
    const { newActiveTimeoutMs, gracefulFenceTimeoutMs } = this.#settings
    const usualMs = transition.to === 'active' ? newActiveTimeoutMs : gracefulFenceTimeoutMs
    if (transition.isLogged || this.#context.now - transition.sinceMs <= usualMs) return
    transition.isLogged = true
    const text =
      `the NameNode needs more than ${usualMs} ms to become ${transition.to}. ` +
      'The controller keeps the lock and waits as long as the NameNode shows activity'
    this.#context.event({ kind: 'decision', text })
  }
}
