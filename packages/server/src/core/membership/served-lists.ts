/**
 * Under which lists of servers a history was led.
 *
 * The list in zoo.cfg changes while others still run with the old one, and two majorities of two
 * lists need not meet. So every server keeps, on its disk, the lists that its newest leader counted
 * (`ServedLists`). Who leads counts a quorum of each of those AND of its own zoo.cfg, until it
 * serves: for the promise of the epoch, for its acknowledgement, and for that of its history. From
 * then on its own list alone counts, for the list is established.
 *
 * A learner takes the leader's lists over before anything of the leader's history, so nobody has a
 * history without the lists it was led under, or later ones. Hence the list that was established
 * last, L, is in what every server keeps that took part in it or came later, and in what every
 * leader counts, until another list is established by a quorum of L among others:
 *
 * - who never heard of L still counts the list before it, and a quorum of that took over L's epoch,
 *   so it meets a server with a newer history there and gives up (`leader.ts`, `#onAckEpoch`);
 * - everybody else counts L, and every quorum of L knows of all that was committed under L.
 *
 * That is joint consensus with the epoch in the place of the log entry. It needs no order among the
 * lists, no clock and nobody's agreement on what the new list is: two changes in a row, or one that
 * is taken back half-way, are further lists to count.
 *
 * An epoch has txns only once its leader served. So a log that reaches into the epoch says that the
 * list was established, and the others are forgotten. A leader that counted several begins with a
 * txn that changes nothing, for those who would else not learn it.
 *
 * Only who votes in all lists that its history was led under may lead: the others may not know
 * where a new one is. And of those who vote in none of them a newer history does not matter: nobody
 * counted what they acknowledged.
 *
 * Who is not in the new list leads no more once everybody has it who is in it (`successorOf`). So the
 * new list is established while the old servers are still there, whose majority that takes; after
 * that they can be stopped in any order.
 *
 * Java's servers count their own list alone and keep none. Of a leader of Java's the list is known
 * from its notifications.
 *
 * In the middle of a change:
 *
 * - An empty disk has no vote. It joins a leader that a quorum of the leader's own list names, or one
 *   whose list does not have it. With `initialize` it votes for others, and can lead nobody with data.
 * - Where the majority of an old list is lost for good nobody leads. The log names the servers that are
 *   missing, and the file to remove.
 * - Two lists are the same where their quorums are. An observer keeps the lists; it counts where an
 *   older one has it as a voter. A server that stands alone removes the file, since it asks nobody.
 * - New servers alone should not be a majority of the new list: they could find the leader only through
 *   the old ones among them, and would begin an ensemble of their own where those are down.
 * - Beside Java's servers a cut network can make two leaders while lists differ, as with Java alone.
 *
 * Scenarios: `test/scenarios/ensemble/list-*.txt`.
 */
import { epochOf } from '../tree/zxid.ts'
import { readQuorumText } from './quorum-text.ts'
import { sameQuorums, withVersion } from './quorum-verifier.ts'
import type { QuorumVerifier } from './quorum-verifier.ts'

export interface ServedLists {
  /** Of the leader that counted them. */
  readonly epoch: number
  /** Its own is the last. None: nothing is known, as of data that is older than this rule. */
  readonly lists: readonly QuorumVerifier[]
}

/** Where a server's history ends. */
export interface HistoryEnd {
  readonly lastLoggedZxid: number
  readonly currentEpoch: number
}

export const NO_LISTS: ServedLists = { epoch: 0, lists: [] }

/**
 * Those that still count, for a server whose history ends there. They are written with every epoch,
 * before it is taken over: where the server has a later one, somebody led it since who keeps no
 * lists (Java's server, or Baton 0.1), and nothing is known of its list.
 */
export function listsOfHistory(
  { epoch, lists }: ServedLists,
  { lastLoggedZxid, currentEpoch }: HistoryEnd,
): readonly QuorumVerifier[] {
  const loggedEpoch = epochOf(lastLoggedZxid)
  if (Math.max(currentEpoch, loggedEpoch) > epoch) return []
  return loggedEpoch === epoch ? lists.slice(-1) : lists
}

/** A version is of use among Java's leaders, which change the list while they run. */
export function withoutVersion(list: QuorumVerifier): QuorumVerifier {
  return withVersion(list, 0)
}

/** What a leader counts until it serves, its own list last. */
export function jointLists(
  own: QuorumVerifier,
  before: readonly QuorumVerifier[],
): readonly QuorumVerifier[] {
  return [...before.filter(list => !sameQuorums(list, own)), own]
}

/**
 * A list that everybody in it has who is heard, and where server `sid` with its own list is not: it
 * takes the place of that. `others`: the list of each server that is heard.
 */
export function successorOf(
  { sid, own }: { readonly sid: number; readonly own: QuorumVerifier },
  others: ReadonlyMap<number, QuorumVerifier>,
): QuorumVerifier | undefined {
  const hasIt = (member: number, list: QuorumVerifier): boolean =>
    sameQuorums(member === sid ? own : (others.get(member) ?? list), list)
  return [...others]
    .filter(([teller, list]) => own.voters.has(teller) && !sameQuorums(list, own))
    .map(([, list]) => list)
    .find(list => [...list.servers.keys()].every(member => hasIt(member, list)))
}

const BETWEEN = '\n\n'

export function textOfLists(lists: readonly QuorumVerifier[]): string {
  return lists.map(({ text }) => text).join(BETWEEN)
}

/** undefined: one of them cannot be read. */
export function readLists(text: string): readonly QuorumVerifier[] | undefined {
  const lists = text.split(BETWEEN).map(readQuorumText)
  return lists.every(list => list !== undefined) ? lists : undefined
}
