/**
 * Delays writes while too many requests are in progress (ZooKeeper 3.9 `RequestThrottler`,
 * `largeRequestMaxBytes`). A connection has at most one waiting write, because the server takes
 * no more from it. A write that waits too long gets the error `throttledOp` and never enters the
 * pipeline, so later stages need not handle it (ZOOKEEPER-3683).
 *
 * ZooKeeper closes the connection if there is no room for a large request. Here such a request
 * waits like any other.
 */
import type { RequestThrottleValues } from '../../config/server-settings.ts'

interface Progress {
  /** The number of unanswered requests. */
  readonly outstandingCount: number
  /** The total size of the unanswered large requests. */
  readonly largeBytes: number
}

interface Waiting {
  readonly bytes: number
  readonly sinceMs: number
  readonly begin: () => void
  readonly refuse: () => void
}

export class RequestThrottler<Cnxn extends { readonly isClosed: boolean }> {
  readonly #limits: RequestThrottleValues
  readonly #progress: Progress
  /** The waiting write of each connection, oldest first. */
  readonly #waiting = new Map<Cnxn, Waiting>()

  constructor(limits: RequestThrottleValues, progress: Progress) {
    this.#limits = limits
    this.#progress = progress
  }

  has(cnxn: Cnxn): boolean {
    return this.#waiting.has(cnxn)
  }

  /**
   * Starts the write at once if the limits allow it and no other write is waiting. Otherwise queues
   * the write.
   */
  submit(cnxn: Cnxn, request: Waiting): void {
    if (this.#waiting.size === 0 && this.#hasRoom(request.bytes)) request.begin()
    else this.#waiting.set(cnxn, request)
  }

  /**
   * Starts the queued writes that the limits now allow, and refuses the writes that have waited
   * longer than `waitMsMax`.
   */
  resume(nowMs: number): void {
    const { waitMsMax } = this.#limits
    for (const [cnxn, request] of this.#waiting) {
      if (!cnxn.isClosed) {
        const isLate = waitMsMax > 0 && nowMs - request.sinceMs > waitMsMax
        if (!isLate && !this.#hasRoom(request.bytes)) return
        if (isLate) request.refuse()
        else request.begin()
      }
      this.#waiting.delete(cnxn)
    }
  }

  /** Drops all waiting writes, and returns their connections. */
  clear(): readonly Cnxn[] {
    const waiting = [...this.#waiting.keys()]
    this.#waiting.clear()
    return waiting
  }

  #hasRoom(bytes: number): boolean {
    const { requestsMax, largeBytesMin, largeBytesMax } = this.#limits
    const { outstandingCount, largeBytes } = this.#progress
    if (requestsMax > 0 && outstandingCount >= requestsMax) return false
    if (largeBytesMin < 1 || bytes <= largeBytesMin || largeBytes === 0) return true
    return largeBytes + bytes <= largeBytesMax
  }
}
