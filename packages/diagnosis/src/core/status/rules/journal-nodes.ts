/** Rules for the JournalNodes. `standing/journal-node.ts` decides which of them count for a majority. */
import { batonCmd, batonCmdOnOne, hdfsCmd } from '@baton/hadoop/cluster-commands'
import { cmd } from '@baton/runtime'
import { about, isAbout } from '../../subjects.ts'
import {
  allJournalNodes,
  causeOf,
  hostOf,
  isRefused,
  isUnresolved,
  listActive,
  mayServeOthers,
  valueOf,
  whyNot,
} from '../../facts/answers.ts'
import { adviseKill, adviseStatusOn, commandToRestart, runsJava } from '../advice/commands.ts'
import { adviseOnBlankJournal } from './conversion.ts'
import { describeMissingEdits } from './failed-activation.ts'
import type {
  JournalFault,
  JournalNodeFacts,
  NameNodeFacts,
  NameserviceFacts,
} from '../../facts/facts.ts'
import { faultsOf, isMissing, JOURNAL_FAULTS } from '../../standing/journal-node.ts'
import { lacksMajority } from '../../spare/majority.ts'
import { refusesEdits, refusesNewWriter } from '../../standing/journal-node.ts'
import { adviseNewJournal, adviseRecovery, adviseStarts, COPY_JOURNAL } from './members.ts'
import {
  LASTING_FAULT,
  defineRules,
  referToOthers,
  showAsUnusable,
  showUnlessSilent,
  type ChooseInCheck,
  type Found,
} from './rule.ts'
import { isJournalLost, isJournalUnsure, isNewWriterRefused } from '../../spare/journal-majority.ts'
import { listCandidates } from '../takeover/candidates.ts'
import { groupLists, listCopies } from '../../spare/lists.ts'

const NEVER_DELETE_EDITS =
  'delete files of the journal by hand: a NameNode may still need those edits'
const IF_FILES_HOLD = 'if the files of this host have the wanted list, '
const ROLL = hdfsCmd('dfsadmin', '-rollEdits')

/** `baton check` has a rule of its own for JournalNodes that do not answer. */
const showJournalFault: ChooseInCheck = (finding, status) =>
  status.journalNodes.some(
    ({ address, faults }) =>
      faults.length > 0 &&
      (isAbout(finding, 'journalnode') || isAbout(finding, 'journalnode', address)),
  ) && showAsUnusable(finding)

/** A JournalNode that answers does not count, while a majority still does. */
const UNUSABLE = { severity: 'warning', check: showJournalFault, stopsSwitchover: false } as const

/** Too few JournalNodes take or keep the edits. */
const EDITS_AT_RISK = {
  severity: 'critical',
  check: showJournalFault,
  stopsSwitchover: true,
} as const

