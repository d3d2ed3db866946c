/** Deletes the snapshots and logs that are no longer needed (ZooKeeper 3.9 `PurgeTxnLog`). */
import { removeIfThere, unlessMissing } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import { listDataFiles, logsAfter } from '../files/data-files.ts'
import type { DataDirectories, DataFile } from '../files/data-files.ts'
import { looksComplete } from './snapshot-reader.ts'

/**
 * Keeps the newest `retainCount` complete snapshots and the logs that they need, and resolves to
 * the deleted paths. It calls `beforeDeletingLogs` with the logs before it deletes them.
 */
export async function removeSurplus(
  disk: Disk,
  directories: DataDirectories,
  retainCount: number,
  beforeDeletingLogs: (logs: readonly DataFile[]) => void,
): Promise<readonly string[]> {
  const { snapshots } = await listDataFiles(disk, directories.snapshots)
  let oldest: number | undefined
  let kept = 0
  for (const snapshot of snapshots.toReversed()) {
    if (kept === retainCount) break
    if (!(await looksComplete(disk, snapshot).catch(unlessMissing))) continue
    kept++
    oldest = snapshot.zxid
  }
  if (oldest === undefined) return []
  const { logs } = await listDataFiles(disk, directories.logs)
  const needed = new Set(logsAfter(logs, oldest))
  const surplusLogs = logs.filter(log => !needed.has(log))
  const surplus = [...snapshots.filter(({ zxid }) => zxid < oldest), ...surplusLogs]
  beforeDeletingLogs(surplusLogs)
  for (const { path } of surplus) await removeIfThere(disk, path)
  return surplus.map(({ path }) => path)
}
