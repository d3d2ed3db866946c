/** Reads the membership of an ensemble from `/zookeeper/config`, and the state of each server. */
import { askWord, DEFAULT_PORT, readSrvr, ZooKeeperError } from '@baton/client'
import type { ZooKeeper } from '@baton/client'
import { formatAddress, maxOf, UNKNOWN_SOFTWARE } from '@baton/runtime'
import type { Address, Runtime, Software } from '@baton/runtime'
import { isWildcard, readQuorumRule } from '@baton/server/membership'
import type { QuorumVerifier, QuorumServer } from '@baton/server'
import { CommandFailure } from '@baton/runtime/command-errors'
import { askRunningList } from '../status/ask-coordination-server.ts'
import { haveDifferentTrees } from '../status/compare-trees.ts'
import { orError } from '../status/or-error.ts'
import { MemberSessions, type OwnAnswer, type ServerAccess } from './member-sessions.ts'
import { followSameLeader, readZxidAfterSync, type ReadZxid } from './same-leader.ts'

export type { ServerAccess }

export interface Member {
  readonly sid: number
  readonly votes: boolean
  /** The client address, or undefined if it is unknown. */
  readonly clients: Address | undefined
  /**
   * The server's role: `leader`, `follower` or `observer`. Undefined if the server is not serving
   * or does not answer.
   */
  readonly mode: string | undefined
  /** The zxid of the server's last write. */
  readonly zxid: number | undefined
  /** Why the server does not count for a majority, or undefined if it counts. */
  readonly problem: string | undefined
  readonly isSilent?: true
  /** Present if the server cannot be asked, so that it may well be working. */
  readonly isUnknown?: true
  /** Present if its tree is not the leader's. It still votes, but its clients read other data. */
  readonly hasOtherTree?: true
  readonly software: Software
}

export interface Ensemble {
  readonly list: QuorumVerifier
  readonly members: readonly Member[]
}

/** `config` is the data of `/zookeeper/config` in the session `zk`. */
export function askEnsemble(
  access: ServerAccess,
  zk: ZooKeeper,
  config: string,
): Promise<Ensemble> {
  return withSessions(access, async sessions => {
    const found = await queryMembers(access, sessions, config)
    // Our ensemble has most of the members, so it gets more of the sessions than a foreign one.
    // Zxids that are equal before and after those sessions are therefore no coincidence.
    const wereInStep =
      sessions.isEmpty &&
      found.members.every(({ zxid, problem }) => problem !== undefined || zxid === zk.lastZxidSeen)
    // The sessions begin together, so that the ensemble can commit them with one write to its disks.
    const [leaders] = await Promise.all([
      readLeadersList(access, sessions, found, zk.server),
      askInSessions(sessions, found.members),
    ])
    const { list, members } =
      leaders === undefined || leaders === found.list.text
        ? found
        : await queryMembers(access, sessions, leaders)
    const needsWrite = !wereInStep || members !== found.members
    const checked = await checkIdentities(access, sessions, zk, { members, needsWrite })
    return { list, members: await compareTrees(access, sessions, checked) }
  })
}

/** Marks the members whose tree is not the leader's, if they cannot tell that themselves. */
async function compareTrees(
  { runtime }: ServerAccess,
  sessions: MemberSessions,
  members: readonly Member[],
): Promise<readonly Member[]> {
  const reached = (await askInSessions(sessions, members)).flatMap(({ member, own }) =>
    own instanceof ZooKeeperError || member.clients === undefined
      ? []
      : { member, address: member.clients, session: own.session },
  )
  const leader = reached.find(({ member }) => member.mode === 'leader')
  const compare = async (member: Member): Promise<Member> => {
    const own = reached.find(one => one.member === member)
    if (leader === undefined || own === undefined || own === leader) return member
    if (![member, leader.member].some(({ software }) => software.implementation === 'java'))
      return member
    const differs = await haveDifferentTrees(runtime, [leader, own])
    return differs ? { ...member, hasOtherTree: true } : member
  }
  return Promise.all(members.map(compare))
}

/** Queries a server that is about to join the ensemble of the session `zk`. */
export async function askJoiningServer(
  access: ServerAccess,
  zk: ZooKeeper,
  server: QuorumServer,
): Promise<Member> {
  const member = await askMember(access, server, undefined)
  const [checked = member] = await withSessions(access, sessions =>
    checkIdentities(access, sessions, zk, { members: [member], needsWrite: true }),
  )
  return checked
}

async function withSessions<T>(
  access: ServerAccess,
  task: (sessions: MemberSessions) => Promise<T>,
): Promise<T> {
  const sessions = new MemberSessions(access)
  try {
    return await task(sessions)
  } finally {
    access.awaitLater(sessions.close())
  }
}

