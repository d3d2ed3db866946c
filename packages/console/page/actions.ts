/** Renders each freeze, kill and takeover by the lease, with its time and reason. */
import type { Failover } from '@baton/console/web'
import { element, folded, type Child, type Toggled } from './dom.ts'
import { countText, dayOf, sentence, timeOfDay } from './words.ts'

type Action = Failover['actions'][number]

/** The number of actions that are shown without a click. A lost host causes three. */
const UNFOLDED_COUNT = 4

/** `found` may be in any order, and may contain an action twice. */
export function actions(nameservice: string, found: readonly Action[], toggled: Toggled): Child {
  const unique = new Map(found.map(one => [`${one.kind} ${one.namenodeId} ${one.atMs}`, one]))
  const all = [...unique.values()].sort((one, other) => other.atMs - one.atMs)
  if (all.length === 0) return undefined
  const older = all.slice(UNFOLDED_COUNT)
  const fold = { id: `actions-${nameservice}`, title: countText(older.length, 'earlier action') }
  return element(
    'section',
    { class: 'actions' },
    element('h2', {}, 'Freezes, kills and takeovers by the lease'),
    list(all.slice(0, UNFOLDED_COUNT)),
    older.length === 0 ? undefined : folded({ ...fold, toggled }, list(older)),
  )
}

function list(all: readonly Action[]): Element {
  const rows = all.map(({ atMs, text }) => {
    const datetime = new Date(atMs).toISOString()
    const time = element('time', { datetime }, `${dayOf(atMs)} ${timeOfDay(atMs)}`)
    return element('li', {}, time, element('p', {}, sentence(text)))
  })
  return element('ol', {}, rows)
}
