/**
 * A view of one znode, made when somebody asks for it, and good until the next txn. What it shows lies
 * in the bytes that the wire, the snapshot and the digest want (`ZnodeStore`): a read reply copies them.
 *
 * `cversion` in here counts creates of children and nothing else (it names sequential children);
 * what clients see is 2 * cversion - numChildren, the number of creates and deletes.
 */
import type { Writer } from '@baton/jute'
import type { AclEntry } from './acl-cache.ts'
import { digestOf } from './digest.ts'
import { baseName } from './path.ts'
import { ACL_BYTES, dataAt, getLong, LENGTH_BYTES, LOOPED_BYTES_MAX } from './znode-record.ts'
import { setLong, STAT_PERSISTED_BYTES, statAt, StatOffset, writeData } from './znode-record.ts'
import type { Bytes } from './znode-record.ts'
import { Column } from './znode-rows.ts'
import type { ZnodeStore } from './znode-store.ts'

export type ZnodeKind = 'persistent' | 'ephemeral' | 'container' | 'ttl'

/** `EphemeralType.CONTAINER`: the owner of a container node. */
export const CONTAINER_OWNER = -(1n << 63n)
/** `EphemeralType.TTL`: this mark with the TTL in the low 40 bits. */
export const TTL_OWNER_MARK = -(1n << 56n)

/**
 * Whether an owner that is no session known is a time to live, as the server that wrote it had them
 * switched on: in the form of today, or in that of release 3.5.3 (`EphemeralTypeEmulate353`).
 */
export function looksLikeTtl(owner: bigint): boolean {
  const high = BigInt.asUintN(64, owner) >> 40n
  return (high === 0xff0000n || high === 0x800000n) && owner !== CONTAINER_OWNER
}

export const STAT_WIRE_BYTES = 68
/** Offsets in the wire's `Stat` where it differs: pzxid comes after two counts. */
const WIRE_DATA_LENGTH = 52
const WIRE_CHILD_COUNT = 56
const WIRE_PZXID = 60

export interface NewStat {
  readonly zxid: number
  readonly time: number
  readonly ephemeralOwner: bigint
}

export class Znode {
  /** Another's, once this one is deleted. */
  readonly id: number
  readonly #store: ZnodeStore
  #slab: Bytes
  /** Where its record begins there, the length of its data stands, and its stat. */
  #at = 0
  #data = 0
  #stat = 0

  constructor(store: ZnodeStore, id: number) {
    this.#store = store
    this.id = id
    this.#slab = store.slabOf(id)
    this.#locate()
  }

