/**
 * A lease is the object that a program receives when it acquires a lock or a semaphore slot, or
 * becomes the leader.
 *
 * **A lease can be lost.** If a process pauses for longer than its session timeout, another process
 * can acquire the lock. When the first process resumes, it still believes that it holds the lock.
 * `signal` and `isHeld` report the loss as soon as the process can know of it, but the process may
 * have written by then. To be safe, send `fencingToken` with each write to external storage. Each
 * new holder has a higher token, so the storage must reject a token that is lower than the highest
 * it has seen.
 */
import { AsyncResource } from 'node:async_hooks'
import { EventType, ZooKeeperError } from '@baton/client'
import type { WatchedEvent, ZooKeeper } from '@baton/client'
import type { Cancel } from '@baton/runtime'
import { withCallOptions } from './call-options.ts'
import { stopWatching } from './changes.ts'
import { ifThere, keepTrying, mayPass, remove, RETRY_MS } from './keep-trying.ts'
import { LockLostError } from './lock-lost-error.ts'
import { pause } from './pause.ts'
import type { OwnZnode } from './own-znode.ts'
import { report } from './report.ts'
import { SessionGuard } from './session-guard.ts'

/** An async context that is outside every `run`. */
const UNDER_NO_LOCK = new AsyncResource('Lease')

export class Lease {
  /** The `czxid` of the holder's znode, which is greater than the token of every earlier holder. */
  readonly fencingToken: number
  readonly path: string
  readonly #hold: Hold
  #isReleased = false
  #wasLost = false
  #isSignalTaken = false
  #hasSaidNotHeld = false
  /** True if `signal` or `isHeld` has told the holder to stop, so that its work may be incomplete. */
  #wasToldToStop = false
  readonly #onRelease: (() => void)[] = []

  /** @internal */
  constructor(hold: Hold) {
    this.#hold = hold
    this.fencingToken = hold.own.stat.czxid
    this.path = hold.own.path
    hold.count += 1
  }

  /**
   * A signal that aborts as soon as this lease might have been lost. From that moment, another
   * process might hold the lock. It stays aborted even if the session turns out to have survived.
   */
  get signal(): AbortSignal {
    this.#isSignalTaken = true
    return this.#hold.lost.signal
  }

  /**
   * True while this process is known to hold the lease. It is false if the lease was released or
   * its session might have expired, and the holder must then stop writing. It becomes true again if
   * the session has survived.
   */
  get isHeld(): boolean {
    const { isInDoubt } = this
    this.#hasSaidNotHeld ||= isInDoubt
    return !isInDoubt
  }

  /** @internal The opposite of `isHeld`, for a caller who is not the holder. */
  get isInDoubt(): boolean {
    return this.#isReleased || !this.#hold.isHeld
  }

