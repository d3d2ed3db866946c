/*
 * Compares a server's tree with its leader's from outside. Baton's servers compare digests among
 * themselves, but Apache's servers do not tell theirs by default. Two things can be seen:
 *
 * - Servers with the same zxid must have the same number of znodes.
 * - A znode that has not changed since a zxid that both servers have applied must be equal on both.
 *   Only the topmost znodes are read, so that a large tree causes no load.
 *
 * A request that fails proves nothing.
 */
import { askWord, readSrvr, ZooKeeperError, type ZooKeeper } from '@baton/client'
import { parseAddress, type Address, type Runtime } from '@baton/runtime'
import { isLeader, isServing } from '../../core/standing/server.ts'
import type { CoordinationServerFacts } from '../../core/facts/facts.ts'
import type { AnswerCache } from '../answer-cache.ts'
import { orError } from './or-error.ts'

const ZNODES_MAX = 200
/** A longer list of children is not read, because it may exceed the limit of a reply. */
const CHILDREN_MAX = 1_000
const WALK_MS_MAX = 1_000
const LIMIT = { timeoutMs: WALK_MS_MAX }
/** Each server writes the znodes in here by itself. */
const OWN_PATH = '/zookeeper'

interface ComparedServer {
  readonly address: Address
  /** A session at this server, without a chroot. */
  readonly session: ZooKeeper
}

export interface TreeTools {
  readonly runtime: Pick<Runtime, 'network' | 'clock'>
  readonly sessionAt: (address: string) => ZooKeeper | undefined
  readonly cache: AnswerCache
}

/** Returns the addresses of those of `servers` whose tree is not their leader's. */
export async function findDifferingTrees(
  { runtime, sessionAt, cache }: TreeTools,
  servers: readonly CoordinationServerFacts[],
): Promise<readonly string[]> {
  const [leader, rival] = servers.filter(isLeader)
  if (leader === undefined || rival !== undefined) return []
  const differs = async (server: CoordinationServerFacts): Promise<boolean> => {
    const hasApache = [server, leader].some(({ software }) => software?.implementation === 'java')
    if (server === leader || !isServing(server) || !hasApache) return false
    const key = `${leader.address} ${server.address}`
    const [one, other] = [leader, server].map(({ address }) => {
      const session = sessionAt(address)
      return session && { address: parseAddress(address), session }
    })
    if (one === undefined || other === undefined)
      return cache.peek<boolean>('treeComparison', key) ?? false
    return cache.reuse('treeComparison', key, () => haveDifferentTrees(runtime, [one, other]))
  }
  const found = await Promise.all(servers.map(differs))
  return servers.filter((_, at) => found[at]).map(({ address }) => address)
}

/** True if two servers of one ensemble are proven to have different trees. */
export async function haveDifferentTrees(
  runtime: Pick<Runtime, 'network' | 'clock'>,
  pair: readonly [ComparedServer, ComparedServer],
): Promise<boolean> {
  const [inCounts, inZnodes] = await Promise.all([
    // Apache's server may answer in the middle of a txn, so one difference is no proof.
    differInCounts(runtime, pair).then(differ => differ && differInCounts(runtime, pair)),
    differInZnodes(runtime, [pair[0].session, pair[1].session]),
  ])
  return inCounts || inZnodes
}

async function differInCounts(
  runtime: Pick<Runtime, 'network' | 'clock'>,
  pair: readonly ComparedServer[],
): Promise<boolean> {
  const answers = await Promise.all(pair.map(({ address }) => askWord(runtime, address, 'srvr')))
  const [one, other] = answers.map(word => readSrvr(word.kind === 'text' ? word.text : ''))
  if (one?.nodeCount === undefined || other?.nodeCount === undefined) return false
  // ZooKeeper 3.4 has no /zookeeper/config.
  if ([one, other].some(({ software }) => software.version?.startsWith('3.4.'))) return false
  return one.zxid === other.zxid && one.nodeCount !== other.nodeCount
}

async function differInZnodes(
  { clock }: Pick<Runtime, 'clock'>,
  sessions: readonly [ZooKeeper, ZooKeeper],
): Promise<boolean> {
  const endMs = clock.now() + WALK_MS_MAX
  let paths = ['/']
  let leftCount = ZNODES_MAX
  while (paths.length > 0 && clock.now() < endMs) {
    const appliedZxid = Math.min(sessions[0].lastZxidSeen, sessions[1].lastZxidSeen)
    const level = await Promise.all(
      paths.map(path => Promise.all([readZnode(sessions[0], path), readZnode(sessions[1], path)])),
    )
    if (level.some(([one, other]) => contradict(one, other, appliedZxid))) return true
    leftCount -= paths.length
    paths = level.flatMap(([one]) => one?.children ?? []).slice(0, leftCount)
  }
  return false
}

interface Znode {
  /** The last change of its data or its list of children. */
  readonly changedZxid: number
  readonly children: readonly string[]
  /** Everything that is compared. */
  readonly text: string
}

async function readZnode(session: ZooKeeper, path: string): Promise<Znode | undefined> {
  const first = await orError(session.exists(path, LIMIT))
  if (first === undefined || first instanceof ZooKeeperError) return undefined
  const isListed = first.numChildren > 0 && first.numChildren <= CHILDREN_MAX
  const found = isListed
    ? await orError(session.getChildren(path, LIMIT))
    : { stat: first, children: [] }
  if (found instanceof ZooKeeperError) return undefined
  const { czxid, mzxid, pzxid, mtime, dataLength, numChildren } = found.stat
  // The number of children has changed between the two requests, so the other server may not list them.
  if (numChildren !== first.numChildren) return undefined
  const parent = path === '/' ? '' : path
  const children = found.children
    .map(name => `${parent}/${name}`)
    .filter(child => child !== OWN_PATH)
    .sort()
  const text = JSON.stringify([czxid, mzxid, mtime, dataLength, numChildren, children])
  return { changedZxid: Math.max(mzxid, pzxid), children, text }
}

function contradict(
  one: Znode | undefined,
  other: Znode | undefined,
  appliedZxid: number,
): boolean {
  if (one === undefined || other === undefined) return false
  return Math.max(one.changedZxid, other.changedZxid) <= appliedZxid && one.text !== other.text
}
