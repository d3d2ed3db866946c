/** Judges a quorum under the lists of the parties that depend on it. `needs.ts` names those. */
import { QUORUMS, type MemberList, type QuorumPart } from '../facts/member-list.ts'
import { groupLists, isDisputed } from './lists.ts'
import { traitsOf, type Loss } from './loss.ts'
import type { Reason } from './reasons.ts'
import { findShortfall } from './shortfall.ts'
import { countLost, holds, tally, type Quorum } from './tally.ts'
import type { StopFacts } from '../facts/observation.ts'
import type { MemberStanding } from '../standing/standing.ts'
import { isLeader, mayWork, standingOfServers, standingWithout } from '../standing/server.ts'
import { standingForNewWriter, standingOfJournalNodes } from '../standing/journal-node.ts'
import { allServers, stateOf } from '../facts/answers.ts'
import type { NameNodeFacts } from '../facts/facts.ts'

export interface QuorumNeed {
  readonly part: QuorumPart
  /** `writer` is the active NameNode, whose JournalNodes are the members with `isVoter`. */
  readonly party: MemberList['party'] | 'writer'
  /** The quorum must hold even if it loses no member. */
  readonly evenIfUntouched: boolean
}

const UNJUDGED = { kind: 'majority', risk: 'unverified' } as const

/** Returns the standing of the members of a quorum, by what the loss requires of them. */
export function judgeMembers(
  part: QuorumPart,
  facts: StopFacts,
  loss: Loss,
): readonly MemberStanding[] {
  const isOfServers = part === 'server'
  if (!traitsOf(loss).isForecast)
    return isOfServers ? standingOfServers(facts) : standingOfJournalNodes(facts)
  const members = isOfServers
    ? standingWithout(facts, one => !mayWork(one))
    : standingForNewWriter(facts)
  const fault = `is not reached by the controller of ${loss.successor}`
  // The loss of a server is not certain: a controller needs only one, and the servers use other ports
  // among themselves. But what blocks one port of a host often blocks all.
  return members.map(member =>
    loss.unreached?.includes(member.address) ? { ...member, fault, isUnsure: isOfServers } : member,
  )
}

/** Returns the quorums without which the nameservice cannot work. */
export function listUsedQuorums({
  journal,
  lacksSharedEdits,
  election,
}: StopFacts): readonly QuorumPart[] {
  return QUORUMS.filter(part => (part === 'server' ? election : journal || lacksSharedEdits))
}

export function keepQuorum(need: QuorumNeed, facts: StopFacts, loss: Loss): readonly Reason[] {
  return selectQuorums(need, facts, loss).flatMap(quorum =>
    judgeQuorum(quorum, loss, quorum.list !== undefined && isDisputed(quorum.list, facts)),
  )
}

/** Returns one quorum for each list on which the answer depends. */
export function selectQuorums(
  { part, party, evenIfUntouched }: QuorumNeed,
  facts: StopFacts,
  loss: Loss,
): readonly Quorum[] {
  const { lists = [] } = facts
  const members = judgeMembers(part, facts, loss)
  if (members.length === 0) return []
  const own = lists.filter(
    list => list.part === part && list.party === party && isNeeded(list, facts, loss),
  )
  // Without any list, a quorum that must hold is judged by the members that were asked.
  const usesVoters = own.length === 0 && (party === 'namenode' ? loss.successor : party !== 'zkfc')
  return (usesVoters ? [undefined] : own)
    .map(list => ({ part, members, list }))
    .filter(quorum => evenIfUntouched || isTouched(quorum, loss))
}

/** The list of a server counts even if it stops, because the others may have served under it. */
function isNeeded({ party, name }: MemberList, { nameNodes }: StopFacts, loss: Loss): boolean {
  if (party === 'server') return true
  if (loss.successor !== undefined) return name === loss.successor
  const node = nameNodes.find(({ id }) => id === name)
  const state = node && stateOf(node)
  if (node?.isHere && loss.parts.some(part => part === party)) return false
  return party === 'namenode' ? state !== 'active' : state !== 'observer'
}