export const LOST_JOURNAL_RULES = defineRules([
  {
    name: 'journal-majority',
    // Without a majority of the JournalNodes, the active NameNode cannot write edits, and it exits
    // when it tries.
    ...EDITS_AT_RISK,
    // Without a `gist`, the JournalNodes refuse only the active NameNode, and not a new writer.
    preventsFailoverIf: ({ gist }) => gist !== undefined,
    find: facts =>
      isJournalLost(facts) && !needsOnlyNewWriter(facts) ? [lostMajority(facts)] : [],
  },
  {
    name: 'journal-out-of-sync',
    ...EDITS_AT_RISK,
    isSolvedByFailover: true,
    find: facts =>
      (needsOnlyNewWriter(facts) ? listActive(facts).slice(0, 1) : []).map(active => ({
        ...about('journalnode'),
        why: `too few accept the edits of ${active.id}, so it shuts down at its next write${nameFaults(facts)}`,
        ...adviseNewWriter(facts, active),
      })),
  },
  {
    name: 'journal-too-few-copies',
    // A successor with the whole list may recover from a majority that lacks the edits.
    ...EDITS_AT_RISK,
    find: facts => {
      const [active] = listActive(facts)
      const files =
        facts.differingFiles?.find(({ part }) => part === 'journalnode')?.addresses ?? []
      const journalNodes = allJournalNodes(facts).filter(({ address }) => files.includes(address))
      const told = listOfNameNodes(facts)
      const hasMoved =
        groupLists(told).size === 1 && told[0]?.addresses.some(one => !files.includes(one))
      // If all NameNodes have moved to other JournalNodes, only the files are outdated.
      if (hasMoved && told.length > 1) return []
      if (!active || isJournalLost(facts) || !needsOnlyNewWriter({ ...facts, journalNodes }))
        return []
      const why = `${active.id} runs with a list of its own, and most JournalNodes lack its edits. A failover or a restart can lose them${nameFaults({ ...facts, journalNodes })}`
      const remedy = `keep ${active.id} running, and follow "A NameNode writes to too few JournalNodes" in deploy/manual/runbook.md`
      const [lead, doubt] = hasMoved ? [IF_FILES_HOLD, { severity: 'unclear' } as const] : ['']
      return [{ ...about('journalnode'), ...doubt, why: lead + why, remedy: lead + remedy }]
    },
  },
  {
    name: 'journal-refuses-writer',
    severity: 'error',
    check: showJournalFault,
    stopsSwitchover: true,
    find: facts => {
      const { journalNodes = [] } = facts
      if (isJournalLost(facts) || !isNewWriterRefused(facts)) return []
      const count = journalNodes.filter(node => !refusesNewWriter(node)).length
      const gist = `${count} of ${journalNodes.length} JournalNodes would accept a new writer`
      const why = `${gist}, but a NameNode needs a majority to become active${nameFaults(facts)}`
      return [{ ...about('journalnode'), why, remedy: adviseOnMajority(facts), gist }]
    },
  },
])

