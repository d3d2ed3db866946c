/**
 * The client's watch tables (ZooKeeper 3.9 `ZKWatchManager`).
 *
 * A server forgets watches when the connection closes, so the client must remember them. A watch is
 * added when the reply to its request arrives and removed when it fires, unless it is persistent.
 * After a reconnect, the client sends all watches with `setWatches` and its last zxid; the server
 * then sets each watch again or fires it if a change was missed. The keys are server paths, which
 * include the chroot.
 */
import { EventType, OpCode, SetWatches, SetWatches2, WatcherType } from '@baton/jute'
import type { Writer } from '@baton/jute'

export interface WatchedEvent {
  readonly type: EventType
  readonly path: string
  /** The zxid of the change, or -1 if the server does not report it (ZooKeeper 3.9 does). */
  readonly zxid: number
}
export type Watch = (event: WatchedEvent) => void

export const watchKinds = ['data', 'exist', 'child', 'persistent', 'recursive'] as const
export type WatchKind = (typeof watchKinds)[number]

type Table = Map<string, Set<Watch>>

/**
 * The size limit of one `setWatches` request. The client splits its watches over several requests,
 * because servers refuse long frames (ZOOKEEPER-706).
 */
export const SET_WATCHES_BYTES_MAX = 128 * 1024

/**
 * Says which watches each type of event fires. `once` lists the kinds of one-time watches, and
 * `recursive` is true if the event also fires recursive watches.
 */
const fires: Readonly<Record<number, { once: readonly WatchKind[]; recursive: boolean }>> = {
  [EventType.nodeCreated]: { once: ['data', 'exist'], recursive: true },
  [EventType.nodeDataChanged]: { once: ['data', 'exist'], recursive: true },
  [EventType.nodeDeleted]: { once: ['data', 'exist', 'child'], recursive: true },
  [EventType.nodeChildrenChanged]: { once: ['child'], recursive: false },
}

/** The kinds of watches that `removeWatches` removes for each `WatcherType`. */
const removals: Readonly<Record<number, readonly WatchKind[]>> = {
  [WatcherType.children]: ['child'],
  [WatcherType.data]: ['data', 'exist'],
  [WatcherType.any]: watchKinds,
  [WatcherType.persistent]: ['persistent'],
  [WatcherType.persistentRecursive]: ['recursive'],
}

const removedEvent: Readonly<Record<WatchKind, EventType>> = {
  data: EventType.dataWatchRemoved,
  exist: EventType.dataWatchRemoved,
  child: EventType.childWatchRemoved,
  persistent: EventType.persistentWatchRemoved,
  recursive: EventType.persistentWatchRemoved,
}

export interface RearmRequest {
  readonly opCode: typeof OpCode.setWatches | typeof OpCode.setWatches2
  write(writer: Writer): void
}

