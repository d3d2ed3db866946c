/** Renders the problems and their remedies. The consequences of a problem are folded under it. */
import { groupByCause, listCauses } from '@baton/diagnosis/findings'
import type { Finding } from '@baton/diagnosis/status'
import { withCode, withForbiddenCode } from './advice.ts'
import { element, folded, type Child, type Toggled } from './dom.ts'
import { countText, sentence } from './words.ts'

export interface ShownFinding {
  readonly rule?: string
  readonly severity: string
  readonly about: string
  readonly why: string
  readonly facts?: Finding['facts']
  readonly remedy: string | null
  /** A warning about an action that the operator must not take, because it would do harm. */
  readonly never?: string | undefined
  readonly refersToOthers?: true
  readonly consequences?: { readonly id: string; readonly all: readonly ShownFinding[] }
}

export function withConsequences(
  nameservice: string,
  found: readonly Finding[],
): readonly ShownFinding[] {
  const effects = [...groupByCause(found)].map(([cause, group]) =>
    group.filter(one => one !== cause),
  )
  return listCauses(found).map((cause, at) => {
    const all = effects[at] ?? []
    const id = `${nameservice}-${cause.rule}-${cause.about}`
    return all.length === 0 ? cause : { ...cause, consequences: { id, all } }
  })
}

/** In an incident, repeats the first remedy that names a step, and the warnings up to that one. */
export function firstRemedy(all: readonly ShownFinding[]): Child {
  if (!['critical', 'error', 'unclear'].includes(all[0]?.severity ?? '')) return undefined
  const first = all.find(one => !one.refersToOthers && one.severity !== 'notice') ?? all[0]
  if (!first?.remedy) return undefined
  return element(
    'section',
    { class: 'first' },
    element('h2', {}, `What to do first about ${first.about}`),
    remedyLines(first),
    all.slice(0, all.indexOf(first)).map(({ never }) => remedyLines({ remedy: null, never })),
  )
}

function remedyLines({ remedy, never }: Pick<ShownFinding, 'remedy' | 'never'>): Child {
  return [
    remedy === null ? undefined : element('p', { class: 'remedy' }, withCode(`→ ${remedy}`)),
    never && element('p', { class: 'never' }, withForbiddenCode(`Never: ${never}`)),
  ]
}

export function findings(all: readonly ShownFinding[], toggled: Toggled): Child {
  if (all.length === 0) return undefined
  return element(
    'section',
    { class: 'findings' },
    element('h2', {}, 'What is wrong, and what to do'),
    element(
      'ol',
      {},
      all.map(one => finding(one, toggled)),
    ),
  )
}

function finding(one: ShownFinding, toggled: Toggled): Element {
  const { rule = '', severity, about, why, facts = [], consequences } = one
  return element(
    'li',
    { class: severity, 'data-key': `${rule} ${about}` },
    element('p', { class: 'about' }, element('span', {}, severity), ' ', about),
    element('p', { class: 'why' }, withCode(sentence(why))),
    facts.map(fact =>
      element('p', { class: 'fact' }, element('b', {}, `${fact.about}: `), withCode(fact.text)),
    ),
    remedyLines(one),
    consequences &&
      folded(
        { id: consequences.id, title: countText(consequences.all.length, 'consequence'), toggled },
        element('ul', {}, consequences.all.map(consequence)),
      ),
  )
}

function consequence({ rule, about, why }: ShownFinding): Element {
  return element(
    'li',
    { 'data-key': `${rule} ${about}` },
    element('b', {}, `${about}: `),
    withCode(why),
  )
}
