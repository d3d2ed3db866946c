/**
 * The parent znode of a queue's items, which must never be deleted. Otherwise the items' numbers
 * would begin again, and a slow consumer would delete a new item in place of the one that it has
 * read.
 */
import { wasCreated } from '@baton/client'
import type { Stat, ZooKeeper } from '@baton/client'
import { orAbort } from './call-options.ts'
import { keepTrying } from './keep-trying.ts'
import { createEmpty } from './own-znode.ts'
import { pinIfBlank, statOf } from './pin.ts'

export class QueueZnode {
  readonly #zk: ZooKeeper
  readonly #path: string
  #lastingCzxid: number | undefined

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

  /** Pins the znode if it is blank. Returns false if the znode of `stat` has gone. */
  async keep(stat: Stat, signal: AbortSignal): Promise<boolean> {
    if (stat.czxid === this.#lastingCzxid) return true
    this.#lastingCzxid = (await pinIfBlank(this.#zk, this.#path, stat, signal))?.czxid
    return stat.czxid === this.#lastingCzxid
  }

  #create(signal: AbortSignal): Promise<boolean> {
    return wasCreated(keepTrying(this.#zk, () => createEmpty(this.#zk, this.#path, signal)))
  }
}
