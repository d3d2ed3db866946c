/**
 * Which sets of servers are a quorum. Any two quorums meet in a voter: that is all Zab needs of
 * them (Zab paper, section 3), and both kinds below have it.
 *
 * - Majority (`QuorumMaj`): more than half of the voters.
 * - Hierarchical (`QuorumHierarchical`, `group.N` and `weight.N`): more than half of the groups,
 *   each by more than half of the weight of its members. A group of weight 0 does not count.
 *
 * Observers are servers, not voters: nothing they say adds to a quorum. A sid that is no voter is
 * passed over here, where Java's majority counts whatever it is given.
 *
 * `text` is what Java 3.9.5 prints for the same configuration, byte for byte; it goes to peers in
 * notifications and NEWLEADER, and to clients as the data of /zookeeper/config. Java prints
 * in the order of a HashMap, which is that of the ids while they are below 16.
 */
import { assert, type Address } from '@baton/runtime'
import { ipv6Groups } from '../ip-literal.ts'
import type { PeerAddresses } from './server-line.ts'

/** Any that is a number here; Java's are longs. */
export const SID_MAX = Number.MAX_SAFE_INTEGER

/** One `server.N` line. `clientAddress` is the one of that line, not of `clientPort`. */
export interface QuorumServer extends PeerAddresses {
  readonly sid: number
  /** Further ways to it. */
  readonly otherAddresses?: readonly PeerAddresses[]
  readonly clientAddress: Address | undefined
  readonly observer: boolean
}

/** Every way to it. */
export function addressesOf(server: QuorumServer): readonly PeerAddresses[] {
  return [server, ...(server.otherAddresses ?? [])]
}

export interface QuorumVerifier {
  readonly servers: ReadonlyMap<number, QuorumServer>
  readonly voters: ReadonlySet<number>
  /** 0: cannot lead (ZooKeeper's FastLeaderElection). Of a server that is no voter always 0. */
  weightOf(sid: number): number
  containsQuorum(sids: ReadonlySet<number>): boolean
  /** zxid of the reconfiguration that made it; 0 for a configuration read from zoo.cfg. */
  readonly version: number
  readonly text: string
}

/** `group.N` and `weight.N` lines. A voter without a weight weighs 1. */
export interface QuorumGroups {
  /** Group id to the sids of its members; every voter is in exactly one. */
  readonly groups: ReadonlyMap<number, readonly number[]>
  readonly weights: ReadonlyMap<number, number>
}

/** Whether the same sets are a quorum of both, wherever their servers are. */
export function sameQuorums(one: QuorumVerifier, other: QuorumVerifier): boolean {
  return one === other || quorumKey(one) === quorumKey(other)
}

export function withVersion(list: QuorumVerifier, version: number): QuorumVerifier {
  if (list.version === version) return list
  const text = list.text.replace(/version=[0-9a-f]+$/, `version=${version.toString(16)}`)
  return { ...list, version, text }
}

function quorumKey({ voters, text }: QuorumVerifier): string {
  const weights = text.split('\n').filter(line => /^(group|weight)\./.test(line))
  return [[...voters].sort((a, b) => a - b).join(), ...weights].join('\n')
}

/**
 * Several lists as one, of which `own` speaks for all: a quorum is one of each (joint consensus;
 * Ongaro, "Consensus: bridging theory and practice", section 4.3). Where a server is, the first
 * list says that has it, `own` before the others.
 */
export function jointly(own: QuorumVerifier, others: readonly QuorumVerifier[]): QuorumVerifier {
  if (others.length === 0) return own
  const lists = [own, ...others]
  const servers = new Map(lists.toReversed().flatMap(list => [...list.servers]))
  return {
    servers,
    voters: new Set(lists.flatMap(list => [...list.voters])),
    weightOf: sid => Math.max(...lists.map(list => list.weightOf(sid))),
    containsQuorum: sids => lists.every(list => list.containsQuorum(sids)),
    version: own.version,
    text: own.text,
  }
}

/** More than half of the voters (Java's `QuorumMaj`). */
export function majority(servers: Iterable<QuorumServer>, version: number): QuorumVerifier {
  const members = byId(servers)
  const voters = votersOf(members)
  return {
    servers: members,
    voters,
    version,
    text: `${serverLines(members)}version=${version.toString(16)}`,
    weightOf: sid => (voters.has(sid) ? 1 : 0),
    containsQuorum(sids) {
      let count = 0
      for (const sid of sids) if (voters.has(sid)) count++
      return count * 2 > voters.size
    },
  }
}

