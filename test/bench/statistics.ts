/** Returns the median. For an even count, that is the mean of the two middle values. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b)
  const middle = sorted.length >> 1
  const upper = sorted[middle] ?? Number.NaN
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2
}

export interface Measured {
  readonly name: string
  /** The unit of the measured values. It is the empty string for a plain number. */
  readonly unit: 'ms' | 'MB' | '/s' | '%' | ''
  readonly java: readonly number[]
  readonly baton: readonly number[]
  /** The goal for this result, as text. */
  readonly goal: string
}

/**
 * Formats the results as a table with medians, ranges, and the ratio of Baton's median to Java's.
 * For a rate, a ratio above 1 means that Baton is better. For all other units, a ratio below 1
 * means that Baton is better.
 */
export function formatMeasured(rows: readonly Measured[]): string {
  const cells = [
    ['what', 'stock Java', 'Baton', 'ratio', 'goal'],
    ...rows.map(row => [
      row.name,
      spread(row.java, row.unit),
      spread(row.baton, row.unit),
      ratio(row),
      row.goal,
    ]),
  ]
  const lines = cells.map(row => `| ${row.join(' | ')} |`)
  return [lines[0], '| --- | --- | --- | --- | --- |', ...lines.slice(1)].join('\n')
}

function ratio({ java, baton }: Measured): string {
  if (java.length === 0 || baton.length === 0 || median(java) === 0) return '-'
  const found = median(baton) / median(java)
  return found < 0.1 ? found.toPrecision(2) : found.toFixed(2)
}

function show(value: number): string {
  return Math.abs(value) >= 10 || Number.isInteger(value)
    ? `${Math.round(value)}`
    : value.toFixed(2)
}

/** Formats the median, the range and the number of the values. */
export function spread(values: readonly number[], unit: Measured['unit']): string {
  if (values.length === 0) return '-'
  const range = `${show(Math.min(...values))}-${show(Math.max(...values))}`
  const middle = `${show(median(values))} ${unit}`.trimEnd()
  return `${middle} (${range}, n=${values.length})`
}
