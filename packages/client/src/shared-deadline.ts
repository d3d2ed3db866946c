import type { Clock } from '@baton/runtime'
import type { CallOptions } from './core/operation.ts'

/**
 * Lets several requests share one timeout. The returned function gives the options for the next
 * request, with the time that remains.
 */
export function sharedDeadline(
  clock: Pick<Clock, 'now'>,
  { signal, timeoutMs }: CallOptions,
): () => CallOptions {
  if (timeoutMs === undefined) return () => ({ signal })
  const dueAt = clock.now() + Number(timeoutMs)
  return () => ({ signal, timeoutMs: Math.max(0, dueAt - clock.now()) })
}
