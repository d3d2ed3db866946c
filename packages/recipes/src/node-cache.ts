/**
 * Keeps one znode's data up to date in memory (Curator `NodeCache`). It has the same guarantees as
 * `TreeCache`.
 */
import type { CallOptions, ZooKeeper } from '@baton/client'
import { checkListener } from './report.ts'
import type { Listener } from './report.ts'
import { TreeCache } from './tree-cache.ts'
import type { ChildData } from './tree-cache.ts'

export class NodeCache {
  readonly #path: string
  readonly #tree: TreeCache

  constructor(zk: ZooKeeper, path: string, onChange?: Listener<[ChildData | undefined]>) {
    this.#path = path
    this.#tree = new TreeCache(zk, path, { depthMax: 0 })
    if (onChange !== undefined) this.onChange(onChange)
  }

  /** Resolves when the znode has been read, or is known to be absent. */
  start(options?: CallOptions): Promise<void> {
    return this.#tree.start(options)
  }

  settled(options?: CallOptions): Promise<void> {
    return this.#tree.settled(options)
  }

  /** The cached znode, or undefined if it does not exist. */
  get node(): ChildData | undefined {
    return this.#tree.get(this.#path)
  }

  /** Calls `listener` after each later change. Returns a function that removes the listener. */
  onChange(listener: Listener<[ChildData | undefined]>): () => void {
    checkListener(listener)
    return this.#tree.onChange(({ type, node }) => listener(type === 'deleted' ? undefined : node))
  }

  close(): void {
    this.#tree.close()
  }
}
