/**
 * The most recent txns, encoded as in PROPOSAL, so that a learner that was briefly away can be
 * synchronized from memory (ZooKeeper 3.9 `ZKDatabase.committedLog`). This is a ring buffer,
 * limited by count and by bytes. The newest txn is kept even if it alone exceeds the byte limit.
 *
 * The bytes are not copied, so the caller must not change them. No object is allocated per entry,
 * because thousands of them per second would live long enough to burden the garbage collector.
 */
import { assert } from '@baton/runtime'
import type { RecentTxns } from './learner-sync.ts'

export interface CommittedTxn {
  readonly zxid: number
  readonly bytes: Uint8Array
}

const BYTES_MAX = 64 * 1024 * 1024

export class CommittedLog implements RecentTxns {
  readonly #countMax: number
  readonly #bytesMax: number
  /** The capacity, which grows on demand. Entry `i` is at `(#first + i) % #size` in each array. */
  #size = 1
  #zxids = new Float64Array(1)
  #buffers: (Uint8Array | undefined)[] = [undefined]
  #starts = new Uint32Array(1)
  #ends = new Uint32Array(1)
  #first = 0
  #count = 0
  #bytes = 0

  constructor(countMax: number, bytesMax = BYTES_MAX) {
    assert(countMax >= 1, 'the committed log must keep at least one txn')
    this.#countMax = countMax
    this.#bytesMax = bytesMax
  }

  get minZxid(): number | undefined {
    return this.#count === 0 ? undefined : this.#zxidAt(0)
  }
  get maxZxid(): number | undefined {
    return this.#count === 0 ? undefined : this.#zxidAt(this.#count - 1)
  }

  /** Adds the txn that lies between `start` and `end` in `bytes`. Zxids must increase. */
  append(zxid: number, bytes: Uint8Array, start = 0, end = bytes.length): void {
    assert(zxid > (this.maxZxid ?? -1), 'zxids must increase in the committed log')
    if (this.#count === this.#countMax) this.#dropFirst()
    if (this.#count === this.#size) this.#grow()
    this.#put(this.#count++, zxid, bytes, start, end)
    this.#bytes += end - start
    while (this.#bytes > this.#bytesMax && this.#count > 1) this.#dropFirst()
  }

  /** Returns the largest stored zxid that is at most `zxid`. */
  floorOf(zxid: number): number | undefined {
    const after = this.#indexAfter(zxid)
    return after === 0 ? undefined : this.#zxidAt(after - 1)
  }

  /** Returns the smallest stored zxid that is above `zxid`. */
  nextOf(zxid: number): number | undefined {
    const after = this.#indexAfter(zxid)
    return after === this.#count ? undefined : this.#zxidAt(after)
  }

  /**
   * Returns the txns in the given range of zxids, in order. The result is a new array, so later
   * appends do not change it.
   */
  range(fromExclusive: number, toInclusive: number): readonly CommittedTxn[] {
    const found: CommittedTxn[] = []
    const end = this.#indexAfter(toInclusive)
    for (let i = this.#indexAfter(fromExclusive); i < end; i++) found.push(this.#at(i))
    return found
  }

  /** Drops the txns after `zxid`. */
  truncate(zxid: number): void {
    const kept = this.#indexAfter(zxid)
    while (this.#count > kept) {
      this.#letGo(--this.#count)
    }
  }

  clear(): void {
    this.#size = 1
    this.#buffers = [undefined]
    this.#first = 0
    this.#count = 0
    this.#bytes = 0
  }

  #zxidAt(i: number): number {
    return this.#zxids[(this.#first + i) % this.#size] as number
  }

  #at(i: number): CommittedTxn {
    const at = (this.#first + i) % this.#size
    const bytes = this.#buffers[at]
    assert(bytes !== undefined, 'the requested slot of the committed log must hold a txn')
    return { zxid: this.#zxidAt(i), bytes: bytes.subarray(this.#starts[at], this.#ends[at]) }
  }

  #put(i: number, zxid: number, bytes: Uint8Array, start: number, end: number): void {
    const at = (this.#first + i) % this.#size
    this.#zxids[at] = zxid
    this.#buffers[at] = bytes
    this.#starts[at] = start
    this.#ends[at] = end
  }

  #letGo(i: number): void {
    const at = (this.#first + i) % this.#size
    this.#bytes -= (this.#ends[at] as number) - (this.#starts[at] as number)
    this.#buffers[at] = undefined
  }

  /** Returns the number of entries up to and including `zxid`. */
  #indexAfter(zxid: number): number {
    let low = 0
    let high = this.#count
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#zxidAt(middle) <= zxid) low = middle + 1
      else high = middle
    }
    return low
  }

  #dropFirst(): void {
    this.#letGo(0)
    this.#first = (this.#first + 1) % this.#size
    this.#count--
  }

  #grow(): void {
    const entries = this.range(-1, Number.MAX_SAFE_INTEGER)
    this.#size = Math.min(this.#countMax, this.#size * 2)
    this.#zxids = new Float64Array(this.#size)
    this.#buffers = new Array<undefined>(this.#size).fill(undefined)
    this.#starts = new Uint32Array(this.#size)
    this.#ends = new Uint32Array(this.#size)
    this.#first = 0
    for (const [i, { zxid, bytes }] of entries.entries()) this.#put(i, zxid, bytes, 0, bytes.length)
  }
}
