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

/** The time for which the old NameNode still answered reads after the new one had begun to. */
export interface TwoActive {
  readonly forMs: number
  /** False if the old NameNode still answered at the end of the run. */
  readonly hasEnded: boolean
}

interface Failover {
  readonly kind: 'failover'
  readonly faultAt: number
  /** The machine's load average when the failover ended. */
  readonly load: number
  readonly outage: Outage
  readonly twoActive: TwoActive | undefined
  readonly withDefaults: ApplicationReport
  readonly withClientConfig: ApplicationReport
  readonly withFast: ApplicationReport
  readonly withAgent: ApplicationReport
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
  'application with `baton client-agent`': ({ withAgent }) => withAgent.longestPause.durationMs,
}

const TWO_ACTIVE = 'two active NameNodes'

export function nameOf({ row, controllers }: Run): string {
  return `${row}, ${CONTROLLERS[controllers]} controllers`
}

/** Describes a result in one line. */
export function formatResult(result: Result): string {
  const { outcome } = result
  if (outcome.kind === 'error') return `${nameOf(result)}: the run failed: ${outcome.message}`
  if (outcome.kind === 'noFailover') return `${nameOf(result)}: ${noFailover(outcome.waitedMs)}`
  const figures = Object.entries(COLUMNS).map(([name, of]) => `${name} ${seconds(of(outcome))}`)
  const rest = `${TWO_ACTIVE} ${twoActiveOf([outcome])}, load ${outcome.load.toFixed(1)}`
  return `${nameOf(result)}: ${figures.join(', ')}, ${rest}`
}

/**
 * Lists failed runs, missing failovers, two active NameNodes under Baton's controllers, failed
 * calls and lost writes.
 */
export function problemsOf(result: Result): readonly string[] {
  const { outcome } = result
  if (outcome.kind !== 'failover') return [formatResult(result)]
  const isUnsafe = result.controllers === 'baton' && outcome.twoActive !== undefined
  const reports = {
    default: outcome.withDefaults,
    configured: outcome.withClientConfig,
    fast: outcome.withFast,
    agent: outcome.withAgent,
  }
  const ofApplications = Object.entries(reports).flatMap(([name, { failed, lost }]) => [
    ...failed.map(line => `${nameOf(result)}: a call of the ${name} application failed: ${line}`),
    ...lost.map(line => `${nameOf(result)}: the ${name} application lost a write: ${line}`),
  ])
  return isUnsafe ? [formatResult(result), ...ofApplications] : ofApplications
}

/** Formats the results as a Markdown table. A cell has the median, and the worst value in brackets. */
export function formatTable(results: readonly Result[]): string {
  const head = ['failure', 'controllers', 'runs', ...Object.keys(COLUMNS), TWO_ACTIVE]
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
  if (missing !== undefined) return [noFailover(missing.waitedMs), ...columns.map(() => '')]
  const failovers = outcomes.filter(outcome => outcome.kind === 'failover')
  const times = columns
    .map(of => failovers.map(of))
    .map(values => `${seconds(median(values))} (${(Math.max(...values) / 1000).toFixed(1)})`)
  return [...times, twoActiveOf(failovers)]
}

/** Describes the longest time with two active NameNodes, and how many runs had such a time. */
function twoActiveOf(failovers: readonly Failover[]): string {
  const found = failovers.flatMap(({ twoActive }) => twoActive ?? [])
  const [worst] = found.toSorted((a, b) => b.forMs - a.forMs)
  if (worst === undefined) return 'never'
  const time = `${worst.hasEnded ? '' : 'over '}${seconds(worst.forMs)}`
  return failovers.length === 1 ? time : `${time}, in ${found.length} of ${failovers.length} runs`
}

/** Describes how busy the machine was. */
export function formatLoad(results: readonly Result[]): string {
  const loads = results.flatMap(({ outcome }) => (outcome.kind === 'failover' ? outcome.load : []))
  if (loads.length === 0) return 'No failover was measured.'
  const range = `${Math.min(...loads).toFixed(1)} to ${Math.max(...loads).toFixed(1)}`
  return `The load average at the end of a failover was ${range}.`
}

function noFailover(waitedMs: number): string {
  return `no failover in ${waitedMs / 1000} s`
}
