/** Reads the membership of an ensemble from `/zookeeper/config`, and the state of each server. */
import { DEFAULT_PORT, ZooKeeperError, type ZooKeeper } from '@baton/client'
import { ignoring, formatAddress, parseAddress, type Address } from '@baton/runtime'
import { CommandFailure } from '@baton/runtime/command-errors'
import { isWildcard, readQuorumRule, type QuorumServer } from '@baton/server/membership'
import { problemOf } from '../../core/ensemble.ts'
import { guessClientAddress, SIDS_IN_SESSIONS } from '../../core/status/evidence/server-lists.ts'
import type { ListedServer, Membership, OwnConfig } from '../../core/facts/facts.ts'
import { AnswerCache } from '../answer-cache.ts'
import { silent } from '../answer-of.ts'
import { askCoordinationServer, SRVR_FORBIDDEN } from './ask-coordination-server.ts'
import { findDifferingTrees } from './compare-trees.ts'
import { orError } from './or-error.ts'
import {
  ANSWER_MS_MAX,
  MemberSessions,
  type OwnAnswer,
  type ServerAccess,
} from './member-sessions.ts'
import { compareLeaders, readZxidAfterSync, type ReadZxid, type Relation } from './same-leader.ts'
import { valueOf, zxidOf } from '../../core/facts/answers.ts'
import { isServing, findLeaderWithoutClients } from '../../core/standing/server.ts'
import { chooseConfig, ruleOf } from '../../core/status/evidence/leader-list.ts'
import { confirmList } from './server-sessions.ts'

const PAUSES_MS = [2, 8, 40, 150]
const NO_ADDRESS = {
  kind: 'withheld',
  cause: 'notAsked',
  why: 'unknown address: it serves no clients, or --server does not list it',
} as const

/** `config` is the data of `/zookeeper/config` in the session `zk`. */
export function askEnsemble(
  access: ServerAccess,
  zk: ZooKeeper,
  config: string,
): Promise<Membership> {
  return withSessions(access, async sessions => {
    const found = await askMembers(access, sessions, config)
    // Our ensemble has most of the members, so it gets more of the sessions than a foreign one.
    // Zxids that are equal before and after those sessions are therefore no coincidence.
    const wereInStep =
      sessions.isEmpty &&
      found.members.filter(isServing).every(one => zxidOf(one) === zk.lastZxidSeen)
    const told = await addLists(access, sessions, found.members)
    // During a rolling restart the servers may report different memberships, so the leader's counts.
    const leaders = chooseConfig(told)
    const { list, members } = ['', config, found.list.text].includes(leaders)
      ? found
      : await askMembers(access, sessions, leaders)
    const needsWrite = !wereInStep || members !== found.members
    const checked = await checkIdentities(access, sessions, zk, { members, needsWrite })
    const compared = await compareTrees(access, sessions, checked)
    const isDisputed = told.some(
      one => [...(ruleOf(one) ?? list).voters].join() !== [...list.voters].join(),
    )
    return { list, members: isDisputed && !leaders ? compared.map(doubtLeader) : compared }
  })
}

/** Queries a server that is about to join the ensemble of the session `zk`. */
export async function askJoiningServer(
  access: ServerAccess,
  zk: ZooKeeper,
  server: QuorumServer,
): Promise<ListedServer> {
  const member = await askMember(access, server)
  const [checked = member] = await withSessions(access, sessions =>
    checkIdentities(access, sessions, zk, { members: [member], needsWrite: true }),
  )
  return checked
}

/** `knownAddress` is used if the server's `server.N` line has no client address. */
export function askMember(
  access: ServerAccess,
  server: QuorumServer,
  knownAddress?: Address,
): Promise<ListedServer> {
  const address = configuredClientAddress(server) ?? knownAddress
  return askAt(access, address, { sid: server.sid, votes: !server.observer })
}

/** Queries a standalone server. It gets the id 0, which its four-letter word `conf` reports too. */
export function askStandalone(access: ServerAccess, address: Address): Promise<ListedServer> {
  return askAt(access, address, { sid: 0, votes: true })
}

async function askAt(
  { runtime }: ServerAccess,
  address: Address | undefined,
  { sid, votes }: Pick<ListedServer, 'sid' | 'votes'>,
): Promise<ListedServer> {
  if (address === undefined) return { sid, votes, address: '', answer: NO_ADDRESS }
  const facts = await askCoordinationServer(runtime, address)
  return { ...facts, sid, votes, ...(facts.answer === SRVR_FORBIDDEN && { isUnknown: true }) }
}

async function askMembers(
  access: ServerAccess,
  sessions: MemberSessions,
  config: string,
): Promise<Membership> {
  const list = readQuorumRule(config)
  if (list === undefined) {
    throw new CommandFailure('the server is standalone, so it has no membership to change')
  }
  const servers = [...list.servers.values()].sort((one, other) => one.sid - other.sid)
  const addresses = await findClientAddresses(servers, access.named, address =>
    sessions.ask(formatAddress(address)).catch(ignoring(ZooKeeperError)),
  )
  // If the user has named all servers, one that was not found at any of those addresses is down.
  const areAllNamed = access.named.length >= servers.length
  const asked = servers.map(async (server): Promise<ListedServer> => {
    const member = await askMember(access, server, addresses.get(server.sid))
    return member.address === '' && !areAllNamed ? { ...member, isUnknown: true } : member
  })
  const members = await Promise.all(asked)
  const voters = members.filter(({ votes }) => votes)
  const others = access.named.filter(
    named => !members.some(({ address }) => address === formatAddress(named)),
  )
  const needed = voters.some(({ answer }) => valueOf(answer) === null) ? others : []
  const unlisted = await Promise.all(needed.map(one => askCoordinationServer(access.runtime, one)))
  const leader = findLeaderWithoutClients(voters, unlisted)
  const mark = (one: ListedServer) => (one === leader ? { ...one, leadsWithoutClients: true } : one)
  return { list, members: members.map(mark) }
}

