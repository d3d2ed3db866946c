/** Prints the result of a command as JSON or as a table. */
import type { CliIo } from './cli-io.ts'
import { tableLines, type Rows } from './table.ts'
import type { Page } from './text-page.ts'

export function printJson(io: Pick<CliIo, 'stdout'>, value: unknown): void {
  io.stdout(`${JSON.stringify(value, undefined, 2)}\n`)
}

export function linesText(lines: readonly string[]): string {
  return lines.map(line => `${line}\n`).join('')
}

export function table(rows: Rows, page: Page): string {
  return linesText(tableLines(rows, page))
}
