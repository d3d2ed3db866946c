/**
 * Cleans up segments that Hadoop's JournalNode leaves behind, so that no two files start at the
 * same txid. Files are only renamed here; a later purge removes them.
 */
import { maxOf } from '@baton/runtime'
import { inProgressName, STALE, SUPERSEDED, TRASH } from './jn-files.ts'
import type { EditsFile } from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'
import type { SegmentFiles } from './segment-files.ts'

/**
 * Cleans up the segment files that Hadoop's JournalNode left behind in a journal's directory. A
 * segment may have both an in-progress and a finalized copy. If the finalized copy is damaged, this
 * function rejects and keeps both files. Returns true if it has renamed any of `files`.
 */
export async function cleanUpLeftovers(
  directory: JournalDirectory,
  segments: SegmentFiles,
  files: readonly EditsFile[],
): Promise<boolean> {
  const isRestored = await restoreStaleSegment(directory, files)
  return (await setAsideUnfinished(directory, segments, files)) || isRestored
}

/**
 * Removes the suffix `.stale` from the newest segment, so that the segment is used again. If Hadoop
 * 3.x purges right after a restart, it wrongly marks that segment as stale although its edits were
 * acknowledged. The suffix is kept if a rollback has discarded edits.
 */
async function restoreStaleSegment(
  directory: JournalDirectory,
  files: readonly EditsFile[],
): Promise<boolean> {
  const newestTxid = files.reduce((newest, { kind, firstTxid }) => {
    return kind === 'finalized' || kind === 'inProgress' ? Math.max(newest, firstTxid) : newest
  }, 0)
  const beyond = files
    .filter(file => file.kind === 'aside')
    .filter(({ firstTxid }) => firstTxid > newestTxid)
  const stale = beyond.filter(({ suffix, lastTxid }) => suffix === STALE && lastTxid === undefined)
  if (stale.length === 0 || beyond.some(({ suffix }) => suffix === TRASH)) return false
  const name = inProgressName(maxOf(stale.map(({ firstTxid }) => firstTxid)))
  const path = directory.path(name)
  directory.logger.warn({ path }, 'restoring the newest segment, which a purge marked stale')
  await directory.rename(path + STALE, path)
  await directory.syncNames(directory.current)
  return true
}

/**
 * Renames an in-progress segment to `*.superseded` if a finalized segment starts at the same txid.
 * Hadoop's `JournalNodeSyncer` leaves such pairs behind. The finalized copy is verified first. That
 * copy is the one to keep, because a majority finalized it. Any extra edits in the in-progress copy
 * were never committed.
 */
async function setAsideUnfinished(
  directory: JournalDirectory,
  segments: SegmentFiles,
  files: readonly EditsFile[],
): Promise<boolean> {
  const unfinished = new Set(
    files.filter(({ kind }) => kind === 'inProgress').map(({ firstTxid }) => firstTxid),
  )
  const count = unfinished.size
  for (const file of files) {
    if (file.kind !== 'finalized' || !unfinished.has(file.firstTxid)) continue
    await segments.checkFinalized(file)
    await directory.moveAside(inProgressName(file.firstTxid), SUPERSEDED)
    unfinished.delete(file.firstTxid)
  }
  return unfinished.size < count
}
