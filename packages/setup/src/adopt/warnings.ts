/** Words the warnings that several daemons of a plan can have in common. */
import { cmd } from '@baton/runtime'
import { BY_HAND } from './by-hand.ts'
import { NOUNS, type Part } from './parts.ts'

/** A warning about one daemon. Those with the same `warning` and `detail` can share a sentence. */
export interface DaemonWarning {
  readonly warning: keyof typeof WORDINGS
  readonly part: Part
  readonly unit?: string
  readonly oldUnits?: readonly string[]
  readonly detail?: string
}

export type Warning = string | DaemonWarning

/** The names of the daemons that share a warning. */
interface Names {
  readonly nouns: readonly string[]
  readonly units: readonly string[]
  readonly oldUnits: readonly string[]
  readonly detail: string
  readonly isOne: boolean
}

const WORDINGS = {
  coupling: ({ units, oldUnits, isOne }: Names) =>
    isOne
      ? `From now on, a stop of ${oldUnits[0]} stops ${units[0]}. Make sure that no tool, such as Puppet, keeps ${oldUnits[0]} stopped.`
      : `From now on, a stop of an old service stops the daemon that replaces it. Make sure that no tool, such as Puppet, keeps ${joinWithOr(oldUnits)} stopped.`,
  losses: ({ nouns, detail, isOne }: Names) =>
    isOne
      ? `In its new unit, the ${joinWithAnd(nouns)} does not keep ${detail}.`
      : `In their new units, the ${joinWithAnd(nouns)} do not keep ${detail}.`,
  capabilities: ({ nouns, detail, isOne }: Names) =>
    isOne
      ? `Like the Java ${nouns[0]}, Baton's gets AmbientCapabilities=${detail}.`
      : `Like the Java daemons, the ${joinWithAnd(nouns)} get AmbientCapabilities=${detail}.`,
  startedInside: ({ nouns, detail }: Names) =>
    `${detail} has started the ${joinWithAnd(nouns)}. Make sure that it does not start Java's again.`,
  withoutSudo: ({ units, detail }: Names) =>
    `Without sudo, ${detail} cannot start or stop ${joinWithOr(units)}. Hadoop's scripts will print the command for root.`,
  notAdopted: ({ nouns, isOne }: Names) =>
    `${cmd`baton adopt`} has not started Baton's ${joinWithAnd(nouns)}, so ${isOne ? 'that stays' : 'these stay'}. ${BY_HAND}`,
  stopped: ({ nouns, units, isOne }: Names) =>
    `The ${joinWithAnd(nouns)} ${isOne ? 'is' : 'are'} adopted, but stopped: ${cmd`systemctl enable --now ${units.join(' ')}`}`,
  retired: ({ nouns, units, isOne }: Names) =>
    `The ${joinWithAnd(nouns)} ${isOne ? 'stays' : 'stay'} off, because ${joinWithAnd(units)} ${isOne ? 'is' : 'are'} disabled.`,
  startedByOldName: ({ nouns, units, oldUnits, isOne }: Names) =>
    `${joinWithAnd(units)} ${isOne ? 'is' : 'are'} disabled, but a boot starts the ${joinWithAnd(nouns)} by ${isOne ? 'its old name. To retire it' : 'their old names. To retire them'}: ${cmd`systemctl disable --now ${oldUnits.join(' ')}`}`,
}

/** Returns one text for each daemon's warning. */
export function formatEachWarning(warnings: readonly Warning[]): readonly string[] {
  return [
    ...new Set(warnings.map(one => (typeof one === 'string' ? one : formatWarning(one, [one])))),
  ]
}

/** Returns one text for all warnings that differ only in their daemon. */
export function formatJoinedWarnings(warnings: readonly Warning[]): readonly string[] {
  const ofDaemons = warnings.filter(one => typeof one !== 'string')
  const alike = ({ warning, detail }: DaemonWarning) =>
    ofDaemons.filter(other => other.warning === warning && other.detail === detail)
  return [
    ...new Set(
      warnings.map(one => (typeof one === 'string' ? one : formatWarning(one, alike(one)))),
    ),
  ]
}

function formatWarning(
  { warning, detail = '' }: DaemonWarning,
  all: readonly DaemonWarning[],
): string {
  return WORDINGS[warning]({
    nouns: all.map(({ part }) => NOUNS[part]),
    units: all.flatMap(({ unit }) => unit ?? []),
    oldUnits: all.flatMap(({ oldUnits = [] }) => oldUnits),
    detail,
    isOne: all.length === 1,
  })
}

const joinWithAnd = (names: readonly string[]): string => joinNames(names, 'and')
const joinWithOr = (names: readonly string[]): string => joinNames(names, 'or')

function joinNames(names: readonly string[], conjunction: string): string {
  const first = names.slice(0, -1).join(', ')
  return first === '' ? names.join() : `${first} ${conjunction} ${names.at(-1)}`
}
