/** The sentences that say what remains after a "yes", what was not judged, and what was assumed. */
import { hdfsCmd, hdfsCmdAt } from '@baton/hadoop/cluster-commands'
import { cmd, shellWord } from '@baton/runtime'
import type { Count, Remark, RemarkDetails } from '../spare/reasons.ts'
import { nameParties, NOUNS } from './words.ts'
import type { Observation } from '../facts/observation.ts'

const SENTENCES: { readonly [T in keyof RemarkDetails]: (remark: Remark<T>) => string } = {
  nameserviceLeft: ({ name, active, standbys, counts }) => {
    const others = standbys.map(id => `the standby ${id}`).join(', ') || 'no standby'
    return `${name}: ${active} stays active, with ${[others, ...counts.map(wordCount)].join(', ')}.`
  },
  journalLeft: ({ id, count }) => `The journal ${id} keeps ${wordCount(count)}.`,
  observerReturns: ({ id, observer }) =>
    `The observer ${id} would return as a standby, unless it is started with -observer. To make it an observer again, run as the HDFS superuser: ${observer.toObserver}`,

  replicas: ({ nameservices }) =>
    `This host has a DataNode. The replicas of its blocks were not judged: see ${adviseFsck(nameservices)}`,
  activePod: () =>
    `Whether the active NameNode's pod shares this node was not judged: see ${cmd`kubectl get pods -o wide`}`,
  election: () =>
    'The other coordination servers will have to elect a leader. Whether they reach each other was not judged.',
  healthHidden: ({ id }) =>
    `The health check of ${id} was not made, because this caller may not run it.`,
  furtherJournals: () =>
    "This caller cannot read /jmx of this host's JournalNode. If it keeps further journals, they were not judged.",
  abandonedJournal: ({ id }) => `The journal ${id} counts as abandoned, and was not judged.`,
  journalWithoutWriter: ({ id }) =>
    `No NameNode of the journal ${id} was found, so only its known JournalNodes were asked.`,

  configuredList: ({ part, lists }) =>
    `The list of ${NOUNS[part]}s could not be read from ${nameParties(lists)}, so the configured list was judged.`,
  followersList: ({ leader }) =>
    `The leader ${leader} was taken to run with the list of its followers, although it shows another one.`,
  onePerNode: () =>
    'The nodes of the pods are unknown, so each node was taken to run at most one daemon of each kind.',
  externalHosts: ({ part }) =>
    `By its host name, each ${NOUNS[part]} was taken to run outside Kubernetes.`,
}

/** Nameservices that share their quorums may have the same remark, which is said once. */
export function wordRemarks(
  remarks: readonly Remark[],
  { nameservices }: Observation,
): readonly string[] {
  const isFederated = nameservices.length > 1
  const sentences = remarks.map(remark =>
    isFederated && remark.nameservice
      ? `${remark.nameservice}: ${wordRemark(remark)}`
      : wordRemark(remark),
  )
  return [...new Set(sentences)]
}

function wordRemark<T extends keyof RemarkDetails>(remark: Remark<T>): string {
  return SENTENCES[remark.type](remark)
}

/** A DataNode keeps blocks of all nameservices, but `fsck` checks only one. */
function adviseFsck(nameservices: readonly string[]): string {
  if (nameservices.length <= 1) return hdfsCmd('fsck', '/')
  return nameservices.map(name => hdfsCmdAt(shellWord(name), 'fsck', '/')).join(' and ')
}

function wordCount({ part, leftCount, voterCount }: Count): string {
  return `${leftCount} of ${voterCount} ${NOUNS[part]}s`
}
