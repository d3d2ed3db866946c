/** Formats `/jmx` with exactly Hadoop's whitespace (`JMXJsonServlet`), because scripts grep it. */

/** Attributes that are doubles in Java, so that 0 is printed as 0.0. */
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
