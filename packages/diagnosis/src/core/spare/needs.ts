/**
 * Decides whether a cluster can spare a host, or some of its daemons. `baton status`, `ok-to-stop`,
 * `adopt` and `fence test --really` all ask `findReasons`. What is not seen to remain counts as
 * lost. No controller asks, so nothing here keeps one from attempting a failover.
 */
import { QUORUMS } from '../facts/member-list.ts'
import { isExternal } from './external-hosts.ts'
import { traitsOf, type Loss, type Purpose } from './loss.ts'
import {
  judgeMembers,
  keepElection,
  keepQuorum,
  keepRivals,
  listUsedQuorums,
  requireMajority,
  selectQuorums,
  type QuorumNeed,
} from './quorums.ts'
import type { Reason, Remark } from './reasons.ts'
import {
  keepActive,
  keepLastDataNode,
  keepSingleNameNodes,
  keepState,
  keepSuccessor,
  requireFinalized,
  requireHealthCheck,
  requireOneActive,
  requireService,
} from './roles.ts'
import type { Observation, StopFacts } from '../facts/observation.ts'
import { listActive } from '../facts/answers.ts'
import { standingInJournal } from '../standing/journal-node.ts'

interface Need {
  readonly of: readonly Purpose[]
  /** A quorum in the list of each such party that remains. */
  readonly quorum?: Pick<QuorumNeed, 'part' | 'party'> & {
    /** The purposes for which the quorum must hold even if it loses no member. */
    readonly evenIfUntouched?: readonly Purpose[]
  }
  readonly inNameservice?: (facts: StopFacts, loss: Loss, cluster: Observation) => readonly Reason[]
  readonly inCluster?: (cluster: Observation, loss: Loss) => readonly Reason[]
}

const STOPS = ['stop', 'fence'] as const
const PLANNED = [...STOPS, 'restart', 'rescue'] as const

/** What a "yes" needs. `Purpose` explains the purposes, and `takeover.ts` judges a mere takeover. */
const NEEDS: Readonly<Record<string, Need>> = {
  'The site files lead to both quorums': { of: STOPS, inNameservice: requireMembers },
  'The active NameNode keeps a majority of its JournalNodes': {
    of: PLANNED,
    quorum: { part: 'journalnode', party: 'writer', evenIfUntouched: STOPS },
  },
  'Each coordination server keeps a quorum, by its own list and rule': {
    of: [...PLANNED, 'hostLoss'],
    quorum: { part: 'server', party: 'server', evenIfUntouched: STOPS },
  },
  'Servers that lose their leader have the same list': {
    of: [...PLANNED, 'hostLoss'],
    inNameservice: keepElection,
  },
  'Each other NameNode keeps a majority of its JournalNodes': {
    of: [...STOPS, 'restart', 'hostLoss'],
    quorum: { part: 'journalnode', party: 'namenode', evenIfUntouched: ['hostLoss'] },
  },
  'Each controller keeps a majority of its JournalNodes': {
    of: [...STOPS, 'restart', 'hostLoss'],
    quorum: { part: 'journalnode', party: 'zkfc' },
  },
  'Each controller keeps one of its servers': {
    of: [...STOPS, 'hostLoss'],
    quorum: { part: 'server', party: 'zkfc' },
  },
  'Exactly one NameNode is active': { of: [...STOPS, 'restart'], inNameservice: requireOneActive },
  'The active NameNode serves': { of: STOPS, inNameservice: requireService },
  'The active NameNode remains': { of: PLANNED, inNameservice: keepActive },
  'The successor remains': { of: ['hostLoss'], inNameservice: keepSuccessor },
  'No other standby can block the successor': { of: ['hostLoss'], inNameservice: keepRivals },
  'A restarted NameNode keeps its state': { of: ['restart', 'rescue'], inNameservice: keepState },
  'A DataNode remains': { of: STOPS, inNameservice: keepLastDataNode },
  'The health check was made': { of: ['fence'], inNameservice: requireHealthCheck },
  'No upgrade is under way': { of: ['restart'], inNameservice: requireFinalized },
  'Each nameservice without HA keeps its NameNode': { of: STOPS, inCluster: keepSingleNameNodes },
  'Each other journal keeps its majority': { of: PLANNED, inCluster: keepJournals },
}

