/** Judges each daemon of an observation, for the commands that stop a daemon or a host. */
import { commandCompleter, OBSERVER_KEYS, promoteKeys, type Configuration } from '@baton/hadoop'
import type { ClusterStanding, NameserviceStanding } from '../../standing/standing.ts'
import { standingOfJournalNodes } from '../../standing/journal-node.ts'
import { standingOfNameNode } from '../../standing/name-node.ts'
import { runsInPods } from '../../facts/pod-names.ts'
import { standingOfServers } from '../../standing/server.ts'
import { allServers, reportOf, stateOf } from '../../facts/answers.ts'
import type { Observation } from '../../facts/observation.ts'
import { describeSplit } from '../rules/one-election.ts'
import { findOwnLock, judgeReadiness } from './status.ts'
import { reconcile } from '../evidence/reconcile.ts'

/** `before` is from an observation that has just ended. A txid that has grown since then proves a write. */
export function standingOfCluster(
  { nameservices, singleNameNodes, otherJournals, mayKeepMore }: Observation,
  conf: Configuration,
  before?: ClusterStanding,
): ClusterStanding {
  const earlier = (name: string) => before?.nameservices.find(one => one.name === name)
  return {
    nameservices: nameservices.map(one =>
      standingOfNameservice(one, conf, earlier(one.nameservice)),
    ),
    singleNameNodes,
    usesKerberos: nameservices[0]?.caller?.usesKerberos === true,
    isInPods: nameservices.some(facts => runsInPods(facts)),
    otherJournals: otherJournals.map(one => {
      return { id: one.id, writer: one.writer, members: standingOfJournalNodes(one) }
    }),
    mayKeepMore,
  }
}

function standingOfNameservice(
  answers: Observation['nameservices'][number],
  conf: Configuration,
  before: NameserviceStanding | undefined,
): NameserviceStanding {
  const { nameservice: name, lists, addressesHere, journal, liveDataNodes } = answers
  const facts = reconcile(answers)
  const isHere = ({ address }: { readonly address: string }) => addressesHere.includes(address)
  const site = {
    startsAsObserver: conf.read(OBSERVER_KEYS.startsAsObserver),
    complete: commandCompleter(conf, name),
  }
  const nameNodes = facts.nameNodes.map((node, at) => {
    const { isReady } = judgeReadiness(facts, node)
    const hasLock = findOwnLock(facts, node) !== null
    // `reconcile` may take the health from the controller, but a stop needs the NameNode's own answer.
    const { health } = answers.nameNodes[at] ?? node
    return standingOfNameNode({ ...node, health }, { isHere: isHere(node), isReady, hasLock, site })
  })
  const lease = reportOf(
    facts.nameNodes.find(node => stateOf(node) === 'active')?.controller,
  )?.lease
  const leaseMs = lease?.marksProbes && lease.problem === '' ? lease.leaseMs : undefined
  const journalnode = journal
    ? standingOfJournalNodes({ ...journal, leaseMs }, before?.journalnode)
    : []
  const own = promoteKeys(conf, name, nameNodes[0]?.id ?? '')
  const isOnNfs = /^(?:file:)?\//.test(own.getTrimmed('dfs.namenode.shared.edits.dir') ?? '')
  const server = standingOfServers(allServers(facts), isHere, describeSplit(facts) !== undefined)
  return {
    name,
    lists,
    nameNodes,
    ...((journal || !isOnNfs) && { journalnode }),
    ...(facts.election && { server }),
    ...(liveDataNodes && { dataNodes: liveDataNodes }),
  }
}
