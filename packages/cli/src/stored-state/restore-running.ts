/**
 * Brings znodes of a backup back into a service that runs, by ordinary writes of a client. Ephemeral
 * znodes are left out: their sessions are gone. What the backup does not have stays.
 *
 * A sequential znode is named by how many children its parent ever had. A parent that is made again
 * would begin at zero, and meet the names that came back. So it gets as many children as it had, and
 * loses them at once.
 */
import { orAbsent } from '@baton/client'
import type { MultiOp, ZooKeeper } from '@baton/client'
import { CreateMode, OpCode, OPEN_ACL_UNSAFE } from '@baton/jute'
import type { DataTree } from '@baton/server'
import { below, isOwn, type Znode } from './znodes.ts'

export interface Brought {
  created: number
  changed: number
  /** With other data than in the backup, and left so. */
  left: number
}

const BATCH_COUNT = 200
const SEQUENTIAL = /\d{10}$/
const PLACEHOLDER = 'baton-restore'
const TTL_BITS = 40

export async function restoreRunning(
  zk: ZooKeeper,
  tree: DataTree,
  { path: top, replaces }: { readonly path: string; readonly replaces: boolean },
): Promise<Brought> {
  const brought: Brought = { created: 0, changed: 0, left: 0 }
  const nodes = [...above(tree, top), ...below(tree, top)].filter(
    ([path, node]) => path !== '/' && !isOwn(path) && node.kind !== 'ephemeral',
  )
  for (let at = 0; at < nodes.length; at += BATCH_COUNT) {
    const batch = nodes.slice(at, at + BATCH_COUNT)
    const found = await Promise.all(batch.map(([path]) => orAbsent(zk.getData(path))))
    // One session's writes are done in their order, so parents come first.
    const writes = batch.map(([path, node], index) => {
      const there = found[index]
      if (there === undefined) {
        brought.created++
        return zk.create(path, node.data, { acl: node.acl.list, ...modeOf(node) })
      }
      const isSame = Buffer.compare(there.data ?? Buffer.of(), node.data ?? Buffer.of()) === 0
      // A znode above `top` is only made where it is missing.
      if (isSame || path.length < top.length) return undefined
      brought[replaces ? 'changed' : 'left']++
      return replaces ? zk.setData(path, node.data) : undefined
    })
    await Promise.all(writes)
  }
  for (const [path, node] of nodes) {
    if ([...node.childNames()].some(name => SEQUENTIAL.test(name))) await countOn(zk, path, node)
  }
  return brought
}

/** The znodes above `top`, from the root down. */
function above(tree: DataTree, top: string): (readonly [path: string, node: Znode])[] {
  const ends = [...top.matchAll(/\//g)].map(({ index }) => index).filter(index => index > 0)
  return ends.flatMap(end => {
    const path = top.slice(0, end)
    const node = tree.get(path)
    return node === undefined ? [] : [[path, node] as const]
  })
}

function modeOf({ kind, ephemeralOwner }: Znode) {
  if (kind === 'container') return { mode: CreateMode.container }
  if (kind !== 'ttl') return {}
  const ttlMs = Number(BigInt.asUintN(TTL_BITS, ephemeralOwner))
  return { mode: CreateMode.persistentWithTtl, ttlMs }
}

async function countOn(zk: ZooKeeper, path: string, { cversion }: Znode): Promise<void> {
  const stat = await zk.exists(path)
  if (stat === undefined) return
  // What clients see is creates and deletes together.
  let missing = cversion - (stat.cversion + stat.numChildren) / 2
  const child = `${path}/${PLACEHOLDER}`
  const body = { path: child, data: null, acl: OPEN_ACL_UNSAFE, flags: 0 }
  const pair: readonly MultiOp[] = [
    { type: OpCode.create, body },
    { type: OpCode.delete, body: { path: child, version: -1 } },
  ]
  for (; missing > 0; missing -= BATCH_COUNT) {
    const count = Math.min(missing, BATCH_COUNT)
    await zk.multi(Array.from({ length: count }, () => pair).flat())
  }
}
