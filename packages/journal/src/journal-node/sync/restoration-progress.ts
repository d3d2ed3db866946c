/** Tracks the restoration of a lost journal for the metrics, the web page and the log. */
import type { Clock } from '@baton/runtime'

/** The progress of the segment that is being downloaded. */
export interface SegmentProgress {
  readonly firstTxid: number
  readonly lastTxid: number
  /** The JournalNode that serves the segment, as `host:port`. */
  readonly from: string
  readonly fetchedBytes: number
  /** The size of the segment, or undefined until the response header arrives. */
  readonly totalBytes: number | undefined
}

export type RestorationState = 'waiting' | 'fetching' | 'installing' | 'restored'

export interface RestorationView {
  readonly state: RestorationState
  /** In the state `waiting`, the reason for the wait. */
  readonly waitsFor: string | undefined
  /**
   * In the state `waiting`, the shortest time that must still pass before the restoration can
   * start.
   */
  readonly waitLeftMs: number
  readonly segment: SegmentProgress | undefined
  readonly segments: { readonly fetchedCount: number; readonly totalCount: number }
  readonly txns: { readonly fetchedCount: number; readonly totalCount: number }
  /** The number of bytes downloaded for all segments together. */
  readonly fetchedBytes: number
  readonly elapsedMs: number
}

export interface SegmentRange {
  readonly firstTxid: number
  readonly lastTxid: number
}

const REPORT_INTERVAL_MS = 10_000
const NONE = { fetchedCount: 0, totalCount: 0 }

export class RestorationProgress {
  readonly #clock: Pick<Clock, 'now'>
  #begunMs: number | undefined
  #endedMs: number | undefined
  #state: RestorationState = 'waiting'
  #waitsFor: string | undefined
  #dueMs: number | undefined
  #segments = NONE
  #txns = NONE
  #current: SegmentProgress | undefined
  #fetchedBytes = 0
  #reportedMs = -Infinity

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock
  }

  /** The current progress, or undefined if this journal has not needed a restoration. */
  get view(): RestorationView | undefined {
    if (this.#begunMs === undefined) return undefined
    return {
      state: this.#state,
      waitsFor: this.#waitsFor,
      waitLeftMs: Math.max(0, (this.#dueMs ?? 0) - this.#clock.now()),
      segment: this.#current,
      segments: this.#segments,
      txns: this.#txns,
      fetchedBytes: this.#fetchedBytes,
      elapsedMs: (this.#endedMs ?? this.#clock.now()) - this.#begunMs,
    }
  }

  waits(why: string, dueMs?: number): void {
    this.#begin('waiting')
    this.#waitsFor = why
    this.#dueMs = dueMs
  }

  /**
   * Clears the waiting state. Called when there is nothing to restore, because the other
   * JournalNodes do not have this journal either.
   */
  waitsNoMore(): void {
    if (this.#state === 'waiting') this.#begunMs = undefined
  }

  /** Starts an attempt to download these segments. */
  fetches(segments: readonly SegmentRange[]): void {
    this.#begin('fetching')
    this.#segments = { fetchedCount: 0, totalCount: segments.length }
    const totalCount = segments.reduce((sum, segment) => sum + txnCountOf(segment), 0)
    this.#txns = { fetchedCount: 0, totalCount }
  }

  /** Records the start of a segment's download. */
  segmentBegins({ firstTxid, lastTxid }: SegmentRange, from: string): void {
    this.#current = { firstTxid, lastTxid, from, fetchedBytes: 0, totalBytes: undefined }
  }

  /**
   * Returns true if the progress should be logged now, which is the case
   * once every ten seconds.
   */
  isReportDue(): boolean {
    const now = this.#clock.now()
    if (now - this.#reportedMs < REPORT_INTERVAL_MS) return false
    this.#reportedMs = now
    return true
  }

  segmentHas(totalBytes: number): void {
    if (this.#current !== undefined) this.#current = { ...this.#current, totalBytes }
  }

  received(bytes: number): void {
    this.#fetchedBytes += bytes
    if (this.#current === undefined) return
    this.#current = { ...this.#current, fetchedBytes: this.#current.fetchedBytes + bytes }
  }

  /** Records that a segment is here, from this attempt or an earlier one. */
  segmentEnds(segment: SegmentRange): void {
    this.#segments = { ...this.#segments, fetchedCount: this.#segments.fetchedCount + 1 }
    this.#txns = { ...this.#txns, fetchedCount: this.#txns.fetchedCount + txnCountOf(segment) }
    this.#current = undefined
  }

  /** Records that all segments are downloaded and are now being installed. */
  installs(): void {
    this.#state = 'installing'
  }

  ends(): void {
    this.#state = 'restored'
    this.#endedMs = this.#clock.now()
  }

  #begin(state: RestorationState): void {
    if (this.#begunMs === undefined || this.#endedMs !== undefined) {
      this.#begunMs = this.#clock.now()
      this.#fetchedBytes = 0
    }
    this.#endedMs = undefined
    this.#state = state
    this.#waitsFor = undefined
    this.#dueMs = undefined
    this.#segments = NONE
    this.#txns = NONE
    this.#current = undefined
  }
}

/**
 * Returns the number of txns in a segment, as the other JournalNodes listed it. The
 * download can hold more, because an in-progress segment may have grown since it was listed.
 */
function txnCountOf({ firstTxid, lastTxid }: SegmentRange): number {
  return lastTxid - firstTxid + 1
}
