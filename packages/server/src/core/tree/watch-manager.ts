/**
 * A table of watches by path (ZooKeeper 3.9 `WatchManager`). A tree has one for data watches and
 * one for child watches.
 *
 * A watch is identified by its path and its watcher, so setting it twice yields one event. It can
 * have several modes at once (ZOOKEEPER-4466): standard (removed when it fires), persistent, and
 * persistent recursive (which also covers all descendants). Each watcher gets an event at most
 * once. The watchers of the path come first, in the order of registration, and then the recursive
 * watchers of its ancestors, nearest first.
 */
import type { ACL, EventType } from '@baton/jute'

/** A client connection that receives watch events. Watchers are compared by identity. */
export interface Watcher {
  readonly sessionId: bigint
  /** Sends the buffered output, and then closes the connection. */
  close(reason: string): void
  process(event: WatchEvent): void
}

/** A watch event. The same object is passed to every watcher that receives the event. */
export interface WatchEvent {
  readonly type: EventType
  /** The path of the znode that changed, even for a recursive watch on an ancestor. */
  readonly path: string
  /**
   * The zxid of the txn that caused the event, or -1 for a missed event that setWatches reports.
   */
  readonly zxid: number
  /**
   * The znode's ACL. A watcher without the READ permission must not get the event (CVE-2024-23944).
   * If undefined, every watcher gets it.
   */
  readonly acl: readonly ACL[] | undefined
  /** The encoded frame. The first connection that sends the event caches it here. */
  encoded: Uint8Array | undefined
}

export const WatchMode = { standard: 1, persistent: 2, recursive: 4 } as const
export const ALL_MODES = WatchMode.standard | WatchMode.persistent | WatchMode.recursive
const NO_WATCHERS: ReadonlyMap<Watcher, number> = new Map()

export class WatchManager {
  /** The bitmask of modes, by path and then by watcher. */
  readonly #table = new Map<string, Map<Watcher, number>>()
  readonly #pathsOf = new Map<Watcher, Set<string>>()
  #recursiveCount = 0
  #size = 0

  /** The number of watches, which are pairs of a path and a watcher. */
  get size(): number {
    return this.#size
  }
  get watcherCount(): number {
    return this.#pathsOf.size
  }
  get pathCount(): number {
    return this.#table.size
  }

  add(path: string, watcher: Watcher, mode: number = WatchMode.standard): void {
    let watchers = this.#table.get(path)
    if (watchers === undefined) {
      watchers = new Map()
      this.#table.set(path, watchers)
    }
    const modes = watchers.get(watcher) ?? 0
    if ((modes & mode) !== 0) return
    if (mode === WatchMode.recursive) this.#recursiveCount++
    watchers.set(watcher, modes | mode)
    if (modes !== 0) return
    this.#size++
    let paths = this.#pathsOf.get(watcher)
    if (paths === undefined) {
      paths = new Set()
      this.#pathsOf.set(watcher, paths)
    }
    paths.add(path)
  }

  /** Whether the watcher has a watch on the path with at least one of `modes`. */
  has(path: string, watcher: Watcher, modes: number = ALL_MODES): boolean {
    return ((this.#table.get(path)?.get(watcher) ?? 0) & modes) !== 0
  }

  /** Removes `modes` from a watch. Returns false if the watch had none of them. */
  remove(path: string, watcher: Watcher, modes: number = ALL_MODES): boolean {
    const watchers = this.#table.get(path)
    const standing = watchers?.get(watcher) ?? 0
    if (watchers === undefined || (standing & modes) === 0) return false
    this.#keep(path, watchers, watcher, standing & ~modes)
    if (watchers.size === 0) this.#table.delete(path)
    return true
  }

  removeWatcher(watcher: Watcher): void {
    const paths = this.#pathsOf.get(watcher)
    if (paths === undefined) return
    for (const path of [...paths]) this.remove(path, watcher)
  }

  /**
   * Sends the event to the watchers of its path and to the recursive watchers above it, except
   * those in `except`. Returns the matching watchers, so that the next event of the same change can
   * skip them.
   */
  trigger(event: WatchEvent, except?: ReadonlySet<Watcher>): ReadonlySet<Watcher> | undefined {
    if (this.#table.size === 0) return undefined
    const notified = this.#collect(event.path)
    if (notified === undefined) return undefined
    for (const watcher of notified) {
      if (except === undefined || !except.has(watcher)) watcher.process(event)
    }
    return notified
  }

  /** Yields the path, the watcher and the modes of every watch. */
  *entries(): Generator<readonly [string, Watcher, number]> {
    for (const [path, watchers] of this.#table) {
      for (const [watcher, modes] of watchers) yield [path, watcher, modes]
    }
  }

  #collect(path: string): Set<Watcher> | undefined {
    const notified = new Set<Watcher>()
    const watchers = this.#table.get(path)
    for (const [watcher, modes] of watchers ?? NO_WATCHERS) {
      notified.add(watcher)
      // It is safe to delete the current entry of a Map while iterating over it.
      if ((modes & WatchMode.standard) !== 0 && watchers !== undefined) {
        this.#keep(path, watchers, watcher, modes & ~WatchMode.standard)
      }
    }
    if (watchers?.size === 0) this.#table.delete(path)
    if (this.#recursiveCount > 0) this.#collectRecursive(path, notified)
    return notified.size === 0 ? undefined : notified
  }

  #collectRecursive(path: string, notified: Set<Watcher>): void {
    for (
      let at = path.lastIndexOf('/');
      at >= 0 && path.length > 1;
      at = path.lastIndexOf('/', at - 1)
    ) {
      const above = at === 0 ? '/' : path.slice(0, at)
      for (const [watcher, modes] of this.#table.get(above) ?? NO_WATCHERS) {
        if ((modes & WatchMode.recursive) !== 0) notified.add(watcher)
      }
      if (at === 0) return
    }
  }

  /** Sets the modes of a watch, and removes the watch if no mode is left. */
  #keep(path: string, watchers: Map<Watcher, number>, watcher: Watcher, modes: number): void {
    const before = watchers.get(watcher) ?? 0
    if ((before & ~modes & WatchMode.recursive) !== 0) this.#recursiveCount--
    if (modes !== 0) {
      watchers.set(watcher, modes)
      return
    }
    watchers.delete(watcher)
    this.#size--
    const paths = this.#pathsOf.get(watcher)
    paths?.delete(path)
    if (paths?.size === 0) this.#pathsOf.delete(watcher)
  }
}
