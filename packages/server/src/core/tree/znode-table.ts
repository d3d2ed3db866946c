/**
 * The znodes of a tree, by path. A million objects in a Map would pause the server whenever the Map
 * doubles or the garbage collector scans them. So the znodes live outside the JavaScript heap
 * (`ZnodeStore`), and a `Znode` is only a view that is created on demand.
 */
import type { Reader } from '@baton/jute'
import type { AclCache, AclEntry } from './acl-cache.ts'
import { PathIndex } from './path-index.ts'
import { Slab } from './slabs.ts'
import { aclAt, dataAt, endOf, getLong, hashOf, isSame } from './znode-record.ts'
import { LENGTH_BYTES, recordBytes, writeRecord } from './znode-record.ts'
import type { Bytes } from './znode-record.ts'
import { Column, NONE } from './znode-rows.ts'
import { ZnodeStore } from './znode-store.ts'
import { Znode } from './znode.ts'

const KEY_BYTES = 256
const UTF8_BYTES_MAX = 3
const SLASH = 0x2f

export class ZnodeTable {
  readonly #store: ZnodeStore
  readonly #index: PathIndex
  /** A reusable buffer for the bytes of the path that is being looked up. */
  #key: Bytes = new Slab(KEY_BYTES)
  /**
   * The parent of the last znode that was loaded from a snapshot. It is cached because the next
   * znode in a snapshot usually has the same parent.
   */
  #lastParent = NONE

  constructor(acls: AclCache, extendedTypes: boolean) {
    this.#store = new ZnodeStore(acls, extendedTypes)
    this.#index = new PathIndex(this.#store.rows)
  }

  get size(): number {
    return this.#index.size
  }

