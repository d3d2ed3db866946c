/**
 * The tree's digest, version 2 (ZooKeeper 3.9 `DigestCalculator`, `AdHash`): the 64-bit wrapping
 * sum of every znode's CRC-32. Being a sum it is kept up to date by taking the old value of a
 * changed node away and adding the new one, and it does not depend on any order.
 *
 * A snapshot carries it, and so does each txn that ZooKeeper logged: that of the tree after it. A
 * start compares them with the tree that it comes to. Nodes below /zookeeper count nothing, since
 * servers change the quota statistics there without a txn.
 */
import CRC32 from 'crc-32'
import { Slab } from './slabs.ts'
import { ACL_BYTES, aclAt, copy, dataAt, LENGTH_BYTES } from './znode-record.ts'
import { STAT_PERSISTED_BYTES, StatOffset } from './znode-record.ts'
import type { Bytes } from './znode-record.ts'

export const DIGEST_VERSION = 2

const UNCOUNTED = Buffer.from('/zookeeper/')

/**
 * The library takes whole views, and to make one costs as much as the CRC of a small znode. So the
 * parts are put side by side in here, and the view of each length is kept.
 */
const GATHERED_BYTES_MAX = 512
const gathered = new Slab(GATHERED_BYTES_MAX)
const gatheredUpTo = Array.from<Buffer | undefined>({ length: GATHERED_BYTES_MAX + 1 })

/** A 64-bit sum in two halves: a double would lose bits, a BigInt would be made anew each time. */
export class DigestSum {
  high = 0
  low = 0

  /** `crc` is taken as unsigned. */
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

  /** Signed, as `TxnDigest.treeDigest` is. */
  toBigInt(): bigint {
    return (BigInt(this.high) << 32n) | BigInt(this.low)
  }
}

/** CRC-32 of the znode whose record begins at `at`, as a signed int; 0 where it does not count. */
export function digestOf(record: Bytes, at: number): number {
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
  // The digest's order of fields is not the record's: pzxid comes right after mzxid.
  end = gather(record, stat, stat + StatOffset.ctime, end)
  end = gather(record, stat + StatOffset.pzxid, stat + STAT_PERSISTED_BYTES, end)
  end = gather(record, stat + StatOffset.ctime, stat + StatOffset.pzxid, end)
  return CRC32.buf((gatheredUpTo[end] ??= gathered.buffer.subarray(0, end)), crc)
}

/** Gives where the next part goes. */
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
