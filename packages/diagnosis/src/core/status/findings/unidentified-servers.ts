import { batonCmd } from '@baton/hadoop/cluster-commands'
import { cmd } from '@baton/runtime'
import { about } from '../../subjects.ts'
import { electionOf, reportOf } from '../../facts/answers.ts'
import { locate } from '../evidence/daemons.ts'
import type { FindingOf } from '../rules/rule.ts'
import type { NameserviceFacts } from '../../facts/facts.ts'

/**
 * Returns the only finding about a nameservice whose servers are all silent, and may be Routers. The
 * other rules would advise formatting its znode, or starting NameNodes on the Routers' hosts.
 */
export function findUnidentified(
  facts: NameserviceFacts,
): FindingOf<'unidentified-servers'> | undefined {
  const { nameservice, nameNodes, mayBeRouters } = facts
  const areSilent = nameNodes.every(({ status }) => status.kind === 'silent')
  if (!mayBeRouters || !areSilent || hasHadControllers(facts)) return undefined
  const addresses = nameNodes.map(({ address }) => address).join(', ')
  return {
    rule: 'unidentified-servers',
    severity: 'critical',
    ...locate(facts, about('nameservice', nameservice)),
    why: `none of its servers answers this host (${addresses}), so its clients may not reach HDFS. The files give it no journal, so these may be Routers, or belong to another cluster`,
    remedy:
      `if they are Routers, run ${cmd`hdfs --daemon status dfsrouter`} on their hosts.` +
      ` If they are NameNodes, run ${batonCmd('status')} on one of their hosts.` +
      " To settle the question, list only the nameservices of this cluster's NameNodes in dfs.internal.nameservices",
    gist: 'it is unknown whether they are NameNodes or Routers',
  }
}

/** Only NameNodes have controllers. A controller on a Router's host belongs to another nameservice. */
function hasHadControllers(facts: NameserviceFacts): boolean {
  const { nameservice, nameNodes, lastActive } = facts
  return (
    electionOf(facts)?.isFormatted === true ||
    lastActive !== undefined ||
    nameNodes.some(({ controller }) => reportOf(controller)?.nameserviceId === nameservice)
  )
}