  #locate(): void {
    const { view } = this.#slab
    this.#at = this.#store.offsetOf(this.id)
    this.#data = dataAt(view, this.#at)
    this.#stat = statAt(view, this.#at)
  }

  /** '' for the root. */
  get path(): string {
    return this.#slab.buffer.toString('utf8', this.#at + LENGTH_BYTES, this.#data)
  }
  /** Of the path as text. */
  get pathLength(): number {
    const { buffer } = this.#slab
    let length = 0
    // Bytes that begin with the bits 10 go on with a character; none takes two units: see `path.ts`.
    for (let i = this.#at + LENGTH_BYTES; i < this.#data; i++) {
      if (((buffer[i] as number) & 0xc0) !== 0x80) length++
    }
    return length
  }
  get czxid(): number {
    return this.#long(StatOffset.czxid)
  }
  get mzxid(): number {
    return this.#long(StatOffset.mzxid)
  }
  get ctime(): number {
    return this.#long(StatOffset.ctime)
  }
  get mtime(): number {
    return this.#long(StatOffset.mtime)
  }
  get pzxid(): number {
    return this.#long(StatOffset.pzxid)
  }
  get version(): number {
    return this.#int(StatOffset.version)
  }
  /** Creates of children so far: the next sequential number. */
  get cversion(): number {
    return this.#int(StatOffset.cversion)
  }
  get aversion(): number {
    return this.#int(StatOffset.aversion)
  }
  /** Session id, `CONTAINER_OWNER`, or the TTL mark. Makes a BigInt. */
  get ephemeralOwner(): bigint {
    return this.#slab.view.getBigInt64(this.#stat + StatOffset.ephemeralOwner)
  }
  /** Without extended types a TTL owner counts as a session, as in ZooKeeper. */
  get kind(): ZnodeKind {
    const high = this.#int(StatOffset.ephemeralOwner)
    const low = this.#int(StatOffset.ephemeralOwner + 4)
    if (high === 0 && low === 0) return 'persistent'
    if (this.#store.extendedTypes && high >>> 8 === 0xff0000) return 'ttl'
    return high === -0x8000_0000 && low === 0 ? 'container' : 'ephemeral'
  }
  get acl(): AclEntry {
    return this.#store.acls.get(getLong(this.#slab.view, this.#acl))
  }
  /** 0 for null, too. */
  get dataLength(): number {
    return this.#acl - this.#data - LENGTH_BYTES
  }
  /** A copy. */
  get data(): Uint8Array | null {
    const { buffer, view } = this.#slab
    if (view.getInt32(this.#data) < 0) return null
    return Uint8Array.prototype.slice.call(buffer, this.#data + LENGTH_BYTES, this.#acl)
  }
  get childCount(): number {
    return this.#store.rows.get(this.id, Column.childCount)
  }
  /** CRC-32 as a signed int; 0 where the node does not count; undefined: see `TreeDigest`. */
  get digest(): number | undefined {
    const { rows } = this.#store
    return rows.get(this.id, Column.isChanged) === 1 ? undefined : rows.get(this.id, Column.digest)
  }
  set digest(digest: number | undefined) {
    this.#store.rows.set(this.id, Column.isChanged, digest === undefined ? 1 : 0)
    this.#store.rows.set(this.id, Column.digest, digest ?? 0)
  }

  /** In the order in which they came. */
  children(): readonly Znode[] {
    const { rows } = this.#store
    const children: Znode[] = []
    let id = rows.get(this.id, Column.firstChild)
    for (let left = this.childCount; left > 0; left--) {
      children.push(new Znode(this.#store, id))
      id = rows.get(id, Column.next)
    }
    return children
  }
  childNames(): readonly string[] {
    return this.children().map(({ path }) => baseName(path))
  }

  /** The stat of a node just made. */
  initialise(stat: NewStat): void {
    this.#setLong(StatOffset.czxid, stat.zxid)
    this.#setLong(StatOffset.mzxid, stat.zxid)
    this.#setLong(StatOffset.pzxid, stat.zxid)
    this.#setLong(StatOffset.ctime, stat.time)
    this.#setLong(StatOffset.mtime, stat.time)
    if (stat.ephemeralOwner === 0n) return
    this.#slab.view.setBigInt64(this.#stat + StatOffset.ephemeralOwner, stat.ephemeralOwner)
  }

  setChildrenChanged(cversion: number, pzxid: number): void {
    this.#setInt(StatOffset.cversion, cversion)
    this.#setLong(StatOffset.pzxid, pzxid)
  }
  setPzxid(pzxid: number): void {
    this.#setLong(StatOffset.pzxid, pzxid)
  }
  setAversion(aversion: number): void {
    this.#setInt(StatOffset.aversion, aversion)
  }
  setAcl({ id }: AclEntry): void {
    setLong(this.#slab.view, this.#acl, id)
  }

  /** Writes in place where the size is the same. */
  setData(
    data: Uint8Array | null,
    version: number,
    { zxid, time }: { readonly zxid: number; readonly time: number },
  ): void {
    const length = data?.length ?? 0
    if (length !== this.dataLength) this.#resizeData(length)
    writeData(this.#slab, this.#data, data)
    this.#setInt(StatOffset.version, version)
    this.#setLong(StatOffset.mzxid, zxid)
    this.#setLong(StatOffset.mtime, time)
  }

  computeDigest(): number {
    return digestOf(this.#slab, this.#at)
  }

  /** The 68 bytes of the wire's `Stat`. */
  writeStat(writer: Writer): void {
    const to = writer.reserve(STAT_WIRE_BYTES)
    const out = writer.buffer
    const from = this.#slab.buffer
    const at = this.#stat
    // Loops beat native copies at these sizes.
    for (let i = 0; i < WIRE_DATA_LENGTH; i++) out[to + i] = from[at + i] as number
    for (let i = 0; i < 8; i++) {
      out[to + WIRE_PZXID + i] = from[at + StatOffset.pzxid + i] as number
    }
    out.writeInt32BE(this.#wireCversion(), to + StatOffset.cversion)
    out.writeInt32BE(this.dataLength, to + WIRE_DATA_LENGTH)
    out.writeInt32BE(this.childCount, to + WIRE_CHILD_COUNT)
    const { kind } = this
    if (kind === 'container' || kind === 'ttl') {
      // They belong to nobody as clients see it.
      out.fill(0, to + StatOffset.ephemeralOwner, to + WIRE_DATA_LENGTH)
    }
  }

  /** As a jute buffer: -1 for null. */
  writeData(writer: Writer): void {
    this.#write(writer, this.#data, this.#acl)
  }

  /** As a jute vector of strings, in no order. */
  writeChildren(writer: Writer): void {
    writer.int(this.childCount)
    const above = this.#data - this.#at
    for (const child of this.children()) {
      // Behind the path above and a slash.
      const name = child.#at + above + 1
      writer.int(child.#data - name)
      child.#write(writer, name, child.#data)
    }
  }

  /** What a snapshot keeps: path, data, ACL number, stat. */
  writeRecord(writer: Writer): void {
    this.#write(writer, this.#at, this.#stat + STAT_PERSISTED_BYTES)
  }

  /** Where the number of its ACL list stands. */
  get #acl(): number {
    return this.#stat - ACL_BYTES
  }

  #resizeData(length: number): void {
    this.#store.resizeData(this.id, length)
    this.#slab = this.#store.slabOf(this.id)
    this.#locate()
  }

  #wireCversion(): number {
    return (this.cversion * 2 - this.childCount) | 0
  }

  #write(writer: Writer, from: number, end: number): void {
    const { buffer } = this.#slab
    const to = writer.reserve(end - from)
    const out = writer.buffer
    if (end - from > LOOPED_BYTES_MAX) buffer.copy(out, to, from, end)
    else for (let i = from; i < end; i++) out[to + i - from] = buffer[i] as number
  }

  #int(offset: number): number {
    return this.#slab.view.getInt32(this.#stat + offset)
  }
  #setInt(offset: number, value: number): void {
    this.#slab.view.setInt32(this.#stat + offset, value)
  }
  #long(offset: number): number {
    return getLong(this.#slab.view, this.#stat + offset)
  }
  #setLong(offset: number, value: number): void {
    setLong(this.#slab.view, this.#stat + offset, value)
  }
}
