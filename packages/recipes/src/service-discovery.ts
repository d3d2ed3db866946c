/**
 * Registers service instances and finds them by name. It is compatible with Curator's
 * `ServiceDiscovery`, so Java and Node programs find each other.
 *
 * An instance is listed while its program runs, and is registered again after any outage. A listed
 * instance may not respond, because a dead instance stays listed until its session expires.
 */
import { optionsProblem } from '@baton/client'
import type { CallOptions, Data, ZooKeeper } from '@baton/client'
import { childrenOf } from './keep-trying.ts'
import { join, uuid } from './own-znode.ts'
import { PathChildrenCache } from './path-children-cache.ts'
import { PersistentNode } from './persistent-node.ts'
import { Listeners, report } from './report.ts'
import type { Listener } from './report.ts'

export interface ServiceInstance<T = unknown> {
  /** The name of the service, which all of its instances share. */
  readonly name: string
  /** The unique ID of this instance. Default: a random UUID. */
  readonly id?: string
  readonly address?: string | null
  readonly port?: number | null
  readonly sslPort?: number | null
  /**
   * Application data for the instance, which can be any JSON value. A Java program reads a JSON
   * object as a Map, or as the class that the object's `'@class'` property names.
   */
  readonly payload?: T | null
}

export interface FoundInstance<T = unknown> extends ServiceInstance<T> {
  readonly id: string
  /** The time at which the instance was registered, in milliseconds since 1970. */
  readonly registrationTimeUTC?: number
  /** False if a Java program has registered the instance but disabled it for now. */
  readonly enabled?: boolean
}

/**
 * The fields that `register` accepts. They include the fields that only Curator sets, so that an
 * instance that was found by a lookup can be passed to `register` unchanged.
 */
const INSTANCE = {
  name: true,
  id: true,
  address: true,
  port: true,
  sslPort: true,
  payload: true,
  registrationTimeUTC: true,
  enabled: true,
  serviceType: true,
  uriSpec: true,
}

export class ServiceDiscovery<T = unknown> {
  readonly #zk: ZooKeeper
  readonly #path: string
  readonly #own = new Map<string, PersistentNode>()

  constructor(zk: ZooKeeper, path: string) {
    this.#zk = zk
    this.#path = path
  }

  /**
   * Registers an instance, or updates it if its ID is already registered. Resolves with the ID once
   * other programs can find the instance.
   */
  async register(instance: ServiceInstance<T>, options: CallOptions = {}): Promise<string> {
    const problem = optionsProblem(instance, INSTANCE)
    if (problem !== undefined) throw new RangeError(`the instance of ${instance.name}: ${problem}`)
    const { name, id = uuid(this.#zk), address = null, port = null, sslPort = null } = instance
    const written = {
      name,
      id,
      address,
      port,
      sslPort,
      payload: typed(instance.payload ?? null),
      registrationTimeUTC: this.#zk.runtime.clock.wallTime(),
      serviceType: 'DYNAMIC',
      uriSpec: null,
    }
    const data = Buffer.from(JSON.stringify(written))
    const path = join(join(this.#path, name), id)
    const known = this.#own.get(path)
    if (known !== undefined) {
      await known.setData(data, options)
      return id
    }
    const node = new PersistentNode(this.#zk, path, data)
    this.#own.set(path, node)
    try {
      await node.start(options)
    } catch (error) {
      // Remove the failed registration from this object, so that the next `register` call for the
      // same instance starts from the beginning.
      this.#own.delete(path)
      await node.close()
      throw error
    }
    return id
  }

  async unregister({ name, id }: { readonly name: string; readonly id: string }): Promise<void> {
    const path = join(join(this.#path, name), id)
    await this.#own.get(path)?.close()
    this.#own.delete(path)
  }

  /** Lists the names of the services that are or were registered. */
  names(options: CallOptions = {}): Promise<readonly string[]> {
    return childrenOf(this.#zk, this.#path, options)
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
    const cache = new ServiceCache<T>(this.#zk, join(this.#path, name), onChange)
    try {
      await cache.start(options)
      return cache
    } catch (error) {
      cache.close()
      throw error
    }
  }

  /** Unregisters all instances that were registered through this object. */
  async close(): Promise<void> {
    const nodes = [...this.#own.values()]
    this.#own.clear()
    await Promise.all(nodes.map(node => node.close()))
  }
}

/** The current instances of one service, kept up to date in memory. */
export class ServiceCache<T = unknown> {
  readonly #zk: ZooKeeper
  readonly #cache: PathChildrenCache
  #nextAt = 0
  #instances: readonly FoundInstance<T>[] = []

  /** @internal */
  constructor(zk: ZooKeeper, path: string, onChange?: Listener<[readonly FoundInstance<T>[]]>) {
    this.#zk = zk
    const listeners = new Listeners(zk, `ServiceCache ${path}`, onChange)
    this.#cache = new PathChildrenCache(zk, path)
    this.#cache.onSettled(() => {
      this.#instances = this.#readAll()
      listeners.tell(this.#instances)
    })
  }

  /** @internal */
  start(options?: CallOptions): Promise<void> {
    return this.#cache.start(options)
  }

  get instances(): readonly FoundInstance<T>[] {
    return this.#instances
  }

  /** Picks the next enabled instance in round-robin order. Returns undefined if there is none. */
  next(): FoundInstance<T> | undefined {
    const enabled = this.#instances.filter(instance => instance.enabled !== false)
    return enabled[this.#nextAt++ % enabled.length]
  }

  close(): void {
    this.#cache.close()
  }

  #readAll(): readonly FoundInstance<T>[] {
    const found = [...this.#cache.children.values()].map(({ path, data }) => this.#read(path, data))
    return found.filter(instance => instance !== undefined)
  }

  /**
   * Parses the JSON data in the znode of one service instance. If the data is invalid, the method
   * logs the error and returns undefined, so that the other instances can still be listed.
   */
  #read(path: string, data: Data): FoundInstance<T> | undefined {
    try {
      const found = JSON.parse(String(data ?? '')) as FoundInstance<T>
      return { ...found, payload: untyped(found.payload) as T }
    } catch (error) {
      report(this.#zk, `reading the service instance ${path}`, error)
      return undefined
    }
  }
}

/**
 * If the payload of a service instance is an array, wraps it together with a Java class name, as
 * Curator's JSON format requires. Without the class name, a Java program fails to parse this
 * instance, and its whole lookup of the service fails.
 */
function typed(payload: unknown): unknown {
  return Array.isArray(payload) ? ['java.util.ArrayList', payload] : payload
}

function untyped(payload: unknown): unknown {
  const isTyped = Array.isArray(payload) && payload.length === 2 && isJavaClass(payload[0])
  return isTyped ? (payload[1] as unknown) : payload
}

/** True for a Java class name such as `java.lang.Long`, `[I` or `[Ljava.lang.String;`. */
function isJavaClass(name: unknown): boolean {
  return typeof name === 'string' && /^(\[+([A-Z]|L.+;)|[\w$]+(\.[\w$]+)+)$/.test(name)
}
