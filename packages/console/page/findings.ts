/** Renders the problems and their remedies. The consequences of a problem are folded under it. */
import { groupByCause, listCauses } from '@baton/diagnosis/findings'
import type { Finding, NameserviceStatus } from '@baton/diagnosis/status'
import { withCode } from './advice.ts'
import { element, folded, type Child, type Toggled } from './dom.ts'
import { SWITCHOVER_RULES } from './verdict.ts'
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
  readonly consequences?: { readonly id: string; readonly all: readonly ShownFinding[] }
}

export function withConsequences(
  status: NameserviceStatus,
  isSwitchingOver: boolean,
): readonly ShownFinding[] {
  const { nameservice } = status
  const found = status.findings.filter(
    ({ rule }) => !isSwitchingOver || !SWITCHOVER_RULES.includes(rule),
  )
  const effects = [...groupByCause(found)].map(([cause, group]) =>
    group.filter(one => one !== cause),
  )
  return listCauses(found).map((cause, at) => {
    const all = effects[at] ?? []
    const id = `${nameservice}-${cause.rule}-${cause.about}`
    return all.length === 0 ? cause : { ...cause, consequences: { id, all } }
  })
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
  const { rule = '', severity, about, why, facts = [], remedy, never, consequences } = one
  return element(
    'li',
    { class: severity, 'data-key': `${rule} ${about}` },
    element('p', { class: 'about' }, element('span', {}, severity), ' ', about),
    element('p', { class: 'why' }, withCode(sentence(why))),
    facts.map(fact =>
      element('p', { class: 'fact' }, element('b', {}, `${fact.about}: `), withCode(fact.text)),
    ),
    remedy === null ? undefined : element('p', { class: 'remedy' }, withCode(`→ ${remedy}`)),
    never && element('p', { class: 'never' }, withCode(`Never: ${never}`)),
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
