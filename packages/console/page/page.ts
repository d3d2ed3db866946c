/** Renders each update from the console's event stream, and warns if the updates stop. */
import type { NameserviceStatus } from '@baton/diagnosis/status'
import type { ConsoleHistory, HeardNameservice } from '@baton/console/web'
import { ageText, unmarked, visibleText } from '@baton/runtime'
import { actions, stalls } from './actions.ts'
import { element, update, type Child } from './dom.ts'
import { failovers } from './failovers.ts'
import { findings, withConsequences, type ShownFinding } from './findings.ts'
import { lanes } from './lanes.ts'
import { topology } from './topology.ts'
import {
  isSwitchingOver,
  sortByUrgency,
  summarize,
  summarizeOtherCluster,
  verdict,
  type Summary,
} from './verdict.ts'
import { dayOf, sentence, timeOfDay } from './words.ts'

/** The console counts as lost after this long without a message. It sends one at least every 2 s. */
const SILENT_AFTER_MS = 6_000
/** A status of this age is marked as old. A lost host delays one status by a little over 2 s. */
const OLD_AFTER_MS = 5_000
/**
 * The poll interval of a hidden browser tab. It is long because only the tab's title is visible,
 * and browsers limit the number of open connections.
 */
const BACKGROUND_EVERY_MS = 30_000

interface Update {
  readonly nameservices?: readonly NameserviceStatus[]
  readonly history?: ConsoleHistory
}

let nameservices: readonly NameserviceStatus[] = []
let history: ConsoleHistory | undefined
let heardAt = performance.now()
let statusAt = heardAt
let isBroken = false
let stream: EventSource | undefined
const toggled = new Map<string, boolean>()

const page = document.querySelector('#page') as Element
const news = document.querySelector('#news') as Element

function connect(): void {
  stream?.close()
  heardAt = performance.now()
  stream = new EventSource('events?marked')
  stream.addEventListener('status', ({ data }: MessageEvent<string>) => take(JSON.parse(data)))
  stream.addEventListener('history', ({ data }: MessageEvent<string>) => {
    take({ history: JSON.parse(data) as ConsoleHistory })
  })
  stream.addEventListener('waiting', () => take({}))
  stream.addEventListener('error', onBroken)
}

function take(received: Update): void {
  history = received.history ?? history
  if (received.nameservices !== undefined) {
    nameservices = received.nameservices
    statusAt = performance.now()
  }
  heardAt = performance.now()
  isBroken = false
  show()
}

function onBroken(): void {
  isBroken = true
  show()
}

function isLost(): boolean {
  return isBroken || (!document.hidden && performance.now() - heardAt > SILENT_AFTER_MS)
}

function isOld(): boolean {
  return !document.hidden && performance.now() - statusAt > OLD_AFTER_MS
}

connect()
document.addEventListener('visibilitychange', () => {
  if (document.hidden) stream?.close()
  else connect()
})
setInterval(() => {
  if (document.hidden || !isLost()) return
  show()
  // The browser reconnects by itself after a network error, but not after an HTTP error.
  if (stream?.readyState === EventSource.CLOSED) connect()
}, 1_000)
setInterval(() => {
  if (!document.hidden) return
  fetch('status.json')
    .then(async answer => take((await answer.json()) as Update))
    .catch(onBroken)
}, BACKGROUND_EVERY_MS)

// A closed `<details>` section has no content in the DOM. So this handler opens and closes sections
// in place of the browser, and renders the page again.
page.addEventListener('click', event => {
  const details = (event.target as Element).closest('summary')?.parentElement
  if (!(details instanceof HTMLDetailsElement)) return
  event.preventDefault()
  toggled.set(details.id, !details.open)
  show()
})

/** One nameservice on the page. */
interface Part extends Summary {
  readonly content: () => Child
}

