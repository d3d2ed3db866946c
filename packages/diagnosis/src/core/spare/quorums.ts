/** Judges a quorum under the lists of the parties that depend on it. `obstacles.ts` names those. */
import { NOUNS } from './cluster.ts'
import type { Loss, MemberList, Nameservice, Obstacle, QuorumPart } from './cluster.ts'
import { groupLists, isDisputed, nameParty } from './lists.ts'
import { COMPLETE_CHANGE, requireMajority } from './majority.ts'
import { tally, type Quorum } from './tally.ts'

export interface QuorumNeed {
  readonly part: QuorumPart
  /** `writer` is the active NameNode, whose JournalNodes are the members with `isVoter`. */
  readonly party: MemberList['party'] | 'writer'
  /** The purposes for which the quorum must hold even if it loses no member. */
  readonly evenIfUntouched?: readonly Loss['purpose'][]
}

/** Returns the lists on which the answer depends. Undefined stands for the members with `isVoter`. */
export function selectLists(
  { part, party, evenIfUntouched = [] }: QuorumNeed,
  nameservice: Nameservice,
  loss: Loss,
): readonly (MemberList | undefined)[] {
  const { [part]: members = [], lists = [] } = nameservice
  if (members.length === 0) return []
  const own = lists.filter(
    list => list.part === part && list.party === party && isNeeded(list, nameservice, loss),
  )
  // Without any list, a quorum that must hold is judged by the members that were asked.
  const usesVoters = own.length === 0 && (party === 'namenode' ? loss.successor : party !== 'zkfc')
  return (usesVoters ? [undefined] : own).filter(list => {
    if (evenIfUntouched.includes(loss.purpose)) return true
    const { lostCount, voterCount } = tally({ part, members, list }, loss)
    // HDFS serves while its only coordination server restarts.
    const isBrief = loss.purpose === 'restart' || loss.purpose === 'rescue'
    return lostCount > 0 && !(isBrief && part === 'server' && lostCount === voterCount)
  })
}

/** The list of a server counts even if it stops, because the others may have served under it. */
function isNeeded({ party, name }: MemberList, { nameNodes }: Nameservice, loss: Loss): boolean {
  if (party === 'server') return true
  if (loss.successor !== undefined) return name === loss.successor
  const { isHere, state } = nameNodes.find(({ id }) => id === name) ?? {}
  if (isHere && loss.parts.includes(party)) return false
  return party === 'namenode' ? state !== 'active' : state !== 'observer'
}

export function keepQuorum(
  need: QuorumNeed,
  nameservice: Nameservice,
  loss: Loss,
): readonly Obstacle[] {
  const { part } = need
  const { [part]: members = [], lists = [] } = nameservice
  return selectLists(need, nameservice, loss).flatMap(list => {
    const quorum = { part, members, list }
    const isInChange = list !== undefined && isDisputed(list, lists)
    // Servers that serve now go on unless they lose a member.
    if (list?.unknown?.isUnparsable)
      return tally(quorum, loss).lostCount > 0 ? describeUnread(list, isInChange) : []
    const found = requireMajority(quorum, loss, isInChange)
    if (found.length > 0 || list === undefined) return found
    if (list.unknown === undefined) return keepShownList({ ...quorum, list: list.shown }, loss)
    // Some healthy parties never tell their list. It is assumed only while the others agree.
    if (list.unknown.isLasting && !isInChange) return []
    // A stop promises no takeover, and servers that serve now go on unless they lose a member.
    // A standby that is too busy to answer can still take over while no member is lost.
    const matters =
      list.party === 'server'
        ? tally(quorum, loss).lostCount > 0
        : loss.purpose === 'hostLoss' || (loss.purpose === 'takeover' && isInChange)
    return matters ? describeUnread(list, isInChange) : []
  })
}

/** A stop may last, so it must be harmless even if the leader does run with the list that it shows. */
function keepShownList(quorum: Quorum, loss: Loss): readonly Obstacle[] {
  const { part, members, list } = quorum
  if (list === undefined || (loss.purpose !== 'stop' && loss.purpose !== 'fence')) return []
  const leader = members.find(({ address }) => address === list.name)
  if ((leader?.isHere && loss.parts.includes(part)) || tally(quorum, loss).holds()) return []
  const doubt = `the leader ${list.name} shows another list than its followers, and would have no majority of that list`
  const text = `The majority was not judged, because ${doubt}.`
  const remedy = `Restart that leader with the zoo.cfg of its followers. It either shows the list from an old snapshot, or still runs with that list. With conf in its 4lw.commands.whitelist, Baton can tell which.`
  return [{ kind: 'majority', part, text, remedy, doubt, risk: 'unverified' }]
}

const IF_UNPARSABLE =
  'Compare group.N and weight.N in zoo.cfg with the running servers yourself. Baton can count them if each group has only voters.'
const IF_UNREAD: Readonly<Record<QuorumPart, string>> = {
  server: "see in that server's log why it refuses a session, as with maxClientCnxns",
  journalnode: "let this host reach that NameNode's web port",
}

function describeUnread(list: MemberList, isInChange: boolean): Obstacle {
  const { part, unknown } = list
  const doubt = `the list of ${NOUNS[part]}s could not be read from ${nameParty(list)} (${unknown?.why})`
  const advice = isInChange
    ? COMPLETE_CHANGE
    : {
        remedy: unknown?.isUnparsable
          ? IF_UNPARSABLE
          : `Run this command again. If that lasts, ${IF_UNREAD[part]}.`,
      }
  const text = `The majority was not judged, because ${doubt}.`
  return { kind: 'majority', part, text, ...advice, doubt, risk: 'unverified' }
}

/** A server ignores the votes for a server that it does not know, so counting proves nothing. */
export function keepElection(
  { server = [], lists = [] }: Nameservice,
  loss: Loss,
): readonly Obstacle[] {
  const lost = server.filter(({ isHere }) => isHere && loss.parts.includes('server'))
  if (!loss.isNodeUnknown && !lost.some(({ isLeader }) => isLeader)) return []
  const left = lists.filter(
    ({ party, name }) => party === 'server' && !lost.some(({ address }) => address === name),
  )
  if (groupLists(left).size <= 1) return []
  const doubt = 'the other coordination servers have different lists, and may elect no leader'
  const text = `Without the leader, ${doubt}.`
  return [{ kind: 'majority', part: 'server', text, ...COMPLETE_CHANGE, doubt }]
}

/** Any standby may win the election. One without its JournalNodes then holds the lock for minutes. */
export function keepRivals(nameservice: Nameservice, loss: Loss): readonly Obstacle[] {
  const need = { part: 'journalnode', party: 'namenode', evenIfUntouched: [loss.purpose] } as const
  const lacksMajority = (successor: string): boolean =>
    keepQuorum(need, nameservice, { ...loss, successor }).some(({ risk }) => risk === undefined)
  return nameservice.nameNodes
    .filter(
      ({ id, isHere, state, controller }) =>
        id !== loss.successor && !isHere && state === 'standby' && controller,
    )
    .filter(({ id }) => lacksMajority(id))
    .map(({ id }) => {
      const doubt = `${id} may win the election, and then lack a majority of its JournalNodes`
      return { part: 'journalnode', text: `${doubt}.`, ...COMPLETE_CHANGE, doubt }
    })
}
