import type { ControllerEvent } from '@baton/zkfc'
import { maxOf } from '@baton/runtime'
import type { CliIo } from '../shared/io/cli-io.ts'
import { printJson } from '../shared/io/print.ts'
import { tableLines } from '../shared/io/text-page.ts'

/**
 * One row of the demo's result table, which describes one fault. A duration is undefined if the
 * failover did not have that phase.
 */
export interface TourRow {
  readonly event: string
  readonly from: string
  readonly to: string
  readonly detectionMs: number | undefined
  readonly fencingMs: number | undefined
  readonly activationMs: number | undefined
  readonly writeOutageMs: number
  /**
   * The number of unnecessary failovers, not counting a failover that the fault was meant to cause.
   */
  readonly falseFailoverCount: number
  readonly kept: boolean
}

export interface TourResult {
  readonly rows: readonly TourRow[]
  /** The time from the start of the first process to the end of the last step. */
  readonly totalMs: number
  readonly acknowledgedCount: number
  readonly lostCount: number
  readonly twoActiveCount: number
  /** Descriptions of the guarantees that were violated. */
  readonly broken: readonly string[]
}

/** The measurements from all steps of a demo or drill. */
export interface TourFindings {
  readonly steps: readonly StepFindings[]
  readonly totalMs: number
  readonly acknowledgedCount: number
  /** Acknowledged writes that are missing on the active NameNode. */
  readonly lost: readonly string[]
  /** The number of polls in which two NameNodes reported that they were active. */
  readonly twoActiveCount: number
}

export interface StepFindings {
  readonly row: Omit<TourRow, 'kept'>
  /** The NameNode that should be active after the step. */
  readonly expected: string
  /**
   * Descriptions of the cases in which a controller unexpectedly lost its ZooKeeper session or left
   * the election during this step.
   */
  readonly losses: readonly string[]
}

export function judge(findings: TourFindings): TourResult {
  const { steps, totalMs, acknowledgedCount, lost, twoActiveCount } = findings
  const broken = steps.flatMap(brokenIn)
  if (lost.length > 0) broken.push(`${lost.length} acknowledged writes are lost: ${lost[0]} …`)
  if (twoActiveCount > 0) broken.push('two NameNodes were active at the same time')
  const rows = steps.map(step => ({ ...step.row, kept: brokenIn(step).length === 0 }))
  return { rows, totalMs, acknowledgedCount, lostCount: lost.length, twoActiveCount, broken }
}

function brokenIn({ row, expected, losses }: StepFindings): string[] {
  const moved = row.to === expected ? [] : [`${row.to} is active instead of ${expected}`]
  const { falseFailoverCount: count } = row
  const extra = count === 0 ? [] : [`unnecessary failovers: ${count}`]
  return [...moved, ...extra, ...losses].map(text => `${row.event}: ${text}`)
}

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
  else io.stdout(`\n${summary(result)}\n`)
  return exitCodeOf(result)
}

/** Formats the result as a table with a summary. */
export function formatSummary(result: TourResult): string {
  const total = `total time, with startup and repairs: ${time(result.totalMs)}`
  return [formatTable(result.rows), '', total, formatVerdict(result)].join('\n')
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

/** Computes the duration of each failover phase from the controllers' events after `faultAt`. */
export function measurePhases(
  events: readonly ControllerEvent[],
  faultAt: number,
): Pick<TourRow, 'detectionMs' | 'fencingMs' | 'activationMs'> {
  const later = events.filter(event => event.at >= faultAt)
  const detected = later.find(event => DETECTIONS.has(event.kind))
  const done = later.findLast(event => event.kind === 'failoverEnded' && event.ok)
  const steps = done?.kind === 'failoverEnded' ? done.steps : []
  const sum = (...names: readonly string[]): number | undefined => {
    const found = steps.filter(step => names.includes(step.name))
    if (found.length === 0) return undefined
    return Math.round(found.reduce((ms, step) => ms + step.durationMs, 0))
  }
  return {
    detectionMs: detected === undefined ? undefined : detected.at - faultAt,
    fencingMs: sum('gracefulFence', 'fencing'),
    activationMs: sum('activation'),
  }
}

/**
 * The kinds of events that show that a fault was detected: a controller leaves the election, is
 * asked to cede the active role, or acquires the election lock.
 */
const DETECTIONS: ReadonlySet<string> = new Set(['electionLeft', 'cedeRequested', 'lockAcquired'])

/** Lists the events after `faultAt` in which a controller lost its session or left the election. */
export function findSessionLosses(
  events: readonly ControllerEvent[],
  faultAt: number,
): readonly string[] {
  return events
    .filter(event => event.at >= faultAt)
    .filter(event => LOSSES.has(event.kind === 'sessionChanged' ? event.state : event.kind))
    .map(event => `${event.namenodeId}: ${event.kind}`)
}

const LOSSES: ReadonlySet<string> = new Set([
  'expired',
  'lockLost',
  'electionLeft',
  'failoverEnded',
  'fencingStarted',
])

const HEADINGS = ['event', 'role', 'detection', 'fencing', 'activation', 'no writes'] as const

export function formatTable(rows: readonly TourRow[]): string {
  const cells = rows.map(row => [
    row.event,
    moveText(row),
    ...[row.detectionMs, row.fencingMs, row.activationMs, row.writeOutageMs].map(time),
  ])
  const widths = HEADINGS.map((heading, column) =>
    Math.max(heading.length, maxOf(cells.map(row => row[column]?.length ?? 0))),
  )
  // Durations are right-aligned.
  const aligned = [HEADINGS, widths.map(width => '-'.repeat(width)), ...cells].map(row =>
    row.map((cell, column) => (column < 2 ? cell : cell.padStart(widths[column] ?? 0))),
  )
  return tableLines(aligned).join('\n')
}

export function moveText({ from, to }: TourRow): string {
  return from === to ? `${to} keeps it` : `${from} -> ${to}`
}

/** Prefixes a line with the seconds since `startedAt`, which is a value of `performance.now()`. */
export function stamped(startedAt: number, text: string): string {
  return `${((performance.now() - startedAt) / 1_000).toFixed(2).padStart(7)} s  ${text}`
}

export function time(ms: number | undefined): string {
  if (ms === undefined) return '-'
  return ms < 1_000 ? `${Math.round(ms)} ms` : `${(ms / 1_000).toFixed(2)} s`
}
