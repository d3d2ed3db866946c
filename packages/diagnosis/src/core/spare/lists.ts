/** Each running party has its own list of members. During a change, these lists differ. */
import { majorityOf } from '@baton/journal'
import { readQuorumRule } from '@baton/server/membership'
import { NOUNS, type MemberList } from './cluster.ts'

/** The only place that counts. `counts` says for each entry of the list whether it takes part. */
export function isQuorum(counts: readonly boolean[], list?: MemberList): boolean {
  // A client of the coordination service needs any one of its servers.
  if (list?.part === 'server' && list.party === 'zkfc') return counts.includes(true)
  if (list?.rule === undefined) return counts.filter(Boolean).length >= majorityOf(counts.length)
  const { config, sids } = list.rule
  const present = new Set(sids.filter((_, at) => counts[at]))
  return readQuorumRule(config)?.containsQuorum(present) === true
}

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

export function nameParty({ party, name }: MemberList): string {
  return { namenode: name, zkfc: `the controller of ${name}`, server: `the server ${name}` }[party]
}

export function nameParties(lists: readonly MemberList[]): string {
  const names = lists.map(nameParty)
  return names.length > 1 ? `${names.slice(0, -1).join(', ')} and ${names.at(-1)}` : names.join()
}

/** Names the scope of a "yes" that rests on lists which their parties have not told. */
export function describeAssumed(lists: readonly MemberList[]): readonly string[] {
  const unknown = lists.filter(list => list.unknown && !list.unknown.isUnparsable)
  const unread = [...new Set(unknown.map(({ part }) => part))].map(part => {
    const parties = nameParties(unknown.filter(list => list.part === part))
    return `The list of ${NOUNS[part]}s could not be read from ${parties}, so the configured list was judged.`
  })
  const corrected = lists
    .filter(({ shown }) => shown !== undefined)
    .map(
      ({ name }) =>
        `The leader ${name} was taken to run with the list of its followers, although it shows another one.`,
    )
  return [...unread, ...corrected]
}
