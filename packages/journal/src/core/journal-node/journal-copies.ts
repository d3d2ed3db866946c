/**
 * The steps that keep one history in a directory into which operators copy files. The directory is
 * listed before a new writer learns where the log ends, and before a segment starts.
 *
 * The journal itself never lets a finalized file share a txid with another file. So if a starting
 * JournalNode finds such a pair, no crash has caused it.
 */
import type { Segment } from './inputs-and-effects.ts'
import type { JournalContext } from './journal-context.ts'
import { abandonCurrent, forgetAccepted } from './journal-plan.ts'
import type { Plan } from './journal-plan.ts'
import { describeMisfit, isFinalized, judgeStart, overlapping } from './segment-fit.ts'
import { indexFrom } from './segment-list.ts'

/** The writer waits while files are renamed, so any further ones are left to the next roll. */
const RENAMED_AT_ONCE_MAX = 100
/** A failover waits for this many copies that fill gaps. `DirectoryWatch` verifies the older ones. */
const OLDER_COPIES_MAX = 20

/** Verifies the copies that a new writer needs. In-progress ones go first: they count as `Progress`. */
export function verifyNewestCopies({ state: { segments, unused } }: JournalContext): Plan {
  const finalized = unused.filter(isFinalized)
  const olderCount = indexFrom(finalized, segments.at(-1)?.firstTxid ?? 0)
  return unused
    .filter(({ isInProgress }) => isInProgress)
    .concat(finalized.slice(Math.max(0, olderCount - OLDER_COPIES_MAX)))
    .map(segment => ({ kind: 'verifyCopy', segment }))
}

/** Begins to use a verified copy if it fits. `verifyCopy` refuses one beside open edits. */
export function adoptIfFitting(j: JournalContext, segment: Segment): Plan {
  if (describeMisfit(j.state, segment) !== undefined) return []
  if (overlapping(j.state, segment).some(isFinalized)) return []
  if (segment.isInProgress) return [{ kind: 'adopt', segment }]
  const { firstTxid } = segment
  return [{ kind: 'adopt', segment }, forgetAccepted(firstTxid), () => supersedeEarlier(j, segment)]
}

/** Refuses a segment that would start over finalized edits, or moves foreign files out of its way. */
export function clearWay(j: JournalContext, start: { txid: number; epoch: number }): Plan {
  const { txid, epoch } = start
  const verdict = judgeStart(j.state, { txid, isRoll: epoch === j.state.writerEpoch })
  if ('obstacle' in verdict) throw refusal(j, txid, verdict.obstacle)
  return verdict.strangers
    .slice(0, RENAMED_AT_ONCE_MAX)
    .map(segment => ({ kind: 'keepAside', segment }))
}

/** Throws if a finalized segment with another start has some of these txids. */
export function checkNoRival(j: JournalContext, segment: Segment): void {
  const rival = overlapping(j.state, segment).find(
    other => isFinalized(other) && other.firstTxid !== segment.firstTxid,
  )
  if (rival !== undefined) throw refusal(j, segment.firstTxid, rival)
}

/**
 * Moves aside the earlier in-progress segments whose abandoned edits reach into a finalized one.
 * Their other edits are safe: a segment starts only after a majority has finalized the previous one.
 */
export function supersedeEarlier(j: JournalContext, finalized: Segment): Plan {
  return overlapping(j.state, finalized)
    .filter(({ firstTxid }) => firstTxid < finalized.firstTxid)
    .flatMap(({ firstTxid: txid }): Plan => [
      ...(j.state.current?.firstTxid === txid ? abandonCurrent(j) : []),
      forgetAccepted(txid),
      { kind: 'supersede', txid },
    ])
}

function refusal(j: JournalContext, txid: number, { firstTxid, lastTxid }: Segment): Error {
  const text =
    `Segment ${txid} would write over the finalized segment ${firstTxid}-${lastTxid} in` +
    ` ${j.directory}/current. If that file does not belong to this log, move it away. Otherwise` +
    ' correct what baton journal verify reports, and start the NameNode again'
  j.log('warn', text)
  return j.error('illegalState', text)
}
