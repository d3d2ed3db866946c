import type { Configuration } from '@baton/hadoop'
import type { createRedisEventSink } from '@baton/notifications'
import { REDIS_URL } from '@baton/notifications/settings'
import type { Runtime } from '@baton/runtime'

/**
 * Creates the sink that stores a controller's events in Redis. The Redis client is loaded only if it
 * is configured, and connects only for the first event. Rejects with `ConfigurationError`.
 */
export async function openEventSink(
  conf: Configuration,
  runtime: Runtime,
): Promise<ReturnType<typeof createRedisEventSink>> {
  if (conf.read(REDIS_URL) === undefined) return undefined
  return (await import('@baton/notifications')).createRedisEventSink(conf, runtime)
}
