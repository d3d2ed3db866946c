/**
 * Concludes why a daemon is silent. A failed connection alone proves nothing: a stopped daemon, one
 * that listens at another address, and a firewall that rejects all look the same. A conclusion needs
 * a second witness: this host's table of sockets, the NameNode's own controller, or another port.
 */
import {
  causeOf,
  hostOf,
  isActive,
  isRefused,
  ownReportOf,
  portOf,
  valueOf,
} from '../../facts/answers.ts'
import type {
  Answer,
  Evidence,
  HostFacts,
  NameNodeFacts,
  NameserviceFacts,
} from '../../facts/facts.ts'

export interface AnswerAt {
  readonly address: string
  readonly answer: Answer<unknown>
}

type Members = Pick<NameserviceFacts, 'nameNodes' | 'coordinationServers' | 'journalNodes'>

/** Returns the addresses and answers of all NameNodes, controllers, servers and JournalNodes. */
export function listMembers(facts: Members): readonly AnswerAt[] {
  const { nameNodes, coordinationServers, journalNodes = [] } = facts
  return [
    ...nameNodes.flatMap(({ address, status, controller }) => [
      { address, answer: status },
      ...(controller ? [controller] : []),
    ]),
    ...coordinationServers,
    ...journalNodes,
  ]
}

/** Adds its `evidence` to every silent answer. */
export function withEvidence(facts: NameserviceFacts): NameserviceFacts {
  const weigh = <T>(address: string, answer: Answer<T>, known?: Evidence['conclusion']) =>
    answer.kind === 'silent'
      ? { ...answer, evidence: collectEvidence(facts, { address, answer }, known) }
      : answer
  const annotate = <T extends AnswerAt>(member: T): T => ({
    ...member,
    answer: weigh(member.address, member.answer),
  })
  return {
    ...facts,
    nameNodes: facts.nameNodes.map(node => ({
      ...node,
      status: weigh(node.address, node.status, askWitnesses(node)),
      controller: node.controller && annotate(node.controller),
    })),
    coordinationServers: facts.coordinationServers.map(annotate),
    journalNodes: facts.journalNodes?.map(annotate),
  }
}

/** A NameNode reports its software at its web port. */
function askWitnesses(node: NameNodeFacts): Evidence['conclusion'] {
  const { status, software } = node
  if (!isRefused(status)) return undefined
  if (software?.implementation) return 'runs'
  return ownReportOf(node)?.health.state === 'notResponding' ? 'down' : undefined
}

function collectEvidence(
  facts: NameserviceFacts,
  { address, answer }: AnswerAt,
  known: Evidence['conclusion'],
): Evidence {
  const host = findHost(facts, address)
  const names = host?.names ?? [hostOf(address)]
  const isHostUp = listMembers(facts).some(
    other =>
      names.includes(hostOf(other.address)) &&
      (other.answer.kind !== 'silent' || isRefused(other.answer)),
  )
  const seen = { address, isHostUp, isLocal: host?.isLocal === true }
  // "No route to host" from a host that answers at other ports is how firewalld rejects.
  if (causeOf(answer) === 'unreachable' && isHostUp) return { ...seen, conclusion: 'firewall' }
  const ips = isRefused(answer) ? listListeningIps(facts, address) : undefined
  if (ips === undefined) return { ...seen, conclusion: known }
  if (ips.length === 0) return { ...seen, conclusion: known ?? 'down' }
  const isElsewhere = ips.every(ip => ip !== ANY_IP && host?.ips?.includes(ip) === false)
  return { ...seen, conclusion: 'runs', ...(isElsewhere && { listensOn: ips }) }
}

/** Stands for `0.0.0.0` and `::` in the list of listeners. */
export const ANY_IP = '*'

export function findHost({ hosts = [] }: NameserviceFacts, address: string): HostFacts | undefined {
  return hosts.find(({ names }) => names.includes(hostOf(address)))
}

/** Returns the IP addresses that listen on the port. Undefined unless `address` is of this host. */
export function listListeningIps(
  facts: NameserviceFacts,
  address: string,
): readonly string[] | undefined {
  const host = findHost(facts, address)
  if (host?.isLocal !== true) return undefined
  // A trial cluster on one machine may use the same port on several addresses.
  const ofOthers = (facts.hosts ?? []).flatMap(one => (one === host ? [] : (one.ips ?? [])))
  return facts.listeners
    ?.filter(({ ip, port }) => port === portOf(address) && !ofOthers.includes(ip))
    .map(({ ip }) => ip)
}

/**
 * Returns this host's standby if its own web port answers, but that of the active NameNode `id` does
 * not. The standby uploads its checkpoints over the same path.
 */
export function findBlockedUploader(
  facts: NameserviceFacts,
  id: string,
): NameNodeFacts | undefined {
  const active = facts.nameNodes.find(one => one.id === id && isActive(one))
  if (active === undefined || causeOf(active.lastTxid) !== 'noWeb') return undefined
  return facts.nameNodes.find(
    ({ address, status, lastTxid }) =>
      valueOf(status)?.state === 'standby' &&
      lastTxid.kind === 'answered' &&
      findHost(facts, address)?.isLocal,
  )
}

/** Returns the answers of all NameNodes, controllers, ZooKeeper servers and JournalNodes. */
export function listAnswers(facts: NameserviceFacts): readonly Answer<unknown>[] {
  return listMembers(facts).map(({ answer }) => answer)
}
