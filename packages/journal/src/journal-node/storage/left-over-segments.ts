/**
 * Cleans up segments that Hadoop's JournalNode leaves behind, so that no two files start at the
 * same txid. Files are only renamed here; a later purge removes them.
 */
import { inProgressName, parseEditsName, STALE, SUPERSEDED, TRASH } from './jn-files.ts'
import type { EditsFile } from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'
import type { SegmentFiles } from './segment-files.ts'

/**
 * Cleans up the leftover segments in a journal's directory. If a segment has both an in-progress
 * and a finalized copy and the finalized one is damaged, this rejects and keeps both.
 */
export async function cleanUpLeftovers(
  directory: JournalDirectory,
  segments: SegmentFiles,
): Promise<void> {
  const names = await directory.names(directory.current)
  const files = names.flatMap(name => parseEditsName(name) ?? [])
  await restoreStaleSegment(directory, files)
  await setAsideUnfinished(directory, segments, files)
}

/**
 * Renames the newest segment back if it has the suffix `.stale`. A purge right after a restart
 * makes Hadoop 3.x mark that segment as stale although its edits were acknowledged. The segment is
 * not restored if a rollback discarded edits.
 */
async function restoreStaleSegment(
  directory: JournalDirectory,
  files: readonly EditsFile[],
): Promise<void> {
  const newestTxid = files.reduce((newest, { kind, firstTxid }) => {
    return kind === 'finalized' || kind === 'inProgress' ? Math.max(newest, firstTxid) : newest
  }, 0)
  const beyond = files.flatMap(file => {
    return file.kind === 'aside' && file.firstTxid > newestTxid ? file : []
  })
  const stale = beyond.filter(({ suffix, lastTxid }) => suffix === STALE && lastTxid === undefined)
  if (stale.length === 0 || beyond.some(({ suffix }) => suffix === TRASH)) return
  const name = inProgressName(Math.max(...stale.map(({ firstTxid }) => firstTxid)))
  const path = directory.path(name)
  directory.logger.warn({ path }, 'restoring the newest segment, which a purge marked stale')
  await directory.rename(path + STALE, path)
  await directory.syncNames(directory.current)
}

/**
 * Moves an in-progress segment aside permanently if a finalized segment starts at the same txid.
 * Hadoop's `JournalNodeSyncer` leaves such pairs behind. The finalized copy is verified first. It
 * wins because a majority finalized it, so any extra edits in the other copy were never committed.
 */
async function setAsideUnfinished(
  directory: JournalDirectory,
  segments: SegmentFiles,
  files: readonly EditsFile[],
): Promise<void> {
  const unfinished = new Set(
    files.filter(({ kind }) => kind === 'inProgress').map(({ firstTxid }) => firstTxid),
  )
  for (const file of files) {
    if (file.kind !== 'finalized' || !unfinished.has(file.firstTxid)) continue
    await segments.checkFinalized(file)
    await directory.moveAside(inProgressName(file.firstTxid), SUPERSEDED)
    unfinished.delete(file.firstTxid)
  }
}
