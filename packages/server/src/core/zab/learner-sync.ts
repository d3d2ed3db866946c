/**
 * Plans how a learner gets its leader's history (ZooKeeper 3.9 `LearnerHandler.syncFollower`).
 * Below, P is the learner's last zxid (`peerZxid`), U is the leader's last committed zxid
 * (`upToZxid`), and `min` is the oldest zxid that the leader has in memory.
 *
 *   a snapshot is forced                 SNAP
 *   P = U                                an empty DIFF
 *   P > U                                TRUNC to U; the learner has uncommitted txns
 *   min <= P < U, the leader has P       DIFF from memory
 *   min <= P < U, the leader lacks P     TRUNC within P's epoch if possible, else SNAP
 *   P < min, the log reaches back to P   as in the two rows above, but from the log files,
 *                                        if they are small compared with a snapshot, and the disk answers
 *   otherwise                            SNAP
 *
 * P may have counter 0, which no txn has. A ZooKeeper server reports such a zxid if it has the
 * initial history of an epoch but none of its txns. The leader treats that zxid as known. If it is
 * above U, the learner has exactly the history up to U, so an empty DIFF is enough, although
 * ZooKeeper sends SNAP.
 *
 * A learner cannot truncate below a snapshot that it received from an earlier leader. A Baton
 * learner reports this limit in eight extra bytes of ACKEPOCH, which Java ignores, and gets SNAP
 * instead. A Java learner does not report it, and fails.
 *
 * If P > U, the learner truncates even across epochs, as in ZooKeeper. It is sure to have U. The
 * leader's history includes the history that P's epoch began with, and it ends before P. So U is
 * either the last txn before that epoch, or a txn of that epoch that the learner logged too. SNAP
 * would be wrong for a Java learner, which keeps its old log and would replay P on top of the older
 * snapshot at its next start. If P < U and the next txn is in a later epoch, SNAP is safe because
 * the snapshot is newer than P.
 *
 * A learner refuses a TRUNC or SNAP that drops txns of epoch 0, because a standalone server wrote
 * and acknowledged them. If TRUNC names a zxid that the learner never logged, it asks for a
 * snapshot; ZooKeeper would keep one txn too many in that case.
 */
import { counterOf, epochOf } from '../tree/zxid.ts'

/** The zxids of the recent txns that the leader has in memory (`CommittedLog`). */
export interface RecentTxns {
  readonly minZxid: number | undefined
  /** Returns the largest zxid that is at most `zxid`. */
  floorOf(zxid: number): number | undefined
  /** Returns the smallest zxid that is above `zxid`. */
  nextOf(zxid: number): number | undefined
}

/** The position of a zxid in the txn log on disk (`FileTxnSnapLog.locate`). */
export interface LogPosition {
  /** True if the history contains exactly this zxid. */
  readonly known: boolean
  /** The largest zxid in the history that is at most this zxid. */
  readonly floorZxid: number
  /** The smallest zxid in the history above this zxid, if there is one. */
  readonly nextZxid: number | undefined
}

export interface SyncView {
  /** The leader's last committed zxid. It may be the zxid of a received snapshot. */
  readonly upToZxid: number
  /** The lowest zxid that the learner can truncate to (see `AckEpoch`). */
  readonly peerBaseZxid: number
  /** The txns that the leader has in memory. Uncommitted ones, after `upToZxid`, are ignored. */
  readonly recent: RecentTxns
  /**
   * The position of the learner's last zxid in the leader's txn log. Undefined if `needsLog`
   * returned false, or if the log does not reach back to that zxid.
   */
  readonly log: LogPosition | undefined
  /** The size of the log after the learner's zxid. */
  readonly logBytes: number | undefined
  /** The size of the newest snapshot. */
  readonly snapshotBytes: number
  /**
   * The maximum size of a DIFF that is read from the log files, as a fraction of the snapshot's
   * size. A negative value means that a DIFF is never read from the log files.
   */
  readonly snapshotSizeFactor: number
  readonly forceSnapshotSync: boolean
  /**
   * True if the leader's disk hangs or is full, so that its newest txns cannot reach the log files. A
   * snapshot comes from memory, and the leader can hand over only to synchronized followers. A
   * transfer that already waits for the disk is repeated after `initLimit`.
   */
  readonly isLogStuck: boolean
}