export class WatchManager {
  readonly #tables: Readonly<Record<WatchKind, Table>> = {
    data: new Map(),
    exist: new Map(),
    child: new Map(),
    persistent: new Map(),
    recursive: new Map(),
  }

  /**
   * The number of watches. A watch function is counted once for each path and each kind of watch
   * for which it is registered.
   */
  get count(): number {
    let count = 0
    for (const kind of watchKinds) {
      for (const watches of this.#tables[kind].values()) count += watches.size
    }
    return count
  }

  add(kind: WatchKind, path: string, watch: Watch): void {
    const table = this.#tables[kind]
    const found = table.get(path)
    if (found === undefined) table.set(path, new Set([watch]))
    else found.add(watch)
  }

  /** Returns the watches that an event at `path` fires, and removes the one-time watches. */
  take(type: EventType, path: string): ReadonlySet<Watch> {
    const triggered = new Set<Watch>()
    const row = fires[type]
    if (row === undefined) return triggered
    for (const kind of row.once) {
      collect(this.#tables[kind].get(path), triggered)
      this.#tables[kind].delete(path)
    }
    collect(this.#tables.persistent.get(path), triggered)
    // A recursive watch must never receive NodeChildrenChanged. The server still sends that event
    // if the client also has a child watch on the znode, so check the event type here.
    if (row.recursive && this.#tables.recursive.size > 0) this.#collectAncestors(path, triggered)
    return triggered
  }

  #collectAncestors(path: string, triggered: Set<Watch>): void {
    const table = this.#tables.recursive
    for (let at = path.length; at > 0; at = path.lastIndexOf('/', at - 1)) {
      collect(table.get(path.slice(0, at)), triggered)
    }
    if (path !== '/') collect(table.get('/'), triggered)
  }

  /**
   * Removes one watch function from a path. Returns each mode (persistent or recursive) whose last
   * watch on the path was removed, so that the caller can remove it on the server too.
   */
  drop(path: string, watch: Watch): readonly ('persistent' | 'recursive')[] {
    const emptied: ('persistent' | 'recursive')[] = []
    for (const kind of watchKinds) {
      const watches = this.#tables[kind].get(path)
      if (watches === undefined || !watches.delete(watch) || watches.size > 0) continue
      this.#tables[kind].delete(path)
      if (kind === 'persistent' || kind === 'recursive') emptied.push(kind)
    }
    return emptied
  }

  has(watcherType: number, path: string): boolean {
    return (removals[watcherType] ?? []).some(kind => this.#tables[kind].has(path))
  }

  /**
   * Removes the watches of the given `WatcherType` from a path. Returns each removed watch together
   * with the type of event that it must receive, such as `dataWatchRemoved`.
   */
  remove(watcherType: number, path: string): readonly { watch: Watch; type: EventType }[] {
    const triggered: { watch: Watch; type: EventType }[] = []
    for (const kind of removals[watcherType] ?? []) {
      const type = removedEvent[kind]
      for (const watch of this.#tables[kind].get(path) ?? []) triggered.push({ watch, type })
      this.#tables[kind].delete(path)
    }
    return triggered
  }

  /**
   * Builds the `setWatches` requests that restore all watches after a reconnect. Each request stays
   * within `bytesMax`, unless a single path is longer than that.
   */
  rearm(relativeZxid: number, bytesMax = SET_WATCHES_BYTES_MAX): readonly RearmRequest[] {
    const second = this.#tables.persistent.size + this.#tables.recursive.size > 0
    const requests: RearmRequest[] = []
    let batch = emptyBatch()
    let bytes = 0
    for (const kind of watchKinds) {
      for (const path of this.#tables[kind].keys()) {
        const length = 4 + Buffer.byteLength(path)
        if (bytes > 0 && bytes + length > bytesMax) {
          requests.push(buildRearmRequest(batch, relativeZxid, second))
          batch = emptyBatch()
          bytes = 0
        }
        batch[kind].push(path)
        bytes += length
      }
    }
    if (bytes > 0) requests.push(buildRearmRequest(batch, relativeZxid, second))
    return requests
  }
}

type Batch = Record<WatchKind, string[]>

function emptyBatch(): Batch {
  return { data: [], exist: [], child: [], persistent: [], recursive: [] }
}

/**
 * Builds one request that sets watches again after a reconnect. It is a `setWatches2` request only
 * if there are persistent watches, because servers before ZooKeeper 3.6 know only `setWatches`.
 */
function buildRearmRequest(batch: Batch, relativeZxid: number, second: boolean): RearmRequest {
  const first = {
    relativeZxid,
    dataWatches: batch.data,
    existWatches: batch.exist,
    childWatches: batch.child,
  }
  if (!second) {
    return { opCode: OpCode.setWatches, write: writer => SetWatches.write(writer, first) }
  }
  const all = {
    ...first,
    persistentWatches: batch.persistent,
    persistentRecursiveWatches: batch.recursive,
  }
  return { opCode: OpCode.setWatches2, write: writer => SetWatches2.write(writer, all) }
}

function collect(from: ReadonlySet<Watch> | undefined, into: Set<Watch>): void {
  if (from === undefined) return
  for (const watch of from) into.add(watch)
}
