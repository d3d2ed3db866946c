/**
 * Acquires several locks together: either all are held or none (Curator `InterProcessMultiLock`).
 * The locks are acquired in the given order. Use the same order in every program to avoid
 * deadlocks.
 */
import type { CallOptions, ZooKeeper } from '@baton/client'
import { InterProcessMutex } from './inter-process-mutex.ts'
import type { Lease } from './lease.ts'
import { QueueLock } from './lock.ts'
import type { InterProcessLock } from './lock.ts'
import { acquireFor, plainRequest, runFor } from './lock-calls.ts'
import type { LockMethod, LockRequest } from './lock-calls.ts'
import { withLockOptions } from './call-options.ts'
import { releaseInBackground } from './wait-queue.ts'
import { checkRecipe } from './report.ts'
import { runInScopes } from './scope.ts'
import type { Scope } from './scope.ts'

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
    return acquireFor(this.#request('acquire'), options)
  }

  /**
   * Acquires all locks, runs `work`, and releases them. `work` counts as nested in the `run` of each
   * lock. Rejects with a `LockLostError` if any lock may have been lost before `work` ended.
   */
  run<T>(work: (lease: MultiLease) => Promise<T> | T, options: CallOptions = {}): Promise<T> {
    return runFor(this.#request('run'), work, options)
  }

  #request(method: LockMethod): LockRequest<MultiLease> {
    const requests = this.#locks.map(lock =>
      lock instanceof QueueLock ? lock.request(method) : plainRequest(lock),
    )
    return {
      scopes: requests.flatMap(request => request.scopes),
      isInner: requests.some(request => request.isInner),
      grant: options => this.#grantAll(requests, options),
    }
  }

  async #grantAll(requests: readonly LockRequest[], options: CallOptions): Promise<MultiLease> {
    const leases: Lease[] = []
    try {
      await withLockOptions(
        this.#zk,
        `${this.#locks.length} locks`,
        options,
        async (signal, mayWait) => {
          const each = mayWait ? { signal } : { signal, timeoutMs: 0 }
          let earlier: readonly Scope[] = []
          for (const request of requests) {
            // An inner call would otherwise wait for its own turn at a lock that it names twice.
            const scopes = request.isInner ? earlier : []
            leases.push(await runInScopes(scopes, () => request.grant(each)))
            earlier = [...earlier, ...request.scopes]
          }
        },
      )
    } catch (error) {
      for (const lease of leases) releaseInBackground(this.#zk, lease)
      throw error
    }
    return new MultiLease(leases)
  }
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
