/**
 * Reads a part of the txn log while the server keeps appending to it. The leader uses this to find
 * a returning learner's zxid and to send it the txns that it missed.
 */
import { withFile } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import { formatZxid, isEpochStart } from '../../core/tree/zxid.ts'
import type { LogPosition } from '../../core/zab/learner-sync.ts'
import { mayFollow } from '../files/data-files.ts'
import { RECORD_HEAD_BYTES } from './file-txn-log.ts'
import { LogFile } from './log-file.ts'
import type { LogIndex, LogStretch } from './log-index.ts'
import { PersistenceError } from '../files/persistence-error.ts'
import { zxidOfTxn } from './txn-bytes.ts'

/** The size of one read. Other work can run between two reads. */
const READ_BYTES = 256 * 1024

/**
 * A callback that receives each txn, encoded as in PROPOSAL. It returns false to stop the reading.
 * The bytes stay valid after the call.
 */
type OnRecord = (zxid: number, bytes: Buffer) => boolean | Promise<boolean>

/**
 * Finds the position of `zxid` in the txn log. Resolves to undefined if the log does not reach back
 * to `zxid`.
 */
export async function locateInLog(
  disk: Disk,
  index: LogIndex,
  zxid: number,
): Promise<LogPosition | undefined> {
  const stretches = index.stretchesFrom(zxid)
  if (stretches === undefined) return undefined
  let floorZxid = index.endBefore(zxid)
  let nextZxid: number | undefined
  await readStretches(disk, stretches, at => {
    if (at > zxid) nextZxid = at
    else floorZxid = Math.max(floorZxid, at)
    return at <= zxid
  })
  // The zxids of an epoch have no gaps, so the history also has `zxid` if it has `zxid + 1`.
  const known = floorZxid === zxid || (nextZxid === zxid + 1 && !isEpochStart(zxid))
  return { known, floorZxid: known ? zxid : floorZxid, nextZxid }
}

export interface TxnRange {
  readonly fromExclusive: number
  readonly toInclusive: number
}

/**
 * Passes every txn of the range to `onTxn` in order, and awaits each call. Rejects with
 * `PersistenceError` if the log lacks any of them.
 */
export async function readTxnRange(
  disk: Disk,
  index: LogIndex,
  { fromExclusive, toInclusive }: TxnRange,
  onTxn: (zxid: number, bytes: Buffer) => void | Promise<void>,
): Promise<void> {
  const stretches = index.stretchesFrom(fromExclusive)
  if (stretches === undefined) throw missing(index, fromExclusive, toInclusive)
  let last = fromExclusive
  await readStretches(disk, stretches, (zxid, bytes) => {
    // Skip a txn whose zxid was already seen. ZooKeeper logs the error txn of a malformed write
    // with the zxid of the previous txn.
    if (zxid <= last) return zxid < toInclusive
    if (zxid > toInclusive) return false
    if (!mayFollow(last, zxid)) throw missing(index, last, zxid)
    last = zxid
    const goesOn = zxid < toInclusive
    const taking = onTxn(zxid, bytes)
    return taking === undefined ? goesOn : taking.then(() => goesOn)
  })
  if (last < toInclusive && !isEpochStart(toInclusive)) throw missing(index, last, toInclusive)
}

function missing(index: LogIndex, from: number, to: number): PersistenceError {
  const [after, upTo, base] = [from, to, index.baseZxid].map(formatZxid)
  return new PersistenceError(
    'the txn log',
    `it begins after ${base ?? ''} and does not have all txns ` +
      `after ${after ?? ''} up to ${upTo ?? ''}`,
  )
}

async function readStretches(
  disk: Disk,
  stretches: readonly LogStretch[],
  onRecord: OnRecord,
): Promise<void> {
  for (const stretch of stretches) {
    if (!(await readStretch(disk, stretch, onRecord))) return
  }
}

function readStretch(
  disk: Disk,
  { path, offset, end }: LogStretch,
  onRecord: OnRecord,
): Promise<boolean> {
  return withFile(disk, path, 'read', async file => {
    const reader = new LogFile(file, end, READ_BYTES)
    for (let at = offset; at < end;) {
      const length = reader.loadedRecordAt(at) ?? (await reader.recordAt(at))
      if (length === undefined) {
        throw new PersistenceError(path, 'a record that was written can no longer be read', {
          offset: at,
        })
      }
      const bytes = reader.bytesAt(at + RECORD_HEAD_BYTES, length)
      const goesOn = onRecord(zxidOfTxn(bytes), bytes)
      if (!(typeof goesOn === 'boolean' ? goesOn : await goesOn)) return false
      at += RECORD_HEAD_BYTES + length + 1
    }
    return true
  })
}
