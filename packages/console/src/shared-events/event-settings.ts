/** The configuration keys for writing events to Redis. */
import { ms, row, text, whole } from '@baton/runtime/settings'

export const REDIS_URL = row('baton.events.redis.url', text, undefined, {
  unit: 'redis://[user:password@]host[:port][/db], rediss:// for TLS',
})

export const REDIS_KEYS = {
  keyPrefix: row('baton.events.redis.stream-prefix', text, 'baton:events:', {
    unit: 'text before the nameservice',
  }),
  streamLengthMax: row('baton.events.redis.stream-length-max', whole(1), 10_000, {
    unit: 'entries',
  }),
  queueLengthMax: row('baton.events.redis.queue-max', whole(1), 1000, { unit: 'events' }),
  commandTimeoutMs: row('baton.events.redis.command-timeout.ms', ms(1), 2000),
  closeTimeoutMs: row('baton.events.redis.close-timeout.ms', ms(1), 1000),
}
