/**
 * Finds the files in a journal's directory that hold two histories for one txid. It only reads.
 *
 * A finalized file is never used while an in-progress file with the same first txid has edits. It may
 * be a download of Hadoop's syncer, or a copy from another log that begins alike, and nothing in the
 * directory tells which. Hadoop's JournalNode neither recovers nor serves it either. No majority
 * depends on such a file, and the syncer fetches the segment from the other JournalNodes.
 */
import { unlessMissing, withFile } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import { HEADER_BYTES } from '../../core/edit-log/edit-log-ops.ts'
import type { Segment } from '../../core/journal-node/inputs-and-effects.ts'
import { hasTxns } from '../../core/journal-node/journal-state.ts'
import { areRivals, shareTxids } from '../../core/journal-node/segment-fit.ts'
import { scanFile } from '../../edit-log/segment-scanner.ts'
import { inProgressName, OVERLAPPED, segmentName } from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'

const CHUNK_BYTES = 1024 * 1024

interface Overlaps {
  /** One message for each pair of files of which only an operator can choose the right one. */
  readonly conflicts: string[]
  /** The in-progress segments that a finalized one replaces, by first txid. */
  readonly superseded: Map<number, Segment>
}

/** Judges all pairs of segments that share a txid. `segments` must be sorted by first txid. */
export async function findOverlaps(
  directory: JournalDirectory,
  segments: readonly Segment[],
  committedTxid: number,
): Promise<Overlaps> {
  const found: Overlaps = { conflicts: [], superseded: new Map() }
  const openTxid = segments.findLast(({ isInProgress }) => isInProgress)?.firstTxid ?? 0
  const newestTxid = segments.at(-1)?.firstTxid ?? 0
  let reaching: Segment[] = []
  for (const later of segments) {
    reaching = reaching.filter(
      ({ firstTxid, lastTxid = 0 }) => Math.max(firstTxid, lastTxid) >= later.firstTxid,
    )
    for (const earlier of reaching) {
      if (earlier.isInProgress && later.isInProgress) continue
      const [open, finalized] = earlier.isInProgress ? [earlier, later] : [later, earlier]
      const isSameStart = earlier.firstTxid === later.firstTxid
      const isConflict =
        areRivals(earlier, later, { committedTxid, openTxid, newestTxid }) ||
        (isSameStart && (await differsFromOpen(directory, finalized)))
      if (isConflict) found.conflicts.push(describeConflict(earlier, later))
      else if (open.isInProgress && (isSameStart ? !hasTxns(open) : shareTxids(earlier, later)))
        found.superseded.set(open.firstTxid, finalized)
    }
    reaching.push(later)
  }
  return found
}

function describeConflict(earlier: Segment, later: Segment): string {
  return (
    `${segmentName(earlier)} and ${segmentName(later)} both hold txid ${later.firstTxid}, and` +
    ' disagree about the edits from there on. Move the file that was copied in out of the' +
    ' directory, or the one that the other JournalNodes lack, and restart this JournalNode. If' +
    ' the copy restores lost edits of this log, move the shorter file instead'
  )
}

/** The files that keep a copy out of use. The segment that overlaps the second may be foreign too. */
export function namesOfOpen(txid: number): readonly string[] {
  return [inProgressName(txid), inProgressName(txid) + OVERLAPPED]
}

/** True if the in-progress file that begins at this txid exists and has an edit. */
export async function hasOpenEdits(
  directory: JournalDirectory,
  txid: number,
  name = inProgressName(txid),
): Promise<boolean> {
  const path = directory.path(name)
  const scanning = withFile(directory.disk, path, 'read', file => scanFile(file, txid, txid))
  return (await scanning.catch(unlessMissing))?.lastTxid === txid
}

export function describeBesideOpen(name: string): string {
  return (
    `lies beside ${name}, so the segment is fetched from another JournalNode. If` +
    ' none has it, and the copy restores lost edits of this log, move the in-progress file away'
  )
}

/**
 * True if the in-progress file with the same first txid has another edit for one of the txids of a
 * finalized segment, whose file is in `folder`. Honest copies agree (`edit-log-selection.ts`).
 */
export async function differsFromOpen(
  directory: JournalDirectory,
  finalized: Segment,
  folder = directory.current,
): Promise<boolean> {
  const paths = {
    open: directory.path(inProgressName(finalized.firstTxid)),
    copy: `${folder}/${segmentName(finalized)}`,
  }
  return (await differ(directory.disk, paths, finalized).catch(unlessMissing)) ?? false
}

function differ(
  disk: Disk,
  paths: { readonly open: string; readonly copy: string },
  { firstTxid, lastTxid }: Segment,
): Promise<boolean> {
  return withFile(disk, paths.open, 'read', open =>
    withFile(disk, paths.copy, 'read', async copy => {
      // Damage in either file is not another history, so only valid edits are compared.
      const valid = await scanFile(copy, firstTxid, lastTxid)
      const { endBytes } = await scanFile(open, firstTxid, valid.lastTxid)
      for (let at = HEADER_BYTES; at < endBytes; at += CHUNK_BYTES) {
        const length = Math.min(CHUNK_BYTES, endBytes - at)
        if (Buffer.compare(await open.read(at, length), await copy.read(at, length))) return true
      }
      return false
    }),
  )
}
