import { assert, sleep } from '@baton/runtime'
import type { Cancel, Runtime } from '@baton/runtime'
import type { ControllerEvent, EventListener } from '@baton/zkfc'
import { EventQueue, type Dropped } from './event-queue.ts'
import { toStreamEntry, type StreamEntry } from './stream-entry.ts'

/*
 * Copies every event of a controller into a Redis Stream. There is one stream per nameservice, so
 * its controllers share one history.
 *
 * Redis must never slow the controller down. `listener` only adds the event to a bounded queue.
 * One loop connects, sends a batch, and removes the batch from the queue once Redis confirms it.
 * After any failure, the loop discards the connection, because a late reply could be mistaken for
 * a new one. It then retries the batch with back-off and jitter.
 *
 * Events are therefore written in order and at least once. A reader detects duplicates by `source`
 * and `sequence`. If the queue overflows, an `eventsDropped` entry marks the gap in the stream.
 */

export interface StreamConnection {
  /** Resolves once the server confirmed every entry. */
  add(entries: readonly StreamEntry[]): Promise<void>
  /** True if the server has closed the connection, as it does after its idle timeout. */
  hasEnded?(): boolean
  /** Closes the connection at once. A pending `add` fails. */
  close(): void
}

export interface StreamStore {
  /** The name of the event store for log messages. It contains no credentials. */
  readonly name: string
  /**
   * Connects to the store. When `signal` is aborted, the implementation must release every socket
   * and timer that could keep the process alive.
   */
  connect(signal: AbortSignal): Promise<StreamConnection>
}

export interface SinkOptions {
  readonly keyPrefix: string
  readonly queueLengthMax: number
  /** The timeout for connecting, and for writing one batch. */
  readonly commandTimeoutMs: number
  /** How long `close` waits for queued events to be written. */
  readonly closeTimeoutMs: number
}

type SinkRuntime = Pick<Runtime, 'clock' | 'random' | 'logger'>

const BATCH_COUNT_MAX = 64
const BACK_OFF_MS_MIN = 100
const BACK_OFF_MS_MAX = 10_000
/** The length of the random id that identifies one run of one controller. */
const SOURCE_BYTES = 8

export class RedisEventSink {
  /** Register this listener with the controller. */
  readonly listener: EventListener
  readonly #runtime: SinkRuntime
  readonly #store: StreamStore
  readonly #options: SinkOptions
  readonly #source: string
  readonly #queue: EventQueue
  #connection: StreamConnection | undefined
  #writing: Promise<void> | undefined
  #failureCount = 0
  #sequence = 0
  #state: 'open' | 'closing' | 'closed' = 'open'
  /** Aborts all pending work when `close` runs out of time. */
  readonly #giveUp = new AbortController()
  /** Interrupts the back-off after a failure. */
  #waiting = new AbortController()

  constructor(runtime: SinkRuntime, store: StreamStore, options: SinkOptions) {
    this.#runtime = runtime
    this.#store = store
    this.#options = options
    this.#queue = new EventQueue(options.queueLengthMax)
    const bytes = runtime.random.bytes(SOURCE_BYTES)
    this.#source = Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('')
    this.listener = event => this.#take(event)
  }

  /** The total number of events that were lost because the queue was full. */
  get droppedTotal(): number {
    return this.#queue.droppedTotal
  }

  /** The number of events that the store has not confirmed yet. */
  get queuedCount(): number {
    return this.#queue.length
  }

