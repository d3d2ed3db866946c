/** Lines for a person, as wide as the terminal and in colours where it has them. */
import { visibleLine, visibleText } from '@baton/runtime'
import type { CliIo } from './cli-io.ts'

export interface Page {
  /** undefined: as wide as it gets, for a file or a pipe. */
  readonly columns: number | undefined
  readonly hasColours: boolean
}

/** The SGR parameters of each colour. */
const COLOURS = { red: '1;31', yellow: '33', green: '1;32', dim: '2' } as const
export type Colour = keyof typeof COLOURS

/**
 * Stands for the start of an escape sequence between `paint` and `shownText`. It is random and is
 * never printed, so a znode name or other text from users cannot contain it. It is created on
 * first use because loading `crypto` would slow down commands without colours.
 */
let colourMark: string | undefined

/** What a terminal says where it knows no width: a serial console, `ssh -tt` from a script. */
const COLUMNS_UNKNOWN = 80
/** Less holds no word. The terminal itself breaks what is wider than it is. */
const COLUMNS_MIN = 20

/** Of the page that is written for a terminal that says it is so wide. */
export function widthOf(columns: number | undefined): number {
  return columns === undefined || columns <= 0 ? COLUMNS_UNKNOWN : Math.max(columns, COLUMNS_MIN)
}

export function pageOf({ env, columns }: Pick<CliIo, 'env' | 'columns'>): Page {
  const width = columns()
  const isPlain = (env['NO_COLOR'] ?? '') !== '' || env['TERM'] === 'dumb'
  return {
    columns: width === undefined ? undefined : widthOf(width),
    hasColours: width !== undefined && !isPlain,
  }
}

/** Breaks between words, and inside those that are wider than the page. */
export function wrap(
  text: string,
  { columns = Infinity }: Page,
  indent: string,
): readonly string[] {
  // Each line has to take something beside its indent, or there would be no end of them.
  const width = Math.max(columns, indent.length + 1)
  const lines: string[] = []
  let rest = plain(text)
  while (rest.length > width) {
    const space = rest.lastIndexOf(' ', width)
    const isBreak = space > rest.search(/\S/) && space > indent.length
    const end = isBreak ? space : width
    lines.push(rest.slice(0, end))
    rest = indent + rest.slice(isBreak ? end + 1 : end)
  }
  return [...lines, rest]
}

/** What others said, on one line. It does not steer the terminal. */
export const plain = visibleLine

/** Columns as wide as their widest cell, two spaces apart. */
export function tableLines(rows: readonly (readonly string[])[]): readonly string[] {
  const shown = rows.map(row => row.map(plain))
  // There may be more rows than a call takes arguments.
  const widths = (rows[0] ?? []).map((_, at) =>
    shown.reduce((widest, row) => Math.max(widest, row[at]?.length ?? 0), 0),
  )
  return shown.map(row =>
    row
      .map((cell, at) => cell.padEnd(widths[at] ?? 0))
      .join('  ')
      .trimEnd(),
  )
}

export function paint(text: string, colour: Colour, { hasColours }: Page): string {
  if (!hasColours || text === '') return text
  colourMark ??= crypto.randomUUID()
  return `${colourMark}${COLOURS[colour]}m${text}${colourMark}0m`
}

/** The first word of `head` is its severity, and gets the colour; `details` stand below it. */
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

/** All that a command writes passes here on its way out. Only a terminal gets colours. */
export function shownText(text: string, isTerminal: boolean): string {
  if (colourMark === undefined) return visibleText(text)
  const [first = '', ...painted] = text.split(colourMark).map(part => visibleText(part))
  const rest = painted.map(part => (isTerminal ? `\x1b[${part}` : part.replace(/^[\d;]+m/, '')))
  return first + rest.join('')
}
