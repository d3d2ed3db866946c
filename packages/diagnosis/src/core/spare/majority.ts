/** The only place that counts a quorum. A vote is true for a member that takes part. */
import { majorityOf } from '@baton/runtime'
import { readQuorumRule } from '@baton/server/membership'
import type { MemberList } from '../facts/member-list.ts'

/** True if more than half of the members take part. */
export function isMajority(votes: readonly boolean[]): boolean {
  return votes.filter(Boolean).length >= majorityOf(votes.length)
}

/** True if the members for which `isOut` is true leave no majority. */
export function lacksMajority<T>(members: readonly T[], isOut: (member: T) => boolean): boolean {
  return members.some(isOut) && !isMajority(members.map(member => !isOut(member)))
}

/** True if the votes are enough for the party that runs with `list`, in the order of its addresses. */
export function isQuorum(votes: readonly boolean[], list: MemberList | undefined): boolean {
  // A controller is a client of the coordination service, and needs any one server.
  if (list?.part === 'server' && list.party === 'zkfc') return votes.includes(true)

  // A coordination server counts by its own rule, which may have weights and groups.
  if (list?.rule !== undefined) {
    const { config, sids } = list.rule
    const present = new Set(sids.filter((_, at) => votes[at]))
    return readQuorumRule(config)?.containsQuorum(present) === true
  }

  return isMajority(votes)
}

/** True if the votes are a quorum now, and also without any one member. */
export function canLoseAnyOne(votes: readonly boolean[], list: MemberList | undefined): boolean {
  return isQuorum(votes, list) && votes.every((_, at) => isQuorum(votes.with(at, false), list))
}
