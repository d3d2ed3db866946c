/** The sentence and the remedy for each reason against the loss of a host. */
import { batonCmd, batonCmdOnOne, hdfsCmd, withSudo } from '@baton/hadoop/cluster-commands'
import { cmd } from '@baton/runtime'
import { ABANDONED_JOURNALS } from '../known-keys.ts'
import type { QuorumPart } from '../facts/member-list.ts'
import type { Loss } from '../spare/loss.ts'
import type { Handover, Reason, ReasonDetails } from '../spare/reasons.ts'
import { wordShortfall } from './shortfall-text.ts'
import { adviseDetour, COMPLETE_CHANGE, nameParty, NOUNS, SEE_STATUS, VOICES } from './words.ts'
import type { Words } from './words.ts'
import type { OtherJournalReading } from '../facts/observation.ts'

export const UPGRADING: Words = {
  text: 'An upgrade of HDFS is not finalized.',
  remedy: 'Complete the upgrade and finalize it, or roll it back.',
}

const QUORUM_KEYS = { journalnode: 'dfs.namenode.shared.edits.dir', server: 'ha.zookeeper.quorum' }
const GET_TICKET = `This host has no NameNode or JournalNode whose keytab Baton could use. Run ${cmd`kinit`} for a principal that may read /jmx of the NameNodes and the JournalNodes, and then this command under the same account.`
const IF_UNPARSABLE =
  'Compare group.N and weight.N in zoo.cfg with the running servers yourself. Baton can count them if each group has only voters.'
const IF_UNREAD: Readonly<Record<QuorumPart, string>> = {
  server: "see in that server's log why it refuses a session, as with maxClientCnxns",
  journalnode: "let this host reach that NameNode's web port",
}
const HANDOVERS: Readonly<Record<Exclude<Handover['way'], 'onlyObservers'>, string>> = {
  noOtherHost: 'Add a NameNode on another host, or plan for an outage of HDFS.',
  noneReady: `No NameNode on another host is seen to be ready. When ${batonCmd('status')} shows one, run ${batonCmdOnOne('switchover')}.`,
  manual: `First make another NameNode active with ${batonCmdOnOne('haadmin', '-failover')}.`,
  switchover: `First run ${withSudo('hdfs', batonCmdOnOne('switchover'))}.`,
  switchoverInPod: `First run ${batonCmdOnOne('switchover')} in a controller's container.`,
}

