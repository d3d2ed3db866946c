/**
 * Writing a snapshot, in ZooKeeper's own format (ZooKeeper 3.9 `FileSnap`):
 *
 *   "ZKSN", version 2, dbid -1; sessions {id, timeout}; ACL table {number, list};
 *   nodes {path, data, ACL number, stat}, each behind its parent, up to the path "/"; seal;
 *   {zxid, 2, digest}; seal; {zxid}; seal
 *
 * A seal is the Adler-32 of every byte before it and the string "/".
 *
 * The snapshot is fuzzy (`snapshot-body.ts`): the log from the first zxid after the start is
 * replayed on top. The digest is the tree's when the walk ends; the replay must meet it at that
 * zxid, so the snapshot gets its name only once the log is durable up to there.
 *
 * It is written aside, synced, renamed, and the directory synced: it exists whole or not at all.
 */
import { DiskError, withFile } from '@baton/runtime'
import type { Disk, DiskFile } from '@baton/runtime'
import type { DataTree } from '../core/tree/data-tree.ts'
import { ASIDE_PREFIX, snapshotName } from './data-files.ts'
import type { SnapshotState } from './snapshot-body-reader.ts'
import { writeCompressed } from './snapshot-compression.ts'
import type { SnapshotCompression } from './snapshot-compression.ts'
import { SnapshotWriter } from './snapshot-writer.ts'
import type { SnapshotWriterRules } from './snapshot-writer.ts'

export interface SnapshotInfo {
  readonly path: string
  /** The last zxid surely in it. */
  readonly zxid: number
  /** Parts of it may know txns up to this one. */
  readonly endZxid: number
  /** Before they are compressed. */
  readonly bytes: number
  readonly nodeCount: number
}

export interface SnapshotRules extends SnapshotWriterRules {
  /** Awaited before the finished snapshot gets its name. */
  readonly beforeInPlace?: () => Promise<void>
  /** Default `none`. */
  readonly compression?: SnapshotCompression | undefined
}

/** Rejects with `PersistenceError` or `DiskError`; nothing of it is left then. */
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

/** The same without its name: nobody takes it for a snapshot yet. */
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

/** On a full disk the log needs the room. What cannot be removed now goes at the next start. */
export async function discardAside(disk: Disk, directory: string, zxid: number): Promise<void> {
  try {
    await disk.remove(asidePath(directory, zxid))
  } catch (error) {
    if (!(error instanceof DiskError)) throw error
  }
}

/** Puts what a leader sends to `writer`, to the end; undefined where that never comes. */
export type ReceiveSnapshot = (
  writer: Pick<SnapshotWriter, 'take'>,
) => Promise<SnapshotState | undefined>

/**
 * Writes and syncs aside what is received; nothing of it is left where the end never comes. Never
 * compressed: the learner waits for it. The snapshots that it takes later are.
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

/** Lets `fill` write a file under a name that no reader looks at, and syncs it. */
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
