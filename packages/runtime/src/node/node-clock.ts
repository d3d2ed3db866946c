import { performance } from 'node:perf_hooks'
import type { Cancel, Clock } from '../time/clock.ts'
import { INT32_MS_MAX } from '../text/durations.ts'
import { AcceptTurns } from './network/accept-turns.ts'

/**
 * Calls `run` after at least `delayMs`. Node's timers count whole milliseconds and may fire up to 1
 * ms early. The caller would then see from `now()` that its deadline has not been reached. So if
 * the timer fires early, it is set again for the remaining time. That also splits a delay that is
 * too long for one timer.
 */
function after(delayMs: number, run: () => void): Cancel {
  const dueMs = performance.now() + Math.max(0, delayMs)
  let timer: NodeJS.Timeout
  const arm = (): void => {
    const leftMs = Math.ceil(Math.max(0, dueMs - performance.now()))
    timer = setTimeout(onTimer, Math.min(leftMs, INT32_MS_MAX))
  }
  const onTimer = (): void => {
    if (performance.now() < dueMs) arm()
    else run()
  }
  arm()
  return () => clearTimeout(timer)
}

function every(
  intervalMs: number,
  run: () => void,
  { inBackground = false }: { readonly inBackground?: boolean } = {},
): Cancel {
  const timer = setInterval(run, Math.min(Math.max(1, intervalMs), INT32_MS_MAX))
  if (inBackground) timer.unref()
  return () => clearInterval(timer)
}

/**
 * The real clock. It takes monotonic time from `performance.now` (CLOCK_MONOTONIC), and wall-clock
 * time from `Date.now`.
 */
export const nodeClock: Clock = {
  now: () => performance.now(),
  wallTime: () => Date.now(),
  after,
  every,
  afterTurn: run => void setImmediate(run),
  afterAccepts: run => acceptTurns.after(run),
  idleMs: () => performance.nodeTiming.idleTime,
}

/** All ports of a process share its event loop, and so they share this object. */
export const acceptTurns = new AcceptTurns(nodeClock)
