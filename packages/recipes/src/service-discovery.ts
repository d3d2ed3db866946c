/**
 * Registers service instances and finds them by name. It is compatible with Curator's
 * `ServiceDiscovery`, so Java and Node programs find each other.
 *
 * An instance is listed while its program runs, and is registered again after any outage. A listed
 * instance may not respond, because a dead instance stays listed until its session expires.
 */
import { describeValue } from '@baton/client'
import type { CallOptions, ZooKeeper } from '@baton/client'
import { withCallOptions, writeAndSee } from './call-options.ts'
import { childrenOf } from './keep-trying.ts'
import { join, parentOf, uuid } from './own-znode.ts'
import { PersistentNode } from './persistent-node.ts'
import { PIN } from './pin.ts'
import { checkRecipe, Errors, report } from './report.ts'
import type { Listener, Listeners } from './report.ts'
import { decodeInstance, encodeInstance } from './service-instance.ts'
import type { FoundInstance, ServiceInstance } from './service-instance.ts'
import { TreeCache } from './tree-cache.ts'
import type { ChildData } from './tree-cache.ts'

/**
 * `close` removes this many instances at a time. It cannot wait for the client's budget, because
 * caches may hold that for a whole outage.
 */
const REMOVALS_MAX = 1_000

export class ServiceDiscovery<T = unknown> {
  readonly #zk: ZooKeeper
  readonly #path: string
  readonly #own = new Map<string, { readonly node: PersistentNode; readonly mode: string }>()
  /** The open results of `find`, each with the path of its service. */
  readonly #views = new Map<TreeCache, { service: string; cache: ServiceCache<T> }>()
  readonly #errors: Errors

  constructor(zk: ZooKeeper, path: string) {
    checkRecipe('ServiceDiscovery', zk, path)
    this.#zk = zk
    this.#path = path
    this.#errors = new Errors(zk, `ServiceDiscovery ${path}`)
  }

