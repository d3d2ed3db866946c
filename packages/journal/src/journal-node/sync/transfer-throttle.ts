/**
 * Limits the bandwidth of one segment transfer (Java `DataTransferThrottler`), so that it does not
 * slow down the writers. A transfer that was slower than the limit may catch up afterwards. As in
 * Hadoop, it may catch up on at most half a second's worth of bytes.
 */
import { sleep } from '@baton/runtime'
import type { Clock, SentFile } from '@baton/runtime'
import type { SegmentFetch } from '../../edit-log/http-get.ts'

const CREDIT_MS_MAX = 500
/**
 * A throttled transfer is sent in pieces, each with the bytes that are allowed in this fraction of
 * a second. The receiver then gets data often enough not to time out.
 */
const PIECE_SHARE_OF_SECOND = 0.25

export class TransferThrottle {
  readonly #clock: Pick<Clock, 'now' | 'after'>
  readonly #bytesPerSecMax: number
  /** The earliest time at which the next bytes may be transferred. */
  #dueMs: number

  constructor(clock: Pick<Clock, 'now' | 'after'>, bytesPerSecMax: number) {
    this.#clock = clock
    this.#bytesPerSecMax = bytesPerSecMax
    this.#dueMs = clock.now()
  }

  /** Returns how many of these bytes to transfer in one piece. */
  piece(bytes: number): number {
    return Math.min(bytes, Math.ceil(this.#bytesPerSecMax * PIECE_SHARE_OF_SECOND))
  }

  /** Waits until the rate limit allows this many bytes to be transferred. */
  async admit(bytes: number): Promise<void> {
    const waitMs = this.#dueMs - this.#clock.now()
    if (waitMs > 0) await sleep(this.#clock, waitMs)
    const sinceMs = Math.max(this.#dueMs, this.#clock.now() - CREDIT_MS_MAX)
    this.#dueMs = sinceMs + (bytes * 1_000) / this.#bytesPerSecMax
  }
}

export function throttledFile(file: SentFile, throttle: TransferThrottle): SentFile {
  return {
    path: file.path,
    async read(at, length, into) {
      const piece = throttle.piece(length)
      await throttle.admit(piece)
      return file.read(at, piece, into)
    },
    close: () => file.close(),
  }
}

/**
 * Wraps `fetch` so that each download is limited to `bytesPerSecMax`. If that is undefined,
 * downloads are not limited.
 */
export function throttledFetch(
  fetch: SegmentFetch,
  clock: Pick<Clock, 'now' | 'after'>,
  bytesPerSecMax: number | undefined,
): SegmentFetch {
  if (bytesPerSecMax === undefined) return fetch
  return async (url, limits, onBytes) => {
    const throttle = new TransferThrottle(clock, bytesPerSecMax)
    await fetch(url, limits, async bytes => {
      await throttle.admit(bytes.length)
      await onBytes(bytes)
    })
  }
}
