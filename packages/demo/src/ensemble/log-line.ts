/** Turns a JSON log line of a server into readable text. Other lines are returned unchanged. */
export function describeLogLine(line: string): string {
  const fields = logFields(line)
  if (fields === undefined) return line
  const { level, time, msg, ...rest } = fields
  const clock = /T([\d:.]+)Z$/.exec(String(time))?.[1] ?? ''
  const pairs = Object.entries(rest)
    .filter(([key]) => key !== 'component')
    .map(([key, value]) => `${key}=${valueText(value)}`)
  return [clock, String(level).toUpperCase(), msg, ...pairs].filter(text => text !== '').join(' ')
}

function valueText(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value)
}

/** Parses a log line. Returns undefined if it is not a JSON object or was truncated. */
export function logFields(line: string): Readonly<Record<string, unknown>> | undefined {
  if (!line.startsWith('{')) return undefined
  try {
    return JSON.parse(line) as Record<string, unknown>
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}
