/** Finds the members of an ensemble, starting from the servers that a client's list names. */
import { formatAddress, type Address, type Runtime } from '@baton/runtime'
import { isWildcard, readQuorumRule, type QuorumServer } from '@baton/server/membership'
import { isUnresolved, portOf } from '../../core/facts/answers.ts'
import type { CoordinationServerFacts } from '../../core/facts/facts.ts'
import type { MemberList, Places } from '../../core/facts/member-list.ts'
import { findLeadersList } from '../../core/spare/lists.ts'
import { findLeaderWithoutClients } from '../../core/standing/server.ts'
import {
  findVoter,
  guessClientAddress,
  hasClientsNames,
  isSameServer,
  listServerLists,
  placeServer,
} from '../../core/status/evidence/server-lists.ts'
import { configOf, ruleOf } from '../../core/status/evidence/leader-list.ts'
import { locate } from '../hosts/shared-hosts.ts'

type Servers = readonly CoordinationServerFacts[]
type Ask = (address: Address) => Promise<CoordinationServerFacts>

interface Members {
  readonly lists: readonly MemberList[]
  /** The servers of the leader's list, and the observers. All servers if no list is known. */
  readonly members: Servers
  /** The servers that only other lists name. */
  readonly outsiders: Servers
}

const NO_CLIENTS = { kind: 'withheld', why: 'it serves no clients' } as const

/** `config` is the list that stands for the whole ensemble. */
export async function findMembers(
  runtime: Runtime,
  asked: Servers,
  config: string,
  ask: Ask,
): Promise<Members> {
  const found = await addListed(runtime, asked, config, ask)
  const places = await locateServers(runtime, found, config)
  const seats = findLeadersList(listServerLists(found, config, places))?.addresses ?? []
  const leader = findLeaderWithoutClients(
    seats.map(seat => found.find(one => one.address === seat)),
    found.filter(one => !seats.includes(one.address)),
  )
  const servers = found.map(one =>
    one === leader ? { own: NO_CLIENTS, ...one, leadsWithoutClients: true } : one,
  )
  const lists = listServerLists(servers, config, places)
  const list = findLeadersList(lists)
  const being = (place: ReturnType<typeof placeServer>): Servers =>
    servers.filter(server => (list?.rule ? placeServer(server, list, places) : 'member') === place)
  return { lists, members: being('member'), outsiders: being('outsider') }
}

/** Asks the servers that only the servers' lists name. An observer needs a client port in its line. */
async function addListed(
  runtime: Runtime,
  asked: Servers,
  config: string,
  ask: Ask,
): Promise<Servers> {
  const places = await locateServers(runtime, asked, config)
  const isInAll = (sid: number) => asked.every(one => ruleOf(one)?.servers.has(sid) !== false)
  const lines = listLines(asked, config).filter(
    line => !line.observer || (line.clientAddress && isInAll(line.sid)),
  )
  const isAsked = (address: string): boolean => asked.some(one => one.address === address)
  // One name may stand for all servers, in the DNS or at a load balancer.
  const named = asked.length === 1 && lines.length > 1 ? [] : asked
  const guesses = lines
    .filter(line => findVoter(line, named, places) === undefined)
    .map(line => guessClientAddress(line, portOf(asked[0]?.address ?? '')))
    .filter(guess => !isWildcard(guess.host) && !isAsked(formatAddress(guess)))
  const distinct = new Map(guesses.map(guess => [formatAddress(guess), guess]))
  const answers = (await Promise.all([...distinct.values()].map(ask))).filter(
    ({ address }) => !isAsked(address),
  )
  const told = answers.filter(one => configOf(one))
  // Silence at a guessed address proves nothing if the lines name the hosts of another network.
  const isTrusted = hasClientsNames(config, [...told, ...asked], places)
  const further = answers.filter(server =>
    told.includes(server)
      ? !named.some(one => isSameServer(one, server))
      : isTrusted && !isUnresolved(server.answer),
  )
  const withAliases = named.map(server => ({
    ...server,
    aliases: told.filter(one => isSameServer(one, server)).map(({ address }) => address),
  }))
  return named.length === 0 ? [...further, ...asked] : [...withAliases, ...further]
}

function listLines(servers: Servers, config: string): readonly QuorumServer[] {
  const configs = new Set([config, ...servers.flatMap(server => configOf(server) ?? [])])
  return [...configs].flatMap(one => [...(readQuorumRule(one)?.servers.values() ?? [])])
}

function locateServers(runtime: Runtime, servers: Servers, config: string): Promise<Places> {
  const inLines = listLines(servers, config).flatMap(line => [
    line.quorumAddress,
    guessClientAddress(line, 0),
  ])
  const addresses = [...servers.map(({ address }) => address), ...inLines.map(formatAddress)]
  return locate({ runtime, localAddresses: [] }, addresses)
}
