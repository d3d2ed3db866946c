/**
 * Formats the findings of `baton check` as text, most severe first. Each finding is shown with the
 * files that it concerns and with advice.
 */
import { listCauses } from '@baton/diagnosis/findings'
import {
  describeForecast,
  SEVERITIES,
  type BootForecast,
  type Files,
  type Finding,
  type Severity,
} from '@baton/diagnosis/check'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { renderLogs } from '../shared/reports/render-logs.ts'
import { describeFacts } from '../shared/reports/render-status.ts'
import { locateManual } from '../shared/about.ts'
import { linesText } from '../shared/io/print.ts'
import { findingLines, wrap, type Colour, type Page } from '../shared/io/text-page.ts'
import type { Tried } from '../shared/daemons/try-daemons.ts'
import { renderClientWaits, type ClientAdvice } from './client-advice.ts'

const COLOURS: Readonly<Record<Severity, Colour>> = {
  error: 'red',
  warning: 'yellow',
  notice: 'dim',
}

interface Report extends Pick<Files, 'sites' | 'servers'>, Pick<Tried, 'daemons'> {
  readonly findings: readonly Finding[]
  readonly clients: readonly ClientAdvice[]
  readonly boot: readonly BootForecast[]
}

/** With `isBrief`, one line stands for the advice that a healthy cluster gets in every run. */
export function render(report: Report, page: Page, isBrief: boolean): string {
  const { sites, servers, daemons, findings, clients, boot } = report
  const checked = [
    ...sites.map(({ name, directory }) => formatSource(name, directory)),
    ...servers.map(({ name, config }) => formatSource(name, config.file)),
  ]
  const all = listCauses(findings)
  const causes = isBrief ? all.filter(({ topic }) => topic === undefined) : all
  const lines = [
    ...causes.flatMap(finding => [...renderFinding(finding, page), '']),
    ...locateManual(causes.map(({ remedy }) => remedy)).flatMap(line => wrap(line, page, '  ')),
    ...(isBrief ? renderTopics(all, clients, page) : []),
    ...(boot.length === 0 ? [] : ['at the next boot of this host:']),
    ...boot.flatMap(forecast => wrap(`  ${describeForecast(forecast)}`, page, '    ')),
    ...(checked.length === 0 ? [] : wrap(`checked: ${checked.join(', ')}`, page, '  ')),
    ...(daemons.length === 0
      ? []
      : wrap(`checked for a start on this host: ${daemons.join(', ')}`, page, '  ')),
    countBySeverity(causes),
  ]
  return (isBrief ? '' : renderClientWaits(clients, page)) + linesText(lines)
}

function renderTopics(
  findings: readonly Finding[],
  clients: readonly ClientAdvice[],
  page: Page,
): readonly string[] {
  const topics = new Set(findings.flatMap(({ topic }) => topic ?? []))
  if (clients.length > 0) topics.add('the wait of clients')
  if (topics.size === 0) return []
  return wrap(`--verbose has advice on ${[...topics].join(', and on ')}`, page, '  ')
}

/**
 * Formats the display name and the path of a checked configuration as `name (path)`. Returns only
 * the path if the name is already a part of it.
 */
function formatSource(name: string, path: string): string {
  return name === path || path.split('/').includes(name) ? path : `${name} (${path})`
}

function renderFinding(finding: Finding, page: Page): readonly string[] {
  const { severity, key, why, files, remedy, never } = finding
  const head = `${severity.toUpperCase()} ${key === '' ? '' : `${key}: `}${why}`
  const where = files.length === 0 ? [] : [`in ${files.join(', ')}`]
  const warning = never === undefined ? [] : [`never: ${never}`]
  const lines = findingLines(
    head,
    COLOURS[severity],
    [...where, ...describeFacts(finding), `-> ${remedy}`, ...warning],
    page,
  )
  return [...lines, ...renderLogs(finding, page)]
}

function countBySeverity(findings: readonly Finding[]): string {
  const counts = SEVERITIES.flatMap(grade => {
    const count = findings.filter(({ severity }) => severity === grade).length
    return count === 0 ? [] : [`${count} ${grade}${count === 1 ? '' : 's'}`]
  })
  return counts.length === 0
    ? `nothing is wrong in what was checked. ${batonCmd('status')} says whether HDFS serves clients`
    : counts.join(', ')
}
