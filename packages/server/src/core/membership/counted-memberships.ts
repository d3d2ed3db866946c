/**
 * Decides in which memberships a server needs a quorum to elect a leader or to become one. The
 * result is built in three steps:
 *
 * 1. The established membership: the one under which the server's last txns were committed.
 * 2. If that membership has removed this server, the earlier ones in which it was a voter.
 * 3. The membership of each logged `reconfig`, unless a later leader has passed over it.
 *
 * WHY THIS IS SAFE
 *
 * A candidate is safe if it counts the membership that is in force. Each quorum of that membership
 * has every committed txn, and stops the old leader by accepting the new epoch. A candidate that
 * does not count that membership must fail. Counting more memberships can only delay an election,
 * so step 2 needs no proof.
 *
 * The membership in force changes from Old to New in two ways, and each needs a quorum of both:
 *
 * - A leader commits a `reconfig` that it has proposed (`outstanding-proposals.ts`). It proposes
 *   the next one only after that (`prep-operations.ts`).
 * - A new leader starts to serve with New (`served-memberships.ts`). It makes no difference whether
 *   New comes from zoo.cfg or from a `reconfig` of an earlier epoch in that leader's log.
 *
 * Either way, a quorum of Old has the change in its history: the txn, or the new leader's epoch. A
 * candidate that knows nothing of the change counts Old, meets a newer history in that quorum, and
 * gives up (`#onAckEpoch` in `leader.ts`). A candidate that has the change counts New. It finds New
 * in its log (step 3), or in the files `changedServers` and `lastServers` (step 1). It stops
 * counting Old only when it knows that the change is complete.
 *
 * WHY STEP 3 MAY IGNORE A TXN THAT IS STILL IN THE LOG
 *
 * Let L be the leader whose memberships are in `lastServers`, and R a logged `reconfig` from an
 * epoch before L's. L sends its memberships only after a quorum of each has accepted its epoch
 * without reporting a newer history. From then on, no earlier leader can commit R.
 *
 * - If R took effect before that, L counted R's membership or one that has replaced it. Step 1 then
 *   counts the same.
 * - Otherwise R can take effect only if L or a later leader starts to serve with it. Every server
 *   stores that leader's memberships before it takes that leader's history. So this server either
 *   counts R's membership in step 1, or has missed the change and fails as described above.
 *
 * Safety thus never depends on R. If L led with R's quorums, step 3 keeps R so that this server
 * leads with R's membership too, and does not undo the change. Otherwise R is ignored. An R that
 * never took effect is still in the log if, for example, this server crashed before L's TRUNC. No
 * client was told that it had succeeded. If this server is elected, it commits R like any txn, but
 * R then changes only the znode /zookeeper/config, and not the quorums (`ReconfigLog.beginEpoch`).
 *
 * ZooKeeper 3.9 does the same with `QuorumPeer.lastSeenQuorumVerifier`. A proposed `reconfig` sets
 * it, and the election and NEWLEADER need a quorum of it besides the committed membership. A new
 * leader sends its own in NEWLEADER, which replaces the learner's even if it is older
 * (`Learner.syncWithLeader`), and commits it when it starts to serve (`Leader.startZkServer`).
 *
 * WHAT THE ARGUMENT ASSUMES
 *
 * - The leaders are Baton servers. A Java leader names a `reconfig` that it completes only in
 *   NEWLEADER, so a learner may not have stored that membership until it serves.
 * - The file `lastServers` exists. Without it no logged `reconfig` counts, which lets an operator
 *   give up a membership that has lost its majority. ZooKeeper's data has no such file either, so
 *   no `reconfig` may be under way when Baton takes that data over.
 * - A server writes a `reconfig` to `changedServers` before it has both taken a snapshot with that
 *   txn and logged the next `reconfig`. Otherwise a restart may find only the second one.
 */
import { assert } from '@baton/runtime'
import { epochOf } from '../tree/zxid.ts'
import { jointly, sameQuorums } from './quorum-verifier.ts'
import type { QuorumVerifier } from './quorum-verifier.ts'
import type { ChangedMembership } from './reconfig-log.ts'
import { jointMemberships, membershipsThatCount } from './served-memberships.ts'
import type { HistoryEnd, ServedMemberships } from './served-memberships.ts'

export interface MembershipFacts {
  readonly myId: number
  /** The newest membership that this server knows to be committed, or that of its zoo.cfg. */
  readonly own: QuorumVerifier
  /** The memberships that the last leader counted, from the file `lastServers`. */
  readonly served: ServedMemberships
  /** The results of the last two committed `reconfig` txns, from the file `changedServers`. */
  readonly changed: Pick<ChangedMembership, 'latest' | 'previous'>
  /** The memberships of the `reconfig` txns that are logged after those, oldest first. */
  readonly logged: readonly QuorumVerifier[]
  readonly historyEnd: HistoryEnd
}

export interface CountedMemberships {
  /** The newest logged membership that may still be committed. The server would lead with it. */
  readonly pending: QuorumVerifier | undefined
  /** The memberships under which this server's txns were written, oldest first. */
  readonly history: readonly QuorumVerifier[]
  /** Those of `history` that have other quorums than the membership it would lead with. */
  readonly older: readonly QuorumVerifier[]
  /** Requires a quorum of each older membership, and of the one that it would lead with. */
  readonly all: QuorumVerifier
}

