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
import type { CallOptions, ReadData, Stat, WatchedEvent, ZooKeeper } from '@baton/client'
import { orAbort, withCallOptions } from './call-options.ts'
import { stopWatching } from './changes.ts'
import { ifThere, keepTrying, mayPass, RETRY_MS } from './keep-trying.ts'
import { join, nameOf, parentOf } from './own-znode.ts'
import { pause } from './pause.ts'
import { PIN } from './pin.ts'
import { ReadRounds } from './read-rounds.ts'
import { checkRecipe, Errors, reportNotStarted, wasClosed } from './report.ts'
import type { Listener, Listeners } from './report.ts'

export interface ChildData {
  readonly path: string
  readonly data: ReadData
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

/** The cache checks the ACL of its root after this many pauses of `RETRY_MS`. */
const PAUSES_PER_ACL_CHECK = 5
/** Descendants may be forbidden on purpose and for good, so one retry reads only this many. */
const LEFT_OUT_READS_MAX = 8
/** One retry reads at most this many znodes that could not be read before. */
const RETRIED_READS_MAX = 256

export class TreeCache {
  readonly #zk: ZooKeeper
  readonly #root: string
  readonly #depthMax: number
  readonly #listeners: Listeners<[CacheEvent]>
  readonly #settledListeners: Listeners<[]>
  readonly #errors: Errors
  /** True if a change was reported since the `onSettled` listeners were last called. */
  #hasChanges = false
  readonly #entries = new Map<string, Entry>()
  readonly #rounds: ReadRounds
  /** The paths on which this cache may have a watch. */
  readonly #watched = new Set<string>()
  readonly #ends = new AbortController()
  /** The error of each znode that could not be read, with the oldest attempt first. */
  readonly #unread = new Map<string, Error>()
  /** True if an unread znode has been read since the last retry, so that others may follow. */
  #hasRecovered = false
  #hasStarted = false

  constructor(zk: ZooKeeper, path: string, options: TreeCacheOptions = {}) {
    checkRecipe('TreeCache', zk, path)
    checkOptions(`TreeCache ${path}`, options, { onChange: true, depthMax: true })
    const { onChange, depthMax } = options
    this.#zk = zk
    this.#root = path
    this.#depthMax = depthMax ?? Number.POSITIVE_INFINITY
    this.#errors = new Errors(zk, this.#name)
    this.#listeners = this.#errors.listeners(onChange)
    this.#settledListeners = this.#errors.listeners()
    this.#rounds = new ReadRounds(zk, {
      read: (at, wasStale) => this.#read(at, wasStale).catch(error => this.#onFailure(at, error)),
      onRoundEnd: () => {
        if (this.#hasRecovered) this.#retryUnread()
        this.#tellSettled()
      },
    })
  }

