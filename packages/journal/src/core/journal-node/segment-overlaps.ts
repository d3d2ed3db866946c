/**
 * The rules for segment files that hold the same txids. Operators copy such files in, and Hadoop's
 * syncer leaves its download beside an in-progress segment.
 *
 * Files do not name their cluster, so no rule about txids can choose between two of them. Like
 * Hadoop's, this journal uses each file as its name says. If several files begin at one txid, it
 * refuses the calls that would have to choose, until the writer or a peer delivers that segment.
 */
import { sentAdvice, type RemoteEditLog } from '@baton/hadoop'
import type { Segment } from './inputs-and-effects.ts'
import type { JournalContext } from './journal-context.ts'
import type { Plan } from './journal-plan.ts'
import { describeOverlap, hasRivals, rivalsAt, segmentAt } from './journal-state.ts'
import type { JournalState } from './journal-state.ts'
import { indexFrom, isFinalizedWith } from './segment-list.ts'

const LIST = { kind: 'listDirectory', isNewestChecked: false } as const

/** Throws if several files begin at `txid` (`FileJournalManager.getLogFile`). */
export function checkNoRivals(j: JournalContext, txid: number): void {
  if (hasRivals(j.state, txid)) throw j.error('illegalState', describeOverlap(txid))
}

/** Lists the directory again after a file at `txid` has changed, if that file had rivals. */
export function listIfRivals(j: JournalContext, txid: number): Plan {
  return hasRivals(j.state, txid) ? [LIST] : []
}

/**
 * Renames the rivals of a segment that has just been finalized. That is the last step, so a crash
 * leaves the txid refused, and never leaves a rival in use.
 */
export function dismissRivals(txid: number): Plan {
  return [j => listIfRivals(j, txid), j => keepAside(rivalsAt(j.state, txid))]
}

/**
 * Keeps a segment from starting inside finalized edits. A new writer may have missed these edits, so
 * it is refused. A writer that rolls its log is the active NameNode, which a refusal would end,
 * although Hadoop's JournalNode lets it go on. So the file is renamed instead.
 */
export function clearWay(j: JournalContext, start: { txid: number; epoch: number }): Plan {
  const { segments, rivals, writerEpoch } = j.state
  const files = [segments, rivals].flatMap(list => list.filter(isFinalizedWith(start.txid)))
  const [file] = files
  if (file === undefined || start.epoch === writerEpoch) return keepAside(files)
  const text =
    `Segment ${start.txid} would write over the finalized segment ${file.firstTxid}-${file.lastTxid}` +
    ` in ${j.directory}/current. If that file does not belong to this log, move it away. Otherwise` +
    ` ${sentAdvice('overwrite')}`
  j.log('warn', text)
  throw j.error('illegalState', text)
}

function keepAside(files: readonly Segment[]): Plan {
  if (files.length === 0) return []
  return [...files.map(segment => ({ kind: 'keepAside', segment }) as const), LIST]
}

/**
 * True if a peer's finalized segment fills a gap, completes an in-progress segment, or decides
 * between rivals. It may drop only edits that a writer has abandoned, so that a wrong file on one
 * JournalNode does not spread.
 */
export function needsFromPeer(state: JournalState, firstTxid: number, lastTxid: number): boolean {
  const { segments, current, writerEpoch, promisedEpoch } = state
  if (segmentAt(state, firstTxid)?.isInProgress === false && !hasRivals(state, firstTxid))
    return false
  const before = segments[indexFrom(segments, firstTxid) - 1]
  const after = segments[indexFrom(segments, firstTxid + 1)]
  if (before !== undefined && isFinalizedWith(firstTxid)(before)) return false
  if (after !== undefined && after.firstTxid <= lastTxid) return false
  if (current === undefined || writerEpoch !== promisedEpoch) return true
  if (current.firstTxid === firstTxid) return current.nextTxid - 1 <= lastTxid
  return current.firstTxid > lastTxid || current.nextTxid <= firstTxid
}

/** The txids of two finalized segments that overlap and are not the same, each as `first-last`. */
export interface SegmentConflict {
  readonly own: string
  readonly ofPeer: string
}

/**
 * Compares a peer's finalized segment with those here. All JournalNodes finalize a segment at the same
 * txid, so another range means that a recovery has missed edits, or that a file is foreign. Rivals
 * do not count, because a peer's copy settles them.
 */
export function findConflicting(
  state: Pick<JournalState, 'segments' | 'rivals'>,
  { startTxId, endTxId }: RemoteEditLog,
): SegmentConflict | undefined {
  const { segments } = state
  const from = Math.max(0, indexFrom(segments, startTxId) - 1)
  const found = segments
    .slice(from, indexFrom(segments, endTxId + 1))
    .find(({ firstTxid, lastTxid = 0, isInProgress }) => {
      const isSame = firstTxid === startTxId && lastTxid === endTxId
      return !isInProgress && !isSame && lastTxid >= startTxId && !hasRivals(state, firstTxid)
    })
  return found && { own: `${found.firstTxid}-${found.lastTxid}`, ofPeer: `${startTxId}-${endTxId}` }
}
