/**
 * Formats the JSON of `/jmx` with exactly the same whitespace as Hadoop's `JMXJsonServlet`, because
 * monitoring scripts search that text with grep.
 */

/**
 * Matches the names of the attributes that have the type `double` in Hadoop. Their whole numbers
 * are printed as Java prints them, for example 0.0 instead of 0.
 */
const DOUBLES = /(?:AvgTime|AvgTxns|^Mem\w+M)$/

export function jmxText(value: unknown): string {
  return formatValue(value, '', '')
}

function formatValue(value: unknown, name: string, indent: string): string {
  if (Array.isArray(value)) {
    if (value.length === 0) return '[ ]'
    return `[ ${value.map(one => formatValue(one, name, indent)).join(', ')} ]`
  }
  if (typeof value === 'object' && value !== null) {
    const fields = Object.entries(value).filter(([, field]) => field !== undefined)
    if (fields.length === 0) return '{ }'
    const inner = `${indent}  `
    const lines = fields.map(
      ([field, one]) => `${inner}${JSON.stringify(field)} : ${formatValue(one, field, inner)}`,
    )
    return `{\n${lines.join(',\n')}\n${indent}}`
  }
  if (Number.isInteger(value) && DOUBLES.test(name)) return `${String(value)}.0`
  return JSON.stringify(value)
}
