/**
 * A semaphore with at most `leasesMax` holders at a time (Curator `InterProcessSemaphoreV2`). All
 * programs that use the same path must pass the same `leasesMax`.
 *
 * Leases are granted in request order, and the lease of a holder that dies is released when its
 * session expires. A holder that pauses for too long can lose its lease without noticing.
 */
import { describeValue, isCode, orAbsent } from '@baton/client'
import type { CallOptions, Data, ZooKeeper } from '@baton/client'
import { waitForAbsence, waitForChange } from './changes.ts'
import { InterProcessMutex } from './inter-process-mutex.ts'
import { childrenOf } from './keep-trying.ts'
import { Hold, Lease } from './lease.ts'
import { dataOf } from './lock.ts'
import type { InterProcessLock, LockOptions } from './lock.ts'
import { plainRequest, runFor } from './lock-calls.ts'
import { createOwn, join } from './own-znode.ts'
import type { OwnZnode } from './own-znode.ts'
import { notFree, orAbort, withCallOptions, withLockOptions } from './call-options.ts'
import { listInOrder } from './sequence-order.ts'
import { deleteInBackground, isOfThisSession, releaseInBackground } from './wait-queue.ts'
import { checkRecipe } from './report.ts'

const LEASE = 'lease-'
/** An attempt without waiting lets the first waiter go ahead for this long. That waiter may be dead. */
const HEAD_START_MS = 1_000

export class InterProcessSemaphoreV2 implements InterProcessLock {
  readonly #zk: ZooKeeper
  readonly #path: string
  readonly #leasesMax: number
  readonly #data: Data
  /**
   * The mutex that puts the waiting programs in order. Only the program that holds the mutex waits
   * for a lease of the semaphore to become free. All other programs wait for the mutex.
   */
  readonly #mutex: InterProcessMutex

  constructor(zk: ZooKeeper, path: string, leasesMax: number, options?: LockOptions) {
    checkRecipe('InterProcessSemaphoreV2', zk, path)
    if (!Number.isInteger(leasesMax) || leasesMax < 1) {
      throw new RangeError(
        `leasesMax is ${describeValue(leasesMax)}; expected a whole number above 0`,
      )
    }
    this.#zk = zk
    this.#path = path
    this.#leasesMax = leasesMax
    this.#data = dataOf(`InterProcessSemaphoreV2 ${path}`, options)
    this.#mutex = new InterProcessMutex(zk, join(path, 'locks'))
  }

  acquire(options: CallOptions = {}): Promise<Lease> {
    return withLockOptions(this.#zk, this.#path, options, async (signal, mayWait) => {
      for (;;) {
        const lease = await (mayWait ? this.#takeInTurn(signal) : this.#takeIfFree(signal))
        if (lease !== undefined) return lease
      }
    })
  }

  /**
   * Acquires a lease, runs `work`, and releases the lease. A nested call needs a second lease.
   * Rejects with a `LockLostError` if the lease may have been lost before `work` ended.
   */
  run<T>(work: (lease: Lease) => Promise<T> | T, options: CallOptions = {}): Promise<T> {
    return runFor(plainRequest(this), work, options)
  }

  /** Waits for room while it holds the semaphore's mutex, as Curator's clients expect. */
  async #takeInTurn(signal: AbortSignal): Promise<Lease | undefined> {
    const first = await this.#mutex.acquire({ signal })
    try {
      return await this.#take(signal, async (directory, own) => {
        return !first.signal.aborted && this.#waitForRoom(directory, own, signal)
      })
    } finally {
      releaseInBackground(this.#zk, first)
    }
  }

  /**
   * Does without the mutex, which may be busy although there is room. That is safe, because on both
   * paths a client enters only if fewer than `leasesMax` znodes are older than its own.
   *
   * A waiter of Curator counts younger znodes too, so a stream of attempts could keep it out
   * forever. An attempt therefore creates its znode only if there is room, and after the first
   * waiter has had its turn.
   */
  async #takeIfFree(signal: AbortSignal): Promise<Lease | undefined> {
    const zk = this.#zk
    const refuseIfFull = async (): Promise<void> => {
      const leases = await childrenOf(zk, join(this.#path, 'leases'), { signal })
      if (leases.length >= this.#leasesMax) throw notFree(this.#path)
    }
    const waiters = { directory: join(this.#path, 'locks'), markers: ['lock-'] }
    const [[first]] = await Promise.all([listInOrder(zk, waiters, { signal }), refuseIfFull()])
    if (first !== undefined) {
      await this.#letGoAhead(join(waiters.directory, first), signal)
      await refuseIfFull()
    }
    return this.#take(signal, async (directory, own) => {
      const names = await listInOrder(this.#zk, { directory, markers: [LEASE] }, { signal })
      if (names.indexOf(own.name) >= this.#leasesMax) throw notFree(this.#path)
      return names.includes(own.name) && isOfThisSession(this.#zk, own)
    })
  }

  async #letGoAhead(waiter: string, signal: AbortSignal): Promise<void> {
    const subject = { operation: 'acquire', path: waiter }
    try {
      await withCallOptions(this.#zk, subject, { signal, timeoutMs: HEAD_START_MS }, async ends => {
        while (!(await waitForAbsence(this.#zk, waiter, ends)));
      })
    } catch (error) {
      if (signal.aborted || !isCode(error, 'requestTimeout')) throw error
    }
  }

  /** Creates a lease znode. Returns undefined if `admits` finds that it or its session is lost. */
  async #take(
    signal: AbortSignal,
    admits: (directory: string, own: OwnZnode) => Promise<boolean>,
  ): Promise<Lease | undefined> {
    const zk = this.#zk
    const directory = join(this.#path, 'leases')
    const request = { directory, name: LEASE, data: this.#data }
    const leave = (own: OwnZnode): void => deleteInBackground(zk, own)
    const own = await orAbort(signal, createOwn(zk, request), leave)
    try {
      if (await admits(directory, own)) return new Lease(new Hold(zk, own))
      leave(own)
      return undefined
    } catch (error) {
      leave(own)
      throw error
    }
  }

  /**
   * Waits until the semaphore has room for this client's lease znode (`own`), and then returns
   * true. Returns false if that znode has disappeared because the session was lost.
   */
  async #waitForRoom(directory: string, own: OwnZnode, signal: AbortSignal): Promise<boolean> {
    const zk = this.#zk
    for (;;) {
      let isGone = false
      const isDone = await waitForChange(zk, {
        path: directory,
        signal,
        async read(options) {
          const { children = [] } = (await orAbsent(zk.getChildren(directory, options))) ?? {}
          return listInOrder(zk, { directory, markers: [LEASE] }, { signal }, children)
        },
        isDone: names => {
          isGone = !names.includes(own.name) || !isOfThisSession(zk, own)
          return isGone || names.indexOf(own.name) < this.#leasesMax
        },
      })
      if (isDone) return !isGone
    }
  }
}
