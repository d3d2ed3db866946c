/*
 * Encodes plain data to bytes and back: numbers, strings, bigints, booleans, null, undefined,
 * arrays, plain objects, Maps, Sets and Uint8Arrays.
 *
 * The encoding is canonical. The keys of objects, Maps and Sets are sorted, and an undefined
 * property is left out. So equal states have equal bytes, and decoding is a much faster copy than
 * structuredClone. Strings, large numbers and the key lists of objects are written as indexes into
 * tables that only grow. Frozen objects are stored the same way, since states can share them.
 */
const TAG = {
  undefined: 0,
  null: 1,
  true: 2,
  false: 3,
  number: 4,
  text: 5,
  bigint: 6,
  array: 7,
  object: 8,
  map: 9,
  set: 10,
  bytes: 11,
  frozen: 12,
  /**
   * The first tag for small integers, whose value is stored in the tag itself. This tag means
   * SMALL_MIN, the next one SMALL_MIN + 1, and so on.
   */
  small: 13,
} as const

const SMALL_MIN = -2
const SMALL_MAX = 255 - TAG.small + SMALL_MIN
const BYTES_AT_START = 4096
const DEPTH_MAX = 40

type Key = string | number

/** Assigns an index to each distinct value. */
class Table<T> {
  readonly values: T[] = []
  readonly #ids = new Map<T, number>()

  idOf(value: T): number {
    let id = this.#ids.get(value)
    if (id === undefined) {
      id = this.values.length
      this.#ids.set(value, id)
      this.values.push(value)
    }
    return id
  }
}

/** Assigns an index to each distinct set of object keys. The order of the keys does not matter. */
class Shapes {
  readonly sorted: (readonly string[])[] = []
  readonly #ids = new Map<string, number>()

  idOf(keys: readonly string[]): number {
    const text = keys.join('\n')
    let id = this.#ids.get(text)
    if (id === undefined) {
      const sorted = [...keys].sort()
      const canonical = sorted.join('\n')
      id = this.#ids.get(canonical)
      if (id === undefined) {
        id = this.sorted.length
        this.sorted.push(sorted)
        this.#ids.set(canonical, id)
      }
      this.#ids.set(text, id)
    }
    return id
  }
}

export class Codec {
  readonly #texts = new Table<string>()
  readonly #numbers = new Table<number>()
  readonly #bigints = new Table<bigint>()
  readonly #frozen = new Table<object>()
  readonly #shapes = new Shapes()
  #bytes = new Uint8Array(BYTES_AT_START)
  #at = 0

  /**
   * Encodes a value to bytes. The next call overwrites the returned bytes, so copy them to keep
   * them.
   */
  encode(value: unknown): Uint8Array {
    this.#at = 0
    this.#write(value, 0)
    return this.#bytes.subarray(0, this.#at)
  }

  decode(bytes: Uint8Array): unknown {
    const reading = { bytes, at: 0 }
    return this.#read(reading)
  }

  #byte(value: number): void {
    if (this.#at === this.#bytes.length) {
      const larger = new Uint8Array(this.#bytes.length * 2)
      larger.set(this.#bytes)
      this.#bytes = larger
    }
    this.#bytes[this.#at] = value
    this.#at += 1
  }

  #count(value: number): void {
    let left = value
    for (; left > 127; left >>>= 7) this.#byte((left & 127) | 128)
    this.#byte(left)
  }

