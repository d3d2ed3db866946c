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

export class RestorationProgress {
  readonly #clock: Pick<Clock, 'now'>
  #begunMs: number | undefined
  #endedMs: number | undefined
  #state: RestorationState = 'waiting'
  #waitsFor: string | undefined
  #dueMs: number | undefined
  #segments: readonly SegmentRange[] = []
  #segmentsFetchedCount = 0
  #current: SegmentProgress | undefined
  #fetchedBytes = 0
  #reportedMs = 0

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock
  }

  /** The current progress, or undefined if this journal has not needed a restoration. */
  get view(): RestorationView | undefined {
    if (this.#begunMs === undefined) return undefined
    const fetched = this.#segments.slice(0, this.#segmentsFetchedCount)
    return {
      state: this.#state,
      waitsFor: this.#waitsFor,
      waitLeftMs: Math.max(0, (this.#dueMs ?? 0) - this.#clock.now()),
      segment: this.#current,
      segments: { fetchedCount: fetched.length, totalCount: this.#segments.length },
      txns: { fetchedCount: txnCountOf(fetched), totalCount: txnCountOf(this.#segments) },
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

  /** Starts a download attempt. Segments from an earlier attempt are downloaded again. */
  fetches(segments: readonly SegmentRange[]): void {
    this.#begin('fetching')
    this.#segments = segments
  }

  /** Records the start of a segment's download. */
  segmentBegins({ firstTxid, lastTxid }: SegmentRange, from: string): void {
    this.#current = { firstTxid, lastTxid, from, fetchedBytes: 0, totalBytes: undefined }
    this.#reportedMs = this.#clock.now()
  }

  /**
   * Returns true if the progress of the current download should be logged now, which is the case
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

  segmentEnds(): void {
    this.#segmentsFetchedCount += 1
    this.#current = undefined
  }

  /** Records that all segments are downloaded and are now being verified and installed. */
  installs(): void {
    this.#state = 'installing'
  }

  ends(): void {
    this.#state = 'restored'
    this.#endedMs = this.#clock.now()
  }

  #begin(state: RestorationState): void {
    if (this.#begunMs === undefined || this.#endedMs !== undefined)
      this.#begunMs = this.#clock.now()
    this.#endedMs = undefined
    this.#state = state
    this.#waitsFor = undefined
    this.#dueMs = undefined
    this.#segments = []
    this.#segmentsFetchedCount = 0
    this.#current = undefined
    this.#fetchedBytes = 0
  }
}

/**
 * Returns the total number of txns in the segments, as the other JournalNodes listed them. The
 * download can hold more, because an in-progress segment may have grown since it was listed.
 */
function txnCountOf(segments: readonly SegmentRange[]): number {
  return segments.reduce((sum, { firstTxid, lastTxid }) => sum + lastTxid - firstTxid + 1, 0)
}
