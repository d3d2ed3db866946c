/** The rules for NameNodes that run, but cannot serve clients or would be slow to take over. */
import { classifySafeMode } from '@baton/hadoop'
import { batonCmd, batonCmdOnOne, hdfsCmd, hdfsCmdAt } from '@baton/hadoop/cluster-commands'
import { LAG_TXNS_MAX, type Obstacle, type SafeModeRisk } from '@baton/zkfc'
import { cmd } from '@baton/runtime'
import { about } from '../../subjects.ts'
import {
  electionOf,
  isBusy,
  listActive,
  listPossibleStandbys,
  reportOf,
  valueOf,
} from '../../facts/answers.ts'
import { firewallOf, commandToBootstrap, commandToRestart } from '../advice/commands.ts'
import type { NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { findLeaseFault } from '../evidence/lease-faults.ts'
import { podOf } from '../../facts/pod-names.ts'
import {
  describeLostDataNodes,
  findOverdue,
  findRiskOfTakeover,
  takeoverBy,
  type DueHandover,
} from '../../standing/readiness.ts'
import { adviseTailing } from '../advice/tailing-advice.ts'
import { estimateCatchUp, secondsText, type CatchUp } from '../takeover/takeover-time.ts'
import { usesOtherEnsemble } from './coordination.ts'
import {
  adviseConnection,
  adviseOnSafeMode,
  adviseOnSilentDataNodes,
  IF_IT_LASTS,
  type Advice,
} from './safe-mode.ts'
import { explainDifference } from '../../comparison/findings.ts'
import { NEVER_FORMAT } from './identity.ts'
import { adviseOnElection } from './idle-controller.ts'
import { OLD_IMAGE_GUIDE } from './old-image.ts'
import { adviseOnSafeModePause } from './safe-mode-pause.ts'
import {
  PASSING_FAULT,
  defineRules,
  delayMove,
  errorIfNoCandidate,
  lacksElection,
  type Found,
} from './rule.ts'
import { findFitHandover, listPauses } from '../takeover/candidates.ts'
import { groupLists, listCopies } from '../../spare/lists.ts'
import { isNewWriterRefused } from '../../spare/journal-majority.ts'

const NEVER_AFTER_OLD_IMAGE =
  'fail over if the NameNodes were started from an old image: the standby would delete the newer blocks'
const NEEDS_SERVICE = `: without a Service of its own, a JournalNode has a name only while its pod runs (${cmd`kubectl get services,pods`})`

export const READINESS_RULES = defineRules([
  {
    name: 'active-cannot-serve',
    severity: 'error',
    affectsOnlyClients: true,
    check: 'notice',
    stopsSwitchover: false,
    find: facts => {
      const handover = findFitHandover(facts)
      if (handover === undefined) return []
      const { from, to, reason, isPartial } = handover
      const why = `${reason.text}, so it cannot serve blocks`
      if (findKnownRisk(to, facts) !== undefined) {
        const wait = `wait while the number of its reported blocks grows. ${IF_IT_LASTS}`
        const remedy = reason.kind === 'noDataNodes' ? adviseConnection(facts, from) : wait
        return [{ ...about('namenode', from.id), why, remedy, ...forbidRiskyFailover(facts) }]
      }
      const share = isPartial ? 'only some of them' : 'them'
      const remedy = adviseHandover(facts, handover)
      // The standby's count of queued reports may be old, and DataNodes may have yet to report.
      const caution = valueOf(from.safeMode) === '' ? {} : { never: NEVER_AFTER_OLD_IMAGE }
      return [
        {
          ...about('namenode', from.id),
          why: `${why}. ${to.id} could serve ${share}`,
          remedy,
          ...caution,
        },
      ]
    },
  },
  {
    name: 'not-ready',
    severity: errorIfNoCandidate,
    check: 'notice',
    stopsSwitchover: 'ifError',
    find: facts => listPossibleStandbys(facts).flatMap(node => explainObstacles(facts, node)),
  },
  {
    name: 'standby-lags',
    severity: facts =>
      listPossibleStandbys(facts).some(findOverdue) ||
      findLagging(facts).some(({ behindTxns }) => behindTxns > LAG_TXNS_MAX)
        ? 'warning'
        : 'notice',
    check: ({ severity }) => severity === 'warning' && 'notice',
    stopsSwitchover: 'byOwnCheck',
    find: facts => [
      ...listPossibleStandbys(facts).flatMap(node => {
        const overdue = findOverdue(node)
        return overdue ? explainDifference(node.id, overdue) : []
      }),
      ...findLagging(facts)
        .filter(({ node }) => !findOverdue(node))
        .map(({ node, behindTxns, durationMs }) => ({
          ...about('namenode', node.id),
          why: `it lacks ${behindTxns} edits. Loading them would add about ${secondsText(durationMs)} to a failover`,
          remedy:
            (behindTxns > LAG_TXNS_MAX ? adviseCatchUp(facts, node) : '') +
            `${adviseTailing(facts, node)}. If these keys are set already, check the log of ${node.id} instead`,
        })),
    ],
  },
])

/** The rules for an active NameNode that cannot serve clients, if a failover would not help. */
export const ACTIVE_SERVICE_RULES = defineRules([
  {
    name: 'active-in-safe-mode',
    severity: 'error',
    affectsOnlyClients: true,
    check: 'notice',
    stopsSwitchover: 'byOwnCheck',
    find: facts =>
      listActive(facts).flatMap(node => {
        const why = valueOf(node.safeMode) ?? ''
        if (why === '' || findFitHandover(facts) !== undefined) return []
        return [
          {
            ...about('namenode', node.id),
            why: `clients cannot write: ${why}`,
            ...adviseOnActive(facts, node),
          },
        ]
      }),
  },
  {
    name: 'active-without-datanodes',
    severity: 'error',
    affectsOnlyClients: true,
    check: 'notice',
    stopsSwitchover: false,
    find: facts =>
      listActive(facts).flatMap(node => {
        const lost = describeLostDataNodes(node, facts)
        if (lost === undefined || findFitHandover(facts) !== undefined) return []
        const counts = facts.nameNodes.flatMap(({ id, dataNodes }) =>
          dataNodes === undefined ? [] : [`${dataNodes.heardCount} to ${id}`],
        )
        const why = `${lost}, so clients miss blocks. DataNodes that send heartbeats: ${counts.join(', ')}`
        const remedy = adviseOnSilentDataNodes(facts, node)
        return [{ ...about('namenode', node.id), why, remedy, ...forbidRiskyFailover(facts) }]
      }),
  },
  {
    name: 'no-datanodes',
    ...PASSING_FAULT,
    find: facts =>
      listActive(facts).flatMap(node => {
        if (node.hasOnlyWithdrawnDataNodes) {
          return {
            ...about('namenode', node.id),
            why: 'each of its live DataNodes is marked for decommission or maintenance, so no file can be stored',
            remedy: `unless that is intended, correct the files of dfs.hosts.exclude and dfs.hosts on the hosts of all NameNodes, and run ${hdfsCmdAt(facts.nameservice, 'dfsadmin', '-refreshNodes')}. Also start any DataNodes that are down`,
          }
        }
        // The stand-in NameNode of the demo needs no DataNodes.
        if (node.software?.implementation !== 'java' || node.dataNodes?.liveCount !== 0) return []
        const isExplained = describeLostDataNodes(node, facts) ?? findFitHandover(facts)
        if (isExplained || isBusy(node) || valueOf(node.safeMode) !== '') return []
        return {
          ...about('namenode', node.id),
          why: 'no DataNode has registered with it, so no file can be stored',
          remedy:
            'start the DataNodes. If they run or keep exiting, follow "No DataNode registers" in deploy/manual/runbook.md',
          never: `start them now if ${node.id} was started from an old image: it has left safe mode, and would delete their newer blocks. Follow ${OLD_IMAGE_GUIDE} instead`,
        }
      }),
  },
])

type Explanation = Omit<Found, 'subjects'> | undefined
type Explain = (facts: NameserviceFacts, node: NameNodeFacts, text: string) => Explanation

/** An obstacle has no explanation here if another rule reports its cause, as for a pause or a lag. */
const EXPLANATIONS: Readonly<Partial<Record<Obstacle['kind'], Explain>>> = {
  safeMode: explainSafeMode,
  startupSafeMode: explainSafeMode,
  noDataNodes: explainDataNodes,
  fewDataNodes: explainDataNodes,
  election: explainElection,
  journalNodes: explainJournal,
  journalNodeName: (facts, { id, host }, text) => ({
    why: `it would exit in a failover, because ${text}. A NameNode needs all these names, even those of JournalNodes that are down`,
    remedy: `make that name resolve on ${host}${podOf(facts, host) ? NEEDS_SERVICE : ''}, and wait 15 s, because Java remembers a failed lookup. If the JournalNode was removed, restart ${id} and its controller with the new dfs.namenode.shared.edits.dir`,
    never: 'fail over or restart a NameNode while its files name that JournalNode: it would exit',
  }),
  edits: explainEdits,
  // The rule `other-namespace` replaces this finding if this command can read the namespaces too.
  namespace: (_, { id, host }, text) => ({
    why: `${text}, so it would exit in a failover`,
    remedy: `on ${host}: stop ${id}, and run ${batonCmd('status')} as its user, which then compares its files`,
    never: NEVER_FORMAT,
  }),
  rights: (_, { address, host }, text) => ({
    why: `${text}. So it could not be made active`,
    remedy: `on ${host}: add the controller's user to security.ha.service.protocol.acl in hadoop-policy.xml, and run ${hdfsCmdAt(address, 'dfsadmin', '-refreshServiceAcl')}`,
  }),
  disk: (_, { host }, text) => ({
    why: `${text}. If the NameNode uses that disk too, it cannot become active`,
    remedy: `on ${host}: read dmesg, and check whether that file system is frozen or its storage is gone`,
  }),
  nameDirectories: (_, { id, host }, text) => ({
    why: `${text}, so it would exit in a failover`,
    remedy: `on ${host}: read dmesg, and repair that disk or the rights of the directory. If you have to unmount the disk, restart ${id} afterwards`,
    never: `fail over before that: ${id} would exit`,
  }),
  localSegment: (_, { id, host }, text) => ({
    why: `${text}, so it would exit in a failover. A NameNode leaves such a file if it is killed while it begins a segment`,
    remedy: `on ${host}: add .corrupt to the name of that file. ${id} needs no restart, and reads its edits from the shared edit log`,
    never: `fail over before that: ${id} would exit`,
  }),
  journalWebPorts: (facts, { id, host }, text) => ({
    why: `${text}. A NameNode downloads edits there, and exits in a failover if it cannot`,
    remedy: `let ${host} connect to these ports: check ${firewallOf(facts, host)}, and the address that the JournalNodes' web ports listen on`,
    never: `fail over before that: ${id} may exit`,
  }),
  upgrade: (facts, { id, host }, text) => ({
    why: `${text}, so the upgraded DataNodes cannot register with it`,
    remedy: `on ${host}: stop ${id}, run ${commandToBootstrap(facts, host)} as its user, and start it again. Then restart the DataNodes that it does not list`,
    never: `fail over before that, or start ${id} with -upgrade`,
  }),
  electionAcl: explainAcl,
  breadcrumbAcl: explainAcl,
  unknownNameNode: (facts, { host }, text) =>
    listActive(facts).length === 0
      ? undefined
      : {
          why: `${text}, which the breadcrumb names, so it would refuse to take over`,
          remedy: `on ${host}: make sure that dfs.ha.namenodes.${facts.nameservice} lists that NameNode, then ${commandToRestart(facts, 'zkfc', host)}`,
        },
}

function explainObstacles(facts: NameserviceFacts, node: NameNodeFacts): readonly Found[] {
  const state = valueOf(node.status)?.state
  if (state === undefined) return []
  // A NameNode that is starting or stopping is no standby, and gets the advice to wait.
  const { obstacles } = takeoverBy(node, facts) ?? {
    obstacles: [{ kind: 'safeMode', text: `it is ${state}` } as const],
  }
  return obstacles.flatMap(({ kind, text }) => {
    const found = EXPLANATIONS[kind]?.(facts, node, text)
    return found ? { ...about('namenode', node.id), gist: text, quoted: [text], ...found } : []
  })
}

function explainAcl(_: NameserviceFacts, { id, host }: NameNodeFacts, text: string): Explanation {
  return {
    why: `${text}, so it could not take over`,
    remedy: `give the controller of ${id} all rights to that znode with setAcl in ${cmd`baton zkcli`}. If the ACL is right, correct ha.zookeeper.auth or the controller's login on ${host}, and restart that controller`,
  }
}

function explainJournal(facts: NameserviceFacts, node: NameNodeFacts, text: string): Explanation {
  const { id, host } = node
  const fault = findLeaseFault(node)
  if (fault?.kind === 'journalRefusal') {
    return {
      why: 'the JournalNodes refuse its controller. If they refuse the NameNode too, which has the same user and host, it exits in a failover',
      quoted: [],
      reason: { kind: 'refusedByJournalNodes' },
      remedy: fault.remedy,
      never: `fail over before that: ${id} may exit`,
      gist: `the JournalNodes refuse the controller of ${id}`,
    }
  }
  if (isNewWriterRefused(facts)) return undefined
  const isInChange = groupLists(listCopies(facts, 'journalnode')).size > 1
  return {
    why: `it would exit in a failover, because ${text}`,
    remedy: `${isInChange ? 'first make the lists of the JournalNodes agree. Only if this finding stays, ' : ''}let ${host} connect to the JournalNodes: check ${firewallOf(facts, host)}, dfs.namenode.shared.edits.dir there, and that they admit the user of its controller`,
    never: `fail over before that: ${id} would exit`,
    gist: `the host of ${id} reaches no majority of the JournalNodes`,
  }
}

function explainEdits(facts: NameserviceFacts, node: NameNodeFacts, text: string): Explanation {
  const { id, host } = node
  const { obstacles = [] } = takeoverBy(node, facts) ?? {}
  if (obstacles.some(({ kind }) => kind === 'journalNodes')) return undefined
  return {
    why: `${text}, so it could not become active in a failover, and may exit`,
    remedy: `look for errors of EditLogTailer in the log of ${id}. Check that ${host} can download from the web ports of the JournalNodes, also with large packets (MTU). After a repair, wait for one dfs.ha.tail-edits.period`,
    never: `fail over before that: HDFS would be down until ${id} gives up`,
  }
}

function explainDataNodes(facts: NameserviceFacts, node: NameNodeFacts, text: string): Explanation {
  if (takeoverBy(node, facts)?.obstacles.some(({ kind }) => kind === 'upgrade')) return undefined
  const why = `${text}, so it could not serve blocks after a failover`
  return { why, remedy: `if it has just started, wait. Otherwise ${adviseConnection(facts, node)}` }
}

function explainSafeMode(facts: NameserviceFacts, node: NameNodeFacts, text: string): Explanation {
  const message = valueOf(node.safeMode) ?? ''
  const reason = valueOf(node.status)?.notReadyReason ?? (message || text)
  const wait = {
    remedy: 'wait while its log shows progress. Otherwise the log says what it waits for',
  }
  return {
    why: `it is not ready to become active: ${reason}`,
    quoted: [reason],
    ...(message === '' ? wait : adviseOnSafeMode(facts, node)),
    gist: `${node.id} is not ready`,
  }
}

function explainElection(facts: NameserviceFacts, node: NameNodeFacts, text: string): Explanation {
  const active = listActive(facts)
  const report = reportOf(node.controller)
  const holder = electionOf(facts)?.lock?.namenodeId ?? active[0]?.id
  const isExplained =
    active.length !== 1 ||
    holder !== active[0]?.id ||
    (lacksElection(facts) && !usesOtherEnsemble(facts)) ||
    listPauses(facts).length > 0 ||
    (valueOf(node.health) ?? '') !== ''
  if (report === undefined || isExplained) return undefined
  const remedy = adviseOnElection(facts, node)
  return { why: `${text}, so it would not take over`, remedy }
}

function adviseOnActive(facts: NameserviceFacts, node: NameNodeFacts): Advice {
  const advice = adviseOnSafeMode(facts, node)
  const { never } = forbidRiskyFailover(facts)
  // The advice on newer blocks forbids a failover by itself.
  if (never === undefined || classifySafeMode(valueOf(node.safeMode) ?? '') === 'blocksFromFuture')
    return advice
  return { ...advice, never: [never, advice.never ?? []].flat().join('. Never ') }
}

/** An unproven queue is no news at every start. `baton switchover` seeks the proof by itself. */
function findKnownRisk(
  node: NameNodeFacts,
  { nameNodes }: NameserviceFacts,
): SafeModeRisk | undefined {
  const risk = findRiskOfTakeover(node, nameNodes)
  return risk?.kind === 'unprovenQueue' ? undefined : risk
}

function forbidRiskyFailover(facts: NameserviceFacts): Pick<Found, 'never'> {
  const [risk] = facts.nameNodes.flatMap(node => findKnownRisk(node, facts) ?? [])
  return risk === undefined ? {} : { never: `fail over, or stop the active NameNode: ${risk.text}` }
}

function adviseHandover(facts: NameserviceFacts, { from, to, isPartial }: DueHandover): string {
  if (isPartial) {
    return `${adviseConnection(facts, from)}. The role stays, because ${to.id} lacks DataNodes that ${from.id} had`
  }
  return delayMove(facts) + adviseMove(facts, from, to)
}

function adviseMove(facts: NameserviceFacts, from: NameNodeFacts, to: NameNodeFacts): string {
  if (facts.election === undefined) return batonCmdOnOne('haadmin', `-failover ${from.id} ${to.id}`)
  const command = batonCmdOnOne('switchover', `--to ${to.id}`)
  if (listPauses(facts).length > 0) {
    const end =
      adviseOnSafeModePause(facts)?.remedy ?? `end the pause with ${batonCmdOnOne('resume')}`
    return `${end}, then run ${command}`
  }
  if (reportOf(from.controller) === undefined || valueOf(from.safeMode) !== '') return command
  return `${command}. The controller does this by itself after baton.zkfc.handover.after.ms, unless that is 0`
}

function adviseCatchUp({ election }: NameserviceFacts, { id }: NameNodeFacts): string {
  const now =
    election === undefined
      ? `before a failover: ${hdfsCmd('dfsadmin', '-rollEdits')}, then wait for one dfs.ha.tail-edits.period`
      : `to move the role when it has loaded them: ${batonCmdOnOne('switchover', `${id} --catch-up`)}`
  return `${now}. For a lasting remedy, `
}

function findLagging(facts: NameserviceFacts): readonly (CatchUp & { node: NameNodeFacts })[] {
  const [from, second] = listActive(facts)
  if (from === undefined || second !== undefined) return []
  return listPossibleStandbys(facts).flatMap(node => {
    const catchUp = valueOf(node.status) && estimateCatchUp(node, from)
    return catchUp?.isNotable ? [{ ...catchUp, node }] : []
  })
}
