import type { FenceAttempt } from '../core/fencing/fence-results.ts'

/**
 * Makes one attempt to fence a NameNode by waiting for the lease of its controller to expire. By
 * then, that controller must have frozen its NameNode with SIGSTOP. The wait runs in parallel with
 * fencing methods such as `sshfence`. `lease-fence.ts` has the details.
 */
export class LeaseAttempt {
  readonly #tryLease: (signal: AbortSignal) => Promise<FenceAttempt>
  readonly #stop = new AbortController()
  readonly #signal: AbortSignal
  #attempt: Promise<FenceAttempt> | undefined
  /**
   * True once the old controller's lease is known to have expired, so that its NameNode is fenced.
   */
  isProven = false

  /** `signal` aborts when the whole fence is canceled. */
  constructor(tryLease: (signal: AbortSignal) => Promise<FenceAttempt>, signal: AbortSignal) {
    this.#tryLease = tryLease
    this.#signal = AbortSignal.any([signal, this.#stop.signal])
  }

  /**
   * Starts waiting for the old controller's lease to expire. Later calls return the same promise.
   */
  attempt(): Promise<FenceAttempt> {
    this.#attempt ??= this.#tryLease(this.#signal).then(attempt => {
      this.isProven = attempt.ok
      return attempt
    })
    return this.#attempt
  }

  /**
   * Runs a fencing method while waiting for the old controller's lease to expire. The method is
   * canceled if the lease expires first.
   */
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
