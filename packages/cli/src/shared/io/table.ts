/** Lays out tables, so that every value stands under or beside its heading. */
import { maxOf } from '@baton/runtime'
import { plain, shownWidth, wrap, type Page } from './text-page.ts'

export type Rows = readonly (readonly string[])[]

const GAP = 2
/** The last column is wrapped only if it has at least this much room. */
const WRAPPED_WIDTH_MIN = 36

/**
 * Formats rows, of which the first has the headings. A value for which the page has no room moves
 * below its row, beside its heading. The last cell of a short row spans the remaining columns.
 */
export function tableLines(given: Rows, page?: Page): readonly string[] {
  const rows = given.map(row => row.map(plain))
  const [headings = []] = rows
  const measured = rows.filter(row => !page?.columns || row.length === headings.length)
  const widths = headings.map((_, at) =>
    maxOf((at === 0 ? rows : measured).map(row => shownWidth(row[at] ?? ''))),
  )
  const padded = (cells: readonly string[]): string =>
    cells
      .map((cell, at) => cell + ' '.repeat(Math.max(0, (widths[at] ?? 0) - shownWidth(cell)) + GAP))
      .join('')
  if (page?.columns === undefined) return rows.map(row => padded(row).trimEnd())

  const { columns } = page
  const lastFitting = widths.findLastIndex((width, at) => {
    const needed = at === widths.length - 1 ? Math.min(width, WRAPPED_WIDTH_MIN) : width
    return at === 0 || padded(headings.slice(0, at)).length + needed <= columns
  })
  return rows.flatMap(row => {
    const last = Math.min(lastFitting, row.length - 1)
    const start = padded(row.slice(0, last))
    const indent = ' '.repeat(shownWidth(start))
    const lines = wrap(row[last] ?? '', { ...page, columns: columns - indent.length }, '').map(
      (line, at) => (at === 0 ? start : indent) + line,
    )
    const fits = row === headings || lines.every(line => shownWidth(line) <= columns)
    const moved = row.flatMap((cell, at) => {
      const isMoved = row !== headings && cell !== '' && (fits ? at > last : at >= last)
      return isMoved ? wrap(`    ${headings[at]?.trim()}: ${cell.trim()}`, page, '      ') : []
    })
    return [...(fits ? lines : [start]), ...moved].map(line => line.trimEnd()).filter(Boolean)
  })
}
