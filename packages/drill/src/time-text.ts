/** Prefixes a line with the seconds since `startedAt`, which is a value of `performance.now()`. */
export function stamped(startedAt: number, text: string): string {
  return `${((performance.now() - startedAt) / 1_000).toFixed(2).padStart(7)} s  ${text}`
}

export function time(ms: number | undefined): string {
  if (ms === undefined) return '-'
  return ms < 1_000 ? `${Math.round(ms)} ms` : `${(ms / 1_000).toFixed(2)} s`
}
