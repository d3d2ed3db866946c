/** Renders the top of the page: whether HDFS is available, and whether a failover would work. */
import { listCauses } from '@baton/diagnosis/findings'
import type { Finding, StatusJson } from '@baton/diagnosis/status'
import type { Failover, HeardNameservice } from '@baton/console/web'
import { withCode } from './advice.ts'
import { element } from './dom.ts'
import { describeHindrance } from './hindrance.ts'
import { findMove, isOverdue, type Move } from './move.ts'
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

export function summarize(status: StatusJson, past: readonly Failover[]): Summary {
  const { nameservice: name, verdict: judged, hostLoss, nameNodes } = status
  const { outcome, severity, serving, headline, reason, survival } = judged
  const move = findMove(status, past)
  if (move !== undefined) return { name, ...summarizeMove(status, move) }
  const isCalm = outcome === 'ready' && (severity ?? 'notice') === 'notice'
  const isOutage = severity === 'critical' || doClientsFail(status.findings)
  const tone = isOutage ? 'alarm' : isCalm ? 'calm' : 'wary'
  const more = joinSentences(
    isOverdue(status, past) ? 'a planned switchover has not ended in the usual time' : '',
    outcome === 'noneActive' ? describeHindrance(status) : '',
    survival,
    outcome === 'ready' ? describeConcerns(status.findings) : '',
  )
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
function describeConcerns(findings: readonly Finding[]): string {
  const concerns = listCauses(findings).filter(({ severity }) => severity !== 'notice')
  const names = [...new Set(concerns.map(({ about }) => about))]
  return names.length === 0 ? '' : `needs attention: ${names.join(', ')}`
}

function summarizeMove(status: StatusJson, move: Move): Omit<Summary, 'name'> {
  const { stage, failover, findings } = move
  const { from, to, why } = failover
  if (stage === 'failing') {
    const more = joinSentences(why, describeHindrance(status))
    return { tone: 'alarm', says: `${from} may no longer be active`, more }
  }
  if (stage === 'replaced') {
    return { tone: 'wary', says: `${to} has taken over from ${from}`, more: sentence(why) }
  }
  const concerns = describeConcerns(findings)
  const tone = doClientsFail(findings) ? 'alarm' : concerns === '' ? 'calm' : 'wary'
  const [says, next] =
    stage === 'switching'
      ? ['a planned switchover is under way', 'clients wait while the active role moves']
      : [`${to} is active`, `the planned switchover from ${from} is ending`]
  return { tone, says, more: joinSentences(next, concerns) }
}

function doClientsFail(findings: readonly Finding[]): boolean {
  return findings.some(({ rule }) => CLIENTS_FAIL.includes(rule))
}

function joinSentences(...texts: readonly string[]): string | undefined {
  return texts.filter(Boolean).map(sentence).join(' ') || undefined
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
