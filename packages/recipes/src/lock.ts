/** The code shared by all locks whose waiters form a queue of znodes. */
import { checkOptions, toData } from '@baton/client'
import type { CallOptions, Data, ZooKeeper } from '@baton/client'
import { runAndRelease } from './lease.ts'
import type { Lease } from './lease.ts'
import { withLockOptions } from './call-options.ts'
import { checkListener } from './report.ts'
import { leaseInScope, runInScope } from './scope.ts'
import { acquireInQueue } from './wait-queue.ts'
import type { WaitQueue } from './wait-queue.ts'

export interface LockOptions {
  /** Data to store in the holder's znode, so that operators can see who holds the lock. */
  readonly data?: Data | string
}

/**
 * Validates the options and returns the data for the holder's znode. `subject` names the lock in
 * error messages.
 */
export function dataOf(subject: string, options: LockOptions | undefined): Data {
  checkOptions(subject, options, { data: true })
  return toData(options?.data ?? null)
}

export interface InterProcessLock {
  /**
   * Waits for the lock and returns its lease. If the timeout expires or the signal aborts, the call
   * rejects with an error whose code is `requestTimeout`. After an abort, it is an `AbortError`.
   * With `timeoutMs: 0`, the call takes a free lock and does not wait for one that is held.
   */
  acquire(options?: CallOptions): Promise<Lease>
}

export class QueueLock implements InterProcessLock {
  /** @internal */
  protected readonly zk: ZooKeeper
  /** @internal */
  protected readonly queue: WaitQueue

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
    const lease = leaseInScope(this)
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
    if (outer === undefined) return this.enqueue(this.queue, options)
    return withLockOptions(this.zk, this.queue.directory, options, async () => outer.share())
  }

  /**
   * Acquires the lock, runs `work`, and releases the lock even if `work` throws. Calls inside `work`
   * share its lock, so they do not exclude each other if they run in parallel.
   */
  async run<T>(work: (lease: Lease) => Promise<T> | T, options: CallOptions = {}): Promise<T> {
    checkListener(work, 'the first argument of run')
    return runAndRelease(await this.acquire(options), lease => runInScope(this, lease, work))
  }

  /** @internal */
  protected enqueue(queue: WaitQueue, options: CallOptions): Promise<Lease> {
    return withLockOptions(this.zk, queue.directory, options, (signal, mayWait) =>
      acquireInQueue(this.zk, { ...queue, mayWait }, signal),
    )
  }
}