/** Returns the reasons against the loss. The answer is "yes" if there are none. */
export function findReasons(cluster: Observation, loss: Loss): readonly Reason[] {
  return [
    ...cluster.nameservices.flatMap(one => judgeNameservice(one, loss, cluster)),
    ...listNeeds(loss).flatMap(({ inCluster }) => inCluster?.(cluster, loss) ?? []),
  ]
}

/** Returns what a "yes" assumes in the place of facts that the daemons have not told. */
export function findAssumptions({ nameservices }: Observation, loss: Loss): readonly Remark[] {
  const ofLists = nameservices.flatMap(one => findAssumedLists(one, loss))
  if (!loss.isNodeUnknown) return ofLists
  const external = QUORUMS.filter(part =>
    nameservices.some(one => isExternal(judgeMembers(part, one, loss))),
  )
  return [
    ...ofLists,
    { type: 'onePerNode' },
    ...external.map((part): Remark => ({ type: 'externalHosts', part })),
  ]
}

function listNeeds({ purpose }: Loss): readonly Need[] {
  return Object.values(NEEDS).filter(({ of }) => of.includes(purpose))
}

function forLoss(quorum: NonNullable<Need['quorum']>, { purpose }: Loss): QuorumNeed {
  return { ...quorum, evenIfUntouched: quorum.evenIfUntouched?.includes(purpose) === true }
}

function judgeNameservice(facts: StopFacts, loss: Loss, cluster: Observation): readonly Reason[] {
  const found = listNeeds(loss).flatMap(({ quorum, inNameservice }) =>
    quorum
      ? keepQuorum(forLoss(quorum, loss), facts, loss)
      : (inNameservice?.(facts, loss, cluster) ?? []),
  )
  // Without an active NameNode, `requireOneActive` names the cause of an unchecked majority.
  const isExplained = traitsOf(loss).isLasting && listActive(facts).length === 0
  // Most parties have the same list, so each quorum gets one reason: a seen fault, if there is one.
  const chosen = QUORUMS.map(part => {
    const own = found.filter(one => one.part === part)
    return own.find(({ risk }) => risk === undefined) ?? (isExplained ? undefined : own[0])
  })
  return found
    .filter(one => one.part === undefined || chosen.includes(one))
    .map(reason => ({ ...reason, nameservice: facts.nameservice }))
}

function findAssumedLists(facts: StopFacts, loss: Loss): readonly Remark[] {
  const lists = listNeeds(loss)
    .flatMap(({ quorum }) => (quorum ? selectQuorums(forLoss(quorum, loss), facts, loss) : []))
    .flatMap(({ list }) => list ?? [])
  const unread = lists.filter(({ unknown }) => unknown && !unknown.isUnparsable)
  const configured = [...new Set(unread.map(({ part }) => part))].map((part): Remark => {
    const own = unread.filter(list => list.part === part)
    const isShared = own.every(({ party }) => party === 'server')
    const scope = !isShared && { nameservice: facts.nameservice }
    return { type: 'configuredList', part, lists: own, ...scope }
  })
  const ofFollowers = lists
    .filter(({ shown }) => shown !== undefined)
    .map(({ name }): Remark => ({ type: 'followersList', leader: name }))
  return [...configured, ...ofFollowers]
}

function requireMembers(facts: StopFacts, loss: Loss): readonly Reason[] {
  return listUsedQuorums(facts)
    .filter(part => judgeMembers(part, facts, loss).length === 0)
    .map(missing => ({ type: 'noMembers', kind: 'unseen', missing }))
}

function keepJournals({ otherJournals }: Observation, loss: Loss): readonly Reason[] {
  if (!loss.parts.includes('journalnode')) return []
  return otherJournals
    .filter(({ writer }) => writer !== 'abandoned')
    .flatMap(journal => {
      const members = standingInJournal(journal)
      const reasons = requireMajority({ part: 'journalnode', members }, loss)
      return reasons.map(reason => ({ ...reason, journal }))
    })
}
