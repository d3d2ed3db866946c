/** Each running party has its own list of members. During a change, these lists differ. */
import { readQuorumRule } from '@baton/server/membership'
import { isActive } from '../facts/answers.ts'
import type { NameserviceFacts } from '../facts/facts.ts'
import type { MemberList, QuorumPart } from '../facts/member-list.ts'
import type { StopFacts } from '../facts/observation.ts'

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

/** Groups the known lists by their description. */
export function groupLists(
  lists: readonly MemberList[],
): ReadonlyMap<string, readonly MemberList[]> {
  const known = lists.filter(({ unknown }) => unknown === undefined)
  return new Map(
    known.map(describeList).map(text => [text, known.filter(one => describeList(one) === text)]),
  )
}

/** True if parties that should have the same list disagree. A controller may know only some servers. */
export function isDisputed(list: MemberList, facts: StopFacts): boolean {
  const { lists = [], coordinationServers: members } = facts
  const ofPart = lists.filter(({ part }) => part === list.part)
  const find = (address: string) => members.find(one => one.address === address)
  // A leader that tells no list may still run with the one that a controller shows.
  const isUntold = list.unknown && find(list.name)?.leadsWithoutClients
  if (isUntold && !ofPart.every(one => one.addresses.every(find))) return true
  const alike = ofPart.filter(({ party }) => (party === 'server') === (list.party === 'server'))
  return groupLists(alike).size > 1
}

/** Returns the list of the ensemble's leader, or else that of a follower. */
export function findLeadersList(lists: readonly MemberList[] = []): MemberList | undefined {
  return lists.find(({ party }) => party === 'server')
}

/** Returns the JournalNodes of the active NameNode, or else those on which all NameNodes agree. */
export function findWritersList({
  lists = [],
  nameNodes,
}: Pick<NameserviceFacts, 'lists' | 'nameNodes'>): MemberList | undefined {
  const told = lists.filter(({ party, unknown }) => party === 'namenode' && !unknown)
  const active = nameNodes.find(isActive)
  return (
    told.find(({ name }) => name === active?.id) ??
    (groupLists(told).size === 1 ? told[0] : undefined)
  )
}

/** Returns all known copies of the list of a quorum's members, also that of this host's files. */
export function listCopies(
  { lists = [], differingFiles = [] }: NameserviceFacts,
  part: QuorumPart,
): readonly MemberList[] {
  return [...lists, ...differingFiles].filter(list => list.part === part && !list.unknown)
}

/**
 * True if a copy of the list lacks this member, so that it may be retired. A controller's copy decides
 * nothing. The site files may leave out servers on purpose, so they count only if they name another.
 */
export function mayBeLeaving(facts: NameserviceFacts, part: QuorumPart, address: string): boolean {
  const members = facts.coordinationServers
  if (part === 'server' && !findLeadersList(facts.lists)?.addresses.includes(address)) return false
  const isSelection = (list: MemberList): boolean =>
    part === 'server' &&
    list.party !== 'server' &&
    list.addresses.every(one => members.some(member => member.address === one))
  return listCopies(facts, part).some(
    list => list.party !== 'zkfc' && !list.addresses.includes(address) && !isSelection(list),
  )
}
