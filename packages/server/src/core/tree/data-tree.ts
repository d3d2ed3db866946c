/**
 * The tree of znodes (ZooKeeper 3.9 `DataTree`).
 *
 * Only txns change the tree, in zxid order. A txn contains the result of a request, so applying it
 * involves no decision. Snapshots are fuzzy: they are written while txns are being applied, and
 * recovery replays the log from the start of the snapshot. The tree may therefore already contain
 * the effect of a txn. Six rules make that harmless:
 * - A missing or already existing znode is a normal result, not a fault.
 * - A txn ignores a znode that was created after it. The snapshot caught a later znode with the
 *   same path, which an old delete or write must not change.
 * - A parent's cversion and pzxid only grow, and a create updates them even if its znode exists.
 * - Such a create also sets the ACL again, because a Java snapshot may refer to an ACL that is
 *   missing from its ACL table.
 * - A delete also removes the znode's descendants, because a Java snapshot may contain children
 *   that were created later.
 * - A delete updates the parent's pzxid even if the znode is already gone.
 *
 * The root has two paths, '' and '/', and counts twice, as in ZooKeeper. Watches fire inside
 * `processTxn`, data watches before child watches.
 */
import { ErrorCode, EventType, OpCode, READ_ACL_UNSAFE } from '@baton/jute'
import type { ACL, CreateTxn, Id, Reader, SetWatches, SetWatches2, TxnHeader } from '@baton/jute'
import type { SetACLTxn, SetDataTxn } from '@baton/jute'
import { assert, unreachable } from '@baton/runtime'
import { AclCache } from './acl-cache.ts'
import { permits, type AclRules } from './acl.ts'
import type { DigestSum } from './digest.ts'
import { OwnedNodes } from './owned-nodes.ts'
import { parentPath } from './path.ts'
import { isStatsPath, Quotas, walk } from './quotas.ts'
import { TreeDigest } from './tree-digest.ts'
import { TreeWatches } from './tree-watches.ts'
import { outcome, withStat } from './txn-result.ts'
import type { TxnResult } from './txn-result.ts'
import type { Txn } from './txn.ts'
import type { Watcher, WatchManager } from './watch-manager.ts'
import { ZnodeTable } from './znode-table.ts'
import { CONTAINER_OWNER, TTL_OWNER_MARK } from './znode.ts'
import type { Znode } from './znode.ts'

export type { TxnResult } from './txn-result.ts'

export interface DataTreeOptions {
  /** Whether the tree maintains a digest. The default is true. */
  readonly digestEnabled?: boolean
  /** Whether TTL znodes are enabled (`zookeeper.extendedTypesEnabled`). The default is false. */
  readonly extendedTypes?: boolean
}

const NO_BYTES = Buffer.alloc(0)
export const CONFIG_PATH = '/zookeeper/config'

export class DataTree {
  readonly digestEnabled: boolean
  readonly extendedTypes: boolean
  readonly aclCache = new AclCache()
  lastProcessedZxid = 0
  readonly #nodes: ZnodeTable
  readonly #digest: TreeDigest
  readonly #watches: TreeWatches
  readonly #owned = new OwnedNodes()
  /** The quotas. After a snapshot is loaded, they are computed on first use. */
  #quotas: Quotas | undefined
  #dataSizeBytes = 0

  constructor(options: DataTreeOptions = {}) {
    this.digestEnabled = options.digestEnabled ?? true
    this.extendedTypes = options.extendedTypes ?? false
    this.#nodes = new ZnodeTable(this.aclCache, this.extendedTypes)
    this.#digest = new TreeDigest(this.#nodes)
    this.#watches = new TreeWatches(path => this.#find(path))
    this.#addSystemNode('', null)
    this.#addSystemNode('/zookeeper', null)
    this.#addSystemNode('/zookeeper/quota', null)
    this.#addConfigNode()
  }

