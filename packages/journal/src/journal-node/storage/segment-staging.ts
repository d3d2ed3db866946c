/**
 * Stores a segment from another JournalNode in `edits.sync`, from where it is installed. The segment
 * is verified while it arrives. A damaged copy is therefore noticed while another peer can still be
 * asked, and the writer does not wait for the check.
 */
import { DiskError, withFile } from '@baton/runtime'
import type { RestoredSegment } from '../../core/journal-node/inputs-and-effects.ts'
import { SegmentScanner } from '../../edit-log/segment-scanner.ts'
import { inProgressName, parseEditsName, segmentName } from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'
import { lastCommonTxid } from './segment-comparison.ts'
import { clearTail, isSegment } from './segment-files.ts'

export interface StagedSegment extends RestoredSegment {
  /** True if the in-progress file here was overwritten, so that its edits prove nothing. */
  readonly isOverwritten?: boolean
}

/** Passes the bytes of a segment to `append`, and resolves at their end. */
export type Download = (append: (bytes: Uint8Array) => Promise<void>) => Promise<void>

/**
 * Downloads and syncs a segment. An in-progress segment may reach beyond its `lastTxid`. If the copy
 * is damaged, this function removes it and returns what is wrong with it.
 */
export async function stageDownload(
  directory: JournalDirectory,
  segment: StagedSegment,
  download: Download,
): Promise<string | undefined> {
  const { firstTxid, lastTxid, isInProgress, isOverwritten } = segment
  await directory.refuseBrokenLink()
  const staging = await directory.staging()
  await directory.disk.makeDirectory(staging)
  const path = `${staging}/${segmentName(segment)}`
  // The sync of an earlier attempt may have failed, so its file is not used again.
  await directory.removeIfThere(path)
  let damage = await withFile(directory.unwatchedDisk, path, 'create', async file => {
    const scanner = new SegmentScanner(firstTxid, isInProgress ? undefined : lastTxid)
    await download(bytes => {
      scanner.push(bytes)
      return file.append(bytes)
    })
    const scan = scanner.finish()
    if (scan.lastTxid < Math.max(firstTxid, lastTxid)) {
      return `its copy can be read up to txid ${scan.lastTxid} only, then it ${scan.why ?? 'ends'}`
    }
    if (scan.isTailClean) await file.sync()
    else await clearTail(file, scan)
    return undefined
  })
  if (damage === undefined && !isInProgress && !isOverwritten)
    damage = await findDifference(directory, path, segment)
  if (damage !== undefined) await directory.remove(path)
  return damage
}

/** A download replaces the in-progress file, which Hadoop keeps, so it must not change an edit. */
async function findDifference(
  directory: JournalDirectory,
  path: string,
  segment: RestoredSegment,
): Promise<string | undefined> {
  const open = directory.path(inProgressName(segment.firstTxid))
  if (!(await directory.exists(open)) || !(await directory.hasVersion())) return undefined
  if ((await lastCommonTxid(directory.disk, [path, open], segment)) !== undefined) return undefined
  return 'its copy has other edits than the in-progress segment here; move the wrong file away'
}

/** Removing a directory fails with these codes if it has entries, is a link, or is a mount point. */
const NOT_ONLY_OURS: ReadonlySet<string> = new Set(['ENOTEMPTY', 'ENOTDIR', 'EBUSY'])

/** Removes the downloads, and also their directory unless the operator has a use for it. */
export async function clearStaging(directory: JournalDirectory): Promise<void> {
  const staging = await directory.staging()
  if (!(await directory.exists(staging))) return
  for (const name of await directory.disk.list(staging)) {
    if (isSegment(parseEditsName(name))) await directory.remove(`${staging}/${name}`)
  }
  try {
    await directory.disk.removeDirectory(staging)
  } catch (error) {
    if (!(error instanceof DiskError) || !NOT_ONLY_OURS.has(error.code)) throw error
  }
}
