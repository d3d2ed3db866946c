/**
 * First in, first out, between programs (Curator `SimpleDistributedQueue`).
 *
 * Guaranteed: whoever takes gets the oldest that is there, and nothing is lost while the taker lives.
 * Not guaranteed: where a connection breaks while an item is taken, two may get it; where it breaks
 * while one is offered, the call rejects with `mayHaveHappened`. It is for some thousand items at a
 * time, since everybody lists them all.
 */
import { CreateMode, orAbsent } from '@baton/client'
import type { CallOptions, Data, ReadOptions, ZooKeeper } from '@baton/client'
import { waitForChange } from './changes.ts'
import { childrenOf, ifThere, isOutage } from './keep-trying.ts'
import { createWithParents, join } from './own-znode.ts'
import { withCallOptions } from './call-options.ts'

const PREFIX = 'qn-'

export class SimpleDistributedQueue {
  readonly #zk: ZooKeeper
  readonly #path: string

  constructor(zk: ZooKeeper, path: string) {
    this.#zk = zk
    this.#path = path
  }

  offer(data: Data, options: CallOptions = {}): Promise<void> {
    const path = join(this.#path, PREFIX)
    return this.#withOptions('offer', options, async signal => {
      for (;;) {
        try {
          const mode = CreateMode.persistentSequential
          await createWithParents(this.#zk, path, data, mode, { signal })
          return
        } catch (error) {
          if (!isOutage(this.#zk, error) || error.mayHaveHappened) throw error
        }
      }
    })
  }

  /** The oldest item, as soon as there is one. */
  take(options: CallOptions = {}): Promise<Data> {
    const path = this.#path
    return this.#withOptions('take', options, async signal => {
      for (;;) {
        const taken = await this.#takeOldest(signal)
        if (taken !== undefined) return taken.data
        const read = (watched: ReadOptions): Promise<boolean> => this.#watchForItems(watched)
        await waitForChange(this.#zk, { path, signal, read, isDone: hasItems => hasItems })
      }
    })
  }

  /** The oldest item; undefined: the queue is empty. */
  poll(options: CallOptions = {}): Promise<{ readonly data: Data } | undefined> {
    return this.#withOptions('poll', options, signal => this.#takeOldest(signal))
  }

  /** The oldest item, which stays. */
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
    const subject = { operation, path: this.#path, isWrite: operation === 'offer' }
    return withCallOptions(this.#zk, subject, options, work)
  }

  async #takeOldest(signal: AbortSignal): Promise<{ readonly data: Data } | undefined> {
    for (const path of await this.#items(signal)) {
      const found = await this.#read(path, signal)
      if (found !== undefined && (await this.#claim(path))) return { data: found.data }
    }
    return undefined
  }

  #read(path: string, signal: AbortSignal): Promise<{ readonly data: Data } | undefined> {
    return ifThere(this.#zk, () => this.#zk.getData(path, { signal }))
  }

  /**
   * Its deleter has it. Where the reply is lost and it is gone, it may have been us: better twice.
   * No signal ends this, or what was taken would be lost.
   */
  async #claim(path: string): Promise<boolean> {
    let mayBeOurs = false
    for (;;) {
      try {
        const deleted = await orAbsent(this.#zk.delete(path).then(() => true))
        return deleted ?? mayBeOurs
      } catch (error) {
        if (!isOutage(this.#zk, error)) throw error
        mayBeOurs ||= error.mayHaveHappened
      }
    }
  }

  async #items(signal: AbortSignal): Promise<readonly string[]> {
    const children = await childrenOf(this.#zk, this.#path, { signal })
    const names = children.filter(name => name.startsWith(PREFIX))
    return names.toSorted().map(name => join(this.#path, name))
  }

  async #watchForItems(options: ReadOptions): Promise<boolean> {
    const found = await orAbsent(this.#zk.getChildren(this.#path, options))
    if (found !== undefined) return found.children.some(name => name.startsWith(PREFIX))
    return (await this.#zk.exists(this.#path, options)) !== undefined
  }
}
