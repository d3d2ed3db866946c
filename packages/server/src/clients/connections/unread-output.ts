/**
 * Limits the total output that clients have not read. Thousands of connections could each stay
 * below their own limit and still exhaust the memory.
 *
 * The clients that have caused the total are the first to wait:
 * 1. Above 32 MiB, a connection with much unread output begins no request until its client has read.
 *    A client that has stopped reading then holds one large reply, and delays only itself.
 * 2. Above half of the limit, large reads wait in line while much of the recent output is unread.
 *    This slows a burst down to the speed of the network. Older output does not count, so the line
 *    moves even if no client reads.
 * 3. Above the limit, the connections with the most unread output are closed.
 */
import type { Clock } from '@baton/runtime'
import { LARGE_BYTES } from '../../core/requests/large-reads.ts'
import type { ServerCnxn } from './server-cnxn.ts'

/**
 * The limit for the unread output of all connections together, as a multiple of the limit for one
 * connection.
 */
const CNXNS_FACTOR = 8
const CONGESTED_BYTES = 32 * 1024 * 1024
const RECENT_MS = 2000
/** A socket does not report its progress, so it is measured this often while much is unread. */
const MEASURE_EACH_MS = 10

interface Options {
  readonly clock: Pick<Clock, 'now' | 'after'>
  readonly cnxnBytesMax: number
  readonly cnxns: () => Iterable<ServerCnxn>
  /** Is called after each measurement, because waiting requests may then begin. */
  readonly onMeasured: () => void
}

export class UnreadOutput {
  readonly #bytesMax: number
  readonly #options: Options
  /**
   * The sum of `unreadBytes` over all connections. The sum may be too high, because clients may
   * have read some output since it was measured. It is therefore measured again before a connection
   * is closed for exceeding the limit.
   */
  #bytes = 0
  /** The part of `#bytes` on connections that have had no large output recently. */
  #oldBytes = 0
  #isMeasurementDue = false

  constructor(options: Options) {
    this.#bytesMax = CNXNS_FACTOR * options.cnxnBytesMax
    this.#options = options
  }

  /** Returns true if the connection must wait until its own client has read more. */
  isBehind(cnxn: ServerCnxn): boolean {
    return this.#bytes > CONGESTED_BYTES && cnxn.queuedBytes > LARGE_BYTES
  }

  /** Returns true if no large read may begin. */
  readonly isCongested = (): boolean =>
    this.#bytes > this.#bytesMax / 2 && this.#bytes - this.#oldBytes > CONGESTED_BYTES

  onSent(cnxn: ServerCnxn): void {
    this.#measure(cnxn)
    if (this.#bytes > this.#bytesMax) this.#drop()
    this.#measureLater()
  }

  onClosed(cnxn: ServerCnxn): void {
    this.#bytes -= cnxn.unreadBytes
    cnxn.unreadBytes = 0
  }

  #measure(cnxn: ServerCnxn): void {
    const { queuedBytes } = cnxn
    this.#bytes += queuedBytes - cnxn.unreadBytes
    cnxn.unreadBytes = queuedBytes
  }

  #measureLater(): void {
    if (this.#bytes <= CONGESTED_BYTES || this.#isMeasurementDue) return
    this.#isMeasurementDue = true
    this.#options.clock.after(MEASURE_EACH_MS, () => {
      this.#isMeasurementDue = false
      this.#measureAll()
      this.#measureLater()
      this.#options.onMeasured()
    })
  }

  #measureAll(): void {
    const recentMs = this.#options.clock.now() - RECENT_MS
    this.#oldBytes = 0
    for (const cnxn of this.#options.cnxns()) {
      this.#measure(cnxn)
      if (cnxn.largeOutputAtMs < recentMs) this.#oldBytes += cnxn.unreadBytes
    }
  }

  #drop(): void {
    this.#measureAll()
    if (this.#bytes <= this.#bytesMax) return
    const reason = `the client is not reading, and all clients together have over ${this.#bytesMax} bytes queued`
    for (const cnxn of [...this.#options.cnxns()].sort((a, b) => b.unreadBytes - a.unreadBytes)) {
      if (this.#bytes <= this.#bytesMax) return
      cnxn.drop(reason)
    }
  }
}