function isTouched(quorum: Quorum, loss: Loss): boolean {
  const counted = tally(quorum, loss)
  const lostCount = countLost(counted)
  // HDFS serves while its only coordination server restarts.
  const isOnlyServer = quorum.part === 'server' && lostCount === counted.voters.length
  return lostCount > 0 && !(isOnlyServer && traitsOf(loss).isBrief)
}

function judgeQuorum(quorum: Quorum, loss: Loss, isInChange: boolean): readonly Reason[] {
  const { part, list } = quorum
  const found = list?.unknown?.isUnparsable ? [] : requireMajority(quorum, loss, isInChange)
  if (found.length > 0 || list === undefined) return found
  if (list.unknown === undefined) return keepShownList({ ...quorum, list: list.shown }, loss)
  // Some healthy parties never tell their list. It is assumed only while the others agree.
  const isAssumed = list.unknown.isLasting && !list.unknown.isUnparsable && !isInChange
  if (isAssumed || !needsList(quorum, loss, isInChange)) return []
  return [{ type: 'unreadList', ...UNJUDGED, part, list, isInChange }]
}

export function requireMajority(
  quorum: Quorum,
  loss: Loss,
  isInChange = false,
): readonly Reason<'noQuorum'>[] {
  const shortfall = findShortfall(quorum, loss)
  if (shortfall === undefined) return []
  const marks = shortfall.cause === 'refusing' ? UNJUDGED : ({ kind: 'majority' } as const)
  return [{ type: 'noQuorum', ...marks, part: quorum.part, ...shortfall, isInChange }]
}

/** True if the answer depends on a list that its party has not told. */
function needsList(quorum: Quorum, loss: Loss, isInChange: boolean): boolean {
  // Servers that serve now go on unless they lose a member.
  if (quorum.list?.party === 'server') return countLost(tally(quorum, loss)) > 0
  const { needsEachList } = traitsOf(loss)
  return needsEachList === 'always' || (needsEachList === 'inChange' && isInChange)
}

/** A loss must be harmless even if the leader does run with the list that it shows. */
function keepShownList(quorum: Quorum, loss: Loss): readonly Reason[] {
  const { part, list } = quorum
  if (list === undefined) return []
  const leader = quorum.members.find(({ address }) => address === list.name)
  if ((leader?.isHere && loss.parts.includes(part)) || holds(tally(quorum, loss))) return []
  return [{ type: 'unconfirmedLeader', ...UNJUDGED, part, leader: list.name }]
}

/** A server ignores the votes for a server that it does not know, so counting proves nothing. */
export function keepElection(facts: StopFacts, loss: Loss): readonly Reason[] {
  const { lists = [] } = facts
  const lost = allServers(facts).filter(({ isHere }) => isHere && loss.parts.includes('server'))
  if (!loss.isNodeUnknown && !lost.some(isLeader)) return []
  const left = lists.filter(
    ({ party, name }) => party === 'server' && !lost.some(({ address }) => address === name),
  )
  return groupLists(left).size > 1 ? [{ type: 'noElection', kind: 'majority', part: 'server' }] : []
}

/** Any standby may win the election. One without its JournalNodes then holds the lock for minutes. */
export function keepRivals(facts: StopFacts, loss: Loss): readonly Reason[] {
  const lacksMajority = (successor: string): boolean =>
    keepOwnJournalNodes(facts, { ...loss, successor }).some(({ risk }) => risk === undefined)
  const mayWin = (node: NameNodeFacts): boolean =>
    !node.isHere && stateOf(node) === 'standby' && node.controller?.answer.kind === 'answered'
  return facts.nameNodes
    .filter(node => node.id !== loss.successor && mayWin(node) && lacksMajority(node.id))
    .map(({ id }) => ({ type: 'blockingRival', part: 'journalnode', id }))
}

/** The successor needs a majority of the JournalNodes in its own list. */
export function keepOwnJournalNodes(facts: StopFacts, loss: Loss): readonly Reason[] {
  return keepQuorum({ part: 'journalnode', party: 'namenode', evenIfUntouched: true }, facts, loss)
}
