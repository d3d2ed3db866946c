/**
 * The metrics of a journal, named as in Hadoop's `JournalMetrics`. Latencies are counted in a
 * histogram that has eight buckets for each power of two. Percentiles are therefore accurate to 12
 * percent, however many calls there are. As in Hadoop's `MutableQuantiles`, the reported values are
 * those of the last complete time window.
 */
import type { Clock } from '@baton/runtime'

export const WINDOWS_S = [60, 300, 3600] as const
export const PERCENTILES = [50, 75, 90, 95, 99] as const

const BUCKETS_PER_DOUBLING = 8
const BUCKET_COUNT = 32 * BUCKETS_PER_DOUBLING

interface Window {
  readonly seconds: number
  endsMs: number
  counts: Uint32Array
  shown: Uint32Array
}

export interface Quantiles {
  readonly seconds: number
  readonly count: number
  /** The latency in microseconds for each entry of `PERCENTILES`. */
  readonly micros: readonly number[]
}

export class JournalMetrics {
  readonly #clock: Clock
  readonly #windows: readonly Window[]
  lastJournalMs = 0
  txnsServedViaRpc = 0
  bytesServedViaRpc = 0
  rpcEmptyResponses = 0
  cacheMissCount = 0
  cacheMissTxns = 0
  editLogsSynced = 0

  constructor(clock: Clock) {
    this.#clock = clock
    this.#windows = WINDOWS_S.map(seconds => ({
      seconds,
      endsMs: clock.now() + seconds * 1_000,
      counts: new Uint32Array(BUCKET_COUNT),
      shown: new Uint32Array(BUCKET_COUNT),
    }))
  }

  addSync(tookMs: number): void {
    const micros = Math.max(1, tookMs * 1_000)
    const bucket = Math.min(BUCKET_COUNT - 1, Math.floor(Math.log2(micros) * BUCKETS_PER_DOUBLING))
    const now = this.#clock.now()
    for (const window of this.#windows) {
      this.#roll(window, now)
      window.counts[bucket] = (window.counts[bucket] ?? 0) + 1
    }
  }

  get syncs(): readonly Quantiles[] {
    const now = this.#clock.now()
    return this.#windows.map(window => {
      this.#roll(window, now)
      const count = window.shown.reduce((sum, some) => sum + some, 0)
      const micros = PERCENTILES.map(percent => percentile(window.shown, count, percent))
      return { seconds: window.seconds, count, micros }
    })
  }

  #roll(window: Window, now: number): void {
    if (now < window.endsMs) return
    const lengthMs = window.seconds * 1_000
    // The window that has just ended is reported only if it is recent. If another whole window has
    // passed since its end, report empty counts instead.
    const isRecent = now < window.endsMs + lengthMs
    window.shown = isRecent ? window.counts : new Uint32Array(BUCKET_COUNT)
    window.counts = new Uint32Array(BUCKET_COUNT)
    window.endsMs = now + lengthMs - ((now - window.endsMs) % lengthMs)
  }
}

function percentile(counts: Uint32Array, count: number, percent: number): number {
  let left = Math.ceil((count * percent) / 100)
  if (left === 0) return 0
  const bucket = counts.findIndex(some => (left -= some) <= 0)
  return Math.round(2 ** ((bucket + 0.5) / BUCKETS_PER_DOUBLING))
}
