/** The answer of `baton ok-to-stop`: which parts stop, what remains, and what was not judged. */
import { cmd } from '@baton/runtime'
import { NOUNS, PARTS, QUORUMS } from './cluster.ts'
import type { ClusterView, Loss, Nameservice, Obstacle, OtherJournal, Part } from './cluster.ts'
import { describeReturn } from './observers.ts'
import { findObstacles, listAssumptions } from './obstacles.ts'
import { canTakeOver, listActive, stopsRole } from './roles.ts'
import { tally, type Quorum } from './tally.ts'

export interface StopRequest extends Required<Pick<Loss, 'running'>> {
  /** Empty for the whole host. */
  readonly named: readonly Part[]
}

export interface StopVerdict {
  /** The parts that were judged. */
  readonly parts: readonly Part[]
  readonly obstacles: readonly Obstacle[]
  /** What remains of each nameservice and journal, as sentences. Empty if there is an obstacle. */
  readonly remaining: readonly string[]
  /** The limits of the answer, as sentences. */
  readonly notJudged: readonly string[]
}

const REPLICAS = `This host has a DataNode. The replicas of its blocks were not judged: see ${cmd`hdfs fsck /`}`

export function judgeStop(cluster: ClusterView, request: StopRequest): StopVerdict {
  const { named, running } = request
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
  const obstacles = [...findUnnamed(cluster, loss), ...findObstacles(cluster, loss)]
  const ofReplicas = hasDataNode(cluster, loss) ? [REPLICAS] : []
  if (obstacles.length > 0) return { parts, obstacles, remaining: [], notJudged: ofReplicas }
  const journals = parts.includes('journalnode') ? cluster.otherJournals : []
  const nameNodes = parts.includes('namenode')
    ? cluster.nameservices.flatMap(one => one.nameNodes)
    : []
  const remaining = [
    ...cluster.nameservices.map(one => describeRest(one, loss)),
    ...journals.flatMap(one => (one.writer === 'abandoned' ? [] : describeJournal(one, loss))),
    ...nameNodes.flatMap(describeReturn),
  ]
  const notJudged = [
    ...ofReplicas,
    ...listLimits(cluster, loss),
    ...listAssumptions(cluster, loss),
    ...journals.flatMap(describeUnjudged),
  ]
  return { parts, obstacles, remaining, notJudged }
}

/** Counts the daemons of this kind that the cluster names with an address of this host. */
function countHere(
  { nameservices, otherJournals, singleNameNodes = [] }: ClusterView,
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
function findUnnamed(cluster: ClusterView, loss: Loss): readonly Obstacle[] {
  const { parts, isWholeHost, running = [] } = loss
  const unnamed = (noun: string): Obstacle => ({
    kind: 'unseen',
    text: `The site files name no ${noun} with an address of this host.`,
    remedy:
      "Run this command on the host that is to stop, with the site files of its NameNodes. If they use a translated address, give this host's own with -D.",
  })
  // An unnamed ZooKeeper may belong to another application. `tally` counts it as a lost member.
  const expected = parts.filter(part => !isWholeHost || part !== 'server')
  const missing = expected.filter(part => countHere(cluster, part) === 0)
  if (missing.length > 0) return missing.map(part => unnamed(NOUNS[part]))
  const isKnown = hasDataNode(cluster, loss) || parts.some(part => countHere(cluster, part) > 0)
  if (!isKnown) return [unnamed('part of HDFS')]
  // A host may run daemons of several clusters. Named parts mean the JournalNode of these files.
  const counted = parts.filter(
    part => part === 'namenode' || (part === 'journalnode' && isWholeHost),
  )
  return counted.flatMap((part): readonly Obstacle[] => {
    const count = running.filter(kind => kind === part).length
    if (count <= countHere(cluster, part)) return []
    const text = `This host runs ${count} ${NOUNS[part]}s, and not all belong to a nameservice with a standby in the site files.`
    const remedy =
      'Use site files that name all of them. Or stop the others first, which is an outage for a nameservice without a standby.'
    return [{ kind: 'unseen', text, remedy }]
  })
}

function hasDataNode({ nameservices }: ClusterView, { running = [] }: Loss): boolean {
  const listed = nameservices.flatMap(({ dataNodes = [] }) => dataNodes)
  return running.includes('datanode') || listed.some(({ isHere }) => isHere)
}

function describeRest(nameservice: Nameservice, loss: Loss): string {
  const { name, nameNodes } = nameservice
  const standbys = nameNodes.filter(node => canTakeOver(node) && !(stopsRole(loss) && node.isHere))
  const counts = QUORUMS.flatMap(part => {
    const members = nameservice[part]
    const list = nameservice.lists?.find(one => one.part === part && one.party === 'server')
    return members ? describeCount({ part, members, list }, loss) : []
  })
  const rest = [standbys.map(({ id }) => `the standby ${id}`).join(', ') || 'no standby', ...counts]
  return `${name}: ${listActive(nameservice)[0]?.id} stays active, with ${rest.join(', ')}.`
}

function describeJournal({ id, members }: OtherJournal, loss: Loss): string {
  return `The journal ${id} keeps ${describeCount({ part: 'journalnode', members }, loss)}.`
}

function describeCount(quorum: Quorum, loss: Loss): string {
  const { leftCount, voterCount } = tally(quorum, loss)
  return `${leftCount} of ${voterCount} ${NOUNS[quorum.part]}s`
}

function listLimits(cluster: ClusterView, loss: Loss): readonly string[] {
  const hidden = cluster.nameservices.flatMap(listActive).filter(node => node.isHealthHidden)
  const servers = cluster.nameservices.flatMap(({ server = [] }) => server)
  const limits = [
    loss.isNodeUnknown === true &&
      `Whether the active NameNode's pod shares this node was not judged: see ${cmd`kubectl get pods -o wide`}`,
    loss.parts.includes('server') &&
      servers.some(({ isHere, isLeader }) => isHere && isLeader) &&
      'The other coordination servers will have to elect a leader. Whether they reach each other was not judged.',
    hidden.length > 0 &&
      `The health check of ${hidden.map(({ id }) => id).join(' and ')} was not made, because this caller may not run it.`,
    loss.parts.includes('journalnode') &&
      cluster.mayKeepMore === true &&
      "This caller cannot read /jmx of this host's JournalNode. If it keeps further journals, they were not judged.",
  ]
  return limits.filter(text => text !== false)
}

function describeUnjudged({ id, writer }: OtherJournal): readonly string[] {
  if (writer === 'asked') return []
  return writer === 'abandoned'
    ? [`The journal ${id} counts as abandoned, and was not judged.`]
    : [`No NameNode of the journal ${id} was found, so only its known JournalNodes were asked.`]
}
