/** Decides whether a NameNode serves, or could take over, and whether its controller takes part. */
import { describeStall, type CompleteCommands } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { transitionCommand } from './observer-commands.ts'
import { causeOf, isBusy, reportOf, stateOf, valueOf, whyNot } from '../facts/answers.ts'
import type { ControllerFacts, NameNodeFacts } from '../facts/facts.ts'
import type { NameNodeStanding, ObserverCommands } from './standing.ts'

/** What the facts of the other daemons say about a NameNode. */
interface Surroundings {
  readonly isHere: boolean
  /** False if it is a standby with an obstacle. */
  readonly isReady?: boolean | null
  readonly hasLock?: boolean
  /** Without it, the standing does not say how to change the state of an observer. */
  readonly site?: ObserverSite
}

/** What the caller's site files say. */
interface ObserverSite {
  /** The value of `dfs.namenode.observer.enabled`. */
  readonly startsAsObserver: boolean
  readonly complete: CompleteCommands
}

export function standingOfNameNode(
  node: NameNodeFacts,
  { isHere, isReady, hasLock = false, site }: Surroundings,
): NameNodeStanding {
  const { id, address, status, health, controller, isUpgrading = false } = node
  const state = stateOf(node)
  const denial = state === undefined && hidesState(node) ? whyNot(status) : undefined
  const fault = denial
    ? `does not tell this caller its state (${denial})`
    : findFault(node, isReady !== false)
  const whyNotServing = findWhyNotServing(node)
  return {
    id,
    address,
    isHere,
    isBusy: isBusy(node),
    isUpgrading,
    isHealthHidden: health.kind === 'withheld',
    isInSafeMode: Boolean(valueOf(node.safeMode)),
    isUnsupervised: reportOf(controller)?.isUnsupervised === true,
    ...(state && { state }),
    ...(state === 'observer' && site && { observer: describeObserver(node, site) }),
    ...(fault && { fault }),
    ...(denial && { denial }),
    ...(whyNotServing && { whyNotServing }),
    ...(controller && { controller: judgeController(controller, hasLock) }),
  }
}

/** True if the NameNode has a state, but does not tell it to this caller by RPC. */
export function hidesState({ status }: NameNodeFacts): boolean {
  return status.kind === 'withheld' && causeOf(status) !== 'withoutHa'
}

function findFault(node: NameNodeFacts, isReady: boolean): string | undefined {
  const state = stateOf(node)
  if (state === undefined) return `does not report its state (${whyNot(node.status)})`
  if (valueOf(node.safeMode))
    return 'is in safe mode, until the DataNodes have reported their blocks'
  const isUnready = state === 'initializing' || (state === 'standby' && !isReady)
  return isUnready ? `is not ready to take over; ${batonCmd('status')} says why` : undefined
}

function findWhyNotServing({ service, health, safeMode }: NameNodeFacts): string | undefined {
  if (service?.stall) return `has ${describeStall(service.stall)}`
  if (health.kind === 'silent') return `has not answered its health check (${health.why})`
  if (valueOf(health)) return 'has not passed its health check'
  return safeMode.kind === 'answered' ? undefined : 'does not say whether it is in safe mode'
}

function judgeController(
  { answer, software }: ControllerFacts,
  hasLock: boolean,
): NonNullable<NameNodeStanding['controller']> {
  const implementation = software?.implementation
  if (answer.kind !== 'answered') {
    const isBaton = implementation === 'baton'
    return { isBaton, holdsLock: hasLock, isSilent: true, fault: 'does not answer' }
  }
  const report = answer.value
  const isIn = !report || report.session.state === 'connected'
  return {
    isBaton: implementation ? implementation === 'baton' : undefined,
    // The caller may be unable to read the lock.
    holdsLock: hasLock || (isIn && report?.role === 'active'),
    ...(!isIn && { fault: 'has no session with ZooKeeper' }),
  }
}

function describeObserver(
  { id, software, controller }: NameNodeFacts,
  { startsAsObserver, complete }: ObserverSite,
): ObserverCommands {
  // Hadoop ignores `dfs.namenode.observer.enabled` before 3.4, so an unknown release may too.
  const [major = 0, minor = 0] = software?.version?.split('.').map(Number) ?? []
  const isAutomatic = controller !== undefined
  return {
    startsAsObserver: startsAsObserver && (major > 3 || (major === 3 && minor >= 4)),
    toStandby: complete(transitionCommand('Standby', id, isAutomatic)),
    toObserver: complete(transitionCommand('Observer', id, isAutomatic)),
  }
}
