/** Splits a comma-separated list, trims the entries and drops empty ones. */
export function commaList(text: string): readonly string[] {
  return text
    .split(',')
    .map(entry => entry.trim())
    .filter(entry => entry !== '')
}
