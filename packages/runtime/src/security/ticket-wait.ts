import type { Clock } from '../time/clock.ts'

/**
 * How many tickets one login may present: the first, a new one, and then an older one or that of the
 * service's other possible principal.
 */
export const TICKETS_PER_LOGIN_MAX = 3

/**
 * The share of a request's remaining time that it spends on the wait. The rest is for the next
 * attempt, or for reporting the rejection before the caller takes the server for silent.
 */
const WAIT_SHARE = 0.75

/**
 * Waits for the replacement of a rejected Kerberos ticket, and returns true if it arrives in time.
 * Otherwise the request to the KDC continues, and its ticket serves the next login.
 */
export function isReplacedInTime(
  clock: Pick<Clock, 'after'>,
  replacement: Promise<boolean>,
  { leftMs, signal }: { readonly leftMs: number; readonly signal?: AbortSignal | undefined },
): Promise<boolean> {
  const ended = new AbortController()
  return new Promise<boolean>((resolve, reject) => {
    const giveUp = (): void => resolve(false)
    if (signal?.aborted === true || leftMs <= 0) return giveUp()
    signal?.addEventListener('abort', giveUp, { signal: ended.signal })
    ended.signal.onabort = clock.after(Math.floor(leftMs * WAIT_SHARE), giveUp)
    replacement.then(resolve, reject)
  }).finally(() => ended.abort())
}
