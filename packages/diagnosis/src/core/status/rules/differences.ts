import { isSerious } from '../../comparison/differences.ts'
import { explainDifference } from '../../comparison/findings.ts'
import { dfsadminOn } from '../advice/commands.ts'
import { defineRule } from './rule.ts'
import { listActive, listPossibleStandbys } from '../../facts/answers.ts'

/** This is only a warning, because an automatic failover to such a standby still takes place. */
export const DIFFERENCE_RULE = defineRule({
  name: 'standby-differs',
  severity: 'warning',
  check: 'error',
  stopsSwitchover: 'byOwnCheck',
  logs: 'none',
  find: facts =>
    listPossibleStandbys(facts).flatMap(node => {
      const refresh = [...listActive(facts), node]
        .map(one => dfsadminOn(one, '-refreshNodes'))
        .join(' and ')
      const serious = node.differences?.filter(one => isSerious(one) && one.kind !== 'edits') ?? []
      return serious.map(one => explainDifference(node.id, one, refresh))
    }),
})
