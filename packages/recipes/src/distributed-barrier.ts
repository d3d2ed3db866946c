/**
 * Blocks all waiting programs until the barrier is removed (Curator `DistributedBarrier`). The
 * barrier is set as long as its znode exists.
 */
import { CreateMode } from '@baton/client'
import type { CallOptions, ZooKeeper } from '@baton/client'
import { waitForAbsence } from './changes.ts'
import { remove } from './keep-trying.ts'
import { createIfAbsent } from './own-znode.ts'
import { withCallOptions } from './call-options.ts'
import { checkRecipe } from './report.ts'

export class DistributedBarrier {
  readonly #zk: ZooKeeper
  readonly #path: string

  constructor(zk: ZooKeeper, path: string) {
    checkRecipe('DistributedBarrier', zk, path)
    this.#zk = zk
    this.#path = path
  }

  /** Sets the barrier. It also succeeds if the barrier is already set. */
  setBarrier(options: CallOptions = {}): Promise<void> {
    const subject = { operation: 'setBarrier', path: this.#path, writes: 'directly' } as const
    return withCallOptions(this.#zk, subject, options, async signal => {
      await createIfAbsent(this.#zk, this.#path, null, CreateMode.persistent, { signal })
    })
  }

  /** Removes the barrier, which releases all waiting programs. */
  removeBarrier(options: CallOptions = {}): Promise<void> {
    const subject = { operation: 'removeBarrier', path: this.#path, writes: 'directly' } as const
    return withCallOptions(this.#zk, subject, options, signal => {
      return remove(this.#zk, this.#path, { signal })
    })
  }

  /** Waits until the barrier is removed. Resolves immediately if the barrier is not set. */
  waitOnBarrier(options: CallOptions = {}): Promise<void> {
    const subject = { operation: 'waitOnBarrier', path: this.#path }
    return withCallOptions(this.#zk, subject, options, async signal => {
      while (!(await waitForAbsence(this.#zk, this.#path, signal)));
    })
  }
}
