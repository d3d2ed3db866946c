/**
 * Decides in which memberships a server needs a quorum to elect a leader or to become one.
 * `served-memberships.ts` explains why this is safe for a change by restarts. A `reconfig` follows
 * the same rule: the old membership counts until the new one is known to be committed. The result
 * is built in three steps:
 *
 * 1. The established membership: the one under which the server's last txns were committed.
 * 2. If that membership has removed this server, the earlier ones in which it was a voter.
 * 3. The membership of each `reconfig` that is logged and may still be committed.
 *
 * A wrong answer can lose committed txns, so the function checks its input and its result.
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
  const established = establishedMemberships(facts)
  const committed = withFormerMemberships(established, facts)
  const uncommitted = uncommittedMemberships(facts)
  // If nothing stored is up to date, a logged `reconfig` has started from this server's own one.
  const before = committed.length === 0 && uncommitted.length > 0 ? [own] : committed
  const history = [...before, ...uncommitted]
  const pending = uncommitted.at(-1)
  const older = jointMemberships(pending ?? own, history).slice(0, -1)
  const counted = { pending, history, older, all: jointly(pending ?? own, older) }
  checkInvariants(facts, established, counted)
  return counted
}

/** True if a `reconfig` made this membership under the last leader or a later one. */
function isSinceLastLeader({ version }: QuorumVerifier, served: ServedMemberships): boolean {
  return epochOf(version) >= served.epoch
}

/**
 * Step 1. A `reconfig` that was committed since the last leader took office replaces everything
 * that this leader counted. Otherwise the leader's memberships count, unless they are outdated.
 */
function establishedMemberships(facts: MembershipFacts): readonly QuorumVerifier[] {
  const { served, changed, historyEnd } = facts
  if (served.memberships.length === 0) return []
  if (changed.latest !== undefined && isSinceLastLeader(changed.latest, served))
    return [changed.latest]
  return membershipsThatCount(served, historyEnd)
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
 * Step 3. A logged `reconfig` from before the last leader counts only if that leader adopted its
 * membership. None counts if the operator has removed the file `lastServers`.
 */
function uncommittedMemberships({ served, logged }: MembershipFacts): readonly QuorumVerifier[] {
  const led = served.memberships.at(-1)
  if (led === undefined) return []
  return logged.filter(
    membership => isSinceLastLeader(membership, served) || sameQuorums(membership, led),
  )
}

function checkInvariants(
  { own, logged }: MembershipFacts,
  established: readonly QuorumVerifier[],
  { pending, history, older }: CountedMemberships,
): void {
  const current = pending ?? own
  const counts = (membership: QuorumVerifier): boolean =>
    [...older, current].some(one => sameQuorums(one, membership))
  assert(
    logged.every(({ version }, at) => version > (logged[at - 1] ?? own).version),
    'each logged configuration must be newer than the one before it, and than the committed one',
  )
  assert(established.every(counts), 'every established configuration must count')
  assert(history.every(counts), 'every configuration that a txn was written under must count')
  assert(
    pending === undefined || history.length > 1,
    'an uncommitted configuration must not count without the one that it replaces',
  )
}
