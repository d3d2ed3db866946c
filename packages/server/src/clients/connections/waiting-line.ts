/**
 * The connections whose next request waits for a budget that all clients share. They are admitted
 * in their order of arrival, each with one large request or a row of small writes, and get in line
 * again for the rest. While a connection waits, no later one may use the budget, however little.
 */
import type { TimeShare } from '@baton/runtime'

interface Waiter {
  /** Begins the request that has waited. */
  admit(): void
}

export class WaitingLine {
  readonly #waiters = new Set<Waiter>()
  readonly #isUsedUp: () => boolean
  readonly #time: TimeShare
  #isAdmitting = false

  /** The line needs a `time` of its own. In a shared one, it would count as a single client. */
  constructor(isUsedUp: () => boolean, time: TimeShare) {
    this.#isUsedUp = isUsedUp
    this.#time = time
  }

  /** True if a new request that needs the budget must join the line. */
  get mustJoin(): boolean {
    return this.#waiters.size > 0 || this.#isUsedUp()
  }

  join(waiter: Waiter): void {
    this.#waiters.add(waiter)
  }

  leave(waiter: Waiter): void {
    this.#waiters.delete(waiter)
  }

  /** Admits requests while the budget lasts. Must be called when a part of it has become free. */
  advance(): void {
    if (this.#waiters.size === 0 || this.#isAdmitting || this.#isUsedUp()) return
    this.#isAdmitting = true
    this.#time.run(() => {
      for (const waiter of this.#waiters) {
        if (this.#isUsedUp()) break
        this.leave(waiter)
        waiter.admit()
        if (this.#time.isSpent) break
      }
      this.#isAdmitting = false
      this.advance()
    })
  }
}