interface Visit {
  readonly member: Member
  readonly own: OwnAnswer | ZooKeeperError
}

/** Opens a session at each member that seems to work. */
function askInSessions(
  sessions: MemberSessions,
  members: readonly Member[],
): Promise<readonly Visit[]> {
  return Promise.all(
    members.flatMap(member =>
      member.clients === undefined || member.problem !== undefined
        ? []
        : [orError(sessions.ask(member.clients)).then(own => ({ member, own }))],
    ),
  )
}

/** Withdraws the answer at a member's address if another server has given it. */
async function checkIdentities(
  { runtime, named }: ServerAccess,
  sessions: MemberSessions,
  zk: ZooKeeper,
  { members, needsWrite }: { readonly members: readonly Member[]; readonly needsWrite: boolean },
): Promise<readonly Member[]> {
  const visits = await askInSessions(sessions, members)
  // A login may work only under the name in `--server`, or only with `--auth-file`.
  const readers = visits.map(({ member, own }): ReadZxid =>
    own instanceof ZooKeeperError
      ? async () => (await askAt(runtime, member)).zxid ?? -1
      : () => readZxidAfterSync(own.session),
  )
  const found = await followSameLeader(
    runtime.clock,
    () => readZxidAfterSync(zk),
    readers,
    needsWrite ? () => sessions.open(zk.server ?? named.map(formatAddress).join()) : undefined,
  )
  const checked = new Map(visits.map((one, at) => [one.member, identify(one, found[at] ?? false)]))
  return members.map(member => checked.get(member) ?? member)
}

function identify({ member, own }: Visit, isOurs: boolean | ZooKeeperError): Member {
  const { sid, votes, clients } = member
  const absent = (problem: string): Member => {
    return {
      sid,
      votes,
      clients,
      mode: undefined,
      zxid: undefined,
      software: UNKNOWN_SOFTWARE,
      problem,
    }
  }
  const unknown = ({ message }: ZooKeeperError): Member => {
    return {
      ...member,
      problem: `it is unknown which leader it follows (${message})`,
      isUnknown: true,
    }
  }
  // Without a `sync`, a server may lag, so another zxid does not prove another leader.
  if (own instanceof ZooKeeperError) return isOurs === true ? member : unknown(own)
  if (isOurs instanceof ZooKeeperError) return unknown(isOurs)
  if (!isOurs) return absent('a server of another ensemble answers at its address')
  return own.sid === sid % SIDS_IN_SESSIONS
    ? member
    : absent(`server ${own.sid} answers at its address`)
}

/**
 * During a rolling restart the servers may report different memberships, so the leader's is
 * preferred. Returns undefined if the server `asked` is the best source. Apache's leader may show an
 * old membership in its znode: see `core/status/evidence/leader-list.ts`.
 */
async function readLeadersList(
  access: ServerAccess,
  sessions: MemberSessions,
  { list, members }: Ensemble,
  asked: string | undefined,
): Promise<string | undefined> {
  const leader = members.find(({ mode }) => mode === 'leader')
  if (leader?.clients === undefined) return undefined
  const mayBeOld = leader.software.implementation === 'java' && list.version === 0
  const running = mayBeOld ? await askRunningList(access.runtime, leader.clients) : undefined
  if (running !== undefined) return running
  const follower = mayBeOld ? members.find(({ mode }) => mode === 'follower') : undefined
  const source = follower?.clients ?? leader.clients
  if (formatAddress(source) === asked) return undefined
  return (await readConfigFrom(sessions, source))?.config
}

async function queryMembers(
  access: ServerAccess,
  sessions: MemberSessions,
  config: string,
): Promise<Ensemble> {
  const list = readQuorumRule(config)
  if (list === undefined) {
    throw new CommandFailure('the server is standalone, so it has no membership to change')
  }
  const servers = [...list.servers.values()].sort((one, other) => one.sid - other.sid)
  const addresses = await findClientAddresses(servers, access.named, address =>
    readConfigFrom(sessions, address),
  )
  // If the user has named all servers, one that was not found at any of those addresses is down.
  const areAllNamed = access.named.length >= servers.length
  const members = servers.map(async (server): Promise<Member> => {
    const member = await askMember(access, server, addresses.get(server.sid))
    return member.clients === undefined && !areAllNamed ? { ...member, isUnknown: true } : member
  })
  return { list, members: await Promise.all(members) }
}

/**
 * Finds the client addresses of servers whose lines do not show one. A line may lack the client
 * port, and a server in a container often has 0.0.0.0 as the host in its own line.
 */
