/** The answer of `baton ok-to-stop`: which parts stop, what remains, and what was not judged. */
import { PARTS, type Part } from '../standing/standing.ts'
import type { Loss } from './loss.ts'
import { findAssumptions, findReasons } from './needs.ts'
import type { Count, Reason, Remark } from './reasons.ts'
import { stopsRole } from './roles.ts'
import { countLeft, tally, type Quorum } from './tally.ts'
import {
  seatsOf,
  type Observation,
  type OtherJournalReading,
  type StopFacts,
} from '../facts/observation.ts'
import { runsInPods } from '../facts/pod-names.ts'
import { allServers, listActive } from '../facts/answers.ts'
import { canTakeOver } from './takeover.ts'
import { judgeMembers, listUsedQuorums } from './quorums.ts'
import { standingInJournal } from '../standing/journal-node.ts'
import { isLeader } from '../standing/server.ts'

export interface StopRequest extends Required<Pick<Loss, 'running'>> {
  /** Empty for the whole host. */
  readonly named: readonly Part[]
  /** True if the files name a Router on this host. The caller judges the Routers. */
  readonly hasRouter?: boolean
}

export interface StopDecision {
  readonly loss: Loss
  readonly reasons: readonly Reason[]
  /** What remains of each nameservice and journal. Empty if there is a reason against the stop. */
  readonly remaining: readonly Remark[]
  readonly notJudged: readonly Remark[]
}

export function decideStop(cluster: Observation, request: StopRequest): StopDecision {
  const { named, running, hasRouter = false } = request
  const isWholeHost = named.length === 0
  const parts = PARTS.filter(part =>
    isWholeHost ? countHere(cluster, part) > 0 || running.includes(part) : named.includes(part),
  )
  const loss: Loss = {
    purpose: 'stop',
    parts,
    isWholeHost,
    running,
    isNodeUnknown: isWholeHost && cluster.nameservices.some(runsInPods),
  }
  const reasons = [...findUnnamed(cluster, loss, hasRouter), ...findReasons(cluster, loss)]
  const names = cluster.nameservices.map(({ nameservice }) => nameservice)
  const ofReplicas: readonly Remark[] = hasDataNode(cluster, loss)
    ? [{ type: 'replicas', nameservices: names }]
    : []
  if (reasons.length > 0) return { loss, reasons, remaining: [], notJudged: ofReplicas }
  const journals = parts.includes('journalnode') ? cluster.otherJournals : []
  const remaining = [
    ...cluster.nameservices.map(one => findRest(one, loss)),
    ...journals.flatMap(one => findRestOfJournal(one, loss)),
    ...(parts.includes('namenode') ? cluster.nameservices.flatMap(findReturn) : []),
  ]
  const notJudged = [
    ...ofReplicas,
    ...listLimits(cluster, loss),
    ...findAssumptions(cluster, loss),
    ...journals.flatMap(findUnjudged),
  ]
  return { loss, reasons, remaining, notJudged }
}

/** Counts the daemons of this kind that the cluster names with an address of this host. */
function countHere(
  { nameservices, otherJournals, singleNameNodes = [] }: Observation,
  part: Part,
): number {
  const nameNodes = nameservices.flatMap(one => one.nameNodes)
  const daemons = {
    namenode: [
      ...nameNodes,
      ...singleNameNodes.flatMap(({ address }) => (address ? { address, isHere: true } : [])),
    ],
    zkfc: nameNodes.filter(({ controller }) => controller),
    server: nameservices.flatMap(allServers),
    journalnode: [...nameservices.flatMap(seatsOf), ...otherJournals.flatMap(one => one.seats)],
  }
  return new Set(daemons[part].filter(({ isHere }) => isHere).map(({ address }) => address)).size
}