  /** Waits up to `closeTimeoutMs` for queued events to be written, then disconnects. */
  async close(): Promise<void> {
    if (this.#state !== 'open') return
    this.#state = 'closing'
    this.#waiting.abort()
    const written = this.#writing ?? Promise.resolve()
    // A timeout is not an error here. The unwritten events are logged below.
    await this.#within(this.#options.closeTimeoutMs, written).catch(() => undefined)
    this.#state = 'closed'
    this.#giveUp.abort()
    this.#waiting.abort()
    // The write loop ends at once, because everything that it could be waiting for was just
    // aborted.
    await written
    this.#disconnect()
    if (this.queuedCount === 0) return
    this.#runtime.logger.warn(
      { store: this.#store.name, count: this.queuedCount },
      `${this.queuedCount} events were not written to ${this.#store.name} before the controller stopped`,
    )
  }

  #take(event: ControllerEvent): void {
    if (this.#state !== 'open') return
    this.#sequence += 1
    this.#queue.add({ event, entry: this.#entry(event, this.#sequence) })
    this.#writing ??= this.#writeAll()
  }

  async #writeAll(): Promise<void> {
    while (this.#queue.length > 0 && this.#state !== 'closed') {
      if (await this.#writeBatch()) continue
      if (this.#state !== 'open') break
      await this.#backOff()
    }
    // No `await` may come between the last check of the queue and this line, or an event could be
    // queued without starting a new loop.
    this.#writing = undefined
  }

  /**
   * Writes the next batch of events to the store. Resolves with false if that fails. The connection
   * is then closed, and the batch stays in the queue.
   */
  async #writeBatch(): Promise<boolean> {
    const { commandTimeoutMs } = this.#options
    const dropped = this.#queue.takeDropped()
    const batch = this.#queue.take(BATCH_COUNT_MAX)
    try {
      if (this.#connection?.hasEnded?.() === true) this.#disconnect()
      this.#connection ??= await this.#connect()
      const entries = batch.map(({ entry }) => entry)
      if (dropped !== undefined) entries.unshift(this.#droppedEntry(dropped))
      await this.#within(commandTimeoutMs, this.#connection.add(entries))
      this.#queue.confirm()
      this.#succeeded()
      return true
    } catch (error) {
      this.#queue.giveBack()
      if (dropped !== undefined) this.#queue.giveBackDropped(dropped)
      this.#disconnect()
      this.#failed(error)
      return false
    }
  }

  async #connect(): Promise<StreamConnection> {
    const giveUp = new AbortController()
    const connecting = this.#store.connect(giveUp.signal)
    try {
      return await this.#within(this.#options.commandTimeoutMs, connecting)
    } catch (error) {
      giveUp.abort()
      // The connection attempt may still succeed after its timeout. Close such a connection. An
      // error is ignored here, because the caller reports the failure.
      connecting.then(
        late => late.close(),
        () => undefined,
      )
      throw error
    }
  }

  #disconnect(): void {
    this.#connection?.close()
    this.#connection = undefined
  }

  #entry(event: ControllerEvent, sequence: number): StreamEntry {
    const { keyPrefix } = this.#options
    return toStreamEntry(event, { keyPrefix, source: this.#source, sequence })
  }

  /**
   * Builds the stream entry that reports dropped events. Its sequence number is 0, because the
   * entry is not one of the controller's numbered events.
   */
  #droppedEntry({ last, count }: Dropped): StreamEntry {
    const { at, nameserviceId, namenodeId } = last
    const cause = 'the event store could not be written for too long'
    return this.#entry({ at, nameserviceId, namenodeId, kind: 'eventsDropped', count, cause }, 0)
  }

  #succeeded(): void {
    if (this.#failureCount > 0) {
      const text = `writing events to ${this.#store.name} works again`
      this.#runtime.logger.info({ store: this.#store.name }, text)
    }
    this.#failureCount = 0
  }

  /**
   * Counts a failed write. Only the first of several failures in a row is logged, so that a long
   * Redis outage does not fill the log.
   */
  #failed(error: unknown): void {
    this.#failureCount += 1
    // Once the sink is closed, `close` reports the unwritten events.
    if (this.#failureCount > 1 || this.#state === 'closed') return
    // Log only the message, because the error object may contain a command with the password.
    const reason = error instanceof Error ? error.message : 'unknown error'
    this.#runtime.logger.warn(
      { store: this.#store.name },
      `events cannot be written to ${this.#store.name} (${reason}): they are kept in memory, ` +
        `${this.#options.queueLengthMax} at most, and written later. Failovers are not affected`,
    )
  }

  #backOff(): Promise<void> {
    assert(this.#failureCount > 0, 'a back-off must follow a failure')
    const ceiling = Math.min(BACK_OFF_MS_MAX, BACK_OFF_MS_MIN * 2 ** (this.#failureCount - 1))
    const waitMs = ceiling / 2 + this.#runtime.random.int(Math.ceil(ceiling / 2))
    this.#waiting = new AbortController()
    return sleep(this.#runtime.clock, waitMs, this.#waiting.signal)
  }

  /** Waits for `work`. Rejects after `limitMs`, or at once when the sink is closed. */
  async #within<T>(limitMs: number, work: Promise<T>): Promise<T> {
    const { signal } = this.#giveUp
    let cancel: Cancel = () => undefined
    let onGivenUp = (): void => undefined
    const tooLate = new Promise<never>((_resolve, reject) => {
      cancel = this.#runtime.clock.after(limitMs, () => {
        reject(new Error(`no answer within ${limitMs} ms`))
      })
      onGivenUp = () => reject(new Error('the sink was closed meanwhile'))
      signal.addEventListener('abort', onGivenUp)
      if (signal.aborted) onGivenUp()
    })
    try {
      return await Promise.race([work, tooLate])
    } finally {
      cancel()
      signal.removeEventListener('abort', onGivenUp)
    }
  }
}
