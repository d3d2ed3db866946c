/** Renders the top of the page: whether HDFS is available, and whether a failover would work. */
import { listCauses } from '@baton/diagnosis/findings'
import type { Finding, NameserviceStatus } from '@baton/diagnosis/status'
import type { Failover, HeardNameservice } from '@baton/console/web'
import { maxOf } from '@baton/runtime'
import { withCode } from './advice.ts'
import { element } from './dom.ts'
import { sentence } from './words.ts'

/**
 * How urgent the state of a nameservice is. `alarm` means an outage or a danger. `wary` means that
 * HDFS is available but needs attention. `calm` means that no action is needed.
 */
export type Tone = 'alarm' | 'wary' | 'calm'
const MOST_URGENT_FIRST: readonly Tone[] = ['alarm', 'wary', 'calm']

/** With these findings a NameNode is active, but clients cannot write or read. */
const CLIENTS_FAIL: readonly string[] = [
  'active-in-safe-mode',
  'active-cannot-serve',
  'active-without-datanodes',
]

/** These rules report the usual steps of a planned switchover, which are no problem then. */
export const SWITCHOVER_RULES: readonly Finding['rule'][] = ['no-active', 'transition-runs']

/** The summary of one nameservice. */
export interface Summary {
  readonly name: string
  readonly tone: Tone
  /** Says whether HDFS is available. */
  readonly says: string
  /** The parts of `says`, if it has an explanation. */
  readonly headline?: string
  readonly reason?: string | null
  /** A full sentence on whether a failover is possible, or on the last active NameNode. */
  readonly more: string | undefined
  /** Says what happens if the active NameNode's host is lost. */
  readonly hostLoss?: string | undefined
}

export function summarize(status: NameserviceStatus, newest: Failover | undefined): Summary {
  const { nameservice: name, verdict: judged, hostLoss, nameNodes } = status
  const { outcome, severity, serving, headline, reason, survival } = judged
  if (isSwitchingOver(status, newest)) {
    const more = 'Clients wait until the next NameNode is active.'
    const tone = severity === 'critical' ? 'alarm' : 'wary'
    return { name, tone, says: 'a planned switchover is under way', more }
  }
  if (severity !== 'critical' && isOvertaken(status, newest)) {
    return { name, tone: 'alarm', says: 'a failover has begun', more: sentence(newest.why) }
  }
  const isCalm = outcome === 'ready' && (severity ?? 'notice') === 'notice'
  const isOutage =
    severity === 'critical' || status.findings.some(({ rule }) => CLIENTS_FAIL.includes(rule))
  const tone = isOutage ? 'alarm' : isCalm ? 'calm' : 'wary'
  const sentences = [survival, outcome === 'ready' ? describeConcerns(status) : '']
  const more = sentences.filter(Boolean).map(sentence).join(' ') || undefined
  const active = nameNodes.find(({ state }) => state === 'active')?.id
  const lost =
    hostLoss === null
      ? undefined
      : [
          sentence(`if the host of ${active} is gone, ${hostLoss.text}`),
          hostLoss.remedy ?? [],
          hostLoss.assumptions ?? [],
        ]
          .flat()
          .join(' ')
  return { name, tone, says: serving, headline, reason, more, hostLoss: lost }
}

/** Names what needs attention although a failover would work. */
function describeConcerns({ findings }: NameserviceStatus): string {
  const concerns = listCauses(findings).filter(({ severity }) => severity !== 'notice')
  const names = [...new Set(concerns.map(({ about }) => about))]
  return names.length === 0 ? '' : `needs attention: ${names.join(', ')}`
}

/** An event that is further ahead of the status than this comes from a host with a wrong clock. */
const AHEAD_MS_MAX = 10_000

/** True if the history has a failure that the status cannot know yet, because a poll takes longer. */
function isOvertaken(status: NameserviceStatus, newest: Failover | undefined): newest is Failover {
  if (newest === undefined || newest.isOver || newest.isPlanned || newest.from === null)
    return false
  const aheadMs = maxOf([newest, ...newest.actions].map(({ atMs }) => atMs)) - status.atMs
  return aheadMs > -ANSWER_AGE_MS_MAX && aheadMs < AHEAD_MS_MAX
}