/** The stop of a daemon that the cluster does not name would count for nothing. */
function findUnnamed(cluster: Observation, loss: Loss, hasRouter: boolean): readonly Reason[] {
  const { parts, isWholeHost, running = [] } = loss
  const kind = 'unseen'
  // An unnamed ZooKeeper may belong to another application. `tally` counts it as a lost member.
  const expected = parts.filter(part => !isWholeHost || part !== 'server')
  const missing = expected.filter(part => countHere(cluster, part) === 0)
  if (missing.length > 0) return missing.map(daemon => ({ type: 'unnamedDaemon', kind, daemon }))
  const isKnown = hasDataNode(cluster, loss) || parts.some(part => countHere(cluster, part) > 0)
  if (!isKnown && !hasRouter) return [{ type: 'unnamedHost', kind }]
  // A host may run daemons of several clusters. Named parts mean the JournalNode of these files.
  const counted = parts.filter(
    part => part === 'namenode' || (part === 'journalnode' && isWholeHost),
  )
  return counted.flatMap((daemon): readonly Reason[] => {
    const count = running.filter(one => one === daemon).length
    return count > countHere(cluster, daemon)
      ? [{ type: 'surplusDaemons', kind, daemon, count }]
      : []
  })
}

function hasDataNode({ nameservices }: Observation, { running = [] }: Loss): boolean {
  const listed = nameservices.flatMap(({ liveDataNodes = [] }) => liveDataNodes)
  return running.includes('datanode') || listed.some(({ isHere }) => isHere)
}

function findRest(facts: StopFacts, loss: Loss): Remark {
  const { nameservice: name, nameNodes, lists } = facts
  const standbys = nameNodes
    .filter(node => canTakeOver(facts, node) && !(stopsRole(loss) && node.isHere))
    .map(({ id }) => id)
  const counts = listUsedQuorums(facts).map(part => {
    const list = lists?.find(one => one.part === part && one.party === 'server')
    return countRest({ part, members: judgeMembers(part, facts, loss), list }, loss)
  })
  return { type: 'nameserviceLeft', name, active: listActive(facts)[0]?.id, standbys, counts }
}

function findRestOfJournal(journal: OtherJournalReading, loss: Loss): readonly Remark[] {
  if (journal.writer === 'abandoned') return []
  const count = countRest({ part: 'journalnode', members: standingInJournal(journal) }, loss)
  return [{ type: 'journalLeft', id: journal.id, count }]
}

function countRest(quorum: Quorum, loss: Loss): Count {
  const counted = tally(quorum, loss)
  return { part: quorum.part, leftCount: countLeft(counted), voterCount: counted.voters.length }
}

/** Notes if this host's NameNode would not be an observer after its stop. */
function findReturn({ nameservice, nameNodes }: StopFacts): readonly Remark[] {
  return nameNodes.flatMap(({ id, isHere, observer }): readonly Remark[] => {
    if (!isHere || observer === undefined || observer.startsAsObserver) return []
    return [{ type: 'observerReturns', nameservice, id, observer }]
  })
}

function findHiddenHealth(facts: StopFacts): readonly Remark[] {
  return listActive(facts)
    .filter(({ health }) => health.kind === 'withheld')
    .map(({ id }) => ({ type: 'healthHidden', nameservice: facts.nameservice, id }))
}

function listLimits({ nameservices, mayKeepMore }: Observation, loss: Loss): readonly Remark[] {
  const hasLeader = nameservices.flatMap(allServers).some(one => one.isHere && isLeader(one))
  const limits: readonly (Remark | false)[] = [
    loss.isNodeUnknown === true && { type: 'activePod' },
    loss.parts.includes('server') && hasLeader && { type: 'election' },
    ...nameservices.flatMap(findHiddenHealth),
    loss.parts.includes('journalnode') && mayKeepMore === true && { type: 'furtherJournals' },
  ]
  return limits.filter(limit => limit !== false)
}

function findUnjudged({ id, writer }: OtherJournalReading): readonly Remark[] {
  if (writer === 'asked') return []
  return [{ type: writer === 'abandoned' ? 'abandonedJournal' : 'journalWithoutWriter', id }]
}