  #addConfigNode(): void {
    this.#addSystemNode(CONFIG_PATH, READ_ACL_UNSAFE)
    this.get(CONFIG_PATH)?.setAversion(-1)
  }

  /** The digest of the current tree. Later changes of the tree modify the returned object. */
  get digest(): DigestSum {
    return this.#digest.sum
  }
  /**
   * Turns eager updating of the tree's digest on or off. Turn it on if `digest` will be read soon,
   * so that reading it takes little time.
   */
  followDigest(isFollowed: boolean): void {
    this.#digest.follow(isFollowed)
  }
  /** Adds one changed znode to the digest now, so that reading `digest` later takes less time. */
  settleDigest(node: Znode): void {
    if (this.digestEnabled) this.#digest.settle(node)
  }

  /** Returns the znode at `path`, if any. '' and '/' are the root. The path is not validated. */
  get(path: string): Znode | undefined {
    if (isStatsPath(path)) this.#showUsage(path)
    return this.#find(path)
  }

  #find(path: string): Znode | undefined {
    return this.#nodes.get(path === '/' ? '' : path)
  }

  get quotas(): Quotas {
    return (this.#quotas ??= new Quotas(path => this.#find(path)))
  }

  /**
   * Writes a quota's current usage into its `zookeeper_stats` znode. As in ZooKeeper, the `Stat` of
   * that znode does not change.
   */
  #showUsage(path: string): void {
    const node = this.#find(path)
    const data = this.quotas.statsAt(path)
    if (node === undefined || data === undefined) return
    const { version, mzxid: zxid, mtime: time } = node
    this.#replaceData(path, node, { data, version }, { zxid, time })
  }

  /**
   * Returns true if the znode's ACL grants a client with the identities `ids` at least one of the
   * permission bits in `perm`.
   */
  allows(node: Znode, perm: number, ids: readonly Id[], rules: AclRules): boolean {
    if (rules.skipAcl || (node.acl.worldPerms & perm) !== 0) return true
    return permits(node.acl.list, perm, ids, rules.aclSchemes)
  }

  /**
   * Iterates over all znodes, each after its parent. The tree may change during the iteration.
   * Deleted znodes are then skipped, and new ones may be missed.
   */
  nodes(): Iterable<Znode> {
    for (const path of this.quotas.statsPaths()) this.#showUsage(path)
    return this.#nodes
  }

  /**
   * The number of znodes. As in ZooKeeper, the root is counted twice (as '' and as '/'), so the
   * count of a new tree is 5.
   */
  get nodeCount(): number {
    return this.#nodes.size + 1
  }
  /** The total length of all paths and data, as ZooKeeper reports it. */
  get approximateDataSizeBytes(): number {
    return this.#dataSizeBytes
  }
  get ephemeralsCount(): number {
    return this.#owned.ephemeralsCount
  }
  /** Returns the paths of a session's ephemeral znodes, in the order of their creation. */
  ephemerals(session: bigint): readonly string[] {
    return this.#owned.ephemerals(session)
  }
  ephemeralSessions(): Iterable<bigint> {
    return this.#owned.sessions()
  }
  containers(): Iterable<string> {
    return this.#owned.containers
  }
  ttls(): Iterable<string> {
    return this.#owned.ttls
  }

  /** Sets the quorum configuration in `/zookeeper/config` directly, without a txn. */
  initConfig(text: string, version: number, time: number): void {
    // Snapshots of ZooKeeper 3.4 do not contain this znode.
    if (this.#find(CONFIG_PATH) === undefined) this.#addConfigNode()
    const body = { path: CONFIG_PATH, data: Buffer.from(text, 'utf8'), version: -1 }
    const header = { clientId: 0n, cxid: 0, zxid: version, time, type: OpCode.setData }
    this.#setData(header, OpCode.setData, body)
  }

  /** Counts the descendants of `path` by walking the whole subtree. */
  allChildrenNumber(path: string): number {
    // ZooKeeper counts the paths that start with path + '/', so for '' it also counts '/'.
    if (path === '/' || path === '') return this.#nodes.size - (path === '' ? 0 : 1)
    let count = 0
    walk(this.#find(path), ({ childCount }) => (count += childCount))
    return count
  }

  get dataWatches(): WatchManager {
    return this.#watches.data
  }
  get childWatches(): WatchManager {
    return this.#watches.child
  }
  get watchCount(): number {
    return this.#watches.size
  }
  /**
   * Adds a persistent or recursive watch. It checks neither that the znode exists nor its ACL.
   * Returns false if `mode` is unknown.
   */
  addWatch(path: string, mode: number, watcher: Watcher): boolean {
    return this.#watches.add(path, mode, watcher)
  }
  /**
   * Removes a watcher's watches of the given type on `path`. Returns the code `ok`, `noWatcher` if
   * there is no such watch, or `marshallingError` if the type is unknown.
   */
  removeWatches(path: string, type: number, watcher: Watcher): number {
    return this.#watches.remove(path, type, watcher)
  }
  /** Checks whether a watch exists. Returns the same codes as `removeWatches`. */
  checkWatches(path: string, type: number, watcher: Watcher): number {
    return this.#watches.check(path, type, watcher)
  }
  /** Restores a reconnected client's watches. Watches that missed a change fire immediately. */
  setWatches(request: SetWatches | SetWatches2, watcher: Watcher): void {
    this.#watches.rearm(request, watcher)
  }
  /**
   * Moves the watches of the tree `old` to this tree, which replaces it. Returns the clients with
   * persistent watches, which may have missed events and must be disconnected.
   */
  adoptWatches(old: DataTree): ReadonlySet<Watcher> {
    return this.#watches.adopt(old.#watches, old.lastProcessedZxid)
  }
  /** Removes all watches of a closed connection. */
  removeWatcher(watcher: Watcher): void {
    this.#watches.removeWatcher(watcher)
  }

  /** Applies one txn and fires its watches. */
  processTxn(header: TxnHeader, txn: Txn): TxnResult {
    assert(header.type === txn.type, 'a txn header must have the same type as its txn')
    // Compute the quotas before the first txn is applied, so that their usage follows every change.
    this.#quotas ??= this.quotas
    // Compact the znodes' memory before the txn and not after it. Compaction moves znodes, which
    // would invalidate the znode that the result refers to.
    this.#nodes.tidyUp()
    const result = this.#apply(header, txn)
    if (header.zxid > this.lastProcessedZxid) this.lastProcessedZxid = header.zxid
    return result
  }

  #apply(header: TxnHeader, txn: Txn): TxnResult {
    switch (txn.type) {
      case OpCode.create:
      case OpCode.create2:
        return this.#create(header, txn, txn.body.ephemeral ? header.clientId : 0n)
      case OpCode.createContainer:
        return this.#create(header, txn, CONTAINER_OWNER)
      case OpCode.createTTL:
        return this.#create(header, txn, TTL_OWNER_MARK | BigInt(txn.body.ttl))
      case OpCode.delete:
      case OpCode.deleteContainer:
        return outcome(txn.type, this.#delete(header.zxid, txn.body.path), txn.body.path)
      case OpCode.setData:
      case OpCode.reconfig:
        return this.#setData(header, txn.type, txn.body)
      case OpCode.setACL:
        return this.#setAcl(header.zxid, txn.body)
      case OpCode.closeSession:
        return this.#closeSession(header, txn.body?.paths2Delete)
      case OpCode.multi:
        return this.#multi(header, txn.body)
      case OpCode.check:
        return outcome(txn.type, ErrorCode.ok, txn.body.path)
      case OpCode.createSession:
        return outcome(txn.type, ErrorCode.ok, undefined)
      case OpCode.error:
        return outcome(txn.type, txn.body.err, undefined)
      default:
        return unreachable(txn)
    }
  }

  #create(
    header: TxnHeader,
    { type, body }: { readonly type: number; readonly body: Omit<CreateTxn, 'ephemeral'> },
    ephemeralOwner: bigint,
  ): TxnResult {
    const { path, data, acl, parentCVersion } = body
    const above = parentPath(path)
    const parent = this.#nodeAt(above, header.zxid)
    if (parent === undefined) return outcome(type, ErrorCode.noNode, path)
    this.#moveParentOn(parent, parentCVersion, header.zxid)
    const existing = this.#find(path)
    if (existing !== undefined) {
      if (existing.czxid <= header.zxid) this.#replaceAcl(existing, acl)
      return outcome(type, ErrorCode.nodeExists, path)
    }
    const entry = this.aclCache.acquire(acl)
    const node = this.#nodes.add(path, parent, data, entry)
    const { zxid, time } = header
    node.initialise({ zxid, time, ephemeralOwner })
    this.#register(path, node)
    this.#watches.fire(EventType.nodeCreated, path, header.zxid, entry, above, parent)
    return outcome(type, ErrorCode.ok, path, node)
  }

  /** Advances the parent's cversion and pzxid. A replayed txn must never move them backward. */
  #moveParentOn(parent: Znode, parentCVersion: number, zxid: number): void {
    const { cversion } = parent
    const next = parentCVersion === -1 ? (cversion + 1) | 0 : parentCVersion
    // As in ZooKeeper 3.9 (`DataTree.createNode`), the counter therefore stays at 2147483647.
    if (next <= cversion) return
    parent.setChildrenChanged(next, zxid)
    this.#changed(parent)
  }

  #delete(zxid: number, path: string): number {
    if (path.length < 2) return ErrorCode.badArguments
    const above = parentPath(path)
    const parent = this.#nodeAt(above, zxid)
    if (parent === undefined) return ErrorCode.noNode
    if (zxid > parent.pzxid) {
      parent.setPzxid(zxid)
      this.#changed(parent)
    }
    const node = this.#nodeAt(path, zxid)
    if (node === undefined) return ErrorCode.noNode
    const { acl } = node
    if (node.childCount > 0) this.#forgetBelow(node)
    this.#unregister(path, node)
    this.#watches.fire(EventType.nodeDeleted, path, zxid, acl, above, parent)
    return ErrorCode.ok
  }

  /**
   * Removes the descendants of a deleted znode. A deleted znode can have descendants only during
   * recovery, if a fuzzy snapshot included znodes that were created after the deletion. Later txns
   * in the log create those znodes again.
   */
  #forgetBelow(node: Znode): void {
    for (const child of node.children()) {
      this.#forgetBelow(child)
      this.#unregister(child.path, child)
    }
  }

  #setData(header: TxnHeader, type: number, txn: SetDataTxn): TxnResult {
    const node = this.#nodeAt(txn.path, header.zxid)
    if (node === undefined) return outcome(type, ErrorCode.noNode, txn.path)
    const bytes = this.#replaceData(txn.path, node, txn, header)
    this.#quotas?.onChanged(txn.path, node, 0, bytes)
    this.#watches.fireData(EventType.nodeDataChanged, txn.path, header.zxid, node)
    return outcome(type, ErrorCode.ok, txn.path, node)
  }

  /** Replaces a znode's data, and returns the change of its size in bytes. */
  #replaceData(
    path: string,
    node: Znode,
    { data, version }: Omit<SetDataTxn, 'path'>,
    stat: { readonly zxid: number; readonly time: number },
  ): number {
    const before = node.dataLength
    node.setData(data, version, stat)
    this.#changed(node)
    const grown = node.dataLength - before
    this.#dataSizeBytes += isRoot(path) ? 2 * grown : grown
    return grown
  }

  #setAcl(zxid: number, txn: SetACLTxn): TxnResult {
    const node = this.#nodeAt(txn.path, zxid)
    if (node === undefined) return outcome(OpCode.setACL, ErrorCode.noNode, txn.path)
    this.#replaceAcl(node, txn.acl)
    node.setAversion(txn.version)
    this.#changed(node)
    return outcome(OpCode.setACL, ErrorCode.ok, txn.path, node)
  }

  #replaceAcl(node: Znode, list: readonly ACL[] | null): void {
    const acl = this.aclCache.acquire(list)
    this.aclCache.release(node.acl)
    node.setAcl(acl)
  }

  /**
   * Deletes a session's ephemeral znodes under one zxid: first those that the txn lists, then any
   * others. Txns from before ZooKeeper 3.6 list none.
   */
  #closeSession(header: TxnHeader, named: readonly string[] | undefined): TxnResult {
    for (const path of named ?? []) this.#delete(header.zxid, path)
    for (const path of this.ephemerals(header.clientId)) this.#delete(header.zxid, path)
    return outcome(OpCode.closeSession, ErrorCode.ok, undefined)
  }

  /** Applies a multi. A failed multi contains only error txns, so it changes nothing. */
  #multi(header: TxnHeader, txns: readonly Txn[]): TxnResult {
    const parts: TxnResult[] = []
    const failedAt = txns.findIndex(({ type }) => type === OpCode.error)
    for (const [i, txn] of txns.entries()) {
      const code = i < failedAt ? ErrorCode.ok : ErrorCode.runtimeInconsistency
      if (failedAt < 0 || txn.type === OpCode.error) parts.push(withStat(this.#apply(header, txn)))
      else parts.push(outcome(OpCode.error, code, undefined))
    }
    const error = parts.find(part => part.error !== ErrorCode.ok)?.error ?? ErrorCode.ok
    return { ...outcome(OpCode.multi, error, undefined), parts }
  }

  /** Returns the znode at `path`, unless it was created after `zxid`. */
  #nodeAt(path: string, zxid: number): Znode | undefined {
    const node = this.#find(path)
    return node === undefined || node.czxid > zxid ? undefined : node
  }

  #changed(node: Znode): void {
    if (this.digestEnabled) this.#digest.onChanged(node)
  }

  #register(path: string, node: Znode): void {
    this.#dataSizeBytes += sizeOf(node)
    this.#owned.add(path, node)
    this.#changed(node)
    this.#quotas?.onChanged(path, node, 1, node.dataLength)
  }

  #unregister(path: string, node: Znode): void {
    const { acl, dataLength } = node
    this.#dataSizeBytes -= sizeOf(node)
    this.#owned.remove(path, node)
    this.#digest.onRemoved(node)
    this.#nodes.remove(node)
    this.aclCache.release(acl)
    this.#quotas?.onChanged(path, undefined, -1, -dataLength)
  }

  #addSystemNode(path: string, acl: readonly ACL[] | null): void {
    const parent = path === '' ? undefined : this.#find(parentPath(path))
    this.#register(path, this.#nodes.add(path, parent, NO_BYTES, this.aclCache.acquire(acl)))
  }

  /**
   * Adds the next znode of a snapshot. `reader` must contain its complete record. Returns false if
   * the parent is missing or the path is a duplicate. The tree must then be discarded.
   */
  restore(reader: Reader): boolean {
    const node = this.#nodes.restore(reader)
    if (node === undefined) return false
    // Only ephemeral, container and TTL znodes go into the index `#owned`. Do not decode the path
    // of any other znode, because decoding doubles the time to load a znode.
    if (node.kind !== 'persistent') this.#owned.add(node.path, node)
    this.#dataSizeBytes += sizeOf(node)
    this.#changed(node)
    this.#quotas = undefined
    return true
  }

  /** Removes all znodes, so that a snapshot can be loaded. */
  clear(): void {
    this.#quotas = undefined
    // Remove each znode after its children.
    for (const node of [...this.#nodes].reverse()) this.#unregister(node.path, node)
  }
}

/** Returns a znode's share of the approximate data size. As in ZooKeeper, the root counts twice. */
function sizeOf({ pathLength, dataLength }: Znode): number {
  return pathLength === 0 ? 1 + 2 * dataLength : pathLength + dataLength
}

function isRoot(path: string): boolean {
  return path.length < 2
}