/**
 * How a learner is synchronized. `packetZxid` is the zxid in the DIFF or TRUNC packet. The
 * committed txns after `fromZxid` follow that packet, each as PROPOSAL and COMMIT. SNAP carries the
 * zxid of the tree when the transfer begins, and any later txns follow the snapshot.
 */
export type SyncPlan =
  | { readonly kind: 'diff'; readonly packetZxid: number; readonly fromZxid: number }
  | { readonly kind: 'diff-from-log'; readonly packetZxid: number; readonly fromZxid: number }
  | { readonly kind: 'trunc+diff'; readonly packetZxid: number; readonly fromZxid: number }
  | { readonly kind: 'trunc+diff-from-log'; readonly packetZxid: number; readonly fromZxid: number }
  | { readonly kind: 'snap'; readonly reason: string }

/**
 * Returns true if some txns that the learner lacks are no longer in the leader's memory, so that
 * the leader must consult its txn log to choose between DIFF, TRUNC and SNAP.
 */
export function needsLog(
  peerZxid: number,
  view: Pick<
    SyncView,
    'upToZxid' | 'recent' | 'forceSnapshotSync' | 'snapshotSizeFactor' | 'isLogStuck'
  >,
): boolean {
  if (view.forceSnapshotSync || view.snapshotSizeFactor < 0 || view.isLogStuck) return false
  return peerZxid < view.upToZxid && !reachesBackTo(peerZxid, view)
}

export function planSync(peerZxid: number, view: SyncView): SyncPlan {
  if (view.forceSnapshotSync)
    return snap('forceSnapshotSync is set, or a Java observer was promoted')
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
  // The zxids of an epoch have no gaps. So the leader also has `peerZxid` in its history if the
  // very next zxid is in memory.
  const known = floorZxid === peerZxid || isEpochZero || nextZxid === peerZxid + 1
  if (known) return { kind: 'diff', packetZxid: upToZxid, fromZxid: peerZxid }
  return isOfEpoch(nextZxid, peerZxid) && floorZxid !== undefined
    ? cutBack('trunc+diff', floorZxid, view)
    : snap('the learner has uncommitted txns, and later epochs followed')
}

/** True if every txn after `peerZxid`, which must be below `upToZxid`, is in memory. */
function reachesBackTo(peerZxid: number, { recent }: Pick<SyncView, 'recent'>): boolean {
  const { minZxid } = recent
  if (minZxid === undefined) return false
  return minZxid <= peerZxid || (minZxid === peerZxid + 1 && counterOf(peerZxid) > 0)
}

function planFromLog(peerZxid: number, view: SyncView, isEpochZero: boolean): SyncPlan {
  const { upToZxid, log, logBytes, snapshotBytes, snapshotSizeFactor } = view
  if (snapshotSizeFactor < 0)
    return snap('snapshotSizeFactor turns off synchronization from the log')
  if (view.isLogStuck) return snap('the log cannot be read, because the disk hangs or is full')
  if (log === undefined || logBytes === undefined)
    return snap('the log does not reach back to the last zxid of the learner')
  if (logBytes > snapshotBytes * snapshotSizeFactor) {
    return snap(
      `${logBytes} bytes of log are too large compared with a snapshot of ${snapshotBytes} ` +
        'bytes',
    )
  }
  if (log.known || isEpochZero) {
    return { kind: 'diff-from-log', packetZxid: upToZxid, fromZxid: peerZxid }
  }
  return isOfEpoch(log.nextZxid, peerZxid)
    ? cutBack('trunc+diff-from-log', log.floorZxid, view)
    : snap('the learner has uncommitted txns, and later epochs followed')
}

function cutBack(
  kind: 'trunc+diff' | 'trunc+diff-from-log',
  zxid: number,
  { peerBaseZxid }: SyncView,
): SyncPlan {
  if (zxid < peerBaseZxid) return snap("the learner's snapshot has uncommitted txns")
  return { kind, packetZxid: zxid, fromZxid: zxid }
}

function isOfEpoch(zxid: number | undefined, peerZxid: number): boolean {
  return zxid !== undefined && epochOf(zxid) === epochOf(peerZxid)
}

function snap(reason: string): SyncPlan {
  return { kind: 'snap', reason }
}
