import { AbortError, ZooKeeperError } from '@baton/client'
import type { ZooKeeper } from '@baton/client'
import { orAbort } from './call-options.ts'
import { mayPass, RETRY_MS } from './keep-trying.ts'
import { pause } from './pause.ts'
import { Listeners, report, wasClosed } from './report.ts'

/** The background work of a recipe. After an error that may pass, the work starts again. */
export class Task {
  readonly errors: Listeners<[Error]>
  readonly #zk: ZooKeeper
  readonly #name: string
  readonly #ends = new AbortController()
  /** Aborts when the current attempt has failed or the task has been closed. */
  #failure = new AbortController()
  #work: Promise<void> | undefined
  #failedAtMs = Number.NEGATIVE_INFINITY

  constructor(zk: ZooKeeper, name: string) {
    this.#zk = zk
    this.#name = name
    this.errors = new Listeners(zk, name)
  }

  get hasStarted(): boolean {
    return this.#work !== undefined
  }

  get isClosed(): boolean {
    return this.#ends.signal.aborted
  }

  /** Runs `work` in the background. Call this method only once. */
  start(work: (signal: AbortSignal, isRetry: boolean) => Promise<void>): void {
    if (this.hasStarted) throw new Error(`${this.#name} was already started`)
    this.#work = this.#run(work)
  }

  /** Waits for the next of `events`. Rejects if an attempt fails or the task is closed first. */
  next<T>(events: Listeners<[T]>, signal: AbortSignal): Promise<T> {
    let forget = (): void => {}
    const told = new Promise<T>(resolve => (forget = events.add(resolve)))
    return orAbort(this.#failure.signal, orAbort(signal, told)).finally(forget)
  }

  /** Stops the work, and resolves when it has ended. Never rejects. */
  async close(): Promise<void> {
    this.#ends.abort(new Error(`${this.#name} was closed`))
    await this.#work
    this.#failure.abort(this.#ends.signal.reason)
  }

  async #run(work: (signal: AbortSignal, isRetry: boolean) => Promise<void>): Promise<void> {
    const { signal } = this.#ends
    for (let isRetry = false; !signal.aborted; isRetry = true) {
      try {
        return await work(signal, isRetry)
      } catch (error) {
        const willRetry = !signal.aborted && mayPass(this.#zk, error)
        this.#failure.abort(error)
        if (willRetry) this.#failure = new AbortController()
        this.#report(error as Error)
        if (!willRetry) return
      }
      await pause(this.#zk, RETRY_MS, signal)
    }
  }

  #report(error: Error): void {
    const isRefusal = error instanceof ZooKeeperError && !(error instanceof AbortError)
    if (wasClosed(this.#zk) || (this.isClosed && !isRefusal)) return
    const now = this.#zk.runtime.clock.now()
    // The log gets only the first of a series of failed attempts.
    if (now - this.#failedAtMs > 2 * RETRY_MS) report(this.#zk, this.#name, error)
    this.#failedAtMs = now
    this.errors.tell(error)
  }
}
