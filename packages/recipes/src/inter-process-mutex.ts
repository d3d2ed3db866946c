/**
 * An exclusive lock across processes and hosts. It is compatible with Curator's
 * `InterProcessMutex`, so Java programs can contend for the same lock.
 *
 * The lock is granted in request order, and a release wakes only one waiter. If the holder dies,
 * the lock is released when its session expires. A holder that pauses for longer than its session
 * timeout loses the lock, and might write to shared storage before it notices. To guard against
 * this, send `Lease.fencingToken` with each write, and let the storage reject outdated tokens.
 */
import type { ZooKeeper } from '@baton/client'
import { dataOf, QueueLock } from './lock.ts'
import type { LockOptions } from './lock.ts'
import { fifoQueue } from './wait-queue.ts'
import { checkRecipe } from './report.ts'

export class InterProcessMutex extends QueueLock {
  constructor(zk: ZooKeeper, path: string, options?: LockOptions) {
    checkRecipe('InterProcessMutex', zk, path)
    super(zk, fifoQueue(path, 'lock-', dataOf(`InterProcessMutex ${path}`, options)))
  }
}
