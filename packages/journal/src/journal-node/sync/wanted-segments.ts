/**
 * Chooses the segments with which a lost journal is restored, and the peers to download each from.
 *
 * A finalized copy is preferred, then the copy of the newest writer, then the longest copy. Nothing
 * is restored if two finalized copies end at different txids.
 */
import { fail, formatAddress, inSlices, succeed } from '@baton/runtime'
import type { Clock, Result } from '@baton/runtime'
import type { RestoredSegment } from '../../core/journal-node/inputs-and-effects.ts'
import type { PeerJournal } from './journal-peers.ts'

/** An in-progress segment may still grow, so its download must reach at least `lastTxid`. */
export interface WantedSegment extends RestoredSegment {
  /** The peers that have these edits, the preferred one first. */
  readonly sources: readonly PeerJournal[]
}

interface Copy extends RestoredSegment {
  readonly from: PeerJournal
}

export async function wantedSegments(
  clock: Pick<Clock, 'afterTurn'>,
  answering: readonly PeerJournal[],
): Promise<Result<readonly WantedSegment[]>> {
  const [first] = answering
  const foreign = answering.find(
    ({ info }) =>
      info.namespceID !== first?.info.namespceID || info.clusterID !== first.info.clusterID,
  )
  if (foreign !== undefined) {
    return fail(`${formatAddress(foreign.address)} belongs to another namespace`)
  }
  const copiesAt = new Map<number, readonly Copy[]>()
  for (const from of answering) {
    await inSlices(clock, from.logs, log => {
      const { startTxId: firstTxid, endTxId: lastTxid, isInProgress = false } = log
      const copy = { from, firstTxid, lastTxid, isInProgress }
      copiesAt.set(firstTxid, copiesAt.get(firstTxid)?.concat(copy) ?? [copy])
    })
  }
  const wanted: WantedSegment[] = []
  let conflict: string | undefined
  await inSlices(clock, [...copiesAt.values()], copies => {
    const [best, ...others] = copies.toSorted(byPreference)
    if (best === undefined) return
    for (const other of others) conflict ??= describeConflict(best, other)
    const { firstTxid, lastTxid, isInProgress } = best
    const sources = [best, ...others.filter(other => canStandIn(other, best))].map(one => one.from)
    wanted.push({ firstTxid, lastTxid, isInProgress, sources })
  })
  if (conflict !== undefined) return fail(conflict)
  return succeed(withoutOverlaps(wanted.sort((a, b) => a.firstTxid - b.firstTxid)))
}

function byPreference(one: Copy, other: Copy): number {
  if (one.isInProgress !== other.isInProgress) return one.isInProgress ? 1 : -1
  if (!one.isInProgress) return 0
  return other.from.writerEpoch - one.from.writerEpoch || other.lastTxid - one.lastTxid
}

function describeConflict(one: Copy, other: Copy): string | undefined {
  if (one.isInProgress || other.isInProgress || one.lastTxid === other.lastTxid) return undefined
  const say = ({ from, firstTxid, lastTxid }: Copy): string =>
    `${formatAddress(from.address)} has finalized ${firstTxid}-${lastTxid}`
  return `${say(one)}, ${say(other)}: the journal is not restored because these copies conflict`
}

/**
 * True if `copy` may be downloaded in place of `best`. Copies with the same first txid agree as far
 * as each goes (`edit-log-selection.ts`), and the download of a finalized segment is cut at its last
 * txid. An in-progress segment is taken whole, so its copy must be of the same writer. That copy may
 * have caught up since it was listed, which the download checks.
 */
function canStandIn(copy: Copy, best: Copy): boolean {
  if (best.isInProgress) return copy.from.writerEpoch === best.from.writerEpoch
  return copy.lastTxid >= best.lastTxid
}

/** Drops in-progress segments that are empty or are covered by finalized segments. */
function withoutOverlaps(segments: readonly WantedSegment[]): readonly WantedSegment[] {
  const lastFinalized = segments.reduce(
    (last, { isInProgress, lastTxid }) => (isInProgress ? last : Math.max(last, lastTxid)),
    0,
  )
  return segments.filter(
    ({ isInProgress, firstTxid, lastTxid }) =>
      !isInProgress || (firstTxid > lastFinalized && lastTxid >= firstTxid),
  )
}
