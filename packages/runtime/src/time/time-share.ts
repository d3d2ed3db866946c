/**
 * Limits the time that one kind of work takes in each turn of the event loop, so that timers and
 * sockets are served however much of that work there is. Jobs run one after the other, in the order
 * in which they were given, and at once while there is time. A job is never interrupted. Only
 * the jobs of `runShort` may overtake others.
 *
 * The time is elapsed time, so the limit also holds in a process that gets only a part of a core.
 * While new connections wait, several turns count as one: see `node/network/accept-turns.ts`.
 */
import type { Clock } from './clock.ts'
import { Fifo } from '../values/fifo.ts'

const SHARE_MS = 5
/** The part of the time that short jobs may take while other jobs wait. */
const SHORT_JOBS_PART = 0.75
/** The part of the time that short jobs may take in addition, if they would have to wait. */
const OVERTAKING_PART = 0.125

type ShareClock = Pick<Clock, 'now' | 'afterTurn' | 'afterAccepts' | 'shareMs'>

export class TimeShare {
  readonly #clock: ShareClock
  readonly #shareMs: number
  readonly #afterWaitingJobs: (() => void) | undefined
  readonly #waiting = new Fifo<() => void>()
  readonly #waitingShort = new Fifo<() => void>()
  #spentMs = 0
  #overtakingMs = 0
  #jobBeganMs = 0
  #isRunning = false
  #isRenewalDue = false

  /** `afterWaitingJobs` is called in each turn in which jobs have run that had to wait. */
  constructor(clock: ShareClock, afterWaitingJobs?: () => void) {
    this.#clock = clock
    this.#shareMs = clock.shareMs ?? SHARE_MS
    this.#afterWaitingJobs = afterWaitingJobs
  }

  /** Tells the running job that the time is used up. It should leave the rest to a new job. */
  get isSpent(): boolean {
    return this.#spentMs + this.#clock.now() - this.#jobBeganMs >= this.#shareMs
  }

  /** True if no job runs or waits. */
  get isIdle(): boolean {
    return !this.#isRunning && !this.hasWaitingJobs
  }

  /** True if a job waits for its time. */
  get hasWaitingJobs(): boolean {
    return this.#waiting.length > 0 || this.#waitingShort.length > 0
  }

  /** The time at which the running job began, if there is one. It is cheaper than the clock. */
  get jobBeganMs(): number | undefined {
    return this.#isRunning ? this.#jobBeganMs : undefined
  }

  /** Runs the job now, or later if the time is used up or an earlier job has not finished. */
  run(job: () => void): void {
    this.#runOrWait(job, this.#waiting)
  }

  /**
   * Is like `run`, but the job waits in a queue of its own, which goes first in each turn. The first
   * few short jobs of a turn do not wait at all, because a turn is long while connections arrive.
   */
  runShort(job: () => void): void {
    const isFirst = !this.#isRunning && this.#waitingShort.length === 0
    const hasTime = this.#overtakingMs < OVERTAKING_PART * this.#shareMs
    if (this.#waiting.length > 0 && isFirst && hasTime) this.#overtakingMs += this.#measure(job)
    else this.#runOrWait(job, this.#waitingShort)
  }

  #runOrWait(job: () => void, queue: Fifo<() => void>): void {
    if (!this.isIdle || this.#spentMs >= this.#shareMs) {
      queue.push(job)
      return this.#renewAfterTurn()
    }
    this.#measure(job)
    // Under a light load, the time of many turns adds up. That saves a callback in each of them.
    if (this.#spentMs > this.#shareMs / 8) this.#renewAfterTurn()
  }

  /** Runs all waiting jobs regardless of the time. Does nothing if a job calls it. */
  catchUp(): void {
    while (!this.#isRunning && this.hasWaitingJobs) this.#runAny()
  }

  /** Drops the waiting jobs. */
  clear(): void {
    this.#waiting.takeAll()
    this.#waitingShort.takeAll()
  }

  #renewAfterTurn(): void {
    if (this.#isRenewalDue) return
    this.#isRenewalDue = true
    const renew = (): void => this.#renew()
    if (this.#clock.afterAccepts === undefined) this.#clock.afterTurn(renew)
    else this.#clock.afterAccepts(renew)
  }

  #renew(): void {
    this.#isRenewalDue = false
    this.#spentMs = 0
    this.#overtakingMs = 0
    if (!this.hasWaitingJobs) return
    // Each queue runs at least one job, so that neither can starve the other.
    do this.#runNext(this.#waitingShort)
    while (this.#waitingShort.length > 0 && this.#spentMs < SHORT_JOBS_PART * this.#shareMs)
    this.#runNext(this.#waiting)
    while (this.hasWaitingJobs && this.#spentMs < this.#shareMs) this.#runAny()
    this.#afterWaitingJobs?.()
    this.#renewAfterTurn()
  }

  #runAny(): void {
    this.#runNext(this.#waiting.length > 0 ? this.#waiting : this.#waitingShort)
  }

  #runNext(queue: Fifo<() => void>): void {
    const job = queue.shift()
    if (job !== undefined) this.#measure(job)
  }

  /** Runs the job, and returns its duration. */
  #measure(job: () => void): number {
    const spentBeforeMs = this.#spentMs
    this.#isRunning = true
    this.#jobBeganMs = this.#clock.now()
    try {
      job()
    } finally {
      this.#isRunning = false
      this.#spentMs += this.#clock.now() - this.#jobBeganMs
    }
    return this.#spentMs - spentBeforeMs
  }
}
