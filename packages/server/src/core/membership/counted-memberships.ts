/**
 * Decides in which quorum configurations a server needs a quorum to elect a leader or to become
 * one. `served-memberships.ts` explains why this is safe for a change by restarts. A `reconfig`
 * follows the same rule: the old configuration counts until the new one is known to be committed.
 * The result is built in three steps:
 *
 * 1. The established configuration: the one under which the server's last txns were committed.
 * 2. If that configuration has removed this server, the earlier ones in which it was a voter.
 * 3. The configuration of each `reconfig` that is logged and may still be committed.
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
  /** The newest configuration that this server knows to be committed, or that of its zoo.cfg. */
  readonly own: QuorumVerifier
  /** The configurations that the last leader counted, from the file `lastServers`. */
  readonly served: ServedMemberships
  /** The results of the last two committed `reconfig` txns, from the file `changedServers`. */
  readonly changed: Pick<ChangedMembership, 'list' | 'previous'>
  /** The configurations of the `reconfig` txns that are logged after those, oldest first. */
  readonly logged: readonly QuorumVerifier[]
  readonly historyEnd: HistoryEnd
}

export interface CountedMemberships {
  /** The newest logged configuration that may still be committed. The server would lead with it. */
  readonly pending: QuorumVerifier | undefined
  /** The configurations under which this server's txns were written, oldest first. */
  readonly history: readonly QuorumVerifier[]
  /** Those of `history` that have other quorums than the configuration it would lead with. */
  readonly older: readonly QuorumVerifier[]
  /** Requires a quorum of each older configuration, and of the one that it would lead with. */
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

/** True if a `reconfig` made this configuration under the last leader or a later one. */
function isSinceLastLeader({ version }: QuorumVerifier, served: ServedMemberships): boolean {
  return epochOf(version) >= served.epoch
}

/**
 * Step 1. A `reconfig` that was committed since the last leader took office replaces everything
 * that this leader counted. Otherwise the leader's configurations count, unless they are outdated.
 */
function establishedMemberships(facts: MembershipFacts): readonly QuorumVerifier[] {
  const { served, changed, historyEnd } = facts
  if (served.lists.length === 0) return []
  if (changed.list !== undefined && isSinceLastLeader(changed.list, served)) return [changed.list]
  return membershipsThatCount(served, historyEnd)
}

/**
 * Step 2. A removed server keeps its vote in the configurations that it was a voter in, until a
 * leader has counted the new one alone. Servers that have missed the removal may need that vote.
 */
function withFormerMemberships(
  established: readonly QuorumVerifier[],
  { myId, served, changed: { previous } }: MembershipFacts,
): readonly QuorumVerifier[] {
  const votesIn = (list: QuorumVerifier): boolean => list.weightOf(myId) > 0
  // If a `reconfig` under the last leader made this server a voter, only `previous` shows that.
  const votedInPrevious =
    previous !== undefined && isSinceLastLeader(previous, served) && votesIn(previous)
  const former = votedInPrevious ? [previous] : served.lists
  const isRemoved = established.length > 0 && !established.some(votesIn) && former.some(votesIn)
  return isRemoved ? [...new Set([...former, ...established])] : established
}

/**
 * Step 3. A logged `reconfig` from before the last leader counts only if that leader adopted its
 * configuration. None counts if the operator has removed the file `lastServers`.
 */
function uncommittedMemberships({ served, logged }: MembershipFacts): readonly QuorumVerifier[] {
  const led = served.lists.at(-1)
  if (led === undefined) return []
  return logged.filter(list => isSinceLastLeader(list, served) || sameQuorums(list, led))
}

function checkInvariants(
  { own, logged }: MembershipFacts,
  established: readonly QuorumVerifier[],
  { pending, history, older }: CountedMemberships,
): void {
  const current = pending ?? own
  const counts = (list: QuorumVerifier): boolean =>
    [...older, current].some(one => sameQuorums(one, list))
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
