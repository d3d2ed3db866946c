/**
 * The children of a znode with their data, kept equal to the tree (Curator `PathChildrenCache`); with
 * what `TreeCache` guarantees.
 */
import type { CallOptions, ZooKeeper } from '@baton/client'
import { checkListener } from './report.ts'
import type { Listener } from './report.ts'
import { TreeCache } from './tree-cache.ts'
import type { CacheEvent, ChildData } from './tree-cache.ts'

export class PathChildrenCache {
  readonly #path: string
  readonly #tree: TreeCache

  constructor(zk: ZooKeeper, path: string, onChange?: Listener<[CacheEvent]>) {
    this.#path = path
    this.#tree = new TreeCache(zk, path, { depthMax: 1 })
    if (onChange !== undefined) this.onChange(onChange)
  }

  /** Resolves when all children have been read once. */
  start(options?: CallOptions): Promise<void> {
    return this.#tree.start(options)
  }

  settled(options?: CallOptions): Promise<void> {
    return this.#tree.settled(options)
  }

  /** By their names. */
  get children(): ReadonlyMap<string, ChildData> {
    return this.#tree.childrenOf(this.#path)
  }

  /** Is told of every later change of a child, until the returned function is called. */
  onChange(listener: Listener<[CacheEvent]>): () => void {
    checkListener(listener)
    return this.#tree.onChange(event => {
      return event.node.path === this.#path ? undefined : listener(event)
    })
  }

  /** Is told once of all changes that came together, until the returned function is called. */
  onSettled(listener: Listener<[]>): () => void {
    return this.#tree.onSettled(listener)
  }

  close(): void {
    this.#tree.close()
  }
}