  #tagged(tag: number, count: number): void {
    this.#byte(tag)
    this.#count(count)
  }

  #write(value: unknown, depth: number): void {
    if (depth > DEPTH_MAX) throw new Error('a state is nested too deep, or holds itself')
    switch (typeof value) {
      case 'undefined':
        return this.#byte(TAG.undefined)
      case 'boolean':
        return this.#byte(value ? TAG.true : TAG.false)
      case 'string':
        return this.#tagged(TAG.text, this.#texts.idOf(value))
      case 'bigint':
        return this.#tagged(TAG.bigint, this.#bigints.idOf(value))
      case 'number':
        return this.#writeNumber(value)
      case 'object':
        return value === null ? this.#byte(TAG.null) : this.#writeObject(value, depth + 1)
      default:
        throw new Error(`a state holds a ${typeof value}: it is not plain data`)
    }
  }

  #writeNumber(value: number): void {
    const isSmall = Number.isInteger(value) && value >= SMALL_MIN && value <= SMALL_MAX
    if (isSmall) this.#byte(TAG.small + value - SMALL_MIN)
    else this.#tagged(TAG.number, this.#numbers.idOf(value))
  }

  #writeObject(value: object, depth: number): void {
    if (Array.isArray(value)) {
      this.#tagged(TAG.array, value.length)
      for (const item of value) this.#write(item, depth)
    } else if (value instanceof Map) this.#writeMap(value, depth)
    else if (value instanceof Set) {
      this.#tagged(TAG.set, value.size)
      for (const item of sortedKeys(value)) this.#write(item, depth)
    } else if (value instanceof Uint8Array) {
      this.#tagged(TAG.bytes, value.length)
      for (const byte of value) this.#byte(byte)
    } else if (Object.isFrozen(value)) this.#tagged(TAG.frozen, this.#frozen.idOf(value))
    else this.#writePlain(value as Readonly<Record<string, unknown>>, depth)
  }

  #writeMap(value: ReadonlyMap<unknown, unknown>, depth: number): void {
    this.#tagged(TAG.map, value.size)
    for (const key of sortedKeys(value.keys())) {
      this.#write(key, depth)
      this.#write(value.get(key), depth)
    }
  }

  #writePlain(value: Readonly<Record<string, unknown>>, depth: number): void {
    const prototype: unknown = Object.getPrototypeOf(value)
    if (prototype !== Object.prototype && prototype !== null) {
      throw new Error(`a state holds a ${value.constructor.name}: it is not plain data`)
    }
    let keys = Object.keys(value)
    if (keys.some(key => value[key] === undefined)) {
      keys = keys.filter(key => value[key] !== undefined)
    }
    const shape = this.#shapes.idOf(keys)
    this.#tagged(TAG.object, shape)
    for (const key of this.#shapes.sorted[shape] ?? []) this.#write(value[key], depth)
  }

  #readCount(from: Reading): number {
    let value = 0
    for (let shift = 0; ; shift += 7) {
      const byte = from.bytes[from.at++] ?? 0
      value |= (byte & 127) << shift
      if (byte < 128) return value
    }
  }

  #read(from: Reading): unknown {
    const tag = from.bytes[from.at++] ?? 0
    if (tag >= TAG.small) return tag - TAG.small + SMALL_MIN
    if (tag <= TAG.false) return [undefined, null, true, false][tag]
    const count = this.#readCount(from)
    switch (tag) {
      case TAG.number:
        return this.#numbers.values[count]
      case TAG.text:
        return this.#texts.values[count]
      case TAG.bigint:
        return this.#bigints.values[count]
      case TAG.frozen:
        return this.#frozen.values[count]
      case TAG.bytes:
        return from.bytes.slice(from.at, (from.at += count))
      case TAG.object:
        return this.#readPlain(from, this.#shapes.sorted[count] ?? [])
      case TAG.array:
        return this.#readItems(from, count)
      case TAG.set:
        return new Set(this.#readItems(from, count))
      default:
        return this.#readMap(from, count)
    }
  }

  #readItems(from: Reading, count: number): unknown[] {
    const items: unknown[] = new Array<unknown>(count)
    for (let at = 0; at < count; at += 1) items[at] = this.#read(from)
    return items
  }

  #readMap(from: Reading, count: number): Map<unknown, unknown> {
    const map = new Map<unknown, unknown>()
    for (let at = 0; at < count; at += 1) {
      const key = this.#read(from)
      map.set(key, this.#read(from))
    }
    return map
  }

  #readPlain(from: Reading, keys: readonly string[]): Record<string, unknown> {
    const value: Record<string, unknown> = {}
    for (const key of keys) value[key] = this.#read(from)
    return value
  }
}

interface Reading {
  readonly bytes: Uint8Array
  at: number
}

/** Sorts the keys of a Map or Set. Objects are not allowed as keys. */
function sortedKeys(keys: Iterable<unknown>): readonly unknown[] {
  const list = [...keys]
  if (list.length < 2) return list
  for (const key of list) {
    if (typeof key === 'object') throw new Error('a Map or Set of a state has an object for a key')
  }
  return (list as Key[]).sort((a, b) => (a < b ? -1 : a > b ? 1 : 0))
}