export const JOURNAL_NODE_RULES = defineRules([
  {
    name: 'journalnode-down',
    severity: 'warning',
    check: showUnlessSilent,
    stopsSwitchover: false,
    find: facts => {
      const { journalNodes = [], furtherJournalNodes = [] } = facts
      if (isJournalLost(facts) || isNewWriterRefused(facts)) return []
      // A JournalNode that is being added must get its data before a NameNode uses it.
      const used = listOfNameNodes(facts).flatMap(({ addresses }) => addresses)
      const added = furtherJournalNodes.filter(
        one => one.answer.kind === 'answered' || used.includes(one.address),
      )
      return [...journalNodes, ...added].filter(isMissing).map(member => {
        const { address, answer } = member
        const isBlank = answer.kind === 'answered'
        return {
          ...about('journalnode', address),
          why: isBlank
            ? 'this JournalNode answers, but has no data yet, so it does not count for a majority'
            : `this JournalNode ${causeOf(answer) === 'outOfService' ? 'cannot use its journal' : 'does not answer'}: ${whyNot(answer)}`,
          remedy: isBlank
            ? adviseOnBlankNode(facts, hostOf(address))
            : adviseRecovery(facts, 'journalnode', member),
          ...(isUnresolved(answer) && {
            never:
              'restart a NameNode before that name resolves on its host: it would exit at its start',
          }),
        }
      })
    },
  },
  {
    name: 'journalnode-disk-hangs',
    ...UNUSABLE,
    find: facts =>
      withFault(facts, 'diskHung').map(({ address }) => ({
        ...about('journalnode', address),
        why: `this JournalNode ${JOURNAL_FAULTS.diskHung.text}, so it accepts neither edits nor a new writer`,
        remedy: `on ${hostOf(address)}: check the disk or the mount of dfs.journalnode.edits.dir. The JournalNode continues by itself when the disk answers again`,
        never:
          'stop a working JournalNode before that: the active NameNode may need it for a majority',
      })),
  },
  {
    name: 'journalnode-disk-full',
    ...UNUSABLE,
    find: facts =>
      withFault(facts, 'diskFull').map(({ address }) => ({
        ...about('journalnode', address),
        why: `this JournalNode ${JOURNAL_FAULTS.diskFull.text}, so it cannot begin a segment or accept a new writer`,
        remedy: adviseOnFullDisks([address]),
        never: NEVER_DELETE_EDITS,
      })),
  },
  {
    name: 'journalnode-other-cluster',
    ...UNUSABLE,
    find: facts =>
      withFault(facts, 'otherCluster').map(node => ({
        ...about('journalnode', node.address),
        why: `this JournalNode ${JOURNAL_FAULTS.otherCluster.text}, so it would refuse a NameNode that takes over`,
        remedy: adviseOnOtherCluster(facts, node),
        never: `use ${cmd`hdfs namenode -format`} or -initializeSharedEdits: they erase all JournalNodes`,
      })),
  },
  {
    name: 'journalnode-overwritten',
    ...UNUSABLE,
    find: facts => [
      ...withFault(facts, 'overwritten').map(({ address }) => ({
        ...about('journalnode', address),
        why: `this JournalNode ${JOURNAL_FAULTS.overwritten.text}, so it accepts neither edits nor a new writer`,
        remedy: `on ${hostOf(address)}: stop that program, such as the restore of a backup. The JournalNode then fetches the segment from the others. If this finding stays, follow "A JournalNode's segment was overwritten" in deploy/manual/runbook.md`,
      })),
      ...(isJournalLost(facts) ? [] : withFault(facts, 'leftSegment')).map(({ address }) => ({
        ...about('journalnode', address),
        why: `this JournalNode ${JOURNAL_FAULTS.leftSegment.text}. It has its edits back, but accepts no more until the next segment begins`,
        ...adviseNewSegment(facts),
      })),
    ],
  },
  {
    name: 'journalnode-kept-lost-edits',
    ...LASTING_FAULT,
    find: ({ journalNodes = [] }) =>
      journalNodes
        .filter(({ answer }) => valueOf(answer)?.conflictFileCount !== undefined)
        .map(({ address }) => ({
          ...about('journalnode', address),
          why: 'this JournalNode has set aside committed edits that the edit log no longer has, so confirmed changes may be missing from HDFS. That happens if another JournalNode returns from an old copy',
          remedy: `on ${hostOf(address)}: save the files edits_inprogress_*.conflict.* below dfs.journalnode.edits.dir, and follow "A JournalNode has kept lost edits" in deploy/manual/runbook.md`,
          never: 'give such a file its old name back: later edits may have the same txids',
          reason: { kind: 'ofRule' },
        })),
  },
  {
    name: 'journalnode-segments-conflict',
    ...LASTING_FAULT,
    // The segments of another cluster always conflict. Both sides report a conflict, and one suffices.
    find: facts =>
      (withFault(facts, 'otherCluster').length > 0 ? [] : (facts.journalNodes ?? []))
        .flatMap(({ address, answer }) => {
          const conflict = valueOf(answer)?.conflict
          return conflict === undefined ? [] : { address, ...conflict }
        })
        .slice(0, 1)
        .map(({ address, own, peer, ofPeer }) => ({
          ...about('journalnode', address),
          why: `this JournalNode has finalized the segment ${own}, but ${peer} has finalized ${ofPeer}, so confirmed changes may be missing from HDFS. That happens if a JournalNode returns from an old copy`,
          remedy: `find the JournalNode that differs from the others with ${batonCmd('journal compare')}. Save its files before the next checkpoint purges them, and follow "A JournalNode has kept lost edits" in deploy/manual/runbook.md`,
          reason: { kind: 'ofRule' },
        })),
  },
  {
    name: 'journalnode-restarted',
    ...UNUSABLE,
    find: facts =>
      (isJournalLost(facts) ? [] : withFault(facts, 'restarted')).map(({ address }) => ({
        ...about('journalnode', address),
        why: `this JournalNode ${JOURNAL_FAULTS.restarted.text}, so it accepts no edits until the next segment begins`,
        ...adviseNewSegment(facts),
      })),
  },
  {
    name: 'journalnode-behind',
    ...UNUSABLE,
    find: facts =>
      (isJournalLost(facts) ? [] : (facts.journalNodes ?? [])).flatMap(node => {
        // The outage names the JournalNodes with old files, and no NameNode will bring them up to date.
        if (describeMissingEdits(facts) !== undefined) return []
        const [fault = valueOf(node.answer)?.isBehind ? 'outOfSync' : undefined] = faultsOf(node)
        if (fault !== 'outOfSync' && fault !== 'newerEpoch') return []
        const now = mayRoll(facts) ? `, or at once after ${ROLL}` : ''
        const next =
          listActive(facts).length === 0
            ? 'wait until a NameNode is active, which then writes to it again'
            : `the NameNode writes to it again from the next segment on, within dfs.ha.log-roll.period${now}`
        return {
          ...about('journalnode', node.address),
          why: `this JournalNode ${JOURNAL_FAULTS[fault].text}`,
          remedy: `${next}. If it stays behind, check its log and whether its disk is full`,
        }
      }),
  },
  {
    name: 'journalnode-web-unprotected',
    ...LASTING_FAULT,
    isAboutSetup: true,
    find: ({ journalNodes = [] }) =>
      journalNodes
        .filter(({ answer }) => valueOf(answer)?.isWebUnprotected === true)
        .map(({ address }) => ({
          ...about('journalnode', address),
          why: "this JournalNode has no HTTP/ principal for its host, so users of the NameNodes' and JournalNodes' hosts can read the edit log without a ticket. That log contains the master keys of delegation tokens, with which a reader can act as other users",
          remedy:
            'add that principal to dfs.web.authentication.kerberos.keytab, and restart the JournalNode. If only administrators use those hosts, this is not urgent',
          reason: { kind: 'ofRule' },
        })),
  },
])

