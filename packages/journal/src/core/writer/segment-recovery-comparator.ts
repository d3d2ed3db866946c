/**
 * Chooses the copy of the last segment that a recovery keeps (Java `SegmentRecoveryComparator`).
 *
 * A finalized copy always wins. Otherwise the highest epoch wins, whether the copy was written or
 * accepted in it, because edits that a newer writer did not keep must stay discarded. Within one
 * epoch the longest copy wins, since it has every acknowledged edit.
 */
import type { PrepareRecoveryResponse, SegmentState } from '@baton/hadoop'

export interface Candidate {
  readonly node: number
  readonly answer: PrepareRecoveryResponse
}

/** The chosen copy and its sources, or the reason why there is none. */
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
