import type { ZooKeeper } from '@baton/client'
import { report, wasClosed } from './report.ts'

/** A background task that runs until it is closed. If it fails, the error is logged. */
export class Task {
  readonly #zk: ZooKeeper
  readonly #name: string
  readonly #ends = new AbortController()
  readonly #failure = new AbortController()
  #work: Promise<void> | undefined

  constructor(zk: ZooKeeper, name: string) {
    this.#zk = zk
    this.#name = name
  }

  get isClosed(): boolean {
    return this.#ends.signal.aborted
  }

  /** A signal that aborts when the task has failed or has been closed. Its `reason` says why. */
  get failure(): AbortSignal {
    return this.#failure.signal
  }

  /**
   * Runs `work` in the background. Call this method only once. If `work` fails, the error is
   * logged, unless the task or the client has already been closed.
   */
  start(work: (signal: AbortSignal) => Promise<void>): void {
    if (this.#work !== undefined) throw new Error(`${this.#name} was already started`)
    this.#work = work(this.#ends.signal).catch((error: unknown) => {
      this.#failure.abort(error)
      if (this.isClosed || wasClosed(this.#zk)) return
      report(this.#zk, this.#name, error)
    })
  }

  async close(): Promise<void> {
    this.#ends.abort(new Error(`${this.#name} was closed`))
    await this.#work
    this.#failure.abort(this.#ends.signal.reason)
  }
}
