import type { ControllerKind } from '../../support/hadoop-cluster.ts'
import { check, endedForFailover } from './check.ts'
import type { Violation } from './check.ts'
import { activeIn, coveredMs, endedNameNodes, seconds, sum, twoActive, waitMs } from './history.ts'
import type { Ending, History } from './history.ts'
import { parseSchedule, SETUPS } from './schedule.ts'

/** One line of the file of results. It holds no verdict, so a changed checker judges it anew. */
export interface Result {
  /** The seed, the row or the file of the schedule. */
  readonly name: string
  readonly schedule: string
  readonly controllers: ControllerKind
  /** The commit of the Baton program. */
  readonly commit: string
  /** The highest load average of the machine during the run. */
  readonly load: number
  /** What the run cost, from the start of its controllers until all processes run again. */
  readonly cpuMs: number
  readonly wallMs: number
  /** The folder with the logs of all daemons. */
  readonly logs: string
  readonly history: History
}

export const NAMES = { java: "Hadoop's", baton: "Baton's" } as const

export function runsOf(results: readonly Result[], schedule: string, kind: ControllerKind) {
  return results.filter(each => each.schedule === schedule && each.controllers === kind)
}

/**
 * Returns the first violation of each kind in the runs of a schedule, and those that count. A busy
 * machine can cause the others, so they must occur in two runs. Nothing excuses a lost change.
 */
export function verdictOf(
  results: readonly Result[],
  schedule: string,
): { readonly suspected: readonly Violation[]; readonly confirmed: readonly Violation[] } {
  const parsed = parseSchedule(schedule)
  const hadoop = runsOf(results, schedule, 'java')
  const runs = runsOf(results, schedule, 'baton').map(({ history }, index) =>
    check(parsed, history, hadoop[index]?.history),
  )
  const all = runs.flat()
  const suspected = all.filter(each => all.find(({ kind }) => kind === each.kind) === each)
  const counts = ({ kind }: Violation): boolean =>
    kind === 'lost' || runs.filter(run => run.some(each => each.kind === kind)).length > 1
  return { suspected, confirmed: suspected.filter(counts) }
}

export const lostCount = ({ applications }: History): number =>
  sum(applications.map(({ lost }) => lost.length))

export const formatEnding = ({ part, isKilled }: Ending): string =>
  `${part} ${isKilled ? 'killed' : 'exited'}`

export function formatResult({ controllers, history, load, cpuMs, wallMs }: Result): string {
  const verified = sum(history.applications.map(({ verifiedCount }) => verifiedCount))
  const ended = endedNameNodes(history).map(formatEnding)
  const active = activeIn(history).map(({ nameNode }) => nameNode)
  const inTurn = active.filter((name, index) => name !== active[index - 1])
  return [
    `${NAMES[controllers]}: active ${inTurn.join(' -> ')}`,
    ended.join(', ') || 'no further NameNode ended',
    `two active ${seconds(coveredMs(twoActive(history)))}`,
    `applications waited ${seconds(waitMs(history))}, or ${seconds(waitMs(history, ['agent']))} with the agent`,
    ...(history.measurement ? [`writer's pause ${seconds(history.measurement.pauseMs)}`] : []),
    `failed calls ${sum(history.applications.map(({ failed }) => failed.length))}`,
    `lost ${lostCount(history)} of ${verified} changes`,
    ...(history.endedSafeModes ?? []).map(text => `the operator ended the safe mode of ${text}`),
    ...(history.unsettled === undefined ? [] : [`gave up because ${history.unsettled}`]),
    `took ${seconds(wallMs)} and ${seconds(cpuMs)} of CPU at load ${load.toFixed(0)}`,
  ].join(', ')
}

/** Lists the schedules with violations, and says whether a repetition confirmed each. */
export function formatViolations(results: readonly Result[]): string[] {
  const names = new Map(results.map(({ schedule, name }) => [schedule, name]))
  return [...names].flatMap(([schedule, name]) => {
    const { suspected, confirmed } = verdictOf(results, schedule)
    return suspected.map(
      each => `${name}: ${each.text} (${confirmed.includes(each) ? 'confirmed' : 'seen once'})`,
    )
  })
}

/** Returns the first runs of the schedules that have run under both kinds of controller. */
function pairsOf(results: readonly Result[]): Record<ControllerKind, Result>[] {
  return [...new Set(results.map(({ schedule }) => schedule))]
    .map(each => ({
      java: runsOf(results, each, 'java')[0],
      baton: runsOf(results, each, 'baton')[0],
    }))
    .filter(({ java, baton }) => java !== undefined && baton !== undefined)
}

