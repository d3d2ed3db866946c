import {
  ConfigurationError,
  ProblemCollector,
  readSearchLine,
  resolveIndirection,
} from '@baton/hadoop'
import type { Runtime } from '@baton/runtime'
import { readSetting, readSettings, type ValuesOf } from '@baton/runtime/settings'
import type { ControllerEvent } from '@baton/zkfc'
import { readHostAuthorities } from '../host-authorities.ts'
import { clusterAddresses, eventsOfCluster, findClusters, type AddressesOf } from './clusters.ts'
import { REDIS_KEYS, REDIS_URL } from './event-settings.ts'
import { RedisEventSink } from './redis-event-sink.ts'
import { RedisStreamStore } from './redis-stream-store.ts'
import { SharedEventReader } from './shared-event-reader.ts'
import { parseStoredEvent } from './stream-entry.ts'

/** The part of a `Configuration` that this module reads. */
export interface SinkConfiguration {
  getTrimmed(key: string): string | undefined
  environment?(name: string): string | undefined
}

interface Configured extends ValuesOf<typeof REDIS_KEYS> {
  readonly store: RedisStreamStore
  readonly readAddresses: () => Promise<AddressesOf>
}

type StoreRuntime = Pick<Runtime, 'network' | 'disk' | 'logger'>

/**
 * Creates a controller's event sink, or returns undefined if `baton.events.redis.url` is not set.
 * The sink connects when it gets its first event.
 */
export function createRedisEventSink(
  conf: SinkConfiguration,
  runtime: StoreRuntime & Pick<Runtime, 'clock' | 'random'>,
): RedisEventSink | undefined {
  const configured = readSinkConfiguration(conf, runtime)
  return configured && new RedisEventSink(runtime, configured.store, configured)
}

/**
 * Reads the events of all controllers of a nameservice, the oldest first. Resolves with undefined
 * if `baton.events.redis.url` is not set, and rejects if Redis does not answer.
 */
export async function readSharedEvents(
  conf: SinkConfiguration,
  runtime: StoreRuntime,
  nameserviceId: string,
): Promise<readonly ControllerEvent[] | undefined> {
  const configured = readSinkConfiguration(conf, runtime)
  if (configured === undefined) return undefined
  const entries = await configured.store.read(configured.keyPrefix + nameserviceId)
  const stored = entries.flatMap(words => parseStoredEvent(words) ?? [])
  const addresses = (await configured.readAddresses())(nameserviceId)
  const clusters = findClusters(stored)
  if (addresses.length === 0 && clusters.length <= 1) return stored.map(({ event }) => event)
  const events = eventsOfCluster(stored, addresses)
  if (events.length > 0 || clusters.length === 0) return events
  throw new Error(
    `it has events of ${nameserviceId} only for NameNodes at ${clusters.flat().join(', ')}. If one of ` +
      `them is in this cluster, use the same address in dfs.namenode.rpc-address.${nameserviceId}.*`,
  )
}

/** Creates a reader that connects on first use. Undefined if no Redis URL is configured. */
export function createSharedEventReader(
  conf: SinkConfiguration,
  runtime: StoreRuntime & Pick<Runtime, 'clock'>,
): SharedEventReader | undefined {
  const configured = readSinkConfiguration(conf, runtime)
  return configured && new SharedEventReader(runtime.clock, configured.store, configured)
}

/**
 * Reads the Redis settings. If any are invalid, it throws one `ConfigurationError` that lists all
 * problems. The error never contains the password from the URL.
 */
function readSinkConfiguration(
  conf: SinkConfiguration,
  runtime: StoreRuntime,
): Configured | undefined {
  const source = {
    getTrimmed: (key: string) => conf.getTrimmed(key) || undefined,
    problem: (key: string, text: string) =>
      new ConfigurationError([`${key} is "${conf.getTrimmed(key)}": ${text}`]),
  }
  const url = readSetting(REDIS_URL, source)
  if (url === undefined) return undefined
  const found = new ProblemCollector()
  const values = readSettings(REDIS_KEYS, source, error => found.take(error))
  const { commandTimeoutMs: timeoutMs, streamLengthMax } = values
  const readAuthorities = () => readHostAuthorities(runtime, conf.environment?.('SSL_CERT_FILE'))
  const readUrl = () => resolveIndirection(url, runtime.disk, REDIS_URL.key)
  const readAddresses = async () => clusterAddresses(conf, await readSearchLine(runtime.disk))
  const { network } = runtime
  const options = {
    url,
    readUrl,
    streamLengthMax,
    timeoutMs,
    network,
    readAuthorities,
    readAddresses,
  }
  const store = found.read(() => makeStore(options), undefined)
  if (store !== undefined && found.problems.length === 0) return { ...values, store, readAddresses }
  throw new ConfigurationError([found.problems.join('; ')])
}

function makeStore(options: ConstructorParameters<typeof RedisStreamStore>[0]): RedisStreamStore {
  try {
    return new RedisStreamStore(options)
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    throw new ConfigurationError([`${REDIS_URL.key}: ${error.message}`])
  }
}