  /**
   * Releases the lease by deleting its znode. If no server is reachable, the promise resolves after
   * the session timeout at the latest, and the deletion continues in the background. A second call
   * has no effect.
   */
  async release(): Promise<void> {
    if (this.#isReleased) return
    this.#isReleased = true
    const hold = this.#hold
    this.#wasLost = !hold.isHeld
    this.#wasToldToStop = this.#hasSaidNotHeld || (this.#isSignalTaken && hold.lost.signal.aborted)
    hold.count -= 1
    for (const run of this.#onRelease.splice(0)) run()
    if (hold.count > 0) {
      if (this.#wasLost) this.#wasLost = !(await hold.survives())
      return
    }
    // If this request deletes the znode, no other program can have had the lock.
    const removal = await hold.end()
    if (removal !== 'unknown') this.#wasLost = removal === 'missing'
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release()
  }

  /** @internal */
  get isReleased(): boolean {
    return this.#isReleased
  }

  /** @internal After the release, this is `path` if the lease was lost or seemed so to its holder. */
  get lostPath(): string | undefined {
    return this.#wasLost || this.#wasToldToStop ? this.path : undefined
  }

  /** @internal */
  get zk(): ZooKeeper {
    return this.#hold.zk
  }

  /** @internal */
  get sessionId(): bigint {
    return this.#hold.own.stat.ephemeralOwner
  }

  /** @internal False once the holder has given up the lease in time, and goes on without it. */
  get guardsWrites(): boolean {
    return !this.#isReleased || this.#wasLost
  }

  /** @internal */
  lossError(): Error {
    return new LockLostError(this.path)
  }

  /** @internal Calls `run` when the release begins. */
  onRelease(run: () => void): void {
    this.#onRelease.push(run)
  }

  /** @internal Rejects unless the lease is held. During an outage, it waits for the answer. */
  async confirm(signal: AbortSignal): Promise<void> {
    await this.#hold.clearDoubt(signal)
    if (this.isInDoubt) throw this.#nestingError()
  }

  /** @internal Aborts the lease's `signal`, which asks the holder to stop and release the lease. */
  requestRelease(): void {
    this.#hold.revoke(`${this.path} should be released`)
  }

  /** @internal Creates another lease on the same znode, which is deleted when both are released. */
  share(): Lease {
    if (!this.#hold.mayBeHeld) throw this.#nestingError()
    return new Lease(this.#hold)
  }

  #nestingError(): Error {
    const cause = this.lossError()
    return new Error(`${this.path} may be lost, so a nested lock cannot be acquired`, { cause })
  }
}

/**
 * Represents the znode of an acquired lock, which one or more leases share. An operator can delete
 * this znode by hand, and the next waiter then gets the lock. To notice that loss, this object
 * watches the znode from the moment the lock is acquired. Setting the watch takes one read request,
 * which `acquire` does not wait for.
 */
export class Hold {
  readonly own: OwnZnode
  readonly lost = new AbortController()
  count = 0
  readonly zk: ZooKeeper
  readonly #guard: SessionGuard
  readonly #stop: Cancel
  #hasEnded = false
  #isRevoked = false

  constructor(zk: ZooKeeper, own: OwnZnode) {
    this.own = own
    this.zk = zk
    this.#guard = SessionGuard.of(zk)
    this.#stop = this.#guard.onLoss(() => this.lost.abort(new Error(`${own.path} may be lost`)))
    this.#checkAndWatch()
  }

  readonly #watch = ({ type }: WatchedEvent): void => {
    if (this.#hasEnded) return
    if (type === EventType.nodeDeleted) this.#onDeleted()
    else this.#checkAndWatch()
  }

  #checkAndWatch(): void {
    const { path } = this.own
    const read = keepTrying(this.zk, () => this.zk.exists(path, this.#watch))
    const onFailure = (error: unknown): void => {
      if (!this.#hasEnded && !this.zk.isOver) report(this.zk, `watching ${path}`, error)
    }
    read.then(stat => (stat === undefined ? this.#onAbsent() : undefined), onFailure)
  }

  #onAbsent(): void {
    // The read has set a watch for the creation of the znode, which would never fire.
    void stopWatching(this.zk, [this.own.path], this.#watch)
    this.#onDeleted()
  }

  #onDeleted(): void {
    if (this.#hasEnded) return
    this.revoke(`${this.own.path} was deleted, so another program may now hold the lock`)
  }

  revoke(reason: string): void {
    this.#isRevoked = true
    this.lost.abort(new Error(reason))
  }

  /** False if the lock is known to be lost. */
  get mayBeHeld(): boolean {
    return (
      !this.#isRevoked && !this.zk.isOver && this.own.stat.ephemeralOwner === this.zk.session?.id
    )
  }

  get isHeld(): boolean {
    return this.mayBeHeld && this.#guard.isAlive
  }

  /** If it is unknown whether the lock is still held, waits until a server has answered. */
  async clearDoubt(signal: AbortSignal): Promise<void> {
    if (this.isHeld || !this.mayBeHeld) return
    const stat = await keepTrying(this.zk, () => this.zk.exists(this.own.path, { signal }))
    if (stat === undefined) this.#onDeleted()
  }

  /** True if a server confirms within a session timeout that the lock is still held. */
  async survives(): Promise<boolean> {
    const subject = { operation: 'release', path: this.own.path }
    const options = { timeoutMs: this.zk.negotiatedTimeoutMs }
    try {
      await withCallOptions(this.zk, subject, options, signal => this.clearDoubt(signal))
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error
    }
    return this.isHeld
  }

  async end(): Promise<Removal> {
    this.#hasEnded = true
    this.#stop()
    this.zk.unwatch(this.own.path, this.#watch)
    return removeUnique(this.zk, this.own.path)
  }
}

/**
 * `missing` means that somebody else had deleted the znode, which its watch may not show yet. After
 * an outage, it can be `unknown` who has deleted the znode, and when.
 */
type Removal = 'deleted' | 'missing' | 'unknown'

/**
 * Like `removeOwn`, for a znode whose name is never used again. If the server refuses the deletion,
 * it is also repeated in the background, because the znode blocks all waiters behind it. The deletion
 * can harm no other program, so it is also allowed under a lost lock.
 */
export function removeUnique(zk: ZooKeeper, path: string): Promise<Removal> {
  return UNDER_NO_LOCK.runInAsyncScope(() => removeInsistently(zk, path))
}

async function removeInsistently(zk: ZooKeeper, path: string): Promise<Removal> {
  const retry = async (error: unknown): Promise<void> => {
    if (mayPass(zk, error) && (await pause(zk, RETRY_MS))) void remove(zk, path).catch(retry)
  }
  try {
    return await removeOwn(zk, path)
  } catch (error) {
    void retry(error)
    throw error
  }
}

/**
 * Deletes an ephemeral znode that this client created. If the deletion takes longer than the
 * session timeout, the promise resolves anyway and the deletion continues in the background. A
 * program can therefore exit while all servers are down.
 */
export function removeOwn(zk: ZooKeeper, path: string): Promise<Removal> {
  return new Promise((resolve, reject) => {
    let isLate = false
    const onLate = (): void => {
      isLate = true
      resolve('unknown')
    }
    const cancel = zk.runtime.clock.after(zk.negotiatedTimeoutMs, onLate)
    const onFailure = (error: unknown): void => {
      // The client has ended for good, and so has its session. The servers delete the session's
      // ephemeral znodes, so the failed deletion is not an error.
      if (zk.isOver) resolve('unknown')
      else if (isLate) report(zk, `deleting ${path}`, error)
      else reject(error as Error)
    }
    let attemptCount = 0
    const attempt = async (): Promise<Removal> => {
      attemptCount += 1
      await zk.delete(path)
      return 'deleted'
    }
    // After an outage, an earlier attempt or the end of the session may have deleted the znode.
    const onAnswer = (removal?: Removal): void =>
      resolve(removal ?? (attemptCount === 1 ? 'missing' : 'unknown'))
    void ifThere(zk, attempt).then(onAnswer, onFailure).finally(cancel)
  })
}