/** A planned switchover that takes longer than this is shown like any other outage. */
const SWITCHOVER_MS_MAX = 20_000
/** For this long after the end of a switchover, a status may still contain answers from before it. */
const ANSWER_AGE_MS_MAX = 2_000

/** True if no NameNode is active only because a planned switchover is under way. */
export function isSwitchingOver(status: NameserviceStatus, newest: Failover | undefined): boolean {
  if (status.verdict.outcome !== 'noneActive' || newest?.isPlanned !== true) return false
  if (status.atMs - newest.atMs >= SWITCHOVER_MS_MAX) return false
  const isOtherDanger = ({ rule, severity }: Finding): boolean =>
    severity === 'critical' && !SWITCHOVER_RULES.includes(rule)
  if (status.findings.some(isOtherDanger)) return false
  if (!newest.isOver) return true
  const endMs = newest.steps.at(-1)?.atMs ?? newest.atMs
  return newest.to !== null && status.atMs - endMs < ANSWER_AGE_MS_MAX
}

/**
 * Summarizes a nameservice of another cluster, which is known only from its controllers' events.
 * Those events do not show whether a failover is possible.
 */
export function summarizeOtherCluster(
  { nameservice: name, active }: HeardNameservice,
  isOld: boolean,
): Summary {
  const more = isOld
    ? 'This may have changed, because the events of its controllers cannot be read from Redis.'
    : 'According to the events of its controllers.'
  const is = isOld ? 'was' : 'is'
  if (active === null) return { name, tone: 'alarm', says: `NO NameNode ${is} active`, more }
  return { name, tone: isOld ? 'wary' : 'calm', says: `${active} ${is} active`, more }
}

export function sortByUrgency<T extends Summary>(all: readonly T[]): readonly T[] {
  return MOST_URGENT_FIRST.flatMap(tone => all.filter(one => one.tone === tone))
}

/**
 * Renders the page header: the verdict if there is one nameservice, or else the number of
 * nameservices that need attention.
 */
export function verdict(all: readonly Summary[], hasWarning: boolean): Element {
  return header(withWarning(summarizeAll(all), hasWarning))
}

function withWarning(summary: Summary, hasWarning: boolean): Summary {
  return hasWarning && summary.tone === 'calm' ? { ...summary, tone: 'wary' } : summary
}

const TITLE_MARKS: Readonly<Record<Tone, string>> = {
  alarm: 'ALARM: ',
  wary: 'Attention: ',
  calm: '',
}

/** Returns the title of the page. It begins with the urgency, because a tab shows only a few letters. */
export function titleOf(all: readonly Summary[], warnings: readonly string[]): string {
  const shown = sortByUrgency(all).filter(({ tone }) => all.length === 1 || tone !== 'calm')
  const texts = shown.map(({ name, tone, says, more }) =>
    tone === 'wary' && more ? `${name}: ${says}. ${more}` : `${name}: ${says}`,
  )
  const mark = TITLE_MARKS[withWarning(summarizeAll(all), warnings.length > 0).tone]
  return mark + ([...texts, ...warnings].join('; ') || 'All nameservices are healthy')
}

function summarizeAll(all: readonly Summary[]): Summary {
  const [first, second] = sortByUrgency(all)
  if (first === undefined) return NONE
  if (second === undefined) return first
  const name = `${all.length} nameservices`
  const urgent = sortByUrgency(all).filter(({ tone }) => tone !== 'calm')
  if (urgent.length === 0) return { name, tone: 'calm', says: 'all are healthy', more: undefined }
  const says = `${urgent.length} ${urgent.length === 1 ? 'needs' : 'need'} attention`
  return { name, tone: first.tone, says, more: urgent.map(one => one.name).join(', ') }
}

const NONE: Summary = { name: '', tone: 'wary', says: 'there is no nameservice', more: undefined }

function header({ name, tone, says, headline = says, reason, more, hostLoss }: Summary): Element {
  return element(
    'header',
    { class: `verdict ${tone}` },
    element('p', { class: 'name' }, name),
    element('h1', {}, sentence(headline)),
    [reason ? sentence(reason) : undefined, more].map(
      text => text && element('p', { class: 'more' }, withCode(text)),
    ),
    hostLoss && element('p', { class: 'host' }, withCode(hostLoss)),
  )
}
