/**
 * Writes a snapshot in ZooKeeper's format (ZooKeeper 3.9 `FileSnap`):
 *
 *   "ZKSN", version 2, dbid -1; sessions {id, timeout}; ACL table {number, list};
 *   nodes {path, data, ACL number, stat}, parents first, ended by the path "/"; seal;
 *   {zxid, 2, digest}; seal; {zxid}; seal
 *
 * A seal (Java's `SnapStream.sealStream`) is the Adler-32 of all earlier bytes and the string "/".
 *
 * The snapshot is fuzzy (`snapshot-body.ts`), so recovery replays all txns after its start on top
 * of it. The digest describes the tree when the snapshot ends. The replay must reach that zxid, so
 * the snapshot gets its final name only when the log is durable up to there.
 *
 * The snapshot is written to a temporary file, synced and renamed, so it is complete or absent.
 */
import { DiskError, withFile } from '@baton/runtime'
import type { Disk, DiskFile } from '@baton/runtime'
import type { DataTree } from '../../core/tree/data-tree.ts'
import { ASIDE_PREFIX, snapshotName } from '../files/data-files.ts'
import type { SnapshotState } from './snapshot-body-reader.ts'
import { writeCompressed } from '../files/snapshot-compression.ts'
import type { SnapshotCompression } from '../files/snapshot-compression.ts'
import { SnapshotWriter } from './snapshot-writer.ts'
import type { SnapshotWriterRules } from './snapshot-writer.ts'

export interface SnapshotInfo {
  readonly path: string
  /** The snapshot contains all txns up to this zxid. */
  readonly zxid: number
  /**
   * Some znodes in the snapshot may already include changes up to this zxid, because txns were
   * applied while the snapshot was being written.
   */
  readonly endZxid: number
  /** The size before compression. */
  readonly bytes: number
  readonly nodeCount: number
}

export interface SnapshotRules extends SnapshotWriterRules {
  /**
   * If set, this function is called and awaited just before the finished snapshot is renamed to its
   * final name.
   */
  readonly beforeInPlace?: () => Promise<void>
  /** The compression method of the snapshot file. The default is `none`. */
  readonly compression?: SnapshotCompression | undefined
}

/**
 * Writes a snapshot file. If it rejects with `PersistenceError` or `DiskError`, no file is left.
 */
export async function writeSnapshot(
  disk: Disk,
  directory: string,
  tree: DataTree,
  sessions: ReadonlyMap<bigint, number>,
  rules: SnapshotRules = {},
): Promise<SnapshotInfo> {
  const zxid = tree.lastProcessedZxid
  const path = `${directory}/${snapshotName(zxid, rules.compression)}`
  const written = await writeSnapshotAside(disk, directory, tree, sessions, rules)
  try {
    await rules.beforeInPlace?.()
    await disk.rename(asidePath(directory, zxid), path)
    await disk.syncDirectory(directory)
  } catch (error) {
    await discardAside(disk, directory, zxid)
    throw error
  }
  return { path, zxid, ...written }
}

/** Like `writeSnapshot`, but leaves the file under its temporary name. */
export function writeSnapshotAside(
  disk: Disk,
  directory: string,
  tree: DataTree,
  sessions: ReadonlyMap<bigint, number>,
  rules: SnapshotRules = {},
): Promise<Omit<SnapshotInfo, 'path' | 'zxid'>> {
  return writeAside(disk, directory, tree.lastProcessedZxid, file =>
    writeCompressed(file, rules.compression ?? 'none', async sink => {
      const writer = new SnapshotWriter(sink, rules)
      const nodeCount = await writer.writeTree(tree, sessions)
      const endZxid = tree.lastProcessedZxid
      return { bytes: await writer.end(tree), nodeCount, endZxid }
    }),
  ).finally(() => tree.followDigest(false))
}

export function asidePath(directory: string, zxid: number): string {
  return `${directory}/${ASIDE_PREFIX}${snapshotName(zxid)}`
}

/**
 * Deletes the temporary file of a snapshot to free disk space. If that fails, the server deletes
 * the file at its next start.
 */
export async function discardAside(disk: Disk, directory: string, zxid: number): Promise<void> {
  try {
    await disk.remove(asidePath(directory, zxid))
  } catch (error) {
    if (!(error instanceof DiskError)) throw error
  }
}

/** Passes a leader's snapshot to `writer`. Resolves to undefined if the transfer is incomplete. */
export type ReceiveSnapshot = (
  writer: Pick<SnapshotWriter, 'take'>,
) => Promise<SnapshotState | undefined>

/**
 * Writes a snapshot that the leader sends to a temporary file, and syncs the file. The file is
 * deleted if the transfer is incomplete. The file is never compressed, because compression would
 * delay the learner, which has to wait for this write.
 */
export async function receiveAside(
  disk: Disk,
  directory: string,
  zxid: number,
  receive: ReceiveSnapshot,
): Promise<{ readonly state: SnapshotState; readonly bytes: number } | undefined> {
  const received = await writeAside(disk, directory, zxid, async file => {
    const writer = new SnapshotWriter(file)
    const state = await receive(writer)
    if (state === undefined) return undefined
    state.tree.lastProcessedZxid = zxid
    return { state, bytes: await writer.end(state.tree) }
  })
  if (received === undefined) await discardAside(disk, directory, zxid)
  return received
}

/** Lets `fill` write a temporary file, and syncs it. */
async function writeAside<T>(
  disk: Disk,
  directory: string,
  zxid: number,
  fill: (file: DiskFile) => Promise<T>,
): Promise<T> {
  try {
    return await withFile(disk, asidePath(directory, zxid), 'write', async file => {
      await file.truncate(0)
      const filled = await fill(file)
      await file.sync()
      return filled
    })
  } catch (error) {
    await discardAside(disk, directory, zxid)
    throw error
  }
}
