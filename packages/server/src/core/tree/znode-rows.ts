/**
 * A table with one row of integers per znode. The row number is the znode's id for as long as the
 * znode exists. Row 0 is unused, so 0 means "none" in a column that refers to znodes.
 *
 * The table grows by pages and never moves existing rows, so growth causes no pause.
 */
export const NONE = 0

export const Column = {
  /** The hash of the znode's path. */
  hash: 0,
  nextInBucket: 1,
  parent: 2,
  /**
   * The znode's first child. The children form a circular linked list, so the first child's
   * `previous` is the last child.
   */
  firstChild: 3,
  next: 4,
  previous: 5,
  childCount: 6,
  /**
   * The number of the slab (block of memory) that holds the znode's record, or 0 if this row is
   * free. `offset` is the record's position in that slab.
   */
  slab: 7,
  offset: 8,
  digest: 9,
  /** 1 if the znode's digest has to be computed again. */
  isChanged: 10,
} as const
export type Column = (typeof Column)[keyof typeof Column]

const COLUMN_COUNT = Object.keys(Column).length
const PAGE_BITS = 10
const PAGE_ROWS = 1 << PAGE_BITS

export class ZnodeRows {
  readonly #pages: Int32Array[] = []
  /** The number of the first row that has never been used. */
  #end = 1
  /** The first free row. The column `next` links the free rows. */
  #firstFree = NONE

  get end(): number {
    return this.#end
  }

  get(id: number, column: Column): number {
    const page = this.#pages[id >>> PAGE_BITS] as Int32Array
    return page[(id & (PAGE_ROWS - 1)) * COLUMN_COUNT + column] as number
  }

  set(id: number, column: Column, value: number): void {
    const page = this.#pages[id >>> PAGE_BITS] as Int32Array
    page[(id & (PAGE_ROWS - 1)) * COLUMN_COUNT + column] = value
  }

  /** Allocates a row filled with zeros, and returns its number. */
  take(): number {
    const free = this.#firstFree
    if (free !== NONE) {
      this.#firstFree = this.get(free, Column.next)
      this.set(free, Column.next, 0)
      return free
    }
    if (this.#end >>> PAGE_BITS === this.#pages.length) {
      this.#pages.push(new Int32Array(PAGE_ROWS * COLUMN_COUNT))
    }
    return this.#end++
  }

  giveBack(id: number): void {
    const at = (id & (PAGE_ROWS - 1)) * COLUMN_COUNT
    const page = this.#pages[id >>> PAGE_BITS] as Int32Array
    for (let column = 0; column < COLUMN_COUNT; column++) page[at + column] = 0
    this.set(id, Column.next, this.#firstFree)
    this.#firstFree = id
  }

  /** Appends `child` to the children of `parent`. */
  addChild(parent: number, child: number): void {
    const first = this.get(parent, Column.firstChild) || child
    const last = this.get(first, Column.previous) || child
    this.set(parent, Column.firstChild, first)
    this.set(parent, Column.childCount, this.get(parent, Column.childCount) + 1)
    this.set(child, Column.parent, parent)
    this.set(child, Column.next, first)
    this.set(child, Column.previous, last)
    this.set(last, Column.next, child)
    this.set(first, Column.previous, child)
  }

  leaveParent(child: number): void {
    const parent = this.get(child, Column.parent)
    if (parent === NONE) return
    const next = this.get(child, Column.next)
    const previous = this.get(child, Column.previous)
    this.set(previous, Column.next, next)
    this.set(next, Column.previous, previous)
    this.set(parent, Column.childCount, this.get(parent, Column.childCount) - 1)
    if (this.get(parent, Column.firstChild) !== child) return
    this.set(parent, Column.firstChild, next === child ? NONE : next)
  }
}
