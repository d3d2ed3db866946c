import type { ControllerKind } from '../harness/hadoop-cluster.ts'
import { check, coveredMs, endedForFailover, endedNameNodes } from './check.ts'
import { seconds, sum, twoActive, waitMs } from './check.ts'
import type { Violation } from './check.ts'
import type { History } from './history.ts'
import { parseSchedule } from './schedule.ts'

/** One line of the file of results. It holds no verdict, so a changed checker judges it anew. */
export interface Result {
  /** The seed or the file of the schedule. */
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
  readonly history: History
}

const NAMES = { java: "Hadoop's", baton: "Baton's" } as const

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
  const { setup } = parseSchedule(schedule)
  const hadoop = runsOf(results, schedule, 'java')
  const runs = runsOf(results, schedule, 'baton').map(({ history }, index) =>
    check(setup, history, hadoop[index]?.history),
  )
  const all = runs.flat()
  const suspected = all.filter(each => all.find(({ kind }) => kind === each.kind) === each)
  const counts = ({ kind }: Violation): boolean =>
    kind === 'lost' || runs.filter(run => run.some(each => each.kind === kind)).length > 1
  return { suspected, confirmed: suspected.filter(counts) }
}

const lostCount = ({ applications }: History): number =>
  sum(applications.map(({ lost }) => lost.length))

export function formatResult({ controllers, history, load, cpuMs, wallMs }: Result): string {
  const verified = sum(history.applications.map(({ verifiedCount }) => verifiedCount))
  const ended = endedNameNodes(history).map(({ part }) => part)
  const active = history.active.map(({ nameNode }) => nameNode)
  const inTurn = active.filter((name, index) => name !== active[index - 1])
  return [
    `${NAMES[controllers]}: active ${inTurn.join(' -> ')}`,
    `ended ${ended.join(' ') || 'none'}`,
    `two active ${seconds(coveredMs(twoActive(history)))}`,
    `wait ${seconds(waitMs(history))}`,
    `failed calls ${sum(history.applications.map(({ failed }) => failed.length))}`,
    `lost ${lostCount(history)} of ${verified}`,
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

/** Adds up the first runs of the schedules. If none ran under both kinds, it lists the runs. */
export function formatTable(results: readonly Result[]): string {
  const pairs = pairsOf(results)
  if (pairs.length === 0) return results.map(formatResult).join('\n')
  const rows = Object.entries(NAMES).map(([kind, name]) => {
    const total = (figure: (history: History) => number): number =>
      sum(pairs.map(pair => figure(pair[kind].history)))
    const both = seconds(total(history => coveredMs(twoActive(history))))
    const ended = total(history => endedNameNodes(history).length)
    return [name, pairs.length, total(lostCount), both, ended, seconds(total(waitMs))]
  })
  const head = ['controllers', 'schedules', 'lost changes', 'two active NameNodes']
  const table = [[...head, 'NameNodes ended', "applications' total wait"], Array(6).fill('---')]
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
    ...[...table, ...rows].map(cells => `| ${cells.join(' | ')} |`),
    '',
    `Commit ${[...new Set(runs.map(({ commit }) => commit))].join(', ')}, at a load of ` +
      `${Math.min(...loads)} to ${Math.max(...loads)}. ` +
      `The mean run took ${mean('wallMs')}, and ${mean('cpuMs')} of CPU.`,
    ...(unsettled('java') + unsettled('baton') === 0 ? [] : [unread]),
  ].join('\n')
}
