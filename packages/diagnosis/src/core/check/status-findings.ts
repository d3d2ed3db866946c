/** Shows the findings of `baton status` in `baton check`, as their rules declare. */
import { effectiveKey, type Configuration } from '@baton/hadoop'
import type { Found as SharedFound, Named } from '../findings.ts'
import { ruleOf, type Finding as StatusFinding } from '../status/rules/index.ts'
import type { ShownInCheck } from '../status/rules/rule.ts'
import type { StatusJson } from '../status/verdict/status.ts'
import type { Finding, Found, Severity } from './findings.ts'
import { findFilesThatSet } from './name-nodes.ts'

const SAME_SEVERITY: Readonly<Record<StatusFinding['severity'], Severity>> = {
  critical: 'error',
  error: 'error',
  unclear: 'warning',
  warning: 'warning',
  notice: 'notice',
}

export function repeatStatus(conf: Configuration, status: StatusJson): readonly Finding[] {
  return status.findings.flatMap(finding => {
    const shown = chooseDisplay(finding, status)
    if (shown === undefined) return []
    const { causedBy, ...found } = finding
    const key = shown.key && effectiveKey(conf, shown.key, status.nameservice)
    return {
      ...found,
      ...repeat(finding),
      severity: shown.severity === 'same' ? SAME_SEVERITY[finding.severity] : shown.severity,
      ...(key && { key, files: findFilesThatSet(conf, key) }),
      ...(shown.file && { files: [shown.file] }),
      // The text of a finding names only its own component, so it cannot stand for a similar one.
      ...(causedBy && causedBy.rule !== finding.rule && { causedBy }),
    }
  })
}

function chooseDisplay(finding: StatusFinding, status: StatusJson): ShownInCheck | undefined {
  const { check } = ruleOf(finding)
  const shown = typeof check === 'function' ? check(finding, status) : check
  if (shown === false) return undefined
  return typeof shown === 'string' ? { severity: shown } : shown
}

/** `baton check` prints a key where the status prints the component, so the text has to name that. */
export function repeat({ about, subjects, why, remedy, never }: SharedFound & Named): Found {
  return {
    key: '',
    files: [],
    about,
    subjects,
    why: `${about}: ${why}`,
    remedy,
    ...(never && { never }),
  }
}
