/** What is counted of latencies, sizes and one connection (ZooKeeper 3.9 `AvgMinMaxCounter`, `ServerCnxn`). */

/** Of values that are never negative. Adding one costs four fields. */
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

  /** 0 before the first value, as ZooKeeper shows. */
  get min(): number {
    return this.count === 0 ? 0 : this.#min
  }

  get max(): number {
    return this.#max
  }

  get avg(): number {
    return this.count === 0 ? 0 : this.sum / this.count
  }

  /** All begins anew. */
  reset(): void {
    this.count = 0
    this.sum = 0
    this.#min = Number.POSITIVE_INFINITY
    this.#max = 0
  }
}

/** Of packets; -1 before the first, as ZooKeeper shows (`BufferStats`). */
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

/** Values are told apart down to 1/1024, and to 6 % of their size above 1/64. */
const UNIT = 1024
const STEP_BITS = 4
const STEPS = 1 << STEP_BITS
const LARGEST = 2 ** 31 - 1
const BUCKET_COUNT = (31 - STEP_BITS) * STEPS + STEPS

/** How a distribution was at one time. */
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
 * A summary that knows its quantiles. ZooKeeper keeps samples of each, which cost it a fifth of its
 * writes (ZOOKEEPER-4289); here a value is counted in the one of 448 buckets that its highest bits
 * name.
 */
export class Distribution extends Summary {
  readonly #buckets = new Uint32Array(BUCKET_COUNT)
  /** The oldest first. */
  readonly #marks: Mark[] = []

  override add(value: number): void {
    super.add(value)
    const scaled = value * UNIT
    const bucket = bucketOf(scaled < LARGEST ? scaled | 0 : LARGEST)
    this.#buckets[bucket] = (this.#buckets[bucket] ?? 0) + 1
  }

  /** Of all values; NaN before the first one. */
  quantile(share: number): number {
    return this.#quantile(share, this.count, NO_MARK)
  }

  /**
   * Quantiles of the last ten minutes, as Prometheus is told of them, or of as long as somebody has
   * asked. Whoever asks leaves the mark from which is counted later.
   */
  recently(nowMs: number): (share: number) => number {
    const last = this.#marks.at(-1)
    if (last === undefined || nowMs - last.atMs >= MARK_EVERY_MS) {
      this.#marks.push({ atMs: nowMs, count: this.count, buckets: this.#buckets.slice() })
    }
    while ((this.#marks[1]?.atMs ?? nowMs) <= nowMs - RECENT_MS) this.#marks.shift()
    const [first = NO_MARK] = this.#marks
    // One that was left just now has nothing behind it.
    const from = nowMs - first.atMs < MARK_EVERY_MS ? NO_MARK : first
    return share => this.#quantile(share, this.count - from.count, from)
  }

  #quantile(share: number, count: number, from: Mark): number {
    if (count === 0) return Number.NaN
    const wanted = Math.max(1, Math.ceil(share * count))
    let seen = 0
    for (const [at, all] of this.#buckets.entries()) {
      seen += all - (from.buckets[at] ?? 0)
      if (seen >= wanted) return Math.min(this.max, Math.max(this.min, floorOf(at) / UNIT))
    }
    return this.max
  }

  override reset(): void {
    super.reset()
    this.#buckets.fill(0)
    this.#marks.length = 0
  }

  /** Takes nothing from here on. */
  mute(): void {
    this.add = () => {}
  }
}

function bucketOf(scaled: number): number {
  if (scaled < STEPS) return scaled
  const shift = 31 - Math.clz32(scaled) - STEP_BITS
  return (shift + 1) * STEPS + ((scaled >> shift) & (STEPS - 1))
}

/** The smallest value of a bucket. */
function floorOf(bucket: number): number {
  if (bucket < STEPS) return bucket
  const shift = Math.floor(bucket / STEPS) - 1
  return (STEPS + (bucket % STEPS)) * 2 ** shift
}

/** Distributions by a key: a server's id, or the first name of a path. */
export class DistributionSet {
  readonly all = new Map<string, Distribution>()
  readonly #keysMax: number

  constructor(keysMax = Number.POSITIVE_INFINITY) {
    this.#keysMax = keysMax
  }

  /** undefined: there are too many keys already. */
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

  /** Takes nothing from here on. */
  mute(): void {
    this.of = () => undefined
  }
}

/** Added to with every request; `cons` shows it, and `crst` begins it anew. */
export class CnxnStatistics {
  receivedCount = 0
  sentCount = 0
  /** Of the last request that was answered; undefined: none was. */
  lastType: number | undefined
  /** -1: none but pings and the like. */
  lastCxid = -1
  lastZxid = -1
  /** Monotonic. */
  lastAnsweredMs = 0
  lastLatencyMs = 0
  /** In ms. */
  readonly latencies = new Summary()
}
