/**
 * The binary record of a znode. It is the same in memory and in a snapshot (ZooKeeper 3.9
 * `DataTree.serializeNode`), so snapshots are written and read by copying:
 *
 *   path length, path, data length, data, ACL number, stat
 *
 * Null data has the length -1. All offsets count from the start of the view.
 */
import { assert } from '@baton/runtime'

/** The offset of each field in an encoded `StatPersisted`. */
export const StatOffset = {
  czxid: 0,
  mzxid: 8,
  ctime: 16,
  mtime: 24,
  version: 32,
  cversion: 36,
  aversion: 40,
  ephemeralOwner: 44,
  pzxid: 52,
} as const
export const STAT_PERSISTED_BYTES = 60

export const LENGTH_BYTES = 4
export const ACL_BYTES = 8
const NULL_DATA = -1
const TWO_32 = 0x1_0000_0000
const WORD_BYTES = 4
/** 2^32 divided by the golden ratio, the usual factor for multiplicative hashing. */
const HASH_FACTOR = 0x9e37_79b1 | 0
/** Up to this many bytes, copying in a JavaScript loop is faster than calling `Buffer.copy`. */
export const LOOPED_BYTES_MAX = 256

/** A `Buffer` and a `DataView` of the same memory. */
export interface Bytes {
  readonly buffer: Buffer
  readonly view: DataView
}

export function recordBytes(pathBytes: number, dataBytes: number): number {
  return LENGTH_BYTES + pathBytes + LENGTH_BYTES + dataBytes + ACL_BYTES + STAT_PERSISTED_BYTES
}

/** Returns the offset of the data length in the record that starts at `at`. */
export function dataAt(view: DataView, at: number): number {
  return at + LENGTH_BYTES + view.getInt32(at)
}

/** Returns the offset of the ACL number in the record that starts at `at`. */
export function aclAt(view: DataView, at: number): number {
  const data = dataAt(view, at)
  return data + LENGTH_BYTES + Math.max(0, view.getInt32(data))
}

export function statAt(view: DataView, at: number): number {
  return aclAt(view, at) + ACL_BYTES
}

export function endOf(view: DataView, at: number): number {
  return statAt(view, at) + STAT_PERSISTED_BYTES
}

/**
 * Writes a znode record whose stat fields are all zero. The znode's path is the first `pathBytes`
 * bytes of `path`.
 */
export function writeRecord(
  to: Bytes,
  at: number,
  record: {
    readonly path: Bytes
    readonly pathBytes: number
    readonly data: Uint8Array | null
    readonly acl: number
  },
): void {
  const { path, pathBytes, data, acl } = record
  const { view } = to
  view.setInt32(at, pathBytes)
  copy(path, 0, pathBytes, to, at + LENGTH_BYTES)
  writeData(to, at + LENGTH_BYTES + pathBytes, data)
  const aclStart = aclAt(view, at)
  setLong(view, aclStart, acl)
  const stat = aclStart + ACL_BYTES
  for (let i = 0; i < STAT_PERSISTED_BYTES; i += WORD_BYTES) view.setInt32(stat + i, 0)
}

/** Writes the length of the data at `at`, followed by the data. */
export function writeData({ buffer, view }: Bytes, at: number, data: Uint8Array | null): void {
  view.setInt32(at, data === null ? NULL_DATA : data.length)
  if (data !== null) buffer.set(data, at + LENGTH_BYTES)
}

/** Reads a 64-bit integer, which must fit into a double. */
export function getLong(view: DataView, at: number): number {
  return view.getInt32(at) * TWO_32 + view.getUint32(at + 4)
}

export function setLong(view: DataView, at: number, value: number): void {
  assert(Number.isSafeInteger(value), 'a zxid or time must be a safe integer')
  view.setInt32(at, Math.floor(value / TWO_32))
  view.setUint32(at + 4, value >>> 0)
}

/**
 * Copies a range of bytes. A short range is copied in a loop, 32 bits at a time, which is twice as
 * fast as one byte at a time.
 */
export function copy(from: Bytes, start: number, end: number, to: Bytes, at: number): void {
  if (end - start > LOOPED_BYTES_MAX) {
    from.buffer.copy(to.buffer, at, start, end)
    return
  }
  const { view } = from
  const { view: target } = to
  const shift = at - start
  let i = start
  for (const last = end - WORD_BYTES; i <= last; i += WORD_BYTES) {
    target.setInt32(i + shift, view.getInt32(i, true), true)
  }
  for (; i < end; i++) target.setUint8(i + shift, view.getUint8(i))
}

/**
 * Returns true if the bytes from `start` to `end` in the first buffer equal the bytes that begin at
 * offset `at` in the second buffer.
 */
export function isSame(
  { view }: Bytes,
  start: number,
  end: number,
  { view: other }: Bytes,
  at: number,
): boolean {
  const shift = at - start
  let i = start
  for (const last = end - WORD_BYTES; i <= last; i += WORD_BYTES) {
    if (view.getInt32(i, true) !== other.getInt32(i + shift, true)) return false
  }
  for (; i < end; i++) if (view.getUint8(i) !== other.getUint8(i + shift)) return false
  return true
}

/**
 * Hashes a path. Paths that differ only in their last byte get adjacent hashes, so sequential
 * znodes access memory in order. The hash does not resist deliberate collisions. That is accepted,
 * because a client that can create znodes could also simply fill the memory.
 */
export function hashOf({ view }: Bytes, start: number, end: number): number {
  if (start === end) return 0
  const last = end - 1
  let hash = end - start
  let i = start
  for (; i <= last - WORD_BYTES; i += WORD_BYTES) hash = mix(hash, view.getInt32(i, true))
  for (; i < last; i++) hash = mix(hash, view.getUint8(i))
  return (hash + view.getUint8(last)) | 0
}

/**
 * Mixes a 32-bit word into the hash. The multiplication lets low bits affect high bits, and the
 * shift lets high bits affect low bits.
 */
function mix(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, HASH_FACTOR)
  return product ^ (product >>> 15)
}
