/**
 * What the tree will look like once every proposed txn is applied: one change record per znode that
 * a txn not yet applied touches (ZooKeeper 3.9 `ZooKeeperServer.outstandingChanges`). A write is
 * checked against these first, and against the tree only for what they do not name, so that writes
 * can be prepared without waiting for those before them.
 *
 * Records are immutable; a later record of the same path replaces the earlier one in the map. Each
 * entry of the queue remembers what it replaced, which makes a rollback the exact reverse of the
 * additions (ZOOKEEPER-1624: a failed multi must also give the sequence counter back).
 */
import type { ACL } from '@baton/jute'
import { assert, Fifo } from '@baton/runtime'
import type { DataTree } from '../tree/data-tree.ts'
import type { Znode } from '../tree/znode.ts'

export interface ChangeRecord {
  readonly path: string
  /** False: deleted. The other fields then mean nothing. */
  readonly exists: boolean
  readonly version: number
  /** Internal: the count of child creates. */
  readonly cversion: number
  readonly aversion: number
  readonly kind: Znode['kind']
  /** The session that owns an ephemeral, 0n for every other kind. */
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
 * The map is made anew after so many records. Each table that a Map has outgrown points to the next:
 * once one is old, the collector keeps all that follow, with their records, until it looks at the
 * whole heap.
 */
const RENEW_AFTER_COUNT = 1024

export class OutstandingChanges {
  readonly #tree: DataTree
  #byPath = new Map<string, ChangeRecord>()
  /** Ephemerals of queued records by session, so that a close need not look at all records. */
  readonly #newEphemerals = new Map<bigint, Set<string>>()
  readonly #queue = new Fifo<Entry>()
  #appliedCount = 0

  constructor(tree: DataTree) {
    this.#tree = tree
  }

  /** undefined where the znode will not exist. */
  get(path: string): ChangeRecord | undefined {
    const pending = this.#byPath.get(path)
    if (pending !== undefined) return pending.exists ? pending : undefined
    const node = this.#tree.get(path)
    return node === undefined ? undefined : recordOf(path, node)
  }

  add(zxid: number, record: ChangeRecord): void {
    this.#queue.push({ zxid, record, replaced: this.#byPath.get(record.path) })
    this.#byPath.set(record.path, record)
    if (!isEphemeral(record)) return
    const paths = this.#newEphemerals.get(record.owner)
    if (paths === undefined) this.#newEphemerals.set(record.owner, new Set([record.path]))
    else paths.add(record.path)
  }

  /** Takes back every record of `zxid`, which must be the newest. */
  rollback(zxid: number): void {
    for (;;) {
      const last = this.#queue.popIf(entry => entry.zxid === zxid)
      if (last === undefined) return
      const { record, replaced } = last
      assert(this.#byPath.get(record.path) === record, 'a rollback meets its own newest record')
      if (replaced === undefined) this.#byPath.delete(record.path)
      else this.#byPath.set(record.path, replaced)
      this.#forgetEphemeral(record)
    }
  }

  /** Forgets what the tree now holds itself: every record up to `zxid`. */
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
   * Ephemerals the session will own: the tree's, corrected by what is outstanding. A path may be
   * another's by then: deleted and made again, both outstanding.
   */
  ephemerals(session: bigint): readonly string[] {
    const willOwn = (path: string): boolean => {
      const pending = this.#byPath.get(path)
      return pending === undefined || (isEphemeral(pending) && pending.owner === session)
    }
    const paths = this.#newEphemerals.get(session) ?? NO_PATHS
    return [...new Set([...this.#tree.ephemerals(session), ...paths])].filter(willOwn)
  }

  /** The record left the queue: its path is not the owner's any more, unless a later record says so. */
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

/** Field by field: to spread a record that was itself spread takes several times as long. */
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

function recordOf(path: string, node: Znode): ChangeRecord {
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
