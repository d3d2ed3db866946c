/**
 * Reads and writes the fields of an edit log op in Java's format (`DataOutputStream`,
 * `FSImageSerialization`, `WritableUtils`): big-endian numbers, and strings with a two-byte length.
 */

/** This error is thrown if a field of an edit log op is malformed or too long. */
export class FieldError extends Error {
  override readonly name = 'FieldError'
}

const UINT32 = 0x1_0000_0000
const UTF8_BYTES_MAX = 0xffff
/**
 * Hadoop's `UTF8` class encodes each UTF-16 code unit of a string separately, in one to three
 * bytes. These constants are the lowest code units that need two and three bytes. As an exception,
 * U+0000 takes two bytes.
 */
const TWO_BYTES_FROM = 0x80
const THREE_BYTES_FROM = 0x800

export class FieldWriter {
  readonly #bytes: number[] = []

  byte(value: number): this {
    this.#bytes.push(value & 0xff)
    return this
  }

  short(value: number): this {
    return this.byte(value >> 8).byte(value)
  }

  int(value: number): this {
    return this.short(value >> 16).short(value)
  }

  /** Writes an integer of up to 2^53 as 8 bytes. */
  long(value: number): this {
    return this.int(Math.floor(value / UINT32)).int(value % UINT32)
  }

  raw(bytes: Uint8Array): this {
    for (const byte of bytes) this.#bytes.push(byte)
    return this
  }

  /**
   * Writes a string like `FSImageSerialization.writeString`. Throws `FieldError` if it is too long.
   */
  string(text: string): this {
    const bytes: number[] = []
    for (let at = 0; at < text.length; at += 1) {
      const unit = text.charCodeAt(at)
      if (unit > 0 && unit < TWO_BYTES_FROM) bytes.push(unit)
      else if (unit < THREE_BYTES_FROM) bytes.push(0xc0 | (unit >> 6), 0x80 | (unit & 0x3f))
      else bytes.push(0xe0 | (unit >> 12), 0x80 | ((unit >> 6) & 0x3f), 0x80 | (unit & 0x3f))
    }
    if (bytes.length > UTF8_BYTES_MAX) {
      throw new FieldError(`a string of ${bytes.length} bytes is longer than ${UTF8_BYTES_MAX}`)
    }
    this.short(bytes.length)
    for (const byte of bytes) this.#bytes.push(byte)
    return this
  }

  /**
   * Writes a string like Hadoop's `Text.writeString`. This method supports only strings of up to
   * 127 bytes, for which Hadoop's variable-length size prefix is a single byte.
   */
  shortText(text: string): this {
    const bytes = new TextEncoder().encode(text)
    if (bytes.length > 127) throw new FieldError(`"${text}" is longer than 127 bytes`)
    return this.byte(bytes.length).raw(bytes)
  }

  finish(): Uint8Array {
    return Uint8Array.from(this.#bytes)
  }
}

/**
 * Reads the fields of an op. Throws `FieldError` if the data is truncated or a string is malformed.
 */
export class FieldReader {
  readonly #bytes: Uint8Array
  readonly #view: DataView
  #at = 0

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  }

  long(): number {
    const at = this.#take(8)
    return this.#view.getInt32(at) * UINT32 + this.#view.getUint32(at + 4)
  }

  /** Reads a string like `FSImageSerialization.readString`. */
  string(): string {
    const length = this.#view.getUint16(this.#take(2))
    const from = this.#take(length)
    return decodeUtf8(this.#bytes.subarray(from, from + length))
  }

  skip(length: number): void {
    this.#take(length)
  }

  #take(length: number): number {
    const at = this.#at
    if (at + length > this.#bytes.length) {
      throw new FieldError(`the op is ${at + length - this.#bytes.length} bytes too short`)
    }
    this.#at += length
    return at
  }
}

function decodeUtf8(bytes: Uint8Array): string {
  const units: number[] = []
  for (let at = 0; at < bytes.length;) {
    const first = bytes[at] ?? 0
    const length = first < 0x80 ? 1 : first >> 5 === 0b110 ? 2 : first >> 4 === 0b1110 ? 3 : 0
    if (length === 0 || at + length > bytes.length)
      throw new FieldError('a string is not valid UTF-8')
    const low = (offset: number): number => (bytes[at + offset] ?? 0) & 0x3f
    if (length === 1) units.push(first)
    else if (length === 2) units.push(((first & 0x1f) << 6) | low(1))
    else units.push(((first & 0x0f) << 12) | (low(1) << 6) | low(2))
    at += length
  }
  return units.map(unit => String.fromCharCode(unit)).join('')
}
