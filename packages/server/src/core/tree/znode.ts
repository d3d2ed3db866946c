/**
 * A view of one znode, which is created on demand and is valid until the next txn. `ZnodeStore`
 * keeps the fields already encoded, so replies, snapshots and the digest can copy the bytes.
 *
 * The internal `cversion` counts only the creations of children, and numbers sequential children.
 * Clients see 2 * cversion - numChildren, which counts both creations and deletions.
 */
import type { Writer } from '@baton/jute'
import type { AclEntry } from './acl-cache.ts'
import { computeRecordCrc } from './digest.ts'
import { baseName } from './path.ts'
import { ACL_BYTES, copy, dataAt, getLong, LENGTH_BYTES, LOOPED_BYTES_MAX } from './znode-record.ts'
import { setLong, STAT_PERSISTED_BYTES, statAt, StatOffset, writeData } from './znode-record.ts'
import { SHARED_RECORD_BYTES_MAX, type Slab } from './slabs.ts'
import type { Bytes } from './znode-record.ts'
import { Column } from './znode-rows.ts'
import type { ZnodeStore } from './znode-store.ts'

export type ZnodeKind = 'persistent' | 'ephemeral' | 'container' | 'ttl'

/** The `ephemeralOwner` that marks a container znode (`EphemeralType.CONTAINER`). */
export const CONTAINER_OWNER = -(1n << 63n)
/** The `ephemeralOwner` of a TTL znode is this mark plus the TTL in the low 40 bits. */
export const TTL_OWNER_MARK = -(1n << 56n)

/**
 * Whether an unknown `ephemeralOwner` looks like the mark of a TTL znode, written by a server that
 * had TTLs enabled. The format of ZooKeeper 3.5.3 counts too (`EphemeralTypeEmulate353`).
 */
export function looksLikeTtl(owner: bigint): boolean {
  const high = BigInt.asUintN(64, owner) >> 40n
  return (high === 0xff0000n || high === 0x800000n) && owner !== CONTAINER_OWNER
}

export const STAT_WIRE_BYTES = 68
/**
 * The offsets of the last three fields in the `Stat` of a reply. Unlike `StatPersisted`, it has
 * `dataLength` and `numChildren` before `pzxid`.
 */
const WIRE_DATA_LENGTH = 52
const WIRE_CHILD_COUNT = 56
const WIRE_PZXID = 60

export interface NewStat {
  readonly zxid: number
  readonly time: number
  readonly ephemeralOwner: bigint
}

function bytesOf({ buffer }: Writer): Bytes {
  return { buffer, view: new DataView(buffer.buffer, buffer.byteOffset, buffer.length) }
}

export class Znode {
  /** The znode's row number. Another znode may reuse it after this one is deleted. */
  readonly id: number
  readonly #store: ZnodeStore
  #slab: Slab
  /** The offsets in the slab of the record, of its data length, and of its stat. */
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

