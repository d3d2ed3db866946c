/** The answer of `baton ok-to-stop`: which parts stop, what remains, and what was not judged. */
import { PARTS } from '../standing/standing.ts'
import { QUORUMS } from '../facts/member-list.ts'
import type {
  ClusterStanding,
  NameserviceStanding,
  OtherJournal,
  Part,
} from '../standing/standing.ts'
import type { Loss } from './loss.ts'
import { findAssumptions, findReasons } from './needs.ts'
import type { Count, Reason, Remark } from './reasons.ts'
import { canTakeOver, listActive, stopsRole } from './roles.ts'
import { countLeft, tally, type Quorum } from './tally.ts'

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

export function decideStop(cluster: ClusterStanding, request: StopRequest): StopDecision {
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
    isNodeUnknown: isWholeHost && cluster.isInPods,
  }
  const reasons = [...findUnnamed(cluster, loss, hasRouter), ...findReasons(cluster, loss)]
  const names = cluster.nameservices.map(({ name }) => name)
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
  { nameservices, otherJournals, singleNameNodes = [] }: ClusterStanding,
  part: Part,
): number {
  const nameNodes = nameservices.flatMap(one => one.nameNodes)
  const daemons = {
    namenode: [
      ...nameNodes,
      ...singleNameNodes.flatMap(({ address }) => (address ? { address, isHere: true } : [])),
    ],
    zkfc: nameNodes.filter(({ controller }) => controller),
    server: nameservices.flatMap(one => one.server ?? []),
    journalnode: [
      ...nameservices.flatMap(one => one.journalnode ?? []),
      ...otherJournals.flatMap(one => one.members),
    ],
  }
  return new Set(daemons[part].filter(({ isHere }) => isHere).map(({ address }) => address)).size
}

/** The stop of a daemon that the cluster does not name would count for nothing. */
function findUnnamed(cluster: ClusterStanding, loss: Loss, hasRouter: boolean): readonly Reason[] {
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

function hasDataNode({ nameservices }: ClusterStanding, { running = [] }: Loss): boolean {
  const listed = nameservices.flatMap(({ dataNodes = [] }) => dataNodes)
  return running.includes('datanode') || listed.some(({ isHere }) => isHere)
}

function findRest(nameservice: NameserviceStanding, loss: Loss): Remark {
  const { name, nameNodes } = nameservice
  const standbys = nameNodes
    .filter(node => canTakeOver(node) && !(stopsRole(loss) && node.isHere))
    .map(({ id }) => id)
  const counts = QUORUMS.flatMap(part => {
    const members = nameservice[part]
    const list = nameservice.lists?.find(one => one.part === part && one.party === 'server')
    return members ? countRest({ part, members, list }, loss) : []
  })
  return { type: 'nameserviceLeft', name, active: listActive(nameservice)[0]?.id, standbys, counts }
}

function findRestOfJournal({ id, members, writer }: OtherJournal, loss: Loss): readonly Remark[] {
  if (writer === 'abandoned') return []
  return [{ type: 'journalLeft', id, count: countRest({ part: 'journalnode', members }, loss) }]
}

function countRest(quorum: Quorum, loss: Loss): Count {
  const counted = tally(quorum, loss)
  return { part: quorum.part, leftCount: countLeft(counted), voterCount: counted.voters.length }
}

/** Notes if this host's NameNode would not be an observer after its stop. */
function findReturn({ name: nameservice, nameNodes }: NameserviceStanding): readonly Remark[] {
  return nameNodes.flatMap(({ id, isHere, observer }): readonly Remark[] => {
    if (!isHere || observer === undefined || observer.startsAsObserver) return []
    return [{ type: 'observerReturns', nameservice, id, observer }]
  })
}

function findHiddenHealth(nameservice: NameserviceStanding): readonly Remark[] {
  return listActive(nameservice)
    .filter(({ isHealthHidden }) => isHealthHidden)
    .map(({ id }) => ({ type: 'healthHidden', nameservice: nameservice.name, id }))
}

function listLimits({ nameservices, mayKeepMore }: ClusterStanding, loss: Loss): readonly Remark[] {
  const servers = nameservices.flatMap(({ server = [] }) => server)
  const hasLeader = servers.some(({ isHere, isLeader }) => isHere && isLeader)
  const limits: readonly (Remark | false)[] = [
    loss.isNodeUnknown === true && { type: 'activePod' },
    loss.parts.includes('server') && hasLeader && { type: 'election' },
    ...nameservices.flatMap(findHiddenHealth),
    loss.parts.includes('journalnode') && mayKeepMore === true && { type: 'furtherJournals' },
  ]
  return limits.filter(limit => limit !== false)
}

function findUnjudged({ id, writer }: OtherJournal): readonly Remark[] {
  if (writer === 'asked') return []
  return [{ type: writer === 'abandoned' ? 'abandonedJournal' : 'journalWithoutWriter', id }]
}
