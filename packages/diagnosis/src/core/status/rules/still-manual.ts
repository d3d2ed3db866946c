/**
 * Automatic failover is on in the files, but a NameNode was started before that. The advice leads
 * through the change with one move of the role: the active NameNode's controller takes the lock, the
 * standbys are restarted, and the restart of the active NameNode is an ordinary failover.
 */
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { about } from '../../subjects.ts'
import {
  electionOf,
  isActive,
  listActive,
  listPossibleStandbys,
  valueOf,
} from '../../facts/answers.ts'
import { commandOn } from '../advice/commands.ts'
import type { NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { takeoverBy } from '../../standing/readiness.ts'
import { defineRule, delayMove, type Found } from './rule.ts'
import { listCandidates } from '../takeover/candidates.ts'

const IS_OFF = 'automatic failover is on in the files of this host, but off in the running NameNode'

export const STILL_MANUAL_RULE = defineRule({
  name: 'still-manual',
  severity: facts =>
    listCandidates(facts).length === 0 &&
    listPossibleStandbys(facts).some(node => isManual(facts, node))
      ? 'error'
      : 'warning',
  check: 'error',
  stopsSwitchover: 'ifError',
  find: facts => [
    ...facts.nameNodes
      .filter(node => !isActive(node) && isManual(facts, node))
      .map(node => explainStandby(facts, node)),
    ...listActive(facts)
      .filter(node => isManual(facts, node))
      .map(node => explainActive(facts, node)),
  ],
})

/** A controller also knows it from a refused call, if the web port cannot be read. */
function isManual(facts: NameserviceFacts, node: NameNodeFacts): boolean {
  const { obstacles = [] } = takeoverBy(node, facts) ?? {}
  return node.isManual === true || obstacles.some(({ kind }) => kind === 'manualFailover')
}

function adviseRestart(facts: NameserviceFacts, { host }: NameNodeFacts): string {
  return `check that its files set dfs.ha.automatic-failover.enabled, and restart it ${commandOn(facts, 'restart', 'namenode', host)}`
}

/**
 * Returns the active NameNode if it has manual failover and its controller does not hold the lock.
 * Hadoop's controller beside a standby would then fence it, or make a second NameNode active.
 */
export function findUnguardedManual(facts: NameserviceFacts): NameNodeFacts | undefined {
  return listActive(facts).find(
    node =>
      node.isManual &&
      (hasHadoopController(node) || electionOf(facts)?.lock?.namenodeId !== node.id),
  )
}

/** Hadoop's controller keeps the lock only after a transition, which this NameNode refuses. */
function hasHadoopController({ controller }: NameNodeFacts): boolean {
  return controller !== undefined && !controller.denial && valueOf(controller.answer) === null
}

function explainStandby(facts: NameserviceFacts, node: NameNodeFacts): Found {
  const first = findUnguardedManual(facts)
  const when =
    first === undefined
      ? ''
      : hasHadoopController(first)
        ? `once the controller of ${node.id} is stopped: `
        : `once the controller of ${first.id} holds the lock: `
  return {
    ...about('namenode', node.id),
    why: `${IS_OFF}, so it refuses to become active for a controller`,
    remedy: when + adviseRestart(facts, node),
    gist: `automatic failover is off in the running ${node.id}`,
  }
}

function explainActive(facts: NameserviceFacts, node: NameNodeFacts): Found {
  const { id } = node
  const isUnguarded = findUnguardedManual(facts) === node
  return {
    ...about('namenode', id),
    why: `${IS_OFF}, so it refuses to step down for a controller, and no switchover is possible`,
    remedy: adviseOnActive(facts, node),
    ...(isUnguarded && {
      never: `run Hadoop's controller beside a standby now: it would fence ${id}`,
    }),
  }
}

function adviseOnActive(facts: NameserviceFacts, node: NameNodeFacts): string {
  const { id } = node
  if (hasHadoopController(node)) {
    return `Hadoop's controller cannot hold the lock for it. Stop the other controllers, and restart the standbys that have this problem. When a standby has left safe mode, stop ${id}, start the other controllers, and start ${id} again`
  }
  const [next] = listCandidates(facts)
  const isInSafeMode = (valueOf(node.safeMode) ?? '') !== ''
  if (next === undefined || delayMove(facts, isInSafeMode) !== '') {
    return `leave it running until the other problems are corrected, and then run ${batonCmd('status')} again`
  }
  return `${adviseRestart(facts, node)}. ${next.id} takes over when ${id} has exited`
}
