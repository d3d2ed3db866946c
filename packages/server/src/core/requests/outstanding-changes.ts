/**
 * The changes of all txns that are proposed but not yet applied, as one change record per znode
 * (ZooKeeper 3.9 `ZooKeeperServer.outstandingChanges`). A write is checked against these records
 * first and against the tree second, so it can be prepared without waiting for earlier writes.
 *
 * Records are immutable, and a later record for a path replaces the earlier one. Each queue entry
 * remembers the record that it replaced, so a rollback restores the exact previous state. For
 * example, a failed multi must also restore the sequence counter (ZOOKEEPER-1624).
 */
import type { ACL } from '@baton/jute'
import { assert, Fifo } from '@baton/runtime'
import type { DataTree } from '../tree/data-tree.ts'
import type { Znode } from '../tree/znode.ts'

export interface ChangeRecord {
  readonly path: string
  /** False if the znode is deleted. The other fields are meaningless then. */
  readonly exists: boolean
  readonly version: number
  /**
   * The number of children ever created. This is the internal counter, not the client's `cversion`.
   */
  readonly cversion: number
  readonly aversion: number
  readonly kind: Znode['kind']
  /** The session that owns an ephemeral znode, or 0n for any other kind. */
  readonly owner: bigint
  readonly childCount: number
  readonly dataBytes: number
  readonly acl: readonly ACL[]
}

interface Entry {
  readonly zxid: number
  readonly record: ChangeRecord
  readonly replaced: ChangeRecord | undefined
}

/**
 * After this many change records, the Map that holds them is replaced by a fresh copy, to save
 * memory. The reason is that in V8, each internal hash table that a Map has outgrown points to its
 * successor. Once one such table is in the old generation, it keeps all later tables and their
 * records alive until a full garbage collection.
 */
const RENEW_AFTER_COUNT = 1024

export class OutstandingChanges {
  readonly #tree: DataTree
  #byPath = new Map<string, ChangeRecord>()
  /**
   * The paths of the ephemeral znodes that have a queued change, by session id. With this index,
   * closeSession need not scan all change records.
   */
  readonly #newEphemerals = new Map<bigint, Set<string>>()
  readonly #queue = new Fifo<Entry>()
  #appliedCount = 0

  constructor(tree: DataTree) {
    this.#tree = tree
  }

  /** Returns a znode's state after all proposed txns, or undefined if it will not exist then. */
  get(path: string): ChangeRecord | undefined {
    const pending = this.#byPath.get(path)
    if (pending !== undefined) return pending.exists ? pending : undefined
    const node = this.#tree.get(path)
    return node === undefined ? undefined : toChangeRecord(path, node)
  }

  add(zxid: number, record: ChangeRecord): void {
    this.#queue.push({ zxid, record, replaced: this.#byPath.get(record.path) })
    this.#byPath.set(record.path, record)
    if (!isEphemeral(record)) return
    const paths = this.#newEphemerals.get(record.owner)
    if (paths === undefined) this.#newEphemerals.set(record.owner, new Set([record.path]))
    else paths.add(record.path)
  }

  /** Removes every record of `zxid`, which must be the newest txn. */
  rollback(zxid: number): void {
    for (;;) {
      const last = this.#queue.popIf(entry => entry.zxid === zxid)
      if (last === undefined) return
      const { record, replaced } = last
      assert(
        this.#byPath.get(record.path) === record,
        'a rollback must remove the newest record of a path',
      )
      if (replaced === undefined) this.#byPath.delete(record.path)
      else this.#byPath.set(record.path, replaced)
      this.#forgetEphemeral(record)
    }
  }

  /** Drops the records up to `zxid`, because the tree now contains their changes. */
  applied(zxid: number): void {
    for (;;) {
      const entry = this.#queue.peek()
      if (entry === undefined || entry.zxid > zxid) break
      this.#queue.shift()
      this.#appliedCount++
      const { record } = entry
      if (this.#byPath.get(record.path) === record) this.#byPath.delete(record.path)
      this.#forgetEphemeral(record)
    }
    if (this.#appliedCount < Math.max(RENEW_AFTER_COUNT, this.#byPath.size)) return
    this.#appliedCount = 0
    this.#byPath = new Map(this.#byPath)
  }

  /**
   * Returns the paths of the ephemeral znodes that the session will own after all outstanding txns
   * are applied. A path is left out if those txns delete it, even if another session then creates
   * it again.
   */
  ephemerals(session: bigint): readonly string[] {
    const willOwn = (path: string): boolean => {
      const pending = this.#byPath.get(path)
      return pending === undefined || (isEphemeral(pending) && pending.owner === session)
    }
    const paths = this.#newEphemerals.get(session) ?? NO_PATHS
    return [...new Set([...this.#tree.ephemerals(session), ...paths])].filter(willOwn)
  }

  /**
   * Removes the path of a dequeued change record from `#newEphemerals`, unless a later record still
   * needs that entry.
   */
  #forgetEphemeral(record: ChangeRecord): void {
    if (!isEphemeral(record)) return
    const { path, owner } = record
    const pending = this.#byPath.get(path)
    if (pending !== undefined && isEphemeral(pending) && pending.owner === owner) return
    const paths = this.#newEphemerals.get(owner)
    paths?.delete(path)
    if (paths?.size === 0) this.#newEphemerals.delete(owner)
  }
}

/** Returns a changed copy of a record. Copying each field is several times faster than a spread. */
export function changed(
  record: ChangeRecord,
  change: Partial<Omit<ChangeRecord, 'path' | 'kind' | 'owner'>>,
): ChangeRecord {
  return {
    path: record.path,
    exists: change.exists ?? record.exists,
    version: change.version ?? record.version,
    cversion: change.cversion ?? record.cversion,
    aversion: change.aversion ?? record.aversion,
    kind: record.kind,
    owner: record.owner,
    childCount: change.childCount ?? record.childCount,
    dataBytes: change.dataBytes ?? record.dataBytes,
    acl: change.acl ?? record.acl,
  }
}

const NO_PATHS: ReadonlySet<string> = new Set()

function isEphemeral(record: ChangeRecord): boolean {
  return record.exists && record.kind === 'ephemeral'
}

function toChangeRecord(path: string, node: Znode): ChangeRecord {
  const { kind } = node
  return {
    path,
    exists: true,
    version: node.version,
    cversion: node.cversion,
    aversion: node.aversion,
    kind,
    owner: kind === 'ephemeral' ? node.ephemeralOwner : 0n,
    childCount: node.childCount,
    dataBytes: node.dataLength,
    acl: node.acl.list,
  }
}
