import type { Cancel, Clock } from '@baton/runtime'
import { deadlineIn, hasExpired } from '../core/writer/deadline.ts'

/** Calls `run` after `timeoutMs`. The time starts again if this process was paused meanwhile. */
export function afterTimeout(clock: Clock, timeoutMs: number, run: () => void): Cancel {
  const deadline = deadlineIn(timeoutMs, clock.now())
  let cancel = clock.after(timeoutMs, wake)
  function wake(): void {
    const now = clock.now()
    if (hasExpired(deadline, now)) run()
    else cancel = clock.after(deadline.dueMs - now, wake)
  }
  return () => cancel()
}
