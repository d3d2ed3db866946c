/** Formats the status of a nameservice that has a fault, so that it fits one screen. */
import { listCauses, isAbout, type SubjectKind } from '@baton/diagnosis/findings'
import { isPresentFault, isUsable, type Finding, type StatusJson } from '@baton/diagnosis/status'
import type { AutomaticAction } from '@baton/zkfc'
import { renderLogs } from '../shared/reports/render-logs.ts'
import { locateManual } from '../shared/about.ts'
import { paint, wrap, type Page } from '../shared/io/text-page.ts'
import { renderFencingRuns } from '../shared/reports/render-fencing-runs.ts'
import {
  describeAction,
  render,
  renderAdvice,
  renderForecast,
  renderVerdict,
} from '../shared/reports/render-status.ts'

const SCREEN_LINES = 23
/** The logs get this many lines even if the findings alone fill the screen. */
const LOG_LINES_MIN = 6
/** An older automatic action is unlikely to explain a present fault. */
const RECENT_ACTION_MS = 30 * 60_000
/** A newer action is shown even if the faults concern other daemons. */
const NEW_ACTION_MS = 60_000
const NAME_NODE_KINDS: readonly SubjectKind[] = ['namenode', 'zkfc', 'fencing']

/** A status without a fault is short enough, and keeps its tables. */
export function renderBrief(statuses: readonly StatusJson[], page: Page): readonly string[] {
  const faulty = statuses.filter(({ findings }) => findings.some(isPresentFault))
  if (faulty.length === 0) return render(statuses, page)
  const healthy = statuses.filter(status => !faulty.includes(status))
  return [
    ...faulty.flatMap((status, at) => [...(at > 0 ? [''] : []), ...renderFaulty(status, page)]),
    ...healthy.flatMap(status => [
      ...renderVerdict(status, page),
      ...renderBadForecast(status, page),
    ]),
  ]
}

/** The short form may drop good news, but never bad news. */
function renderBadForecast(status: StatusJson, page: Page): readonly string[] {
  if (status.hostLoss?.outcome === 'covered') return []
  return renderForecast(status).flatMap(line => wrap(line, page, '  '))
}

function renderFaulty(status: StatusJson, page: Page): readonly string[] {
  const causes = listCauses(status.findings)
  const head = renderVerdict(status, page)
  const ordered = postponeOutageLogs(postponeOutageWarning(causes.filter(isPresentFault)))
  const lineCount = head.length + ordered.flatMap(one => renderAdvice(one, page)).length
  const faults = lineCount + LOG_LINES_MIN > SCREEN_LINES ? raiseFacts(ordered, status) : ordered
  const foot = ['', ...renderBadForecast(status, page), ...renderRest(status, causes, page)]
  const advice = faults.map(finding => renderAdvice(finding, page))
  let room = Math.max(LOG_LINES_MIN, SCREEN_LINES - [head, foot, ...advice].flat().length)
  const body = faults.flatMap((finding, at) => {
    const logs = shorten(renderLogs(withTellingLogs(finding), page), room)
    room -= logs.length
    return [...(advice[at] ?? []), ...logs]
  })
  return [...head, ...body, ...foot]
}

/** The general warning of an outage would stand between the reader and the advice on its causes. */
function postponeOutageWarning(faults: readonly Finding[]): readonly Finding[] {
  const [outage, next, ...rest] = faults
  if (outage?.rule !== 'no-active' || next === undefined) return faults
  const { never, ...first } = outage
  if (never === undefined) return faults
  const warnings = [...new Set([next.never ?? [], never].flat())]
  return [first, { ...next, never: warnings.join('. Never ') }, ...rest]
}

/** If a critical finding explains the outage, the controllers' logs show only its consequences. */
function postponeOutageLogs(faults: readonly Finding[]): readonly Finding[] {
  const [outage, cause, ...rest] = faults
  if (outage?.rule !== 'no-active' || cause?.severity !== 'critical') return faults
  const { logs = [], logHosts = [], ...first } = outage
  const joined = {
    logs: [...(cause.logs ?? []), ...logs],
    logHosts: [...new Set([...(cause.logHosts ?? []), ...logHosts])],
  }
  return [first, { ...cause, ...joined }, ...rest]
}

