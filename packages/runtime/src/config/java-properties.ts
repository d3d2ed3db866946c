/**
 * One entry of a file in Java's `Properties` format, such as `zoo.cfg` or a JournalNode's
 * `VERSION`. An entry is written as `key=value`, `key: value` or `key value`. Lines that start with
 * `#` or `!` are comments. A backslash at the end of a line continues the entry on the next line.
 * The escapes `\t`, `\n`, `\\` and `\uXXXX` are supported. If a key is repeated, its last value is
 * used, as in Java. Spaces at the end of a value are dropped.
 */
export interface Property {
  readonly key: string
  readonly value: string
  /** The line number, starting at 1. */
  readonly line: number
}

export function parseProperties(text: string): readonly Property[] {
  const found: Property[] = []
  const lines = text.split(/\r\n|\n|\r/)
  for (let at = 0; at < lines.length; at++) {
    const line = at + 1
    let piece = (lines[at] ?? '').trimStart()
    if (piece === '' || piece.startsWith('#') || piece.startsWith('!')) continue
    const pieces: string[] = []
    while (endsInOddBackslashes(piece) && at + 1 < lines.length) {
      pieces.push(piece.slice(0, -1))
      at++
      piece = (lines[at] ?? '').trimStart()
    }
    const logical = pieces.join('') + piece
    const match = /^((?:\\.|[^\\=:\s])*)(?:\s*[=:]\s*|\s+|$)(.*)$/s.exec(logical)
    if (match === null) continue
    found.push({ key: unescape(match[1] ?? ''), value: unescape(match[2] ?? '').trimEnd(), line })
  }
  return found
}

function endsInOddBackslashes(text: string): boolean {
  let count = 0
  while (text[text.length - 1 - count] === '\\') count++
  return count % 2 === 1
}

const ESCAPES: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' }

function unescape(text: string): string {
  return text.replace(/\\(u[0-9a-fA-F]{4}|.)/gs, (_, code: string) =>
    code.length === 5
      ? String.fromCharCode(Number.parseInt(code.slice(1), 16))
      : (ESCAPES[code] ?? code),
  )
}
