/** Renders a timeline with one lane per NameNode that shows when it was active, and when it stalled. */
import type { StatusJson } from '@baton/diagnosis/status'
import type { ActivePeriod, ConsoleHistory } from '@baton/console/web'
import { drawing, element } from './dom.ts'

const HOUR_MS = 3_600_000
const SPANS: readonly (readonly [ms: number, text: string])[] = [
  [HOUR_MS / 6, '10 minutes ago'],
  [HOUR_MS, 'an hour ago'],
  [24 * HOUR_MS, '24 hours ago'],
  [7 * 24 * HOUR_MS, '7 days ago'],
  [30 * 24 * HOUR_MS, '30 days ago'],
]
const DAY = [24 * HOUR_MS, '24 hours ago'] as const
const CHANGES_MIN = 3

interface Span {
  readonly fromMs: number
  readonly untilMs: number
}

export function lanes(
  status: StatusJson,
  periods: readonly ActivePeriod[],
  stalls: ConsoleHistory['stalls'],
): Element {
  const { atMs, nameNodes, lastActive } = status
  // The times at which a NameNode became active come from the failover controllers. They are
  // unknown in a cluster without automatic failover, which has no controllers.
  const isKnown = periods.length > 0 || nameNodes.some(({ controller: one }) => one?.lock)
  const [ms, begin] = pickTimeSpan(status, periods)
  const span = { fromMs: atMs - ms, untilMs: atMs }
  const rows = nameNodes.map(({ id, state, controller, stall }) => {
    const own = periods.filter(({ namenode }) => namenode === id)
    const past = own.flatMap(({ fromMs, untilMs }) =>
      untilMs === null ? [] : (bar('active', span, fromMs, untilMs) ?? []),
    )
    const since = own.find(({ untilMs }) => untilMs === null)?.fromMs ?? controller?.lock?.sinceMs
    const isLast = lastActive?.namenodeId === id
    // A NameNode that does not answer is drawn as perhaps active, because it may still be serving.
    const name = state === 'active' || isLast ? 'active' : state === null ? 'active perhaps' : ''
    const untilMs = isLast ? lastActive.untilMs : atMs
    const now = name !== '' && since !== undefined ? bar(name, span, since, untilMs) : undefined
    const stalled = stalls
      .filter(({ namenodeId }) => namenodeId === id)
      .map(one =>
        bar(
          'stall',
          span,
          one.atMs,
          one.end === 'open' && stall ? atMs : one.atMs + one.durationMs,
        ),
      )
    const rail = drawing('rect', { class: 'rail', y: '42%', width: '100%', height: '16%' })
    const lane = drawing('svg', { class: 'lane', 'aria-hidden': 'true' }, rail, past, now, stalled)
    return element('li', {}, element('b', {}, id), lane)
  })
  const ends = [begin, 'now'].map(text => element('span', {}, text))
  return element(
    'section',
    { class: 'lanes' },
    element('h2', {}, 'Active NameNode over time'),
    isKnown && stalls.length > 0
      ? element('p', { class: 'none' }, 'Amber marks the stalls that are listed below.')
      : undefined,
    isKnown
      ? [element('ul', {}, rows), element('p', { class: 'axis', 'aria-hidden': 'true' }, ends)]
      : element(
          'p',
          { class: 'none' },
          'Nothing has been recorded yet. Once a controller has made a NameNode active, each NameNode has a line here, which is green where it was active.',
        ),
  )
}

/**
 * Picks the time span of the timeline: the shortest span that shows the last few changes of the
 * active NameNode. If no span is long enough for them, it shows as many as fit.
 */
function pickTimeSpan(
  { atMs }: StatusJson,
  periods: readonly ActivePeriod[],
): (typeof SPANS)[number] {
  const ages = periods
    .slice(-CHANGES_MIN)
    .map(({ fromMs, untilMs }) => atMs - (fromMs ?? untilMs ?? 0))
  const [found = DAY] = ages.flatMap(age => SPANS.filter(([ms]) => age < ms * 0.9).slice(0, 1))
  return found
}

function bar(
  name: string,
  { fromMs, untilMs }: Span,
  begin: number | null,
  end: number,
): Element | undefined {
  if (end <= fromMs) return undefined
  const percentOf = (atMs: number): number =>
    Math.min(1, Math.max(0, (atMs - fromMs) / (untilMs - fromMs))) * 100
  const x = percentOf(begin ?? fromMs)
  // The minimum width keeps a very short period visible.
  return drawing('rect', {
    class: name,
    x: `${Math.min(x, 99.6).toFixed(2)}%`,
    width: `${Math.max(percentOf(end) - x, 0.4).toFixed(2)}%`,
    height: '100%',
  })
}
