/**
 * Acquires several locks together: either all are held or none (Curator `InterProcessMultiLock`).
 * The locks are acquired in the given order. Use the same order in every program to avoid
 * deadlocks.
 */
import type { CallOptions, ZooKeeper } from '@baton/client'
import { InterProcessMutex } from './inter-process-mutex.ts'
import { InterProcessSemaphoreV2 } from './inter-process-semaphore.ts'
import { Lease } from './lease.ts'
import { QueueLock } from './lock.ts'
import type { InterProcessLock } from './lock.ts'
import { acquireFor, runFor } from './lock-calls.ts'
import type { Grant } from './lock-calls.ts'
import { withLockOptions } from './call-options.ts'
import { releaseInBackground } from './wait-queue.ts'
import { checkRecipe } from './report.ts'
import { Scope } from './scope.ts'

export class InterProcessMultiLock {
  readonly #zk: ZooKeeper
  readonly #locks: readonly InterProcessLock[]

  /**
   * Combines several locks. Each entry in `locks` is either a lock object or a znode path, for
   * which an `InterProcessMutex` is created.
   */
  constructor(zk: ZooKeeper, locks: readonly (string | InterProcessLock)[]) {
    checkRecipe('InterProcessMultiLock', zk, '/')
    const twice = locks.find((lock, at) => typeof lock === 'string' && locks.indexOf(lock) < at)
    if (typeof twice === 'string')
      throw new RangeError(
        `InterProcessMultiLock: ${twice} is named twice, and would wait for itself`,
      )
    this.#zk = zk
    this.#locks = locks.map(lock => {
      return typeof lock === 'string' ? new InterProcessMutex(zk, lock) : lock
    })
  }

  acquire(options: CallOptions = {}): Promise<MultiLease> {
    return acquireFor(this, options)
  }

  /**
   * Acquires all locks, runs `work`, and releases them. `work` counts as nested in the `run` of each
   * lock. Rejects with a `LockLostError` if any lock may have been lost before `work` ended.
   */
  run<T>(work: (lease: MultiLease) => Promise<T> | T, options: CallOptions = {}): Promise<T> {
    return runFor(this, work, options)
  }

  /** @internal Each lock counts as nested in the earlier ones, so that it never waits for them. */
  async grant(enclosing: readonly Scope[], options: CallOptions): Promise<Grant<MultiLease>> {
    const leases: Lease[] = []
    const scopes: Scope[] = []
    try {
      await withLockOptions(this.#zk, `${this.#locks.length} locks`, options, async signal => {
        const each = { signal, timeoutMs: options.timeoutMs }
        for (const lock of this.#locks) {
          const granted = await grantOne(lock, [...enclosing, ...scopes], each)
          leases.push(granted.lease)
          for (const scope of granted.scopes) scopes.push(scope)
        }
      })
    } catch (error) {
      for (const lease of leases) releaseInBackground(this.#zk, lease)
      throw error
    }
    return { lease: new MultiLease(leases), scopes }
  }
}

async function grantOne(
  lock: InterProcessLock,
  enclosing: readonly Scope[],
  options: CallOptions,
): Promise<Grant> {
  if (lock instanceof QueueLock || lock instanceof InterProcessSemaphoreV2)
    return lock.grant(enclosing, options)
  // The program's own kind of lock may have its own kind of lease.
  const lease = await lock.acquire(options)
  return { lease, scopes: lease instanceof Lease ? [new Scope(lock, lease)] : [] }
}

export class MultiLease {
  /** One lease per lock, in the order of the locks. Each has its own fencing token. */
  readonly leases: readonly Lease[]

  /** @internal */
  constructor(leases: readonly Lease[]) {
    this.leases = leases
  }

  get isHeld(): boolean {
    return this.leases.every(lease => lease.isHeld)
  }

  /** @internal */
  get lostPath(): string | undefined {
    return this.leases.find(lease => lease.lostPath !== undefined)?.lostPath
  }

  async release(): Promise<void> {
    await Promise.all(this.leases.map(lease => lease.release()))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release()
  }
}
