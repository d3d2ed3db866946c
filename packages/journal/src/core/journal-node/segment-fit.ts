/**
 * Decides whether segments can be parts of one history. A running JournalNode, a starting one and
 * `baton journal verify` all use `areRivals`. It judges by txids; `segment-conflicts.ts` has the
 * further rules for two files that begin at the same txid.
 */
import { maxOf } from '@baton/runtime'
import type { Segment } from './inputs-and-effects.ts'
import { segmentAt } from './journal-state.ts'
import type { JournalState } from './journal-state.ts'
import { indexFrom } from './segment-list.ts'

type Log = Pick<JournalState, 'segments' | 'current' | 'committedTxid' | 'unused'>

/** How far the writers are known to have come. A finalized file may be a copy. */
export interface Progress {
  readonly committedTxid: number
  /** The first txid of the newest in-progress segment, or 0. */
  readonly openTxid: number
  /** The first txid of the newest file of either kind, which the next writer would recover. */
  readonly newestTxid: number
}

/** A segment whose end is unknown may hold any later txid. */
function endOf({ lastTxid = Infinity }: Segment): number {
  return lastTxid
}

export function shareTxids(one: Segment, other: Segment): boolean {
  return Math.max(one.firstTxid, other.firstTxid) <= Math.min(endOf(one), endOf(other))
}

/** True if using both files could replace or hide an edit that was acknowledged. */
export function areRivals(one: Segment, other: Segment, progress: Progress): boolean {
  if (!shareTxids(one, other)) return false
  // Writers that crash leave in-progress segments that overlap, and the later one counts.
  if (one.isInProgress === other.isInProgress) return !one.isInProgress
  const [open, finalized] = one.isInProgress ? [one, other] : [other, one]
  if (open.firstTxid > finalized.firstTxid) return true
  if (open.firstTxid === finalized.firstTxid && endOf(open) <= endOf(finalized)) {
    // The writer may continue this segment on the other JournalNodes, and a recovery would prefer
    // the finalized file to their edits. Hadoop's JournalNode refuses to recover such a pair too.
    return progress.committedTxid < endOf(finalized) && progress.newestTxid <= open.firstTxid
  }
  // The last edits of the open segment would be dropped. A majority must have gone on without it.
  return progress.committedTxid <= endOf(open) && progress.openTxid <= open.firstTxid
}

/** Returns the journal's segments that share a txid with the given one. */
export function overlapping(log: Log, segment: Segment): readonly Segment[] {
  const { segments } = log
  let from = indexFrom(segments, segment.firstTxid) - 1
  // Only in-progress segments can reach beyond the start of the next one.
  while (segments[from]?.isInProgress) from -= 1
  return segments
    .slice(Math.max(from, 0), indexFrom(segments, endOf(segment) + 1))
    .flatMap(({ firstTxid }) => segmentAt(log, firstTxid) ?? [])
    .filter(other => shareTxids(segment, other))
}

/** Returns why the journal cannot use a file that an operator has copied in, or undefined. */
export function describeMisfit(log: Log, copy: Segment): string | undefined {
  const { segments, unused, current, committedTxid } = log
  if (copy.firstTxid < 1 || endOf(copy) < copy.firstTxid) return 'has no valid txids in its name'
  const rival = overlapping(log, copy).find(other => {
    const openTxid = segments.findLast(({ isInProgress }) => isInProgress)?.firstTxid ?? 0
    const newestTxid = maxOf([...segments.slice(-1), ...unused].map(({ firstTxid }) => firstTxid))
    return areRivals(copy, other, { committedTxid, openTxid, newestTxid })
  })
  if (rival !== undefined) return `overlaps the segment that begins at txid ${rival.firstTxid}`
  if (current === undefined || endOf(copy) < current.firstTxid) return undefined
  return `does not end before the open segment, which begins at txid ${current.firstTxid}`
}

/**
 * True if a peer's finalized segment fits. It may drop the last edits of an earlier writer, but a
 * wrong file that was copied to one JournalNode must not spread.
 */
export function fitsFromPeer(
  state: Log & Pick<JournalState, 'writerEpoch' | 'promisedEpoch'>,
  offered: Segment,
): boolean {
  const { current, writerEpoch, promisedEpoch } = state
  const liveTxid = writerEpoch === promisedEpoch ? current?.firstTxid : undefined
  const progress = { committedTxid: 0, openTxid: liveTxid ?? Infinity, newestTxid: Infinity }
  return !overlapping(state, offered).some(own => areRivals(offered, own, progress))
}

/** The file that forbids a new segment, or else the files that must make way for it. */
type StartVerdict = { readonly obstacle: Segment } | { readonly strangers: readonly Segment[] }

/**
 * Decides whether a writer may start a segment at `txid`. A new writer may have missed the edits in
 * a file that lies ahead, so it is refused. A writer that rolls its log is the active NameNode. A
 * refusal would end it, and such a file cannot be of its history, so the file makes way instead.
 */
export function judgeStart(
  log: Log,
  { txid, isRoll }: { readonly txid: number; readonly isRoll: boolean },
): StartVerdict {
  const { segments, unused, committedTxid } = log
  const used = segments.slice(Math.max(0, indexFrom(segments, txid) - 1)).filter(isFinalized)
  const copies = unused.filter(isFinalized)
  // A slow JournalNode may already have fetched later segments, which are committed.
  const isAhead = (file: Segment): boolean =>
    endOf(file) >= txid && (file.firstTxid <= txid || endOf(file) > committedTxid)
  const ahead = [...used, ...copies].filter(isAhead)
  const obstacle = ahead.find(
    file => !isRoll || file.firstTxid === txid || (file.firstTxid < txid && used.includes(file)),
  )
  if (obstacle !== undefined) return { obstacle }
  const open = unused.filter(file => file.isInProgress && file.firstTxid > txid)
  const rivals = copies.filter(copy => !isAhead(copy) && overlapping(log, copy).some(isFinalized))
  return { strangers: [...open, ...ahead, ...rivals] }
}

export function isFinalized({ isInProgress }: Segment): boolean {
  return !isInProgress
}