function doubtLeader(member: ListedServer): ListedServer {
  const doubt = 'it tells no list, and the lists of its followers differ'
  return member.leadsWithoutClients ? { ...member, doubt, isUnknown: true } : member
}

async function addLists(
  { runtime }: ServerAccess,
  sessions: MemberSessions,
  members: readonly ListedServer[],
): Promise<readonly ListedServer[]> {
  const told = (await askInSessions(sessions, members)).map(async ({ member, own: value }) =>
    value instanceof ZooKeeperError
      ? member
      : { ...member, own: await confirmList(runtime, member, { kind: 'answered', value }) },
  )
  return [...members.filter(({ own }) => own), ...(await Promise.all(told))]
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
  readonly member: ListedServer
  readonly own: OwnAnswer | ZooKeeperError
}

/** Opens a session at each member that seems to work. */
function askInSessions(
  sessions: MemberSessions,
  members: readonly ListedServer[],
): Promise<readonly Visit[]> {
  const working = members.filter(member => problemOf(member) === undefined && isServing(member))
  return Promise.all(
    working.map(async member => ({ member, own: await orError(sessions.ask(member.address)) })),
  )
}

/** Withdraws the answer at a member's address if another server has given it. */
async function checkIdentities(
  access: ServerAccess,
  sessions: MemberSessions,
  zk: ZooKeeper,
  { members, needsWrite }: Pick<Membership, 'members'> & { readonly needsWrite: boolean },
): Promise<readonly ListedServer[]> {
  const visits = await askInSessions(sessions, members)
  // A login may work only under the name in `--server`, or only with `--auth-file`.
  const theirs = visits.map(({ member, own }): ReadZxid =>
    own instanceof ZooKeeperError
      ? async () => zxidOf(await askAt(access, parseAddress(member.address), member)) ?? -1
      : () => readZxidAfterSync(own.session, ANSWER_MS_MAX),
  )
  const openAnother = () => sessions.open(zk.server ?? access.named.map(formatAddress).join())
  const found = await compareLeaders(access.runtime.clock, {
    ours: () => readZxidAfterSync(zk, ANSWER_MS_MAX),
    theirs,
    pausesMs: PAUSES_MS,
    write: () => (needsWrite ? openAnother() : undefined),
  })
  const checked = new Map(visits.map((one, at) => [one.member, identify(one, found[at])]))
  return members.map(member => checked.get(member) ?? member)
}

function identify({ member, own }: Visit, relation: Relation | undefined): ListedServer {
  const { sid, votes, address } = member
  const absent = (doubt: string): ListedServer => ({
    sid,
    votes,
    address,
    answer: silent(doubt),
    doubt,
  })
  const unknown = ({ message }: ZooKeeperError): ListedServer => ({
    ...member,
    doubt: `it is unknown which leader it follows (${message})`,
    isUnknown: true,
  })
  // Without a `sync`, a server may lag, so another zxid does not prove another leader.
  if (own instanceof ZooKeeperError) return relation === 'same' ? member : unknown(own)
  if (relation instanceof ZooKeeperError) return unknown(relation)
  if (relation !== 'same') return absent('a server of another ensemble answers at its address')
  return own.sid === sid % SIDS_IN_SESSIONS
    ? member
    : absent(`server ${own.sid} answers at its address`)
}

/** Marks the members whose tree is not the leader's, if they cannot tell that themselves. */
async function compareTrees(
  { runtime }: ServerAccess,
  sessions: MemberSessions,
  members: readonly ListedServer[],
): Promise<readonly ListedServer[]> {
  const visits = await askInSessions(sessions, members)
  const sessionAt = (address: string): ZooKeeper | undefined => {
    const own = visits.find(({ member }) => member.address === address)?.own
    return own instanceof ZooKeeperError ? undefined : own?.session
  }
  const tools = { runtime, sessionAt, cache: new AnswerCache(runtime.clock) }
  const differing = await findDifferingTrees(
    tools,
    visits.map(({ member }) => member),
  )
  return members.map(one =>
    differing.includes(one.address) ? { ...one, hasOtherTree: true } : one,
  )
}

/**
 * Finds the client addresses of servers whose lines do not show one. A line may lack the client
 * port, and a server in a container often has 0.0.0.0 as the host in its own line.
 */
export async function findClientAddresses(
  servers: readonly QuorumServer[],
  named: readonly Address[],
  ask: (address: Address) => Promise<OwnConfig | undefined>,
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

/** Returns the client address in a server's `server.N` line, unless that line lacks its host or its port. */
function configuredClientAddress(server: QuorumServer): Address | undefined {
  const address = server.clientAddress && guessClientAddress(server, server.clientAddress.port)
  return address && !isWildcard(address.host) ? address : undefined
}