  /** The znode's path, which is '' for the root. */
  get path(): string {
    return this.#slab.buffer.toString('utf8', this.#at + LENGTH_BYTES, this.#data)
  }
  /** The length of the path in characters. */
  get pathLength(): number {
    const { buffer } = this.#slab
    let length = 0
    // Skip UTF-8 continuation bytes. Valid paths have no surrogate pairs (see `path.ts`).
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
  /** The number of children ever created, which is also the next sequence number. */
  get cversion(): number {
    return this.#int(StatOffset.cversion)
  }
  get aversion(): number {
    return this.#int(StatOffset.aversion)
  }
  /** The session id, `CONTAINER_OWNER`, or a TTL mark. Reading it allocates a BigInt. */
  get ephemeralOwner(): bigint {
    return this.#slab.view.getBigInt64(this.#stat + StatOffset.ephemeralOwner)
  }
  /**
   * The kind of the znode. If `extendedTypesEnabled` is off, a TTL znode counts as ephemeral, as in
   * ZooKeeper.
   */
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
  /** The size of the data in bytes, which is 0 for null data. */
  get dataLength(): number {
    return this.#acl - this.#data - LENGTH_BYTES
  }
  /** A copy of the znode's data. */
  get data(): Uint8Array | null {
    const { buffer, view } = this.#slab
    if (view.getInt32(this.#data) < 0) return null
    return Uint8Array.prototype.slice.call(buffer, this.#data + LENGTH_BYTES, this.#acl)
  }
  get childCount(): number {
    return this.#store.rows.get(this.id, Column.childCount)
  }
  /**
   * The znode's signed CRC-32, or undefined if `TreeDigest` has not computed it since the znode
   * last changed.
   */
  get digest(): number | undefined {
    const { rows } = this.#store
    return rows.get(this.id, Column.isChanged) === 1 ? undefined : rows.get(this.id, Column.digest)
  }
  set digest(digest: number | undefined) {
    this.#store.rows.set(this.id, Column.isChanged, digest === undefined ? 1 : 0)
    this.#store.rows.set(this.id, Column.digest, digest ?? 0)
  }

  /** Returns the children in the order in which they were added. */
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

  /** Sets the stat of a newly created znode. */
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

  /** Sets the data, version, mzxid and mtime. If possible, the data is set in place. */
  setData(
    data: Uint8Array | null,
    version: number,
    { zxid, time }: { readonly zxid: number; readonly time: number },
  ): void {
    const length = data?.length ?? 0
    if (length !== this.dataLength || this.#slab.isLent) this.#resizeData(length)
    writeData(this.#slab, this.#data, data)
    this.#setInt(StatOffset.version, version)
    this.#setLong(StatOffset.mzxid, zxid)
    this.#setLong(StatOffset.mtime, time)
  }

  computeDigest(): number {
    return computeRecordCrc(this.#slab, this.#at)
  }

  /** Writes the znode's `Stat` for a reply, which takes 68 bytes. */
  writeStat(writer: Writer): void {
    const to = writer.reserve(STAT_WIRE_BYTES)
    const out = writer.buffer
    const from = this.#slab.buffer
    const at = this.#stat
    // For so few bytes, copying in a loop is faster than calling `Buffer.copy`.
    for (let i = 0; i < WIRE_DATA_LENGTH; i++) out[to + i] = from[at + i] as number
    for (let i = 0; i < 8; i++) {
      out[to + WIRE_PZXID + i] = from[at + StatOffset.pzxid + i] as number
    }
    out.writeInt32BE(this.#wireCversion(), to + StatOffset.cversion)
    out.writeInt32BE(this.dataLength, to + WIRE_DATA_LENGTH)
    out.writeInt32BE(this.childCount, to + WIRE_CHILD_COUNT)
    const { kind } = this
    if (kind === 'container' || kind === 'ttl') {
      // Clients see an `ephemeralOwner` of 0 for container and TTL znodes.
      out.fill(0, to + StatOffset.ephemeralOwner, to + WIRE_DATA_LENGTH)
    }
  }

  /** Writes the data as a jute buffer. Null data has the length -1. */
  writeData(writer: Writer): void {
    if (this.dataLength <= SHARED_RECORD_BYTES_MAX)
      return this.#write(writer, this.#data, this.#acl)
    this.#slab.isLent = true
    writer.constant(this.#slab.buffer.subarray(this.#data, this.#acl))
  }

  /** Writes the names of the children as a jute vector of strings, unsorted. */
  writeChildren(writer: Writer): void {
    writer.int(this.childCount)
    if (this.childCount === 0) return
    const { childLists } = this.#store
    const known = childLists.get(this.id)
    if (known === undefined) childLists.offer(this.id, this.#writeNames(writer))
    else writer.constant(known)
  }

  /** Returns the written bytes. A list can be very long, so this creates no view of a child. */
  #writeNames(writer: Writer): Uint8Array {
    const store = this.#store
    const start = writer.offset
    // A child's name starts after the parent's path and a slash.
    const nameOffset = this.#data - this.#at + 1
    let out = bytesOf(writer)
    let id = store.rows.get(this.id, Column.firstChild)
    for (let left = this.childCount; left > 0; left--) {
      const slab = store.slabOf(id)
      const record = store.offsetOf(id)
      const name = record + nameOffset
      const end = dataAt(slab.view, record)
      const to = writer.reserve(LENGTH_BYTES + end - name)
      if (out.buffer !== writer.buffer) out = bytesOf(writer)
      out.view.setInt32(to, end - name)
      copy(slab, name, end, out, to + LENGTH_BYTES)
      id = store.rows.get(id, Column.next)
    }
    return writer.buffer.subarray(start, writer.offset)
  }

  /** Writes the znode's record for a snapshot: path, data, ACL number and stat. */
  writeRecord(writer: Writer): void {
    this.#write(writer, this.#at, this.#stat + STAT_PERSISTED_BYTES)
  }

  /** The offset of the znode's ACL number in the slab. */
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
