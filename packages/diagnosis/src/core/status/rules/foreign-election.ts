/** Another cluster with the same nameservice uses the znodes of the election. */
import { RECLAIM_ZNODE, SEPARATE_CLUSTERS } from '@baton/zkfc'
import { about } from '../../subjects.ts'
import { isActive, reportOf } from '../../facts/answers.ts'
import type { NameserviceFacts } from '../../facts/facts.ts'
import { defineRule } from './rule.ts'

export const FOREIGN_ELECTION_RULE = defineRule({
  name: 'foreign-election',
  severity: ({ active }) => (active.length === 0 ? 'critical' : 'error'),
  check: { severity: 'error', key: 'ha.zookeeper.parent-znode' },
  stopsSwitchover: true,
  find: ({ electionState }) => {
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

/**
 * Removes the lock and the breadcrumb from the facts if they are foreign, because their ids would be
 * taken for ours. This host may know a NameNode under another name than its controller does, so the
 * address counts as ours if a controller has it, or if that NameNode is active and none objects.
 */
export function withoutForeignIds(facts: NameserviceFacts): NameserviceFacts {
  const { election, nameNodes } = facts
  if (election?.kind !== 'answered' || election.value.foreign === undefined) return facts
  const { foreign, ...state } = election.value
  const reports = nameNodes.flatMap(({ controller }) => reportOf(controller) ?? [])
  const places = reports.flatMap(({ places }) => places)
  const isActiveHere = nameNodes.some(node => node.id === foreign.id && isActive(node))
  const isOurs =
    reports.every(({ task }) => task !== 'heldBack') &&
    (isActiveHere || places.some(({ address }) => address === foreign.address))
  const value = isOurs ? state : { ...state, foreign, lock: undefined, breadcrumb: undefined }
  return { ...facts, election: { ...election, value } }
}
