/** The rules for NameNodes that run, but cannot serve clients or would be slow to take over. */
import {
  classifySafeMode,
  hasUnreachableThreshold,
  LAG_TXNS_MAX,
  preventsServing,
} from '@baton/zkfc'
import { reportOf, valueOf } from '../answers.ts'
import { startCommandFor, type NameNodeFacts } from '../facts.ts'
import { findRiskOfTakeover, whyNotReady, type DueHandover } from '../readiness.ts'
import { estimateCatchUp, secondsText, type CatchUp } from '../takeover-time.ts'
import type { View } from '../view.ts'
import { adviseOnSafeModePause } from './pauses.ts'
import { errorIfNoCandidate, type Found, type Rule } from './rule.ts'

const LEAVE_BY_HAND = 'If somebody put it there by hand: hdfs dfsadmin -safemode leave'
const ADVICE_ON_FUTURE_BLOCKS = {
  remedy:
    'this safe mode does not end by itself: the DataNodes have blocks that are newer than the namespace.' +
    ' Stop all NameNodes, the standbys first, and start them from the newest fsimage and edits.' +
    ' Only if you have gone back to an older state on purpose: hdfs dfsadmin -safemode forceExit, which deletes those blocks',
  never: 'fail over before that: a standby does not notice those blocks, and would delete them',
}
const NEVER_AFTER_OLD_IMAGE =
  'fail over if the NameNodes were started from an old image: the standby would delete the newer blocks'
const ADVICE_ON_THRESHOLD = {
  remedy:
    'this safe mode does not end by itself, because dfs.namenode.safemode.threshold-pct is above 1.' +
    ' When it is no longer needed, correct that key, and run hdfs dfsadmin -safemode leave',
}
const ADVICE_ON_MANUAL_SAFE_MODE = {
  remedy:
    'this safe mode does not end by itself, because somebody turned it on by hand.' +
    ' When it is no longer needed: hdfs dfsadmin -safemode leave',
}

export const READINESS_RULES: readonly Rule[] = [
  {
    name: 'active-cannot-serve',
    severity: 'error',
    find: view => {
      if (view.dueHandover === undefined) return []
      const { from, to, reason } = view.dueHandover
      const why = `${reason.text}, so it cannot serve blocks`
      if (findRiskOfTakeover(to, view.nameNodes) !== undefined) {
        const wait = 'wait until the DataNodes have reported their blocks to it'
        const remedy = reason.kind === 'noDataNodes' ? adviseConnection(from) : wait
        return [{ about: from.id, why, remedy, ...warnOfFailover(view) }]
      }
      const share = view.dueHandover.isPartial ? 'only some of them' : 'them'
      const remedy = adviseHandover(view, view.dueHandover)
      // The standby's count of queued reports may be 10 s old, and DataNodes may have yet to report.
      const caution = valueOf(from.safeMode) === '' ? {} : { never: NEVER_AFTER_OLD_IMAGE }
      return [{ about: from.id, why: `${why}. ${to.id} could serve ${share}`, remedy, ...caution }]
    },
  },
  {
    name: 'not-ready',
    severity: errorIfNoCandidate,
    find: view => view.others.flatMap(node => explainUnready(view, node) ?? []),
  },
  {
    name: 'standby-lags',
    severity: view =>
      findLagging(view).some(({ behindTxns }) => behindTxns > LAG_TXNS_MAX) ? 'warning' : 'notice',
    find: view =>
      findLagging(view).map(({ node, behindTxns, durationMs }) => ({
        about: node.id,
        why: `it lacks ${behindTxns} edits. Loading them would add about ${secondsText(durationMs)} to a failover`,
        remedy:
          'set dfs.ha.tail-edits.in-progress to true and dfs.ha.tail-edits.period to 0ms for the' +
          ' NameNodes and JournalNodes, and restart the JournalNodes one at a time.' +
          ' After each one, wait until baton journal ls exits with 0, or the active NameNode shuts down.' +
          ` Then on ${node.host}: stop the NameNode process of ${node.id}, and run ${startCommandFor(node)}.` +
          ` If these keys are set already, check the log of ${node.id} instead`,
      })),
  },
]