export async function findClientAddresses(
  servers: readonly QuorumServer[],
  named: readonly Address[],
  ask: (address: Address) => ReturnType<typeof readConfigFrom>,
): Promise<ReadonlyMap<number, Address>> {
  const [{ port } = { port: DEFAULT_PORT }] = named
  const guess = (server: QuorumServer): Address | undefined => {
    const { host } = server.quorumAddress
    const isAlone = servers.every(one => one.sid === server.sid || one.quorumAddress.host !== host)
    return (
      configuredClientAddress(server) ?? (isAlone && !isWildcard(host) ? { host, port } : undefined)
    )
  }
  const unlisted = servers.filter(server => configuredClientAddress(server) === undefined)
  const mayGuess = named.every(one => one.port === port) && unlisted.every(one => guess(one))
  const asked =
    mayGuess || unlisted.length === 0 ? [] : [...named, ...servers.flatMap(one => guess(one) ?? [])]
  const answers = new Map<string, Awaited<ReturnType<typeof ask>>>()
  const askAll = async (addresses: readonly Address[]): Promise<void> => {
    const distinct = [...new Map(addresses.map(one => [formatAddress(one), one]))]
    const unasked = distinct.filter(([text]) => !answers.has(text))
    const found = await Promise.all(unasked.map(([, address]) => ask(address)))
    for (const [at, [text]] of unasked.entries()) answers.set(text, found[at])
  }
  // The lines that the other servers have for this one may show its host.
  const listGuesses = (server: QuorumServer): readonly Address[] => {
    const lines = [...answers.values()].flatMap(
      one => readQuorumRule(one?.config ?? '')?.servers.get(server.sid) ?? [],
    )
    return [server, ...lines].flatMap(line => guess(line) ?? [])
  }
  await askAll(asked)
  // A load balancer leads to another server each time, so a server's own address comes first.
  const mayBeShared = asked.length > 0 && named.length < servers.length
  if (mayBeShared) await askAll(unlisted.flatMap(listGuesses))
  const sidAt = (address: Address): number | undefined => answers.get(formatAddress(address))?.sid
  const find = (server: QuorumServer): Address | undefined => {
    const guesses = listGuesses(server)
    const candidates = mayBeShared ? [...guesses, ...asked] : asked
    const own = candidates.find(one => sidAt(one) === server.sid % SIDS_IN_SESSIONS)
    return own ?? guesses.find(one => sidAt(one) === undefined)
  }
  return new Map(
    unlisted.flatMap(server => {
      const address = find(server)
      return address === undefined ? [] : [[server.sid, address] as const]
    }),
  )
}

/**
 * The number of different server ids that can be told apart in a session id. The first byte of a
 * session id holds the id of the server that created the session, so that id is known only modulo
 * 256.
 */
const SIDS_IN_SESSIONS = 256

async function readConfigFrom(
  sessions: MemberSessions,
  address: Address,
): Promise<Pick<OwnAnswer, 'sid' | 'config'> | undefined> {
  const own = await orError(sessions.ask(address))
  return own instanceof ZooKeeperError ? undefined : own
}

/**
 * Queries the state of one server with the four-letter command `srvr`. `knownAddress` is used if
 * the server's `server.N` line has no client address.
 */
export function askMember(
  { runtime }: ServerAccess,
  server: QuorumServer,
  knownAddress: Address | undefined,
): Promise<Member> {
  const clients = configuredClientAddress(server) ?? knownAddress
  return askAt(runtime, { sid: server.sid, votes: !server.observer, clients })
}

/** Queries a standalone server. It gets the id 0, which its four-letter word `conf` reports too. */
export function askStandalone({ runtime }: ServerAccess, clients: Address): Promise<Member> {
  return askAt(runtime, { sid: 0, votes: true, clients })
}

async function askAt(
  runtime: Runtime,
  known: Pick<Member, 'sid' | 'votes' | 'clients'>,
): Promise<Member> {
  const { clients } = known
  const common = { ...known, mode: undefined, zxid: undefined, software: UNKNOWN_SOFTWARE }
  if (clients === undefined) {
    return {
      ...common,
      problem: 'unknown address: it serves no clients, or --server does not list it',
    }
  }
  const answer = await askWord(runtime, clients, 'srvr')
  if (answer.kind !== 'text') return { ...common, problem: 'it does not answer', isSilent: true }
  const srvr = readSrvr(answer.text)
  const { mode, zxid, software } = srvr
  const problem = PROBLEMS.find(([applies]) => applies(srvr))?.[1]
  return {
    ...common,
    mode,
    zxid: mode === undefined ? undefined : Number(zxid),
    problem,
    software,
    ...(srvr.hasOtherTree && { hasOtherTree: true }),
    ...(srvr.isForbidden && { isUnknown: true }),
  }
}

