/* What applications wait. Each row is a schedule of the laboratory, and each cell a median of its runs. */
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../support/child.ts'
import type { ControllerKind } from '../support/hadoop-cluster.ts'
import { Campaign } from '../real/lab/campaign.ts'
import { check } from '../real/lab/check.ts'
import { activeIn, coveredMs, seconds, twoActive } from '../real/lab/history.ts'
import type { History } from '../real/lab/history.ts'
import { faultAt, takeoverOf, transitionsOf } from '../real/lab/limits.ts'
import { formatResult, markdownTable, NAMES } from '../real/lab/results.ts'
import type { Result } from '../real/lab/results.ts'
import { row } from '../real/lab/rows.ts'
import { parseSchedule } from '../real/lab/schedule.ts'
import { median } from './statistics.ts'

/** The time between the failures in different clusters. */
const STAGGER_MS = 3_000
/** Hadoop's guide to the Quorum Journal Manager advises a last method that always succeeds. */
const SETUP = 'servers=shared fencing=sshfence,true clients=timed variant=benchmark'
const LIMITS = 'failover=required within=180 watch=180 awaits=all'

const failure = (title: string, steps: string, setup = '') =>
  row(title, `${SETUP} ${setup}`, LIMITS, `until-ready; measure; ${steps}`)

const SECURED = 'dns=apart kerberos=apart web=https ports=3 user=hdfs'

/** Returns three rows for a secured site. A name server or a KDC falls silent with the failure. */
const secured = (name: string, title: string, step: string) => ({
  [`secured-${name}`]: failure(`A secured site: ${title}`, step, SECURED),
  [`dns-${name}`]: failure('The same with a silent name server', `stop dns1; ${step}`, SECURED),
  [`kdc-${name}`]: failure('The same with a silent KDC', `stop kdc1; ${step}`, SECURED),
})

const ROWS = {
  off: failure("The active NameNode's host loses power", 'power-off host1'),
  cut: failure('That host is cut off from the network', 'cut host1 all'),
  leader: failure(
    'That host loses power, and it also led the coordination service',
    // The server with the lowest id rarely wins an election.
    'fail-over nn2; elect zk2; until-written 5; until-ready; measure; power-off host2',
  ),
  short: failure(
    'That host loses power, with the short timeouts for a reliable network',
    'power-off host1',
    'variant=short-timeouts',
  ),
  journal: failure(
    "That host loses power, with Hadoop's JournalNodes",
    'power-off host1',
    'journal=hadoop',
  ),
  deadlock: failure('The active NameNode deadlocks', 'deadlock nn1'),
  hang: failure('It is suspended', 'stop nn1'),
  'short-gc': failure('It collects garbage for 80 s', 'collect nn1 80'),
  gc: failure('It collects garbage for two minutes', 'collect nn1 120'),
  kill: failure('It is killed', 'kill nn1'),
  million: failure(
    'It is killed, and HDFS has a million files',
    'kill nn1',
    'variant=million-files',
  ),
  heap: failure('It is killed, and has a heap of 12 GB', 'kill nn1', 'variant=large-heap'),
  'huge-pages': failure('The same with transparent huge pages', 'kill nn1', 'variant=huge-pages'),
  switchover: failure('An operator requests a switchover', 'for 0s: switchover nn2'),
  ...secured('off', "the active NameNode's host loses power", 'power-off host1'),
  ...secured('kill', 'the active NameNode is killed', 'kill nn1'),
}

export const ROW_NAMES = Object.keys(ROWS)
/** The rows that are measured unless `--only` selects others. */
export const MAIN_ROWS = ['off', 'cut', 'deadlock', 'hang', 'short-gc', 'gc', 'kill', 'switchover']
/** No timeout delays these failovers. They depend on the processors, so each has them alone. */
const QUICK_ROWS = ['kill', 'million', 'switchover', 'secured-kill', 'kdc-kill']
/** Each of these clusters needs 14 GB, so only one exists at a time. */
const LARGE_ROWS = ['heap', 'huge-pages']

interface Options {
  readonly runs: number
  readonly only: readonly string[]
  readonly controllers: readonly ControllerKind[]
  /** The number of clusters that may exist at the same time. */
  readonly clusters: number
  /** The file to which each result is appended. Runs that it already has are not repeated. */
  readonly results: string
}

type Run = Pick<Result, 'name' | 'controllers'>

/** Measures what applications wait in each failure, and returns the table of the results. */
export async function benchApplications(options: Options): Promise<string> {
  const campaign = new Campaign({ results: options.results })
  const missing = (options.only.length === 0 ? MAIN_ROWS : options.only).flatMap(name =>
    Array.from({ length: options.runs }, (_, count) =>
      options.controllers
        .map(controllers => ({ name, controllers }))
        .filter(run => count >= runsLike(run, campaign.results).length),
    ).flat(),
  )
  const clusters = missing.some(({ name }) => LARGE_ROWS.includes(name)) ? 1 : options.clusters
  const errors: string[] = []
  while (missing.length > 0) {
    tell(`${missing.length} runs to do. The results go to ${options.results}`)
    errors.push(...(await runWave(campaign, missing.splice(0, clusters))))
  }
  await campaign.close()
  const { results } = campaign
  const problems = [...errors, ...results.flatMap(problemsOf)]
  if (problems.length > 0) process.exitCode = 1
  const loads = results.map(({ load }) => Math.round(load))
  return [
    formatTable(results),
    ...(loads.length > 0
      ? [`The highest load of a run was ${Math.min(...loads)} to ${Math.max(...loads)}.`]
      : []),
    problems.join('\n') || 'No call failed, and no acknowledged write was lost.',
  ].join('\n\n')
}

