/** The code shared by all locks whose waiters form a queue of znodes. */
import { checkOptions, toData } from '@baton/client'
import type { CallOptions, Data, ZooKeeper } from '@baton/client'
import type { Lease } from './lease.ts'
import { notFree, withLockOptions } from './call-options.ts'
import { acquireFor, runFor } from './lock-calls.ts'
import type { LockMethod, LockRequest } from './lock-calls.ts'
import { holdingInScope, Scope } from './scope.ts'
import type { Holding } from './scope.ts'
import { acquireInQueue, releaseInBackground } from './wait-queue.ts'
import type { WaitQueue } from './wait-queue.ts'

/** An inner call that waits this long for its turn is logged, once for each lock. */
const LONG_WAIT_MS = 60_000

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
  #hasReportedWait = false

  /** @internal */
  constructor(zk: ZooKeeper, queue: WaitQueue) {
    this.zk = zk
    this.queue = queue
  }

  /**
   * Waits for the lock. Inside this object's `run`, the call shares the lock of that `run`, and
   * waits only for parallel inner calls. If that lock might have been lost, this method rejects.
   * It does not join the queue of waiters, because the znode of that lock might still be ahead in
   * the queue, and the call would then wait forever.
   */
  acquire(options: CallOptions = {}): Promise<Lease> {
    return acquireFor(this.request('acquire'), options)
  }

  /**
   * Acquires the lock, runs `work`, and releases the lock even if `work` throws. Calls inside `work`
   * share its lock: a nested call enters, and parallel ones take turns. Rejects with a
   * `LockLostError` if the lock may have been lost before `work` ended.
   */
  run<T>(work: (lease: Lease) => Promise<T> | T, options: CallOptions = {}): Promise<T> {
    return runFor(this.request('run'), work, options)
  }

  /** @internal */
  request(method: LockMethod): LockRequest {
    const scope = new Scope(this)
    return {
      scopes: [scope],
      isInner: holdingInScope(this) !== undefined,
      grant: options => this.enter(scope, method, options),
    }
  }

  /** @internal Gets a lease, and opens `scope` with it. */
  protected async enter(scope: Scope, method: LockMethod, options: CallOptions): Promise<Lease> {
    const outer = holdingInScope(this)
    if (outer === undefined) {
      const lease = await this.enqueue(this.queue, options)
      if (method === 'run') scope.open(lease)
      return lease
    }
    return withLockOptions(this.zk, this.queue.directory, options, async (signal, mayWait) => {
      const { lease, endTurn } = await this.takeTurn(outer, signal, mayWait)
      // `acquire` is re-entrant only inside `run`, even if its lease outlives that `run`.
      const lasts = (): boolean => !lease.isReleased && (method === 'run' || outer.lasts())
      const { turns } = scope.open(lease, lasts)
      // Calls that were started inside this one may outlive it.
      lease.onRelease(() => turns.whenIdle(endTurn))
      return lease
    })
  }

  /** @internal True if the holders of this lock do not exclude each other. */
  protected get isShared(): boolean {
    return false
  }

  /** @internal Waits for the parallel calls inside `outer`, and returns a share of its lease. */
  protected async takeTurn(
    outer: Holding,
    signal: AbortSignal,
    mayWait: boolean,
  ): Promise<{ readonly lease: Lease; readonly endTurn: () => void }> {
    // The share keeps the znode if the outer call ends while this one waits.
    const lease = outer.lease.share()
    let endTurn = (): void => {}
    const cancelReport = this.zk.runtime.clock.after(LONG_WAIT_MS, () => this.#reportLongWait())
    try {
      if (!mayWait && !outer.turns.isFree(this.isShared)) throw notFree(this.queue.directory)
      endTurn = await outer.turns.take(signal, this.isShared)
      lease.assertHeld()
      return { lease, endTurn }
    } catch (error) {
      endTurn()
      releaseInBackground(this.zk, lease)
      throw error
    } finally {
      cancelReport()
    }
  }

  /** Inner calls that wait for each other block every program that needs this lock. */
  #reportLongWait(): void {
    if (this.#hasReportedWait) return
    this.#hasReportedWait = true
    this.zk.runtime.logger.error(
      {},
      `a call inside run of the lock ${this.queue.directory} has waited ${LONG_WAIT_MS / 1000} s for ` +
        'another inner call. If that one waits for it, or is an acquire whose lease its caller has got ' +
        'from another function, the wait never ends. Nest such calls with run',
    )
  }

  /** @internal */
  protected enqueue(queue: WaitQueue, options: CallOptions): Promise<Lease> {
    return withLockOptions(this.zk, queue.directory, options, (signal, mayWait) =>
      acquireInQueue(this.zk, { ...queue, mayWait }, signal),
    )
  }
}
