/**
 * A snapshot for somebody who takes it away. The one that a server writes while txns go on is whole
 * only together with its log: what was created meanwhile is missing, and what was changed may be there.
 * So where there were such txns, both are read, and what comes of them is written once more.
 */
import { withFile } from '@baton/runtime'
import type { Disk, DiskFile } from '@baton/runtime'
import type { ServerConfig } from '../config/config.ts'
import { ASIDE_PREFIX, dataDirectories } from './data-files.ts'
import type { SnapshotInfo } from './file-snap.ts'
import { readHistory } from './history-reader.ts'
import { SnapshotWriter } from './snapshot-writer.ts'

export interface WholeSnapshot {
  readonly file: DiskFile
  /** It has all txns up to this one, and none behind it. */
  readonly zxid: number
}

/** The server may run on; `taken` is its newest snapshot. */
export async function openWholeSnapshot(
  disk: Disk,
  config: Pick<ServerConfig, 'dataDir' | 'dataLogDir' | 'treeDigestEnabled'>,
  { path, zxid, endZxid }: Pick<SnapshotInfo, 'path' | 'zxid' | 'endZxid'>,
): Promise<WholeSnapshot> {
  if (endZxid === zxid) return { file: await disk.open(path, 'read'), zxid }
  const directories = dataDirectories(config)
  const { tree, sessions } = await readHistory(disk, directories, { zxid: endZxid })
  // Left behind by a crash, it goes at the next start.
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
    // Whoever has it open reads on.
    await disk.remove(whole)
  }
}
