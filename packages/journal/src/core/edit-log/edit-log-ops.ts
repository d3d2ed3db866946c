/**
 * The binary format of edit log ops (Java `FSEditLogOp.LengthPrefixedReader`). A JournalNode never
 * parses the body of an op, so it does not depend on the NameNode's version.
 *
 * An op consists of an opcode (1 byte), a length (4 bytes; it covers the length, txid and body), a
 * txid (8 bytes), the body, and a CRC-32 of all preceding bytes (4 bytes).
 *
 * A file consists of an 8-byte header (the layout version and 0), ops with consecutive txids, and
 * padding. Padding bytes are 0xff, which is not a valid opcode.
 */
import { viewOf } from '@baton/runtime'
import { crc32 } from './crc32.ts'

export const HEADER_BYTES = 8
export const OP_BYTES_MIN = 17
/**
 * The largest op that the format allows, because the length is a Java `int`. A JournalNode stores
 * ops up to this size; only readers apply the lower `dfs.namenode.max.op.size`.
 */
const OP_BYTES_MAX = 2 ** 31 - 1
export const OP_INVALID = 0xff
/**
 * The oldest supported layout version, which is the first in which ops have a length field. Layout
 * versions are negative, and a newer version has a lower number.
 */
export const OLDEST_LAYOUT = -56
/**
 * The number of bytes of an op that its length field does not include: one for the opcode and four
 * for the checksum.
 */
const UNCOUNTED_BYTES = 5
const UINT32 = 0x1_0000_0000

/**
 * The result of parsing one edit log op: its txid and end offset, or the reason why no valid op was
 * found.
 */
export type OpAt =
  | { readonly kind: 'op'; readonly txid: number; readonly end: number }
  /** The op is incomplete; it needs `bytes` bytes in total. */
  | { readonly kind: 'cut'; readonly bytes: number }
  | { readonly kind: 'padding' }
  | { readonly kind: 'damaged'; readonly why: string }

export function readOp(view: DataView, at: number): OpAt {
  const left = view.byteLength - at
  if (left > 0 && view.getUint8(at) === OP_INVALID) return { kind: 'padding' }
  if (left < OP_BYTES_MIN) return { kind: 'cut', bytes: OP_BYTES_MIN }
  const txid = txidAt(view, at)
  const opBytes = opBytesAt(view, at)
  if (opBytes < OP_BYTES_MIN || opBytes > OP_BYTES_MAX) {
    return { kind: 'damaged', why: `has an op of ${opBytes} bytes` }
  }
  if (opBytes > left) return { kind: 'cut', bytes: opBytes }
  const end = at + opBytes
  if (crc32(view, at, end - 4) !== view.getInt32(end - 4)) {
    return { kind: 'damaged', why: wrongChecksum(txid) }
  }
  return { kind: 'op', txid, end }
}

/** Returns the txid of the op at offset `at`. */
export function txidAt(view: DataView, at: number): number {
  return view.getInt32(at + 5) * UINT32 + view.getUint32(at + 9)
}

/** Returns the size that the op at offset `at` claims to have. */
export function opBytesAt(view: DataView, at: number): number {
  return view.getUint32(at + 1) + UNCOUNTED_BYTES
}

export function wrongChecksum(txid: number): string {
  return `has a wrong checksum at txid ${txid}`
}

/**
 * Checks that `bytes` holds `count` valid ops with consecutive txids, starting at `firstTxid`.
 * Returns a description of the problem, or undefined if there is none.
 */
export function checkOps(bytes: Uint8Array, firstTxid: number, count: number): string | undefined {
  const view = viewOf(bytes)
  let at = 0
  for (let txid = firstTxid; txid < firstTxid + count; txid += 1) {
    const op = readOp(view, at)
    if (op.kind === 'damaged') return op.why
    if (op.kind !== 'op') return `ends before txid ${txid}`
    if (op.txid !== txid) return `has txid ${op.txid} where ${txid} was expected`
    at = op.end
  }
  return at === bytes.length ? undefined : `has extra bytes after its ${count} txns`
}

export function encodeHeader(layoutVersion: number): Uint8Array {
  const bytes = new Uint8Array(HEADER_BYTES)
  new DataView(bytes.buffer).setInt32(0, layoutVersion)
  return bytes
}

/**
 * Returns the reason why a layout version is unsupported, or undefined if it is supported. The text
 * starts with "has", so that the caller can put a subject before it.
 */
export function layoutProblem(layoutVersion: number): string | undefined {
  if (layoutVersion <= OLDEST_LAYOUT) return undefined
  const wanted = `Baton supports version ${OLDEST_LAYOUT} and newer versions, which have lower numbers`
  return `has layout version ${layoutVersion}, which is not supported. ${wanted}`
}
