/** Each running party has its own list of members. During a change, these lists differ. */
import { readQuorumRule } from '@baton/server/membership'
import type { MemberList } from '../facts/member-list.ts'

/** Returns the `group.N` and `weight.N` lines, which are none for a plain majority. */
export function weightsIn(list: MemberList | undefined): readonly string[] {
  // Java prints these lines in an order that depends on the file, so they are printed anew.
  const text = readQuorumRule(list?.rule?.config ?? '')?.text
  return text?.match(/^(?:group|weight)\..*/gm) ?? []
}

/** Two lists have the same description if they have the same quorums. */
export function describeList(list: MemberList): string {
  return [...list.addresses.toSorted(), ...weightsIn(list)].join(', ')
}

/** True if both lists should be equal. A controller may well know only some of the servers. */
export function isComparable(one: MemberList, other: MemberList): boolean {
  return one.part === other.part && (one.party === 'server') === (other.party === 'server')
}

/** Groups the known lists by their description. */
export function groupLists(
  lists: readonly MemberList[],
): ReadonlyMap<string, readonly MemberList[]> {
  const known = lists.filter(({ unknown }) => unknown === undefined)
  return new Map(
    known.map(describeList).map(text => [text, known.filter(one => describeList(one) === text)]),
  )
}

/** True if parties that should have the same list as `list` are seen to disagree. */
export function isDisputed(list: MemberList, all: readonly MemberList[]): boolean {
  return groupLists(all.filter(one => isComparable(one, list))).size > 1
}
