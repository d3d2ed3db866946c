/** Copies a txn log up to a given txn. */
import { parentDirectory } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import { UnusableArgument } from '@baton/runtime/command-errors'
import { decodeTxn } from '../core/tree/txn.ts'
import { formatZxid } from '../core/tree/zxid.ts'
import { logRecords } from '../storage/txn-log/log-records.ts'
import { PersistenceError } from '../storage/files/persistence-error.ts'

const END_BYTES = 13

export async function findEndOffset(
  disk: Disk,
  path: string,
  wanted: number,
): Promise<{ readonly end: number; readonly count: number }> {
  let count = 0
  for await (const record of logRecords(disk, path)) {
    const { offset } = record
    if (record.kind === 'bad') {
      throw new PersistenceError(path, 'no record can be read here', { offset })
    }
    const { zxid } = decodeTxn(record.bytes).header
    if (zxid > wanted) break
    count++
    if (zxid === wanted) return { end: offset + record.bytes.length + END_BYTES, count }
  }
  throw new PersistenceError(path, `the log does not contain ${formatZxid(wanted)}`)
}

const PIECE_BYTES = 1024 * 1024

/**
 * Copies the first `end` bytes of the file `path` to the file `to`. The file `to` does not exist
 * until the copy is complete.
 */
export async function copyTo(
  disk: Disk,
  { path, end, to }: { readonly path: string; readonly end: number; readonly to: string },
): Promise<void> {
  const aside = `${to}.tmp`
  for (const taken of [to, aside]) {
    if ((await disk.stat(taken)) === undefined) continue
    throw new UnusableArgument(`${taken} already exists:`, 'move it away, or choose another name')
  }
  const source = await disk.open(path, 'read')
  try {
    const target = await disk.open(aside, 'create')
    try {
      for (let at = 0; at < end; at += PIECE_BYTES) {
        await target.append(await source.read(at, Math.min(PIECE_BYTES, end - at)))
      }
      await target.sync()
    } catch (error) {
      await disk.remove(aside)
      throw error
    } finally {
      await target.close()
    }
  } finally {
    await source.close()
  }
  await disk.rename(aside, to)
  await disk.syncDirectory(parentDirectory(to))
}
