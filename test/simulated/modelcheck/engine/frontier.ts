/*
 * A queue of the states that the search has found but not explored yet, all at the same depth. To
 * save memory, the ids and contents of the states are packed into large typed arrays.
 */
import type { Row } from './model.ts'

const CHUNK_ROWS = 1 << 16

export class Frontier {
  readonly #width: number
  readonly #chunks: Int32Array[] = []
  size = 0

  constructor(width: number) {
    this.#width = width
  }

  push(id: number, row: Row): void {
    const at = this.size % CHUNK_ROWS
    if (at === 0) this.#chunks.push(new Int32Array(CHUNK_ROWS * (this.#width + 1)))
    const chunk = this.#chunks.at(-1)
    if (chunk === undefined || row.length !== this.#width) throw new Error('rows are of one width')
    const start = at * (this.#width + 1)
    chunk[start] = id
    chunk.set(row, start + 1)
    this.size += 1
  }

  /**
   * Yields the queued states in order. Each chunk of memory is released once its states have been
   * read.
   */
  *drain(): Generator<{ readonly id: number; readonly row: Row }> {
    const entry = { id: 0, row: new Int32Array(this.#width) }
    let chunk: Int32Array | undefined
    for (let index = 0; index < this.size; index += 1) {
      const at = index % CHUNK_ROWS
      if (at === 0) chunk = this.#chunks.shift()
      if (chunk === undefined) throw new Error('a state of the frontier is gone')
      const start = at * (this.#width + 1)
      entry.id = (chunk[start] ?? 0) >>> 0
      for (let word = 0; word < this.#width; word += 1)
        entry.row[word] = chunk[start + 1 + word] ?? 0
      yield entry
    }
  }
}
