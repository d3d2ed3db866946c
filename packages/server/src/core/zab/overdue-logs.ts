/**
 * Decides when a server's txn log is too far behind, as with a hung or full disk (ZooKeeper 3.9
 * `LearnerHandler.SyncLimitCheck`). A server has `syncLimit` to log a txn, even if the others have
 * committed it. Then the leader drops a follower, or steps down if the log is its own.
 *
 * The time starts when the leader or a quorum has logged the txn, and not at the proposal. So if
 * all disks stop at once, no server is overdue, and the ensemble continues when they return.
 */
import { currentMembership, quorumCheckIntervalMs } from './leader-state.ts'
import type { DueTxn, LeaderOptions, LeaderState, LearnerState } from './leader-state.ts'

/** Returns true if the follower has left a txn unacknowledged for too long. Call it at every tick. */
export function isFollowerOverdue(
  { syncLimitMs }: LeaderOptions,
  state: LeaderState,
  follower: LearnerState,
  now: number,
): boolean {
  // A Java follower does not acknowledge every txn that is committed during its synchronization.
  const excusedZxid = Math.min(follower.joinedZxid, state.committedZxid)
  const loggedZxid = Math.max(follower.ackedZxid, excusedZxid)
  return waitedMs(state, follower.due, loggedZxid, now) > syncLimitMs
}

/**
 * Returns true if the leader's own log is overdue, and its followers can serve without it. Call it
 * at every tick. A leader whose followers cannot do so stays, because it still serves reads.
 */
export function shouldHandOver(options: LeaderOptions, state: LeaderState, now: number): boolean {
  if (waitedMs(state, state.due, state.syncedZxid, now) <= options.syncLimitMs) return false
  const isRecent = (at: number): boolean => now - at <= quorumCheckIntervalMs(options)
  if (state.change !== null || !isRecent(state.proposals[0]?.proposedAt ?? now)) return false
  const able = [...state.learners.values()].filter(
    ({ phase, observer, isDiskHung, heardAt, due }) =>
      phase === 'upToDate' && !observer && !isDiskHung && isRecent(heardAt) && isRecent(due.since),
  )
  return currentMembership(options, state).containsQuorum(new Set(able.map(({ sid }) => sid)))
}

/**
 * Returns how long a server has been late with the txn `due`. If it has logged that txn, the newest
 * one that others have logged becomes due.
 */
function waitedMs(state: LeaderState, due: DueTxn, loggedZxid: number, now: number): number {
  if (loggedZxid >= due.zxid) {
    due.zxid = Math.max(state.syncedZxid, state.committedZxid)
    due.since = now
  }
  return now - due.since
}
