/** Parses values like Hadoop's `Configuration` (checked against 3.4.3). */

const MILLISECONDS: ReadonlyMap<string, number> = new Map([
  ['ns', 1e-6],
  ['us', 1e-3],
  ['ms', 1],
  ['s', 1000],
  ['m', 60_000],
  ['h', 3_600_000],
  ['d', 86_400_000],
])

/**
 * Parses a duration such as `60s` into whole milliseconds, dropping any fraction. The unit is
 * case-insensitive and must directly follow the number. Throws `RangeError`.
 */
export function parseDurationMs(text: string): number {
  const [, digits, suffix = 'ms'] = /^([+-]?\d+)([a-z]+)?$/i.exec(text) ?? []
  const value = Math.trunc(Number(digits) * (MILLISECONDS.get(suffix.toLowerCase()) ?? NaN))
  if (Number.isSafeInteger(value)) return value
  throw new RangeError('is not a duration (a whole number, then ns, us, ms, s, m, h or d)')
}

/** Splits at commas and newlines, trims the entries, and drops empty entries. */
export function splitTrimmed(text: string): readonly string[] {
  return text
    .split(/[,\n]/)
    .map(javaTrim)
    .filter(entry => entry !== '')
}

/** Trims like Java's `String.trim`, which removes all characters up to U+0020 from both ends. */
export function javaTrim(text: string): string {
  let start = 0
  let end = text.length
  while (start < end && text.charCodeAt(start) <= 32) start += 1
  while (end > start && text.charCodeAt(end - 1) <= 32) end -= 1
  return text.slice(start, end)
}
