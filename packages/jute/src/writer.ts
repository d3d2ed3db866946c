import { highHalf, lowHalf } from './long64.ts'

const INITIAL_BYTES = 256
const SPARE_BYTES = 128

/** Writes jute's big-endian primitives into a buffer that grows by doubling. */
export class Writer {
  buffer: Buffer
  offset = 0

  constructor(initialBytes = INITIAL_BYTES) {
    this.buffer = Buffer.allocUnsafe(initialBytes)
  }

  /** Reserves `length` bytes at the current position and returns the offset at which they start. */
  reserve(length: number): number {
    const at = this.offset
    const needed = at + length
    if (needed > this.buffer.length) {
      // The spare bytes keep the small fields after a large one from causing another copy.
      const larger = Buffer.allocUnsafe(Math.max(needed + SPARE_BYTES, this.buffer.length * 2))
      this.buffer.copy(larger, 0, 0, at)
      this.buffer = larger
    }
    this.offset = needed
    return at
  }

  int(value: number): void {
    const at = this.reserve(4)
    this.buffer.writeInt32BE(value | 0, at)
  }

  long(value: number): void {
    const at = this.reserve(8)
    this.buffer.writeInt32BE(Math.floor(value / 0x1_0000_0000) | 0, at)
    this.buffer.writeUInt32BE(value >>> 0 === value ? value : modulo32(value), at + 4)
  }

  long64(value: bigint): void {
    const at = this.reserve(8)
    this.buffer.writeInt32BE(highHalf(value), at)
    this.buffer.writeInt32BE(lowHalf(value), at + 4)
  }

  boolean(value: boolean): void {
    const at = this.reserve(1)
    this.buffer[at] = value ? 1 : 0
  }

  bytes(value: Uint8Array | null): void {
    if (value === null) return this.int(-1)
    this.int(value.byteLength)
    const at = this.reserve(value.byteLength)
    this.buffer.set(value, at)
  }

  string(value: string | null): void {
    if (value === null) return this.int(-1)
    const length = Buffer.byteLength(value, 'utf8')
    this.int(length)
    const at = this.reserve(length)
    this.buffer.write(value, at, length, 'utf8')
  }

  /** Writes bytes without a length prefix. */
  raw(value: Uint8Array): void {
    const at = this.reserve(value.byteLength)
    this.buffer.set(value, at)
  }

  /** Is like `raw`, for bytes that never change. A subclass may keep them instead of a copy. */
  constant(value: Uint8Array): void {
    this.raw(value)
  }

  /** The number of bytes written. It exceeds `offset` if a subclass has kept constant bytes. */
  get length(): number {
    return this.offset
  }

  /** Returns the written bytes without copying them. The writer must not be used afterwards. */
  finish(): Buffer {
    return this.buffer.subarray(0, this.offset)
  }
}

function modulo32(value: number): number {
  const rest = value % 0x1_0000_0000
  return rest < 0 ? rest + 0x1_0000_0000 : rest
}
