/** Defines `FileHeader`, which starts every transaction log and snapshot of ZooKeeper. */
import { int, long64, record } from './types.ts'

export const FileHeader = record('FileHeader', { magic: int, version: int, dbid: long64 })

/** The first four bytes of a transaction log file: "ZKLG" in ASCII. */
export const TXN_LOG_MAGIC = 0x5a4b4c47
/** The first four bytes of a snapshot file: "ZKSN" in ASCII. */
export const SNAPSHOT_MAGIC = 0x5a4b534e
