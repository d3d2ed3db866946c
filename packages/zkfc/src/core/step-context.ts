import { Effects } from '@baton/runtime'
import type { CoreEvent, Effect, InputCircumstances } from './inputs-and-effects.ts'

/**
 * Holds what the components of the controller's state machine share while they handle one input:
 * the current time, and the list of effects (requests for I/O) that they produce.
 */
export class StepContext {
  now = 0
  /** The wall clock minus the monotonic clock. */
  wallAheadMs = 0
  /** True if this controller has frozen its NameNode with SIGSTOP. */
  isFrozen = false
  /** True if another standby should get the first chance to take a released lock. */
  isOutranked = false
  readonly #effects = new Effects<Effect>()
  #lastId = 0

  /**
   * Starts handling one input, and returns the list that collects its effects. Without `wallMs`,
   * the wall clock is assumed to have advanced like the monotonic clock.
   */
  begin(now: number, { wallMs, isFrozen }: InputCircumstances = {}): readonly Effect[] {
    this.now = now
    if (wallMs !== undefined) this.wallAheadMs = wallMs - now
    this.isFrozen = isFrozen === true
    return this.#effects.begin()
  }

  /** The wall clock, for times that operators read or set. */
  get wallMs(): number {
    return this.now + this.wallAheadMs
  }

  /** Returns an id that is unique within this process. */
  nextId(): number {
    return (this.#lastId += 1)
  }

  emit(effect: Effect): void {
    this.#effects.emit(effect)
  }

  event(event: CoreEvent): void {
    this.emit({ kind: 'event', event })
  }
}
