/**
 * Reads the complete records of a txn log in order. It then decides whether any remaining bytes are
 * a torn tail or damage (`torn-tail.ts`).
 */
import { JuteError } from '@baton/jute'
import { messageOf, withFile } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import { decodeTxn } from '../../core/tree/txn.ts'
import { LOG_HEADER, LOG_HEADER_BYTES, LOG_VERSION, RECORD_HEAD_BYTES } from './file-txn-log.ts'
import { LogFile } from './log-file.ts'
import { MARK_BYTES } from './log-index.ts'
import type { LogMark } from './log-index.ts'
import { DamageError, PersistenceError } from '../files/persistence-error.ts'
import { hasTornTail } from './torn-tail.ts'
import { zxidOfTxn } from './txn-bytes.ts'

export type LoggedTxn = ReturnType<typeof decodeTxn>

/** Receives an encoded txn and its offset in the file. The bytes stay valid after the call. */
export type OnLoggedTxn = (zxid: number, bytes: Buffer, offset: number) => void

export interface LogEnd {
  /** The offset at which the last complete record ends, or 0 if the file has no header. */
  readonly validEnd: number
  readonly fileBytes: number
  /** The offset at which the last complete record starts. */
  readonly lastRecordAt: number
  /** True if anything other than zeros follows the last complete record. */
  readonly torn: boolean
  /** The zxid of the last complete record. */
  readonly lastZxid: number | undefined
  /**
   * The zxids and offsets of some of the complete records, for the log's index. The first record is
   * always included.
   */
  readonly marks: LogMark[]
}

/**
 * The number of bytes at the start of a log file's header that carry data (the magic number and the
 * version). The rest of the header is zeros.
 */
const HEADER_WRITTEN_BYTES = 8

/**
 * Passes each txn after `afterZxid` to `onTxn`, and verifies the earlier records too. ZooKeeper
 * logs the error txn of a malformed write with the zxid of the previous txn. Such a txn changes
 * nothing and is skipped. Throws `PersistenceError` if the file is damaged.
 */
export function readTxnLog(
  disk: Disk,
  path: string,
  afterZxid: number,
  onTxn: OnLoggedTxn,
  { mayGrow = false } = {},
): Promise<LogEnd> {
  return withFile(disk, path, 'read', async file => {
    const fileBytes = await file.size()
    const reader = new LogFile(file, fileBytes)
    if (!(await readHeader(reader, path))) {
      const torn = await hasTornTail(reader, path, { at: 0, lastZxid: undefined })
      return { validEnd: 0, lastRecordAt: 0, fileBytes, torn, lastZxid: undefined, marks: [] }
    }
    let lastZxid: number | undefined
    let givenZxid = afterZxid
    let lastRecordAt = 0
    const marks: LogMark[] = []
    let nextMarkAt = 0
    let at = LOG_HEADER_BYTES
    for (;;) {
      const length = reader.loadedRecordAt(at) ?? (await reader.recordAt(at))
      if (length === undefined) break
      const bytes = reader.bytesAt(at + RECORD_HEAD_BYTES, length)
      lastZxid = zxidOfTxn(bytes)
      if (at >= nextMarkAt) {
        marks.push({ zxid: lastZxid, offset: at })
        nextMarkAt = at + MARK_BYTES
      }
      if (lastZxid > givenZxid) {
        onTxn(lastZxid, bytes, at)
        givenZxid = lastZxid
      }
      lastRecordAt = at
      at += RECORD_HEAD_BYTES + length + 1
    }
    const torn = await hasTornTail(reader, path, { at, lastZxid }).catch(async (error: unknown) => {
      if (!mayGrow || !(error instanceof DamageError)) throw error
      if ((await new LogFile(file, fileBytes).recordAt(at)) === undefined) throw error
      // The record was written after its place had been read, so the log did end here at that time.
      return false
    })
    return { validEnd: at, lastRecordAt, fileBytes, torn, lastZxid, marks }
  })
}

/**
 * Like `readTxnLog`, for a file that a server may be writing. Txns that arrive meanwhile may be left
 * out. A record can look damaged because it was read in the middle of a write, so the file is then
 * read again. Damage is reported only if it is found twice at the same offset.
 */
export async function readGrowingLog(
  disk: Disk,
  path: string,
  afterZxid: number,
  onTxn: OnLoggedTxn,
): Promise<LogEnd> {
  let given = afterZxid
  let badAt: number | undefined
  const give: OnLoggedTxn = (zxid, bytes, offset) => {
    onTxn(zxid, bytes, offset)
    given = zxid
  }
  for (;;) {
    try {
      return await readTxnLog(disk, path, given, give, { mayGrow: true })
    } catch (error) {
      const isNew = error instanceof DamageError && error.offset !== badAt
      if (!isNew || error.offset === undefined) throw error
      badAt = error.offset
    }
  }
}

/** Checks the file header. Resolves to false if the header was not completely written. */
export async function readHeader(reader: LogFile, path: string): Promise<boolean> {
  const length = Math.min(LOG_HEADER_BYTES, reader.size)
  if (!(await reader.load(0, length))) return false
  const bytes = reader.bytesAt(0, length)
  const written = bytes.subarray(0, bytes.findLastIndex(byte => byte !== 0) + 1)
  if (written.equals(LOG_HEADER.subarray(0, HEADER_WRITTEN_BYTES)))
    return length === LOG_HEADER_BYTES
  if (written.equals(LOG_HEADER.subarray(0, written.length))) return false
  throw new DamageError(
    path,
    `not a ZooKeeper txn log of version ${LOG_VERSION}, since it begins with ${bytes.toString('hex')}`,
  )
}

/** Decodes the txn of a complete record. Throws `PersistenceError` if its type is unknown. */
export function decodeRecord(bytes: Uint8Array, path: string, offset: number): LoggedTxn {
  try {
    return decodeTxn(bytes)
  } catch (error) {
    if (!(error instanceof JuteError)) throw error
    throw new PersistenceError(
      path,
      'the checksum of this record is correct, but its txn is unknown to this server ' +
        `(${messageOf(error)}). Was it written by a newer version?`,
      { offset, cause: error },
    )
  }
}
