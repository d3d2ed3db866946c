/**
 * Chooses which JournalNode's copy of the last segment a recovery keeps (Java
 * `SegmentRecoveryComparator`).
 *
 * A finalized copy always wins. Otherwise the copy with the highest epoch wins. A copy's epoch is
 * that of the writer that wrote it or of the recovery that accepted it, whichever is higher. The
 * epoch comes before the length, because edits that a newer writer discarded must stay discarded.
 * Among copies with the same epoch the longest wins, since it has every acknowledged edit.
 */
import type { PrepareRecoveryResponse, SegmentState } from '@baton/hadoop'

export interface Candidate {
  readonly node: number
  readonly answer: PrepareRecoveryResponse
}

/**
 * The copy of the segment that the recovery keeps and the JournalNodes that have it, or the reason
 * why no copy was chosen.
 */
export type RecoveryChoice =
  /**
   * None of the answering JournalNodes has the segment. They are a majority, so no edit in it was
   * ever acknowledged, and there is nothing to recover.
   */
  | { readonly kind: 'nothing' }
  /** `holders` are the JournalNodes that have exactly this copy. */
  | {
      readonly kind: 'segment'
      readonly segment: SegmentState
      readonly holders: readonly number[]
    }
  | { readonly kind: 'contradiction'; readonly why: string }

export function chooseSegment(candidates: readonly Candidate[]): RecoveryChoice {
  const copies = candidates.flatMap(({ node, answer }) => {
    const { segmentState: segment } = answer
    return segment === undefined ? [] : [{ node, segment, seenEpoch: seenEpochOf(answer) }]
  })
  const odd = copies.find(({ segment: { startTxId, endTxId } }) => {
    return endTxId < startTxId || startTxId !== copies[0]?.segment.startTxId
  })
  if (odd !== undefined) {
    const { startTxId, endTxId } = odd.segment
    return { kind: 'contradiction', why: `said to be ${startTxId}-${endTxId}` }
  }
  const finalized = copies.filter(({ segment }) => !segment.isInProgress)
  const ends = new Set(finalized.map(({ segment }) => segment.endTxId))
  if (ends.size > 1) {
    const why = `finalized with different ends: ${[...ends].sort((a, b) => a - b).join(', ')}`
    return { kind: 'contradiction', why }
  }
  const [best, ...rest] = finalized.length > 0 ? finalized : copies
  if (best === undefined) return { kind: 'nothing' }
  let chosen = best
  for (const copy of rest) if (compare(copy, chosen) > 0) chosen = copy
  const { segment } = chosen
  return {
    kind: 'segment',
    segment,
    holders: copies.filter(copy => compare(copy, chosen) === 0).map(({ node }) => node),
  }
}

interface SegmentCopy {
  readonly segment: SegmentState
  readonly seenEpoch: number
}

function compare(a: SegmentCopy, b: SegmentCopy): number {
  if (a.segment.isInProgress !== b.segment.isInProgress) return a.segment.isInProgress ? -1 : 1
  if (!a.segment.isInProgress) return a.segment.endTxId - b.segment.endTxId
  return a.seenEpoch - b.seenEpoch || a.segment.endTxId - b.segment.endTxId
}

function seenEpochOf({ acceptedInEpoch = 0, lastWriterEpoch }: PrepareRecoveryResponse): number {
  return Math.max(acceptedInEpoch, lastWriterEpoch)
}
