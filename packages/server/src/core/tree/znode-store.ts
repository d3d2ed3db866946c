/**
 * What a tree keeps of its znodes, outside of JavaScript's heap: for each a row of numbers
 * (`znode-rows.ts`) and a record (`znode-record.ts`). The number of the row is the znode's id.
 */
import type { Reader } from '@baton/jute'
import type { AclCache } from './acl-cache.ts'
import { Slabs, type Slab } from './slabs.ts'
import { aclAt, copy, dataAt, endOf, LENGTH_BYTES } from './znode-record.ts'
import { Column, ZnodeRows } from './znode-rows.ts'

export class ZnodeStore {
  readonly rows = new ZnodeRows()
  readonly acls: AclCache
  /** `zookeeper.extendedTypesEnabled`. */
  readonly extendedTypes: boolean
  readonly #slabs = new Slabs()
  /** Up to the end of either, the slab has the reader's bytes, `shift` further on. */
  #copiedAhead: { readonly from: Reader; readonly slab: Slab; readonly shift: number } | undefined

  constructor(acls: AclCache, extendedTypes: boolean) {
    this.acls = acls
    this.extendedTypes = extendedTypes
  }

  /** A new znode with room for a record of this length. */
  add(length: number): number {
    const id = this.rows.take()
    this.#place(id, length)
    return id
  }

  /**
   * A new znode whose record stands in `from`. The records that follow it there come next, and will
   * follow it in the slab: one copy for all of them takes a fraction of the time of one for each.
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
    this.#letGo(this.rows.get(id, Column.slab), this.rows.get(id, Column.offset))
    this.rows.giveBack(id)
  }

  slabOf(id: number): Slab {
    return this.#slabs.get(this.rows.get(id, Column.slab))
  }

  offsetOf(id: number): number {
    return this.rows.get(id, Column.offset)
  }

  /** Makes room for data of another length; what it holds then is arbitrary. */
  resizeData(id: number, length: number): void {
    const slab = this.rows.get(id, Column.slab)
    const from = this.#slabs.get(slab)
    const at = this.offsetOf(id)
    const data = dataAt(from.view, at)
    const acl = aclAt(from.view, at)
    const end = endOf(from.view, at)
    const newAcl = data + LENGTH_BYTES + length
    this.#place(id, end - at + newAcl - acl)
    const moved = this.offsetOf(id) - at
    const to = this.slabOf(id)
    copy(from, at, data, to, at + moved)
    to.view.setInt32(data + moved, length)
    copy(from, acl, end, to, newAcl + moved)
    this.#letGo(slab, at)
  }

  /** Moves on what lives in sparse slabs. `idAt`: whose path the record has, if anybody's. */
  tidyUp(idAt: (from: Slab, at: number) => number): void {
    this.#copiedAhead = undefined
    for (let slab = this.#slabs.takeSparse(); slab !== undefined; slab = this.#slabs.takeSparse()) {
      const from = this.#slabs.get(slab)
      for (let at = 0, end = 0; from.liveBytes > 0; at = end) {
        end = endOf(from.view, at)
        const id = idAt(from, at)
        if (this.rows.get(id, Column.slab) !== slab || this.offsetOf(id) !== at) continue
        this.#place(id, end - at)
        copy(from, at, end, this.slabOf(id), this.offsetOf(id))
        from.liveBytes -= end - at
      }
      this.#slabs.remove(slab)
    }
  }

  #place(id: number, length: number): void {
    const slab = this.#slabs.reserve(length)
    this.rows.set(id, Column.slab, slab)
    this.rows.set(id, Column.offset, this.#slabs.get(slab).usedBytes - length)
  }

  #letGo(slab: number, at: number): void {
    const { view } = this.#slabs.get(slab)
    this.#slabs.letGo(slab, endOf(view, at) - at)
  }
}
