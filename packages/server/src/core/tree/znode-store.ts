/**
 * Stores the znodes of a tree outside the JavaScript heap. Each znode has a row of integers
 * (`znode-rows.ts`) and a record (`znode-record.ts`). The row number is the znode's id.
 */
import type { Reader } from '@baton/jute'
import type { AclCache } from './acl-cache.ts'
import { ChildLists } from './child-lists.ts'
import { Slabs, type Slab } from './slabs.ts'
import { aclAt, copy, dataAt, endOf, LENGTH_BYTES } from './znode-record.ts'
import { Column, ZnodeRows } from './znode-rows.ts'

export class ZnodeStore {
  readonly rows = new ZnodeRows()
  readonly childLists = new ChildLists()
  readonly acls: AclCache
  /** Whether TTL znodes are enabled (`zookeeper.extendedTypesEnabled`). */
  readonly extendedTypes: boolean
  readonly #slabs = new Slabs()
  /**
   * Describes the last bulk copy by `addCopy`. A byte at offset `n` of the snapshot data `from` is
   * already in `slab`, at offset `n + shift`.
   */
  #copiedAhead: { readonly from: Reader; readonly slab: Slab; readonly shift: number } | undefined

  constructor(acls: AclCache, extendedTypes: boolean) {
    this.acls = acls
    this.extendedTypes = extendedTypes
  }

  /** Allocates a znode with room for a record of `length` bytes, and returns its id. */
  add(length: number): number {
    const id = this.rows.take()
    this.#allocate(id, length)
    return id
  }

  /**
   * Allocates a znode and copies its record from snapshot data. The snapshot's next records will be
   * stored directly after this one, so they are copied in advance: one large copy is much faster
   * than many small ones.
   */
  addCopy(from: Reader, at: number, length: number): number {
    const id = this.add(length)
    const slab = this.slabOf(id)
    const shift = this.offsetOf(id) - at
    const ahead = this.#copiedAhead
    if (ahead?.from !== from || ahead.slab !== slab || ahead.shift !== shift) {
      from.buffer.copy(slab.buffer, at + shift, at, from.end)
      this.#copiedAhead = { from, slab, shift }
    }
    return id
  }

  remove(id: number): void {
    this.#free(this.rows.get(id, Column.slab), this.rows.get(id, Column.offset))
    this.rows.giveBack(id)
  }

  slabOf(id: number): Slab {
    return this.#slabs.get(this.rows.get(id, Column.slab))
  }

  offsetOf(id: number): number {
    return this.rows.get(id, Column.offset)
  }

  /** Moves a record to make room for data of another length. The new data is uninitialized. */
  resizeData(id: number, length: number): void {
    const slab = this.rows.get(id, Column.slab)
    const from = this.#slabs.get(slab)
    const at = this.offsetOf(id)
    const data = dataAt(from.view, at)
    const acl = aclAt(from.view, at)
    const end = endOf(from.view, at)
    const newAcl = data + LENGTH_BYTES + length
    this.#allocate(id, end - at + newAcl - acl)
    const moved = this.offsetOf(id) - at
    const to = this.slabOf(id)
    copy(from, at, data, to, at + moved)
    to.view.setInt32(data + moved, length)
    copy(from, acl, end, to, newAcl + moved)
    this.#free(slab, at)
  }

  /**
   * Compacts memory by moving the live znode records out of slabs (blocks of memory) that are
   * mostly unused. `idAt` returns the id of the znode that has the path of a given record.
   */
  tidyUp(idAt: (from: Slab, at: number) => number): void {
    this.#copiedAhead = undefined
    for (let slab = this.#slabs.takeSparse(); slab !== undefined; slab = this.#slabs.takeSparse()) {
      const from = this.#slabs.get(slab)
      for (let at = 0, end = 0; from.liveBytes > 0; at = end) {
        end = endOf(from.view, at)
        const id = idAt(from, at)
        if (this.rows.get(id, Column.slab) !== slab || this.offsetOf(id) !== at) continue
        this.#allocate(id, end - at)
        copy(from, at, end, this.slabOf(id), this.offsetOf(id))
        from.liveBytes -= end - at
      }
      this.#slabs.remove(slab)
    }
  }

  #allocate(id: number, length: number): void {
    const slab = this.#slabs.reserve(length)
    this.rows.set(id, Column.slab, slab)
    this.rows.set(id, Column.offset, this.#slabs.get(slab).usedBytes - length)
  }

  #free(slab: number, at: number): void {
    const { view } = this.#slabs.get(slab)
    this.#slabs.free(slab, endOf(view, at) - at)
  }
}
