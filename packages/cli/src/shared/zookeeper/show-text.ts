/** Formats znode data and names for people. */
import { visibleText } from '@baton/runtime'

export function isText(bytes: Buffer): boolean {
  return Buffer.from(bytes.toString('utf8'), 'utf8').equals(bytes)
}

/** Formats data for a terminal. Control characters and binary data are escaped, as in `\x1b`. */
export function safeText(bytes: Buffer): string {
  // Data that is not text is decoded as latin1. That encoding turns each byte into one character,
  // so each unprintable byte can be escaped separately.
  return isText(bytes)
    ? visibleText(bytes.toString('utf8'))
    : bytes.toString('latin1').replaceAll(/[^ -~]/g, escaped)
}

function escaped(character: string): string {
  return `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`
}

const ROW_BYTES = 16
const LINE = '-'.repeat(ROW_BYTES * 3 + 1)
const HEAD = `${' '.repeat(9)}+${LINE}+
${' '.repeat(9)}|  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |
+--------+${LINE}+----------------+`

/** Formats a hex dump as zkCli.sh does, with offset, bytes and text. */
export function hexDump(bytes: Buffer): string {
  if (bytes.length === 0) return ''
  const rows: string[] = []
  for (let at = 0; at < bytes.length; at += ROW_BYTES) {
    const row = bytes.subarray(at, at + ROW_BYTES)
    const hex = [...row].map(byte => ` ${byte.toString(16).padStart(2, '0')}`).join('')
    const text = row.toString('latin1').replaceAll(/[^ -~]/g, '.')
    const offset = at.toString(16).padStart(8, '0')
    rows.push(`|${offset}|${hex.padEnd(ROW_BYTES * 3)} |${text.padEnd(ROW_BYTES)}|`)
  }
  return [HEAD, ...rows, `+--------+${LINE}+----------------+`].join('\n')
}

/** Formats names as `[a, b]`. On a terminal, lines are broken only between names. */
export function listText(names: readonly string[], columns: number | undefined): string {
  const text = `[${names.join(', ')}]`
  if (columns === undefined || text.length <= columns) return text
  const rows = new RegExp(`(.{1,${Math.max(columns - 1, 1)}})(?:$|(?<=,) )`, 'g')
  return text.replaceAll(rows, '$1\n ').trimEnd()
}
