/** Presents the facts of the status to `core/spare`, which judges them as it judges a stop. */
import type { UnreachedMember } from '@baton/zkfc'
import { PARTS, type ClusterStanding, type MemberStanding } from '../../standing/standing.ts'
import type { Loss } from '../../spare/loss.ts'
import { findObstacles, listAssumptions, type Obstacle } from '../../spare-text/verdicts.ts'
import { mayServe, standingOfServers } from '../../standing/server.ts'
import { standingOfNameNode } from '../../standing/name-node.ts'
import { holds, tally } from '../../spare/tally.ts'
import { allJournalNodes, allServers, isActive, isStandby } from '../../facts/answers.ts'
import type { CoordinationServerFacts, NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { refusesNewWriter } from '../../standing/journal-node.ts'
import { podOf } from '../../facts/pod-names.ts'
import { isNewWriterRefused } from '../../spare/journal-majority.ts'

type IsHere = (daemon: Pick<NameNodeFacts, 'sharesHostWith'>) => boolean

export interface Hindrance {
  readonly text: string
  readonly isCertain: boolean
}

/** Finds the standbys that could not take over, or might not, if only the active NameNode failed. */
export function findHindered(facts: NameserviceFacts): ReadonlyMap<string, Hindrance> {
  // The loss of the configured JournalNodes has a finding of its own.
  const standbys = isNewWriterRefused(facts) ? [] : facts.nameNodes.filter(isStandby)
  const cluster = toCluster(facts, () => false)
  const found = standbys.flatMap(({ id }) =>
    findObstacles(cluster, { purpose: 'takeover', parts: [], successor: id }).map(
      ({ left, doubt }) =>
        [
          id,
          { text: doubt ?? `only ${left} are available`, isCertain: doubt === undefined },
        ] as const,
    ),
  )
  return new Map(found)
}

/** Judges a takeover by `standby` without the host of `active`, and without the members in `blocked`. */
export function judgeHostLoss(
  facts: NameserviceFacts,
  active: NameNodeFacts,
  standby: NameNodeFacts,
  blocked: readonly UnreachedMember[] = [],
): { readonly obstacles: readonly Obstacle[]; readonly assumptions: readonly string[] } {
  const { nameNodes, coordinationServers, journalNodes = [], isOneMachine } = facts
  const isBeside: IsHere = ({ sharesHostWith = [] }) => sharesHostWith.includes(active.id)
  // In a playground, one address stands for several hosts.
  const standIns: readonly object[] = [nameNodes, coordinationServers, journalNodes]
    .filter(daemons => isOneMachine && daemons.every(isBeside))
    .flat()
  const seen = toCluster(facts, daemon => isBeside(daemon) && !standIns.includes(daemon))
  const cluster = withoutMembers(seen, blocked, `is not reached by the controller of ${standby.id}`)
  const isNodeUnknown = podOf(facts, active.host) !== undefined
  const loss: Loss = { purpose: 'hostLoss', parts: PARTS, successor: standby.id, isNodeUnknown }
  return { obstacles: findObstacles(cluster, loss), assumptions: listAssumptions(cluster, loss) }
}

/**
 * The loss of a server is not certain: a controller needs only one, and the servers use other ports
 * among themselves. But what blocks one port of a host often blocks all.
 */
function withoutMembers(
  cluster: ClusterStanding,
  blocked: readonly UnreachedMember[],
  fault: string,
): ClusterStanding {
  const mark = (member: MemberStanding, isUnsure: boolean): MemberStanding =>
    blocked.some(({ address }) => address === member.address)
      ? { ...member, fault, isUnsure }
      : member
  const nameservices = cluster.nameservices.map(({ journalnode = [], server = [], ...rest }) => ({
    ...rest,
    journalnode: journalnode.map(member => mark(member, false)),
    server: server.map(member => mark(member, true)),
  }))
  return { ...cluster, nameservices }
}

/** True if the servers for which `isOut` is true leave no quorum, by the rule of the leader. */
export function lacksServerQuorum(
  facts: NameserviceFacts,
  isOut: (server: CoordinationServerFacts) => boolean,
): boolean {
  const members = toServers(facts, () => false, isOut)
  const list = facts.lists?.find(({ party }) => party === 'server')
  // Without the rule, only a server that serves shows that there is a quorum.
  if (list?.unknown?.isUnparsable) return members.every(({ fault }) => fault !== undefined)
  const counted = tally({ part: 'server', members, list }, { purpose: 'takeover', parts: [] })
  const unsure = counted.out.filter(({ isUnsure }) => isUnsure)
  return counted.out.length > 0 && !holds(counted, unsure)
}

/** A denial is a fact about the caller, so a member that denies it counts. A new writer needs no proof of an edit. */
function toCluster(facts: NameserviceFacts, isHere: IsHere): ClusterStanding {
  const { nameservice: name, lists = [] } = facts
  const nameNodes = facts.nameNodes.map(node => standingOfNameNode(node, { isHere: isHere(node) }))
  const active = facts.nameNodes.find(isActive)
  const written = lists.find(
    list => list.party === 'namenode' && list.name === active?.id && !list.unknown,
  )
  const journalnode = allJournalNodes(facts).map(node => ({
    address: node.address,
    isHere: isHere(node),
    isBaton: undefined,
    isVoter: written?.addresses.includes(node.address) ?? true,
    ...(refusesNewWriter(node) && { fault: 'would not accept a new writer' }),
  }))
  const server = toServers(facts, isHere, one => !mayServe(one))
  return { nameservices: [{ name, nameNodes, journalnode, server, lists }], otherJournals: [] }
}

function toServers(
  facts: NameserviceFacts,
  isHere: IsHere,
  isOut: (server: CoordinationServerFacts) => boolean,
): readonly MemberStanding[] {
  const servers = allServers(facts)
  const out = servers.filter(isOut).map(({ address }) => address)
  return standingOfServers(servers, isHere).map(({ fault = 'does not serve', ...member }) =>
    out.includes(member.address) ? { ...member, fault } : member,
  )
}
