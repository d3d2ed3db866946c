/** The code shared by all locks whose waiters form a queue of znodes. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { checkOptions } from '@baton/client'
import type { CallOptions, Data, ZooKeeper } from '@baton/client'
import type { Lease } from './lease.ts'
import { withCallOptions } from './call-options.ts'
import { acquireInQueue } from './wait-queue.ts'
import type { WaitQueue } from './wait-queue.ts'

export interface LockOptions {
  /** Data to store in the holder's znode, so that operators can see who holds the lock. */
  readonly data?: Data
}

/**
 * Validates the options and returns the data for the holder's znode. `subject` names the lock in
 * error messages.
 */
export function dataOf(subject: string, options: LockOptions | undefined): Data {
  checkOptions(subject, options, { data: true })
  return options?.data ?? null
}

export interface InterProcessLock {
  /**
   * Waits for the lock and returns its lease. If the timeout expires or the signal aborts, the call
   * rejects with an error whose code is `requestTimeout`. After an abort, it is an `AbortError`.
   */
  acquire(options?: CallOptions): Promise<Lease>
}

export class QueueLock implements InterProcessLock {
  /** @internal */
  protected readonly zk: ZooKeeper
  /** @internal */
  protected readonly queue: WaitQueue
  readonly #inside = new AsyncLocalStorage<Lease>()

  /** @internal */
  constructor(zk: ZooKeeper, queue: WaitQueue) {
    this.zk = zk
    this.queue = queue
  }

  /**
   * @internal If the current code runs inside this lock's `run` method, returns the lease of that
   * `run` call. Returns undefined outside `run`, or if that lease has been released.
   */
  get outer(): Lease | undefined {
    const lease = this.#inside.getStore()
    return lease?.isReleased === false ? lease : undefined
  }

  /**
   * Waits for the lock. The lock is re-entrant: code that runs inside this object's `run` method
   * gets it immediately. If the lease of that `run` call might have been lost, this method rejects.
   * It does not join the queue of waiters, because the znode of that lease might still be ahead in
   * the queue, and the call would then wait forever.
   */
  async acquire(options: CallOptions = {}): Promise<Lease> {
    const { outer } = this
    return outer === undefined ? this.enqueue(this.queue, options) : outer.share()
  }

  /** Acquires the lock, runs `work`, and releases the lock even if `work` throws. */
  async run<T>(work: (lease: Lease) => Promise<T> | T, options: CallOptions = {}): Promise<T> {
    const lease = await this.acquire(options)
    try {
      return await this.#inside.run(lease, () => work(lease))
    } finally {
      await lease.release()
    }
  }

  /** @internal */
  protected enqueue(queue: WaitQueue, options: CallOptions): Promise<Lease> {
    const subject = { operation: 'acquire', path: queue.directory }
    return withCallOptions(this.zk, subject, options, signal =>
      acquireInQueue(this.zk, queue, signal),
    )
  }
}