/** Lists the schedules in which a NameNode that Baton replaced lives on under Hadoop's controllers. */
export function formatPrices(results: readonly Result[]): string[] {
  return pairsOf(results).flatMap(({ baton, java }) =>
    endedForFailover(baton.history, java.history).map(
      ({ part }) =>
        `${baton.name}: Baton replaced and ended ${part}, and an application waited ` +
        `${seconds(waitMs(baton.history))}. Under Hadoop's controllers it stayed active, and the ` +
        `wait was ${seconds(waitMs(java.history))}`,
    ),
  )
}

export function markdownTable(head: readonly string[], rows: readonly (readonly unknown[])[]) {
  return [head, head.map(() => '---'), ...rows].map(cells => `| ${cells.join(' | ')} |`).join('\n')
}

const countEnded = (isKilled: boolean) => (history: History) =>
  endedNameNodes(history).filter(ending => ending.isKilled === isKilled).length

/** Each column has the figure of one run, and the format of the sum. */
const COLUMNS: Readonly<Record<string, [(history: History) => number, (sum: number) => string]>> = {
  schedules: [() => 1, String],
  'lost changes': [lostCount, String],
  'two active NameNodes': [history => coveredMs(twoActive(history)), seconds],
  'NameNodes killed by the controllers': [countEnded(true), String],
  'NameNodes that exited': [countEnded(false), String],
  "applications' total wait": [waitMs, seconds],
  'the same with the agent': [history => waitMs(history, ['agent']), seconds],
}

/** A poll just before a NameNode's end may find it neither frozen nor ended. */
const LAST_POLL_MS = 1_000

const wasFrozen = ({ part, at }: Ending, { periods }: History): boolean =>
  periods.some(
    ({ nameNode, state, from, to }) =>
      nameNode === part && state === 'frozen' && from <= at && to >= at - LAST_POLL_MS,
  )

const wasAnotherActive = ({ part, at }: Ending, history: History): boolean =>
  (activeIn(history).findLast(({ from }) => from <= at)?.nameNode ?? part) !== part

/** Why a NameNode ended, as far as its process and its own log show. The first that fits counts. */
const CAUSES: Readonly<Record<string, (ending: Ending, history: History) => boolean>> = {
  'exited without its JournalNodes': ({ isKilled, hasLostJournal }) => !isKilled && hasLostJournal,
  'exited otherwise': ({ isKilled }) => !isKilled,
  'killed after a takeover': wasAnotherActive,
  'killed before one, while frozen or stopped': wasFrozen,
  'killed before one, while running': () => true,
}

function formatCauses(pairs: readonly Record<ControllerKind, Result>[]): string {
  const causes = Object.keys(CAUSES)
  const rows = SETUPS.load.flatMap(load => {
    const chosen = pairs.filter(({ baton }) => parseSchedule(baton.schedule).setup.load === load)
    return Object.entries(NAMES).map(([kind, name]) => {
      const found = chosen.flatMap(({ [kind]: { history } }) =>
        endedNameNodes(history).map(ending => causes.find(each => CAUSES[each](ending, history))),
      )
      const counts = causes.map(cause => found.filter(each => each === cause).length)
      return [load, name, chosen.length, found.length, ...counts]
    })
  })
  return markdownTable(['cluster', 'controllers', 'schedules', 'ended NameNodes', ...causes], rows)
}

/** Adds up the first runs of the schedules. If none ran under both kinds, it lists the runs. */
export function formatTable(results: readonly Result[]): string {
  const pairs = pairsOf(results)
  if (pairs.length === 0) return results.map(formatResult).join('\n')
  const rows = Object.entries(NAMES).map(([kind, name]) => [
    name,
    ...Object.values(COLUMNS).map(([figure, format]) =>
      format(sum(pairs.map(pair => figure(pair[kind].history)))),
    ),
  ])
  const runs = pairs.flatMap(Object.values) as Result[]
  const loads = runs.map(({ load }) => Math.round(load))
  const mean = (key: 'cpuMs' | 'wallMs'): string =>
    seconds(sum(runs.map(run => run[key])) / runs.length)
  const unsettled = (kind: ControllerKind): number =>
    pairs.filter(pair => pair[kind].history.unsettled !== undefined).length
  const unread =
    `The cluster did not recover in ${unsettled('java')} runs with Hadoop's controllers and in ` +
    `${unsettled('baton')} with Baton's. Their changes were not read back.`
  return [
    markdownTable(['controllers', ...Object.keys(COLUMNS)], rows),
    '',
    formatCauses(pairs),
    '',
    `Commit ${[...new Set(runs.map(({ commit }) => commit))].join(', ')}, at a load of ` +
      `${Math.min(...loads)} to ${Math.max(...loads)}. ` +
      `The mean run took ${mean('wallMs')}, and ${mean('cpuMs')} of CPU.`,
    ...(unsettled('java') + unsettled('baton') === 0 ? [] : [unread]),
  ].join('\n')
}
