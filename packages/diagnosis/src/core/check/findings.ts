/** Runs the rules of `baton check`. Their findings name a key and the files that set it. */
import { ConfigurationError, type ConfigurationProblem } from '@baton/hadoop'
import { applyRule, findCause, sortBySeverity } from '../findings.ts'
import type * as shared from '../findings.ts'
import { listNameservices, listSubjectsOf, named } from '../subjects.ts'

/** The severities that `baton check` uses, the most severe first. */
export const SEVERITIES = ['error', 'warning', 'notice'] as const
export type Severity = (typeof SEVERITIES)[number]

export interface Found extends shared.Found {
  /** The key that the finding is about, or '' if it concerns a whole file. */
  readonly key: string
  readonly files: readonly string[]
  /** Marks advice that a healthy cluster gets in every run. A terminal shows only these words. */
  readonly topic?: string
}

export type Finding = shared.Finding<string, Found, Severity>
export type Rule<Facts> = shared.Rule<string, Facts, Found, Severity>

/**
 * Runs the rules and returns their findings. If a rule throws because a configuration value is
 * invalid, that error is reported in place of the rule's findings.
 */
export function applyRules<Facts>(rules: readonly Rule<Facts>[], facts: Facts): readonly Finding[] {
  return rules.flatMap((rule): readonly Finding[] => {
    try {
      return applyRule(rule, facts)
    } catch (error) {
      if (!(error instanceof ConfigurationError)) throw error
      return error.details.map(problem => toUnreadable(toFound(problem)))
    }
  })
}

/**
 * Merges identical findings from several hosts, and sorts the result with the most severe first.
 */
export function merged(findings: readonly Finding[]): readonly Finding[] {
  const all = mergeAlike(findings, one => [one.severity, one.key, one.why, listNameservices(one)])
  // `baton check` hides or renames some findings of `baton status`, so a cause may be missing here.
  const withoutCause = ({ causedBy: _, ...finding }: Finding): Finding => finding
  return sortBySeverity(all.map(one => (findCause(all, one) ? one : withoutCause(one))))
}

/** Joins the files and the subjects of the findings for which `identify` returns equal data. */
export function mergeAlike(
  findings: readonly Finding[],
  identify: (finding: Finding) => unknown,
): readonly Finding[] {
  const each = new Map<string, Finding>()
  for (const finding of findings) {
    const name = JSON.stringify(identify(finding))
    const both = [each.get(name) ?? finding, finding]
    const files = [...new Set(both.flatMap(one => one.files))]
    each.set(name, { ...finding, files, ...(finding.subjects && named(listSubjectsOf(both))) })
  }
  return [...each.values()]
}

/** Converts a mistake in the configuration into a finding of `baton check`. */
export function toFound({ text, key = '', file, why = text }: ConfigurationProblem): Found {
  return { key, files: file === undefined ? [] : [file], why, remedy: 'correct the configuration' }
}

/** Reports a file or a value that cannot be read. That is an error, unless `found` says otherwise. */
export function toUnreadable(found: Found & { readonly severity?: Severity }): Finding {
  return { rule: 'unreadable', severity: 'error', ...found }
}

/** Reports a problem that has kept `baton check` from querying the daemons. */
export function toNotAsked(problem: ConfigurationProblem): Finding {
  const { why, ...found } = toFound(problem)
  const text = `the running daemons were not checked: ${why}`
  return { rule: 'not-asked', severity: 'warning', ...found, why: text }
}
