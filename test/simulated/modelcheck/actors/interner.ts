/*
 * Gives each distinct value a small number as its id. The state of a whole ensemble can then be
 * stored as a short array of ids, and results can be cached by id. So the code under test runs only
 * once for each pair of a server state and an input, and not once for each state of the ensemble.
 */
import { Codec } from '../engine/codec.ts'

export class Interner<T> {
  readonly #codec = new Codec()
  readonly #ids = new Map<string, number>()
  readonly #bytes: Uint8Array[] = []
  readonly #shared: T[] = []

  get size(): number {
    return this.#bytes.length
  }

  idOf(value: T): number {
    const bytes = this.#codec.encode(value)
    const key = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')
    let id = this.#ids.get(key)
    if (id === undefined) {
      id = this.#bytes.length
      this.#ids.set(key, id)
      this.#bytes.push(bytes.slice())
    }
    return id
  }

  /** Returns a new copy of the value with this id. The caller may modify the copy. */
  copyOf(id: number): T {
    return this.#codec.decode(this.#find(id)) as T
  }

  /**
   * Returns the value with this id. All callers get the same object, so they must not modify it.
   */
  valueOf(id: number): Readonly<T> {
    return (this.#shared[id] ??= this.copyOf(id))
  }

  #find(id: number): Uint8Array {
    const bytes = this.#bytes[id]
    if (bytes === undefined) throw new Error(`nothing has the number ${id}`)
    return bytes
  }
}

/**
 * Gives each distinct list of numbers, such as the packets in a queue, a number as its id. The
 * empty list has the id 0.
 */
export class Sequences {
  readonly #lists: (readonly number[])[] = [[]]
  readonly #ids = new Map<string, number>([['', 0]])
  readonly #longer = new Pairs()
  readonly #rests: number[] = []

  idOf(list: readonly number[]): number {
    const key = list.join()
    let id = this.#ids.get(key)
    if (id === undefined) {
      id = this.#lists.length
      this.#lists.push([...list])
      this.#ids.set(key, id)
    }
    return id
  }

  valueOf(id: number): readonly number[] {
    const list = this.#lists[id]
    if (list === undefined) throw new Error(`no list has the number ${id}`)
    return list
  }

  firstOf(id: number): number | undefined {
    return this.valueOf(id)[0]
  }

  lastOf(id: number): number | undefined {
    const list = this.valueOf(id)
    return list[list.length - 1]
  }

  append(id: number, item: number): number {
    let longer = this.#longer.get(id, item)
    if (longer === undefined) {
      longer = this.idOf([...this.valueOf(id), item])
      this.#longer.set(id, item, longer)
    }
    return longer
  }

  /** Returns the id of the list without its first item. */
  restOf(id: number): number {
    return (this.#rests[id] ??= this.idOf(this.valueOf(id).slice(1)))
  }
}

const PAIRS_AT_START = 1 << 10
const LOAD_MAX = 0.5
const MIX = 0x9e3779b1

/** A hash table from pairs of non-negative integers to integers. Entries are never removed. */
export class Pairs {
  /**
   * The slots of the hash table. Each slot consists of three numbers: the first key plus one, the
   * second key, and the value. A 0 in the first position marks an empty slot.
   */
  #table = new Int32Array(3 * PAIRS_AT_START)
  #size = 0

  get(a: number, b: number): number | undefined {
    const at = this.#placeOf(a, b)
    return this.#table[at] === 0 ? undefined : this.#table[at + 2]
  }

  set(a: number, b: number, value: number): void {
    const at = this.#placeOf(a, b)
    if (this.#table[at] === 0) this.#size += 1
    this.#table[at] = a + 1
    this.#table[at + 1] = b
    this.#table[at + 2] = value
    if (3 * this.#size > LOAD_MAX * this.#table.length) this.#grow()
  }

  #placeOf(a: number, b: number): number {
    const table = this.#table
    const mask = table.length / 3 - 1
    const mixed = Math.imul(Math.imul(a, MIX) ^ b, MIX)
    let slot = (mixed ^ (mixed >>> 15)) & mask
    for (;;) {
      const at = 3 * slot
      const first = table[at]
      if (first === 0 || (first === a + 1 && table[at + 1] === b)) return at
      slot = (slot + 1) & mask
    }
  }

  #grow(): void {
    const old = this.#table
    this.#table = new Int32Array(2 * old.length)
    for (let at = 0; at < old.length; at += 3) {
      const first = old[at] ?? 0
      if (first === 0) continue
      const place = this.#placeOf(first - 1, old[at + 1] ?? 0)
      this.#table.set(old.subarray(at, at + 3), place)
    }
  }
}

/** Wraps the function `work` in a cache, so that it runs only once for each pair of arguments. */
export function memoised<T>(work: (a: number, b: number) => T): (a: number, b: number) => T {
  const places = new Pairs()
  const values: T[] = []
  return (a, b) => {
    const known = places.get(a, b)
    if (known !== undefined) return values[known] as T
    const value = work(a, b)
    places.set(a, b, values.length)
    values.push(value)
    return value
  }
}
