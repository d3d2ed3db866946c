import type { Clock } from '@baton/runtime'
import type { ControllerEvent } from '@baton/zkfc'
import type { Redis } from 'ioredis'
import { findStreamField, plainError, type RedisStreamStore } from './redis-stream-store.ts'
import { parseStoredEvent } from './stream-entry.ts'

/** How many events are kept per nameservice: enough for many failovers, or hours of retries. */
const EVENTS_MAX = 5_000
/** How many entries one request reads. */
const PAGE_LENGTH = 1_000
/**
 * How often the reader searches Redis for new streams. The interval is long, because SCAN has to
 * walk through all keys.
 */
const FIND_EVERY_MS = 60_000

interface Stream {
  /** The id of the last entry that was read. */
  id: string
  events: readonly ControllerEvent[]
}

/**
 * Follows the event streams of all nameservices in Redis, including those of other clusters. It
 * first reads the newest events of each stream, and then polls all streams with one XREAD.
 */
export class SharedEventReader {
  readonly #clock: Pick<Clock, 'now'>
  readonly #store: RedisStreamStore
  readonly #keyPrefix: string
  readonly #streams = new Map<string, Stream>()
  #redis: Redis | undefined
  #foundAt = -Infinity

  constructor(clock: Pick<Clock, 'now'>, store: RedisStreamStore, keyPrefix: string) {
    this.#clock = clock
    this.#store = store
    this.#keyPrefix = keyPrefix
  }

  /** The events read so far, by nameservice, the oldest first. */
  get events(): ReadonlyMap<string, readonly ControllerEvent[]> {
    const { length } = this.#keyPrefix
    return new Map([...this.#streams].map(([key, { events }]) => [key.slice(length), events]))
  }

  /** Reads new events. Rejects if Redis does not answer; the next call then reconnects. */
  async follow(): Promise<void> {
    try {
      this.#redis ??= await this.#store.open()
      const now = this.#clock.now()
      if (now - this.#foundAt >= FIND_EVERY_MS) {
        await this.#findStreams(this.#redis)
        this.#foundAt = now
      }
      await this.#readNew(this.#redis)
    } catch (error) {
      this.close()
      throw plainError(error)
    }
  }

  close(): void {
    this.#redis?.disconnect()
    this.#redis = undefined
  }

  async #findStreams(redis: Redis): Promise<void> {
    const pattern = `${this.#keyPrefix.replaceAll(/[*?[\]\\]/g, String.raw`\$&`)}*`
    let cursor = '0'
    do {
      const [next, keys] = await redis.scan(cursor, 'MATCH', pattern, 'COUNT', PAGE_LENGTH)
      cursor = next
      for (const key of keys) {
        if (this.#streams.has(key)) continue
        const newest = await redis.xrevrange(key, '+', '-', 'COUNT', PAGE_LENGTH)
        this.#streams.set(key, { id: '0', events: [] })
        this.#take(key, newest.toReversed())
      }
    } while (cursor !== '0')
  }

  async #readNew(redis: Redis): Promise<void> {
    const streams = [...this.#streams]
    if (streams.length === 0) return
    const args = [...streams.map(([key]) => key), ...streams.map(([, { id }]) => id)]
    // oxlint-disable-next-line baton/no-spread-arguments -- two for each stream
    const found = await redis.xread('COUNT', PAGE_LENGTH, 'STREAMS', ...args)
    for (const [key, rows] of found ?? []) this.#take(key, rows)
  }

  #take(key: string, rows: readonly [id: string, words: readonly string[]][]): void {
    const stream = this.#streams.get(key)
    if (stream === undefined) return
    const events = rows.flatMap(
      ([, words]) => parseStoredEvent(findStreamField(words, 'event') ?? '') ?? [],
    )
    stream.id = rows.at(-1)?.[0] ?? stream.id
    if (events.length > 0) stream.events = [...stream.events, ...events].slice(-EVENTS_MAX)
  }
}