  /**
   * Registers an instance, or updates it if its ID is already registered. Resolves with the ID once
   * other programs can find the instance, and the results of this object's `find` list it.
   */
  async register(instance: ServiceInstance<T>, options: CallOptions = {}): Promise<string> {
    const zk = this.#zk
    const { name, id = uuid(zk) } = instance
    const { data, mode } = encodeInstance({ ...instance, id }, zk.runtime.clock.wallTime())
    const path = join(this.#pathOf(name), id)
    const subject = { operation: 'register', path, view: { catchUp: () => this.#catchUp(path) } }
    const known = this.#own.get(path)
    if (known !== undefined && !known.node.isClosed) {
      if (known.mode !== mode) {
        throw new RangeError(`${path} is registered with another serviceType; unregister it first`)
      }
      await writeAndSee(zk, subject, options, signal => known.node.setData(data, { signal }))
      return id
    }
    const node = new PersistentNode(zk, path, data, { mode }).asMember()
    node.onError(error => this.#errors.tell(error))
    this.#own.set(path, { node, mode })
    try {
      await writeAndSee(zk, subject, options, signal => node.start({ signal }))
    } catch (error) {
      // The caller may not know the ID, and then could never unregister the instance.
      this.#remove(node).catch((failure: unknown) => report(zk, `deleting ${path}`, failure))
      throw error
    }
    return id
  }

  async unregister({ name, id }: { readonly name: string; readonly id: string }): Promise<void> {
    if (name === undefined || id === undefined) {
      const problem = 'expected { name, id }, with the ID that register has returned'
      report(this.#zk, `unregistering from ${this.#path}`, new RangeError(problem))
    }
    const known = this.#own.get(join(join(this.#path, name), id))
    if (known !== undefined) await this.#remove(known.node)
  }

  #pathOf(name: string): string {
    if (name !== undefined && typeof name !== 'object') return join(this.#path, name)
    throw new RangeError(`the name of a service is ${describeValue(name)}; expected a text`)
  }

  async #remove(node: PersistentNode): Promise<void> {
    await node.close()
    if (this.#own.get(node.path)?.node === node) this.#own.delete(node.path)
    // A program must be able to end during an outage, so wait for the views only while connected.
    if (this.#zk.state !== 'connected') return
    let forget = (): void => {}
    const disconnected = new Promise(resolve => (forget = this.#zk.onState(resolve)))
    await Promise.race([this.#catchUp(node.path), disconnected]).finally(forget)
  }

  /** Brings the views up to date that list the instance at `path`. */
  #catchUp(path: string): Promise<unknown> {
    const views = [...this.#views].filter(([, { service }]) => service === parentOf(path))
    return Promise.all(views.map(([tree]) => tree.catchUp()))
  }

  /** Lists the names of the services that are or were registered. */
  names(options: CallOptions = {}): Promise<readonly string[]> {
    const [zk, path] = [this.#zk, this.#path]
    const list = async (signal: AbortSignal): Promise<readonly string[]> =>
      (await childrenOf(zk, path, { signal })).filter(name => name !== PIN)
    return withCallOptions(zk, { operation: 'names', path }, options, list)
  }

  /**
   * Returns a cache that keeps the list of a service's instances up to date. The promise resolves
   * when the instances have been read for the first time.
   */
  async find(
    name: string,
    onChange?: Listener<[readonly FoundInstance<T>[]]>,
    options?: CallOptions,
  ): Promise<ServiceCache<T>> {
    const path = this.#pathOf(name)
    const tree = new TreeCache(this.#zk, path, { depthMax: 1 })
    const onClose = (): void => void this.#views.delete(tree)
    const cache = new ServiceCache<T>(
      this.#zk,
      { path, tree, onClose },
      this.#errors.listeners(onChange),
    )
    tree.onError(error => this.#errors.tell(error))
    this.#views.set(tree, { service: path, cache })
    try {
      await tree.start(options)
      return cache
    } catch (error) {
      cache.close()
      throw error
    }
  }

  /** Registers a listener for errors in the background. Returns a function that removes it. */
  onError(listener: Listener<[Error]>): () => void {
    return this.#errors.add(listener)
  }

  /**
   * Unregisters all instances that were registered through this object, and closes the results of
   * `find`, which keep their last list.
   */
  async close(): Promise<void> {
    const views = [...this.#views.values()]
    const left = [...this.#own.values()]
    const batches: Promise<unknown>[] = []
    try {
      while (left.length > 0) {
        const batch = Promise.all(
          left.splice(0, REMOVALS_MAX).map(({ node }) => this.#remove(node)),
        )
        batches.push(batch)
        const ended = Promise.allSettled([batch])
        // In an outage, each batch would take a whole session timeout.
        if (this.#zk.state === 'connected') await ended
      }
      await Promise.all(batches)
    } finally {
      for (const { cache } of views) cache.closeWithDiscovery()
    }
  }
}

interface Source {
  readonly path: string
  readonly tree: TreeCache
  onClose(): void
}

/** The current instances of one service, kept up to date in memory. */
export class ServiceCache<T = unknown> {
  readonly #zk: ZooKeeper
  readonly #source: Source
  readonly #parsed = new WeakMap<ChildData, readonly FoundInstance<T>[]>()
  #nextAt = 0
  #warnsOfUse = false
  #instances: readonly FoundInstance<T>[] = []

  /** @internal */
  constructor(zk: ZooKeeper, source: Source, listeners: Listeners<[readonly FoundInstance<T>[]]>) {
    const { path, tree } = source
    this.#zk = zk
    this.#source = source
    tree.onSettled(() => {
      this.#instances = [...tree.childrenOf(path).values()].flatMap(node => {
        const parsed = this.#parsed.get(node) ?? this.#parse(node)
        this.#parsed.set(node, parsed)
        return parsed
      })
      listeners.tell(this.#instances)
    })
  }

  get instances(): readonly FoundInstance<T>[] {
    if (this.#warnsOfUse) {
      this.#warnsOfUse = false
      const problem = 'its ServiceDiscovery was closed; call `find` again for a current list'
      report(this.#zk, `updating the instances of ${this.#source.path}`, new Error(problem))
    }
    return this.#instances
  }

  /** Picks the next enabled instance in round-robin order. Returns undefined if there is none. */
  next(): FoundInstance<T> | undefined {
    const enabled = this.instances.filter(instance => instance.enabled !== false)
    return enabled[this.#nextAt++ % enabled.length]
  }

  close(): void {
    this.#source.tree.close()
    this.#source.onClose()
  }

  /** @internal Like `close`, but the program is warned if it still relies on the list. */
  closeWithDiscovery(): void {
    this.close()
    this.#warnsOfUse = true
  }

  /** Logs invalid data and returns no instance for it, so that the others can still be listed. */
  #parse({ path, data }: ChildData): readonly FoundInstance<T>[] {
    try {
      return [decodeInstance(data)]
    } catch (error) {
      report(this.#zk, `reading the service instance ${path}`, error)
      return []
    }
  }
}