function adviseNewSegment(facts: NameserviceFacts): Pick<Found, 'remedy' | 'never'> {
  return {
    remedy: mayRoll(facts)
      ? `begin a new segment with ${ROLL}, or wait up to dfs.ha.log-roll.period for the standby to do so`
      : 'wait: a new segment begins within dfs.ha.log-roll.period, once a NameNode is active and out of safe mode',
    never: 'restart a working JournalNode before that: the active NameNode would shut down',
  }
}

function adviseOnBlankNode(facts: NameserviceFacts, host: string): string {
  return runsJava(facts, 'journalnode', host)
    ? `do not format it. On ${host}: check that the disk of dfs.journalnode.edits.dir is mounted. If that disk is new, stop the JournalNode, ${COPY_JOURNAL}. Then start it again. Or run ${cmd`sudo baton adopt journalnode`} there, because Baton's JournalNode fetches the edits itself`
    : `do not format it: it copies everything from the others. ${batonCmd('journal ls')} says what it waits for`
}

/** Returns the JournalNodes whose first fault is `fault`. Other faults wait until it is corrected. */
function withFault(
  { journalNodes = [] }: NameserviceFacts,
  fault: JournalFault,
): readonly JournalNodeFacts[] {
  return journalNodes.filter(node => faultsOf(node)[0] === fault)
}

/**
 * A roll writes an edit, so it would end a NameNode that has lost the majority. Safe mode refuses it,
 * and in a stall it would keep the namespace lock while it waits.
 */
function mayRoll(facts: NameserviceFacts): boolean {
  return (
    !isJournalLost(facts) &&
    listActive(facts).some(
      ({ safeMode, service }) => (valueOf(safeMode) ?? '') === '' && !service?.stall,
    )
  )
}

/** True if the active NameNode cannot write, though all that the JournalNodes need is a new writer. */
function needsOnlyNewWriter(facts: NameserviceFacts): boolean {
  const { journalNodes = [] } = facts
  const allAnswer = journalNodes.every(({ answer }) => answer.kind !== 'silent')
  return isJournalLost(facts) && !isNewWriterRefused(facts) && allAnswer
}

function listOfNameNodes(facts: NameserviceFacts): ReturnType<typeof listCopies> {
  return listCopies(facts, 'journalnode').filter(({ party }) => party === 'namenode')
}

function nameFaults({ journalNodes = [] }: NameserviceFacts): string {
  const named = journalNodes.flatMap(node =>
    causeOf(node.answer) === 'outOfService'
      ? `${node.address} cannot use its journal (${whyNot(node.answer)})`
      : faultsOf(node)
          .slice(0, 1)
          .map(fault => `${node.address} ${JOURNAL_FAULTS[fault].text}`),
  )
  return named.length === 0 ? '' : `. ${named.join('; ')}`
}