function buildParts(): readonly Part[] {
  const asked = nameservices.map(status => {
    const { failovers: past, turns, stalls: stalled } = historyFor(status.nameservice)
    const { atMs, lastActive } = status
    const soFar =
      lastActive === null
        ? undefined
        : { durationMs: atMs - lastActive.untilMs, text: lastActive.outage }
    const content = (): Child => [
      topology(status),
      findings(withConsequences(status, isSwitchingOver(status, past[0])), toggled),
      actions(
        status.nameservice,
        [...status.actions, ...past.flatMap(one => one.actions)],
        toggled,
      ),
      history && [
        lanes(status, turns, stalled),
        stalls(status.nameservice, stalled, toggled),
        failovers({ failovers: past, problems: history.problems, open: toggled, soFar }),
      ],
    ]
    return { ...summarize(status, past[0]), content }
  })
  const heard = (history?.heard ?? []).map(one => {
    const { failovers: past, stalls: stalled } = historyFor(one.nameservice)
    const content = (): Child => [
      findings(one.nameNodes.map(heardFinding), toggled),
      actions(
        one.nameservice,
        past.flatMap(failover => failover.actions),
        toggled,
      ),
      stalls(one.nameservice, stalled, toggled),
      failovers({
        failovers: past,
        problems: [],
        open: toggled,
        soFar: undefined,
      }),
    ]
    return { ...summarizeOtherCluster(one), content }
  })
  return [...asked, ...heard]
}

function heardFinding(node: HeardNameservice['nameNodes'][number]): ShownFinding {
  const { id, sinceMs, reason, advice } = node
  const severity = `since ${dayOf(sinceMs)} ${timeOfDay(sinceMs)}`
  return { severity, about: id, why: reason, remedy: advice }
}

function historyFor(name: string): Pick<ConsoleHistory, 'failovers' | 'turns' | 'stalls'> {
  const isOwn = ({ nameservice }: { readonly nameservice: string }): boolean => nameservice === name
  const { failovers: all = [], turns = [], stalls: past = [] } = history ?? {}
  const stalled = past.filter(({ nameserviceId }) => nameserviceId === name)
  return { failovers: all.filter(isOwn), stalls: stalled, turns: turns.filter(isOwn) }
}

function show(): void {
  if (nameservices.length === 0 && !isLost()) return
  const parts = buildParts()
  const [only, another] = parts
  const [first] = nameservices
  const warning = isLost() ? lost() : isOld() ? waiting() : undefined
  const wanted = element(
    'main',
    { id: 'page', class: warning && 'outdated' },
    warning,
    first === undefined ? undefined : [clock(first.atMs), verdict(parts)],
    only !== undefined && another === undefined
      ? only.content()
      : sortByUrgency(parts).map(oneOfMany),
  )
  update(page, wanted)
  const text = warning?.firstChild?.textContent ?? visibleText(unmarked(titleText(parts)))
  // Screen readers announce this element on every write, so write it only if the text changed.
  if (news.textContent !== text) news.textContent = text
  document.title = text
}

function titleText(parts: readonly Summary[]): string {
  const urgent = parts.filter(({ tone }) => parts.length === 1 || tone !== 'calm')
  return (
    urgent.map(({ name, says }) => `${name}: ${says}`).join('; ') || 'All nameservices are healthy'
  )
}

function lost(): Element {
  const [first] = nameservices
  return element(
    'p',
    { class: 'connection' },
    element('b', {}, 'The console does not answer.'),
    first && ageSentence(),
    ' This page tries again every second. Meanwhile, run ',
    element('code', {}, 'baton status'),
    ' on the host of a NameNode.',
  )
}

function waiting(): Element {
  const news = element('b', {}, 'The console is waiting for answers from the cluster.')
  return element('p', { class: 'connection' }, news, ageSentence())
}

function ageSentence(): string {
  return ` What you see here is ${ageText(performance.now() - statusAt)} old.`
}

function clock(atMs: number): Element {
  return element(
    'p',
    { class: 'clock' },
    element('b', {}, 'Baton'),
    element('span', {}, `${dayOf(atMs)} ${timeOfDay(atMs)} UTC`),
  )
}

/** Renders one of several nameservices. It is expanded by default if it has a problem. */
function oneOfMany({ name, tone, says, more, content }: Part): Element {
  const id = `ns-${name}`
  const isOpen = toggled.get(id) ?? tone !== 'calm'
  const text = [sentence(says), more].join(' ')
  return element(
    'details',
    { id, class: `nameservice ${tone}`, open: isOpen },
    element('summary', {}, element('h2', {}, name), ' ', element('span', {}, text)),
    isOpen ? content() : undefined,
  )
}
