/** Formats a time in UTC like Java's `Date.toString`, as in `Mon Nov 23 06:15:42 UTC 2026`. */
export function javaDate(wallTimeMs: number): string {
  // oxlint-disable-next-line no-restricted-globals -- formats a given time; reads no clock
  const [day, date, month, year, time] = new Date(wallTimeMs).toUTCString().split(/,? /)
  return `${day} ${month} ${date} ${time} UTC ${year}`
}
