/** Finds the voters of each server's `/zookeeper/config` among the servers that were asked. */
import { formatAddress, isLoopback, type Address } from '@baton/runtime'
import { isWildcard, readQuorumRule, type QuorumServer } from '@baton/server/membership'
import { modeOf, portOf, valueOf, whyNot } from '../../facts/answers.ts'
import type { CoordinationServerFacts } from '../../facts/facts.ts'
import type { MemberList, Places } from '../../facts/member-list.ts'
import { configOf, correctLeaderList } from './leader-list.ts'
import { isLeader } from '../../standing/server.ts'

type Servers = readonly CoordinationServerFacts[]

/** A session id has only the lowest byte of its server's id. */
export const SIDS_IN_SESSIONS = 256
const UNPARSABLE = { why: 'Baton cannot parse it', isLasting: true, isUnparsable: true }

export function votersIn(config = ''): readonly QuorumServer[] {
  return [...(readQuorumRule(config)?.servers.values() ?? [])].filter(({ observer }) => !observer)
}

/** Servers whose lines have no client port normally share theirs. */
export function guessClientAddress(
  { clientAddress, quorumAddress }: QuorumServer,
  port: number,
): Address {
  const { host } = clientAddress && !isWildcard(clientAddress.host) ? clientAddress : quorumAddress
  return { host, port: clientAddress?.port ?? port }
}

/** Returns the server's address in its own line, if that says on which host it runs. */
export function peerAddressOf(server: CoordinationServerFacts): string | undefined {
  const address = votersIn(configOf(server)).find(voter => hasId(server, voter))?.quorumAddress
  return address && namesHost(address) ? formatAddress(address) : undefined
}

function namesHost({ host }: Address): boolean {
  return !isWildcard(host) && !isLoopback(host)
}

function hasId({ own }: CoordinationServerFacts, { sid }: QuorumServer): boolean {
  return (own && valueOf(own)?.sid) === sid % SIDS_IN_SESSIONS
}

/** True if both addresses lead to one server. After a move, the own lines would differ. */
export function isSameServer(
  one: CoordinationServerFacts,
  other: CoordinationServerFacts,
): boolean {
  const address = peerAddressOf(one)
  return (
    address !== undefined && address === peerAddressOf(other) && configOf(one) === configOf(other)
  )
}

/** Returns the addresses that the other servers have for this one. */
function listInPeers(server: CoordinationServerFacts, servers: Servers): readonly string[] {
  return servers
    .filter(peer => !isSameServer(peer, server))
    .flatMap(peer => votersIn(configOf(peer)).filter(voter => hasId(server, voter)))
    .map(({ quorumAddress }) => formatAddress(quorumAddress))
}

/** Behind NAT or in containers, every server's own line has an address that no peer uses. */
function isTranslated(servers: Servers, { isSameHost }: Places): boolean {
  const told = servers.filter(server => configOf(server))
  return (
    told.length > 1 &&
    told.every(server => {
      const own = peerAddressOf(server)
      return own !== undefined && !listInPeers(server, told).some(one => isSameHost(one, own))
    })
  )
}

/** The id decides, because zoo.cfg may use the names of another network than clients do. */
export function findVoter(
  voter: QuorumServer,
  servers: Servers,
  places: Places,
  candidates = servers,
): CoordinationServerFacts | undefined {
  const { isSameHost } = places
  const inLine = formatAddress(voter.quorumAddress)
  const isAt = ({ address: asked, aliases = [] }: CoordinationServerFacts): boolean =>
    [asked, ...aliases].some(address => {
      const guess = guessClientAddress(voter, portOf(address))
      return guess.port === portOf(address) && isSameHost(formatAddress(guess), address)
    })
  // A server may have moved to another host and kept its id.
  const isUnmoved = (server: CoordinationServerFacts): boolean =>
    !namesHost(voter.quorumAddress) ||
    isSameHost(peerAddressOf(server) ?? inLine, inLine) ||
    (isTranslated(servers, places) &&
      listInPeers(server, servers).every(one => isSameHost(one, inLine)))
  const withId = candidates.filter(server => hasId(server, voter))
  const withoutId = candidates.filter(server => configOf(server) === undefined)
  return withId.find(isAt) ?? withId.find(isUnmoved) ?? withoutId.find(isAt)
}

