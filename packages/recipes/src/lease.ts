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
import { EventType } from '@baton/client'
import type { WatchedEvent, ZooKeeper } from '@baton/client'
import type { Cancel } from '@baton/runtime'
import { stopWatching } from './changes.ts'
import { ifThere, keepTrying, mayPass, remove, RETRY_MS } from './keep-trying.ts'
import { pause } from './pause.ts'
import type { OwnZnode } from './own-znode.ts'
import { report } from './report.ts'
import { SessionGuard } from './session-guard.ts'

export class Lease {
  /** The `czxid` of the holder's znode, which is greater than the token of every earlier holder. */
  readonly fencingToken: number
  readonly path: string
  readonly #hold: Hold
  #isReleased = false
  #wasLost = false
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
   * process might hold the lock.
   */
  get signal(): AbortSignal {
    return this.#hold.lost.signal
  }

  /**
   * True while this process is known to hold the lease. It is false if the lease was released or
   * its session might have expired, and the holder must then stop writing.
   */
  get isHeld(): boolean {
    return !this.#isReleased && this.#hold.isHeld
  }

  /**
   * Releases the lease by deleting its znode. If no server is reachable, the promise resolves after
   * the session timeout at the latest, and the deletion continues in the background. A second call
   * has no effect.
   */
  async release(): Promise<void> {
    if (this.#isReleased) return
    this.#isReleased = true
    this.#wasLost = !this.#hold.isHeld
    this.#hold.count -= 1
    for (const run of this.#onRelease.splice(0)) run()
    if (this.#hold.count === 0 && (await this.#hold.end()) === 'missing') this.#wasLost = true
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release()
  }

  /** @internal */
  get isReleased(): boolean {
    return this.#isReleased
  }

  /** @internal After the release, this is `path` if the lease may have been lost before. */
  get lostPath(): string | undefined {
    return this.#wasLost ? this.path : undefined
  }

  /** @internal Calls `run` when the release begins. */
  onRelease(run: () => void): void {
    this.#onRelease.push(run)
  }

  /** @internal Throws if the lease may have been lost. */
  assertHeld(): void {
    if (!this.isHeld)
      throw new Error(`${this.path} may be lost, so a nested lock cannot be acquired`)
  }

  /** @internal Aborts the lease's `signal`, which asks the holder to stop and release the lease. */
  requestRelease(): void {
    this.#hold.lost.abort(new Error(`${this.path} should be released`))
  }

  /** @internal Creates another lease on the same znode, which is deleted when both are released. */
  share(): Lease {
    this.assertHeld()
    return new Lease(this.#hold)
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
  readonly #zk: ZooKeeper
  readonly #guard: SessionGuard
  readonly #stop: Cancel
  #hasEnded = false

  constructor(zk: ZooKeeper, own: OwnZnode) {
    this.own = own
    this.#zk = zk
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
    const read = keepTrying(this.#zk, () => this.#zk.exists(path, this.#watch))
    const onFailure = (error: unknown): void => {
      if (!this.#hasEnded && !this.#zk.isOver) report(this.#zk, `watching ${path}`, error)
    }
    read.then(stat => (stat === undefined ? this.#onAbsent() : undefined), onFailure)
  }

  #onAbsent(): void {
    // The read has set a watch for the creation of the znode, which would never fire.
    void stopWatching(this.#zk, [this.own.path], this.#watch)
    this.#onDeleted()
  }

  #onDeleted(): void {
    if (this.#hasEnded) return
    this.lost.abort(
      new Error(`${this.own.path} was deleted, so another program may now hold the lock`),
    )
  }

  get isHeld(): boolean {
    return !this.lost.signal.aborted && this.#guard.isAlive
  }

  async end(): Promise<Removal> {
    this.#hasEnded = true
    this.#stop()
    this.#zk.unwatch(this.own.path, this.#watch)
    return removeUnique(this.#zk, this.own.path)
  }
}

/** `missing` means that somebody else had deleted the znode, which its watch may not show yet. */
type Removal = 'missing' | 'done'

/**
 * Like `removeOwn`, for a znode whose name is never used again. If the server refuses the deletion,
 * it is also repeated in the background, because the znode blocks all waiters behind it.
 */
export async function removeUnique(zk: ZooKeeper, path: string): Promise<Removal> {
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
      resolve('done')
    }
    const cancel = zk.runtime.clock.after(zk.negotiatedTimeoutMs, onLate)
    const onFailure = (error: unknown): void => {
      // The client has ended for good, and so has its session. The servers delete the session's
      // ephemeral znodes, so the failed deletion is not an error.
      if (zk.isOver) resolve('done')
      else if (isLate) report(zk, `deleting ${path}`, error)
      else reject(error as Error)
    }
    let attemptCount = 0
    const attempt = async (): Promise<Removal> => {
      attemptCount += 1
      await zk.delete(path)
      return 'done'
    }
    // After an outage, an earlier attempt or the end of the session may have deleted the znode.
    const onAnswer = (removal?: Removal): void =>
      resolve(removal ?? (attemptCount === 1 ? 'missing' : 'done'))
    void ifThere(zk, attempt).then(onAnswer, onFailure).finally(cancel)
  })
}
