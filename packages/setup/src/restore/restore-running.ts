/**
 * Restores znodes from a backup into a running service, with ordinary client writes. Ephemeral
 * znodes are skipped because their sessions are gone. Znodes that are not in the backup stay.
 *
 * A sequential znode is numbered by its parent's sequence counter, which counts all children that
 * were ever created. A recreated parent starts at zero, so new names would collide with restored
 * ones. The only way for a client to advance the counter is to create and delete children. That
 * work grows with the counter and not with the backup, so the caller decides whether to do it.
 */
import { isCode, orAbsent } from '@baton/client'
import type { MultiOp, ZooKeeper } from '@baton/client'
import { CreateMode, FRAME_BYTES_MAX, OpCode, OPEN_ACL_UNSAFE } from '@baton/jute'
import type { DataTree } from '@baton/server'
import { walkSubtree, isSystemPath, type Znode } from '@baton/server/inspection/znodes'

/** What a restore has done so far. It counts only the writes that the servers have confirmed. */
export interface RestoreProgress {
  created: number
  changed: number
  /**
   * The number of existing znodes that were left unchanged although their data differs from the
   * backup.
   */
  left: number
  /** The number of existing znodes that needed no write. */
  unchanged: number
  /** The existing znodes whose ACL does not let this session compare them with the backup. */
  readonly unreadable: string[]
}

export interface RestoreRequest {
  /** The root of the restored subtree. */
  readonly path: string
  readonly replaces: boolean
  readonly signal: AbortSignal
}

/** A parent of sequential znodes whose sequence counter is lower than in the backup. */
export interface CounterGap {
  readonly path: string
  /** The value of the parent's sequence counter in the backup. */
  readonly wanted: number
  /**
   * The number of children that must still be created to raise the parent's sequence counter to its
   * value in the backup.
   */
  readonly missing: number
}

type Entry = readonly [path: string, node: Znode]

/** What a znode needs: a write, or only to be counted. */
type Need = 'create' | 'fill' | 'change' | 'unchanged' | 'left' | 'unreadable'

/** This many znodes are compared and then written, so that no comparison gets old. */
const BATCH_COUNT = 1_000
/** One multi advances a counter by at most this many steps, and has at most this many bytes. */
const STEPS_MAX = 200
const STEPS_BYTES_MAX = 512 * 1024
/** The size of the two operations of a step, without their paths. */
const STEP_BYTES = 80
/** The multis are heavy, and other clients of the service wait behind them. */
const COUNTERS_AT_ONCE = 4
/** The data of a znode between its creation and the write of a value that did not fit into that. */
const UNFINISHED = Buffer.from('baton server restore has not written this value yet')
const SEQUENTIAL = /\d{10}$/
const PLACEHOLDER = 'baton-restore'
const TTL_BITS = 40

/** Lists the znodes to restore for the subtree `top`, each after its parent. */
export function selectZnodes(tree: DataTree, top: string): readonly Entry[] {
  return [...above(tree, top), ...walkSubtree(tree, top)].filter(
    ([path, node]) => path !== '/' && !isSystemPath(path) && node.kind !== 'ephemeral',
  )
}

/**
 * Writes the znodes, and keeps `progress` up to date. Each decision follows from the data in the
 * service, so a second call completes one that has failed.
 */
export async function restoreZnodes(
  zk: ZooKeeper,
  nodes: readonly Entry[],
  request: RestoreRequest,
  progress: RestoreProgress,
): Promise<void> {
  const { signal } = request
  for (let at = 0; at < nodes.length; at += BATCH_COUNT) {
    const batch = nodes.slice(at, at + BATCH_COUNT)
    const needs = await zk.budget.map(batch, entry => findNeed(zk, entry, request), { signal })
    const unfilled: Entry[] = []
    // The budget sends the writes in order, and the server applies them in order. So each parent
    // is created before its children.
    await writeAll(zk, batch, signal, async (entry, index) => {
      const [path, node] = entry
      const need = needs[index] as Need
      if (need === 'create') {
        const isSplit = fitsOnlyIntoSetData(entry)
        const options = { acl: node.acl.list, ...toCreateOptions(node), signal }
        await zk.create(path, isSplit ? UNFINISHED : node.data, options)
        if (isSplit) unfilled.push(entry)
        else progress.created++
      } else if (need === 'change') {
        await zk.setData(path, node.data, { signal })
        progress.changed++
      } else if (need === 'fill') unfilled.push(entry)
      else if (need === 'unreadable') progress.unreadable.push(path)
      else progress[need]++
    })
    await writeAll(zk, unfilled, signal, async ([path, node]) => {
      await zk.setData(path, node.data, { version: 0, signal })
      progress.created++
    })
  }
}

