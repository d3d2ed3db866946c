/** Formats the output of `baton explain`: a summary, what is left to do, and one timeline. */
import { durationText } from '@baton/runtime'
import {
  actionIn,
  describeChange,
  describeOutcome,
  describePhases,
  listChangeDetails,
  narrateEvent,
  fencingOutput,
  withoutActiveText,
} from '@baton/zkfc'
import type { ControllerEvent, RoleChange } from '@baton/zkfc'
import type { CompleteCommands } from '@baton/hadoop'
import { linesText, table } from '../shared/io/print.ts'
import { plain, type Page } from '../shared/io/text-page.ts'
import { timeText } from './render-history.ts'

type Row = readonly [time: string, who: string, what: string]

interface Additions {
  readonly advice: readonly string[]
  /** Say whose events may be missing. */
  readonly gaps: readonly string[]
  /** If true, three lines open the text, and the details follow the timeline. */
  readonly isBrief: boolean
  /** If true, the first line names the nameservice. */
  readonly hasSeveral: boolean
}

export function renderChange(
  change: RoleChange,
  { advice, gaps, isBrief, hasSeveral }: Additions,
  page: Page,
  complete: CompleteCommands,
): string {
  const line = (text: string): string => plain(complete(text))
  const steps = listSteps(change).map(row => row.map(complete))
  const phases = [describePhases(change) ?? []].flat()
  const opening = isBrief ? sumUp(change) : describeInFull(change, phases)
  const details = isBrief ? [...phases, ...listChangeDetails(change)] : []
  return [
    (hasSeveral ? `${change.nameserviceId}: ` : '') + linesText(opening.map(line)),
    linesText(advice.map(text => line(`-> ${text}`))),
    table([['TIME (UTC)', 'WHO', 'WHAT'], ...steps], page),
    linesText(details.map(text => line(`${text}.`))),
    linesText(listLaterActions(change).map(line)),
    linesText(gaps.map(text => line(`Note: ${text}.`))),
  ]
    .filter(part => part !== '')
    .join('\n')
}

function sumUp(change: RoleChange): readonly string[] {
  const { at, why, withoutActive } = change
  return [
    `${timeText(at)} UTC: ${describeOutcome(change)}`,
    `Cause: ${why}`,
    ...(withoutActive === undefined ? [] : [`Outage: ${withoutActiveText(withoutActive)}`]),
  ]
}

function describeInFull(change: RoleChange, phases: readonly string[]): readonly string[] {
  const sentences = [describeChange(change), ...phases].map(text => `${text}.`)
  return [`${timeText(change.at)} UTC${describeLength(change)}`, ...sentences]
}

/** An outage may have begun long before the first event of its change. */
function describeLength({ at, endedAt, withoutActive }: RoleChange): string {
  if (withoutActive !== undefined) return `, an outage of ${withoutActiveText(withoutActive)}`
  return endedAt === undefined ? '' : `, the steps below took ${durationText(endedAt - at)}`
}

/** If the failover took three or more attempts, only the first and the last one are listed. */
function listSteps({ events: all, why }: RoleChange): readonly Row[] {
  const events = all.filter((event, index) => !repeats(event, all[index - 1]))
  const rowsOf = (some: readonly ControllerEvent[]): readonly Row[] =>
    some.flatMap((event, index) => stepRows(event, `${why}\n${some[index - 1]?.cause ?? ''}`))
  const tries = events.flatMap(({ kind }, index) => (kind === 'lockAcquired' ? [index] : []))
  if (tries.length < 3) return rowsOf(events)
  return [
    ...rowsOf(events.slice(0, tries[1])),
    ['', '', `… ${tries.length - 2} more tries, which --json shows …`],
    ...rowsOf(events.slice(tries.at(-1))),
  ]
}

/** Returns true if an event only confirms the success that the event before it has reported. */
function repeats(event: ControllerEvent, before: ControllerEvent | undefined): boolean {
  if (event.kind === 'failoverEnded') return event.ok && before?.kind === 'activationEnded'
  const isFenced = before?.kind === 'fencingAttempt' && before.attempt.ok
  return event.kind === 'fencingEnded' && event.ok && isFenced
}

function stepRows(event: ControllerEvent, said: string): readonly Row[] {
  const time = new Date(event.at).toISOString().slice(11, 23)
  const outputRows = fencingOutput(event).map((line): Row => ['', '', `  | ${line}`])
  const step = narrateEvent(event, reason => said.includes(reason))
  return [[time, event.namenodeId, step], ...outputRows]
}

/** Lists the automatic actions that are no step of the change, and the restarts after a kill. */
function listLaterActions({ events, actions }: RoleChange): readonly string[] {
  const steps = events.flatMap(event => actionIn(event) ?? [])
  return actions.flatMap(({ kind, atMs, namenodeId, text, restartedAtMs }) => {
    const isStep = steps.some(step => step.kind === kind && step.atMs === atMs)
    const lines = isStep ? [] : [`At ${timeText(atMs)}, ${text}.`]
    if (restartedAtMs === undefined) return lines
    return [...lines, `${namenodeId} ran again at ${timeText(restartedAtMs)}.`]
  })
}
