/**
 * Makes sure that a znode exists until `close` is called (Curator `PersistentNode`). If the znode
 * is deleted or disappears with a lost session, it is recreated with the latest data.
 *
 * The znode can be absent for a moment before it is recreated. If another program uses the same
 * path, both programs share one znode.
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
  /**
   * The create mode. The default is ephemeral, so that the znode disappears when this program ends.
   */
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

  /**
   * Starts maintaining the znode. Resolves once the znode exists, and rejects if it cannot be
   * created.
   */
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

  /** Writes new data, which is also used whenever the znode is recreated. */
  async setData(data: Data, options: CallOptions = {}): Promise<void> {
    const given = data ?? NO_DATA
    this.#data = given
    const subject = { operation: 'setData', path: this.path, isWrite: true }
    await withCallOptions(this.#zk, subject, options, signal => {
      // If the znode is absent, the background task is about to create it with the new data.
      return ifThere(this.#zk, () => this.#zk.setData(this.path, given, { signal }))
    })
  }

  /** Stops recreating the znode, and deletes it. */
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

  /**
   * Creates the znode. If the znode already exists, for example from this client's previous
   * session, this method updates its data instead.
   */
  async #make(): Promise<void> {
    const zk = this.#zk
    for (;;) {
      const data = this.#data
      try {
        await createWithParents(zk, this.path, data, this.#mode)
        // `setData` may have changed the data while the parents were being created. In that case,
        // loop again to write the new data.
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
