/**
 * Limits the memory for output that clients have not read (`UnreadMemory`). Thousands of connections
 * could each stay below their own limit and still exhaust the memory.
 *
 * The clients that have caused the total are the first to wait:
 * 1. Above 32 MiB, a connection with much unread output begins no request until its client has read.
 *    A client that has stopped reading then holds one large reply, and delays only itself.
 * 2. Above half of the limit, large reads wait in line while much of the recent output is unread.
 *    This slows a burst down to the speed of the network. Older output does not count, so the line
 *    moves even if no client reads.
 * 3. Above the limit, the connections with the most unread output are closed.
 */
import type { Cancel, Clock } from '@baton/runtime'
import { LARGE_BYTES } from '../../core/requests/large-reads.ts'
import type { ReplyWriter } from '../../core/requests/reply-writer.ts'
import type { Obstacle } from '../../core/requests/request-pipeline.ts'
import type { ServerCnxn } from './server-cnxn.ts'
import { UnreadMemory } from './unread-memory.ts'

/**
 * The limit for the unread output of all connections together, as a multiple of the limit for one
 * connection.
 */
const CNXNS_FACTOR = 8
const CONGESTED_BYTES = 32 * 1024 * 1024
const RECENT_MS = 2000
/**
 * A socket does not report its progress, so it is measured while much is unread. The interval grows
 * between these bounds while no client reads.
 */
const MEASURE_MS_MIN = 10
const MEASURE_MS_MAX = 160

interface Options {
  readonly clock: Pick<Clock, 'now' | 'after'>
  readonly cnxnBytesMax: number
  /** Is called when a connection no longer has to wait for its own client. */
  readonly onCaughtUp: (cnxn: ServerCnxn) => void
  /** Is called after each measurement, because waiting requests may then begin. */
  readonly onMeasured: () => void
}

export class UnreadOutput {
  readonly #bytesMax: number
  readonly #options: Options
  readonly #memory = new UnreadMemory<ServerCnxn>()
  /** The connections whose next request waits for their own client. */
  readonly #behind = new Set<ServerCnxn>()
  /** The part of the memory on connections that have had no large output recently. */
  #oldBytes = 0
  #largeOutputAtMs = Number.NEGATIVE_INFINITY
  #measurement: { readonly delayMs: number; readonly cancel: Cancel } | undefined

  constructor(options: Options) {
    this.#bytesMax = CNXNS_FACTOR * options.cnxnBytesMax
    this.#options = options
  }

  /** Returns an obstacle if the connection must wait until its own client has read more. */
  obstacleFor(cnxn: ServerCnxn): Obstacle | undefined {
    if (!this.#isBehind(cnxn)) return undefined
    this.#behind.add(cnxn)
    return () => this.#isBehind(cnxn)
  }

  /** Returns true if the connection has met such an obstacle, and `onCaughtUp` will be called. */
  holds(cnxn: ServerCnxn): boolean {
    return this.#behind.has(cnxn) && this.#isBehind(cnxn)
  }

  #isBehind(cnxn: ServerCnxn): boolean {
    return this.#memory.bytes > CONGESTED_BYTES && cnxn.queuedBytes > LARGE_BYTES
  }

  /** Returns true if no large read may begin. */
  readonly isCongested = (): boolean => {
    const { bytes } = this.#memory
    return bytes > this.#bytesMax / 2 && bytes - this.#oldBytes > CONGESTED_BYTES
  }

  /** Returns true if any connection has recently sent more than `LARGE_BYTES` at once. */
  hasLargeOutput(nowMs: number): boolean {
    return this.#largeOutputAtMs >= nowMs - RECENT_MS
  }

  onSent(cnxn: ServerCnxn, output: ReplyWriter | undefined): void {
    this.#largeOutputAtMs = Math.max(this.#largeOutputAtMs, cnxn.largeOutputAtMs)
    if (cnxn.isClosed) return
    this.#memory.onSent(cnxn, output)
    if (this.#memory.bytes > this.#bytesMax) this.#drop()
    this.#measureAfter(cnxn.queuedBytes > LARGE_BYTES ? MEASURE_MS_MIN : MEASURE_MS_MAX)
  }

  onClosed(cnxn: ServerCnxn): void {
    this.#memory.forget(cnxn)
    this.#behind.delete(cnxn)
  }

  #measureAfter(delayMs: number): void {
    if (this.#memory.bytes <= CONGESTED_BYTES) return
    if (this.#measurement !== undefined && this.#measurement.delayMs <= delayMs) return
    this.#measurement?.cancel()
    const cancel = this.#options.clock.after(delayMs, () => {
      this.#measurement = undefined
      const bytesBefore = this.#memory.bytes
      this.#measureAll()
      const hasMoved = this.#memory.bytes < bytesBefore
      this.#measureAfter(hasMoved ? MEASURE_MS_MIN : Math.min(2 * delayMs, MEASURE_MS_MAX))
      this.#releaseCaughtUp()
      this.#options.onMeasured()
    })
    this.#measurement = { delayMs, cancel }
  }

  #measureAll(): void {
    this.#memory.measureAll()
    const recentMs = this.#options.clock.now() - RECENT_MS
    this.#oldBytes = 0
    for (const cnxn of this.#memory.cnxns) {
      if (cnxn.largeOutputAtMs < recentMs) this.#oldBytes += this.#memory.bytesOf(cnxn)
    }
  }

  #releaseCaughtUp(): void {
    for (const cnxn of this.#behind) {
      if (this.#isBehind(cnxn)) continue
      this.#behind.delete(cnxn)
      this.#options.onCaughtUp(cnxn)
    }
  }

  #drop(): void {
    this.#measureAll()
    const memory = this.#memory
    if (memory.bytes <= this.#bytesMax) return
    const reason = `the client is not reading, and all clients together have over ${this.#bytesMax} bytes queued`
    const parts = [...memory.cnxns].map(cnxn => ({ cnxn, bytes: memory.bytesOf(cnxn) }))
    for (const { cnxn } of parts.sort((a, b) => b.bytes - a.bytes)) {
      if (memory.bytes <= this.#bytesMax) return
      cnxn.drop(reason)
    }
  }
}
