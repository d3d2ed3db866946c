/** Creates txns as the prepare stage would, applies them to a tree, and keeps them for replays. */
import { OpCode, OPEN_ACL_UNSAFE, Writer } from '@baton/jute'
import type { ACL, Stat, TxnHeader } from '@baton/jute'
import type { StatPersisted } from '../../../jute/test/stat-persisted.ts'
import { DataTree } from '../../src/core/tree/data-tree.ts'
import type { DataTreeOptions, TxnResult } from '../../src/core/tree/data-tree.ts'
import { DIGEST_VERSION } from '../../src/core/tree/digest.ts'
import { parentPath } from '../../src/core/tree/path.ts'
import { writeTxn } from '../../src/core/tree/txn.ts'
import type { Txn } from '../../src/core/tree/txn.ts'
import type { Znode } from '../../src/core/tree/znode.ts'

export interface MadeTxn {
  readonly header: TxnHeader
  readonly txn: Txn
  /** The digest of the tree after this txn. */
  readonly digest: bigint
}

/** Encodes a txn as ZooKeeper logs it, with its digest if there is one. */
export function encodeTxn({ header, txn, digest }): Buffer {
  const writer = new Writer()
  writeTxn(writer, header, txn)
  if (digest !== undefined) {
    writer.int(DIGEST_VERSION)
    writer.long64(digest)
  }
  return writer.finish()
}

export const bytes = (text: string): Buffer => Buffer.from(text)

export class TxnMaker {
  readonly tree: DataTree
  readonly made: MadeTxn[] = []
  zxid: number
  time = 1_700_000_000_000

  constructor(tree?: DataTree, options: DataTreeOptions = {}) {
    this.tree = tree ?? new DataTree(options)
    this.zxid = this.tree.lastProcessedZxid
  }

  apply(txn: Txn, session = 1n): TxnResult {
    this.zxid++
    this.time += 7
    const { zxid, time } = this
    const header = { clientId: session, cxid: zxid, zxid, time, type: txn.type }
    const result = this.tree.processTxn(header, txn)
    this.made.push({ header, txn, digest: this.tree.digest.toBigInt() })
    return result
  }

  createTxn(path: string, data: Uint8Array | null, options: CreateOptions = {}): Txn {
    const parent = this.tree.get(parentPath(path))
    const parentCVersion = options.parentCVersion ?? (parent?.cversion ?? 0) + 1
    const { acl = OPEN_ACL_UNSAFE, session } = options
    const ephemeral = session !== undefined
    return { type: OpCode.create, body: { path, data, acl, ephemeral, parentCVersion } }
  }

  create(path: string, data: Uint8Array | null = null, options: CreateOptions = {}): TxnResult {
    return this.apply(this.createTxn(path, data, options), options.session)
  }

  delete(path: string): TxnResult {
    return this.apply({ type: OpCode.delete, body: { path } })
  }

  setData(path: string, data: Uint8Array | null): TxnResult {
    const version = (this.tree.get(path)?.version ?? 0) + 1
    return this.apply({ type: OpCode.setData, body: { path, data, version } })
  }

  setAcl(path: string, acl: readonly ACL[]): TxnResult {
    const version = (this.tree.get(path)?.aversion ?? 0) + 1
    return this.apply({ type: OpCode.setACL, body: { path, acl, version } })
  }

  createSession(session: bigint, timeOut = 10_000): TxnResult {
    return this.apply({ type: OpCode.createSession, body: { timeOut } }, session)
  }

  closeSession(session: bigint): TxnResult {
    const paths2Delete = this.tree.ephemerals(session)
    return this.apply({ type: OpCode.closeSession, body: { paths2Delete } }, session)
  }
}

export interface CreateOptions {
  readonly acl?: readonly ACL[] | null
  /** The id of the session that owns the znode. If it is set, the znode is ephemeral. */
  readonly session?: bigint
  readonly parentCVersion?: number
}

/** Returns one line per znode, sorted, with everything that clients see and snapshots store. */
export function dump(tree: DataTree): string {
  const lines: string[] = []
  const visit = (path: string): void => {
    const node = tree.get(path)
    if (node === undefined) throw new Error(`${path} is a child, but not there`)
    const { czxid, mzxid, ctime, mtime, version, cversion, aversion, ...rest } = statOf(node)
    const data = node.data === null ? 'null' : `=${Buffer.from(node.data).toString()}`
    const acl = node.acl.list.map(({ perms, id }) => `${perms}:${id.scheme}:${id.id};`).join('')
    const { ephemeralOwner, dataLength, numChildren, pzxid } = rest
    const numbers = [czxid, mzxid, ctime, mtime, version, cversion, aversion]
    numbers.push(Number.NaN, dataLength, numChildren, pzxid)
    const text = numbers.map(n => (Number.isNaN(n) ? String(ephemeralOwner) : String(n))).join(' ')
    lines.push(`${path} ${data} ${text} ${acl}`)
    const names = [...node.childNames()].sort()
    for (const name of names) visit(path === '/' ? `/${name}` : `${path}/${name}`)
  }
  visit('/')
  return `${lines.join('\n')}\n`
}

export function persistedStatOf(node: Znode): StatPersisted {
  const { czxid, mzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner, pzxid } = node
  return { czxid, mzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner, pzxid }
}

/** Returns the stat that clients see. This is a simple reference version of `Znode.writeStat`. */
export function statOf(node: Znode): Stat {
  return {
    ...persistedStatOf(node),
    cversion: (node.cversion * 2 - node.childCount) | 0,
    ephemeralOwner: node.kind === 'ephemeral' ? node.ephemeralOwner : 0n,
    dataLength: node.dataLength,
    numChildren: node.childCount,
  }
}
