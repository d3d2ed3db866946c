import type { ApplicationReport } from '../../harness/application.ts'
import type { ControllerKind } from '../../harness/hadoop-cluster.ts'
import { seconds } from '../../harness/host-cluster.ts'
import { median } from '../statistics.ts'
import { ROW_NAMES, ROWS } from './rows.ts'
import type { RowName } from './rows.ts'

/** The time without an active NameNode, and its two parts. */
export interface Outage {
  readonly totalMs: number
  /** The time until the standby was called with `transitionToActive`. */
  readonly untilCalledMs: number
  /** The time from that call until the NameNode answered a read. */
  readonly activationMs: number
}

interface Failover {
  readonly kind: 'failover'
  readonly faultAt: number
  /** The machine's load average when the failover ended. */
  readonly load: number
  readonly outage: Outage
  readonly withDefaults: ApplicationReport
  readonly withClientConfig: ApplicationReport
  readonly withFast: ApplicationReport
}

export type Outcome =
  | Failover
  | { readonly kind: 'noFailover'; readonly waitedMs: number }
  | { readonly kind: 'error'; readonly message: string }

export interface Run {
  readonly row: RowName
  readonly controllers: ControllerKind
}

/** One line of the results file. */
export interface Result extends Run {
  readonly outcome: Outcome
}

const CONTROLLERS = { java: "Hadoop's", baton: "Baton's" } as const

const COLUMNS: Readonly<Record<string, (failover: Failover) => number>> = {
  'no active NameNode': ({ outage }) => outage.totalMs,
  'until `transitionToActive`': ({ outage }) => outage.untilCalledMs,
  "the NameNode's activation": ({ outage }) => outage.activationMs,
  'application with default settings': ({ withDefaults }) => withDefaults.longestPause.durationMs,
  'application with `baton client-config`': ({ withClientConfig }) =>
    withClientConfig.longestPause.durationMs,
  'application with `--fast`': ({ withFast }) => withFast.longestPause.durationMs,
}

export function nameOf({ row, controllers }: Run): string {
  return `${row}, ${CONTROLLERS[controllers]} controllers`
}

/** Describes a result in one line. */
export function formatResult(result: Result): string {
  const { outcome } = result
  if (outcome.kind === 'error') return `${nameOf(result)}: the run failed: ${outcome.message}`
  if (outcome.kind === 'noFailover') return `${nameOf(result)}: ${noFailover(outcome.waitedMs)}`
  const figures = Object.entries(COLUMNS).map(([name, of]) => `${name} ${seconds(of(outcome))}`)
  return `${nameOf(result)}: ${figures.join(', ')}, load ${outcome.load.toFixed(1)}`
}

/** Lists what the table does not show: failed runs, failed calls, lost writes and missing failovers. */
export function problemsOf(result: Result): readonly string[] {
  const { outcome } = result
  if (outcome.kind === 'error') return [formatResult(result)]
  if (outcome.kind === 'noFailover') {
    const isExpected = result.controllers === 'java' && 'isHostLost' in ROWS[result.row]
    return isExpected ? [] : [formatResult(result)]
  }
  const reports = {
    default: outcome.withDefaults,
    configured: outcome.withClientConfig,
    fast: outcome.withFast,
  }
  return Object.entries(reports).flatMap(([name, { failed, lost }]) => [
    ...failed.map(line => `${nameOf(result)}: a call of the ${name} application failed: ${line}`),
    ...lost.map(line => `${nameOf(result)}: the ${name} application lost a write: ${line}`),
  ])
}

/** Formats the results as a Markdown table. A cell has the median, and the worst value in brackets. */
export function formatTable(results: readonly Result[]): string {
  const head = ['failure', 'controllers', 'runs', ...Object.keys(COLUMNS)]
  const lines = [head, head.map(() => '---')]
  for (const row of ROW_NAMES) {
    let title: string = ROWS[row].title
    for (const controllers of ['java', 'baton'] as const) {
      const outcomes = results
        .filter(result => result.row === row && result.controllers === controllers)
        .map(({ outcome }) => outcome)
        .filter(({ kind }) => kind !== 'error')
      if (outcomes.length === 0) continue
      lines.push([title, CONTROLLERS[controllers], String(outcomes.length), ...cellsOf(outcomes)])
      title = ''
    }
  }
  return lines.map(cells => `| ${cells.join(' | ')} |`).join('\n')
}

function cellsOf(outcomes: readonly Outcome[]): string[] {
  const columns = Object.values(COLUMNS)
  // A single run without a failover is the worst case, so no median may hide it.
  const missing = outcomes.find(outcome => outcome.kind === 'noFailover')
  if (missing !== undefined)
    return [noFailover(missing.waitedMs), ...columns.slice(1).map(() => '')]
  const failovers = outcomes.filter(outcome => outcome.kind === 'failover')
  return columns
    .map(of => failovers.map(of))
    .map(values => `${seconds(median(values))} (${(Math.max(...values) / 1000).toFixed(1)})`)
}

function noFailover(waitedMs: number): string {
  return `no failover in ${waitedMs / 1000} s`
}
