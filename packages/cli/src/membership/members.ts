/** The servers of an ensemble as `/zookeeper/config` lists them, and how each of them is. */
import { askWord, DEFAULT_PORT, readSrvr, ZooKeeper, ZooKeeperError } from '@baton/client'
import { formatAddress, type Address, type Runtime } from '@baton/runtime'
import { readQuorumText } from '@baton/server'
import type { QuorumVerifier, QuorumServer } from '@baton/server'
import { InputError } from '../own-command.ts'

export interface Member {
  readonly sid: number
  readonly votes: boolean
  /** undefined: nobody says where. */
  readonly clients: Address | undefined
  /** leader, follower, observer; undefined: it serves nobody, or does not answer. */
  readonly mode: string | undefined
  /** The last write that it has. */
  readonly zxid: number | undefined
  readonly problem: string | undefined
}

export interface Ensemble {
  readonly list: QuorumVerifier
  readonly members: readonly Member[]
}

/** How the servers are reached: with TLS where that is asked for, at the addresses that were named. */
export interface Reach {
  readonly runtime: Runtime
  readonly named: readonly Address[]
}

export async function askEnsemble(reach: Reach, zk: ZooKeeper): Promise<Ensemble> {
  const { data } = await zk.getConfig()
  const found = await membersOf(reach, String(data ?? ''))
  const leader = found.members.find(({ mode }) => mode === 'leader')?.clients
  if (leader === undefined || formatAddress(leader) === zk.server) return found
  // While the list is changed by restarts others may have another one.
  const told = await askAlone(reach, leader)
  return told === undefined || told.config === found.list.text
    ? found
    : await membersOf(reach, told.config)
}

async function membersOf(reach: Reach, config: string): Promise<Ensemble> {
  const list = readQuorumText(config)
  if (list === undefined) {
    throw new InputError('the server stands alone: there is no list of servers to show or change')
  }
  const servers = [...list.servers.values()].sort((one, other) => one.sid - other.sid)
  const places = await placesOf(reach, servers)
  const members = servers.map(server => askMember(reach, server, places.get(server.sid)))
  return { list, members: await Promise.all(members) }
}

/** Where clients find the servers whose lines do not say so. */
async function placesOf(
  reach: Reach,
  servers: readonly QuorumServer[],
): Promise<ReadonlyMap<number, Address>> {
  const places = new Map<number, Address>()
  const silent = servers.filter(({ clientAddress }) => clientAddress === undefined)
  const [{ port } = { port: DEFAULT_PORT }] = reach.named
  for (const { sid, quorumAddress } of silent) {
    const isAlone = servers.every(
      other => other.sid === sid || other.quorumAddress.host !== quorumAddress.host,
    )
    if (isAlone) places.set(sid, { host: quorumAddress.host, port })
  }
  if (places.size === silent.length) return places
  const told = await Promise.all(reach.named.map(address => askAlone(reach, address)))
  for (const [at, answer] of told.entries()) {
    const server = silent.find(({ sid }) => sid % SIDS_IN_SESSIONS === answer?.sid)
    const address = reach.named[at]
    if (server !== undefined && address !== undefined) places.set(server.sid, address)
  }
  return places
}

/** The first byte of a session's id is that of the server which made it. */
const SIDS_IN_SESSIONS = 256
const ANSWER_MS_MAX = 3000

async function askAlone(
  { runtime }: Reach,
  address: Address,
): Promise<{ readonly sid: number; readonly config: string } | undefined> {
  const zk = new ZooKeeper({
    ...{ runtime, connectString: formatAddress(address) },
    closeTimeoutMs: ANSWER_MS_MAX,
  })
  try {
    const { data } = await zk.getConfig({ timeoutMs: ANSWER_MS_MAX })
    const sid = Number(BigInt.asUintN(64, zk.session?.id ?? 0n) >> 56n)
    return { sid, config: String(data ?? '') }
  } catch (error) {
    if (error instanceof ZooKeeperError) return undefined
    throw error
  } finally {
    await zk.close()
  }
}

/** `place`: where its line does not say where clients find it. */
export async function askMember(
  { runtime }: Reach,
  server: QuorumServer,
  place: Address | undefined,
): Promise<Member> {
  const { sid, observer } = server
  const clients = clientsOf(server) ?? place
  const common = { sid, votes: !observer, clients, mode: undefined, zxid: undefined }
  if (clients === undefined) {
    return { ...common, problem: 'not known: name the client address of each server in --server' }
  }
  const answer = await askWord(runtime, clients, 'srvr')
  if (answer.kind !== 'text') return { ...common, problem: SILENT }
  const { mode, zxid, isForbidden } = readSrvr(answer.text)
  if (mode !== undefined) return { ...common, mode, zxid: Number(zxid), problem: undefined }
  const problem = isForbidden
    ? 'srvr is not in its 4lw.commands.whitelist'
    : 'it has no leader to follow'
  return { ...common, problem }
}

export const SILENT = 'it does not answer'

/** One that listens on every interface is found at the host where the others reach it. */
function clientsOf({ clientAddress, quorumAddress }: QuorumServer): Address | undefined {
  if (clientAddress === undefined) return undefined
  const isAny = /^(?:0\.0\.0\.0|[0:]+)$/.test(clientAddress.host)
  return isAny ? { host: quorumAddress.host, port: clientAddress.port } : clientAddress
}

const COUNTER_RANGE = 2 ** 32

/** Writes that it lacks, as far as both are of one leader; undefined: not known. */
export function behindBy(member: Member, members: readonly Member[]): number | undefined {
  const newest = Math.max(...members.map(({ zxid }) => zxid ?? 0))
  if (member.zxid === undefined) return undefined
  const isOfOneLeader =
    Math.floor(newest / COUNTER_RANGE) === Math.floor(member.zxid / COUNTER_RANGE)
  return isOfOneLeader ? newest - member.zxid : undefined
}

export function placeOf({ clients }: Member): string {
  return clients === undefined ? '' : formatAddress(clients)
}

export interface Outlook {
  /** A majority of the list is there. */
  readonly hasQuorum: boolean
  /** And it stays one whichever server fails next. */
  readonly toleratesAnother: boolean
}

/** `present`: servers that have a leader and follow it, or lead. */
export function outlookOf(list: QuorumVerifier, present: ReadonlySet<number>): Outlook {
  const without = (sid: number): ReadonlySet<number> =>
    new Set([...present].filter(other => other !== sid))
  const hasQuorum = list.containsQuorum(present)
  const toleratesAnother =
    hasQuorum && [...list.voters].every(sid => list.containsQuorum(without(sid)))
  return { hasQuorum, toleratesAnother }
}

export function presentOf(members: readonly Member[]): ReadonlySet<number> {
  return new Set(members.filter(({ mode }) => mode !== undefined).map(({ sid }) => sid))
}

/** In a sentence, of a list that holds at present or would. */
export function outlookText(list: QuorumVerifier, present: ReadonlySet<number>): string {
  const { hasQuorum, toleratesAnother } = outlookOf(list, present)
  const voters = list.voters.size
  const here = [...list.voters].filter(sid => present.has(sid)).length
  const are = `${here} of ${voters} voting servers ${here === 1 ? 'is' : 'are'} up`
  if (!hasQuorum) return `${are}: that is no majority, so nothing can be written.`
  if (!toleratesAnother) return `${are}. If another one fails, nothing can be written.`
  return `${are}. The ensemble goes on if any one of them fails.`
}
