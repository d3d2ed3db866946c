/**
 * Cleans up segments that Hadoop's JournalNode or an operator has left behind, so that no finalized
 * segment that is in use shares a txid with another. Files are only renamed here.
 */
import { maxOf, withFile } from '@baton/runtime'
import { scanFile } from '../../edit-log/segment-scanner.ts'
import { inProgressName, OVERLAPPED, STALE, SUPERSEDED, TRASH } from './jn-files.ts'
import type { EditsFile } from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'
import { findOverlaps } from './segment-conflicts.ts'
import { toSegment, type SegmentFiles } from './segment-files.ts'

/**
 * Returns true if it has renamed any of `files`. If two files conflict, or the replacement of an
 * in-progress segment is damaged, it rejects and keeps both.
 */
export async function cleanUpLeftovers(
  directory: JournalDirectory,
  segments: SegmentFiles,
  files: readonly EditsFile[],
  committedTxid: number,
): Promise<boolean> {
  const isRestored = await restoreStaleSegment(directory, files)
  const isSetAside = await setAsideUnfinished(directory, segments, files, committedTxid)
  return (await supersedeRolledBack(directory, files)) || isSetAside || isRestored
}

/** Leaves out the finalized files that lie beside an in-progress one (`segment-conflicts.ts`). */
export function usableFiles(files: readonly EditsFile[]): readonly EditsFile[] {
  const isOpen = (file: EditsFile): boolean =>
    file.kind === 'inProgress' || (file.kind === 'aside' && file.suffix === OVERLAPPED)
  const open = new Set(files.filter(isOpen).map(file => file.firstTxid))
  return files.filter(({ kind, firstTxid }) => kind !== 'finalized' || !open.has(firstTxid))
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
 * Supersedes an overlapped segment if a rollback has discarded the segments after it. Otherwise it
 * would hide the new segment that Hadoop's JournalNode or an older release finalizes at its txid.
 */
async function supersedeRolledBack(
  directory: JournalDirectory,
  files: readonly EditsFile[],
): Promise<boolean> {
  const aside = files.filter(file => file.kind === 'aside')
  const rolledBack = aside.filter(
    ({ suffix, firstTxid }) =>
      suffix === OVERLAPPED &&
      aside.some(file => file.suffix === TRASH && file.firstTxid > firstTxid) &&
      !files.some(file => file.kind === 'finalized' && file.firstTxid > firstTxid),
  )
  for (const { firstTxid } of rolledBack) {
    const path = directory.path(inProgressName(firstTxid))
    await directory.rename(path + OVERLAPPED, path + SUPERSEDED)
    await directory.syncNames(directory.current)
  }
  return rolledBack.length > 0
}

/**
 * Moves an in-progress segment aside if its abandoned edits reach into a finalized one,
 * or if it is empty beside one. Hadoop leaves such pairs. The finalized segment is verified first.
 */
async function setAsideUnfinished(
  directory: JournalDirectory,
  segments: SegmentFiles,
  files: readonly EditsFile[],
  committedTxid: number,
): Promise<boolean> {
  const all = files
    .filter(file => file.kind === 'finalized' || file.kind === 'inProgress')
    .map(toSegment)
    .sort((a, b) => a.firstTxid - b.firstTxid)
  const finalizedTxid = all.reduce((most, { lastTxid = 0 }) => Math.max(most, lastTxid), 0)
  for (const [at, { firstTxid, isInProgress }] of all.entries()) {
    if (!isInProgress || firstTxid > finalizedTxid) continue
    const path = directory.path(inProgressName(firstTxid))
    const scan = await withFile(directory.disk, path, 'read', file => scanFile(file, firstTxid))
    all[at] = { firstTxid, lastTxid: scan.lastTxid, isInProgress }
  }
  const { conflicts, superseded } = await findOverlaps(directory, all, committedTxid)
  if (conflicts[0] !== undefined) throw directory.inconsistent(conflicts[0])
  for (const finalized of superseded.values()) await segments.checkFinalized(finalized)
  // The oldest goes first, because a later one may be the proof that it was abandoned.
  for (const txid of [...superseded.keys()].sort((a, b) => a - b)) await segments.supersede(txid)
  return superseded.size > 0
}
