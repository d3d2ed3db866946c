/** Renders each stall, freeze, kill and takeover by the lease, with its time and reason. */
import type { ConsoleHistory, Failover } from '@baton/console/web'
import { withCode } from './advice.ts'
import { element, folded, type Child, type Toggled } from './dom.ts'
import { countText, dayOf, sentence, timeOfDay } from './words.ts'

type Action = Failover['actions'][number]
type Entry = Pick<Action, 'atMs' | 'text'>

/** The number of actions that are shown without a click. A lost host causes three. */
const UNFOLDED_COUNT = 4

/** `found` may be in any order, and may contain an action twice. */
export function actions(nameservice: string, found: readonly Action[], toggled: Toggled): Child {
  const unique = new Map(found.map(one => [`${one.kind} ${one.namenodeId} ${one.atMs}`, one]))
  const all = [...unique.values()].sort((one, other) => other.atMs - one.atMs)
  return section(all, {
    nameservice,
    toggled,
    noun: 'action',
    title: 'Automatic actions',
  })
}

export function stalls(
  nameservice: string,
  all: ConsoleHistory['stalls'],
  toggled: Toggled,
): Child {
  const advised = all.map(({ atMs, text, advice }, at) => ({
    atMs,
    text: at === 0 ? `${text}. If this stall lasts or returns, ${advice}` : text,
  }))
  return section(advised, { nameservice, toggled, noun: 'stall', title: 'Stalls' })
}

function section(
  all: readonly Entry[],
  {
    nameservice,
    toggled,
    noun,
    title,
  }: Record<'nameservice' | 'noun' | 'title', string> & { toggled: Toggled },
): Child {
  if (all.length === 0) return undefined
  const older = all.slice(UNFOLDED_COUNT)
  const fold = { id: `${noun}s-${nameservice}`, title: countText(older.length, `earlier ${noun}`) }
  return element(
    'section',
    { class: `${noun}s` },
    element('h2', {}, title),
    list(all.slice(0, UNFOLDED_COUNT)),
    older.length === 0 ? undefined : folded({ ...fold, toggled }, list(older)),
  )
}

function list(all: readonly Entry[]): Element {
  const rows = all.map(({ atMs, text }) => {
    const datetime = new Date(atMs).toISOString()
    const time = element('time', { datetime }, `${dayOf(atMs)} ${timeOfDay(atMs)}`)
    return element('li', { 'data-key': atMs }, time, element('p', {}, withCode(sentence(text))))
  })
  return element('ol', {}, rows)
}
