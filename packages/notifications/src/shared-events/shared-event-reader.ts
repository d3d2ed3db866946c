import type { Clock } from '@baton/runtime'
import type { ControllerEvent } from '@baton/zkfc'
import type { Redis } from 'ioredis'
import { eventsOfCluster, findClusters, type AddressesOf } from './clusters.ts'
import { plainError, type RedisStreamStore } from './redis-stream-store.ts'
import { parseStoredEvent, type StoredEvent } from './stream-entry.ts'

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
  stored: readonly StoredEvent[]
  /** The events to show, by the name of their nameservice. */
  shown: readonly (readonly [string, readonly ControllerEvent[]])[]
}

interface ReaderOptions {
  readonly keyPrefix: string
  readonly readAddresses: () => Promise<AddressesOf>
}

/**
 * Follows the event streams of all nameservices in Redis, including those of other clusters. It
 * first reads the newest events of each stream, and then polls all streams with one XREAD.
 */
export class SharedEventReader {
  readonly #clock: Pick<Clock, 'now'>
  readonly #store: RedisStreamStore
  readonly #options: ReaderOptions
  readonly #streams = new Map<string, Stream>()
  #redis: Redis | undefined
  #addressesOf: AddressesOf | undefined
  #foundAt = -Infinity

  constructor(clock: Pick<Clock, 'now'>, store: RedisStreamStore, options: ReaderOptions) {
    this.#clock = clock
    this.#store = store
    this.#options = options
  }

  /** The events read so far, by nameservice, the oldest first. */
  get events(): ReadonlyMap<string, readonly ControllerEvent[]> {
    return new Map([...this.#streams.values()].flatMap(({ shown }) => shown))
  }

  /** Reads new events. Rejects if Redis does not answer; the next call then reconnects. */
  async follow(): Promise<void> {
    try {
      this.#addressesOf ??= await this.#options.readAddresses()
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
    const pattern = `${this.#options.keyPrefix.replaceAll(/[*?[\]\\]/g, String.raw`\$&`)}*`
    let cursor = '0'
    do {
      const [next, keys] = await redis.scan(cursor, 'MATCH', pattern, 'COUNT', PAGE_LENGTH)
      cursor = next
      for (const key of keys) {
        if (this.#streams.has(key)) continue
        const newest = await redis.xrevrange(key, '+', '-', 'COUNT', PAGE_LENGTH)
        this.#streams.set(key, { id: '0', stored: [], shown: [] })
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
    const stored = rows.flatMap(([, words]) => parseStoredEvent(words) ?? [])
    stream.id = rows.at(-1)?.[0] ?? stream.id
    stream.stored = [...stream.stored, ...stored].slice(-EVENTS_MAX)
    stream.shown = this.#divide(key.slice(this.#options.keyPrefix.length), stream.stored)
  }

  /** Other clusters whose nameservices have the same name are called `NAME@ADDRESS`. */
  #divide(id: string, stored: readonly StoredEvent[]): Stream['shown'] {
    const own = this.#addressesOf?.(id) ?? []
    if (own.length > 0) return [[id, eventsOfCluster(stored, own)]]
    const clusters = findClusters(stored)
    if (clusters.length <= 1) return [[id, stored.map(({ event }) => event)]]
    return clusters.map(addresses => {
      const nameserviceId = `${id}@${addresses[0]}`
      const events = eventsOfCluster(stored, addresses)
      return [nameserviceId, events.map(event => ({ ...event, nameserviceId }))]
    })
  }
}