/** Moves all facts to the first finding, because the later findings may not fit the screen. */
function raiseFacts(faults: readonly Finding[], { findings }: StatusJson): readonly Finding[] {
  const facts = findings.filter(isPresentFault).flatMap(one => one.facts ?? [])
  return listCauses(faults.map(fault => ({ ...fault, facts })))
}

/** Leaves out the logs that were read and had nothing to show. */
function withTellingLogs(finding: Finding): Finding {
  const logs = (finding.logs ?? []).filter(
    ({ quotes, read, unread, lacksShutdown }) =>
      quotes.length > 0 || unread.length > 0 || read.length === 0 || lacksShutdown,
  )
  return { ...finding, logs }
}

function shorten(lines: readonly string[], room: number): readonly string[] {
  if (lines.length <= Math.max(room, 1)) return lines
  return [...lines.slice(0, Math.max(room - 1, 0)), '  … --verbose has more from the logs']
}

function renderRest(status: StatusJson, causes: readonly Finding[], page: Page): readonly string[] {
  const { actions, atMs } = status
  const faults = causes.filter(isPresentFault)
  const spared = listUnaffected(status)
  const lines = [
    ...actions
      .slice(-1)
      .filter(action => mayExplainFault(action, status))
      .map(action => `last automatic action: ${describeAction(action, atMs)}`),
    ...renderFencingRuns(status, RECENT_ACTION_MS),
    ...(spared.length === 0 ? [] : [`no fault found in: ${spared.join(', ')}`]),
    ...locateManual(faults.map(({ remedy }) => remedy)),
  ]
  const topics = new Set(causes.filter(one => !isPresentFault(one)).map(({ about }) => about))
  const advice = topics.size === 0 ? '' : `, and advice on ${[...topics].join(', ')}`
  return [
    ...lines.flatMap(line => wrap(line, page, '  ')),
    ...wrap(`--verbose shows every daemon${advice}`, page, '  ').map(line =>
      paint(line, 'dim', page),
    ),
  ]
}

function mayExplainFault(action: AutomaticAction, status: StatusJson): boolean {
  const { atMs, findings, nameNodes } = status
  const isFromEarlierFailover = nameNodes.some(
    ({ controller }) => (controller?.lock?.sinceMs ?? 0) > action.atMs + NEW_ACTION_MS,
  )
  const ageMs = atMs - action.atMs
  const subjects = findings.filter(isPresentFault).flatMap(finding => finding.subjects ?? [])
  const isRelated = subjects.some(({ kind, id }) =>
    NAME_NODE_KINDS.includes(kind)
      ? id === null || id === action.namenodeId
      : kind === 'nameservice' || kind === 'host',
  )
  return ageMs < (isRelated && !isFromEarlierFailover ? RECENT_ACTION_MS : NEW_ACTION_MS)
}

/** Sums up the daemons that have reported their state, and that no fault concerns. */
function listUnaffected(status: StatusJson): readonly string[] {
  const { findings, nameNodes, journalNodes, coordinationServers } = status
  const faults = findings.filter(isPresentFault)
  const isSpared = (kind: SubjectKind, id: string): boolean =>
    !faults.some(one => isAbout(one, kind, id) || isAbout(one, kind))
  const groups = {
    controllers: nameNodes.flatMap(({ id, controller }) =>
      controller === null
        ? []
        : controller.isAlive &&
          !controller.isDenied &&
          isSpared('zkfc', id) &&
          isSpared('nameservice', status.nameservice),
    ),
    JournalNodes: journalNodes.map(one => isUsable(one) && isSpared('journalnode', one.address)),
    'coordination servers': coordinationServers.map(
      ({ address, mode }) => mode !== null && isSpared('server', address),
    ),
  }
  return [
    ...nameNodes
      .filter(({ id, isHealthy, state }) => isHealthy && state && isSpared('namenode', id))
      .map(({ id, state }) => `${id} (${state})`),
    ...Object.entries(groups).flatMap(([name, members]) => {
      const count = members.filter(Boolean).length
      return count === 0 ? [] : `${count} of ${members.length} ${name}`
    }),
  ]
}
