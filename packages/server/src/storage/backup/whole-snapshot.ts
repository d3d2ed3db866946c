/**
 * Provides a self-contained snapshot for download. A snapshot that was written while txns were
 * applied is fuzzy, and is complete only together with the log. In that case the snapshot and the
 * log are read, and the resulting state is written to a new file.
 */
import { withFile } from '@baton/runtime'
import type { Disk, DiskFile } from '@baton/runtime'
import type { ServerConfig } from '../../config/config.ts'
import { ASIDE_PREFIX, dataDirectories } from '../files/data-files.ts'
import type { SnapshotInfo } from '../snapshots/file-snap.ts'
import { readHistory } from '../recovery/history-reader.ts'
import { SnapshotWriter } from '../snapshots/snapshot-writer.ts'

export interface WholeSnapshot {
  readonly file: DiskFile
  /** The snapshot has exactly the txns up to this zxid. */
  readonly zxid: number
}

/** Opens a self-contained version of the server's newest snapshot. The server may keep running. */
export async function openWholeSnapshot(
  disk: Disk,
  config: Pick<ServerConfig, 'dataDir' | 'dataLogDir' | 'treeDigestEnabled'>,
  { path, zxid, endZxid }: Pick<SnapshotInfo, 'path' | 'zxid' | 'endZxid'>,
): Promise<WholeSnapshot> {
  if (endZxid === zxid) return { file: await disk.open(path, 'read'), zxid }
  const directories = dataDirectories(config)
  const { tree, sessions } = await readHistory(disk, directories, { zxid: endZxid })
  // Use a temporary name, so that the next start deletes the file if a crash leaves it behind.
  const whole = `${directories.snapshots}/${ASIDE_PREFIX}whole.${endZxid.toString(16)}`
  try {
    await withFile(disk, whole, 'write', async file => {
      await file.truncate(0)
      const writer = new SnapshotWriter(file, { withDigest: config.treeDigestEnabled })
      await writer.writeTree(tree, sessions)
      await writer.end(tree)
    })
    return { file: await disk.open(whole, 'read'), zxid: endZxid }
  } finally {
    // Delete the temporary file at once. The caller can still read it through the open descriptor.
    await disk.remove(whole)
  }
}
