/**
 * Decides when a cache reads which znodes. A round reads the znodes that were stale when it began,
 * and those that it discovers. Znodes that become stale meanwhile belong to the next round. So a
 * change is visible after two rounds at most, however often other changes arrive.
 */

/** Limits concurrent reads, so that a large tree cannot fill the client's request queue. */
export const READS_MAX = 256

interface Reader {
  /** Reads a znode, and returns the further znodes that this round must read. Never rejects. */
  read(path: string, wasStale: boolean): Promise<readonly string[]>
  onRoundEnd(): void
}

export class ReadRounds {
  readonly #reader: Reader
  #stale = new Set<string>()
  #newest = Promise.resolve()

  constructor(reader: Reader) {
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
    // All workers take their paths from this one iterator.
    const left = paths.values()
    const work = async (): Promise<void> => {
      for (const path of left) {
        for (const found of await this.#reader.read(path, wereStale)) further.add(found)
      }
    }
    await Promise.all(Array.from({ length: Math.min(paths.size, READS_MAX) }, work))
    return further
  }
}
