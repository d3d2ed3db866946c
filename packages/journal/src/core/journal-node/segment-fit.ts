/**
 * Decides whether a finalized segment from elsewhere belongs in this journal. A segment file does
 * not name its cluster, so only its txids can show that it is the wrong file.
 */
import type { FinalizedSegment, Segment } from './inputs-and-effects.ts'
import type { JournalState } from './journal-state.ts'
import { indexFrom } from './segment-list.ts'

/** Returns the journal's segments that have txids of the given one, or that begin within it. */
export function overlapping(
  { segments }: Pick<JournalState, 'segments'>,
  { startTxId, endTxId }: FinalizedSegment,
): readonly Segment[] {
  const at = indexFrom(segments, startTxId)
  const from = (segments[at - 1]?.lastTxid ?? -1) >= startTxId ? at - 1 : at
  return segments.slice(from, indexFrom(segments, endTxId + 1))
}

/**
 * Returns why the journal cannot adopt a segment that an operator has copied in, or undefined if it
 * can. Once a writer has called, a copy never affects a segment that it may still use or recover.
 * Until then, a copy may continue the log, as it would if it had been there at the start.
 */
export function describeMisfit(state: JournalState, copy: FinalizedSegment): string | undefined {
  const { segments, current, committedTxid } = state
  const { startTxId, endTxId } = copy
  if (startTxId < 1 || endTxId < startTxId) return 'has no valid txids in its name'
  const newest = segments.at(-1)
  if (!state.hasWriter && newest !== undefined && continuesLog(newest, copy)) return undefined
  const open = current ?? (newest?.isInProgress === true ? newest : undefined)
  if (open !== undefined && endTxId >= open.firstTxid) {
    return `does not end before the open segment, which begins at txid ${open.firstTxid}`
  }
  const next = segments[indexFrom(segments, endTxId + 1)]
  const touchesNext = next?.firstTxid === endTxId + 1
  const isCompleted = ({ firstTxid, lastTxid = Infinity, isInProgress }: Segment): boolean =>
    isInProgress && firstTxid === startTxId && (lastTxid <= endTxId || touchesNext)
  const others = overlapping(state, copy)
  const other = others.find(segment => !isCompleted(segment))
  if (other !== undefined) return `overlaps the segment that begins at txid ${other.firstTxid}`
  // A writer begins a segment only after a majority has finalized the previous one.
  if (next === undefined && endTxId > committedTxid)
    return 'has txids that are not known to be committed'
  const previous = segments[indexFrom(segments, startTxId) - 1]
  if (previous === undefined || others.length > 0) return undefined
  if (touchesNext || previous.lastTxid === startTxId - 1) return undefined
  return 'adjoins neither of the segments around it'
}

/** True if the copy completes the newest segment, or directly follows a finalized one. */
function continuesLog(
  { firstTxid, lastTxid = Infinity, isInProgress }: Segment,
  { startTxId, endTxId }: FinalizedSegment,
): boolean {
  return isInProgress ? startTxId === firstTxid && endTxId >= lastTxid : startTxId === lastTxid + 1
}
