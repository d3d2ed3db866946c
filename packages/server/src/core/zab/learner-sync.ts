/**
 * How a learner is brought to the history of its leader (ZooKeeper 3.9
 * `LearnerHandler.syncFollower`). P is where the learner's history ends, U where the leader's
 * committed one does, [min, max] what of it the leader holds in memory:
 *
 *   told to send snapshots always        SNAP
 *   P = U                                DIFF, with nothing
 *   P > U                                TRUNC to U: the learner logged what was never committed
 *   min <= P < U, P is known             DIFF, from memory
 *   min <= P < U, P is unknown           TRUNC to the one before, within its epoch; else SNAP
 *   P < min, the log reaches back to P,  the same as in memory, from the log
 *     and what it holds after P is only
 *     a part of the snapshot's size
 *   else                                 SNAP
 *
 * P may be the zero of an epoch, which no txn has: ZooKeeper's servers say so where they took over
 * the history of an epoch, which a quorum did, and no txn of it. It counts as known. Beyond U it
 * means the very history that ends with U, for ours continues that one; where ZooKeeper sends SNAP,
 * a DIFF with nothing is enough.
 *
 * Where a TRUNC would go below what the learner can cut back to, since a snapshot of an earlier
 * leader brought it more, SNAP is sent instead (a learner of Java's does not say, and gives up).
 *
 * P > U is cut back across epochs too, as ZooKeeper does. The learner has U: it took over an epoch
 * not smaller than that of P, whose history our own continues, and all we have after that beginning
 * is of its epoch or later ones; as we end before P, we end with what it began with, or with what
 * the learner too logged of that epoch. A snapshot instead would be wrong for a learner of Java's:
 * it keeps its old log, and its next start replays P over a snapshot that is older. Where P lies
 * between what we have, and an epoch lies between P and its successor, SNAP is newer than P.
 *
 * Where our learner can be cut back to, ACKEPOCH says in eight more bytes, which Java's passes over.
 * A learner refuses a TRUNC or SNAP that drops txns of epoch 0: only a server that stood alone makes
 * them, and it acknowledged each. For a TRUNC to a zxid that it never logged it asks for the whole
 * tree, since ZooKeeper would keep one txn too many.
 */
import { counterOf, epochOf } from '../tree/zxid.ts'

/** Zxids of the txns in memory (`CommittedLog`). */
export interface RecentTxns {
  readonly minZxid: number | undefined
  /** The largest that is not larger. */
  floorOf(zxid: number): number | undefined
  /** The smallest that is larger. */
  nextOf(zxid: number): number | undefined
}

/** Where a zxid stands in the log on disk (`FileTxnSnapLog.locate`). */
export interface LogPlace {
  /** The history has exactly this zxid. */
  readonly known: boolean
  /** The largest zxid of the history that is not larger. */
  readonly floorZxid: number
  /** The smallest that is larger, where there is one. */
  readonly nextZxid: number | undefined
}

export interface SyncView {
  /** U: a txn, or where a snapshot was taken over. */
  readonly upToZxid: number
  /** Of the learner: `AckEpoch`. */
  readonly peerBaseZxid: number
  /** May hold more than is committed; what is beyond U is not looked at. */
  readonly recent: RecentTxns
  /** Only where `needsLog`; undefined where the log does not reach back, or must not be used. */
  readonly log: LogPlace | undefined
  /** Size of the log after P. */
  readonly logBytes: number | undefined
  /** Of the newest snapshot. */
  readonly snapshotBytes: number
  /** The log is used up to this part of the snapshot's size; negative: never. */
  readonly snapshotSizeFactor: number
  readonly forceSnapshotSync: boolean
}

/**
 * `packetZxid` is what DIFF, TRUNC or SNAP carries. Behind DIFF and TRUNC come the txns after
 * `fromZxid` up to U, each as PROPOSAL and COMMIT (or INFORM): from memory, or from the log. SNAP
 * carries the zxid of the tree when its writing begins, and what is missing then comes behind it.
 */
