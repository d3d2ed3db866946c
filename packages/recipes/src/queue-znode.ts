/**
 * The parent znode of a queue's items, which must never be deleted. Otherwise the items' numbers
 * would begin again, and a slow consumer would delete a new item in place of the one that it has
 * read.
 */
import { CreateMode, isCode } from '@baton/client'
import type { Stat, ZooKeeper } from '@baton/client'
import { orAbort } from './call-options.ts'
import { keepTrying } from './keep-trying.ts'
import { NO_DATA, withParents } from './own-znode.ts'
import { pin, statOf } from './pin.ts'

export class QueueZnode {
  readonly #zk: ZooKeeper
  readonly #path: string
  #pinnedCzxid: number | undefined

  constructor(zk: ZooKeeper, path: string) {
    this.#zk = zk
    this.#path = path
  }

  /** Creates or pins the znode if needed, and returns its Stat. */
  async prepare(signal: AbortSignal): Promise<Stat> {
    for (;;) {
      const stat = await statOf(this.#zk, this.#path, signal)
      if (stat === undefined) await orAbort(signal, this.#create(signal))
      else if (await this.keep(stat, signal)) return stat
    }
  }

  /** Pins the znode if it may be a container. Returns false if the znode of `stat` has gone. */
  async keep(stat: Stat, signal: AbortSignal): Promise<boolean> {
    const isMarked = stat.version > 0 && stat.mzxid === stat.czxid
    if (isMarked || stat.czxid === this.#pinnedCzxid) return true
    this.#pinnedCzxid = (await pin(this.#zk, this.#path, signal))?.czxid
    return stat.czxid === this.#pinnedCzxid
  }

  /** A write in the txn of its creation marks the znode as persistent, so that it needs no pin. */
  async #create(signal: AbortSignal): Promise<void> {
    const [zk, path] = [this.#zk, this.#path]
    const marked = zk.transaction().create(path, NO_DATA, CreateMode.persistent)
    marked.setData(path, NO_DATA)
    try {
      await keepTrying(zk, () => withParents(zk, path, () => marked.commit({ signal }), { signal }))
    } catch (error) {
      if (!isCode(error, 'nodeExists')) throw error
    }
  }
}
