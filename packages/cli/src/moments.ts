/** How long and when, as people write them on a command line. */
const UNITS_MS: Readonly<Record<string, number>> = { m: 60_000, h: 3_600_000, d: 86_400_000 }
const DAY_MS = 86_400_000

/** `90m`, `2h`, `7d`; undefined: something else. */
export function durationOf(text: string): number | undefined {
  const [, count, unit = ''] = /^(\d{1,6})([mhd])$/.exec(text) ?? []
  return count === undefined ? undefined : Number(count) * (UNITS_MS[unit] ?? 0)
}

/** A date with or without a time, in UTC, as ms since 1970; undefined: something else. */
export function momentOf(text: string): number | undefined {
  const [, date, time = '00:00'] =
    /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d)?)Z?)?$/.exec(text) ?? []
  const found = Date.parse(`${date}T${time}Z`)
  // It takes the 30th of February for a day in March.
  const isDay = new Date(`${date}T00:00Z`).getUTCDate() === Number(date?.slice(-2))
  return isDay && !Number.isNaN(found) ? found : undefined
}

/** The same, or a time of day, which is the next one. */
export function nextMomentOf(text: string, nowMs: number): number | undefined {
  if (!/^\d\d:\d\d$/.test(text)) return momentOf(text)
  const found = momentOf(`${new Date(nowMs).toISOString().slice(0, 10)} ${text}`)
  return found === undefined || found > nowMs ? found : found + DAY_MS
}

/** `2026-12-21 03:00`, in UTC. */
export function minuteText(ms: number): string {
  return new Date(ms).toISOString().slice(0, 16).replace('T', ' ')
}
