/** Parses durations and points in time from the command line. */
const UNITS_MS: Readonly<Record<string, number>> = {
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
}
const DAY_MS = 86_400_000

/**
 * Parses a duration such as `90s`, `5m`, `2h` or `7d` into milliseconds. Returns undefined if invalid.
 */
export function parseDuration(text: string): number | undefined {
  const [, count, unit = ''] = /^(\d{1,6})([smhd])$/.exec(text) ?? []
  return count === undefined ? undefined : Number(count) * (UNITS_MS[unit] ?? 0)
}

/** Parses a UTC date with an optional time into ms since 1970. Returns undefined if invalid. */
export function parseTime(text: string): number | undefined {
  const [, date, time = '00:00'] =
    /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d)?)Z?)?$/.exec(text) ?? []
  const found = Date.parse(`${date}T${time}Z`)
  // Check the day of the month, because Date.parse accepts February 30 as a day in March.
  const isDay = new Date(`${date}T00:00Z`).getUTCDate() === Number(date?.slice(-2))
  return isDay && !Number.isNaN(found) ? found : undefined
}

/**
 * Parses a UTC date like `parseTime`, but also accepts a time of day such as `14:30`, which means
 * the next occurrence of that time after `nowMs`.
 */
export function parseUpcomingTime(text: string, nowMs: number): number | undefined {
  if (!/^\d\d:\d\d$/.test(text)) return parseTime(text)
  const found = parseTime(`${new Date(nowMs).toISOString().slice(0, 10)} ${text}`)
  return found === undefined || found > nowMs ? found : found + DAY_MS
}
