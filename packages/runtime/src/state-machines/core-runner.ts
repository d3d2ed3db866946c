/**
 * Runs a `Core`, which is a state machine that does no I/O itself. For each input, the state
 * machine returns effects, which describe I/O such as sending a message. The runner carries out
 * these effects in order, and sets a timer for the state machine's next deadline. An effect may
 * cause a new input synchronously, for example when a reply unblocks a client's next request. The
 * effects of that input are queued behind the current ones.
 */
import type { Cancel, Clock } from '../time/clock.ts'
import type { Core } from './core.ts'

export interface CoreRunnerOptions<Input, Effect> {
  readonly core: Core<Input, Effect>
  readonly clock: Pick<Clock, 'now' | 'after'>
  readonly carryOut: (effect: Effect) => void
  /**
   * Called when the state machine's deadline (`wakeAt`) is reached. The callback should pass an
   * input to the state machine that tells it that its timer has fired.
   */
  readonly wake: () => void
}

export class CoreRunner<Input, Effect> {
  readonly #options: CoreRunnerOptions<Input, Effect>
  #later: Effect[] = []
  #running = false
  #closed = false
  #timerAt = Number.POSITIVE_INFINITY
  #cancelTimer: Cancel = () => {}

  constructor(options: CoreRunnerOptions<Input, Effect>) {
    this.#options = options
  }

  get isClosed(): boolean {
    return this.#closed
  }

  step(input: Input): void {
    if (this.#closed) return
    const { core, clock } = this.#options
    const effects = core.step(input, clock.now())
    if (this.#running) {
      for (const effect of effects) this.#later.push(effect)
      return
    }
    this.#running = true
    try {
      this.#carryOutAll(effects)
      for (let later = this.#later; later.length > 0; later = this.#later) {
        this.#later = []
        this.#carryOutAll(later)
      }
    } finally {
      this.#running = false
    }
    this.arm()
  }

  /**
   * Stops the state machine. Later inputs are ignored, and actions (effects) that it has requested
   * but that have not been carried out yet are dropped.
   */
  close(): void {
    this.#closed = true
    this.#cancelTimer()
  }

  /**
   * Sets the timer for the state machine's next deadline; `step` calls this automatically. If a
   * timer is already set for an earlier time, it is kept and rechecks the deadline when it fires.
   * That is cheaper than resetting the timer for every request.
   */
  arm(): void {
    const { core, clock } = this.#options
    const { wakeAt } = core
    if (this.#closed || (wakeAt >= this.#timerAt && wakeAt !== Number.POSITIVE_INFINITY)) return
    this.#cancelTimer()
    this.#timerAt = wakeAt
    if (wakeAt === Number.POSITIVE_INFINITY) return
    this.#cancelTimer = clock.after(Math.max(0, wakeAt - clock.now()), () => this.#onTimer())
  }

  #onTimer(): void {
    this.#timerAt = Number.POSITIVE_INFINITY
    const { core, clock, wake } = this.#options
    if (core.wakeAt <= clock.now()) wake()
    this.arm()
  }

  #carryOutAll(effects: readonly Effect[]): void {
    for (const effect of effects) {
      if (this.#closed) return
      this.#options.carryOut(effect)
    }
  }
}
