/**
 * The types for the rules of `baton check` and their findings, and the code that runs the rules.
 */
import { ConfigurationError, type ConfigurationProblem } from '@baton/hadoop'

/**
 * The severities, most severe first:
 * - `error`: a failover would not work, or two NameNodes could be active.
 * - `warning`: a failover would work, but with less margin or not as intended.
 * - `notice`: for information only.
 */
export const SEVERITIES = ['error', 'warning', 'notice'] as const
export type Severity = (typeof SEVERITIES)[number]

export interface Found {
  /** The key that the finding is about, or '' if it concerns a whole file. */
  readonly key: string
  readonly files: readonly string[]
  readonly why: string
  readonly remedy: string
}

export interface Finding extends Found {
  readonly rule: string
  readonly severity: Severity
}

export interface Rule<Facts> {
  readonly name: string
  readonly severity: Severity
  readonly find: (facts: Facts) => readonly Found[]
}

/**
 * Runs the rules and returns their findings. If a rule throws because a configuration value is
 * invalid, that error is reported in place of the rule's findings.
 */
export function applyRules<Facts>(rules: readonly Rule<Facts>[], facts: Facts): readonly Finding[] {
  return rules.flatMap(({ name, severity, find }): readonly Finding[] => {
    try {
      return find(facts).map(found => ({ rule: name, severity, ...found }))
    } catch (error) {
      if (!(error instanceof ConfigurationError)) throw error
      return error.details.map(problem => ({
        rule: 'unreadable',
        severity: 'error',
        ...toFound(problem),
      }))
    }
  })
}

/**
 * Merges identical findings from several hosts, and sorts the result with the most severe first.
 */
export function merged(findings: readonly Finding[]): readonly Finding[] {
  const each = new Map<string, Finding>()
  for (const finding of findings) {
    const name = JSON.stringify([finding.severity, finding.key, finding.why])
    const files = [...(each.get(name)?.files ?? []), ...finding.files]
    each.set(name, { ...finding, files: [...new Set(files)] })
  }
  const all = [...each.values()]
  return SEVERITIES.flatMap(grade => all.filter(({ severity }) => severity === grade))
}

/** Converts a mistake in the configuration into a finding of `baton check`. */
export function toFound({ text, key = '', file, why = text }: ConfigurationProblem): Found {
  return { key, files: file === undefined ? [] : [file], why, remedy: 'correct the configuration' }
}
