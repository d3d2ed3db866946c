/**
 * Under which name and at which address a service is up (Curator `ServiceDiscovery`; Java programs
 * find ours, and we find theirs).
 *
 * Guaranteed: an instance is listed while its program lives, and again after any outage. Not
 * guaranteed: that a listed one answers; it may have died within its session time-out.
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
  /** Of the service; many instances have it. */
  readonly name: string
  /** Of this instance alone. Absent: a random one. */
  readonly id?: string
  readonly address?: string | null
  readonly port?: number | null
  readonly sslPort?: number | null
  /** Whatever JSON can hold. To Java an object is a Map, or what it names as `'@class'`. */
  readonly payload?: T | null
}

export interface FoundInstance<T = unknown> extends ServiceInstance<T> {
  readonly id: string
  /** Milliseconds since 1970. */
  readonly registrationTimeUTC?: number
  /** false: a Java program lists it, and wants no calls to it for now. */
  readonly enabled?: boolean
}

/** An instance that was found may be registered again, with the fields that Java adds. */
const INSTANCE = {
  ...{ name: true, id: true, address: true, port: true, sslPort: true, payload: true },
  ...{ registrationTimeUTC: true, enabled: true, serviceType: true, uriSpec: true },
}

export class ServiceDiscovery<T = unknown> {
  readonly #zk: ZooKeeper
  readonly #path: string
  readonly #own = new Map<string, PersistentNode>()

  constructor(zk: ZooKeeper, path: string) {
    this.#zk = zk
    this.#path = path
  }

  /** Resolves with the instance's id when the others can find it. A second call changes it. */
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
      // A later call begins anew.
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

  /** The names under which services are, or were, registered. */
  names(options: CallOptions = {}): Promise<readonly string[]> {
    return childrenOf(this.#zk, this.#path, options)
  }

  /** Who is up under a name, now and from now on. Resolves when it is known. */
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

  /** Takes back all that was registered here. */
  async close(): Promise<void> {
    const nodes = [...this.#own.values()]
    this.#own.clear()
    await Promise.all(nodes.map(node => node.close()))
  }
}

/** The instances of one service, kept equal to the tree. */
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

  /** Each instance after the other, so that the load is shared; undefined: none is up and enabled. */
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

  /** A znode that is no instance hides only itself. */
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
 * Java writes a payload that is no text, truth value, number or object behind the name of its class.
 * A list without one fails there, and with it the search for the whole service.
 */
function typed(payload: unknown): unknown {
  return Array.isArray(payload) ? ['java.util.ArrayList', payload] : payload
}

function untyped(payload: unknown): unknown {
  const isTyped = Array.isArray(payload) && payload.length === 2 && isJavaClass(payload[0])
  return isTyped ? (payload[1] as unknown) : payload
}

/** `java.lang.Long`, or of an array `[I`, `[Ljava.lang.String;`. */
function isJavaClass(name: unknown): boolean {
  return typeof name === 'string' && /^(\[+([A-Z]|L.+;)|[\w$]+(\.[\w$]+)+)$/.test(name)
}
