/**
 * A znode that is there for as long as this program wants it (Curator `PersistentNode`): after a lost
 * session, or when somebody deletes it, it is made again.
 *
 * Guaranteed: it comes back, with the last data given. Not guaranteed: that it is never absent; nor
 * that it is ours alone, where another program keeps the same path.
 */
import { checkOptions, CreateMode, isCode } from '@baton/client'
import type { CallOptions, Data, ZooKeeper } from '@baton/client'
import { waitForAbsence } from './changes.ts'
import { ifThere, isOutage } from './keep-trying.ts'
import { removeOwn } from './lease.ts'
import { createWithParents, NO_DATA } from './own-znode.ts'
import { orAbort, withCallOptions } from './call-options.ts'
import { Task } from './task.ts'
import { deleteInBackground } from './wait-queue.ts'

export interface PersistentNodeOptions {
  /** Absent: ephemeral, so that it goes with this program. */
  readonly mode?:
    | typeof CreateMode.ephemeral
    | typeof CreateMode.persistent
    | 'ephemeral'
    | 'persistent'
}

export class PersistentNode {
  readonly path: string
  readonly #zk: ZooKeeper
  readonly #mode: NonNullable<PersistentNodeOptions['mode']>
  readonly #task: Task
  #data: Data
  #isThere = false
  #onThere: (() => void)[] = []

  constructor(zk: ZooKeeper, path: string, data: Data, options: PersistentNodeOptions = {}) {
    checkOptions(`PersistentNode ${path}`, options, { mode: true })
    this.path = path
    this.#zk = zk
    this.#data = data ?? NO_DATA
    this.#mode = options.mode ?? CreateMode.ephemeral
    this.#task = new Task(zk, `PersistentNode ${path}`)
  }

  /** Resolves when the znode is there for the first time; rejects where it can never be. */
  start(options: CallOptions = {}): Promise<void> {
    this.#task.start(signal => this.#keep(signal))
    return this.untilThere(options)
  }

  untilThere(options: CallOptions = {}): Promise<void> {
    const subject = { operation: 'untilThere', path: this.path }
    return withCallOptions(this.#zk, subject, options, signal => {
      if (this.#isThere) return Promise.resolve()
      const there = new Promise<void>(resolve => this.#onThere.push(resolve))
      return orAbort(this.#task.failure, orAbort(signal, there))
    })
  }

  get data(): Data {
    return this.#data
  }

  /** Resolves when the znode has it; whenever it is made again, it is made with it. */
  async setData(data: Data, options: CallOptions = {}): Promise<void> {
    const given = data ?? NO_DATA
    this.#data = given
    const subject = { operation: 'setData', path: this.path, isWrite: true }
    await withCallOptions(this.#zk, subject, options, signal => {
      // An absent one is on its way already.
      return ifThere(this.#zk, () => this.#zk.setData(this.path, given, { signal }))
    })
  }

  /** Deletes the znode. */
  async close(): Promise<void> {
    await this.#task.close()
    if (!this.#isThere) return
    this.#isThere = false
    await removeOwn(this.#zk, this.path)
  }

  async #keep(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await orAbort(signal, this.#make(), () => deleteInBackground(this.#zk, this))
      this.#isThere = true
      for (const resolve of this.#onThere.splice(0)) resolve()
      while (!(await waitForAbsence(this.#zk, this.path, signal)));
    }
  }

  /** A znode that exists already may be left from our last session: we watch until it is deleted. */
  async #make(): Promise<void> {
    const zk = this.#zk
    for (;;) {
      const data = this.#data
      try {
        await createWithParents(zk, this.path, data, this.#mode)
        // The program may have set other data while the parents were made.
        if (data === this.#data) return
      } catch (error) {
        if (isCode(error, 'nodeExists')) {
          const set = await ifThere(zk, () => zk.setData(this.path, this.#data))
          if (set !== undefined) return
        } else if (!isOutage(zk, error)) throw error
      }
    }
  }
}
