/**
 * Restores znodes from a backup into a running service, with ordinary client writes. Ephemeral
 * znodes are skipped because their sessions are gone. Znodes that are not in the backup stay.
 *
 * A sequential znode is numbered by its parent's sequence counter, which counts all children that
 * were ever created. A recreated parent starts at zero, so new names would collide with restored
 * ones. The only way for a client to advance the counter is to create and delete children. That
 * work grows with the counter and not with the backup, so the caller decides whether to do it.
 */
import { orAbsent } from '@baton/client'
import type { MultiOp, ZooKeeper } from '@baton/client'
import { CreateMode, OpCode, OPEN_ACL_UNSAFE } from '@baton/jute'
import type { DataTree } from '@baton/server'
import { walkSubtree, isSystemPath, type Znode } from '@baton/server/inspection/znodes'

export interface RestoreCounts {
  created: number
  changed: number
  /**
   * The number of existing znodes that were left unchanged although their data differs from the
   * backup.
   */
  left: number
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

const BATCH_COUNT = 200
const SEQUENTIAL = /\d{10}$/
const PLACEHOLDER = 'baton-restore'
const TTL_BITS = 40

/** Lists the znodes to restore for the subtree `top`, each after its parent. */
export function selectZnodes(tree: DataTree, top: string): readonly Entry[] {
  return [...above(tree, top), ...walkSubtree(tree, top)].filter(
    ([path, node]) => path !== '/' && !isSystemPath(path) && node.kind !== 'ephemeral',
  )
}

export async function restoreZnodes(
  zk: ZooKeeper,
  nodes: readonly Entry[],
  { path: top, replaces }: { readonly path: string; readonly replaces: boolean },
): Promise<RestoreCounts> {
  const counts: RestoreCounts = { created: 0, changed: 0, left: 0 }
  for (let at = 0; at < nodes.length; at += BATCH_COUNT) {
    const batch = nodes.slice(at, at + BATCH_COUNT)
    const found = await Promise.all(batch.map(([path]) => orAbsent(zk.getData(path))))
    // These writes can be sent without waiting for each other. The server applies a session's
    // writes in order, so each parent is created before its children.
    const writes = batch.map(([path, node], index) => {
      const there = found[index]
      if (there === undefined) {
        counts.created++
        return zk.create(path, node.data, { acl: node.acl.list, ...toCreateOptions(node) })
      }
      const isSame = Buffer.compare(there.data ?? Buffer.of(), node.data ?? Buffer.of()) === 0
      // Skip a znode whose data already matches the backup. Also skip the ancestors of `top`, the
      // root of the restored subtree: they are created if missing, but their data is never changed.
      if (isSame || path.length < top.length) return undefined
      counts[replaces ? 'changed' : 'left']++
      return replaces ? zk.setData(path, node.data) : undefined
    })
    await Promise.all(writes)
  }
  return counts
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
): Promise<readonly CounterGap[]> {
  const gaps: CounterGap[] = []
  for (const [path, node] of nodes) {
    if (![...node.childNames()].some(name => SEQUENTIAL.test(name))) continue
    const stat = await zk.exists(path)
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
 * Raises the counter from which a parent znode numbers its sequential children. A client cannot set
 * that counter, so this repeatedly creates and deletes a placeholder child.
 */
export async function advanceCounter(zk: ZooKeeper, { path, missing }: CounterGap): Promise<void> {
  const child = `${path}/${PLACEHOLDER}`
  const body = { path: child, data: null, acl: OPEN_ACL_UNSAFE, flags: 0 }
  const pair: readonly MultiOp[] = [
    { type: OpCode.create, body },
    { type: OpCode.delete, body: { path: child, version: -1 } },
  ]
  for (let left = missing; left > 0; left -= BATCH_COUNT) {
    await zk.multi(Array.from({ length: Math.min(left, BATCH_COUNT) }, () => pair).flat())
  }
}
