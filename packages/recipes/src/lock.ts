/** The code shared by all locks whose waiters form a queue of znodes. */
import { checkOptions, toData } from '@baton/client'
import type { CallOptions, Data, ZooKeeper } from '@baton/client'
import type { Lease } from './lease.ts'
import { notFree, withLockOptions } from './call-options.ts'
import { acquireFor, heldBy, refuseEndlessWait, runFor } from './lock-calls.ts'
import type { Grant } from './lock-calls.ts'
import { innermost, Scope } from './scope.ts'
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
   * takes turns with the other inner calls. The code that awaits it then counts as nested in it.
   */
  acquire(options: CallOptions = {}): Promise<Lease> {
    return acquireFor(this, options)
  }

  /**
   * Acquires the lock, runs `work`, and releases the lock even if `work` throws. Calls inside `work`
   * share its lock: a nested call enters, and parallel ones take turns. Rejects with a
   * `LockLostError` if the lock may have been lost before `work` ended.
   */
  run<T>(work: (lease: Lease) => Promise<T> | T, options: CallOptions = {}): Promise<T> {
    return runFor(this, work, options)
  }

  /** @internal */
  async grant(enclosing: readonly Scope[], options: CallOptions): Promise<Grant> {
    const { zk, queue } = this
    return withLockOptions(zk, queue.directory, options, async (signal, mayWait) => {
      const outer = innermost(enclosing, this)
      if (outer === undefined) {
        const isBlockedBy = (scopes: readonly Scope[]): boolean => {
          const held = heldBy(scopes, zk, queue)
          return queue.predecessor(held, held.length) !== undefined
        }
        if (options.timeoutMs === undefined && isBlockedBy(enclosing))
          await refuseEndlessWait(zk, queue.directory, enclosing, isBlockedBy)
        const lease = await acquireInQueue(zk, { ...queue, mayWait }, signal)
        return { lease, scopes: [new Scope(this, lease)] }
      }
      const { lease, endTurn } = await this.takeTurn(outer, signal, mayWait)
      const scope = new Scope(this, lease)
      scope.outer = outer
      // Calls that were started inside this one may outlive it.
      lease.onRelease(() => scope.turns.whenIdle(endTurn))
      return { lease, scopes: [scope] }
    })
  }

  /** @internal True if the holders of this lock do not exclude each other. */
  protected get isShared(): boolean {
    return false
  }

  /** @internal Waits for the parallel calls inside `outer`, and returns a share of its lease. */
  protected async takeTurn(
    outer: Scope,
    signal: AbortSignal,
    mayWait: boolean,
  ): Promise<{ readonly lease: Lease; readonly endTurn: () => void }> {
    // The share keeps the znode if the outer call ends while this one waits.
    const lease = outer.lease.share()
    let endTurn = (): void => {}
    const cancelReport = this.zk.runtime.clock.after(LONG_WAIT_MS, () => this.#reportLongWait())
    try {
      if (!mayWait && !outer.turns.isFree(this.isShared, outer.within))
        throw notFree(this.queue.directory)
      endTurn = await outer.turns.take(signal, this.isShared, outer.within)
      await lease.confirm(signal)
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
        'another inner call. If that one waits for it, or is an acquire whose lease its caller has not ' +
        'awaited directly, the wait never ends. Use run in place of that acquire',
    )
  }
}
