/**
 * Admits the requests of a port, so that no number of callers delays the timers and the other
 * sockets of the process, on which a lease depends. Requests may begin for a few milliseconds in
 * each turn of the event loop. The others wait in the order of their arrival.
 *
 * The handler of a request is asynchronous, so `TimeShare` could measure only its beginning. This
 * class counts all the time since the first request of a turn, and gives each waiting request a
 * callback of its own, at whose end the handler's promises have run.
 */
import type { Clock } from './clock.ts'
import { Fifo } from '../values/fifo.ts'

const SHARE_MS = 5
/** A turn has at most this many callbacks, because those after the end of the share are wasted. */
const JOBS_PER_TURN_MAX = 64

type AdmissionClock = Pick<Clock, 'now' | 'afterTurn' | 'idleMs'>

export class Admission {
  readonly #clock: AdmissionClock
  readonly #waiting = new Fifo<() => void>()
  #shareEndsMs = 0
  #idleMs: number | undefined
  /** The number of callbacks that are scheduled. */
  #dueCount = 0

  constructor(clock: AdmissionClock) {
    this.#clock = clock
  }

  /** Returns true if a request may begin at once. Otherwise the caller must use `enqueue`. */
  admits(): boolean {
    if (this.#waiting.length > 0) return false
    if (this.#clock.now() < this.#shareEndsMs) return true
    const idleMs = this.#clock.idleMs?.()
    if (idleMs !== undefined && idleMs === this.#idleMs) return false
    // The process has waited for events since the share began, so this is a new turn.
    this.#beginShare()
    return true
  }

  /** Until this time, a caller that was just admitted may go on. Waiting callers get equal parts. */
  get partEndsMs(): number {
    const partMs = SHARE_MS / (this.#waiting.length + 1)
    return Math.min(this.#shareEndsMs, this.#clock.now() + partMs)
  }

  /** Runs `job` after the jobs that wait already, and never inside this call. */
  enqueue(job: () => void): void {
    this.#waiting.push(job)
    if (this.#dueCount === 0) this.#scheduleTurn()
  }

  #beginShare(): void {
    this.#idleMs = this.#clock.idleMs?.()
    this.#shareEndsMs = this.#clock.now() + SHARE_MS
  }

  #scheduleTurn(): void {
    this.#dueCount = Math.min(this.#waiting.length, JOBS_PER_TURN_MAX)
    for (let at = 0; at < this.#dueCount; at += 1)
      this.#clock.afterTurn(() => this.#onDue(at === 0))
  }

  #onDue(isFirst: boolean): void {
    if (isFirst) this.#beginShare()
    const hasTime = isFirst || this.#clock.now() < this.#shareEndsMs
    const job = hasTime ? this.#waiting.shift() : undefined
    this.#dueCount -= 1
    if (this.#dueCount === 0) this.#scheduleTurn()
    job?.()
  }
}
