/*
 * The set of states that the search has visited. For each state it stores a hash, and the parent
 * state and step that first led to it, so that a shortest trace can be built. The entries are
 * stored in chunks of typed arrays that are never copied; only the hash table's index is resized. A
 * state takes 21 bytes plus its share of that index.
 *
 * `spent` has the number of faults of each kind on the path to a state. The search may reach the
 * same state again with at least as many faults of every kind. It then has no more faults left than
 * before, and cannot find anything new, so that visit is skipped.
 */
import type { Hash128 } from './hash128.ts'
import { isNoMore } from './model.ts'

const SLOTS_AT_START = 1 << 12
const LOAD_MAX = 0.6
const CHUNK_BITS = 18
const CHUNK = 1 << CHUNK_BITS
const MASK = CHUNK - 1
const WORDS = 5
const STEPS_MAX = 255

export class StateSet {
  #slots = new Uint32Array(SLOTS_AT_START)
  /**
   * The stored states. Each takes five 32-bit words: three for its hash, one for the id of its
   * parent state, and one for its counters of faults and txns.
   */
  readonly #chunks: Uint32Array[] = []
  readonly #steps: Uint8Array[] = []
  size = 0

  /**
   * Adds a state and returns its id. Returns -1 if the search has already reached this state with
   * the same number of faults or fewer.
   */
  add(hash: Hash128, parent: number, step: number, spent = 0): number {
    const mask = this.#slots.length - 1
    let slot = (hash[0] ?? 0) & mask
    for (let id = this.#slots[slot] ?? 0; id !== 0; id = this.#slots[slot] ?? 0) {
      if (this.#isAt(id - 1, hash, spent)) return -1
      slot = (slot + 1) & mask
    }
    this.#slots[slot] = this.size + 1
    this.#store(hash, parent, step, spent)
    this.size += 1
    if (this.size > LOAD_MAX * this.#slots.length) this.#grow()
    return this.size - 1
  }

  parentOf(id: number): number {
    return this.#wordOf(id, 3)
  }

  stepOf(id: number): number {
    return this.#steps[id >>> CHUNK_BITS]?.[id & MASK] ?? 0
  }

  #wordOf(id: number, word: number): number {
    return this.#chunks[id >>> CHUNK_BITS]?.[(id & MASK) * WORDS + word] ?? 0
  }

  #isAt(id: number, hash: Hash128, spent: number): boolean {
    const chunk = this.#chunks[id >>> CHUNK_BITS]
    if (chunk === undefined) return false
    const at = (id & MASK) * WORDS
    if (chunk[at] !== hash[0] || chunk[at + 1] !== hash[1] || chunk[at + 2] !== hash[2])
      return false
    return isNoMore(chunk[at + 4] ?? 0, spent)
  }

  #store(hash: Hash128, parent: number, step: number, spent: number): void {
    if (step > STEPS_MAX) throw new Error(`a state has more than ${STEPS_MAX} steps`)
    const inChunk = this.size & MASK
    if (inChunk === 0) {
      this.#chunks.push(new Uint32Array(CHUNK * WORDS))
      this.#steps.push(new Uint8Array(CHUNK))
    }
    const chunk = this.#chunks.at(-1)
    const steps = this.#steps.at(-1)
    if (chunk === undefined || steps === undefined) throw new Error('a state has no place')
    const at = inChunk * WORDS
    for (let word = 0; word < 3; word += 1) chunk[at + word] = hash[word] ?? 0
    chunk[at + 3] = parent
    chunk[at + 4] = spent
    steps[inChunk] = step
  }

  #grow(): void {
    const slots = new Uint32Array(2 * this.#slots.length)
    const mask = slots.length - 1
    for (let id = 0; id < this.size; id += 1) {
      let slot = this.#wordOf(id, 0) & mask
      while (slots[slot] !== 0) slot = (slot + 1) & mask
      slots[slot] = id + 1
    }
    this.#slots = slots
  }
}
