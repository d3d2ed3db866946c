import { isSerious } from '../../comparison/differences.ts'
import { explainDifference } from '../../comparison/findings.ts'
import type { Rule } from './rule.ts'

/** This is only a warning, because an automatic failover to such a standby still takes place. */
export const DIFFERENCE_RULE: Rule = {
  name: 'standby-differs',
  severity: 'warning',
  find: ({ others }) =>
    others.flatMap(({ id, differences = [] }) =>
      differences.filter(isSerious).map(one => explainDifference(id, one)),
    ),
}
