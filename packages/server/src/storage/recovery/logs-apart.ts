/**
 * Detects a lost dataLogDir. That directory is often on its own disk. If the disk is lost or not
 * mounted, the server seems to have an old snapshot and no later txns. It would vote without the
 * txns that it acknowledged, and two such servers could truncate the last complete copy.
 *
 * So both directories get a marker file. A missing marker is written first in the log directory.
 */
import { parentDirectory, replaceFile } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import type { DataDirectories } from '../files/data-files.ts'
import { DamageError } from '../files/persistence-error.ts'

const NAME = 'logsApart'

/**
 * Puts a marker file into the snapshot directory and the log directory. Rejects with `DamageError`
 * if the markers show that the log directory was lost.
 */
export async function checkLogsApart(
  disk: Disk,
  { snapshots, logs }: DataDirectories,
  hasLogs: boolean,
): Promise<void> {
  const [mark, other] = [`${snapshots}/${NAME}`, `${logs}/${NAME}`]
  const isMarked = (await disk.stat(mark)) !== undefined
  const isThere = (await disk.stat(other)) !== undefined
  if (isMarked && !isThere && !hasLogs) {
    throw new DamageError(
      logs,
      `the txn logs of this directory are gone. Is the disk of ${parentDirectory(logs)} ` +
        'mounted? (If this directory never had the logs, as after a change of dataLogDir, remove ' +
        `${mark})`,
    )
  }
  if (!isThere) await replaceFile(disk, other, new Uint8Array())
  if (!isMarked) await replaceFile(disk, mark, new Uint8Array())
}
