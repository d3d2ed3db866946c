/**
 * Statistics of latencies, packet sizes and connections (ZooKeeper 3.9 `AvgMinMaxCounter`,
 * `ServerCnxn`).
 */

/** The count, sum, minimum and maximum of values that are never negative. */
export class Summary {
  count = 0
  sum = 0
  #min = Number.POSITIVE_INFINITY
  #max = 0

  add(value: number): void {
    this.count++
    this.sum += value
    if (value < this.#min) this.#min = value
    if (value > this.#max) this.#max = value
  }

  /** The smallest value, or 0 before the first value, as in ZooKeeper. */
  get min(): number {
    return this.count === 0 ? 0 : this.#min
  }

  get max(): number {
    return this.#max
  }

  get avg(): number {
    return this.count === 0 ? 0 : this.sum / this.count
  }

  reset(): void {
    this.count = 0
    this.sum = 0
    this.#min = Number.POSITIVE_INFINITY
    this.#max = 0
  }
}

/** The last, smallest and largest packet size. All start at -1, as in ZooKeeper's `BufferStats`. */
export class Sizes {
  lastBytes = -1
  minBytes = -1
  maxBytes = -1

  add(bytes: number): void {
    this.lastBytes = bytes
    if (bytes > this.maxBytes) this.maxBytes = bytes
    if (this.minBytes === -1 || bytes < this.minBytes) this.minBytes = bytes
  }
}

/**
 * The histogram counts values in units of 1/1024. Up to the value 1/64, each bucket is one unit
 * wide. Above that, the width of a bucket is about 6 % of its value.
 */
const UNIT = 1024
const STEP_BITS = 4
const STEPS = 1 << STEP_BITS
const LARGEST = 2 ** 31 - 1
const BUCKET_COUNT = (31 - STEP_BITS) * STEPS + STEPS

/** A copy of a distribution's buckets at one point in time. */
interface Mark {
  readonly atMs: number
  readonly count: number
  readonly buckets: ArrayLike<number>
}
const NO_MARK: Mark = { atMs: 0, count: 0, buckets: [] }
const MINUTE_MS = 60_000
const MARK_EVERY_MS = 2 * MINUTE_MS
const RECENT_MS = 10 * MINUTE_MS

/**
 * A summary that also estimates quantiles. ZooKeeper keeps samples, which costs it a fifth of its
 * write throughput (ZOOKEEPER-4289). This class uses a histogram of 448 buckets instead, and the
 * highest bits of a value select its bucket.
 */
export class Distribution extends Summary {
  readonly #buckets = new Uint32Array(BUCKET_COUNT)
  /** Earlier copies of the buckets, oldest first. */
  readonly #marks: Mark[] = []

  override add(value: number): void {
    super.add(value)
    const scaled = value * UNIT
    const bucket = bucketOf(scaled < LARGEST ? scaled | 0 : LARGEST)
    this.#buckets[bucket] = (this.#buckets[bucket] ?? 0) + 1
  }

  /** Returns a quantile of all values so far, or NaN if there are none. */
  quantile(share: number): number {
    return this.#quantile(share, this.count, NO_MARK)
  }

  /**
   * Returns a function that computes quantiles over about the last ten minutes, for Prometheus. To
   * do so, this method periodically saves a copy of the histogram, and subtracts an old copy from
   * the current histogram. Copies exist only from the first call on, so the window is shorter
   * during the first ten minutes of scraping.
   */
  recently(nowMs: number): (share: number) => number {
    const last = this.#marks.at(-1)
    if (last === undefined || nowMs - last.atMs >= MARK_EVERY_MS) {
      this.#marks.push({ atMs: nowMs, count: this.count, buckets: this.#buckets.slice() })
    }
    while ((this.#marks[1]?.atMs ?? nowMs) <= nowMs - RECENT_MS) this.#marks.shift()
    const [first = NO_MARK] = this.#marks
    // If the oldest copy of the histogram is very recent, almost no values were added after it.
    // Compute the quantiles over all values in that case.
    const from = nowMs - first.atMs < MARK_EVERY_MS ? NO_MARK : first
    return share => this.#quantile(share, this.count - from.count, from)
  }

  #quantile(share: number, count: number, from: Mark): number {
    if (count === 0) return Number.NaN
    const wanted = Math.max(1, Math.ceil(share * count))
    let seen = 0
    for (const [at, all] of this.#buckets.entries()) {
      seen += all - (from.buckets[at] ?? 0)
      if (seen >= wanted) return Math.min(this.max, Math.max(this.min, bucketLowerBound(at) / UNIT))
    }
    return this.max
  }

  override reset(): void {
    super.reset()
    this.#buckets.fill(0)
    this.#marks.length = 0
  }

  /** Turns this distribution off, so that `add` does nothing from now on. */
  mute(): void {
    this.add = () => {}
  }
}

function bucketOf(scaled: number): number {
  if (scaled < STEPS) return scaled
  const shift = 31 - Math.clz32(scaled) - STEP_BITS
  return (shift + 1) * STEPS + ((scaled >> shift) & (STEPS - 1))
}

/** Returns the smallest value that falls into a bucket. */
function bucketLowerBound(bucket: number): number {
  if (bucket < STEPS) return bucket
  const shift = Math.floor(bucket / STEPS) - 1
  return (STEPS + (bucket % STEPS)) * 2 ** shift
}

/** One distribution per key, such as a server id or a namespace. */
export class DistributionSet {
  readonly all = new Map<string, Distribution>()
  readonly #keysMax: number

  constructor(keysMax = Number.POSITIVE_INFINITY) {
    this.#keysMax = keysMax
  }

  /**
   * Returns the distribution for `key`, and creates it if the key is new. Returns undefined for a
   * new key if the set already has its maximum number of keys.
   */
  of(key: string): Distribution | undefined {
    const known = this.all.get(key)
    if (known !== undefined || this.all.size >= this.#keysMax) return known
    const made = new Distribution()
    this.all.set(key, made)
    return made
  }

  reset(): void {
    this.all.clear()
  }

  /** Turns this set of distributions off, so that `of` returns undefined from now on. */
  mute(): void {
    this.of = () => undefined
  }
}

/** The statistics of one connection. The four-letter word `cons` shows them; `crst` resets them. */
export class CnxnStatistics {
  receivedCount = 0
  sentCount = 0
  /** The type of the last answered request, or undefined before the first one. */
  lastType: number | undefined
  /** The xid of the last answered request, or -1. Pings and other special requests do not count. */
  lastCxid = -1
  lastZxid = -1
  /** The time of the last reply, on the monotonic clock. */
  lastAnsweredMs = 0
  lastLatencyMs = 0
  /** The request latencies, in milliseconds. */
  readonly latencies = new Summary()
}
