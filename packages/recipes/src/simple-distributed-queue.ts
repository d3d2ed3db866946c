/**
 * A first-in, first-out queue that several programs share (Curator `SimpleDistributedQueue`).
 *
 * A consumer gets the oldest item, and no item is lost as long as the consumer keeps running. If a
 * connection breaks during `take`, two consumers might get the same item. If it breaks during
 * `offer`, the item might have been added, and the call rejects with an error whose
 * `mayHaveHappened` property is true. To find the oldest item, a consumer lists all items, so the
 * queue should hold at most a few thousand.
 */
import { CreateMode, ErrorCode, onAbort, orAbsent, toData, ZooKeeperError } from '@baton/client'
import type { CallOptions, Data, ReadOptions, ZooKeeper } from '@baton/client'
import { waitForChange } from './changes.ts'
import { ifThere, isOutage, keepTrying } from './keep-trying.ts'
import { createIfAbsent, createWithParents, join, uuid } from './own-znode.ts'
import { orAbort, withCallOptions } from './call-options.ts'
import { listInOrder, mayRepeatNumbers } from './sequence-order.ts'
import { checkRecipe, report } from './report.ts'

const PREFIX = 'qn-'
const NUMBER_LENGTH = 10
/** After a timeout or an abort, `take` and `poll` wait this long for the reply to their deletion. */
const LAST_REPLY_MS = 500

export class SimpleDistributedQueue {
  readonly #zk: ZooKeeper
  readonly #path: string

  constructor(zk: ZooKeeper, path: string) {
    checkRecipe('SimpleDistributedQueue', zk, path)
    this.#zk = zk
    this.#path = path
  }

