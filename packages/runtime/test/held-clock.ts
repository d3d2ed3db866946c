import type { Clock } from '../src/index.ts'

/**
 * Returns a clock that stands still, for tests of time limits on real sockets. A test waits for the
 * state that it needs, and then calls `expire`, which runs the pending timers as soon as there are any.
 */
export function heldClock(): Pick<Clock, 'now' | 'after'> & { expire(): void } {
  const timers = new Set<() => void>()
  let isExpired = false
  const fire = (run: () => void) => setImmediate(() => timers.delete(run) && run())
  return {
    now: () => 0,
    after(_, run) {
      timers.add(run)
      if (isExpired) fire(run)
      return () => void timers.delete(run)
    },
    expire() {
      isExpired = true
      for (const run of timers) fire(run)
    },
  }
}
