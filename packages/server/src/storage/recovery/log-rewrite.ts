/**
 * Discards history when the leader says so. TRUNC cuts the log after a zxid, and SNAP replaces
 * everything with the leader's snapshot.
 *
 * Both change several files, and a crash must not leave a mix that looks like a valid history. So
 * an intent file is written durably first, and that write is the commit point. Before it, the old
 * history is valid. After it, the next start finishes the job, and every step can be repeated.
 * Snapshots are deleted before logs, and later files before earlier ones. A Java server, which
 * ignores the intent file, then finds an older state and no gap.
 *
 *   rewrite.intent   "truncate <hex zxid>" or "install <hex zxid>"
 *
 * SNAP removes all older logs and snapshots. They belong to another history, and a later start that
 * fell back to them would replay new txns on top of it. `dropped-files.ts` keeps the newest ones.
 */
import { readFile, removeIfThere, replaceFile, unlessMissing, withFile } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import { isEpochStart } from '../../core/tree/zxid.ts'
import { findDataFiles, logsAfter, mayFollow, snapshotName } from '../files/data-files.ts'
import type { DataDirectories, DataFile, FoundFiles } from '../files/data-files.ts'
import { asidePath } from '../snapshots/file-snap.ts'
import { RECORD_HEAD_BYTES, LOG_HEADER_BYTES } from '../txn-log/file-txn-log.ts'
import type { FullDisk } from '../files/full-disk.ts'
import { LogFile } from '../txn-log/log-file.ts'
import type { LogCut } from '../txn-log/log-index.ts'
import { DamageError } from '../files/persistence-error.ts'
import { looksComplete } from '../snapshots/snapshot-reader.ts'
import { zxidOfTxn } from '../txn-log/txn-bytes.ts'
import type { DroppedFiles, FirstDropped } from './dropped-files.ts'

export interface Intent {
  readonly kind: 'truncate' | 'install'
  readonly zxid: number
}

interface RewriteOptions {
  readonly fullDisk?: FullDisk | undefined
  /** Receives the dropped txns. A caller that has made a copy of all files leaves it out. */
  readonly dropped?: DroppedFiles | undefined
}

const INTENT_NAME = 'rewrite.intent'
const INTENT = /^(truncate|install) ([0-9a-f]{1,14})\n$/
const INTENT_BYTES_MAX = 64

/**
 * Truncates or replaces the history, after recording that intent in a file for crash recovery.
 * Resolves to the position at which a log file was cut, if one was. If it rejects, the files may be
 * partly changed.
 */
export async function rewrite(
  disk: Disk,
  directories: DataDirectories,
  intent: Intent,
  { fullDisk, dropped }: RewriteOptions = {},
): Promise<LogCut | undefined> {
  const text = `${intent.kind} ${intent.zxid.toString(16)}\n`
  const write = (): Promise<void> => replaceFile(disk, intentPath(directories), Buffer.from(text))
  await (fullDisk?.retryWhileFull('data', write) ?? write())
  return carryOut(disk, directories, intent, dropped)
}

/** Finishes a TRUNC or SNAP that a crash interrupted. Resolves to that operation, if any. */
export async function finishRewrite(
  disk: Disk,
  directories: DataDirectories,
  dropped: DroppedFiles,
): Promise<Intent | undefined> {
  const path = intentPath(directories)
  const bytes = await readFile(disk, path, INTENT_BYTES_MAX)
  if (bytes === undefined) return undefined
  const [, kind, hex] = INTENT.exec(Buffer.from(bytes).toString()) ?? []
  if (hex === undefined) {
    throw new DamageError(
      path,
      'this file should describe an unfinished truncation or snapshot installation, but cannot ' +
        'be parsed',
    )
  }
  const zxid = Number.parseInt(hex, 16)
  const intent: Intent = { kind: kind === 'install' ? 'install' : 'truncate', zxid }
  await carryOut(disk, directories, intent, dropped)
  return intent
}

/** Returns the reason why the files cannot be truncated to `zxid`, or undefined if they can. */
export async function findTruncationObstacle(
  disk: Disk,
  directories: DataDirectories,
  zxid: number,
): Promise<string | undefined> {
  const { snapshots, logs } = await findDataFiles(disk, directories)
  let base: number | undefined
  for (const snapshot of snapshots) {
    if (snapshot.zxid > zxid) break
    if (await looksComplete(disk, snapshot).catch(unlessMissing)) base = snapshot.zxid
  }
  if (base === undefined) return 'no snapshot is that old'
  if (base === zxid || isEpochStart(zxid)) return undefined
  const [first] = logsAfter(logs, base)
  if (first !== undefined && !mayFollow(base, first.zxid)) return 'an older log was deleted'
  const log = logs.findLast(candidate => candidate.zxid <= zxid)
  const cut = log && (await findCut(disk, log, zxid).catch(unlessMissing))
  return cut?.lastZxid === zxid ? undefined : 'the log does not have that txn'
}