const PROBLEMS: readonly (readonly [(srvr: ReturnType<typeof readSrvr>) => boolean, string])[] = [
  [({ isDiskHung }) => isDiskHung, 'its disk does not answer'],
  [({ isDiskFull }) => isDiskFull, 'its disk is full'],
  [({ isForbidden }) => isForbidden, 'srvr is not in its 4lw.commands.whitelist'],
  [({ isReceivingSnapshot }) => isReceivingSnapshot, "it still copies the leader's snapshot"],
  [({ mode }) => mode === undefined || mode === 'read-only', 'it has no leader to follow'],
]

/**
 * Returns the client address from a server's `server.N` line. A wildcard host such as 0.0.0.0 is
 * replaced with the host of the server's quorum address, unless that is a wildcard too.
 */
function configuredClientAddress({
  clientAddress,
  quorumAddress,
}: QuorumServer): Address | undefined {
  if (clientAddress === undefined) return undefined
  const host = [clientAddress.host, quorumAddress.host].find(one => !isWildcard(one))
  return host === undefined ? undefined : { host, port: clientAddress.port }
}

const COUNTER_RANGE = 2 ** 32

/**
 * Returns by how many transactions the server lags behind the most advanced server. Returns
 * undefined if its zxid is unknown or is from another epoch, or if its tree differs, because the lag
 * cannot be computed then.
 */
export function behindBy(member: Member, members: readonly Member[]): number | undefined {
  const newest = maxOf(members.map(({ zxid }) => zxid ?? 0))
  if (member.zxid === undefined || member.hasOtherTree) return undefined
  const isOfOneLeader =
    Math.floor(newest / COUNTER_RANGE) === Math.floor(member.zxid / COUNTER_RANGE)
  return isOfOneLeader ? newest - member.zxid : undefined
}

export function clientAddressText({ clients }: Member): string {
  return clients === undefined ? '' : formatAddress(clients)
}

export interface QuorumState {
  /** True if a majority of the voting servers is running. */
  readonly hasQuorum: boolean
  /**
   * True if a majority of the voting servers would still be running after any one more server
   * failed.
   */
  readonly toleratesAnother: boolean
}

/**
 * Determines whether the membership `list` has a quorum, and whether it would keep the quorum after
 * one more failure. `present` holds the ids of the servers that are leading or following.
 */
export function assessQuorum(list: QuorumVerifier, present: ReadonlySet<number>): QuorumState {
  return { hasQuorum: survives(list, present, 0), toleratesAnother: survives(list, present, 1) }
}

/** True if a quorum is left after any `count` failures. With weights or groups, it matters which. */
function survives(list: QuorumVerifier, present: ReadonlySet<number>, count: number): boolean {
  if (!list.containsQuorum(present)) return false
  const without = (sid: number): ReadonlySet<number> =>
    new Set([...present].filter(other => other !== sid))
  return count === 0 || [...list.voters].every(sid => survives(list, without(sid), count - 1))
}

/** More than three failures are not tried, because the number of combinations grows fast. */
const FAILURE_COUNTS = ['one', 'two', 'three']

/** Returns the ids of the servers that serve clients and can store writes. */
export function servingIds(members: readonly Member[]): ReadonlySet<number> {
  return new Set(members.filter(({ problem }) => problem === undefined).map(({ sid }) => sid))
}

/** Describes in words whether the current or a proposed membership has a quorum. */
export function describeQuorum(list: QuorumVerifier, present: ReadonlySet<number>): string {
  const { hasQuorum, toleratesAnother } = assessQuorum(list, present)
  const voters = list.voters.size
  const here = [...list.voters].filter(sid => present.has(sid)).length
  const are = `${here} of ${voters} voting servers ${here === 1 ? 'is' : 'are'} up`
  if (!hasQuorum) return `${are}: that is not a majority, so nothing can be written.`
  if (!toleratesAnother) return `${are}. If another one fails, nothing can be written.`
  const count = FAILURE_COUNTS.findLast((_, at) => survives(list, present, at + 1))
  return `${are}. The ensemble survives the failure of any ${count} of them.`
}

/**
 * Judges an ensemble that has just granted a session, which only a majority can do. Servers that
 * cannot be asked may be part of that majority, but are not relied on for the next failure.
 */
export function judgeEnsemble({ list, members }: Ensemble): QuorumState & { summary: string } {
  const present = servingIds(members)
  const known = assessQuorum(list, present)
  const unknown = members.filter(({ votes, isUnknown }) => votes && isUnknown).map(({ sid }) => sid)
  if (unknown.length === 0 || !list.containsQuorum(new Set([...present, ...unknown]))) {
    return { ...known, summary: describeQuorum(list, present) }
  }
  const outlook = known.toleratesAnother ? 'It survives' : 'It is unknown whether it survives'
  const summary = `The ensemble has a majority. ${outlook} another failure. Server ${unknown.join(' and ')} could not be asked, for the reason above.`
  return { ...known, hasQuorum: true, summary }
}
