/** The configuration keys for writing events to Redis. */
import { ms, row, text, whole } from '@baton/runtime/settings'

export const REDIS_URL = row('baton.events.redis.url', text, undefined, {
  unit: 'URL',
  reason:
    'Also sends events to Redis, without delaying failovers:' +
    ' `redis://host[:port][/db]`, or `rediss://` for TLS. A URL with `user:password@` belongs in a file: `@FILE`',
})

export const REDIS_KEYS = {
  keyPrefix: row('baton.events.redis.stream-prefix', text, 'baton:events:', {
    unit: 'text',
    reason: "Precedes the nameservice in a stream's name, so installations can share Redis",
  }),
  streamLengthMax: row('baton.events.redis.stream-length-max', whole(1), 10_000, {
    unit: 'events',
    reason: 'The length of a stream: about a year of a quiet cluster',
  }),
  queueLengthMax: row('baton.events.redis.queue-max', whole(1), 1000, {
    unit: 'events',
    reason: 'Events kept while Redis is down. A failover causes about 20',
  }),
  commandTimeoutMs: row('baton.events.redis.command-timeout.ms', ms(1), 2000, {
    reason: 'How long Redis may take for a connection, or 64 events',
  }),
  closeTimeoutMs: row('baton.events.redis.close-timeout.ms', ms(1), 1000, {
    reason: 'How long a stopping controller waits for Redis',
  }),
}
