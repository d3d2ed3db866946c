/** The rules and findings that `baton status`, `baton check` and `baton switchover` share. */
import { hasSubjectsOf, haveSameSubjects, listSubjectsOf, named, type Named } from './subjects.ts'

export { SWITCHOVER_RULES } from './rule-names.ts'
export * from './subjects.ts'

/**
 * - `critical`: HDFS is unavailable, or its data is in danger.
 * - `error`: HDFS would not survive the next failure.
 * - `unclear`: the state could not be determined.
 * - `warning`: a failover would work, but with less margin or not as intended.
 * - `notice`: for information only.
 */
export const SEVERITIES = ['critical', 'error', 'unclear', 'warning', 'notice'] as const
export type Severity = (typeof SEVERITIES)[number]

/** Identifies another finding of the same report. */
export interface Cause extends Named {
  readonly rule: string
}

/** What a rule says about a problem. A command adds the fields that locate the problem. */
export interface Found extends Partial<Named> {
  readonly why: string
  /** The words of daemons that `why` passes on. A screen does not repeat them among the facts. */
  readonly quoted?: readonly string[]
  /** What else is known to be wrong with the affected daemons. No rule sets this. */
  readonly facts?: readonly AdverseFact[]
  /** What the operator should do. It must be safe in every situation that matches the rule. */
  readonly remedy: string
  /** A harmful action that an operator may be tempted to take, and its consequence. */
  readonly never?: string
  /** Set if this finding is a consequence of another one, which is no consequence itself. */
  readonly causedBy?: Cause
  /** The logs of the affected daemons on this host. Only a command adds them, never a rule. */
  readonly logs?: readonly DaemonLog[]
  /** The other hosts that have the log of an affected daemon. */
  readonly logHosts?: readonly string[]
}

/** Its subject is one daemon, or this host. */
export interface AdverseFact extends Named {
  readonly kind:
    | 'lookup'
    | 'process'
    | 'port'
    | 'unit'
    | 'obstacle'
    | 'controller'
    | 'command'
    | 'output'
  readonly text: string
}

export interface DaemonLog extends Named {
  readonly daemon: string
  /** The recent warnings and errors of the daemon's last run, the oldest first. */
  readonly quotes: readonly LogQuote[]
  /** The files and journals that were read. */
  readonly read: readonly string[]
  readonly unread: readonly Unread[]
  /** Present if that run is over, but has logged nothing about its end. */
  readonly lacksShutdown?: true
  /** Present if no log was found. */
  readonly howToFind?: string
}

export interface Unread {
  readonly place: string
  readonly why: string
  /** Present if this user lacks the right to read the log. */
  readonly isForbidden?: true
  /** Present if the place is the system's journal. */
  readonly isJournal?: true
}

export interface LogQuote {
  /** The path of the file, or the command that shows the journal. */
  readonly place: string
  /** The time as the log has it. If the line has none, `by` and the latest possible time. */
  readonly time: string
  readonly level: 'error' | 'warning' | null
  readonly source: string | null
  readonly message: string
  readonly exception: string | null
  readonly rootCause: string | null
  /** The number of recent entries that differ from this one only in their numbers. */
  readonly count: number
}

export type Finding<Name extends string = string, F = Found, S extends Severity = Severity> = F & {
  /** The name of the rule that produced this finding. */
  readonly rule: Name
  readonly severity: S
}

export interface Rule<Name extends string, Facts, F, S extends Severity = Severity> {
  readonly name: Name
  readonly severity: S | ((facts: Facts) => S)
  readonly find: (facts: Facts) => readonly F[]
}

export function applyRule<Name extends string, Facts, F, S extends Severity>(
  { name: rule, severity, find }: Rule<Name, Facts, F, S>,
  facts: Facts,
): readonly Finding<Name, F, S>[] {
  const grade = (): S => (typeof severity === 'string' ? severity : severity(facts))
  return find(facts).map(found => ({ rule, severity: grade(), ...found }))
}

/** Puts the most severe findings first, and keeps the order within a severity. */
export function sortBySeverity<F extends Finding>(findings: readonly F[]): readonly F[] {
  return SEVERITIES.flatMap(grade => findings.filter(({ severity }) => severity === grade))
}

export function toCause({ rule, about, subjects }: Cause): Cause {
  return { rule, about, subjects }
}

export function findCause<F extends Finding>(
  findings: readonly F[],
  { causedBy }: Found,
): F | undefined {
  return (
    causedBy && findings.find(one => one.rule === causedBy.rule && hasSubjectsOf(one, causedBy))
  )
}

/** Each group includes its cause. The order is that of `listCauses`. */
export function groupByCause<F extends Finding>(findings: readonly F[]): ReadonlyMap<F, F[]> {
  const groups = new Map<F, F[]>()
  for (const finding of findings) {
    const cause = findCause(findings, finding) ?? finding
    groups.set(cause, [...(groups.get(cause) ?? []), finding])
  }
  return groups
}

/**
 * Returns the findings that a screen shows: one for each cause. A cause takes over the highest
 * severity and the warnings of its consequences, so that hiding them hides no danger. It also takes
 * over their logs, unless another finding on the screen names that daemon or already shows them.
 * Each adverse fact appears once, at the first finding that it concerns.
 */
export function listCauses<F extends Finding>(findings: readonly F[]): readonly F[] {
  const groups = groupByCause(findings)
  const hasOwnFinding = (log: DaemonLog): boolean =>
    [...groups.keys()].some(
      one => haveSameSubjects(one, log) && one.logs?.some(own => haveSameSubjects(own, log)),
    )
  const shown = new Set<string>()
  const isNew = (...values: readonly unknown[]): boolean => {
    const key = JSON.stringify(values)
    return !shown.has(key) && shown.add(key).has(key)
  }
  // All units share one journal, so the reason why it cannot be read is shown once.
  const withNewProblems = (log: DaemonLog): DaemonLog => ({
    ...log,
    unread: log.unread.filter(({ isJournal, why }) => !isJournal || isNew(why)),
  })
  return [...groups].map(([first, group]) => {
    const logs = group
      .flatMap(one => one.logs ?? [])
      .filter(log => (haveSameSubjects(log, first) || !hasOwnFinding(log)) && isNew(log.subjects))
      .map(withNewProblems)
    const logHosts = group.flatMap(one => one.logHosts ?? []).filter(host => isNew('on', host))
    const hasLogs = group.some(one => one.logs ?? one.logHosts)
    const all = [first, ...group].flatMap(one => one.facts ?? [])
    const facts = all.filter(
      ({ subjects, text }) => isNew(subjects, text) && !first.quoted?.includes(text),
    )
    const cause = { ...first, ...(hasLogs && { logs, logHosts }), ...(all.length > 0 && { facts }) }
    if (group.length === 1) return cause
    const [{ severity } = cause] = sortBySeverity(group)
    const warnings = new Set([cause, ...group].flatMap(({ never }) => never ?? []))
    const alike = group.filter(({ rule }) => rule === cause.rule)
    return {
      ...cause,
      severity,
      ...named(listSubjectsOf(alike)),
      ...(warnings.size > 0 && { never: [...warnings].join('. Never ') }),
    }
  })
}
