/**
 * The file names in `version-2` (ZooKeeper 3.9 `persistence.Util`). `log.<hex>` is named after its
 * first zxid. `snapshot.<hex>[.gz|.snappy]` is named after the last zxid that was applied when the
 * snapshot began.
 */
import { DiskError, parentDirectory, removeIfThere } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import { epochOf } from '../../core/tree/zxid.ts'
import { suffixOf } from './snapshot-compression.ts'
import type { SnapshotCompression } from './snapshot-compression.ts'

export const VERSION_DIRECTORY = 'version-2'
/** The prefix of temporary files. Neither Baton nor ZooKeeper takes such a file for a snapshot. */
export const ASIDE_PREFIX = 'aside.'

export interface DataFile {
  readonly name: string
  readonly path: string
  readonly zxid: number
}

const NAME = /^(log|snapshot)\.([0-9a-f]{1,16})(\.gz|\.snappy)?$/
/** The temporary files that a server writes. Any other name with their prefix is not Baton's. */
const ASIDE_NAME = /^aside\.((snapshot|whole)\.[0-9a-f]{1,16}|(accepted|current)Epoch(\.next)?)$/

export function logName(firstZxid: number): string {
  return `log.${firstZxid.toString(16)}`
}

export function snapshotName(zxid: number, compression: SnapshotCompression = 'none'): string {
  return `snapshot.${zxid.toString(16)}${suffixOf(compression)}`
}

export interface DataFiles {
  readonly logs: readonly DataFile[]
  readonly snapshots: readonly DataFile[]
  /** Temporary files that a crash has left behind. */
  readonly asides: readonly string[]
}

/** The snapshot directory and the log directory of a server. They may be the same. */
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
 * If a missing file caused `error`, returns the path of that file. Other programs, such as
 * `zkCleanup.sh`, may delete a log or a snapshot at any moment after it was listed.
 */
export function missingPath(error: unknown): string | undefined {
  if (error instanceof DiskError && error.code === 'ENOENT') return error.path
  return error instanceof Error ? missingPath(error.cause) : undefined
}

/**
 * Returns true if the txn with the zxid `next` can directly follow the txn `zxid`. If the two are
 * in different epochs, the result is always true, because a gap between epochs cannot be detected.
 */
export function mayFollow(zxid: number, next: number): boolean {
  return next <= zxid + 1 || epochOf(next) !== epochOf(zxid)
}

/** Lists the logs and snapshots in a directory by ascending zxid. Other files are ignored. */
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
  const asides = names.filter(name => ASIDE_NAME.test(name)).map(name => `${directory}/${name}`)
  return { logs: ofKind('log'), snapshots: ofKind('snapshot'), asides }
}

/** The snapshots in the snapshot directory and the logs in the log directory. */
export type FoundFiles = Pick<DataFiles, 'snapshots' | 'logs'>

export async function findDataFiles(disk: Disk, directories: DataDirectories): Promise<FoundFiles> {
  const { snapshots } = await listDataFiles(disk, directories.snapshots)
  const { logs } = await listDataFiles(disk, directories.logs)
  return { snapshots, logs }
}

/**
 * Returns the logs that hold the txns after `zxid`: the last log that starts at or before the next
 * zxid, and all later logs (ZooKeeper 3.9 `FileTxnLog.getLogFiles`).
 */
export function logsAfter(logs: readonly DataFile[], zxid: number): readonly DataFile[] {
  const first = logs.findLastIndex(log => log.zxid <= zxid + 1)
  return first < 0 ? logs : logs.slice(first)
}

/**
 * Creates a directory and its parents durably. Existing parents are synced too, because a process
 * that was killed may have created them without syncing.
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

/**
 * Syncs a directory. If this process may not read the directory, the sync is skipped: this server
 * cannot have created such a directory, so it need not make it durable.
 */
async function syncOwnDirectory(disk: Disk, path: string): Promise<void> {
  try {
    await disk.syncDirectory(path)
  } catch (error) {
    if (!(error instanceof DiskError) || !FOREIGN.has(error.code)) throw error
  }
}

const FOREIGN: ReadonlySet<string> = new Set(['EACCES', 'EPERM'])

export async function removeDurably(disk: Disk, path: string): Promise<void> {
  await removeIfThere(disk, path)
  await disk.syncDirectory(parentDirectory(path))
}

/** Returns the size of a file, or 0 if it does not exist. */
export async function sizeOf(disk: Disk, path: string | undefined): Promise<number> {
  return path === undefined ? 0 : ((await disk.stat(path))?.size ?? 0)
}
