const FINE_MS = 0.01
const FINE_COUNT = 10_000
const COARSE_COUNT = 60_000

/**
 * A histogram of durations in fixed memory. Buckets are 10 µs wide up to 100 ms, and 1 ms wide up
 * to a minute.
 */
export class Histogram {
  readonly #fine = new Uint32Array(FINE_COUNT)
  readonly #coarse = new Uint32Array(COARSE_COUNT)
  #count = 0
  #maxMs = 0

  get count(): number {
    return this.#count
  }

  get maxMs(): number {
    return this.#maxMs
  }

  add(ms: number): void {
    this.#count += 1
    if (ms > this.#maxMs) this.#maxMs = ms
    const slot = Math.floor(ms / FINE_MS)
    if (slot < FINE_COUNT) this.#fine[slot] = (this.#fine[slot] ?? 0) + 1
    else {
      const at = Math.min(COARSE_COUNT - 1, Math.floor(ms))
      this.#coarse[at] = (this.#coarse[at] ?? 0) + 1
    }
  }

  /** Returns the percentile for `share` (0 to 1), or NaN if the histogram is empty. */
  percentileMs(share: number): number {
    let left = Math.ceil(this.#count * share)
    if (left === 0) return Number.NaN
    for (let at = 0; at < FINE_COUNT; at++) {
      left -= this.#fine[at] ?? 0
      if (left <= 0) return (at + 0.5) * FINE_MS
    }
    for (let at = 0; at < COARSE_COUNT; at++) {
      left -= this.#coarse[at] ?? 0
      if (left <= 0) return at + 0.5
    }
    return this.#maxMs
  }
}
