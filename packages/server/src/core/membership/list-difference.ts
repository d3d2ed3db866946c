/**
 * Checks whether two servers describe the same ensemble. Notifications carry the sender's
 * membership as text (`server.N=host:port:port:participant`, `group.N=`, `weight.N=`, `version=`).
 *
 * The voters must be the same, because different sets of voters can elect two leaders. The ports
 * must be the same too. Hosts may differ if a server lists itself with a wildcard address, or if
 * two names belong to one machine, which only the operator can judge. The client address after the
 * `;` is ignored.
 */
import type { Address } from '@baton/runtime'
import { parseMembershipText } from './quorum-text.ts'
import type { MembershipText } from './quorum-text.ts'
import { addressesOf } from './quorum-verifier.ts'
import type { QuorumServer, QuorumVerifier } from './quorum-verifier.ts'
import { isWildcard, type PeerAddresses } from './server-line.ts'

const REPORTED_LINES_MAX = 3

/** Describes how the other server's membership differs from ours. Undefined if it does not. */
export function configDifference(ours: string, theirs: string): string | undefined {
  if (ours === theirs) return undefined
  const [here, there] = [parseMembershipText(ours), parseMembershipText(theirs)]
  if (here === undefined || there === undefined)
    return 'sent a list of servers that cannot be parsed'
  if (describe(here) !== describe(there)) {
    return `lists ${describe(there)}; here the list is ${describe(here)}`
  }
  const weights = formatWeights(there)
  if (formatWeights(here) !== weights) return `has other groups or weights: ${weights || 'none'}`
  return lineDifference(here, there)
}

/** True if the ports are equal, and the hosts are equal or one is a wildcard. */
export function isSameAddress(one: Address, other: Address): boolean {
  return one.port === other.port && isSameHost(one.host, other.host)
}

/**
 * Returns the quorum address of the peer `known` according to `reported`, the membership that the peer
 * itself sent. That address differs from the address in `known` if the peer or this server has
 * missed a `reconfig`. If `reported` has a wildcard host, the host from `known` is used.
 */
export function quorumAddressBy(reported: QuorumVerifier, known: QuorumServer): Address {
  const { host, port } = (reported.servers.get(known.sid) ?? known).quorumAddress
  return { host: isWildcard(host) ? known.quorumAddress.host : host, port }
}

function isSameHost(one: string, other: string): boolean {
  return one.toLowerCase() === other.toLowerCase() || isWildcard(one) || isWildcard(other)
}

function lineDifference(here: MembershipText, there: MembershipText): string | undefined {
  const found: string[] = []
  let isOfPorts = false
  for (const server of here.servers) {
    const other = there.servers.find(({ sid }) => sid === server.sid)
    const [own, theirs] = [addressesOf(server), other === undefined ? [] : addressesOf(other)]
    const kind = theirs.length === 0 ? undefined : compareAddresses(own, theirs)
    if (kind === undefined) continue
    if (kind === 'port') isOfPorts = true
    found.push(
      `server.${server.sid}=${formatAddresses(theirs)}, here it is ${formatAddresses(own)}`,
    )
  }
  if (found.length === 0) return undefined
  const more = found.length - REPORTED_LINES_MAX
  const lines =
    found.slice(0, REPORTED_LINES_MAX).join('; ') + (more > 0 ? `; and ${more} more` : '')
  const judgement = isOfPorts
    ? 'one of the two is wrong'
    : 'this is correct only if both hosts are the same machine'
  return `has ${lines}: ${judgement}`
}

/**
 * Compares the addresses that two memberships have for the same server. The memberships agree if
 * they have at least one address in common.
 */
function compareAddresses(
  ours: readonly PeerAddresses[],
  theirs: readonly PeerAddresses[],
): 'host' | 'port' | undefined {
  const pairs = ours.flatMap(own => theirs.map(other => [own, other] as const))
  const samePorts = pairs.filter(([own, other]) => formatPorts(own) === formatPorts(other))
  if (samePorts.length === 0) return 'port'
  const isSame = samePorts.some(([own, other]) =>
    isSameHost(own.quorumAddress.host, other.quorumAddress.host),
  )
  return isSame ? undefined : 'host'
}

function formatPorts({ quorumAddress, electionAddress }: PeerAddresses): string {
  return `${quorumAddress.port}:${electionAddress.port}`
}

function formatAddresses(peerAddresses: readonly PeerAddresses[]): string {
  return peerAddresses
    .map(addresses => `${addresses.quorumAddress.host}:${formatPorts(addresses)}`)
    .join('|')
}

/** Formats groups and weights in a canonical form, so that they can be compared. */
function formatWeights({ groups, weights }: MembershipText): string {
  const lines = [
    ...[...groups].map(([group, sids]) => `group.${group}=${sids.join(':')}`),
    ...[...weights].map(([sid, weight]) => `weight.${sid}=${weight}`),
  ]
  return lines.sort().join(', ')
}

function describe({ servers }: MembershipText): string {
  const [voters, observers] = [false, true].map(isObserver =>
    servers
      .filter(({ observer }) => observer === isObserver)
      .map(({ sid }) => sid)
      .sort((one, other) => one - other),
  )
  const text = `voters ${voters?.join(', ') || 'none'}`
  return observers?.length === 0 ? text : `${text} and observers ${observers?.join(', ')}`
}
