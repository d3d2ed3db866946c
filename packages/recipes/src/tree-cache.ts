/**
 * Keeps a znode and its descendants up to date in memory (Curator `TreeCache`).
 *
 * Listeners stay registered and always see the latest state of each znode, but may miss
 * intermediate states. After an outage or a new session, the cache catches up. It can lag behind
 * the servers; to bring it up to date, call `ZooKeeper.sync` on the same client and then
 * `settled()`.
 *
 * The cache uses ordinary one-time watches, which every server version supports. When a watch
 * fires, its znode is read again. Several events for the same znode are combined into one read.
 */
import { checkOptions, isCode } from '@baton/client'
import type { CallOptions, Data, Stat, WatchedEvent, ZooKeeper } from '@baton/client'
import { orAbort, withCallOptions } from './call-options.ts'
import { ifThere, keepTrying } from './keep-trying.ts'
import { join, nameOf, parentOf } from './own-znode.ts'
import { Listeners, report, wasClosed } from './report.ts'
import type { Listener } from './report.ts'

export interface ChildData {
  readonly path: string
  readonly data: Data
  readonly stat: Stat
}

export interface CacheEvent {
  readonly type: 'created' | 'changed' | 'deleted'
  /** The znode's new state, or its last known state if it was deleted. */
  readonly node: ChildData
  /** The znode's previous state. It is set only for `changed`. */
  readonly previous?: ChildData
}

export interface TreeCacheOptions {
  readonly onChange?: Listener<[CacheEvent]>
  /** How many levels below the root znode to cache. Default: all levels. */
  readonly depthMax?: number
}

interface Entry {
  node: ChildData
  readonly children: Set<string>
}

/**
 * The maximum number of znodes that the cache reads at the same time. Without a limit, a large tree
 * would fill the client's request queue.
 */
const READS_MAX = 256

export class TreeCache {
  readonly #zk: ZooKeeper
  readonly #root: string
  readonly #depthMax: number
  readonly #listeners: Listeners<[CacheEvent]>
  readonly #settledListeners: Listeners<[]>
  /** True if a change was reported since the `onSettled` listeners were last called. */
  #hasChanges = false
  readonly #entries = new Map<string, Entry>()
  readonly #stale = new Set<string>()
  readonly #reading = new Set<string>()
  readonly #ends = new AbortController()
  #waiting: { readonly resolve: () => void; readonly reject: (error: unknown) => void }[] = []
  /**
   * The error that stopped the cache. It is set when the client has ended and will not reconnect.
   */
  #failure: unknown
  /**
   * Maps the path of each znode that could not be read to the error. The cache tries to read such a
   * znode again when it next changes.
   */
  readonly #unread = new Map<string, unknown>()
  #hasStarted = false

  constructor(zk: ZooKeeper, path: string, options: TreeCacheOptions = {}) {
    checkOptions(`TreeCache ${path}`, options, { onChange: true, depthMax: true })
    const { onChange, depthMax } = options
    this.#zk = zk
    this.#root = path
    this.#depthMax = depthMax ?? Number.POSITIVE_INFINITY
    this.#listeners = new Listeners(zk, this.#name, onChange)
    this.#settledListeners = new Listeners(zk, this.#name)
  }

