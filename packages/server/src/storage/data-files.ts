/**
 * Names in `version-2`: `log.<hex>` by the first zxid in it, `snapshot.<hex>[.gz|.snappy]` by the
 * last zxid applied when its writing began (ZooKeeper 3.9 `persistence.Util`).
 */
import { DiskError, parentDirectory } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import { epochOf } from '../core/tree/zxid.ts'
import { suffixOf } from './snapshot-compression.ts'
import type { SnapshotCompression } from './snapshot-compression.ts'

export const VERSION_DIRECTORY = 'version-2'
/**
 * In front of what is being written; no reader, ours or Java's, takes such a name for a snapshot.
 */
export const ASIDE_PREFIX = 'aside.'

export interface DataFile {
  readonly name: string
  readonly path: string
  readonly zxid: number
}

const NAME = /^(log|snapshot)\.([0-9a-f]{1,16})(\.gz|\.snappy)?$/

export function logName(firstZxid: number): string {
  return `log.${firstZxid.toString(16)}`
}

export function snapshotName(zxid: number, compression: SnapshotCompression = 'none'): string {
  return `snapshot.${zxid.toString(16)}${suffixOf(compression)}`
}

export interface DataFiles {
  readonly logs: readonly DataFile[]
  readonly snapshots: readonly DataFile[]
  /** Left over by a crash. */
  readonly asides: readonly string[]
}

/** Where the files of one server lie: both may be the same. */
export interface DataDirectories {
  readonly snapshots: string
  readonly logs: string
}

export function dataDirectories(options: {
  readonly dataDir: string
  readonly dataLogDir: string
}): DataDirectories {
  const { dataDir, dataLogDir } = options
  return {
    snapshots: `${dataDir}/${VERSION_DIRECTORY}`,
    logs: `${dataLogDir}/${VERSION_DIRECTORY}`,
  }
}

/**
 * Returns the path of the missing file if that caused `error`. Other programs, such as
 * `zkCleanup.sh`, may delete a log or a snapshot at any moment after it was listed.
 */
export function missingPath(error: unknown): string | undefined {
  if (error instanceof DiskError && error.code === 'ENOENT') return error.path
  return error instanceof Error ? missingPath(error.cause) : undefined
}

/** Whether no txn can lie between the two. Of different epochs nothing can be said, so: yes. */
export function mayFollow(zxid: number, next: number): boolean {
  return next <= zxid + 1 || epochOf(next) !== epochOf(zxid)
}

/** What lies in a directory, by rising zxid; other names are nobody's business. */
export async function listDataFiles(disk: Disk, directory: string): Promise<DataFiles> {
  const names = await disk.list(directory)
  const found: { kind: string; file: DataFile }[] = []
  for (const name of names) {
    const [, kind, hex, suffix] = NAME.exec(name) ?? []
    if (kind === undefined || hex === undefined || (kind === 'log' && suffix !== undefined))
      continue
    const zxid = Number.parseInt(hex, 16)
    if (!Number.isSafeInteger(zxid)) continue
    found.push({ kind, file: { name, path: `${directory}/${name}`, zxid } })
  }
  found.sort((a, b) => a.file.zxid - b.file.zxid)
  const ofKind = (kind: string) => found.filter(one => one.kind === kind).map(one => one.file)
  const asides = names
    .filter(name => name.startsWith(ASIDE_PREFIX))
    .map(name => `${directory}/${name}`)
  return { logs: ofKind('log'), snapshots: ofKind('snapshot'), asides }
}

/** Of each kind, those in its own directory. */
export type FoundFiles = Pick<DataFiles, 'snapshots' | 'logs'>

export async function findDataFiles(disk: Disk, directories: DataDirectories): Promise<FoundFiles> {
  const { snapshots } = await listDataFiles(disk, directories.snapshots)
  const { logs } = await listDataFiles(disk, directories.logs)
  return { snapshots, logs }
}

/**
 * The logs that hold what came after `zxid`: the last one that begins at or before the next zxid,
 * and all later ones (ZooKeeper 3.9 `FileTxnLog.getLogFiles`).
 */
export function logsAfter(logs: readonly DataFile[], zxid: number): readonly DataFile[] {
  const first = logs.findLastIndex(log => log.zxid <= zxid + 1)
  return first < 0 ? logs : logs.slice(first)
}

/**
 * Makes the directory and its parents so that they survive a loss of power. A process that was
 * killed half way left names that only its kernel knows, so what is there already is synced too.
 */
export async function makeDurableDirectory(disk: Disk, path: string): Promise<void> {
  await disk.makeDirectory(path)
  for (let at = path; ;) {
    const parent = parentDirectory(at)
    await syncOwnDirectory(disk, parent)
    if (parent === at) return
    at = parent
  }
}

/** A directory that this process may not read is somebody else's work, and older than ours. */
async function syncOwnDirectory(disk: Disk, path: string): Promise<void> {
  try {
    await disk.syncDirectory(path)
  } catch (error) {
    if (!(error instanceof DiskError) || !FOREIGN.has(error.code)) throw error
  }
}

const FOREIGN: ReadonlySet<string> = new Set(['EACCES', 'EPERM'])

export async function removeDurably(disk: Disk, path: string): Promise<void> {
  await disk.remove(path)
  await disk.syncDirectory(parentDirectory(path))
}

/** 0 where there is none. */
export async function sizeOf(disk: Disk, path: string | undefined): Promise<number> {
  return path === undefined ? 0 : ((await disk.stat(path))?.size ?? 0)
}
