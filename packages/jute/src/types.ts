import { JuteError, Reader } from './reader.ts'
import { Writer } from './writer.ts'

/** A jute type: a reader and a writer that are inverses of each other. */
export interface Type<T> {
  readonly name: string
  read(reader: Reader): T
  write(writer: Writer, value: T): void
}

export type TypeOf<R> = R extends Type<infer T> ? T : never

export const int: Type<number> = {
  name: 'int',
  read: reader => reader.int(),
  write: (writer, value) => writer.int(value),
}

/** A 64-bit integer that is represented as a number. It is used for zxids, times and counts. */
export const long: Type<number> = {
  name: 'long',
  read: reader => reader.long(),
  write: (writer, value) => writer.long(value),
}

/**
 * A 64-bit integer that is represented as a BigInt. It is used for session IDs, digests and
 * `ephemeralOwner`.
 */
export const long64: Type<bigint> = {
  name: 'long64',
  read: reader => reader.long64(),
  write: (writer, value) => writer.long64(value),
}

export const boolean: Type<boolean> = {
  name: 'boolean',
  read: reader => reader.boolean(),
  write: (writer, value) => writer.boolean(value),
}

/**
 * The jute type `buffer`: a byte array or null. Null and an empty array are encoded differently.
 * The reader returns a view of its input instead of a copy.
 */
export const buffer: Type<Uint8Array | null> = {
  name: 'buffer',
  read: reader => reader.bytes(),
  write: (writer, value) => writer.bytes(value),
}

/** A string that must not be null. Reading a null throws `JuteError`. */
export const ustring: Type<string> = {
  name: 'ustring',
  read(reader) {
    const value = reader.string()
    if (value === null) throw new JuteError('ustring: the value must not be null')
    return value
  },
  write: (writer, value) => writer.string(value),
}

/**
 * A string type that reads null as an empty string. It is needed because kazoo, the Python client
 * for ZooKeeper, encodes an empty string as null.
 */
export const emptiable: Type<string> = {
  name: 'ustring',
  read: reader => reader.string() ?? '',
  write: (writer, value) => writer.string(value),
}

/**
 * A vector type. It exposes its element type so that tests and tools can inspect record
 * definitions.
 */
export interface VectorType<T, V> extends Type<V> {
  readonly element: Type<T>
  readonly nullable: boolean
}

/** A vector that must not be null. */
export function vector<T>(element: Type<T>): VectorType<T, readonly T[]> {
  const inner = nullableVector(element)
  return {
    name: inner.name,
    element,
    nullable: false,
    read(reader) {
      const value = inner.read(reader)
      if (value === null) throw new JuteError(`${inner.name}: the value must not be null`)
      return value
    },
    write: inner.write,
  }
}

export function nullableVector<T>(element: Type<T>): VectorType<T, readonly T[] | null> {
  const name = `vector<${element.name}>`
  return {
    name,
    element,
    nullable: true,
    read(reader) {
      const count = reader.int()
      if (count === -1) return null
      // Every element takes at least one byte. The vector therefore cannot have more elements than
      // there are bytes left in the input.
      if (count < 0 || count > reader.remaining)
        throw new JuteError(`${name}: invalid element count ${count}`)
      const values: T[] = []
      for (let i = 0; i < count; i++) values.push(element.read(reader))
      return values
    },
    write(writer, values) {
      if (values === null) return writer.int(-1)
      writer.int(values.length)
      for (const value of values) element.write(writer, value)
    },
  }
}

// eslint-disable-next-line @typescript-eslint/no-explicit-any -- fields can have any type
export type AnyType = Type<any>
export type Fields = Readonly<Record<string, AnyType>>
export type RecordOf<F extends Fields> = { readonly [K in keyof F]: TypeOf<F[K]> }

export interface RecordType<F extends Fields> extends Type<RecordOf<F>> {
  readonly fields: F
}

/** Defines a record. Its fields are encoded in the order listed, without tags. */
export function record<F extends Fields>(name: string, fields: F): RecordType<F> {
  const rows = Object.entries(fields) as [string, Type<unknown>][]
  return {
    name,
    fields,
    read(reader) {
      const value: Record<string, unknown> = {}
      for (const [key, type] of rows) value[key] = type.read(reader)
      return value as RecordOf<F>
    },
    write(writer, value) {
      const source = value as Record<string, unknown>
      for (const [key, type] of rows) type.write(writer, source[key])
    },
  }
}

export interface TrailingType<T> extends Type<T | undefined> {
  readonly present: Type<T>
}

/** An optional field at the end of a record, which only newer versions or Baton's servers send. */
export function trailing<T>(type: Type<T>): TrailingType<T> {
  return {
    name: `${type.name}?`,
    present: type,
    read: reader => (reader.remaining > 0 ? type.read(reader) : undefined),
    write: (writer, value) => {
      if (value !== undefined) type.write(writer, value)
    },
  }
}

/**
 * Defines a list that is encoded without an element count. The reader reads elements until the
 * input ends.
 */
export function toTheEnd<T>(type: Type<T>): VectorType<T, readonly T[]> {
  return {
    name: `${type.name}...`,
    element: type,
    nullable: false,
    read(reader) {
      const values: T[] = []
      while (reader.remaining > 0) values.push(type.read(reader))
      return values
    },
    write: (writer, values) => {
      for (const value of values) type.write(writer, value)
    },
  }
}

/**
 * A field type that consists of all remaining bytes of the input. The reader does not copy them.
 */
export const rest: Type<Uint8Array> = {
  name: 'rest',
  read: reader => reader.buffer.subarray(reader.take(reader.remaining, 'rest'), reader.end),
  write: (writer, value) => writer.raw(value),
}

/** Encodes one value into a new buffer. */
export function encode<T>(type: Type<T>, value: T): Buffer {
  const writer = new Writer()
  type.write(writer, value)
  return writer.finish()
}

/** Like `decode`, but returns undefined if `bytes` is null or malformed. */
export function decodeIfValid<T>(type: Type<T>, bytes: Uint8Array | null): T | undefined {
  if (bytes === null) return undefined
  try {
    return decode(type, bytes)
  } catch (error) {
    if (error instanceof JuteError) return undefined
    throw error
  }
}

/** Decodes one value and ignores any bytes after it. Throws `JuteError` if it is malformed. */
export function decode<T>(type: Type<T>, bytes: Uint8Array): T {
  return type.read(new Reader(bytes))
}