function lostMajority(facts: NameserviceFacts): Found {
  const { journalNodes = [] } = facts
  const active = listActive(facts)
  const isOut = active.length > 0 ? refusesEdits : refusesNewWriter
  const count = `${journalNodes.filter(node => !isOut(node)).length} of ${journalNodes.length}`
  const unsureCount = journalNodes.filter(({ answer }) => mayServeOthers(answer)).length
  const isUnsure = isJournalUnsure(facts)
  const so =
    active.length === 0
      ? 'without it no NameNode becomes active'
      : `${isUnsure ? 'without it ' : ''}the active NameNode shuts down at its next write${isNewWriterRefused(facts) ? ', and no other can take over' : ''}`
  return {
    ...about('journalnode'),
    why: `${count} are ${isUnsure ? 'known to be ' : ''}available, but a majority is needed: ${so}${nameFaults(facts)}`,
    remedy: adviseOnMajority(facts),
    ...(isNewWriterRefused(facts) && {
      gist: isUnsure
        ? `no answer from ${unsureCount} of ${journalNodes.length} JournalNodes`
        : `${count} JournalNodes are available`,
    }),
    ...(active.length > 0 &&
      isNewWriterRefused(facts) && {
        never:
          'fail over before that: the old and the new active NameNode both' +
          ' need that majority, and both would shut down',
      }),
  }
}

function adviseOnMajority(facts: NameserviceFacts): string {
  const { journalNodes = [] } = facts
  const silent = journalNodes.filter(({ answer }) => answer.kind === 'silent')
  // A restart of JournalNodes that only this host cannot reach would end the active NameNode.
  const needsRestart = silent.some(({ answer }) => mayServeOthers(answer) && !isRefused(answer))
  const writer = needsRestart ? listActive(facts)[0] : undefined
  const there = writer && adviseStatusOn(facts, writer.host)
  const check =
    there &&
    `${there}, and on their own hosts. If they answer on their own hosts, repair the network or the firewall. Only if they are silent everywhere, `
  if (silent.length > 0) return adviseStarts(facts, 'journalnode', silent, 'start them', check)
  if (lacksMajority(journalNodes, isMissing)) return adviseOnBlankJournal(facts)
  const full = withFault(facts, 'diskFull').map(({ address }) => address)
  if (full.length === 0) return 'correct the JournalNodes that are named below'
  return `${adviseOnFullDisks(full)}. Never ${NEVER_DELETE_EDITS}`
}

/** A disk without free inodes gives the same error as one without free bytes. */
function adviseOnFullDisks(addresses: readonly string[]): string {
  const hosts = [...new Set(addresses.map(hostOf))].join(', ')
  return `on ${hosts}: free some space or inodes on the disk of dfs.journalnode.edits.dir`
}

/** The active NameNode cannot be kept, because it has to write an edit to begin a new segment. */
function adviseNewWriter(
  facts: NameserviceFacts,
  active: NameNodeFacts,
): Pick<Found, 'remedy' | 'refersToOthers'> {
  const { election } = facts
  const [next] = listCandidates(facts)
  if (listActive(facts).length > 1)
    return { remedy: 'check again when only one NameNode is active' }
  if (next === undefined) return referToOthers(', so that a standby can take over')
  const how =
    election === undefined
      ? batonCmdOnOne('haadmin', `-failover ${active.id} ${next.id}`)
      : `end ${active.id} on ${active.host}: ${adviseKill(facts, active)}`
  return { remedy: `let ${next.id} take over from ${active.id} and begin a new segment: ${how}` }
}

function adviseOnOtherCluster(facts: NameserviceFacts, node: JournalNodeFacts): string {
  const { journalNodes = [] } = facts
  const key = 'dfs.namenode.shared.edits.dir'
  if (lacksMajority(journalNodes, one => faultsOf(one).includes('otherCluster'))) {
    return `do not move any files. Check that ${key} and dfs.journalnode.edits.dir are those of this cluster`
  }
  if (lacksMajority(journalNodes, one => one === node || refusesEdits(one))) {
    return 'first correct the other JournalNodes, because there is no majority without this one'
  }
  const host = hostOf(node.address)
  return `if it serves that other cluster, correct ${key}. Otherwise, on ${host}: ${adviseNewJournal(facts, host)}. Then ${commandToRestart(facts, 'journalnode', host)}`
}
