/**
 * One ASN.1 value in DER encoding. This file parses only the parts of DER that are needed to read
 * key stores and certificate names.
 */
export interface DerValue {
  readonly tag: number
  /** The complete encoding, including the tag and the length. */
  readonly whole: Buffer
  readonly content: Buffer
}

const SEQUENCE = 0x30
const SET = 0x31
/** Java's limit (`MAX_ITERATION_COUNT`). A damaged count could otherwise block the process for days. */
const ITERATIONS_MAX = 5_000_000

/** Parses a series of concatenated DER values. Throws `RangeError` if a value is truncated. */
export function derValues(bytes: Buffer): DerValue[] {
  const found: DerValue[] = []
  for (let at = 0; at < bytes.length;) {
    const tag = bytes.readUInt8(at)
    let length = bytes.readUInt8(at + 1)
    let from = at + 2
    if (length >= 0x80) {
      const size = length & 0x7f
      length = bytes.readUIntBE(from, size)
      from += size
    }
    const end = from + length
    if (end > bytes.length) throw new RangeError('a DER value is truncated')
    found.push({ tag, whole: bytes.subarray(at, end), content: bytes.subarray(from, end) })
    at = end
  }
  return found
}

/**
 * Parses the DER value in `bytes` and returns a value nested in it. For example, the `path` 1, 0
 * selects the first child of the second child.
 */
export function derAt(bytes: Buffer, ...path: readonly number[]): DerValue {
  let [value] = derValues(bytes)
  for (const index of path) {
    if (value?.tag !== SEQUENCE && value?.tag !== SET && (value?.tag ?? 0) < 0xa0) break
    value = derValues(value?.content ?? Buffer.alloc(0))[index]
  }
  if (value === undefined) throw new RangeError('a DER value is missing')
  return value
}

/**
 * Returns the content of an OCTET STRING. Older programs split the content into chunks (ASN.1's
 * constructed form), which are joined here.
 */
export function octets({ tag, content }: DerValue): Buffer {
  const isConstructed = (tag & 0x20) !== 0
  return isConstructed ? Buffer.concat(derValues(content).map(octets)) : content
}

/** Reads how often a password is hashed. Throws `RangeError` if Java would refuse the count. */
export function iterationCount({ content }: DerValue): number {
  const count = content.reduce((sum, byte) => sum * 256 + byte, 0)
  if (count >= 1 && count <= ITERATIONS_MAX) return count
  throw new RangeError(`an iteration count is not between 1 and ${ITERATIONS_MAX}`)
}

export function objectIdentifier({ content }: DerValue): string {
  const numbers: number[] = []
  let number = 0
  for (const byte of content) {
    number = number * 128 + (byte & 0x7f)
    if (byte >= 0x80) continue
    if (numbers.length > 0) numbers.push(number)
    else {
      const first = Math.min(2, Math.floor(number / 40))
      numbers.push(first, number - first * 40)
    }
    number = 0
  }
  return numbers.join('.')
}
