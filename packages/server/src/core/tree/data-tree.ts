/**
 * The tree of znodes (ZooKeeper 3.9 `DataTree`).
 *
 * The tree changes by txns only, in the order of their zxids. A txn says what became of a request,
 * so applying never decides anything; it may meet a tree that already knows the txn, because a
 * snapshot is fuzzy: it is written while txns go on being applied, and the log is then replayed
 * from where the snapshot began. Six rules make that harmless:
 *   - a node that is missing or already there is an ordinary result, not a fault;
 *   - a txn does not see a node created after it: the snapshot caught a later node of that name,
 *     and an old delete or write must not hit it;
 *   - a parent's cversion and pzxid only grow, and a create that meets its node still moves them;
 *   - such a create sets the ACL again: Java's snapshot may name a list made after its ACL table;
 *   - a delete takes what is below the node along: Java's snapshot may have children made later;
 *   - a delete moves the parent's pzxid even where the node is gone.
 *
 * The root has two names, '' and '/', and counts twice, as in ZooKeeper. Watches fire inside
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
  /** Default true. Off: no digest is kept. */
  readonly digestEnabled?: boolean
  /** `zookeeper.extendedTypesEnabled`: default false. */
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
  /** undefined: nobody needed them since the tree was filled. */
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

  /** Of the tree as it is now: a live object. */
  get digest(): DigestSum {
    return this.#digest.sum
  }
  /** Whether somebody will ask for `digest` soon: then it is kept up to date. */
  followDigest(isFollowed: boolean): void {
    this.#digest.follow(isFollowed)
  }
  /** Puts a node into the digest that has changed since: `digest` has less to do then. */
  settleDigest(node: Znode): void {
    if (this.digestEnabled) this.#digest.settle(node)
  }

  /** '' and '/' are the root. The path is not validated: an odd one is simply not there. */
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

  /** Writes down what a quota's part of the tree holds: as in Java, no more than data changes. */
  #showUsage(path: string): void {
    const node = this.#find(path)
    const data = this.quotas.statsAt(path)
    if (node === undefined || data === undefined) return
    const { version, mzxid: zxid, mtime: time } = node
    this.#replaceData(path, node, { data, version }, { zxid, time })
  }

  /** Whether a connection with these ids has any of the bits of `perm` on the node. */
  allows(node: Znode, perm: number, ids: readonly Id[], rules: AclRules): boolean {
    if (rules.skipAcl || (node.acl.worldPerms & perm) !== 0) return true
    return permits(node.acl.list, perm, ids, rules.aclSchemes)
  }

  /**
   * Each behind its parent. The tree may change between two steps: who is deleted is left out then,
   * and who is made may be.
   */
  nodes(): Iterable<Znode> {
    for (const path of this.quotas.statsPaths()) this.#showUsage(path)
    return this.#nodes
  }

  /** The root counts twice: 5 when fresh. */
  get nodeCount(): number {
    return this.#nodes.size + 1
  }
  /** Lengths of all paths and data, as ZooKeeper reports them. */
  get approximateDataSizeBytes(): number {
    return this.#dataSizeBytes
  }
  get ephemeralsCount(): number {
    return this.#owned.ephemeralsCount
  }
  /** Paths of a session's ephemerals, in the order of their creation. */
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

  /** What `/zookeeper/config` says of an ensemble: its servers, by no txn. */
  initConfig(text: string, version: number, time: number): void {
    // ZooKeeper 3.4 has none in its snapshots.
    if (this.#find(CONFIG_PATH) === undefined) this.#addConfigNode()
    const body = { path: CONFIG_PATH, data: Buffer.from(text, 'utf8'), version: -1 }
    const header = { clientId: 0n, cxid: 0, zxid: version, time, type: OpCode.setData }
    this.#setData(header, OpCode.setData, body)
  }

  /** Descendants of `path`. Walks the whole subtree. */
  allChildrenNumber(path: string): number {
    // As ZooKeeper, which counts names that begin with path + '/': '' then counts '/' itself.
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
  /** Op 106: no check of existence or ACL. False for an unknown mode. */
  addWatch(path: string, mode: number, watcher: Watcher): boolean {
    return this.#watches.add(path, mode, watcher)
  }
  /** Op 18. noWatcher where none was there, marshallingError for an unknown type. */
  removeWatches(path: string, type: number, watcher: Watcher): number {
    return this.#watches.remove(path, type, watcher)
  }
  /** Op 17. */
  checkWatches(path: string, type: number, watcher: Watcher): number {
    return this.#watches.check(path, type, watcher)
  }
  /** Ops 101 and 105: what was missed is told before this returns, the rest is armed again. */
  setWatches(request: SetWatches | SetWatches2, watcher: Watcher): void {
    this.#watches.rearm(request, watcher)
  }
  /** This tree takes the place of `old`. Returns the watchers that must look for themselves. */
  adoptWatches(old: DataTree): ReadonlySet<Watcher> {
    return this.#watches.adopt(old.#watches, old.lastProcessedZxid)
  }
  /** The connection is closed. */
  removeWatcher(watcher: Watcher): void {
    this.#watches.removeWatcher(watcher)
  }

  /** Applies one txn and fires its watches. */
  processTxn(header: TxnHeader, txn: Txn): TxnResult {
    assert(header.type === txn.type, 'the header names the type of its txn')
    // From here on they are told of each change.
    this.#quotas ??= this.quotas
    // Not behind the txn: whose stat is to be answered must stay where it is.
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

  /** A parent's counters only grow: a txn that comes again must not take them back. */
  #moveParentOn(parent: Znode, parentCVersion: number, zxid: number): void {
    const { cversion } = parent
    const next = parentCVersion === -1 ? (cversion + 1) | 0 : parentCVersion
    // Compared around the ring, so that the counter goes on where an int overflows.
    if (((next - cversion) | 0) <= 0) return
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

  /** What a fuzzy snapshot caught below a later node of that name: the txns behind make it again. */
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

  /** Returns by how many bytes it has grown. */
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

  /** One zxid for all; what the txn does not name (logs before 3.6) goes after what it names. */
  #closeSession(header: TxnHeader, named: readonly string[] | undefined): TxnResult {
    for (const path of named ?? []) this.#delete(header.zxid, path)
    for (const path of this.ephemerals(header.clientId)) this.#delete(header.zxid, path)
    return outcome(OpCode.closeSession, ErrorCode.ok, undefined)
  }

  /** A multi that failed was logged as nothing but errors, and so changes nothing. */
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

  /** The node, unless it came after `zxid`. */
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
   * Adds the next znode of a snapshot, all of whose bytes are there. False where its parent is missing,
   * or it comes twice: then the tree is good for nothing.
   */
  restore(reader: Reader): boolean {
    const node = this.#nodes.restore(reader)
    if (node === undefined) return false
    // To make text of a path takes as long as all else.
    if (node.kind !== 'persistent') this.#owned.add(node.path, node)
    this.#dataSizeBytes += sizeOf(node)
    this.#changed(node)
    this.#quotas = undefined
    return true
  }

  /** Forgets every node; a snapshot fills the tree anew. */
  clear(): void {
    this.#quotas = undefined
    // Each behind its children.
    for (const node of [...this.#nodes].reverse()) this.#unregister(node.path, node)
  }
}

/** As ZooKeeper counts it: the root under both of its names. */
function sizeOf({ pathLength, dataLength }: Znode): number {
  return pathLength === 0 ? 1 + 2 * dataLength : pathLength + dataLength
}

function isRoot(path: string): boolean {
  return path.length < 2
}
