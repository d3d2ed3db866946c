/** Decides whether the active NameNode could step down, or would be fenced. */
import { describeStall, type StallCause } from '@baton/hadoop'
import { batonCmd, batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { about } from '../subjects.ts'
import { locate } from '../status/evidence/daemons.ts'
import type { Finding, NameNodeStatus } from '../../status.ts'
import type { Check, Preflight } from './preflight.ts'

interface Obstacle {
  /** The value of the check. */
  readonly value: string
  readonly text: string
}

export interface StepDownFacts {
  /** True if the active NameNode is saving its namespace, and undefined if that is unknown. */
  readonly isSaving: boolean | undefined
  readonly allowsFencing: boolean
}

/** To step down, a NameNode closes its edit log, and logs that. It cannot while these hang. */
const BLOCKING_CAUSES: ReadonlySet<StallCause> = new Set(['editLogSync', 'logging'])

export function withStepDownCheck(plan: Preflight, facts: StepDownFacts): Preflight {
  const { from, to } = plan
  const add = (check: Omit<Check, 'name'>): Preflight => ({
    ...plan,
    checks: [...plan.checks, { name: `step-down of ${from.id}`, ...check }],
  })
  const obstacle = findObstacle(from, facts)
  if (facts.allowsFencing && (obstacle || from.isBusy)) {
    const value = 'in doubt, so it may be fenced, which --allow-fencing accepts'
    return { ...add({ value, isOk: null }), needsFencing: true }
  }
  if (obstacle === undefined) return add(describeStepDown(from, facts))
  const harm = from.controller?.report
    ? 'clients would wait until it can'
    : "Hadoop's controller would fence it"
  const finding: Finding = {
    rule: 'cannot-step-down',
    severity: 'error',
    ...locate({ nameservice: plan.nameservice, nameNodes: [from] }, about('namenode', from.id)),
    why: `it cannot step down now, and ${harm}: ${obstacle.text}`,
    remedy: `run ${batonCmdOnOne('switchover')} again in a minute. If nothing has changed, ${batonCmd('status')} says whether it works or hangs. To move the role anyway, and let fencing kill ${from.id}: ${batonCmdOnOne('switchover', `${to.id} --allow-fencing`)}`,
  }
  const refused = add({ value: obstacle.value, isOk: false })
  return { ...refused, findings: [finding, ...plan.findings], isReady: false }
}

function findObstacle(from: NameNodeStatus, { isSaving }: StepDownFacts): Obstacle | undefined {
  if (isSaving) return { value: 'not during saveNamespace', text: 'it is saving its namespace' }
  const silence = from.controller?.report?.silence
  if (silence) return { value: 'not while it is busy', text: silence.text }
  if (from.stall && isHeldUpByStall(from))
    return { value: 'not while it stalls', text: `it has ${describeStall(from.stall)}` }
  return undefined
}

/**
 * Baton's controller waits for a slow NameNode, so a switchover remains the way out of most stalls.
 * Hadoop's waits for 5 s. That is enough only if the stall spares the lock and the controller's port.
 */
export function isHeldUpByStall({ stall, controller, isBusy }: NameNodeStatus): boolean {
  if (stall === undefined) return false
  if (controller?.report) return BLOCKING_CAUSES.has(stall.cause)
  return stall.cause !== 'unknown' || isBusy === true
}

function describeStepDown(from: NameNodeStatus, { isSaving }: StepDownFacts): Omit<Check, 'name'> {
  if (from.stall) return { value: 'perhaps slow, because it stalls', isOk: null }
  if (isSaving === undefined)
    return { value: 'not known: its web port does not answer', isOk: null }
  return { value: 'possible now', isOk: true }
}
