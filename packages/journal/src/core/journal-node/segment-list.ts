/**
 * Searches and changes a list of segments that is sorted by first txid. Months without a checkpoint
 * leave 200,000 segments, so the searches are binary.
 */
import { firstIndex } from '@baton/runtime'
import type { Segment } from './inputs-and-effects.ts'

interface Listed {
  readonly firstTxid: number
}

/** Returns the index of the first segment that starts at or after `txid`, or the list's length. */
export function indexFrom(list: readonly Listed[], txid: number): number {
  return firstIndex(list, ({ firstTxid }) => firstTxid >= txid)
}

export function findSegment<T extends Listed>(list: readonly T[], txid: number): T | undefined {
  const found = list[indexFrom(list, txid)]
  return found?.firstTxid === txid ? found : undefined
}

/** Inserts a segment, or replaces the segment that starts at the same txid. */
export function putSegment<T extends Listed>(list: T[], segment: T): void {
  const at = indexFrom(list, segment.firstTxid)
  list.splice(at, list[at]?.firstTxid === segment.firstTxid ? 1 : 0, segment)
}

export function dropSegment(list: Listed[], txid: number): void {
  const at = indexFrom(list, txid)
  if (list[at]?.firstTxid === txid) list.splice(at, 1)
}

export function byFirstTxid(one: Listed, other: Listed): number {
  return one.firstTxid - other.firstTxid
}

/** Returns a test for the finalized segments that hold `txid`. */
export function isFinalizedWith(txid: number): (segment: Segment) => boolean {
  return ({ firstTxid, lastTxid = 0, isInProgress }) =>
    lastTxid >= txid && firstTxid <= txid && !isInProgress
}
