import type { DataTree } from '../core/tree/data-tree.ts'

export type Znode = NonNullable<ReturnType<DataTree['get']>>

/** Yields the znode at `path` and all its descendants, depth first and sorted by name. */
export function* walkSubtree(
  tree: DataTree,
  path: string,
): Generator<readonly [path: string, node: Znode]> {
  // A recursion would overflow the stack, because the server accepts trees of any depth.
  const waiting = [path]
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    const node = tree.get(next)
    if (node === undefined) continue
    yield [next, node]
    const prefix = next === '/' ? '' : next
    for (const name of [...node.childNames()].sort().reverse()) waiting.push(`${prefix}/${name}`)
  }
}

/**
 * Returns true for /zookeeper and its descendants. These znodes are special because each server
 * updates the quota usage and the ensemble's membership in them locally, without a txn.
 */
export function isSystemPath(path: string): boolean {
  return path === '/zookeeper' || path.startsWith('/zookeeper/')
}
