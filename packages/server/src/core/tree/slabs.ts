/**
 * Memory for znode records outside the JavaScript heap, so that the garbage collector does not have
 * to scan them.
 *
 * Records are appended to a slab, and a freed record leaves a gap. A slab is sparse if more than
 * half of it is gaps. `ZnodeTable.tidyUp` then moves its live records and frees it. So the slabs
 * use at most twice the live bytes, and compaction never copies more than was freed before.
 */
const SLAB_BYTES = 64 * 1024
/** A znode record above this size gets its own slab (block of memory) instead of sharing one. */
export const SHARED_RECORD_BYTES_MAX = 8 * 1024

export class Slab {
  readonly buffer: Buffer
  /** A view of the same bytes as `buffer`. */
  readonly view: DataView
  usedBytes = 0
  liveBytes = 0
  isSparse = false
  /** True if a reply may refer to the data of the slab's only record, which must then not change. */
  isLent = false

  constructor(length: number) {
    this.buffer = Buffer.allocUnsafeSlow(length)
    this.view = new DataView(this.buffer.buffer, this.buffer.byteOffset, length)
  }
}

export class Slabs {
  /** The slabs (blocks of memory), indexed by slab number. The number 0 is never used. */
  readonly #slabs: (Slab | undefined)[] = [undefined]
  readonly #freeNumbers: number[] = []
  readonly #sparse: number[] = []
  /** The number of the slab to which new records are appended. */
  #open = this.#add(SLAB_BYTES)

  get(number: number): Slab {
    return this.#slabs[number] as Slab
  }

  /** Reserves `length` bytes at the end of a slab's used space, and returns that slab's number. */
  reserve(length: number): number {
    const isLarge = length > SHARED_RECORD_BYTES_MAX
    if (!isLarge && this.get(this.#open).usedBytes + length > SLAB_BYTES) {
      const full = this.#open
      this.#open = this.#add(SLAB_BYTES)
      this.#markIfSparse(full)
    }
    const number = isLarge ? this.#add(length) : this.#open
    const slab = this.get(number)
    slab.usedBytes += length
    slab.liveBytes += length
    return number
  }

  free(number: number, length: number): void {
    this.get(number).liveBytes -= length
    if (number !== this.#open) this.#markIfSparse(number)
  }

  /**
   * Returns the number of a slab (block of memory) in which more than half of the bytes belong to
   * freed records, if there is one. The caller must move the slab's live records to other slabs and
   * then call `remove`.
   */
  takeSparse(): number | undefined {
    return this.#sparse.pop()
  }

  remove(number: number): void {
    this.#slabs[number] = undefined
    this.#freeNumbers.push(number)
  }

  #add(length: number): number {
    const number = this.#freeNumbers.pop() ?? this.#slabs.length
    this.#slabs[number] = new Slab(length)
    return number
  }

  #markIfSparse(number: number): void {
    const slab = this.get(number)
    if (slab.isSparse || 2 * slab.liveBytes >= slab.usedBytes) return
    slab.isSparse = true
    this.#sparse.push(number)
  }
}
