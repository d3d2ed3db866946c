/**
 * A hash table that finds znodes by path. It grows by one bucket per znode, and each step splits
 * only one existing bucket (linear hashing, Litwin 1980). A table that doubles, like JavaScript's
 * Map, rehashes everything at once, which takes 100 ms for a million entries.
 */
import { Column, NONE, type ZnodeRows } from './znode-rows.ts'

const BUCKETS_MIN = 64

export class PathIndex {
  readonly #rows: ZnodeRows
  /** The first znode in each bucket. The column `nextInBucket` links the others. */
  #buckets = new Int32Array(2 * BUCKETS_MIN)
  /** The number of buckets in use, which is at least half the length of `#buckets`. */
  #bucketCount = BUCKETS_MIN
  #size = 0

  constructor(rows: ZnodeRows) {
    this.#rows = rows
  }

  get size(): number {
    return this.#size
  }

  /** Returns the first znode in the bucket of this hash. `nextInBucket` leads to the others. */
  first(hash: number): number {
    return this.#buckets[this.#bucketOf(hash)] as number
  }

  add(id: number, hash: number): void {
    this.#rows.set(id, Column.hash, hash)
    this.#put(id)
    if (++this.#size > this.#bucketCount) this.#split()
  }

  remove(id: number): void {
    const bucket = this.#bucketOf(this.#rows.get(id, Column.hash))
    const next = this.#rows.get(id, Column.nextInBucket)
    let before = this.#buckets[bucket] as number
    if (before === id) this.#buckets[bucket] = next
    else {
      for (let at = before; at !== id; at = this.#rows.get(at, Column.nextInBucket)) before = at
      this.#rows.set(before, Column.nextInBucket, next)
    }
    this.#size--
  }

  /**
   * Returns the bucket for a hash, which is given by the hash's low bits. If the table has not yet
   * grown to include that bucket, the highest of these bits is dropped.
   */
  #bucketOf(hash: number): number {
    const all = this.#buckets.length - 1
    const bucket = hash & all
    return bucket < this.#bucketCount ? bucket : hash & (all >>> 1)
  }

  #put(id: number): void {
    const bucket = this.#bucketOf(this.#rows.get(id, Column.hash))
    this.#rows.set(id, Column.nextInBucket, this.#buckets[bucket] as number)
    this.#buckets[bucket] = id
  }

  /**
   * Adds one bucket by splitting an existing bucket, and moves the znodes that now belong to it.
   */
  #split(): void {
    if (this.#bucketCount === this.#buckets.length) {
      const larger = new Int32Array(2 * this.#buckets.length)
      larger.set(this.#buckets)
      this.#buckets = larger
    }
    const shared = this.#bucketCount - this.#buckets.length / 2
    this.#bucketCount++
    let id = this.#buckets[shared] as number
    this.#buckets[shared] = NONE
    while (id !== NONE) {
      const next = this.#rows.get(id, Column.nextInBucket)
      this.#put(id)
      id = next
    }
  }
}
