/** Formats durations in the same way for the web page, the logs and the terminal. */
const UNITS: readonly (readonly [unit: string, sizeMs: number])[] = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
]

/** Formats an age in the largest unit that fits, such as `3 min`. */
export function ageText(ms: number): string {
  const [unit, sizeMs] = UNITS.find(([, leastMs]) => ms >= leastMs) ?? ['s', 1_000]
  return `${Math.max(0, Math.floor(ms / sizeMs))} ${unit}`
}

/** Formats a duration, such as `350 ms`, `4.2 s`, `3 min 20 s` or `2 h 5 min`. */
export function durationText(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`
  const seconds = Math.round(ms / 1_000)
  if (seconds < 60) return `${(ms / 1_000).toFixed(1)} s`
  const minutes = Math.floor(seconds / 60)
  if (minutes < 60) return `${minutes} min ${seconds % 60} s`
  return `${Math.floor(minutes / 60)} h ${minutes % 60} min`
}

/**
 * The longest duration that fits a timer of Node or an `int` on the wire: almost 25 days. A sum or
 * multiple of configured durations can exceed it. The timers of `Clock` have no such limit.
 */
export const INT32_MS_MAX = 2 ** 31 - 1
