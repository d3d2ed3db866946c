/** Formats a time in UTC, as in `2026-12-21 03:00`. */
export function minuteText(ms: number): string {
  // oxlint-disable-next-line no-restricted-globals -- formats a given time; reads no clock
  return new Date(ms).toISOString().slice(0, 16).replace('T', ' ')
}
