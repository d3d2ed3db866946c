/** Finds the subjects for the rules that still set `about` themselves. It ends with the last of them. */
import { nameSubject, type Named, type SubjectRef } from '../subjects.ts'
import { listDaemons, locate } from './daemons.ts'
import type { NameserviceFacts } from './facts.ts'

export { listSilentPorts, type LocalPort } from './daemons.ts'

const WHOLE = [
  'namenode',
  'zkfc',
  'journalnode',
  'server',
  'thisHost',
  'journalLists',
  'serverLists',
  'controllerLists',
] as const

interface Unconverted {
  readonly rule: string
  readonly about?: string
  readonly fencingOf?: string
  readonly subjects?: readonly SubjectRef[]
}

export function withSubjects<F extends Unconverted>(
  facts: NameserviceFacts,
  found: F,
): Omit<F, 'subjects'> & Named {
  return locate(facts, { ...found, subjects: found.subjects ?? [findSubject(facts, found)] })
}

function findSubject(facts: NameserviceFacts, { rule, about, fencingOf }: Unconverted): SubjectRef {
  if (fencingOf !== undefined) return { kind: 'fencing', id: fencingOf }
  if (rule === 'host-silent' || rule === 'host-stopped') return { kind: 'host', id: about ?? null }
  const known = [
    ...listDaemons(facts).map(({ subject }) => subject),
    ...WHOLE.map(kind => ({ kind, id: null })),
  ]
  return (
    known.find(one => nameSubject(one) === about) ?? { kind: 'nameservice', id: facts.nameservice }
  )
}