/** More than half of the groups, each by weight (Java's `QuorumHierarchical`). */
export function hierarchical(
  servers: Iterable<QuorumServer>,
  { groups, weights }: QuorumGroups,
  version: number,
): QuorumVerifier {
  const members = byId(servers)
  const voters = votersOf(members)
  const groupOf = groupsBySid(groups, voters)
  const weightOf = (sid: number): number => (voters.has(sid) ? (weights.get(sid) ?? 1) : 0)
  const groupWeights = new Map<number, number>()
  for (const [sid, group] of groupOf) add(groupWeights, group, weightOf(sid))
  const countingGroups = [...groupWeights.values()].filter(weight => weight > 0).length
  return {
    servers: members,
    voters,
    version,
    text: [
      serverLines(members),
      groupLines(groupOf),
      weightLines(voters, weights),
      `version=${version.toString(16)}`,
    ].join(''),
    weightOf,
    containsQuorum(sids) {
      const gathered = new Map<number, number>()
      for (const sid of sids) {
        const group = groupOf.get(sid)
        if (group !== undefined) add(gathered, group, weightOf(sid))
      }
      let won = 0
      for (const [group, weight] of gathered) if (weight * 2 > (groupWeights.get(group) ?? 0)) won++
      return won * 2 > countingGroups
    },
  }
}

function byId(servers: Iterable<QuorumServer>): ReadonlyMap<number, QuorumServer> {
  const members = new Map<number, QuorumServer>()
  for (const server of servers) {
    assert(!members.has(server.sid), `server.${server.sid} stands once in a configuration`)
    members.set(server.sid, server)
  }
  return members
}

function votersOf(members: ReadonlyMap<number, QuorumServer>): ReadonlySet<number> {
  const voters = [...members.values()].filter(server => !server.observer).map(one => one.sid)
  return new Set(inHashMapOrder(voters))
}

function groupsBySid(
  groups: QuorumGroups['groups'],
  voters: ReadonlySet<number>,
): ReadonlyMap<number, number> {
  const groupOf = new Map<number, number>()
  for (const [group, sids] of groups) {
    for (const sid of sids) {
      assert(voters.has(sid), `server ${sid} of group ${group} is a voter`)
      assert(!groupOf.has(sid), `server ${sid} is in one group`)
      groupOf.set(sid, group)
    }
  }
  for (const sid of voters) assert(groupOf.has(sid), `voter ${sid} is in a group`)
  return groupOf
}

function add(sums: Map<number, number>, key: number, amount: number): void {
  sums.set(key, (sums.get(key) ?? 0) + amount)
}

function serverLines(members: ReadonlyMap<number, QuorumServer>): string {
  return inHashMapOrder([...members.keys()])
    .map(sid => `server.${sid}=${serverText(members.get(sid))}\n`)
    .join('')
}

/** The value of a `server.N` line, as Java's `QuorumServer.toString()` prints it. */
export function serverText(server: QuorumServer | undefined): string {
  assert(server !== undefined, 'a server that is printed exists')
  const { clientAddress, observer } = server
  const places = addressesOf(server).map(({ quorumAddress, electionAddress }) => {
    return `${hostText(quorumAddress.host)}:${quorumAddress.port}:${electionAddress.port}`
  })
  const text = `${places.join('|')}:${observer ? 'observer' : 'participant'}`
  if (clientAddress === undefined) return text
  return `${text};${hostText(clientAddress.host)}:${clientAddress.port}`
}

function groupLines(groupOf: ReadonlyMap<number, number>): string {
  const members = new Map<number, number[]>()
  for (const sid of inHashMapOrder([...groupOf.keys()])) {
    const group = groupOf.get(sid)
    assert(group !== undefined, 'a sid that was taken from the map is in it')
    members.set(group, [...(members.get(group) ?? []), sid])
  }
  return inHashMapOrder([...members.keys()])
    .map(group => `group.${group}=${members.get(group)?.join(':')}\n`)
    .join('')
}

function weightLines(voters: ReadonlySet<number>, weights: ReadonlyMap<number, number>): string {
  return inHashMapOrder([...new Set([...voters, ...weights.keys()])])
    .map(sid => `weight.${sid}=${weights.get(sid) ?? 1}\n`)
    .join('')
}

/**
 * Java's HashMap of Long: buckets of the low bits, 16 of them, doubled above three quarters. Ids
 * of one bucket come in the order of a hash of all keys of the file there, rising here: peers
 * compare what the text says, not its bytes.
 */
function inHashMapOrder(ids: readonly number[]): readonly number[] {
  let buckets = 16
  while (ids.length > buckets * 0.75) buckets *= 2
  return [...ids].sort((a, b) => (a % buckets) - (b % buckets) || a - b)
}

/** An IPv6 literal in brackets and, as Java prints it, with all of its eight groups. */
function hostText(host: string): string {
  if (!host.includes(':')) return host
  const [literal = '', scope] = host.split('%')
  const groups = ipv6Groups(literal)
  if (groups === undefined) return `[${host}]`
  const [a = 0, b = 0] = groups.slice(6)
  const mapped = groups.slice(0, 5).every(group => group === 0) && groups[5] === 0xffff
  if (mapped) return [a >> 8, a & 0xff, b >> 8, b & 0xff].join('.')
  const text = groups.map(group => group.toString(16)).join(':')
  return `[${text}${scope === undefined ? '' : `%${scope}`}]`
}