const WORDS: { readonly [T in keyof ReasonDetails]: (reason: Reason<T>, loss: Loss) => Words } = {
  noMembers: ({ missing }) => ({
    text: `${QUORUM_KEYS[missing]} is missing or cannot be used, so no ${NOUNS[missing]} was asked.`,
    remedy: `Use the NameNodes' site files, and run ${batonCmd('check')}.`,
  }),
  noQuorum: (reason, loss) => {
    const words = wordShortfall(reason, loss)
    return reason.journal ? inOtherJournal(words, reason.journal) : words
  },
  unreadList: ({ list, isInChange }) => {
    const { part, unknown } = list
    const remedy = unknown?.isUnparsable
      ? IF_UNPARSABLE
      : `Run this command again. If that lasts, ${IF_UNREAD[part]}.`
    const doubt = `the list of ${NOUNS[part]}s could not be read from ${nameParty(list)} (${unknown?.why})`
    return { ...notJudged(doubt), ...(isInChange ? COMPLETE_CHANGE : { remedy }) }
  },
  unconfirmedLeader: ({ leader }) => ({
    ...notJudged(
      `the leader ${leader} shows another list than its followers, and would have no majority of that list`,
    ),
    remedy:
      'Restart that leader with the zoo.cfg of its followers. It either shows the list from an old snapshot, or still runs with that list. With conf in its 4lw.commands.whitelist, Baton can tell which.',
  }),
  noElection: () => {
    const doubt = 'the other coordination servers have different lists, and may elect no leader'
    return { text: `Without the leader, ${doubt}.`, ...COMPLETE_CHANGE, doubt }
  },
  blockingRival: ({ id }) => {
    const doubt = `${id} may win the election, and then lack a majority of its JournalNodes`
    return { text: `${doubt}.`, ...COMPLETE_CHANGE, doubt }
  },

  noActive: () => ({ text: 'No NameNode says that it is active.', remedy: SEE_STATUS }),
  severalActive: () => ({
    text: 'Several NameNodes say that they are active.',
    remedy: SEE_STATUS,
  }),
  safeMode: () => ({
    text: 'The active NameNode is in safe mode.',
    remedy: 'Run this command again when safe mode has ended.',
  }),
  upgrading: () => UPGRADING,
  notServing: ({ id, why }) => ({ text: `${id} is active, but ${why}.`, remedy: SEE_STATUS }),
  stateDenied: ({ denial, needsTicket }, { purpose }) => ({
    text: `This caller may not ask which NameNode is active (${denial}).`,
    remedy: needsTicket ? GET_TICKET : VOICES[purpose].onRights,
  }),
  healthDenied: ({ id }, { purpose }) => ({
    text: `This caller may not run the health check of ${id}.`,
    remedy: VOICES[purpose].onRights,
  }),
  activeHere: ({ id, handover }, { purpose }) => ({
    text: `${id} on ${VOICES[purpose].sameHost} is the active NameNode.`,
    remedy: VOICES[purpose].onActive ?? adviseHandover(handover),
  }),
  successorHere: ({ id }) => ({
    text: `${id} runs on the same host`,
    remedy: 'Add a NameNode on another host.',
  }),
  stateUnknown: ({ id, fault }) => ({ text: `${id} ${fault}.`, remedy: SEE_STATUS }),
  observerRestarts: ({ id, observer }) => ({
    text: `${id} is an observer, and would restart as a standby.`,
    remedy: adviseDetour(observer),
  }),
  singleNameNodeHere: ({ address }) => ({
    text: `The host has the only NameNode of this nameservice (${address}).`,
    remedy: `Give it a standby with ${cmd`baton init`}. Or plan for its outage, and stop that NameNode first.`,
  }),
  singleNameNodeUnnamed: ({ nameservice }) => ({
    text: 'This nameservice was not judged, because the site files do not name its NameNode.',
    remedy: `Set dfs.namenode.rpc-address.${nameservice}.`,
  }),
  lastDataNode: (_, { purpose }) => ({
    text: 'The host has the last live DataNode, so no file could be read or written.',
    remedy: `Start a DataNode on another host, and wait until ${hdfsCmd('fsck', '/')} shows enough replicas.${VOICES[purpose].toAcceptOutage}`,
  }),

  unnamedHost: () => unnamed('part of HDFS'),
  unnamedDaemon: ({ daemon }) => unnamed(NOUNS[daemon]),
  surplusDaemons: ({ daemon, count }) => ({
    text: `This host runs ${count} ${NOUNS[daemon]}s, and not all belong to a nameservice with a standby in the site files.`,
    remedy:
      'Use site files that name all of them. Or stop the others first, which is an outage for a nameservice without a standby.',
  }),
}

export function wordReason<T extends keyof ReasonDetails>(reason: Reason<T>, loss: Loss): Words {
  return WORDS[reason.type](reason, loss)
}

function notJudged(doubt: string): Pick<Words, 'text' | 'doubt'> {
  return { text: `The majority was not judged, because ${doubt}.`, doubt }
}

function inOtherJournal(words: Words, { id, writer }: OtherJournalReading): Words {
  const wayOut =
    writer === 'unknown'
      ? ` If no NameNode uses that journal any more, add ${id} to ${ABANDONED_JOURNALS.key}.`
      : ''
  return {
    ...words,
    text: `The JournalNode also keeps the journal ${id}. ${words.text}`,
    remedy: `${words.remedy} For that journal, commands need its NameNodes' site files.${wayOut}`,
  }
}

function adviseHandover(handover: Handover): string {
  return handover.way === 'onlyObservers'
    ? `An observer never takes over. As the HDFS superuser, first run ${handover.observer.toStandby}`
    : HANDOVERS[handover.way]
}

function unnamed(noun: string): Words {
  return {
    text: `The site files name no ${noun} with an address of this host.`,
    remedy:
      "Run this command on the host that is to stop, with the site files of its NameNodes. If they use a translated address, give this host's own with -D.",
  }
}
