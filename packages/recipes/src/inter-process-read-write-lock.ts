/**
 * A lock for many readers or one writer (Curator `InterProcessReadWriteLock`).
 *
 * It has the guarantees of `InterProcessMutex`, and later readers do not overtake a waiting writer.
 * Code that runs inside `writeLock.run` gets the read lock immediately, and can keep it after the
 * write lock is released. The reverse does not work: a reader must release the read lock before it
 * requests the write lock, or it waits forever for its own read lock.
 */
import type { CallOptions, ZooKeeper } from '@baton/client'
import { CreateMode } from '@baton/client'
import { withLockOptions } from './call-options.ts'
import type { Lease } from './lease.ts'
import { dataOf, QueueLock } from './lock.ts'
import type { LockOptions } from './lock.ts'
import { samePlaceAs } from './sequence-order.ts'
import { releaseInBackground } from './wait-queue.ts'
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

class ReadLock extends QueueLock {
  readonly #zk: ZooKeeper
  readonly #writeLock: QueueLock

  constructor(writeLock: QueueLock, zk: ZooKeeper, queue: WaitQueue) {
    super(zk, queue)
    this.#zk = zk
    this.#writeLock = writeLock
  }

  /**
   * Acquires the read lock. If the caller holds the write lock, the reader's znode gets the same
   * sequence number as the writer's znode, so that no other writer can be queued between them.
   */
  override async acquire(options: CallOptions = {}): Promise<Lease> {
    const writer = this.#writeLock.outer
    if (writer === undefined || this.outer !== undefined) return super.acquire(options)
    writer.assertHeld()
    return withLockOptions(this.#zk, this.queue.directory, options, async signal => {
      const number = await samePlaceAs(this.#zk, writer.path, WRITE, { signal })
      const queue = { ...this.queue, name: READ + number, mode: CreateMode.ephemeral }
      const lease = await this.enqueue({ ...queue, predecessor: () => undefined }, { signal })
      // Check that the caller still holds the write lock. If the session expired while the reader's
      // znode was being created, another writer may now hold the lock.
      try {
        writer.assertHeld()
        return lease
      } catch (error) {
        releaseInBackground(this.#zk, lease)
        throw error
      }
    })
  }
}