  /** Returns the znode with this id, or undefined if the id is unused. */
  at(id: number): Znode | undefined {
    const isThere = this.#store.rows.get(id, Column.slab) !== NONE
    return isThere ? new Znode(this.#store, id) : undefined
  }

  /** Returns the znode at `path`, if any. The path of the root is ''. */
  get(path: string): Znode | undefined {
    const end = this.#writeKey(path)
    const id = this.#find(this.#key, 0, end, hashOf(this.#key, 0, end))
    return id === NONE ? undefined : new Znode(this.#store, id)
  }

  /**
   * Yields all znodes, each after its parent. The tree may change during the iteration. Deleted
   * znodes are then skipped, and new ones may be missed.
   */
  *[Symbol.iterator](): Generator<Znode, void> {
    const { rows } = this.#store
    // The loop visits znodes by id. Ids are reused, so a parent can have a higher id than its
    // child, and must then be yielded out of order. This set records such parents, so that they are
    // not yielded again when the loop reaches their id.
    const yielded = new Set<number>()
    // Stop at the row that is the last one now. Later rows can hold only znodes that were created
    // during the iteration, and there can be very many of those.
    const { end } = rows
    for (let id = NONE + 1; id < end; id++) {
      if (yielded.delete(id)) continue
      for (let top = this.#top(id, yielded); top !== id; top = this.#top(id, yielded)) {
        yielded.add(top)
        yield new Znode(this.#store, top)
      }
      const node = this.at(id)
      if (node !== undefined) yield node
    }
  }

  /** Returns the highest ancestor of `id` that the iteration has not yielded yet, or else `id`. */
  #top(id: number, yielded: ReadonlySet<number>): number {
    const { rows } = this.#store
    let top = id
    let above = rows.get(id, Column.parent)
    for (; above > id && !yielded.has(above); above = rows.get(above, Column.parent)) top = above
    return top
  }

  /** Adds a znode with a new path and a stat of zeros. `parent` is undefined for the root. */
  add(path: string, parent: Znode | undefined, data: Uint8Array | null, acl: AclEntry): Znode {
    const end = this.#writeKey(path)
    const id = this.#store.add(recordBytes(end, data?.length ?? 0))
    writeRecord(this.#store.slabOf(id), this.#store.offsetOf(id), {
      path: this.#key,
      pathBytes: end,
      data,
      acl: acl.id,
    })
    return this.#join(id, hashOf(this.#key, 0, end), parent?.id ?? NONE)
  }

  /**
   * Adds the next znode of a snapshot. `reader` must contain its complete record. Returns undefined
   * if the parent is missing or the path is a duplicate. The table must then be discarded.
   */
  restore(reader: Reader): Znode | undefined {
    const at = reader.offset
    const pathAt = at + LENGTH_BYTES
    const pathEnd = dataAt(reader.view, at)
    const length = endOf(reader.view, at) - at
    reader.take(length, 'znode')
    const hash = hashOf(reader, pathAt, pathEnd)
    if (this.#find(reader, pathAt, pathEnd, hash) !== NONE) return undefined
    const isRoot = pathEnd === pathAt
    const parent = isRoot ? NONE : this.#parentOf(reader, pathAt, pathEnd)
    if (!isRoot && parent === NONE) return undefined
    const id = this.#store.addCopy(reader, at, length)
    this.#store.acls.acquireById(getLong(reader.view, aclAt(reader.view, at)))
    return this.#join(id, hash, parent)
  }

  /** Removes a znode, which must have no children. */
  remove(node: Znode): void {
    const { id } = node
    this.#store.childLists.forget(this.#store.rows.get(id, Column.parent))
    this.#store.rows.leaveParent(id)
    this.#index.remove(id)
    this.#store.remove(id)
    this.#lastParent = NONE
  }

  /** Compacts the memory of the records. Call this only between txns, because it moves znodes. */
  tidyUp(): void {
    this.#store.tidyUp(this.#ownerOf)
  }

  readonly #ownerOf = (from: Bytes, at: number): number => {
    const pathAt = at + LENGTH_BYTES
    const pathEnd = dataAt(from.view, at)
    return this.#find(from, pathAt, pathEnd, hashOf(from, pathAt, pathEnd))
  }

  #join(id: number, hash: number, parent: number): Znode {
    this.#index.add(id, hash)
    this.#store.childLists.forget(parent)
    if (parent !== NONE) this.#store.rows.addChild(parent, id)
    return new Znode(this.#store, id)
  }

  /** Encodes the path into `#key`, and returns its length in bytes. */
  #writeKey(path: string): number {
    if (path.length * UTF8_BYTES_MAX > this.#key.buffer.length) {
      this.#key = new Slab(2 * UTF8_BYTES_MAX * path.length)
    }
    const { buffer } = this.#key
    for (let i = 0; i < path.length; i++) {
      const unit = path.charCodeAt(i)
      if (unit >= 0x80) return buffer.write(path)
      buffer[i] = unit
    }
    return path.length
  }

  /**
   * Returns the id of the znode whose path is the bytes of `key` from `start` to `end`, or NONE.
   */
  #find(key: Bytes, start: number, end: number, hash: number): number {
    const { rows } = this.#store
    let id = this.#index.first(hash)
    while (id !== NONE) {
      if (rows.get(id, Column.hash) === hash && this.#isPathOf(id, key, start, end)) return id
      id = rows.get(id, Column.nextInBucket)
    }
    return NONE
  }

  #isPathOf(id: number, key: Bytes, start: number, end: number): boolean {
    const slab = this.#store.slabOf(id)
    const at = this.#store.offsetOf(id)
    if (slab.view.getInt32(at) !== end - start) return false
    return isSame(key, start, end, slab, at + LENGTH_BYTES)
  }

  #parentOf(key: Bytes, start: number, end: number): number {
    let slash = end - 1
    while (slash >= start && key.buffer[slash] !== SLASH) slash--
    if (slash < start) return NONE
    const last = this.#lastParent
    if (last !== NONE && this.#isPathOf(last, key, start, slash)) return last
    return (this.#lastParent = this.#find(key, start, slash, hashOf(key, start, slash)))
  }
}
