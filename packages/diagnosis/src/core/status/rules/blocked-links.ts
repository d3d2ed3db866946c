/** The rule for a JournalNode or a coordination server that this host reaches, but a standby's does not. */
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { NOUNS } from '../../spare-text/words.ts'
import { about } from '../../subjects.ts'
import { findBlockedLinks } from '../evidence/blocked-links.ts'
import { firewallOf } from '../advice/commands.ts'
import { takeoverBy } from '../../standing/readiness.ts'
import { PASSING_FAULT, defineRules } from './rule.ts'
import { listPossibleStandbys } from '../../facts/answers.ts'

export const BLOCKED_LINK_RULES = defineRules([
  {
    name: 'standby-link-blocked',
    ...PASSING_FAULT,
    logs: 'none',
    find: facts =>
      listPossibleStandbys(facts).flatMap(node => {
        const { id, host } = node
        const { obstacles = [] } = takeoverBy(node, facts) ?? {}
        // Without a majority of the JournalNodes, the rule `not-ready` names those that are missing.
        const isNamed = obstacles.some(({ kind }) => kind === 'journalNodes')
        const names = findBlockedLinks(facts, node)
          .filter(({ part }) => !(isNamed && part === 'journalnode'))
          .map(({ part, address }) => `the ${NOUNS[part]} ${address}`)
        if (names.length === 0) return []
        const [them, answer] = names.length > 1 ? ['them', 'answer'] : ['it', 'answers']
        return {
          ...about('namenode', id),
          why: `its controller does not reach ${names.join(' or ')}, which ${answer} this host. A takeover by ${id} cannot count on ${them}`,
          remedy: `let ${host} connect to ${them}: check ${firewallOf(facts, host)}, and the one at the other end. ${batonCmd('status')} on ${host} shows the error`,
        }
      }),
  },
])
