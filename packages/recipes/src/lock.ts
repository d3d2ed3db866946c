/** The code that all locks based on a queue of znodes share. */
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

/** Validates the options and returns the data for the holder's znode. `subject` is for errors. */
export function dataOf(subject: string, options: LockOptions | undefined): Data {
  checkOptions(subject, options, { data: true })
  return options?.data ?? null
}

export interface InterProcessLock {
  /**
   * Waits for the lock. Rejects with code `requestTimeout` on a timeout or when the signal aborts.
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

  /** @internal The lease of the enclosing `run` call, unless it has been released. */
  get outer(): Lease | undefined {
    const lease = this.#inside.getStore()
    return lease?.isReleased === false ? lease : undefined
  }

  /**
   * Waits for the lock. It is re-entrant inside `run` of the same object, where it is granted
   * immediately. If the outer lease has been lost, it rejects instead of queueing, because it could
   * wait forever behind its own znode.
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
