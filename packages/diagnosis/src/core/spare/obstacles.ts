/**
 * Decides whether a cluster can spare a host, or some of its daemons. `baton status`, `ok-to-stop`,
 * `adopt` and `fence test --really` all ask `findObstacles`. What is not seen to remain counts as
 * lost. No controller asks, so nothing here keeps one from attempting a failover.
 */
import { cmd } from '@baton/runtime'
import { ABANDONED_JOURNALS } from '../known-keys.ts'
import { NOUNS, QUORUMS } from './cluster.ts'
import type { ClusterView, Loss, Nameservice, Obstacle, OtherJournal } from './cluster.ts'
import { describeAssumed } from './lists.ts'
import { requireMajority } from './majority.ts'
import { keepElection, keepQuorum, keepRivals, selectLists, type QuorumNeed } from './quorums.ts'
import {
  keepActive,
  keepLastDataNode,
  keepSingleNameNodes,
  keepState,
  keepSuccessor,
} from './roles.ts'
import {
  listActive,
  requireFinalized,
  requireHealthCheck,
  requireOneActive,
  requireService,
} from './roles.ts'
import { isExternal } from './external-hosts.ts'

interface Need {
  readonly of: readonly Loss['purpose'][]
  /** A quorum in the list of each such party that remains. */
  readonly quorum?: QuorumNeed
  readonly inNameservice?: (
    nameservice: Nameservice,
    loss: Loss,
    cluster: ClusterView,
  ) => readonly Obstacle[]
  readonly inCluster?: (cluster: ClusterView, loss: Loss) => readonly Obstacle[]
}

const STOPS = ['stop', 'fence'] as const
const PLANNED = [...STOPS, 'restart', 'rescue'] as const
const FAILURES = ['takeover', 'hostLoss'] as const

/** What a "yes" needs. `Loss` explains the purposes. */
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
    of: [...STOPS, 'restart', ...FAILURES],
    quorum: { part: 'journalnode', party: 'namenode', evenIfUntouched: FAILURES },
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

const QUORUM_KEYS = { journalnode: 'dfs.namenode.shared.edits.dir', server: 'ha.zookeeper.quorum' }
const ONE_PER_NODE =
  'The nodes of the pods are unknown, so each node was taken to run at most one daemon of each kind.'

export function findObstacles(cluster: ClusterView, loss: Loss): readonly Obstacle[] {
  return [
    ...cluster.nameservices.flatMap(one => judgeNameservice(one, loss, cluster)),
    ...listNeeds(loss).flatMap(({ inCluster }) => inCluster?.(cluster, loss) ?? []),
  ]
}

/** Returns the sentences that name the scope of a "yes". */
export function listAssumptions({ nameservices }: ClusterView, loss: Loss): readonly string[] {
  const needs = listNeeds(loss).flatMap(({ quorum }) => quorum ?? [])
  const assumed = nameservices.flatMap(one =>
    describeAssumed(
      needs.flatMap(need => selectLists(need, one, loss)).flatMap(list => list ?? []),
    ),
  )
  if (!loss.isNodeUnknown) return [...new Set(assumed)]
  const external = QUORUMS.filter(part => nameservices.some(one => isExternal(one[part]))).map(
    part => `By its host name, each ${NOUNS[part]} was taken to run outside Kubernetes.`,
  )
  return [...new Set(assumed), ONE_PER_NODE, ...external]
}

function listNeeds({ purpose }: Loss): readonly Need[] {
  return Object.values(NEEDS).filter(({ of }) => of.includes(purpose))
}

function judgeNameservice(
  nameservice: Nameservice,
  loss: Loss,
  cluster: ClusterView,
): readonly Obstacle[] {
  const found = listNeeds(loss).flatMap(({ quorum, inNameservice }) =>
    quorum
      ? keepQuorum(quorum, nameservice, loss)
      : (inNameservice?.(nameservice, loss, cluster) ?? []),
  )
  // Without an active NameNode, `requireOneActive` names the cause of an unchecked majority.
  const isExplained =
    STOPS.some(one => one === loss.purpose) && listActive(nameservice).length === 0
  // Most parties have the same list, so each quorum gets one obstacle: a seen fault, if there is one.
  const chosen = QUORUMS.map(part => {
    const own = found.filter(one => one.part === part)
    return own.find(({ risk }) => risk === undefined) ?? (isExplained ? undefined : own[0])
  })
  return found
    .filter(one => one.part === undefined || chosen.includes(one))
    .map(obstacle => ({ ...obstacle, nameservice: nameservice.name }))
}

function requireMembers(nameservice: Nameservice): readonly Obstacle[] {
  return QUORUMS.filter(part => nameservice[part]?.length === 0).map(part => ({
    kind: 'unseen',
    text: `${QUORUM_KEYS[part]} is missing or cannot be used, so no ${NOUNS[part]} was asked.`,
    remedy: `Use the NameNodes' site files, and run ${cmd`baton check`}.`,
  }))
}

function keepJournals({ otherJournals }: ClusterView, loss: Loss): readonly Obstacle[] {
  return otherJournals.flatMap(one => keepJournal(one, loss))
}

function keepJournal({ id, members, writer }: OtherJournal, loss: Loss): readonly Obstacle[] {
  if (writer === 'abandoned' || !loss.parts.includes('journalnode')) return []
  const wayOut =
    writer === 'unknown'
      ? ` If no NameNode uses that journal any more, add ${id} to ${ABANDONED_JOURNALS.key}.`
      : ''
  return requireMajority({ part: 'journalnode', members }, loss).map(obstacle => ({
    ...obstacle,
    text: `The JournalNode also keeps the journal ${id}. ${obstacle.text}`,
    remedy: `${obstacle.remedy} For that journal, commands need its NameNodes' site files.${wayOut}`,
  }))
}
