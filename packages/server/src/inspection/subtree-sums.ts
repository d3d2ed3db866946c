/** Counts the znodes and the bytes of each subtree. */
import type { DataTree } from '../core/tree/data-tree.ts'
import { walkSubtree } from './znodes.ts'

interface Sum {
  readonly path: string
  znodes: number
  dataBytes: number
}

export function sumSubtrees(tree: DataTree, top: string, depth: number): readonly Sum[] {
  const sums: Sum[] = []
  /** The running totals for the subtrees of the current znode's ancestors, from `top` down. */
  const above: Sum[] = []
  const levelOf = (path: string): number => path.split('/').filter(part => part !== '').length
  const topLevel = levelOf(top)
  for (const [path, node] of walkSubtree(tree, top)) {
    const level = levelOf(path) - topLevel
    if (level <= depth) {
      above.length = level
      const sum = { path, znodes: 0, dataBytes: 0 }
      above.push(sum)
      sums.push(sum)
    }
    for (const sum of above) {
      sum.znodes++
      sum.dataBytes += node.dataLength
    }
  }
  return sums.sort((a, b) => b.dataBytes - a.dataBytes || b.znodes - a.znodes)
}
