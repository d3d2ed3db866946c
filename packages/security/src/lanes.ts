import { GssError } from './gssapi.ts'

/** A queue for library calls that run on Node's thread pool. */
export class Lane {
  readonly #threads: Semaphore
  #callCount = 0
  #runningCount = 0
  /**
   * The latest "KDC unreachable" error. Calls are numbered in the order in which they are queued,
   * and `callCount` is the highest number at the time of the error.
   */
  #kdcFailure: { readonly error: GssError; readonly callCount: number } | undefined

  constructor(threadCount: number) {
    this.#threads = new Semaphore(threadCount)
  }

  get isBusy(): boolean {
    return this.#runningCount > 0
  }

  /**
   * If a call finds the KDC unreachable, all calls that are already queued fail with the same error.
   * Otherwise each would wait for its own timeout of 20 s.
   */
  run(call: () => Promise<number>): Promise<number> {
    const number = ++this.#callCount
    return this.#threads.run(async () => {
      if (this.#kdcFailure !== undefined && number <= this.#kdcFailure.callCount) {
        throw this.#kdcFailure.error
      }
      this.#runningCount++
      try {
        return await call()
      } catch (error) {
        if (error instanceof GssError && error.isKdcSilent) {
          this.#kdcFailure = { error, callCount: this.#callCount }
        }
        throw error
      } finally {
        this.#runningCount--
      }
    })
  }
}

/**
 * A semaphore that runs at most `count` tasks at once. Other tasks wait in first-in, first-out
 * order.
 */
class Semaphore {
  #freeCount: number
  readonly #waiting: (() => void)[] = []

  constructor(count: number) {
    this.#freeCount = count
  }

  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#freeCount > 0) this.#freeCount -= 1
    else await new Promise<void>(resolve => this.#waiting.push(resolve))
    try {
      return await task()
    } finally {
      const next = this.#waiting.shift()
      if (next === undefined) this.#freeCount += 1
      else next()
    }
  }
}