  get #name(): string {
    return `the cache of ${this.#root}`
  }

  /**
   * Starts the cache. Resolves when the whole tree has been read and reported to the listeners.
   * Rejects if a znode cannot be read, for example if its child list exceeds the client's
   * `responseBytesMax`. If the `signal` option aborts or `timeoutMs` expires, the promise rejects,
   * but the cache keeps reading until it is closed.
   */
  start(options?: CallOptions): Promise<void> {
    if (this.#hasStarted) throw new Error(`${this.#name} was already started`)
    this.#hasStarted = true
    this.#mark(this.#root)
    return this.settled(options)
  }

  /** Resolves when the cache reflects every watch event that the client has received. */
  settled(options?: CallOptions): Promise<void> {
    if (options === undefined) return this.#whenSettled()
    const subject = { operation: 'read into the cache', path: this.#root }
    return withCallOptions(this.#zk, subject, options, ends => orAbort(ends, this.#whenSettled()))
  }

  #whenSettled(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject })
      if (this.#isSettled || this.#failure !== undefined) this.#answerWaiting()
    })
  }

  get(path: string): ChildData | undefined {
    return this.#entries.get(path)?.node
  }

  /** Returns the cached children of a znode, by name. */
  childrenOf(path: string): ReadonlyMap<string, ChildData> {
    const found = new Map<string, ChildData>()
    for (const name of this.#entries.get(path)?.children ?? []) {
      const node = this.get(join(path, name))
      if (node !== undefined) found.set(name, node)
    }
    return found
  }

  /** Returns all cached znodes, by path. */
  entries(): ReadonlyMap<string, ChildData> {
    return new Map([...this.#entries].map(([path, { node }]) => [path, node]))
  }

  /**
   * Registers a listener that is called whenever a cached znode is created, changed or deleted.
   * Returns a function that removes the listener.
   */
  onChange(listener: Listener<[CacheEvent]>): () => void {
    return this.#listeners.add(listener)
  }

  /**
   * Registers a listener that is called once after a series of changes, when the cache has no more
   * znodes to read. Returns a function that removes the listener.
   */
  onSettled(listener: Listener<[]>): () => void {
    return this.#settledListeners.add(listener)
  }

  /** Stops updating the cache and removes all listeners. The cached data stays readable. */
  close(): void {
    if (this.#ends.signal.aborted) return
    this.#ends.abort(new Error(`${this.#name} was closed`))
    this.#listeners.clear()
    this.#settledListeners.clear()
    this.#stale.clear()
    this.#unread.clear()
    for (const path of [this.#root, ...this.#entries.keys()]) this.#zk.unwatch(path, this.#watch)
    this.#tellSettled()
  }

  readonly #watch = (event: WatchedEvent): void => this.#mark(event.path)

  #mark(path: string): void {
    if (this.#ends.signal.aborted) return
    this.#stale.add(path)
    this.#readMore()
  }

  get #isSettled(): boolean {
    return this.#stale.size === 0 && this.#reading.size === 0
  }

  #readMore(): void {
    for (const path of this.#stale) {
      if (this.#reading.size >= READS_MAX) return
      if (this.#reading.has(path)) continue
      this.#stale.delete(path)
      this.#reading.add(path)
      this.#read(path)
        .catch((error: unknown) => this.#onFailure(path, error))
        .finally(() => {
          this.#reading.delete(path)
          this.#readMore()
          if (this.#isSettled) this.#tellSettled()
        })
    }
  }

  #tellSettled(): void {
    if (this.#hasChanges) {
      this.#hasChanges = false
      this.#settledListeners.tell()
    }
    this.#answerWaiting()
  }

  #answerWaiting(): void {
    const waiting = this.#waiting
    this.#waiting = []
    const failure = this.#failure ?? [...this.#unread.values()][0]
    for (const { resolve, reject } of waiting) {
      if (failure === undefined) resolve()
      else reject(failure)
    }
  }

  /**
   * Handles an error from reading a znode. If the znode's ACL denies the read, the znode is left
   * out of the cache. If the client has ended and will not reconnect, the cache stops.
   */
  #onFailure(path: string, error: unknown): void {
    if (this.#ends.signal.aborted) return
    if (isCode(error, 'noAuth')) this.#drop(path)
    else this.#unread.set(path, error)
    if (this.#zk.isOver) {
      const isNews = this.#failure === undefined && !wasClosed(this.#zk)
      this.#failure = error
      if (!isNews) return
    }
    report(this.#zk, `reading ${path} for ${this.#name}`, error)
  }

  async #read(path: string): Promise<void> {
    const zk = this.#zk
    const options = { watch: this.#watch, signal: this.#ends.signal }
    const hasChildren = this.#depthOf(path) < this.#depthMax
    const found = await ifThere(zk, () =>
      Promise.all([
        zk.getData(path, options),
        hasChildren ? zk.getChildren(path, options) : undefined,
      ]),
    )
    if (this.#ends.signal.aborted) return
    this.#unread.delete(path)
    if (found === undefined) return this.#onAbsent(path)
    // Discard the result if the znode no longer belongs in the cache. That happens if its parent
    // was read again in the meantime and no longer lists it as a child.
    if (!this.#isWanted(path)) return this.#zk.unwatch(path, this.#watch)
    const [{ data, stat }, listed] = found
    this.#keep({ path, data, stat })
    if (listed !== undefined) this.#keepChildren(path, listed.children)
  }

  /**
   * Handles a read that found no znode at `path`. The cached child list of the parent might be
   * outdated, so the parent is read again. If `path` is the root of the cache, the method instead
   * sets a watch that fires when the root is created.
   */
  async #onAbsent(path: string): Promise<void> {
    this.#drop(path)
    if (path !== this.#root) return this.#mark(parentOf(path))
    const options = { watch: this.#watch, signal: this.#ends.signal }
    const stat = await keepTrying(this.#zk, () => this.#zk.exists(path, options))
    if (stat !== undefined) this.#mark(path)
  }

  #isWanted(path: string): boolean {
    if (path === this.#root) return true
    return this.#entries.get(parentOf(path))?.children.has(nameOf(path)) === true
  }

  #keep(node: ChildData): void {
    const entry = this.#entries.get(node.path)
    if (entry === undefined) {
      this.#entries.set(node.path, { node, children: new Set() })
      return this.#tell({ type: 'created', node })
    }
    const previous = entry.node
    entry.node = node
    if (previous.stat.mzxid === node.stat.mzxid) return
    this.#tell({ type: 'changed', node, previous })
  }

  #keepChildren(path: string, names: readonly string[]): void {
    const known = this.#entries.get(path)?.children
    if (known === undefined) return
    const present = new Set(names)
    for (const name of known) if (!present.has(name)) this.#drop(join(path, name))
    for (const name of names) {
      if (known.has(name)) continue
      known.add(name)
      this.#mark(join(path, name))
    }
  }

  /** Removes a znode and its descendants from the cache, children first. */
  #drop(path: string): void {
    this.#unread.delete(path)
    this.#entries.get(parentOf(path))?.children.delete(nameOf(path))
    const entry = this.#entries.get(path)
    if (entry === undefined) return
    for (const name of [...entry.children]) this.#drop(join(path, name))
    this.#entries.delete(path)
    this.#zk.unwatch(path, this.#watch)
    this.#tell({ type: 'deleted', node: entry.node })
  }

  #tell(event: CacheEvent): void {
    this.#hasChanges = true
    this.#listeners.tell(event)
  }

  #depthOf(path: string): number {
    if (path === this.#root) return 0
    const below = this.#root === '/' ? path : path.slice(this.#root.length)
    return below.split('/').length - 1
  }
}