function isOnHostOf(
  line: QuorumServer,
  { address }: CoordinationServerFacts,
  places: Places,
): boolean {
  return places.isSameHost(formatAddress(guessClientAddress(line, portOf(address))), address)
}

/** True if the running servers show that the lines of `config` name the hosts as clients do. */
export function hasClientsNames(config: string, servers: Servers, places: Places): boolean {
  const running = servers.filter(({ answer }) => answer.kind !== 'silent')
  const matches = votersIn(config).flatMap(voter => {
    const server = findVoter(voter, running, places)
    return server && !isWildcard(voter.quorumAddress.host) ? isOnHostOf(voter, server, places) : []
  })
  return matches.length > 0 && matches.every(Boolean)
}

/**
 * Says what a server is to the ensemble that runs with `list`. An `alias` is a second address of a
 * voter, such as that of a load balancer. An observer needs no line in the leader's list.
 */
export function placeServer(
  server: CoordinationServerFacts,
  list: MemberList,
  places: Places,
): 'member' | 'alias' | 'outsider' {
  if (list.addresses.includes(server.address)) return 'member'
  const lines = [...(readQuorumRule(list.rule?.config ?? '')?.servers.values() ?? [])]
  if (lines.some(line => !line.observer && hasId(server, line))) return 'alias'
  const mayObserve = lines.some(
    line =>
      line.observer &&
      (hasId(server, line) || (!configOf(server) && isOnHostOf(line, server, places))),
  )
  return mayObserve || modeOf(server) === 'observer' ? 'member' : 'outsider'
}

/** Returns the lists of the voting servers, the leader's first. `assumed` replaces an unread one. */
export function listServerLists(
  servers: Servers,
  assumed: string,
  places: Places,
): readonly MemberList[] {
  const voting = servers.filter(server => modeOf(server) !== 'observer')
  const leads = (server: CoordinationServerFacts): number => Number(isLeader(server))
  const lists = voting
    .toSorted((one, other) => leads(other) - leads(one))
    .flatMap((server): readonly MemberList[] => {
      const { address: name, own } = server
      if (own === undefined) return []
      const list = { part: 'server', party: 'server', name } as const
      const told = seatVoters(configOf(server) ?? '', servers, places)
      if (told !== undefined) return [{ ...list, ...told }]
      const addresses = voting.map(({ address }) => address)
      const config = configOf(server) || assumed
      if (config !== '' && votersIn(config).length === 0)
        return [{ ...list, addresses, unknown: UNPARSABLE }]
      // ZooKeeper 3.4 has no `/zookeeper/config`.
      const unknown = { why: whyNot(own) || 'it has none', isLasting: own.kind !== 'silent' }
      return [{ ...list, addresses, ...seatVoters(assumed, servers, places), unknown }]
    })
  return correctLeaderList(lists, servers)
}

function seatVoters(
  config: string,
  servers: Servers,
  places: Places,
): Pick<MemberList, 'addresses' | 'rule'> | undefined {
  const voters = votersIn(config)
  if (voters.length === 0) return undefined
  const free = new Set(servers)
  const found = voters.map(voter => {
    const server =
      findVoter(voter, servers, places, [...free]) ??
      // The line has no port for TLS.
      [...free].find(one => !configOf(one) && isOnHostOf(voter, one, places))
    if (server !== undefined) free.delete(server)
    return server
  })
  // A server that has not told its id may be any of the rest. With groups, it matters which.
  const areAlike = !/^group\./m.test(config) || found.filter(one => !one).length === 1
  const rest = [...free].filter(one => areAlike && !configOf(one) && modeOf(one) !== 'observer')
  const addresses = voters.map(
    ({ sid, quorumAddress }, at) =>
      (found[at] ?? rest.shift())?.address ?? `server.${sid} on ${quorumAddress.host}`,
  )
  return { addresses, rule: { config, sids: voters.map(({ sid }) => sid) } }
}
