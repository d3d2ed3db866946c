/**
 * Keeps one znode's data up to date in memory (Curator `NodeCache`). It has the same guarantees as
 * `TreeCache`.
 */
import type { CallOptions, ZooKeeper } from '@baton/client'
import { checkListener, checkRecipe } from './report.ts'
import type { Listener } from './report.ts'
import { TreeCache } from './tree-cache.ts'
import type { ChildData } from './tree-cache.ts'

export class NodeCache {
  readonly #path: string
  readonly #tree: TreeCache

  constructor(zk: ZooKeeper, path: string, onChange?: Listener<[ChildData | undefined]>) {
    checkRecipe('NodeCache', zk, path)
    this.#path = path
    this.#tree = new TreeCache(zk, path, { depthMax: 0 })
    if (onChange !== undefined) this.onChange(onChange)
  }

  /** Starts the cache. Resolves when the znode has been read, or has been found not to exist. */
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

  /**
   * Registers a listener that is called whenever the znode is created, changed or deleted. Returns
   * a function that removes the listener.
   */
  onChange(listener: Listener<[ChildData | undefined]>): () => void {
    checkListener(listener)
    return this.#tree.onChange(({ type, node }) => listener(type === 'deleted' ? undefined : node))
  }

  /** Registers a listener for errors in the background. Returns a function that removes it. */
  onError(listener: Listener<[Error]>): () => void {
    return this.#tree.onError(listener)
  }

  close(): void {
    this.#tree.close()
  }
}
