import type { FenceAttempt } from './fence-method.ts'

/**
 * Runs fencing by lease (`lease-fence.ts`) once: it waits until the old NameNode must have been
 * frozen by its own controller. This runs in parallel with methods such as `sshfence`.
 */
export class LeaseAttempt {
  readonly #tryLease: (signal: AbortSignal) => Promise<FenceAttempt>
  readonly #stop = new AbortController()
  readonly #signal: AbortSignal
  #attempt: Promise<FenceAttempt> | undefined
  /** True once fencing by lease has succeeded. */
  isProven = false

  /** `signal` aborts when the whole fence is canceled. */
  constructor(tryLease: (signal: AbortSignal) => Promise<FenceAttempt>, signal: AbortSignal) {
    this.#tryLease = tryLease
    this.#signal = AbortSignal.any([signal, this.#stop.signal])
  }

  /** Starts fencing by lease on the first call. Every call returns the same promise. */
  attempt(): Promise<FenceAttempt> {
    this.#attempt ??= this.#tryLease(this.#signal).then(attempt => {
      this.isProven = attempt.ok
      return attempt
    })
    return this.#attempt
  }

  /** Runs a method, and cancels it as soon as fencing by lease succeeds. */
  race(tryMethod: (signal: AbortSignal) => Promise<FenceAttempt>): Promise<FenceAttempt> {
    const proven = new AbortController()
    void this.attempt().then(({ ok }) => {
      if (ok) proven.abort()
    })
    return tryMethod(AbortSignal.any([this.#signal, proven.signal]))
  }

  stop(): void {
    this.#stop.abort()
  }
}
