/**
 * Reads and writes the primitives of protobuf: varints, strings and byte arrays. Numbers are signed
 * integers as in Java, so a 64-bit value can be negative.
 */
import { getTextEncoding } from '@bufbuild/protobuf/wire'

/** The length of the longest varint that is read without a BigInt: 7 bytes, which hold 49 bits. */
const READ_BYTES_MAX = 7
const WRITTEN_BYTES_MAX = 10
const CAPACITY_BYTES = 128

/**
 * Reads protobuf primitives. Throws `RangeError` if the input is truncated or a number is too
 * large.
 */
export class WireReader {
  readonly #bytes: Uint8Array
  at = 0

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  get atEnd(): boolean {
    return this.at >= this.#bytes.length
  }

  varint(): number {
    let value = 0
    let factor = 1
    for (let count = 0; count < READ_BYTES_MAX; count += 1) {
      const byte = this.#bytes[this.at++]
      if (byte === undefined) throw new RangeError('the data ends in the middle of a varint')
      value += (byte & 0x7f) * factor
      if (byte < 0x80) return value
      factor *= 0x80
    }
    throw new RangeError('a number has more than 49 bits')
  }

  /** Reads a signed 64-bit number, which must be a safe integer. A negative one takes 10 bytes. */
  long(): number {
    let last = this.at
    while ((this.#bytes[last] ?? 0) > 0x7f && last - this.at < WRITTEN_BYTES_MAX) last += 1
    if (last - this.at < READ_BYTES_MAX) return this.varint()
    const groups = this.#bytes.subarray(this.at, last + 1)
    const wire = groups.reduceRight((sum, byte) => (sum << 7n) | BigInt(byte & 0x7f), 0n)
    const value = Number(BigInt.asIntN(64, wire))
    if (
      last >= this.#bytes.length ||
      wire >> 64n !== 0n ||
      groups.length > WRITTEN_BYTES_MAX ||
      !Number.isSafeInteger(value)
    ) {
      throw new RangeError('a number is truncated or too large')
    }
    this.at = last + 1
    return value
  }

  /** Reads a length-prefixed byte array, without copying it. */
  bytes(): Uint8Array {
    const length = this.varint()
    const end = this.at + length
    if (end > this.#bytes.length) throw new RangeError(`a field of ${length} bytes is truncated`)
    const found = this.#bytes.subarray(this.at, end)
    this.at = end
    return found
  }

  text(): string {
    return getTextEncoding().decodeUtf8(this.bytes())
  }
}

/** Writes a 32-bit varint at offset `at` and returns the next offset. */
export function putVarint(bytes: Uint8Array, at: number, value: number): number {
  let end = at
  let left = value
  for (; left > 0x7f; left >>>= 7) bytes[end++] = (left & 0x7f) | 0x80
  bytes[end++] = left
  return end
}

export class WireWriter {
  #bytes = new Uint8Array(CAPACITY_BYTES)
  #end = 0

  varint(value: number): void {
    this.#reserve(WRITTEN_BYTES_MAX)
    // A negative value is converted to a BigInt and written by slower code. The conversion throws if
    // the value is not an integer.
    if (value < 0 || !Number.isSafeInteger(value))
      return this.#long(BigInt.asUintN(64, BigInt(value)))
    let left = value
    for (; left > 0x7fff_ffff; left = Math.floor(left / 0x80))
      this.#bytes[this.#end++] = (left & 0x7f) | 0x80
    this.#end = putVarint(this.#bytes, this.#end, left)
  }

  #long(value: bigint): void {
    let left = value
    for (; left > 0x7fn; left >>= 7n) this.#bytes[this.#end++] = Number(left & 0x7fn) | 0x80
    this.#bytes[this.#end++] = Number(left)
  }

  /** Writes a length-prefixed byte array. */
  bytes(value: Uint8Array): void {
    this.varint(value.length)
    this.#reserve(value.length)
    this.#bytes.set(value, this.#end)
    this.#end += value.length
  }

  text(value: string): void {
    this.bytes(getTextEncoding().encodeUtf8(value))
  }

  /** Writes a nested message: the output of `write`, preceded by its length. */
  nested(write: () => void): void {
    this.#reserve(1)
    const at = this.#end++
    write()
    const length = this.#end - at - 1
    if (length <= 0x7f) {
      this.#bytes[at] = length
      return
    }
    const written = this.#bytes.slice(at + 1, this.#end)
    this.#end = at
    this.bytes(written)
  }

  /** Returns the written bytes. The writer must not be used afterwards. */
  finish(): Uint8Array {
    return this.#bytes.subarray(0, this.#end)
  }

  #reserve(count: number): void {
    const needed = this.#end + count
    if (needed <= this.#bytes.length) return
    const grown = new Uint8Array(Math.max(needed, 2 * this.#bytes.length))
    grown.set(this.#bytes.subarray(0, this.#end))
    this.#bytes = grown
  }
}
