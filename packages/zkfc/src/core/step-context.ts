import { Effects } from '@baton/runtime'
import type { CoreEvent, Effect, InputCircumstances } from './inputs-and-effects.ts'

/** An input that comes more than this long after a deadline shows a stall of this process. */
const LATE_MS_MAX = 200
/** The successor's margin allows for a suspension of this length (`LEASE_MARGIN_MS`). */
const WALL_JUMP_MS_MAX = 1000

/**
 * Holds what the components of the controller's state machine share while they handle one input:
 * the current time, and the list of effects (requests for I/O) that they produce.
 *
 * It is also the one place that notices that the controller itself did not run. Anything may have
 * happened in that time, and an answer that is read afterwards may be as old as the gap.
 */
export class StepContext {
  now = 0
  /** The wall clock minus the monotonic clock. */
  wallAheadMs = 0
  /** How long the controller was stalled just before this input, at least. Normally 0. */
  stalledMs = 0
  /**
   * How long the host may have been suspended just before this input, beyond `WALL_JUMP_MS_MAX`.
   * Only the wall clock shows a suspension, so a step of that clock looks the same.
   */
  suspendedMs = 0
  /** True if another standby should get the first chance to take a released lock. */
  isOutranked = false
  readonly #effects = new Effects<Effect>()
  private lastId = 0
  /** The end of the last stall or suspension. Undefined before the first input. */
  private resumedMs: number | undefined

  /**
   * Starts handling one input, and returns the list that collects its effects. `dueMs` is the
   * earliest deadline of the core. Without `wallMs`, the wall clock is assumed to have advanced
   * like the monotonic clock.
   */
  begin(now: number, input: InputCircumstances = {}, dueMs = Infinity): readonly Effect[] {
    const lateMs = now - Math.max(dueMs, this.now)
    const aheadMs = input.wallMs === undefined ? this.wallAheadMs : input.wallMs - now
    const hasRun = this.resumedMs !== undefined
    this.stalledMs = hasRun && lateMs > LATE_MS_MAX ? lateMs : 0
    this.suspendedMs = hasRun ? Math.max(0, aheadMs - this.wallAheadMs - WALL_JUMP_MS_MAX) : 0
    this.resumedMs = this.stalledMs + this.suspendedMs > 0 ? now : (this.resumedMs ?? -Infinity)
    this.now = now
    this.wallAheadMs = aheadMs
    return this.#effects.begin()
  }

  /** True if the controller has run without a stall or suspension since it sent a request. */
  isCurrent(askedMs: number): boolean {
    return askedMs > (this.resumedMs ?? -Infinity)
  }

  /** The wall clock, for times that operators read or set. */
  get wallMs(): number {
    return this.now + this.wallAheadMs
  }

  /** Returns an id that is unique within this process. */
  nextId(): number {
    return (this.lastId += 1)
  }

  emit(effect: Effect): void {
    this.#effects.emit(effect)
  }

  event(event: CoreEvent): void {
    this.emit({ kind: 'event', event })
  }
}