function intentPath({ snapshots }: DataDirectories): string {
  return `${snapshots}/${INTENT_NAME}`
}

async function carryOut(
  disk: Disk,
  directories: DataDirectories,
  { kind, zxid }: Intent,
  dropped: DroppedFiles | undefined,
): Promise<LogCut | undefined> {
  let cut: LogCut | undefined
  if (kind === 'truncate') cut = await cutBack(disk, directories, zxid, dropped)
  else await putInPlace(disk, directories, zxid, dropped)
  await removeIfThere(disk, intentPath(directories))
  await disk.syncDirectory(directories.snapshots)
  return cut
}

async function cutBack(
  disk: Disk,
  directories: DataDirectories,
  zxid: number,
  dropped: DroppedFiles | undefined,
): Promise<LogCut | undefined> {
  const { snapshots, logs } = await findDataFiles(disk, directories)
  const isLater = (file: DataFile): boolean => file.zxid > zxid
  const later = { snapshots: snapshots.filter(isLater), logs: logs.filter(isLater) }
  await drop(disk, directories, later, dropped)
  const log = logs.findLast(file => file.zxid <= zxid)
  return log && cutFile(disk, log, zxid, dropped).catch(unlessMissing)
}

async function cutFile(
  disk: Disk,
  log: DataFile,
  zxid: number,
  dropped: DroppedFiles | undefined,
): Promise<LogCut | undefined> {
  const { first, lastZxid } = await findCut(disk, log, zxid)
  if (first === undefined) return undefined
  await dropped?.keepEndOfLog(log, first)
  const { offset } = first
  await withFile(disk, log.path, 'write', async file => {
    await file.truncate(offset)
    await file.sync()
  })
  return lastZxid === undefined ? undefined : { offset, lastZxid }
}

/** Finds the first complete record after `zxid`, and the last zxid before it. */
function findCut(
  disk: Disk,
  log: DataFile,
  zxid: number,
): Promise<{ readonly first: FirstDropped | undefined; readonly lastZxid: number | undefined }> {
  return withFile(disk, log.path, 'read', async file => {
    const reader = new LogFile(file, await file.size())
    let lastZxid: number | undefined
    for (let at = LOG_HEADER_BYTES; ;) {
      const length = reader.loadedRecordAt(at) ?? (await reader.recordAt(at))
      if (length === undefined) return { first: undefined, lastZxid }
      const found = zxidOfTxn(reader.bytesAt(at + RECORD_HEAD_BYTES, length))
      if (found > zxid) return { first: { offset: at, zxid: found }, lastZxid }
      lastZxid = found
      at += RECORD_HEAD_BYTES + length + 1
    }
  })
}

async function putInPlace(
  disk: Disk,
  directories: DataDirectories,
  zxid: number,
  dropped: DroppedFiles | undefined,
): Promise<void> {
  const name = snapshotName(zxid)
  const path = `${directories.snapshots}/${name}`
  const aside = asidePath(directories.snapshots, zxid)
  if ((await disk.stat(aside)) !== undefined) {
    await disk.rename(aside, path)
    await disk.syncDirectory(directories.snapshots)
  }
  const { snapshots, logs } = await findDataFiles(disk, directories)
  const others = snapshots.filter(file => file.name !== name)
  await drop(disk, directories, { snapshots: others, logs }, dropped)
}

async function drop(
  disk: Disk,
  directories: DataDirectories,
  { snapshots, logs }: FoundFiles,
  dropped: DroppedFiles | undefined,
): Promise<void> {
  await dropped?.keepSnapshot(snapshots)
  await removeLatestFirst(disk, directories.snapshots, snapshots)
  await dropped?.keepLogs(logs)
  await removeLatestFirst(disk, directories.logs, logs)
}

/**
 * Deletes the files, newest first. A missing file is not an error, because it may have been kept,
 * or a purge may be deleting it at the same time.
 */
async function removeLatestFirst(
  disk: Disk,
  directory: string,
  files: readonly DataFile[],
): Promise<void> {
  for (const { path } of files.toReversed()) await removeIfThere(disk, path)
  await disk.syncDirectory(directory)
}
