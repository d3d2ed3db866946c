/** Takes in-progress segments back into use that Hadoop or Baton 0.6 has moved aside with edits. */
import { maxOf } from '@baton/runtime'
import { inProgressName, OVERLAPPED, STALE, TRASH } from './jn-files.ts'
import type { EditsFile } from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'

/**
 * Removes the suffix from two kinds of files, unless a rollback has discarded later edits. Returns
 * true if it has renamed any of `files`.
 *
 * - If Hadoop 3.x purges right after a restart, it wrongly marks the newest segment as `.stale`,
 *   although its edits were acknowledged.
 * - Baton 0.6 marked a segment as `.overlapped` if its last edits reached into a later segment.
 */
export async function restoreLeftovers(
  directory: JournalDirectory,
  files: readonly EditsFile[],
): Promise<boolean> {
  const txidsWith = (suffix: string): number[] =>
    files.filter(file => file.kind === 'aside' && file.suffix === suffix).map(one => one.firstTxid)
  const newestTxid = files.reduce((newest, { kind, firstTxid }) => {
    return kind === 'finalized' || kind === 'inProgress' ? Math.max(newest, firstTxid) : newest
  }, 0)
  const [staleTxid, discardedTxid] = [maxOf(txidsWith(STALE)), maxOf(txidsWith(TRASH))]
  const wanted = txidsWith(OVERLAPPED)
    .filter(txid => txid > discardedTxid)
    .map(txid => ({ txid, suffix: OVERLAPPED }))
  if (staleTxid > newestTxid && discardedTxid <= newestTxid)
    wanted.push({ txid: staleTxid, suffix: STALE })
  for (const { txid, suffix } of wanted) {
    const path = directory.path(inProgressName(txid))
    if (await directory.exists(path)) continue
    directory.logger.warn({ path }, `restoring a segment that was moved aside as ${suffix}`)
    await directory.rename(path + suffix, path)
    await directory.syncNames(directory.current)
  }
  return wanted.length > 0
}
