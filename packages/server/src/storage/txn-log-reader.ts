/**
 * Reading a txn log: whole records in order, then a verdict over what follows the last of them
 * (`torn-tail.ts`).
 */
import { JuteError } from '@baton/jute'
import { messageOf, withFile } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import { decodeTxn } from '../core/tree/txn.ts'
import { LOG_HEADER, LOG_HEADER_BYTES, LOG_VERSION, RECORD_HEAD_BYTES } from './file-txn-log.ts'
import { LogFile } from './log-file.ts'
import { MARK_BYTES } from './log-index.ts'
import type { LogMark } from './log-index.ts'
import { DamageError, PersistenceError } from './persistence-error.ts'
import { judgeEnd } from './torn-tail.ts'
import { zxidOfTxn } from './txn-bytes.ts'

export type LoggedTxn = ReturnType<typeof decodeTxn>

/** `bytes`: the txn as it stands there, at `offset` of the file; they stay as they are. */
export type OnLoggedTxn = (zxid: number, bytes: Buffer, offset: number) => void

export interface LogEnd {
  /** Where the last whole record ends: 0 for a file without even a header. */
  readonly validEnd: number
  readonly fileBytes: number
  /** Where that begins. */
  readonly lastRecordAt: number
  /** Whether anything but zeros follows. */
  readonly torn: boolean
  /** Of the last whole record. */
  readonly lastZxid: number | undefined
  /** Of whole records, the first among them. */
  readonly marks: LogMark[]
}

/** The rest of the header is zeros. */
const HEADER_WRITTEN_BYTES = 8

/**
 * Gives each txn after `afterZxid` in order; earlier records are checked, too. ZooKeeper logs the
 * error txn of a malformed write with the zxid of the txn before: it changes nothing, and is passed
 * over. Throws `PersistenceError` on damage.
 */
export function readTxnLog(
  disk: Disk,
  path: string,
  afterZxid: number,
  onTxn: OnLoggedTxn,
): Promise<LogEnd> {
  return withFile(disk, path, 'read', async file => {
    const fileBytes = await file.size()
    const reader = new LogFile(file, fileBytes)
    if (!(await readHeader(reader, path))) {
      const torn = await judgeEnd(reader, path, { at: 0, lastZxid: undefined })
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
    const torn = await judgeEnd(reader, path, { at, lastZxid })
    return { validEnd: at, lastRecordAt, fileBytes, torn, lastZxid, marks }
  })
}

/**
 * The same while a server may be writing the file. Where a record is bad, half of its group may have
 * been read before it was written: then more is whole now, and the reading goes on from there.
 */
export async function readGrowingLog(
  disk: Disk,
  path: string,
  afterZxid: number,
  onTxn: OnLoggedTxn,
): Promise<LogEnd> {
  let given = afterZxid
  let badAt: number | undefined
  for (;;) {
    try {
      return await readTxnLog(disk, path, given, (zxid, bytes, offset) => {
        onTxn(zxid, bytes, offset)
        given = zxid
      })
    } catch (error) {
      const isNew = error instanceof DamageError && error.offset !== badAt
      if (!isNew || error.offset === undefined) throw error
      badAt = error.offset
    }
  }
}

/** False where the header never got to the disk, or not all of it. */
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

/** The txn of a whole record. Throws `PersistenceError` where this server knows none like it. */
export function decodeRecord(bytes: Uint8Array, path: string, offset: number): LoggedTxn {
  try {
    return decodeTxn(bytes)
  } catch (error) {
    if (!(error instanceof JuteError)) throw error
    throw new PersistenceError(
      path,
      `the checksum of this record is right, but it is no txn this server knows ` +
        `(${messageOf(error)}). Was it written by a newer version?`,
      { offset, cause: error },
    )
  }
}
