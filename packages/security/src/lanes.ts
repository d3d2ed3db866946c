import { GssError, UnresolvedKdcError } from './gssapi.ts'

/** A queue for library calls that run on Node's thread pool. */
export class Lane {
  /** How many calls may run at once. The others wait in first-in, first-out order. */
  threadCount: number
  readonly #waiting: (() => void)[] = []
  #callCount = 0
  #runningCount = 0
  /**
   * The latest "KDC unreachable" error. Calls are numbered in the order in which they are queued,
   * and `callCount` is the highest number at the time of the error.
   */
  #kdcFailure: { readonly error: GssError; readonly callCount: number } | undefined

  constructor(threadCount: number) {
    this.threadCount = threadCount
  }

  get isBusy(): boolean {
    return this.#runningCount > 0
  }

  /**
   * If a call finds the KDC unreachable, all calls that are already queued fail with the same error.
   * Otherwise each would wait for its own timeout of 20 s.
   */
  async run(call: () => Promise<number>): Promise<number> {
    const number = ++this.#callCount
    if (this.#runningCount < this.threadCount) this.#runningCount++
    else await new Promise<void>(resolve => this.#waiting.push(resolve))
    try {
      if (this.#kdcFailure !== undefined && number <= this.#kdcFailure.callCount) {
        throw this.#kdcFailure.error
      }
      return await call().catch((error: unknown) => {
        // A realm without an address says nothing about the realms of the other calls.
        if (error instanceof UnresolvedKdcError) throw error
        if (error instanceof GssError && error.isKdcSilent) {
          this.#kdcFailure = { error, callCount: this.#callCount }
        }
        throw error
      })
    } finally {
      const next = this.#waiting.shift()
      if (next === undefined) this.#runningCount--
      else next()
    }
  }
}
