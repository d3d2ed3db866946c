import { Redis } from 'ioredis'
import type { StreamConnection, StreamStore } from './redis-event-sink.ts'
import type { StreamEntry } from './stream-entry.ts'

/*
 * Redis Streams through ioredis, with everything clever switched off: no reconnecting, no queue of
 * its own, no retry of a command. The sink does these, so that there is one place that decides and
 * one bound on memory.
 */

const DISCONNECT_TIMEOUT_MS = 50

export interface RedisStreamOptions {
  /** `redis://` or `rediss://`, may hold user and password; never shown. */
  readonly url: string
  /** Entries kept a stream; Redis trims when it is cheap, so some more may be there. */
  readonly streamLengthMax: number
  readonly timeoutMs: number
}

export class RedisStreamStore implements StreamStore {
  readonly name: string
  readonly #options: RedisStreamOptions

  /** Throws `RangeError` where the URL is none; the message leaves it out. */
  constructor(options: RedisStreamOptions) {
    this.name = nameOf(options.url)
    this.#options = options
  }

  async connect(signal: AbortSignal): Promise<StreamConnection> {
    const redis = await this.open(signal)
    return {
      add: entries => addAll(redis, entries, this.#options.streamLengthMax),
      close: () => redis.disconnect(),
    }
  }

  /** Reads one field of every entry, the oldest first; nothing where there is no such stream. */
  async read(key: string, field: string): Promise<readonly string[]> {
    const redis = await this.open()
    try {
      const rows = await redis.xrange(key, '-', '+')
      return rows.flatMap(([, words]) => fieldOf(words, field) ?? [])
    } catch (error) {
      throw plainError(error)
    } finally {
      redis.disconnect()
    }
  }

  /** Opens a plain connection: whoever asks for it closes it. */
  async open(signal: AbortSignal = new AbortController().signal): Promise<Redis> {
    const { url, timeoutMs } = this.#options
    const redis = new Redis(url, {
      lazyConnect: true,
      connectTimeout: timeoutMs,
      commandTimeout: timeoutMs,
      // A server that hangs answers no FIN, and the process must not stay alive waiting for it.
      disconnectTimeout: DISCONNECT_TIMEOUT_MS,
      enableOfflineQueue: false,
      enableReadyCheck: false,
      autoResendUnfulfilledCommands: false,
      maxRetriesPerRequest: 0,
      retryStrategy: () => null,
    })
    // The cause of a failed connect comes here; the promise says no more than "closed".
    let cause: Error | undefined
    redis.on('error', (error: Error) => {
      cause = error
    })
    const onAbort = (): void => redis.disconnect()
    signal.addEventListener('abort', onAbort)
    try {
      await redis.connect()
      // ioredis calls itself connected before the password was checked.
      await redis.ping()
    } catch (error) {
      redis.disconnect()
      throw plainError(cause ?? error)
    } finally {
      signal.removeEventListener('abort', onAbort)
    }
    return redis
  }
}

/** Sends all commands in one write, and waits for every answer; rejects with the first failure. */
async function addAll(
  redis: Redis,
  entries: readonly StreamEntry[],
  lengthMax: number,
): Promise<void> {
  const adding = entries.map(({ key, fields }) =>
    redis.xadd(key, 'MAXLEN', '~', lengthMax, '*', ...fields.flat()),
  )
  for (const result of await Promise.allSettled(adding)) {
    if (result.status === 'rejected') throw plainError(result.reason)
  }
}

/** `words`: a name, its value, the next name, and so on. */
export function fieldOf(words: readonly string[], field: string): string | undefined {
  const at = words.findIndex((word, index) => index % 2 === 0 && word === field)
  return at < 0 ? undefined : words[at + 1]
}

/** The same error without the command and its arguments, which ioredis hangs on it. */
export function plainError(error: unknown): Error {
  return new Error(error instanceof Error ? error.message : 'the connection failed')
}

function nameOf(url: string): string {
  if (!URL.canParse(url)) throw new RangeError('expected redis://[user:password@]host[:port][/db]')
  const { protocol, hostname, port } = new URL(url)
  if (!['redis:', 'rediss:'].includes(protocol) || hostname === '') {
    throw new RangeError('expected a URL that begins with redis:// or rediss:// and names a host')
  }
  return `Redis at ${hostname}:${port === '' ? '6379' : port}`
}
