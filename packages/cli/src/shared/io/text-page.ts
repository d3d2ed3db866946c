/** Formats text for people: wraps it to the terminal's width, and adds colours if supported. */
import { cmd, splitAtCommands, unmarked, unquoted, visibleLine, visibleText } from '@baton/runtime'
import type { CliIo } from './cli-io.ts'
import { stringWidth } from './string-width.cjs'

export interface Page {
  /**
   * The width at which text is wrapped, in characters. It is undefined if the output goes to a file
   * or a pipe, and lines are then not wrapped.
   */
  readonly columns: number | undefined
  readonly hasColours: boolean
}

/** The parameters of the ANSI escape sequence (SGR) that selects each colour on a terminal. */
const COLOURS = { red: '1;31', yellow: '33', green: '1;32', dim: '2' } as const
export type Colour = keyof typeof COLOURS

/**
 * A placeholder for the start of a colour escape sequence. All real escape characters in the output
 * are made harmless, so `paint` inserts this placeholder, and `shownText` turns it into a colour
 * afterwards. The placeholder is random and is never printed, so text from users, such as a znode
 * name, cannot imitate it. It is created on first use, because loading `crypto` would slow down
 * commands that print no colours.
 */
let colourMark: string | undefined

/**
 * The width to assume if a terminal reports none, such as a serial console or a scripted `ssh -tt`.
 */
const COLUMNS_UNKNOWN = 80
/**
 * The smallest width to which text is wrapped, because narrower text would be unreadable. A
 * terminal that is narrower than this breaks the lines by itself.
 */
const COLUMNS_MIN = 20
/** The spaces between two words, except those in `10 s` and in `[--at <time>]`. */
const BREAK = /(?<=\S)(?<!\[-[^\]]{1,40}) +(?=\S)(?!(?<=\d )m?s\b)/g
/**
 * The characters that may occupy more or less than one column: all but Latin letters and Baton's
 * own punctuation.
 */
const MEASURED_RUN = /[^\0-\u02ff…‹›→]+/gu

/** Returns the page width to use for the width that a terminal reports. */
export function pageWidth(columns: number | undefined): number {
  return columns === undefined || columns <= 0 ? COLUMNS_UNKNOWN : Math.max(columns, COLUMNS_MIN)
}

export function detectPage({ env, columns }: Pick<CliIo, 'env' | 'columns'>): Page {
  const width = columns()
  const isPlain = (env['NO_COLOR'] ?? '') !== '' || env['TERM'] === 'dumb'
  return {
    columns: width === undefined ? undefined : pageWidth(width),
    hasColours: width !== undefined && !isPlain,
  }
}

/**
 * Wraps text at spaces, and begins each further line with `indent`. A word or a command is never
 * split: if it is wider than the page, the terminal continues the line, and it can still be copied.
 */
export function wrap(text: string, { columns }: Page, indent: string): readonly string[] {
  const whole = plain(Number.isFinite(columns) ? unquoted(text) : text)
  if (columns === undefined || shownWidth(whole) <= columns) return [whole]
  const lines: string[] = []
  let line = ''
  for (const piece of unbreakablePieces(whole)) {
    const gainsRoom = shownWidth(line) > indent.length
    if (gainsRoom && shownWidth(line + piece) > columns) {
      lines.push(line)
      line = indented(piece.trimStart(), indent, columns)
    } else line += piece
  }
  return [...lines, line]
}

/** Shortens a blank indent if a long word or command fits the page only in that way. */
function indented(piece: string, indent: string, columns: number): string {
  const room = columns - shownWidth(piece)
  return (room >= 0 && indent.trim() === '' ? indent.slice(0, room) : indent) + piece
}

/** Splits text before the spaces at which a line may end. */
function unbreakablePieces(text: string): readonly string[] {
  const solid = splitAtCommands(text).map((part, at) =>
    at % 2 === 0 ? part : cmd`${'x'.repeat(part.length)}`,
  )
  const starts = [...solid.join('').matchAll(BREAK)].map(({ index }) => index)
  return [0, ...starts].map((start, at) => text.slice(start, starts[at]))
}

/** Returns the number of columns that a line occupies, in which colours take no room. */
export function shownWidth(line: string): number {
  const text = shownText(line, false)
  const runs = text.match(MEASURED_RUN) ?? []
  return runs.reduce((width, run) => width + stringWidth(run) - run.length, text.length)
}

/** Puts untrusted text on one line and escapes its control characters. */
export function plain(text: string): string {
  const parts = splitAtCommands(text).map(visibleLine)
  return parts.map((part, at) => (at % 2 === 0 ? part : cmd`${part}`)).join('')
}

export function paint(text: string, colour: Colour, { hasColours }: Page): string {
  if (!hasColours || text === '') return text
  colourMark ??= crypto.randomUUID()
  return `${colourMark}${COLOURS[colour]}m${text}${colourMark}0m`
}

/**
 * Formats a finding as its `head` line, followed by its `details`. The first word of `head` is the
 * severity, which is printed in `colour`.
 */
export function findingLines(
  head: string,
  colour: Colour,
  details: readonly string[],
  page: Page,
): readonly string[] {
  const [first = '', ...more] = wrap(head, page, '  ')
  return [
    first.replace(/^\S+/, severity => paint(severity, colour, page)),
    ...more,
    ...details.flatMap(line => wrap(`  ${line}`, page, '     ')),
  ]
}

/**
 * Prepares a command's output for printing by escaping its control characters. If the output goes
 * to a terminal, the colour placeholders that `paint` inserted become real colour codes.
 */
export function shownText(marked: string, isTerminal: boolean): string {
  const text = unmarked(marked)
  if (colourMark === undefined) return visibleText(text)
  const [first = '', ...painted] = text.split(colourMark).map(part => visibleText(part))
  const rest = painted.map(part => (isTerminal ? `\x1b[${part}` : part.replace(/^[\d;]+m/, '')))
  return first + rest.join('')
}
