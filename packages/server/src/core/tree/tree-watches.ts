/**
 * The data watches and the child watches of a tree (ZooKeeper 3.9 `DataTree`).
 *
 * A change fires watches in a fixed order: first the znode's data watches, then for a delete its
 * child watches (except for watchers that were just notified), then the parent's child watches. A
 * persistent watch is in both tables. A recursive watch is only in the data table, so it never gets
 * NodeChildrenChanged.
 */
import { AddWatchMode, ErrorCode, EventType, WatcherType } from '@baton/jute'
import type { SetWatches, SetWatches2 } from '@baton/jute'
import type { AclEntry } from './acl-cache.ts'
import { ALL_MODES, WatchManager, WatchMode } from './watch-manager.ts'
import type { Watcher, WatchEvent } from './watch-manager.ts'
import type { Znode } from './znode.ts'
import { NO_ZXID } from './zxid.ts'

/** The watch modes that each `WatcherType` selects in the data table and in the child table. */
const typeRows: Readonly<Record<number, { readonly data: number; readonly child: number }>> = {
  [WatcherType.children]: { data: 0, child: WatchMode.standard },
  [WatcherType.data]: { data: WatchMode.standard, child: 0 },
  [WatcherType.any]: { data: ALL_MODES, child: ALL_MODES },
  [WatcherType.persistent]: { data: WatchMode.persistent, child: WatchMode.persistent },
  [WatcherType.persistentRecursive]: { data: WatchMode.recursive, child: 0 },
}

type Lookup = (path: string) => Znode | undefined

export class TreeWatches {
  readonly data = new WatchManager()
  readonly child = new WatchManager()
  readonly #get: Lookup

  constructor(get: Lookup) {
    this.#get = get
  }

  get size(): number {
    return this.data.size + this.child.size
  }

  /** Fires the watches for a created or deleted znode. */
  fire(
    type: typeof EventType.nodeCreated | typeof EventType.nodeDeleted,
    path: string,
    zxid: number,
    acl: AclEntry,
    parentPath: string,
    parent: Znode,
  ): void {
    if (this.size === 0) return
    const event = createEvent(type, path, zxid, acl)
    const notified = this.data.trigger(event)
    if (type === EventType.nodeDeleted) this.child.trigger(event, notified)
    this.child.trigger(createEvent(EventType.nodeChildrenChanged, parentPath, zxid, parent.acl))
  }

  fireData(type: EventType, path: string, zxid: number, node: Znode): void {
    if (this.data.size > 0) this.data.trigger(createEvent(type, path, zxid, node.acl))
  }

  /** Adds a persistent or recursive watch. Returns false for an unknown mode. */
  add(path: string, mode: number, watcher: Watcher): boolean {
    if (mode === AddWatchMode.persistent) {
      this.data.add(path, watcher, WatchMode.persistent)
      this.child.add(path, watcher, WatchMode.persistent)
      return true
    }
    if (mode !== AddWatchMode.persistentRecursive) return false
    this.data.add(path, watcher, WatchMode.recursive)
    return true
  }

  remove(path: string, type: number, watcher: Watcher): number {
    const row = typeRows[type]
    if (row === undefined) return ErrorCode.marshallingError
    const child = this.child.remove(path, watcher, row.child)
    const data = this.data.remove(path, watcher, row.data)
    return child || data ? ErrorCode.ok : ErrorCode.noWatcher
  }

  check(path: string, type: number, watcher: Watcher): number {
    const row = typeRows[type]
    if (row === undefined) return ErrorCode.marshallingError
    const found = this.child.has(path, watcher, row.child) || this.data.has(path, watcher, row.data)
    return found ? ErrorCode.ok : ErrorCode.noWatcher
  }

  removeWatcher(watcher: Watcher): void {
    this.data.removeWatcher(watcher)
    this.child.removeWatcher(watcher)
  }

  /**
   * Restores the watches of a client that has reconnected. A watch fires at once if it has missed a
   * change since the client's last zxid. The client may never have had the watch, so the event
   * carries the znode's ACL. A missing znode has none, and `exists` reveals that to everybody too.
   */
  rearm(request: SetWatches | SetWatches2, watcher: Watcher): void {
    const since = request.relativeZxid
    for (const path of request.dataWatches) {
      this.#rearmOn(this.data, path, watcher, node => {
        if (node === undefined) return EventType.nodeDeleted
        return node.mzxid > since ? EventType.nodeDataChanged : undefined
      })
    }
    for (const path of request.existWatches) {
      this.#rearmOn(this.data, path, watcher, node =>
        node === undefined ? undefined : EventType.nodeCreated,
      )
    }
    for (const path of request.childWatches) {
      this.#rearmOn(this.child, path, watcher, node => childMissed(node, since))
    }
    if (!('persistentWatches' in request)) return
    for (const path of request.persistentWatches) this.add(path, AddWatchMode.persistent, watcher)
    for (const path of request.persistentRecursiveWatches) {
      this.add(path, AddWatchMode.persistentRecursive, watcher)
    }
  }

  /**
   * Takes over the watches of an older tree, whose last zxid was `since`. A standard watch fires if
   * its znode has changed since then, as in `rearm`. Returns the watchers that have a persistent
   * watch. The caller must close their connections: these clients expect one event for each change,
   * but the individual changes between the two trees are unknown.
   */
  adopt(old: TreeWatches, since: number): ReadonlySet<Watcher> {
    const lost = new Set<Watcher>()
    for (const [path, watcher, modes] of old.data.entries()) {
      if (modes !== WatchMode.standard) lost.add(watcher)
      const before = old.#get(path)
      this.#rearmOn(this.data, path, watcher, node => dataMissed(before, node, since))
    }
    for (const [path, watcher, modes] of old.child.entries()) {
      if (modes !== WatchMode.standard) lost.add(watcher)
      const before = old.#get(path)
      const node = this.#get(path)
      // If the znode was deleted, a client that had both a data watch and a child watch on it gets
      // only one event, as it does for a normal deletion.
      if (node === undefined && before !== undefined && old.data.has(path, watcher)) continue
      this.#rearmOn(this.child, path, watcher, after => childMissed(after, since))
    }
    for (const watcher of lost) this.removeWatcher(watcher)
    return lost
  }

  #rearmOn(
    manager: WatchManager,
    path: string,
    watcher: Watcher,
    missed: (node: Znode | undefined) => EventType | undefined,
  ): void {
    const node = this.#get(path)
    const type = missed(node)
    if (type === undefined) manager.add(path, watcher)
    else watcher.process(createEvent(type, path, NO_ZXID, node?.acl))
  }
}

function childMissed(node: Znode | undefined, since: number): EventType | undefined {
  if (node === undefined) return EventType.nodeDeleted
  return node.pzxid > since ? EventType.nodeChildrenChanged : undefined
}

/**
 * Returns the event that a data watch has missed, if any. `before` is undefined if `exists` set the
 * watch on a znode that did not exist.
 */
function dataMissed(
  before: Znode | undefined,
  node: Znode | undefined,
  since: number,
): EventType | undefined {
  if (before === undefined) return node === undefined ? undefined : EventType.nodeCreated
  if (node === undefined) return EventType.nodeDeleted
  return node.mzxid > since ? EventType.nodeDataChanged : undefined
}

function createEvent(
  type: EventType,
  path: string,
  zxid: number,
  acl: AclEntry | undefined,
): WatchEvent {
  return { type, path, zxid, acl: acl?.list, encoded: undefined }
}
