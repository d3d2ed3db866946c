import { isIpLiteral, preferredIp, type Network } from '@baton/runtime'
import { Redis } from 'ioredis'
import type { StreamConnection, StreamStore } from './redis-event-sink.ts'
import type { AddressesOf } from './clusters.ts'
import { withAddresses, type StreamEntry } from './stream-entry.ts'

/*
 * Accesses Redis Streams through ioredis. The reconnects, the offline queue and the retries of
 * ioredis are turned off. `RedisEventSink` does those jobs itself, so that there is only one retry
 * policy and one limit on memory.
 */

const DISCONNECT_TIMEOUT_MS = 50

/** The codes with which Node refuses a certificate because it does not know the authority. */
const UNKNOWN_AUTHORITY: ReadonlySet<string | undefined> = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
])

export interface RedisStreamOptions {
  /** A `redis://` or `rediss://` URL, or `@FILE`. A URL may contain a password, so it is never printed. */
  readonly url: string
  /**
   * Returns the URL, from its file if it has one. It is called for each connection, so a missing file
   * keeps no daemon from starting, and a new password needs no restart.
   */
  readonly readUrl: () => Promise<string>
  /** The number of entries to keep per stream. Redis trims lazily, so there may be more. */
  readonly streamLengthMax: number
  readonly timeoutMs: number
  readonly network: Pick<Network, 'resolve'>
  /** Returns the host's certificate store as PEM, if it has one. */
  readonly readAuthorities: () => Promise<string | undefined>
  readonly readAddresses: () => Promise<AddressesOf>
}

export class RedisStreamStore implements StreamStore {
  readonly name: string
  readonly #options: RedisStreamOptions

  /** Throws `RangeError` for an invalid URL. The message does not contain the URL. */
  constructor(options: RedisStreamOptions) {
    const { url } = options
    this.name = url.startsWith('@') ? `the Redis that ${url.slice(1)} names` : formatStoreName(url)
    this.#options = options
  }

  async connect(signal: AbortSignal): Promise<StreamConnection> {
    const addressesOf = await this.#options.readAddresses()
    const redis = await this.open(signal)
    return {
      add: entries =>
        addAll(
          redis,
          entries.map(entry => withAddresses(entry, addressesOf)),
          this.#options.streamLengthMax,
        ),
      hasEnded: () => redis.status !== 'ready',
      close: () => redis.disconnect(),
    }
  }

  /** Reads the words of every entry, the oldest first. A missing stream counts as empty. */
  async read(key: string): Promise<readonly (readonly string[])[]> {
    const redis = await this.open()
    try {
      const rows = await redis.xrange(key, '-', '+')
      return rows.map(([, words]) => words)
    } catch (error) {
      throw plainError(error)
    } finally {
      redis.disconnect()
    }
  }

  /** Opens an ioredis connection. The caller must close it. */
  async open(signal: AbortSignal = new AbortController().signal): Promise<Redis> {
    const href = await this.#options.readUrl()
    // ioredis gets an IP address, because its own lookup would wait for a dead name server.
    const host = parseUrl(href).hostname.replace(/^\[(.*)\]$/, '$1')
    let failure: unknown
    const ips = await this.#options.network.resolve(host)
    // IPv4 comes first, because a firewall may drop IPv6.
    for (const ip of new Set([preferredIp(ips) ?? host, ...ips])) {
      try {
        return await this.#openAt({ href, host, ip }, signal)
      } catch (error) {
        failure ??= error
      }
    }
    throw failure
  }

  /** Without `ca`, it tries Node's authorities first, because the host's store takes megabytes. */
  async #openAt(
    { href, host, ip, ca }: { href: string; host: string; ip: string; ca?: string },
    signal: AbortSignal,
  ): Promise<Redis> {
    signal.throwIfAborted()
    const { timeoutMs } = this.#options
    const url = new URL(href)
    url.hostname = ip.includes(':') ? `[${ip}]` : ip
    // This parameter would outrank the option below, and change the shape of the replies.
    url.searchParams.delete('protocol')
    const redis = new Redis(url.href, {
      ...(url.protocol === 'rediss:' && {
        tls: { ca, ...(!isIpLiteral(host) && { servername: host }) },
      }),
      // Redis 5 and many proxies do not know the third version of the protocol.
      protocol: 2,
      lazyConnect: true,
      connectTimeout: timeoutMs,
      commandTimeout: timeoutMs,
      // Limit how long a disconnect waits for the server to close its side. A hung server never
      // does, and the open socket would keep this process alive.
      disconnectTimeout: DISCONNECT_TIMEOUT_MS,
      enableOfflineQueue: false,
      enableReadyCheck: false,
      autoResendUnfulfilledCommands: false,
      maxRetriesPerRequest: 0,
      retryStrategy: () => null,
    })
    // Only the `error` event says why a connect failed. `connect()` just rejects with "closed".
    let cause: NodeJS.ErrnoException | undefined
    redis.on('error', (error: Error) => {
      cause = error
    })
    const onAbort = (): void => redis.disconnect()
    signal.addEventListener('abort', onAbort)
    try {
      await redis.connect()
      // ioredis reports a connection before the password is checked, so test it with a command.
      await redis.ping()
    } catch (error) {
      redis.disconnect()
      const isUnknown = ca === undefined && UNKNOWN_AUTHORITY.has(cause?.code)
      const ofHost = isUnknown ? await this.#options.readAuthorities() : undefined
      if (ofHost) return await this.#openAt({ href, host, ip, ca: ofHost }, signal)
      throw plainError(cause ?? error)
    } finally {
      signal.removeEventListener('abort', onAbort)
    }
    return redis
  }
}

/** Pipelines all entries and waits for every reply. Rejects with the first failure. */
async function addAll(
  redis: Redis,
  entries: readonly StreamEntry[],
  lengthMax: number,
): Promise<void> {
  const adding = entries.map(({ key, fields }) =>
    // oxlint-disable-next-line baton/no-spread-arguments -- the fields of one event
    redis.xadd(key, 'MAXLEN', '~', lengthMax, '*', ...fields.flat()),
  )
  for (const result of await Promise.allSettled(adding)) {
    if (result.status === 'rejected') throw plainError(result.reason)
  }
}

/**
 * Copies only the message of an error. ioredis attaches the failed command and its arguments to
 * errors, and the arguments may include the password.
 */
export function plainError(error: unknown): Error {
  return new Error(error instanceof Error ? error.message : 'the connection failed')
}

function parseUrl(url: string): URL {
  if (!URL.canParse(url)) throw new RangeError('expected redis://[user:password@]host[:port][/db]')
  const parsed = new URL(url)
  if (!['redis:', 'rediss:'].includes(parsed.protocol) || parsed.hostname === '') {
    throw new RangeError('expected a URL that begins with redis:// or rediss:// and names a host')
  }
  return parsed
}

function formatStoreName(url: string): string {
  const { hostname, port } = parseUrl(url)
  return `Redis at ${hostname}:${port === '' ? '6379' : port}`
}
