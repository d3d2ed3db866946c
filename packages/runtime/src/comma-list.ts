/** The entries between commas, trimmed; empty ones are left out. */
export function commaList(text: string): readonly string[] {
  return text
    .split(',')
    .map(entry => entry.trim())
    .filter(entry => entry !== '')
}
