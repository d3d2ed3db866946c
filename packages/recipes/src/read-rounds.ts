/**
 * Decides when a cache reads which znodes. A round reads the znodes that were stale when it began,
 * and those that it discovers. Znodes that become stale meanwhile belong to the next round. So a
 * change is visible after two rounds at most, however often other changes arrive.
 */
import type { ZooKeeper } from '@baton/client'

interface Reader {
  /** Reads a znode, and returns the further znodes that this round must read. Never rejects. */
  read(path: string, wasStale: boolean): Promise<readonly string[]>
  onRoundEnd(): void
}

export class ReadRounds {
  readonly #zk: ZooKeeper
  readonly #reader: Reader
  #stale = new Set<string>()
  #newest = Promise.resolve()

  constructor(zk: ZooKeeper, reader: Reader) {
    this.#zk = zk
    this.#reader = reader
  }

  /** Resolves when every znode that has been marked so far has been read. */
  get caughtUp(): Promise<void> {
    return this.#newest
  }

  markStale(path: string): void {
    if (this.#stale.size === 0) this.#newest = this.#newest.then(() => this.#runRound())
    this.#stale.add(path)
  }

  async #runRound(): Promise<void> {
    const stale = this.#stale
    this.#stale = new Set()
    for (let paths = stale; paths.size > 0;) paths = await this.#readAll(paths, paths === stale)
    this.#reader.onRoundEnd()
  }

  async #readAll(paths: ReadonlySet<string>, wereStale: boolean): Promise<Set<string>> {
    const further = new Set<string>()
    await this.#zk.budget.each([...paths], async path => {
      for (const found of await this.#reader.read(path, wereStale)) further.add(found)
    })
    return further
  }
}