/**
 * Starting and repairing clusters keeps the processors busy, so all clusters of a wave do that before
 * the first failure and after the last measurement. Returns the errors.
 */
async function runWave(campaign: Campaign, wave: readonly Run[]): Promise<string[]> {
  const phases = wave.map(() => 'starting')
  const waitFor = (what: string, isOver: () => boolean) =>
    until(what, isOver, { withinMs: Infinity, everyMs: 250 })
  const runs = wave.map(async (run, index) => {
    const isAhead = (phase: string): boolean =>
      phase === 'ready' || (phase === 'measuring' && QUICK_ROWS.includes(run.name))
    const inTurn = async task => {
      phases[index] = 'ready'
      const isNext = () => !phases.includes('starting') && !phases.slice(0, index).some(isAhead)
      await waitFor('the earlier runs have had their turn', isNext)
      await sleep(STAGGER_MS)
      phases[index] = 'measuring'
      const measurement = await task()
      phases[index] = 'done'
      await waitFor('the wave is over', () => phases.every(phase => phase === 'done'))
      return measurement
    }
    try {
      const result = await campaign.run(run.name, ROWS[run.name].schedule, run.controllers, inTurn)
      tell(`${run.name}, ${formatResult(result)}`)
      return []
    } catch (error) {
      return [`${nameOf(run)}: the run failed: ${error}`]
    } finally {
      phases[index] = 'done'
    }
  })
  return (await Promise.all(runs)).flat()
}

const nameOf = ({ name, controllers }: Run): string => `${name}, ${NAMES[controllers]} controllers`
const runsLike = ({ name, controllers }: Run, results: readonly Result[]): Result[] =>
  results.filter(each => each.name === name && each.controllers === controllers)

/** Hadoop's controllers may leave two NameNodes active, which the table shows. */
function problemsOf(result: Result): string[] {
  const isProblem = ({ kind }): boolean =>
    result.controllers === 'baton' || ['lost', 'clients', 'failover', 'noRecovery'].includes(kind)
  return check(parseSchedule(result.schedule), result.history)
    .filter(isProblem)
    .map(({ text }) => `${nameOf(result)}: ${text}`)
}

/** Returns when the outage began, when the standby was called, and when it was active. */
function timesOf(history: History): { began: number; called: number; served: number } {
  const { nameNode, at } = takeoverOf(history)
  const isPlanned = history.strikes.at(-1).step.action === 'switchover'
  return {
    began: isPlanned ? transitionsOf(history, 'steppingDown')[0].at : faultAt(history),
    called: transitionsOf(history, 'called').findLast(each => each.nameNode === nameNode).at,
    served: activeIn(history).find(each => each.nameNode === nameNode && each.from > at).from,
  }
}

const between = (first: string, last: string) => (history: History) =>
  timesOf(history)[last] - timesOf(history)[first]
const pauseOf = (name: string) => (history: History) =>
  history.measurement.pausesMs[name] ?? Infinity

const COLUMNS = {
  'no active NameNode': between('began', 'served'),
  'until `transitionToActive`': between('began', 'called'),
  "the NameNode's activation": between('called', 'served'),
  'application with default settings': pauseOf('default'),
  'application with `baton client-config`': pauseOf('advised'),
  'application with `--fast`': pauseOf('fast'),
  'application with `baton client-agent`': pauseOf('agent'),
}

function formatTable(results: readonly Result[]): string {
  const lines = Object.entries(ROWS).flatMap(([name, { name: title }]) =>
    (['java', 'baton'] as const)
      .map(controllers => runsLike({ name, controllers }, results))
      .filter(runs => runs.length > 0)
      .map((runs, index) => [
        index === 0 ? title : '',
        NAMES[runs[0].controllers],
        runs.length,
        ...cellsOf(runs.map(({ history }) => history)),
      ]),
  )
  const head = ['failure', 'controllers', 'runs', ...Object.keys(COLUMNS), 'two active NameNodes']
  return markdownTable(head, lines)
}

/** A cell has the median, and the worst value in brackets. */
function cellsOf(histories: readonly History[]): string[] {
  const columns = Object.values(COLUMNS)
  // A single run without a failover is the worst case, so no median may hide it.
  if (!histories.every(takeoverOf)) return ['no failover', ...columns.map(() => '')]
  const times = columns
    .map(figure => histories.map(figure))
    .map(values => `${seconds(median(values))} (${(Math.max(...values) / 1000).toFixed(1)})`)
  const found = histories.filter(history => twoActive(history).length > 0)
  if (found.length === 0) return [...times, 'never']
  const worstMs = Math.max(...found.map(history => coveredMs(twoActive(history))))
  const hasLasted = found.some(each => twoActive(each).at(-1).to >= each.measurement.to)
  const share = `in ${found.length} of ${histories.length} runs`
  return [...times, `${hasLasted ? 'over ' : ''}${seconds(worstMs)}, ${share}`]
}

function tell(text: string): void {
  process.stderr.write(`${new Date().toTimeString().slice(0, 8)} ${text}\n`)
}
