import { setTimeout as sleep } from 'node:timers/promises'
import { CommandFailure } from '../commands/command-errors.ts'
import { poll } from '../time/waiting.ts'

const POLL_INTERVAL_MS = 10
const WITHIN_MS = 30_000

/**
 * A function that `until` polls. It returns undefined or false while the awaited condition does not
 * hold yet, and any other value once it holds.
 */
export type Condition<T> = () => Promise<T | undefined | false> | T | undefined | false

/**
 * Polls until `check` returns a value, and returns that value. If `withinMs` passes first, rejects
 * with a `CommandFailure` whose message includes `what`. Also rejects as soon as the signal aborts.
 */
export async function until<T>(
  what: string,
  check: Condition<T>,
  signal: AbortSignal,
  withinMs = WITHIN_MS,
): Promise<T> {
  const found = await poll(check, {
    now: () => performance.now(),
    pause: () => sleep(POLL_INTERVAL_MS, undefined, { signal }),
    limitMs: withinMs,
    isDone: result => signal.aborted || holds(result),
  })
  signal.throwIfAborted()
  if (holds(found)) return found
  throw new CommandFailure(`timed out after ${withinMs / 1_000} s while waiting until ${what}`)
}

function holds<T>(result: T | undefined | false): result is T {
  return result !== undefined && result !== false
}
