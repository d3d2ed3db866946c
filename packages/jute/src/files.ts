/**
 * Defines two records of ZooKeeper's data files: `FileHeader`, which starts every transaction log
 * and snapshot, and `StatPersisted`, the form in which a snapshot stores a znode's stat.
 */
import { int, long, long64, record } from './types.ts'
import type { TypeOf } from './types.ts'

export const FileHeader = record('FileHeader', { magic: int, version: int, dbid: long64 })

/** The first four bytes of a transaction log file: "ZKLG" in ASCII. */
export const TXN_LOG_MAGIC = 0x5a4b4c47
/** The first four bytes of a snapshot file: "ZKSN" in ASCII. */
export const SNAPSHOT_MAGIC = 0x5a4b534e

/**
 * The 60-byte stat in a snapshot. It omits `dataLength` and `numChildren`, because they can be
 * computed from the znode's data and children.
 */
export const StatPersisted = record('StatPersisted', {
  czxid: long,
  mzxid: long,
  ctime: long,
  mtime: long,
  version: int,
  cversion: int,
  aversion: int,
  ephemeralOwner: long64,
  pzxid: long,
})
export type StatPersisted = TypeOf<typeof StatPersisted>