async function findNeed(
  zk: ZooKeeper,
  [path, node]: Entry,
  { path: top, replaces, signal }: RestoreRequest,
): Promise<Need> {
  // The ancestors of the restored subtree are created if missing, but their data is never changed.
  const isAncestor = path.length < top.length
  try {
    const there = await orAbsent(zk.getData(path, { signal }))
    if (there === undefined) return 'create'
    const data = there.data ?? Buffer.of()
    if (Buffer.compare(data, node.data ?? Buffer.of()) === 0) return 'unchanged'
    if (there.stat.version === 0 && UNFINISHED.equals(data)) return 'fill'
    if (isAncestor) return 'unchanged'
    return replaces ? 'change' : 'left'
  } catch (error) {
    // An earlier run may have created this znode, with an ACL that excludes this session.
    if (!isCode(error, 'noAuth')) throw error
    return isAncestor ? 'unchanged' : 'unreadable'
  }
}

async function writeAll(
  zk: ZooKeeper,
  entries: readonly Entry[],
  signal: AbortSignal,
  write: (entry: Entry, index: number) => Promise<void>,
): Promise<void> {
  // A server closes the connection after a request that is too large. The other writes then fail
  // first, with errors that do not name this cause.
  let tooLarge: unknown
  const send = (entry: Entry, index: number): Promise<void> =>
    write(entry, index).catch((error: unknown) => {
      if (isCode(error, 'marshallingError')) tooLarge = error
      throw error
    })
  await zk.budget.each(entries, send, { signal }).catch((error: unknown) => {
    throw tooLarge ?? error
  })
}

/**
 * True if a server with the default `jute.maxbuffer` accepts the value in a `setData`, but not in a
 * `create`, which also contains the ACL.
 */
function fitsOnlyIntoSetData([path, node]: Entry): boolean {
  // The numbers are the sizes of the header, the lengths and the other fixed fields.
  const setBytes = 20 + Buffer.byteLength(path) + node.dataLength
  const moreBytes = node.acl.list.reduce(
    (sum, { id }) => sum + 12 + Buffer.byteLength(id.scheme + id.id),
    node.kind === 'ttl' ? 12 : 4,
  )
  return setBytes <= FRAME_BYTES_MAX && setBytes + moreBytes > FRAME_BYTES_MAX
}

/** Returns the ancestors of `top`, from the root down. */
function above(tree: DataTree, top: string): Entry[] {
  const ends = [...top.matchAll(/\//g)].map(({ index }) => index).filter(index => index > 0)
  return ends.flatMap(end => {
    const path = top.slice(0, end)
    const node = tree.get(path)
    return node === undefined ? [] : [[path, node] as const]
  })
}

function toCreateOptions({ kind, ephemeralOwner }: Znode) {
  if (kind === 'container') return { mode: CreateMode.container }
  if (kind !== 'ttl') return {}
  const ttlMs = Number(BigInt.asUintN(TTL_BITS, ephemeralOwner))
  return { mode: CreateMode.persistentWithTtl, ttlMs }
}

/**
 * Finds the parents of sequential znodes whose sequence counter is lower in the running ensemble
 * than in the backup. This function only reads.
 */
export async function findCounterGaps(
  zk: ZooKeeper,
  nodes: readonly Entry[],
  signal?: AbortSignal,
): Promise<readonly CounterGap[]> {
  const parents = nodes.filter(([, node]) => node.childNames().some(name => SEQUENTIAL.test(name)))
  const stats = await zk.budget.map(parents, ([path]) => zk.exists(path, { signal }), { signal })
  const gaps: CounterGap[] = []
  for (const [at, [path, node]] of parents.entries()) {
    const stat = stats[at]
    // Compute the parent's sequence counter, which is the number of children that were ever
    // created. `cversion` in a Stat is creates plus deletes, and `numChildren` is creates minus
    // deletes. Their sum is therefore twice the number of creates. The sum wraps at 32 bits.
    const current = stat === undefined ? 0 : ((stat.cversion + stat.numChildren) >>> 0) / 2
    const wanted = node.cversion
    if (current < wanted) gaps.push({ path, wanted, missing: wanted - current })
  }
  return gaps
}

/**
 * Raises the counters from which parent znodes number their sequential children. A client cannot
 * set such a counter, so this repeatedly creates and deletes a placeholder child.
 */
export function advanceCounters(
  zk: ZooKeeper,
  gaps: readonly CounterGap[],
  signal: AbortSignal,
): Promise<void> {
  const options = { signal, runningMax: COUNTERS_AT_ONCE }
  return zk.budget.each(gaps, gap => advanceCounter(zk, gap, signal), options)
}

async function advanceCounter(
  zk: ZooKeeper,
  { path, missing }: CounterGap,
  signal: AbortSignal,
): Promise<void> {
  const child = `${path}/${PLACEHOLDER}`
  const body = { path: child, data: null, acl: OPEN_ACL_UNSAFE, flags: 0 }
  const pair: readonly MultiOp[] = [
    { type: OpCode.create, body },
    { type: OpCode.delete, body: { path: child, version: -1 } },
  ]
  const fitting = Math.floor(STEPS_BYTES_MAX / (STEP_BYTES + 2 * Buffer.byteLength(child)))
  const steps = Math.max(1, Math.min(fitting, STEPS_MAX))
  for (let left = missing; left > 0; left -= steps) {
    await zk.multi(Array.from({ length: Math.min(left, steps) }, () => pair).flat(), { signal })
  }
}
