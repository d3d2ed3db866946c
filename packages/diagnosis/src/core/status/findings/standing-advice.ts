/** Tells a present fault from the advice on its set-up that a cluster gets every day. */
import { sortBySeverity } from '../../findings.ts'
import { ruleOf, type Finding } from '../rules/index.ts'

/** These rules describe a lasting choice of the site, like those with `isAboutSetup`. */
const LASTING_CHOICES: readonly Finding['rule'][] = [
  'fences-nothing',
  'fencing-by-people',
  'host-loss',
  'namenode-not-supervised',
]

export function isPresentFault(finding: Finding): boolean {
  const { rule, severity, logs = [] } = finding
  // A notice quotes a log only if that explains a fault which another host sees.
  if (severity === 'notice') return logs.length > 0
  if (severity !== 'warning') return true
  return !ruleOf(finding).isAboutSetup && !LASTING_CHOICES.includes(rule)
}

/** Sorts by severity, and puts the present faults first within each severity. */
export function putFaultsFirst(findings: readonly Finding[]): readonly Finding[] {
  const standing = findings.filter(finding => !isPresentFault(finding))
  return sortBySeverity([...findings.filter(isPresentFault), ...standing])
}
