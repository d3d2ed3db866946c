/** Another cluster with the same nameservice uses the znodes of the election. */
import { RECLAIM_ZNODE, SEPARATE_CLUSTERS } from '@baton/zkfc'
import { about } from '../../subjects.ts'
import { defineRule } from './rule.ts'
import { electionOf, listActive } from '../../facts/answers.ts'

export const FOREIGN_ELECTION_RULE = defineRule({
  name: 'foreign-election',
  severity: facts => (listActive(facts).length === 0 ? 'critical' : 'error'),
  check: { severity: 'error', key: 'ha.zookeeper.parent-znode' },
  stopsSwitchover: true,
  find: facts => {
    const electionState = electionOf(facts)
    if (electionState?.foreign === undefined) return []
    const { id, address, znode } = electionState.foreign
    return [
      {
        ...about('zkfc'),
        why: `${znode} is used by ${id} at ${address}, which is not a known NameNode of this cluster. The controllers do not fence it, and make no NameNode active`,
        remedy: `${SEPARATE_CLUSTERS}. ${RECLAIM_ZNODE}`,
        never: `delete or format ${znode} while another cluster uses it: that cluster could get two active NameNodes`,
        gist: `the election belongs to ${address}`,
      },
    ]
  },
})
