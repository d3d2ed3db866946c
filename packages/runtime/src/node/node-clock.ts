import { performance } from 'node:perf_hooks'
import type { Cancel, Clock } from '../clock.ts'

/** setTimeout takes a signed 32-bit number of milliseconds, so longer delays are split. */
const TIMER_MS_MAX = 2 ** 31 - 1

/**
 * libuv counts whole milliseconds and may fire up to 1 ms early. The caller's deadline would then
 * not be due according to `now()`, so an early timer is set again for the remaining time.
 */
function after(delayMs: number, run: () => void): Cancel {
  const dueMs = performance.now() + Math.max(0, delayMs)
  let timer: NodeJS.Timeout
  const arm = (): void => {
    const leftMs = Math.ceil(Math.max(0, dueMs - performance.now()))
    timer = setTimeout(onTimer, Math.min(leftMs, TIMER_MS_MAX))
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
  const timer = setInterval(run, Math.min(Math.max(1, intervalMs), TIMER_MS_MAX))
  if (inBackground) timer.unref()
  return () => clearInterval(timer)
}

/** `performance.now` (CLOCK_MONOTONIC) and the system's wall clock. */
export const nodeClock: Clock = {
  now: () => performance.now(),
  wallTime: () => Date.now(),
  after,
  every,
  afterTurn: run => void setImmediate(run),
}
