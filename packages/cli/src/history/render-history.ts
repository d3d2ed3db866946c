import { durationText } from '@baton/runtime'
import { withoutActiveText } from '@baton/zkfc'
import type { AutomaticAction, PastStall, RoleExplanation, RoleChange } from '@baton/zkfc'
import { table } from '../shared/io/print.ts'
import { plain, type Page } from '../shared/io/text-page.ts'

export interface Numbered {
  /**
   * The position of this change of the active NameNode in the history. The newest change has the
   * number 1.
   */
  readonly number: number
  readonly change: RoleChange
  /**
   * For how long no NameNode has been active, according to `baton status`. This is set only on the
   * newest role change, and only while the outage lasts.
   */
  readonly outage?: string
}

/** Formats a time in UTC, as in `2026-12-21 03:12:07`. */
export function timeText(wallTime: number): string {
  return new Date(wallTime).toISOString().slice(0, 19).replace('T', ' ')
}

export function renderHistory(
  changes: readonly Numbered[],
  hasSeveral: boolean,
  now: number,
  page: Page,
): string {
  const rows = changes.flatMap(({ number, change, outage }) => {
    const nameservice = hasSeveral ? [change.nameserviceId] : []
    const summary = [moveText(change), noneForText(change, now, outage), change.why]
    return [
      [String(number), timeText(change.at), ...nameservice, ...summary],
      ...change.actions.map(one => [
        '',
        timeText(one.atMs),
        ...nameservice,
        '',
        '',
        actionText(one),
      ]),
    ]
  })
  const head = [
    'N',
    'TIME (UTC)',
    ...(hasSeveral ? ['NAMESERVICE'] : []),
    'ACTIVE',
    'NONE FOR',
    'WHY',
  ]
  return table([head, ...rows], page)
}

export function renderStalls(
  stalls: readonly PastStall[],
  hasSeveral: boolean,
  page: Page,
): string {
  const rows = stalls.map(({ atMs, nameserviceId, text }) => [
    timeText(atMs),
    hasSeveral ? `${nameserviceId}: ${text}` : text,
  ])
  const [newest] = stalls
  if (newest === undefined) return ''
  const advice = plain(`If the newest stall lasts or returns, ${newest.advice}`)
  return `\n${table([['TIME (UTC)', 'STALL'], ...rows], page)}${advice}\n`
}

function noneForText(change: RoleChange, now: number, outage: string | undefined): string {
  const { at, to, withoutActive, failedCount, lastActiveAt } = change
  if (withoutActive !== undefined) return withoutActiveText(withoutActive)
  if (outage !== undefined) return outage
  if (to !== undefined || (failedCount === 0 && lastActiveAt === undefined)) return '-'
  const longest = durationText(now - (lastActiveAt ?? at))
  return `${lastActiveAt === undefined ? '' : 'at most '}${longest} so far`
}

function moveText({ from, to, withoutActive }: RoleChange): string {
  if (to !== undefined && from === to)
    return `${to} ${withoutActive === undefined ? 'stays' : 'again'}`
  return `${from ?? 'none'} -> ${to ?? 'none known'}`
}

function actionText({ text, namenodeId, restartedAtMs }: AutomaticAction): string {
  if (restartedAtMs === undefined) return text
  return `${text}. ${namenodeId} ran again at ${timeText(restartedAtMs)}`
}

export function renderWhyNot(findings: readonly RoleExplanation[], hasSeveral = false): string {
  return findings
    .map(({ nameserviceId, namenodeId, since, reason, advice }) => {
      const who = hasSeveral ? `${namenodeId} in ${nameserviceId}` : namenodeId
      const todo = advice === undefined ? '' : `  -> ${advice}\n`
      return plain(`${who}, since ${timeText(since)} UTC: ${reason}.`) + `\n${todo}`
    })
    .join('')
}