export function countMemberships(facts: MembershipFacts): CountedMemberships {
  const { own } = facts
  const committed = withFormerMemberships(establishedMemberships(facts), facts)
  const uncommitted = uncommittedMemberships(facts)
  // If nothing stored is up to date, a logged `reconfig` has started from this server's own one.
  const before = committed.length === 0 && uncommitted.length > 0 ? [own] : committed
  const history = [...before, ...uncommitted]
  const pending = uncommitted.at(-1)
  const older = jointMemberships(pending ?? own, history).slice(0, -1)
  const counted = { pending, history, older, all: jointly(pending ?? own, older) }
  checkInvariants(facts, counted)
  return counted
}

/** True if a `reconfig` made this membership under the last leader or a later one. */
function isSinceLastLeader({ version }: QuorumVerifier, served: ServedMemberships): boolean {
  return epochOf(version) >= served.epoch
}

/**
 * Step 1. A `reconfig` that was committed since the last leader took office replaces everything
 * that this leader counted before. Otherwise the leader's memberships count, unless they are
 * outdated.
 */
function establishedMemberships(facts: MembershipFacts): readonly QuorumVerifier[] {
  const { served, changed, historyEnd } = facts
  const [led, latest] = [served.memberships.at(-1), changed.latest]
  if (led === undefined) return []
  if (latest === undefined || !isSinceLastLeader(latest, served))
    return membershipsThatCount(served, historyEnd)
  // A server that returns to its leader may have missed a later `reconfig`. If it gets that txn in
  // a snapshot, and crashes before it serves, only `lastServers` is sure to have the membership.
  return led.version > latest.version ? [latest, led] : [latest]
}

/**
 * Step 2. A removed server keeps its vote in the memberships that it was a voter in, until a leader
 * has counted the new one alone. Servers that have missed the removal may need that vote.
 */
function withFormerMemberships(
  established: readonly QuorumVerifier[],
  { myId, served, changed: { previous } }: MembershipFacts,
): readonly QuorumVerifier[] {
  const votesIn = (membership: QuorumVerifier): boolean => membership.weightOf(myId) > 0
  // If a `reconfig` under the last leader made this server a voter, only `previous` shows that.
  const votedInPrevious =
    previous !== undefined && isSinceLastLeader(previous, served) && votesIn(previous)
  const former = votedInPrevious ? [previous] : served.memberships
  const isRemoved = established.length > 0 && !established.some(votesIn) && former.some(votesIn)
  return isRemoved ? [...new Set([...former, ...established])] : established
}

/**
 * Step 3. A logged `reconfig` from before the last leader counts only if that leader led with its
 * quorums. None counts without the file `lastServers`. The top of this file explains both rules.
 */
function uncommittedMemberships({ served, logged }: MembershipFacts): readonly QuorumVerifier[] {
  const led = served.memberships.at(-1)
  if (led === undefined) return []
  return logged.filter(
    membership => isSinceLastLeader(membership, served) || sameQuorums(membership, led),
  )
}

/**
 * Checks the verifier `all` against the facts, because a wrong answer can lose committed txns. No
 * content of the data files can fail these checks: `ReconfigLog` drops a logged membership that is
 * out of order, and the other checks must hold for any facts.
 */
export function checkInvariants(facts: MembershipFacts, counted: CountedMemberships): void {
  const { own, served, changed, logged, historyEnd } = facts
  const { pending, history, all } = counted
  const counts = (membership: QuorumVerifier): boolean => needsQuorumOf(all, membership)
  assert(
    logged.every(({ version }, at) => version > (logged[at - 1] ?? own).version),
    'each logged membership must be newer than the one before it, and than the committed one',
  )
  assert(counts(pending ?? own), 'the membership that this server would lead with must count')
  // The election counts `all`, and the leader counts `history`. They must agree.
  assert(history.every(counts), 'every membership that a txn was written under must count')
  const led = served.memberships.at(-1)
  if (led === undefined) return
  const proposed = logged.filter(membership => isSinceLastLeader(membership, served))
  assert(
    proposed.every(counts),
    'every `reconfig` that was logged since the last leader must count',
  )
  const { latest } = changed
  const isReplaced =
    latest !== undefined && isSinceLastLeader(latest, served) && latest.version >= led.version
  assert(
    (isReplaced ? [latest] : membershipsThatCount(served, historyEnd)).every(counts),
    "the last leader's memberships must count, or a committed `reconfig` that has replaced them",
  )
}

/**
 * Tests that `all` knows the voters of `membership`, and refuses a set that just fails to be a
 * quorum of it, even with every other voter added. One such set is tried, since there are too many.
 */
function needsQuorumOf(all: QuorumVerifier, membership: QuorumVerifier): boolean {
  const sids = new Set(all.voters)
  for (const sid of membership.voters) {
    if (!all.voters.has(sid) || !all.servers.has(sid)) return false
    if (membership.containsQuorum(sids)) sids.delete(sid)
  }
  return !all.containsQuorum(sids)
}
