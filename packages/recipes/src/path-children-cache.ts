/**
 * Keeps a znode's children and their data up to date in memory (Curator `PathChildrenCache`). It
 * has the guarantees of `TreeCache`.
 */
import type { CallOptions, ZooKeeper } from '@baton/client'
import { checkListener, checkRecipe } from './report.ts'
import type { Listener } from './report.ts'
import { TreeCache } from './tree-cache.ts'
import type { CacheEvent, ChildData } from './tree-cache.ts'

export class PathChildrenCache {
  readonly #path: string
  readonly #tree: TreeCache

  constructor(zk: ZooKeeper, path: string, onChange?: Listener<[CacheEvent]>) {
    checkRecipe('PathChildrenCache', zk, path)
    this.#path = path
    this.#tree = new TreeCache(zk, path, { depthMax: 1 })
    if (onChange !== undefined) this.onChange(onChange)
  }

  /** Starts the cache. Resolves when all children have been read for the first time. */
  start(options?: CallOptions): Promise<void> {
    return this.#tree.start(options)
  }

  settled(options?: CallOptions): Promise<void> {
    return this.#tree.settled(options)
  }

  /** The cached children, by name. */
  get children(): ReadonlyMap<string, ChildData> {
    return this.#tree.childrenOf(this.#path)
  }

  /**
   * Registers a listener that is called whenever a child is created, changed or deleted. Returns a
   * function that removes the listener.
   */
  onChange(listener: Listener<[CacheEvent]>): () => void {
    checkListener(listener)
    return this.#tree.onChange(event => {
      return event.node.path === this.#path ? undefined : listener(event)
    })
  }

  /**
   * Registers a listener that is called once for all changes that the cache has read together.
   * Returns a function that removes the listener.
   */
  onSettled(listener: Listener<[]>): () => void {
    return this.#tree.onSettled(listener)
  }

  /** Registers a listener for errors in the background. Returns a function that removes it. */
  onError(listener: Listener<[Error]>): () => void {
    return this.#tree.onError(listener)
  }

  close(): void {
    this.#tree.close()
  }
}