  offer(data: Data | string, options: CallOptions = {}): Promise<void> {
    return this.#withOptions('offer', options, async signal => {
      for (;;) {
        try {
          const path = join(this.#path, await orAbort(signal, this.#nextPrefix(signal)))
          const mode = CreateMode.persistentSequential
          await createWithParents(this.#zk, path, toData(data), mode, { signal })
          return
        } catch (error) {
          if (!isOutage(this.#zk, error) || error.mayHaveHappened) throw error
        }
      }
    })
  }

  /**
   * Returns the name of a new item without its number. No name may be used twice, because a slow
   * consumer would delete the new item in place of the one that it has read.
   */
  async #nextPrefix(signal: AbortSignal): Promise<string> {
    const zk = this.#zk
    const stat = await keepTrying(zk, () => zk.exists(this.#path, { signal }))
    return stat !== undefined && mayRepeatNumbers(stat) ? `${PREFIX}${uuid(zk)}-${PREFIX}` : PREFIX
  }

  /** Removes and returns the oldest item, waiting until there is an item. */
  take(options: CallOptions = {}): Promise<Data> {
    const path = this.#path
    return this.#withOptions('take', options, async signal => {
      for (;;) {
        const taken = await this.#takeOldest(signal)
        if (taken !== undefined) return taken.data
        const read = (watched: ReadOptions): Promise<boolean> => this.#watchForItems(watched)
        const isDone = (hasItems: boolean): boolean => hasItems
        await orAbort(signal, waitForChange(this.#zk, { path, signal, read, isDone }))
      }
    })
  }

  /** Removes and returns the oldest item, or returns undefined if the queue is empty. */
  poll(options: CallOptions = {}): Promise<{ readonly data: Data } | undefined> {
    return this.#withOptions('poll', options, signal => this.#takeOldest(signal))
  }

  /** Returns the oldest item without removing it, or undefined if the queue is empty. */
  peek(options: CallOptions = {}): Promise<{ readonly data: Data } | undefined> {
    return this.#withOptions('peek', options, async signal => {
      for (const path of await this.#items(signal)) {
        const found = await this.#read(path, signal)
        if (found !== undefined) return { data: found.data }
      }
      return undefined
    })
  }

  #withOptions<T>(
    operation: string,
    options: CallOptions,
    work: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    return withCallOptions(
      this.#zk,
      { operation, path: this.#path, writes: 'directly' },
      options,
      work,
    )
  }

  async #takeOldest(signal: AbortSignal): Promise<{ readonly data: Data } | undefined> {
    for (const path of await this.#items(signal)) {
      const found = await this.#read(path, signal)
      if (found !== undefined && (await this.#claim(path, found.data, signal)))
        return { data: found.data }
    }
    return undefined
  }

  #read(path: string, signal: AbortSignal): Promise<{ readonly data: Data } | undefined> {
    return orAbort(
      signal,
      ifThere(this.#zk, () => this.#zk.getData(path, { signal })),
    )
  }

  /**
   * Claims an item for this consumer, and returns true on success. An abort must not lose an item
   * whose deletion is on its way. So the call waits a moment longer for the reply. After that, it
   * rejects, and the item is put back.
   */
  async #claim(path: string, data: Data, signal: AbortSignal): Promise<boolean> {
    const zk = this.#zk
    signal.throwIfAborted()
    const deleting = this.#delete(path, signal)
    const late = new AbortController()
    const giveUp = (): void => {
      // A closing client cannot put the item back, and its own time limit ends the deletion.
      if (zk.isOver) return
      this.#putBack(path, data, deleting)
      late.abort(new ZooKeeperError(ErrorCode.requestTimeout, { isUnanswered: true }))
    }
    let cancel = (): void => {}
    const forget = onAbort(signal, () => (cancel = zk.runtime.clock.after(LAST_REPLY_MS, giveUp)))
    try {
      return await orAbort(late.signal, deleting)
    } finally {
      forget()
      cancel()
    }
  }

  /**
   * Deletes an item's znode. If the reply is lost and a retry finds no znode, either this consumer
   * or another one has deleted it. The method then returns true, because delivering an item twice
   * is better than losing it.
   */
  async #delete(path: string, signal: AbortSignal): Promise<boolean> {
    for (let mayBeOurs = false; ;) {
      try {
        const deleted = await orAbsent(this.#zk.delete(path).then(() => true))
        return deleted ?? mayBeOurs
      } catch (error) {
        if (!isOutage(this.#zk, error))
          throw mayBeOurs ? Object.assign(error as Error, { mayHaveHappened: true }) : error
        mayBeOurs ||= error.mayHaveHappened
        if (!mayBeOurs) signal.throwIfAborted()
      }
    }
  }

  /**
   * Creates an item again, unless `deleting` shows that this consumer has not deleted it. If the
   * program closes its client first, the request goes out right behind the deletion.
   */
  #putBack(path: string, data: Data, deleting: Promise<boolean>): void {
    const zk = this.#zk
    // The new name begins with the item's number, which keeps its place for Curator's consumers too.
    const at = path.lastIndexOf(PREFIX)
    const name = `${path.slice(at, at + PREFIX.length + NUMBER_LENGTH)}-${uuid(zk)}`
    let isDecided = false
    const decide = (mayBeOurs: boolean): void => {
      if (isDecided) return
      isDecided = true
      forget()
      if (!mayBeOurs) return
      createIfAbsent(zk, join(this.#path, name), data, CreateMode.persistent).catch(
        (error: unknown) => report(zk, `the item ${path} may be lost: putting it back`, error),
      )
    }
    const forget = zk.beforeClose(() => decide(true))
    deleting.then(decide, (error: ZooKeeperError) => decide(error.mayHaveHappened))
  }

  async #items(signal: AbortSignal): Promise<readonly string[]> {
    const sequence = { directory: this.#path, markers: [PREFIX] }
    const names = await orAbort(signal, listInOrder(this.#zk, sequence, { signal }))
    return names.filter(name => name.startsWith(PREFIX)).map(name => join(this.#path, name))
  }

  async #watchForItems(options: ReadOptions): Promise<boolean> {
    const found = await orAbsent(this.#zk.getChildren(this.#path, options))
    if (found !== undefined) return found.children.some(name => name.startsWith(PREFIX))
    return (await this.#zk.exists(this.#path, options)) !== undefined
  }
}
