import type { DataTree } from '../core/tree/data-tree.ts'

export type Znode = NonNullable<ReturnType<DataTree['get']>>

/** Yields the znode at `path` and all its descendants, depth first and sorted by name. */
export function* walkSubtree(
  tree: DataTree,
  path: string,
): Generator<readonly [path: string, node: Znode]> {
  const node = tree.get(path)
  if (node === undefined) return
  yield [path, node]
  const prefix = path === '/' ? '' : path
  for (const name of [...node.childNames()].sort()) yield* walkSubtree(tree, `${prefix}/${name}`)
}

/**
 * Returns true for /zookeeper and its descendants. These znodes are special because each server
 * updates the quota usage and the ensemble's membership in them locally, without a txn.
 */
export function isSystemPath(path: string): boolean {
  return path === '/zookeeper' || path.startsWith('/zookeeper/')
}