export type SyncPlan =
  | { readonly kind: 'diff'; readonly packetZxid: number; readonly fromZxid: number }
  | { readonly kind: 'diff-from-log'; readonly packetZxid: number; readonly fromZxid: number }
  | { readonly kind: 'trunc+diff'; readonly packetZxid: number; readonly fromZxid: number }
  | { readonly kind: 'trunc+diff-from-log'; readonly packetZxid: number; readonly fromZxid: number }
  | { readonly kind: 'snap'; readonly reason: string }

/** Whether the plan rests on `log` and `logBytes`: P is older than what is in memory. */
export function needsLog(
  peerZxid: number,
  view: Pick<SyncView, 'upToZxid' | 'recent' | 'forceSnapshotSync' | 'snapshotSizeFactor'>,
): boolean {
  if (view.forceSnapshotSync || view.snapshotSizeFactor < 0) return false
  return peerZxid < view.upToZxid && !reachesBackTo(peerZxid, view)
}

export function planSync(peerZxid: number, view: SyncView): SyncPlan {
  if (view.forceSnapshotSync) return snap('forceSnapshotSync is set')
  const { upToZxid, recent } = view
  if (peerZxid === upToZxid) return { kind: 'diff', packetZxid: peerZxid, fromZxid: peerZxid }
  const isEpochZero = counterOf(peerZxid) === 0
  if (peerZxid > upToZxid) {
    if (!isEpochZero) return cutBack('trunc+diff', upToZxid, view)
    return { kind: 'diff', packetZxid: upToZxid, fromZxid: upToZxid }
  }
  if (!reachesBackTo(peerZxid, view)) return planFromLog(peerZxid, view, isEpochZero)
  const floorZxid = recent.floorOf(peerZxid)
  const nextZxid = recent.nextOf(peerZxid)
  // Zxids of one epoch are given out without a gap, so the one before the oldest is known too.
  const known = floorZxid === peerZxid || isEpochZero || nextZxid === peerZxid + 1
  if (known) return { kind: 'diff', packetZxid: upToZxid, fromZxid: peerZxid }
  return isOfEpoch(nextZxid, peerZxid) && floorZxid !== undefined
    ? cutBack('trunc+diff', floorZxid, view)
    : snap('it logged what was never committed, and later epochs followed')
}

/** Whether every txn after P up to U is in memory. */
function reachesBackTo(
  peerZxid: number,
  { upToZxid, recent }: Pick<SyncView, 'upToZxid' | 'recent'>,
): boolean {
  const { minZxid } = recent
  if (minZxid === undefined || minZxid > upToZxid) return false
  return minZxid <= peerZxid || (minZxid === peerZxid + 1 && counterOf(peerZxid) > 0)
}

function planFromLog(peerZxid: number, view: SyncView, isEpochZero: boolean): SyncPlan {
  const { upToZxid, log, logBytes, snapshotBytes, snapshotSizeFactor } = view
  if (snapshotSizeFactor < 0) return snap('the log is not to be used')
  if (log === undefined || logBytes === undefined) return snap('the log does not reach back')
  if (logBytes > snapshotBytes * snapshotSizeFactor) {
    return snap(`${logBytes} bytes of log are too many beside a snapshot of ${snapshotBytes}`)
  }
  if (log.known || isEpochZero) {
    return { kind: 'diff-from-log', packetZxid: upToZxid, fromZxid: peerZxid }
  }
  return isOfEpoch(log.nextZxid, peerZxid)
    ? cutBack('trunc+diff-from-log', log.floorZxid, view)
    : snap('it logged what was never committed, and later epochs followed')
}

function cutBack(
  kind: 'trunc+diff' | 'trunc+diff-from-log',
  zxid: number,
  { peerBaseZxid }: SyncView,
): SyncPlan {
  if (zxid < peerBaseZxid) return snap('its snapshot holds what was never committed')
  return { kind, packetZxid: zxid, fromZxid: zxid }
}

function isOfEpoch(zxid: number | undefined, peerZxid: number): boolean {
  return zxid !== undefined && epochOf(zxid) === epochOf(peerZxid)
}

function snap(reason: string): SyncPlan {
  return { kind: 'snap', reason }
}
