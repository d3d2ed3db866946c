import { joinToBigInt } from './long64.ts'

/**
 * This error is thrown if bytes are not a valid jute encoding of the expected type. The error
 * message names that type.
 */
export class JuteError extends Error {
  override readonly name = 'JuteError'
}

/**
 * Reads jute's big-endian primitives from one buffer. Every length is checked against the remaining
 * bytes, so malicious input causes a `JuteError` instead of a large allocation.
 */
export class Reader {
  readonly buffer: Buffer
  offset: number
  readonly end: number
  #view: DataView | undefined

  constructor(bytes: Uint8Array, offset = 0, end = bytes.byteLength) {
    this.buffer = asBuffer(bytes)
    this.offset = offset
    this.end = end
  }

  /** A `DataView` over the same memory as `buffer`. */
  get view(): DataView {
    if (this.#view !== undefined) return this.#view
    const { buffer, byteOffset, byteLength } = this.buffer
    return (this.#view = new DataView(buffer, byteOffset, byteLength))
  }

  get remaining(): number {
    return this.end - this.offset
  }

  /** Advances by `length` bytes and returns the offset at which they start. */
  take(length: number, what: string): number {
    const at = this.offset
    if (length < 0 || length > this.end - at) {
      throw new JuteError(`${what}: ${length} bytes expected, ${this.end - at} left`)
    }
    this.offset = at + length
    return at
  }

  int(): number {
    return intAt(this.buffer, this.take(4, 'int'))
  }

  /** Reads a long that must be a safe integer, such as a zxid, a time or a version. */
  long(): number {
    const at = this.take(8, 'long')
    const value = intAt(this.buffer, at) * 0x1_0000_0000 + (intAt(this.buffer, at + 4) >>> 0)
    if (!Number.isSafeInteger(value)) throw new JuteError('long: the value exceeds 2^53')
    return value
  }

  long64(): bigint {
    const at = this.take(8, 'long64')
    return joinToBigInt(intAt(this.buffer, at), intAt(this.buffer, at + 4))
  }

  boolean(): boolean {
    return this.buffer[this.take(1, 'boolean')] !== 0
  }

  /** Reads a length-prefixed buffer without copying it. Returns null if the length is -1. */
  bytes(): Uint8Array | null {
    const length = this.int()
    if (length === -1) return null
    const at = this.take(length, 'buffer')
    return this.buffer.subarray(at, at + length)
  }

  /** Reads a string, or null if the length is -1. Invalid UTF-8 becomes U+FFFD, as in Java. */
  string(): string | null {
    const length = this.int()
    if (length === -1) return null
    const at = this.take(length, 'string')
    return this.buffer.toString('utf8', at, at + length)
  }
}

/** Returns a `Buffer` that shares its memory with `bytes`. */
export function asBuffer(bytes: Uint8Array): Buffer {
  if (Buffer.isBuffer(bytes)) return bytes
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/**
 * Reads a big-endian int. Unlike `readInt32BE`, it does not check the bounds, because the caller
 * has already checked them with `take`.
 */
function intAt(bytes: Uint8Array, at: number): number {
  return (
    ((bytes[at] as number) << 24) |
    ((bytes[at + 1] as number) << 16) |
    ((bytes[at + 2] as number) << 8) |
    (bytes[at + 3] as number)
  )
}
