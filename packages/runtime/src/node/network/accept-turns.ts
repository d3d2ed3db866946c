/**
 * Gives new connections their part of the time. Node accepts one connection of a port in each turn
 * of the event loop. If every turn also had 5 ms of requests, a busy server could admit only 200
 * clients a second on any machine, and the sessions of returning clients would expire.
 *
 * So work that can wait skips the turns in which connections arrive, and those turns become short.
 * It skips them only for a limited time, so that a flood of connections starves nobody.
 */
import type { Clock } from '../../time/clock.ts'

/** Under a flood, each `TimeShare` still gets a tenth of the time. */
const ACCEPTING_MS_MAX = 45

export class AcceptTurns {
  readonly #clock: Pick<Clock, 'now' | 'afterTurn'>
  #acceptedCount = 0
  /** The value of `#acceptedCount` when waiting work last ran. */
  #countAtLastWork = 0

  constructor(clock: Pick<Clock, 'now' | 'afterTurn'>) {
    this.#clock = clock
  }

  /** Must be called for each step of admission after which another one may be waiting. */
  onAccepted(): void {
    this.#acceptedCount++
  }

  /** Implements `Clock.afterAccepts`. */
  after(run: () => void): void {
    let seenCount = this.#countAtLastWork
    let untilMs: number | undefined
    const onTurnEnd = (): void => {
      if (this.#acceptedCount !== seenCount) {
        seenCount = this.#acceptedCount
        const nowMs = this.#clock.now()
        untilMs ??= nowMs + ACCEPTING_MS_MAX
        if (nowMs < untilMs) return this.#clock.afterTurn(onTurnEnd)
      }
      this.#countAtLastWork = seenCount
      run()
    }
    this.#clock.afterTurn(onTurnEnd)
  }
}
