/**
 * Decides whether a leader has enough learners: a quorum of each configuration that counts
 * (`served-memberships.ts`).
 *
 * A learner without an epoch may have lost its disk, if the leader has a history. Its accepted
 * epoch and its last zxid then do not count towards a quorum. The exception is when all voters are
 * connected and only a standalone server ever wrote the leader's history (see `blank-vote.ts`).
 *
 * A server that is in no configuration may follow, but never counts. A server that became an
 * observer counts in an older configuration in which it is a voter. It does not count in the
 * leader's own configuration, because it would acknowledge no proposals.
 *
 * With `reconfigEnabled` there is one exception. Until the leader serves, it counts an observer
 * that its own configuration lists as a voter, since that server may have missed its promotion.
 * This is safe: an observer saves the accepted epoch before ACKEPOCH, and the history before the
 * ACK of NEWLEADER, exactly as a follower does (for Java's observers, see `needsSnapshot`).
 * ZooKeeper counts that ACK too (3.9 `Leader.waitForNewLeaderAck`). The observer then reconnects as
 * a follower. Proposals are committed only by the ACKs of followers.
 */
import { epochOf } from '../tree/zxid.ts'
import { currentMembership } from './leader-state.ts'
import type { LeaderOptions, LeaderState, LearnerState } from './leader-state.ts'
import type { QuorumVerifier } from '../membership/quorum-verifier.ts'
import { jointMemberships } from '../membership/served-memberships.ts'

type Condition = (learner: LearnerState) => boolean

/** True if a learner that reports `epoch` counts towards a quorum in discovery. */
export function mayCount(
  { historyEpoch, committedZxid }: LeaderState,
  { isFounded }: LearnerState,
  epoch: number,
): boolean {
  return isFounded || epoch > 0 || !(historyEpoch > 0 || committedZxid > 0)
}

/**
 * Returns the quorum configurations in which the leader needs a quorum. The leader's own
 * configuration is the last element. Once the leader serves clients, the older configurations no
 * longer matter, and its own configuration is the only element.
 */
export function countedMemberships(
  options: LeaderOptions,
  state: LeaderState,
): readonly QuorumVerifier[] {
  const own = currentMembership(options, state)
  return state.phase === 'broadcast' ? [own] : jointMemberships(own, options.historyMemberships)
}

/**
 * Returns true if server `sid` is or was a voter, so that its ACKs may have helped to commit txns.
 * If it never was a voter, the leader can ignore that the server has a newer history.
 */
export function mayHaveCommitted(
  { verifier, historyMemberships }: LeaderOptions,
  sid: number,
): boolean {
  const lists = historyMemberships.length === 0 ? [verifier] : historyMemberships
  return lists.some(list => list.weightOf(sid) > 0)
}

/**
 * Returns true if the learner must get SNAP instead of DIFF. That is the case for a Java observer
 * that does not know yet that a `reconfig` has made it a voter. Such an observer saves the new
 * epoch while the txns of a DIFF are only in memory, and drops these txns when it becomes a
 * follower (3.9 `Learner.syncWithLeader`). With the new epoch but without the txns, it could win an
 * election and lose committed txns. A snapshot is safe, because the observer saves it before the
 * epoch. A learner that is ahead of the leader gets TRUNC as usual.
 */
export function needsSnapshot(
  options: LeaderOptions,
  state: LeaderState,
  { observer, isJava, sid, lastZxid }: LearnerState,
): boolean {
  if (options.reconfigEnabled !== true || !observer || !isJava) return false
  return currentMembership(options, state).voters.has(sid) && lastZxid <= state.committedZxid
}

/** True if the leader and the learners that satisfy `when` are a quorum. */
export function isQuorum(options: LeaderOptions, state: LeaderState, when: Condition): boolean {
  return isEnoughForEach(options, state, when, (list, sids) => list.containsQuorum(sids))
}

/** True if the leader has a quorum of learners that are seen to work, and that have its tree. */
export function isBackedByQuorum(options: LeaderOptions, state: LeaderState, now: number): boolean {
  const agrees: Condition = ({ phase, hasSameTree, heardAt }) =>
    phase === 'upToDate' && hasSameTree && now - heardAt <= options.tickMs
  return isQuorum(options, state, agrees)
}

/** True if working followers share a tree that is not the leader's, and are a quorum without it. */
export function isTreeOutvoted(options: LeaderOptions, state: LeaderState, now: number): boolean {
  if (state.change !== null) return false
  const differing = [...state.learners.values()].filter(
    ({ otherTree, observer, isDiskHung, heardAt }) =>
      otherTree !== undefined && !observer && !isDiskHung && now - heardAt <= options.tickMs,
  )
  return differing.some(({ otherTree }) => {
    const sids = differing.filter(one => one.otherTree === otherTree).map(({ sid }) => sid)
    return currentMembership(options, state).containsQuorum(new Set(sids))
  })
}

/**
 * Returns true if the leader and the learners that satisfy `when` are a quorum for discovery.
 * Learners that may have lost their disks are not counted, unless all voters are connected.
 * Learners that had already accepted this epoch from another leader are counted only if
 * `orPromised` is true.
 */
export function isCountedQuorum(
  options: LeaderOptions,
  state: LeaderState,
  when: Condition,
  orPromised: boolean,
): boolean {
  const fits: Condition = learner => when(learner) && (orPromised || !learner.promised)
  if (isQuorum(options, state, l => fits(l) && (l.counts || l.promised))) return true
  if (epochOf(state.committedZxid) > 0) return false
  return isEnoughForEach(options, state, fits, ({ voters }, sids) =>
    [...voters].every(sid => sids.has(sid)),
  )
}

function isEnoughForEach(
  options: LeaderOptions,
  state: LeaderState,
  when: Condition,
  isEnough: (list: QuorumVerifier, sids: ReadonlySet<number>) => boolean,
): boolean {
  const own = currentMembership(options, state)
  const next = state.change?.list
  const lists = countedMemberships(options, state)
  const learners = [...state.learners.values()].filter(when)
  const collectSids = (some: readonly LearnerState[]): ReadonlySet<number> =>
    new Set([options.sid, ...some.map(({ sid }) => sid)])
  const countsObservers = options.reconfigEnabled === true && state.phase !== 'broadcast'
  const followers = collectSids(learners.filter(({ observer }) => countsObservers || !observer))
  const all = collectSids(learners)
  // While a `reconfig` is pending, the leader also needs a quorum of the proposed configuration,
  // because it can commit nothing without one.
  return [...lists, ...(next === undefined ? [] : [next])].every(list =>
    isEnough(list, list === own || list === next ? followers : all),
  )
}
