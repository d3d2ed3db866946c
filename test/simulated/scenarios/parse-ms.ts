/** Converts a duration such as `1.5s`, `300ms` or `2d` to milliseconds. */
export function parseMs(text) {
  const [, number, unit] = /^(-?[\d.]+)(ms|s|d)$/.exec(text) ?? []
  if (unit === undefined) throw new Error(`not a time: ${text}`)
  return number * { ms: 1, s: 1000, d: 86_400_000 }[unit]
}
