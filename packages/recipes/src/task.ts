import { AbortError, ZooKeeperError } from '@baton/client'
import type { ZooKeeper } from '@baton/client'
import { orAbort } from './call-options.ts'
import { mayPass, RETRY_MS } from './keep-trying.ts'
import { pause } from './pause.ts'
import { Errors, report, reportNotStarted, wasClosed } from './report.ts'
import type { Listeners } from './report.ts'

const START_WITHIN_MS = 1_000

type Work = (signal: AbortSignal, isRetry: boolean) => Promise<void>

/**
 * The background work of a recipe. After an error that may pass, the work starts again, unless the
 * error has rejected a call of `attempt`.
 */
export class Task {
  readonly errors: Errors
  readonly zk: ZooKeeper
  readonly name: string
  readonly #ends = new AbortController()
  /** Aborts when the current attempt has failed or the task has been closed. */
  #failure = new AbortController()
  #work: Work | undefined
  #running: Promise<void> | undefined
  /** The number of calls of `attempt` that are waiting. */
  #callerCount = 0
  #failedAtMs = Number.NEGATIVE_INFINITY

  constructor(zk: ZooKeeper, name: string) {
    this.zk = zk
    this.name = name
    this.errors = new Errors(zk, name)
  }

  get hasStarted(): boolean {
    return this.#work !== undefined
  }

  get isRunning(): boolean {
    return this.hasStarted && !this.isClosed && !this.#failure.signal.aborted
  }

  get isClosed(): boolean {
    return this.#ends.signal.aborted
  }

  /** Runs `work` in the background. Call this method only once. */
  start(work: Work): void {
    const state = this.isClosed ? 'closed; create a new one' : 'already started'
    if (this.hasStarted) throw new Error(`${this.name} was ${state}`)
    this.#work = work
    this.#running = this.#run(work, false)
  }

  /**
   * Like `next`, but a failure also stops the work, until this method is called again. A program may
   * drop a recipe that has failed to start, and that recipe must not become the leader later.
   */
  attempt<T>(events: Listeners<[T]>, signal: AbortSignal): Promise<T> {
    this.#callerCount += 1
    const work = this.isRunning || this.isClosed ? undefined : this.#work
    if (work !== undefined) this.#failure = new AbortController()
    const told = this.next(events, signal).finally(() => (this.#callerCount -= 1))
    if (work !== undefined) this.#running = this.#run(work, true)
    return told
  }

  /** Waits for the next of `events`. Rejects if an attempt fails or the task is closed first. */
  next<T>(events: Listeners<[T]>, signal: AbortSignal): Promise<T> {
    let forget = (): void => {}
    const told = new Promise<T>(resolve => (forget = events.add(resolve)))
    const result = orAbort(this.#failure.signal, orAbort(signal, told)).finally(forget)
    if (!this.hasStarted) void this.#warnUnlessStarted(result)
    return result
  }

  /** A program may wait first and call `start` a moment later, so this is no error for the caller. */
  async #warnUnlessStarted(wait: Promise<unknown>): Promise<void> {
    const ended = new AbortController()
    void Promise.allSettled([wait]).then(() => ended.abort())
    await pause(this.zk, START_WITHIN_MS, ended.signal)
    if (!this.hasStarted && !this.isClosed) reportNotStarted(this.zk, this.name)
  }

  /** Stops the work, and resolves when it has ended. Never rejects. */
  async close(): Promise<void> {
    this.#ends.abort(new Error(`${this.name} was closed`))
    await this.#running
    this.#failure.abort(this.#ends.signal.reason)
  }

  async #run(work: Work, hasFailed: boolean): Promise<void> {
    const { signal } = this.#ends
    for (let isRetry = hasFailed; !signal.aborted; isRetry = true) {
      try {
        return await work(signal, isRetry)
      } catch (error) {
        const willRetry = !signal.aborted && this.#callerCount === 0 && mayPass(this.zk, error)
        this.#failure.abort(error)
        if (willRetry) this.#failure = new AbortController()
        this.#report(error as Error)
        if (!willRetry) return
      }
      await pause(this.zk, RETRY_MS, signal)
    }
  }

  #report(error: Error): void {
    const isRefusal = error instanceof ZooKeeperError && !(error instanceof AbortError)
    if (wasClosed(this.zk) || (this.isClosed && !isRefusal)) return
    const now = this.zk.runtime.clock.now()
    // The log gets only the first of a series of failed attempts.
    if (now - this.#failedAtMs > 2 * RETRY_MS) report(this.zk, this.name, error)
    this.#failedAtMs = now
    this.errors.tell(error)
  }
}