/** The rules for an active NameNode that cannot serve clients, if a failover would not help. */
export const ACTIVE_SERVICE_RULES: readonly Rule[] = [
  {
    name: 'active-in-safe-mode',
    severity: ({ active }) =>
      active.some(
        ({ safeMode }) => classifySafeMode(valueOf(safeMode) ?? '') === 'blocksFromFuture',
      )
        ? 'error'
        : 'warning',
    find: view =>
      view.active.flatMap(({ id, safeMode }) => {
        const why = valueOf(safeMode) ?? ''
        if (why === '' || view.dueHandover !== undefined) return []
        const remedy = `wait: after a start it leaves safe mode once enough DataNodes have reported their blocks. ${LEAVE_BY_HAND}`
        const advice = { ...warnOfFailover(view), ...(adviseOnLastingSafeMode(why) ?? { remedy }) }
        return [{ about: id, why: `clients cannot write: ${why}`, ...advice }]
      }),
  },
  {
    name: 'active-without-datanodes',
    severity: 'warning',
    find: view =>
      view.active.flatMap(node => {
        const { dueHandover, nameNodes } = view
        const { liveCount = 0, heardCount } = node.dataNodes ?? {}
        const isExpected = liveCount > 0 || whyNotReady(node, nameNodes)?.kind === 'noDataNodes'
        if (heardCount !== 0 || !isExpected || dueHandover !== undefined) return []
        const why = 'no DataNode has sent it a heartbeat recently, so it cannot serve blocks'
        const remedy = `start the DataNodes if they are down. Otherwise ${adviseConnection(node)}`
        return [{ about: node.id, why, remedy, ...warnOfFailover(view) }]
      }),
  },
]

function explainUnready({ nameNodes }: View, node: NameNodeFacts): Found | undefined {
  const { id, status, safeMode } = node
  const answer = valueOf(status)
  const obstacle = whyNotReady(node, nameNodes)
  if (obstacle?.kind === 'noDataNodes' || obstacle?.kind === 'fewDataNodes') {
    const why = `${obstacle.text}, so it could not serve blocks after a failover`
    const remedy = `if it has just started, wait. Otherwise ${adviseConnection(node)}`
    return { about: id, why, remedy, gist: obstacle.text }
  }
  if (answer === undefined || (answer.readyToBecomeActive && !preventsServing(obstacle))) return
  const message = valueOf(safeMode) ?? ''
  const reason = answer.notReadyReason ?? (message || `it is ${answer.state}`)
  const remedy =
    message === ''
      ? 'wait until it is ready. If that does not happen, check its log'
      : `wait: it leaves safe mode once enough DataNodes have reported their blocks. ${LEAVE_BY_HAND}`
  const advice = adviseOnLastingSafeMode(message) ?? { remedy }
  const why = `it is not ready to become active: ${reason}`
  return { about: id, why, ...advice, gist: `${id} is not ready` }
}

function adviseOnLastingSafeMode(message: string): Pick<Found, 'remedy' | 'never'> | undefined {
  const cause = classifySafeMode(message)
  if (cause === 'blocksFromFuture') return ADVICE_ON_FUTURE_BLOCKS
  if (cause !== 'permanent') return undefined
  return hasUnreachableThreshold(message) ? ADVICE_ON_THRESHOLD : ADVICE_ON_MANUAL_SAFE_MODE
}

function warnOfFailover({ nameNodes }: View): Pick<Found, 'never'> {
  const [risk] = nameNodes.flatMap(node => findRiskOfTakeover(node, nameNodes) ?? [])
  return risk === undefined ? {} : { never: `fail over, or stop the active NameNode: ${risk.text}` }
}

function adviseConnection({ address }: NameNodeFacts): string {
  return `let the DataNodes connect to ${address}: check the firewall, and the NameNode addresses in their hdfs-site.xml`
}

function adviseHandover(view: View, { from, to, isPartial }: DueHandover): string {
  if (isPartial) {
    return `${adviseConnection(from)}. The role stays, because ${to.id} lacks DataNodes that ${from.id} had`
  }
  if (view.election === undefined) return `baton haadmin -failover ${from.id} ${to.id}`
  const command = `baton switchover --to ${to.id}`
  if (view.pauses.length > 0) {
    const end = adviseOnSafeModePause(view)?.remedy ?? 'end the pause with baton resume'
    return `${end}, then run ${command}`
  }
  if (reportOf(from.controller) === undefined || valueOf(from.safeMode) !== '') return command
  return `${command}. The controller does this by itself after a minute, unless baton.zkfc.handover.after.ms is set`
}

function findLagging({ active, others }: View): readonly (CatchUp & { node: NameNodeFacts })[] {
  const [from, second] = active
  if (from === undefined || second !== undefined) return []
  return others.flatMap(node => {
    const catchUp = valueOf(node.status) && estimateCatchUp(node, from)
    return catchUp === undefined ? [] : [{ ...catchUp, node }]
  })
}
