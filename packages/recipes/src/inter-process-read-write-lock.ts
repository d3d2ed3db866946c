/**
 * A lock for many readers or one writer (Curator `InterProcessReadWriteLock`).
 *
 * It has the guarantees of `InterProcessMutex`, and later readers do not overtake a waiting writer.
 * Code that runs inside `writeLock.run` gets the read lock immediately, and can keep it after the
 * write lock is released. The reverse does not work: a reader must release the read lock before it
 * requests the write lock, or the request fails.
 */
import type { CallOptions, ZooKeeper } from '@baton/client'
import { CreateMode } from '@baton/client'
import { withLockOptions } from './call-options.ts'
import type { Lease } from './lease.ts'
import { dataOf, QueueLock } from './lock.ts'
import type { LockOptions } from './lock.ts'
import type { Grant } from './lock-calls.ts'
import { innermost, Scope } from './scope.ts'
import { samePlaceAs } from './sequence-order.ts'
import type { EndTurn } from './turns.ts'
import { acquireInQueue, releaseInBackground } from './wait-queue.ts'
import type { WaitQueue } from './wait-queue.ts'
import { checkRecipe } from './report.ts'

const READ = '__READ__'
const WRITE = '__WRIT__'

export class InterProcessReadWriteLock {
  readonly readLock: QueueLock
  readonly writeLock: QueueLock

  constructor(zk: ZooKeeper, path: string, options?: LockOptions) {
    checkRecipe('InterProcessReadWriteLock', zk, path)
    const data = dataOf(`InterProcessReadWriteLock ${path}`, options)
    const common = { directory: path, data, markers: [READ, WRITE] }
    this.writeLock = new QueueLock(zk, {
      ...common,
      name: WRITE,
      predecessor: (names, at) => names[at - 1],
    })
    this.readLock = new ReadLock(this.writeLock, zk, {
      ...common,
      name: READ,
      predecessor: (names, at) => names.slice(0, at).findLast(name => name.includes(WRITE)),
    })
  }
}

/** The write lock as a reader inside `writer` sees it. A nested writer must not wait for that reader. */
class WriterInReader extends Scope {
  readonly #writer: Scope
  readonly #reader: Lease

  constructor(writer: Scope, reader: Lease, turn: EndTurn) {
    super(writer.recipe, writer.lease, writer.turns, [...writer.within, turn])
    this.outer = writer
    this.#writer = writer
    this.#reader = reader
  }

  override get isOpen(): boolean {
    return this.#writer.isOpen && !this.#reader.isReleased
  }

  override onRelease(run: () => void): void {
    this.#reader.onRelease(run)
  }
}

class ReadLock extends QueueLock {
  readonly #writeLock: QueueLock

  constructor(writeLock: QueueLock, zk: ZooKeeper, queue: WaitQueue) {
    super(zk, queue)
    this.#writeLock = writeLock
  }

  protected override get isShared(): boolean {
    return true
  }

  /** Inside the write lock's `run`, readers take turns with the inner writers. */
  override async grant(enclosing: readonly Scope[], options: CallOptions): Promise<Grant> {
    const writer = innermost(enclosing, this.#writeLock)
    if (writer === undefined) return super.grant(enclosing, options)
    return withLockOptions(this.zk, this.queue.directory, options, async (signal, mayWait) => {
      const { lease: share, endTurn } = await this.takeTurn(writer, signal, mayWait)
      try {
        const lease =
          innermost(enclosing, this)?.lease.share() ?? (await this.#enqueueBeside(share, signal))
        lease.onRelease(endTurn)
        const writing = new WriterInReader(writer, lease, endTurn)
        return { lease, scopes: [new Scope(this, lease), writing] }
      } catch (error) {
        endTurn()
        throw error
      } finally {
        releaseInBackground(this.zk, share)
      }
    })
  }

  /**
   * Acquires the read lock for the holder of the write lock. The reader's znode gets the same
   * sequence number as the writer's znode, so that no other writer can be queued between them.
   */
  async #enqueueBeside(writer: Lease, signal: AbortSignal): Promise<Lease> {
    const number = await samePlaceAs(this.zk, writer.path, WRITE, { signal })
    const queue = { ...this.queue, name: READ + number, mode: CreateMode.ephemeral }
    const lease = await acquireInQueue(this.zk, { ...queue, predecessor: () => undefined }, signal)
    // Check that the caller still holds the write lock. If the session expired while the reader's
    // znode was being created, another writer may now hold the lock.
    try {
      await writer.confirm(signal)
      return lease
    } catch (error) {
      releaseInBackground(this.zk, lease)
      throw error
    }
  }
}