  get #name(): string {
    return `the cache of ${this.#root}`
  }

  /**
   * Starts the cache. Resolves when the whole tree has been read and reported to the listeners.
   * Rejects if a znode cannot be read, except that a descendant whose ACL forbids reading is only
   * left out. After a rejection, the cache keeps trying until it is closed.
   */
  start(options?: CallOptions): Promise<void> {
    this.begin()
    return this.settled(options)
  }

  /** @internal Starts the cache, unless it runs already, and does not wait for it. */
  begin(): void {
    if (this.#hasStarted) return
    this.#hasStarted = true
    this.#rounds.markStale(this.#root)
    void this.#recover()
  }

  /** Resolves when the cache reflects every watch event that the client has received so far. */
  settled(options: CallOptions = {}): Promise<void> {
    if (!this.#hasStarted) reportNotStarted(this.#zk, this.#name)
    const subject = { operation: 'read into the cache', path: this.#root }
    return withCallOptions(this.#zk, subject, options, async signal => {
      await orAbort(signal, this.catchUp())
      for (const [path, error] of this.#unread) if (!this.#isLeftOut(path, error)) throw error
    })
  }

  /** @internal Like `settled`, but never rejects. */
  catchUp(): Promise<void> {
    this.#retryUnread()
    return this.#rounds.caughtUp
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
   * Registers a listener that is called once for all changes that the cache has read together.
   * Returns a function that removes the listener.
   */
  onSettled(listener: Listener<[]>): () => void {
    return this.#settledListeners.add(listener)
  }

  /** Registers a listener for errors in the background. Returns a function that removes it. */
  onError(listener: Listener<[Error]>): () => void {
    return this.#errors.add(listener)
  }

  /** Stops updating the cache and removes all listeners. The cached data stays readable. */
  close(): void {
    if (this.#ends.signal.aborted) return
    this.#ends.abort(new Error(`${this.#name} was closed`))
    this.#listeners.clear()
    this.#settledListeners.clear()
    this.#errors.clear()
    this.#unread.clear()
    void stopWatching(this.#zk, [...this.#watched], this.#watch)
    this.#watched.clear()
  }

  readonly #watch = (event: WatchedEvent): void => this.#rounds.markStale(event.path)

  /** Looks for the changes that no watch reports, until the cache or the client ends. */
  async #recover(): Promise<void> {
    for (let count = 1; await pause(this.#zk, RETRY_MS, this.#ends.signal); count += 1) {
      this.#retryUnread()
      if (count % PAUSES_PER_ACL_CHECK === 0 && (await this.#hasNewAcl())) {
        for (const path of [this.#root, ...this.#entries.keys()]) this.#rounds.markStale(path)
      }
    }
    // If the session has ended for good, this read fails, and the listeners learn why.
    if (!wasClosed(this.#zk)) this.#rounds.markStale(this.#root)
  }

  #retryUnread(): void {
    let leftOutCount = this.#hasRecovered ? RETRIED_READS_MAX : LEFT_OUT_READS_MAX
    this.#hasRecovered = false
    const due = [...this.#unread].filter(([path, error]) =>
      this.#isLeftOut(path, error) ? leftOutCount-- > 0 : mayPass(this.#zk, error),
    )
    for (const [path] of due.slice(0, RETRIED_READS_MAX)) this.#rounds.markStale(path)
  }

  /**
   * True if the root's ACL has changed since the root was read. If a znode changes while its ACL
   * forbids reading, the server drops the watch without sending an event.
   */
  async #hasNewAcl(): Promise<boolean> {
    if (this.#unread.has(this.#root)) return false
    try {
      // A program may have thousands of caches, which all check at the same time.
      const [zk, options] = [this.#zk, { signal: this.#ends.signal }]
      const [stat] = await zk.budget.map([this.#root], path => zk.exists(path, options), options)
      const known = this.get(this.#root)?.stat
      return stat?.aversion !== known?.aversion || stat?.czxid !== known?.czxid
    } catch (error) {
      // Other errors say nothing about the ACL, and the next check follows soon.
      return isCode(error, 'noAuth')
    }
  }

  #tellSettled(): void {
    if (!this.#hasChanges) return
    this.#hasChanges = false
    this.#settledListeners.tell()
  }

  #isLeftOut(path: string, error: Error): boolean {
    return path !== this.#root && isCode(error, 'noAuth')
  }

  #onFailure(path: string, error: Error): readonly string[] {
    // The end of the client is one error, not one for each znode.
    const at = this.#zk.isOver ? this.#root : path
    if (this.#ends.signal.aborted || !this.#isWanted(at)) return []
    const isNews = !this.#unread.delete(at)
    if (this.#isLeftOut(at, error)) this.#evict(at)
    this.#unread.set(at, error)
    if (isNews && !wasClosed(this.#zk))
      this.#errors.report(`reading ${path} for ${this.#name}`, error)
    return []
  }

  /** Reads a znode, and returns the znodes that must be read next. */
  async #read(path: string, wasStale: boolean): Promise<readonly string[]> {
    const zk = this.#zk
    const { signal } = this.#ends
    if (signal.aborted) return []
    const options = { watch: this.#watch, signal }
    const hasChildren = this.#depthMax === Infinity || this.#depthOf(path) < this.#depthMax
    this.#watched.add(path)
    const found = await ifThere(zk, () =>
      Promise.all([
        zk.getData(path, options),
        hasChildren ? zk.getChildren(path, options) : undefined,
      ]),
    )
    if (signal.aborted) return []
    if (this.#unread.delete(path)) this.#hasRecovered = true
    if (found === undefined) return this.#onAbsent(path, wasStale)
    // Discard the result if the znode no longer belongs in the cache. That happens if its parent
    // was read again in the meantime and no longer lists it as a child.
    if (!this.#isWanted(path)) {
      this.#watched.delete(path)
      void stopWatching(zk, [path], this.#watch)
      return []
    }
    // The znode may have been dropped and listed again while it was read.
    this.#watched.add(path)
    const [{ data, stat }, listed] = found
    this.#keep({ path, data, stat })
    return listed === undefined ? [] : this.#keepChildren(path, listed.children)
  }

  /**
   * Handles a read that found no znode at `path`. The cached child list of the parent might be
   * outdated, so the parent is read again. If `path` is the root of the cache, the method instead
   * sets a watch that fires when the root is created.
   */
  async #onAbsent(path: string, wasStale: boolean): Promise<readonly string[]> {
    const { signal } = this.#ends
    this.#drop(path)
    if (signal.aborted) return []
    if (path === this.#root) {
      this.#watched.add(path)
      const options = { watch: this.#watch, signal }
      return (await keepTrying(this.#zk, () => this.#zk.exists(path, options))) ? [path] : []
    }
    // A round that shows a deletion must also show a replacement that was created before it. For
    // znodes that the round has only discovered, that could go on forever.
    if (wasStale) return [parentOf(path)]
    this.#rounds.markStale(parentOf(path))
    return []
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

  /** Stores the names of a znode's children except a pin, and returns the paths of the new ones. */
  #keepChildren(path: string, names: readonly string[]): readonly string[] {
    const known = this.#entries.get(path)?.children
    if (known === undefined) return []
    const present = new Set(names)
    for (const name of known) if (!present.has(name)) this.#drop(join(path, name))
    const added = names.filter(name => name !== PIN && !known.has(name))
    for (const name of added) known.add(name)
    return added.map(name => join(path, name))
  }

  /** Forgets a znode and its descendants. */
  #drop(path: string): void {
    this.#forget(path)
    this.#evict(path)
  }

  #forget(path: string): void {
    this.#unread.delete(path)
    this.#entries.get(parentOf(path))?.children.delete(nameOf(path))
    if (this.#watched.delete(path)) this.#zk.unwatch(path, this.#watch)
  }

  /** Removes a znode and its descendants, children first. Its parent still knows its name. */
  #evict(top: string): void {
    // A recursion would overflow the stack, because the server accepts trees of any depth.
    const ancestors = [{ path: top, names: this.#entries.get(top)?.children.values() }]
    for (let last = ancestors.at(-1); last !== undefined; last = ancestors.at(-1)) {
      const name = last.names?.next().value
      if (name === undefined) {
        ancestors.pop()
        this.#remove(last.path)
      } else {
        const path = join(last.path, name)
        this.#forget(path)
        ancestors.push({ path, names: this.#entries.get(path)?.children.values() })
      }
    }
  }

  #remove(path: string): void {
    const entry = this.#entries.get(path)
    if (entry === undefined) return
    this.#entries.delete(path)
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
