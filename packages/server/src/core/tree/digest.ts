/**
 * The digest of the tree, version 2 (ZooKeeper 3.9 `DigestCalculator`, `AdHash`): the sum of the
 * CRC-32 of every znode, modulo 2^64. A sum does not depend on order, and is updated by subtracting
 * a znode's old CRC and adding its new one.
 *
 * A snapshot contains the digest. Each txn that ZooKeeper logs contains the digest after that txn.
 * Recovery compares these values with the tree that it has built. Znodes below /zookeeper do not
 * count, because servers update the quota statistics there without a txn.
 */
import CRC32 from 'crc-32'
import { Slab } from './slabs.ts'
import { ACL_BYTES, aclAt, copy, dataAt, LENGTH_BYTES } from './znode-record.ts'
import { STAT_PERSISTED_BYTES, StatOffset } from './znode-record.ts'
import type { Bytes } from './znode-record.ts'

export const DIGEST_VERSION = 2

const UNCOUNTED = Buffer.from('/zookeeper/')

/**
 * If the fields of a znode have at most this size, they are copied into one shared buffer to
 * compute their CRC. The CRC library needs a typed array of the exact length, and creating one
 * costs as much as the CRC of a small znode. So one view of the buffer is cached for each length.
 */
const GATHERED_BYTES_MAX = 512
const gathered = new Slab(GATHERED_BYTES_MAX)
const gatheredUpTo = Array.from<Buffer | undefined>({ length: GATHERED_BYTES_MAX + 1 })

/**
 * A 64-bit sum, stored as two 32-bit halves. A JavaScript number cannot hold 64 bits exactly, and a
 * BigInt would allocate memory for each addition.
 */
export class DigestSum {
  high = 0
  low = 0

  /** Adds `crc`, interpreted as an unsigned number. */
  add(crc: number): this {
    const sum = this.low + (crc >>> 0)
    this.low = sum >>> 0
    if (sum > 0xffff_ffff) this.high = (this.high + 1) | 0
    return this
  }

  subtract(crc: number): this {
    const rest = this.low - (crc >>> 0)
    this.low = rest >>> 0
    if (rest < 0) this.high = (this.high - 1) | 0
    return this
  }

  /** Returns the sum as a signed 64-bit value, like `TxnDigest.treeDigest`. */
  toBigInt(): bigint {
    return (BigInt(this.high) << 32n) | BigInt(this.low)
  }
}

/**
 * Returns the signed CRC-32 of the znode record at offset `at`. Returns 0 for the znodes below
 * /zookeeper, which are not part of the digest.
 */
export function computeRecordCrc(record: Bytes, at: number): number {
  const path = at + LENGTH_BYTES
  const data = dataAt(record.view, at)
  if (!isCounted(record.buffer, path, data)) return 0
  const acl = aclAt(record.view, at)
  const stat = acl + ACL_BYTES
  let crc = 0
  let end = 0
  if (acl - path + STAT_PERSISTED_BYTES <= GATHERED_BYTES_MAX) {
    end = gather(record, data + LENGTH_BYTES, acl, gather(record, path, data, 0))
  } else {
    crc = CRC32.buf(record.buffer.subarray(path, data))
    crc = CRC32.buf(record.buffer.subarray(data + LENGTH_BYTES, acl), crc)
  }
  // The digest uses another order of fields than the record: pzxid comes right after mzxid.
  end = gather(record, stat, stat + StatOffset.ctime, end)
  end = gather(record, stat + StatOffset.pzxid, stat + STAT_PERSISTED_BYTES, end)
  end = gather(record, stat + StatOffset.ctime, stat + StatOffset.pzxid, end)
  return CRC32.buf((gatheredUpTo[end] ??= gathered.buffer.subarray(0, end)), crc)
}

/** Copies a range of the record into the shared buffer at `at`, and returns the next offset. */
function gather(record: Bytes, start: number, end: number, at: number): number {
  copy(record, start, end, gathered, at)
  return at + end - start
}

function isCounted(buffer: Uint8Array, path: number, end: number): boolean {
  for (let i = 0; i < UNCOUNTED.length; i++) {
    if (path + i >= end || buffer[path + i] !== UNCOUNTED[i]) return true
  }
  return false
}
