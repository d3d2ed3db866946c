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
  const parts = candidates.flatMap(({ node, answer }) => {
    const { segmentState: segment } = answer
    return segment === undefined ? [] : [{ node, segment, seenEpoch: seenEpochOf(answer) }]
  })
  const odd = parts.find(({ segment: { startTxId, endTxId } }) => {
    return endTxId < startTxId || startTxId !== parts[0]?.segment.startTxId
  })
  if (odd !== undefined) {
    const { startTxId, endTxId } = odd.segment
    return { kind: 'contradiction', why: `said to be ${startTxId}-${endTxId}` }
  }
  const finalized = parts.filter(({ segment }) => !segment.isInProgress)
  const ends = new Set(finalized.map(({ segment }) => segment.endTxId))
  if (ends.size > 1) {
    const why = `finalized with different ends: ${[...ends].sort((a, b) => a - b).join(', ')}`
    return { kind: 'contradiction', why }
  }
  const [best, ...rest] = finalized.length > 0 ? finalized : parts
  if (best === undefined) return { kind: 'nothing' }
  let chosen = best
  for (const part of rest) if (compare(part, chosen) > 0) chosen = part
  const { segment } = chosen
  return {
    kind: 'segment',
    segment,
    holders: parts.filter(part => compare(part, chosen) === 0).map(({ node }) => node),
  }
}

interface Part {
  readonly segment: SegmentState
  readonly seenEpoch: number
}

function compare(a: Part, b: Part): number {
  if (a.segment.isInProgress !== b.segment.isInProgress) return a.segment.isInProgress ? -1 : 1
  if (!a.segment.isInProgress) return a.segment.endTxId - b.segment.endTxId
  return a.seenEpoch - b.seenEpoch || a.segment.endTxId - b.segment.endTxId
}

function seenEpochOf({ acceptedInEpoch = 0, lastWriterEpoch }: PrepareRecoveryResponse): number {
  return Math.max(acceptedInEpoch, lastWriterEpoch)
}
