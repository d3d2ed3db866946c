import { time, type TourResult, type TourRow } from '@baton/drill'
import type { CliIo } from '../io/cli-io.ts'
import { printJson } from '../io/print.ts'
import { tableLines } from '../io/table.ts'
import { detectPage, type Page } from '../io/text-page.ts'

export function exitCodeOf({ broken }: Pick<TourResult, 'broken'>): number {
  return broken.length === 0 ? 0 : 1
}

/**
 * Prints the result of a demo or drill, either as JSON or as the text that `summary` produces.
 * Returns the exit code of the command.
 */
export function printResult(
  io: CliIo,
  result: TourResult,
  json: boolean,
  summary = formatSummary,
): number {
  if (json) printJson(io, result)
  else io.stdout(`\n${summary(result, detectPage(io))}\n`)
  return exitCodeOf(result)
}

/** Formats the result as a table with a summary. */
export function formatSummary(result: TourResult, page?: Page): string {
  const total = `total time, with startup and repairs: ${time(result.totalMs)}`
  return [formatTable(result.rows, page), '', total, formatVerdict(result)].join('\n')
}

/** Says whether the guarantees held, with one line for each violation. */
export function formatVerdict(result: TourResult): string {
  const { acknowledgedCount, lostCount, twoActiveCount, broken } = result
  const twoActive = twoActiveCount === 0 ? 'never' : `in ${twoActiveCount} polls`
  return [
    `Acknowledged writes: ${acknowledgedCount}, lost: ${lostCount}. Two active NameNodes: ${twoActive}.`,
    ...(broken.length === 0 ? ['All guarantees held.'] : broken.map(text => `BROKEN: ${text}`)),
  ].join('\n')
}

const HEADINGS = ['event', 'role', 'detection', 'fencing', 'activation', 'no writes'] as const

export function formatTable(rows: readonly TourRow[], page?: Page): string {
  const cells = rows.map(row => [
    row.event,
    moveText(row),
    ...[row.detectionMs, row.fencingMs, row.activationMs, row.writeOutageMs].map(time),
  ])
  return tableLines([HEADINGS, ...cells], page).join('\n')
}

export function moveText({ from, to }: TourRow): string {
  return from === to ? `${to} keeps it` : `${from} -> ${to}`
}
