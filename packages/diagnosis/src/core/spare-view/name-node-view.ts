/** Reduces the status of a NameNode to what the loss of a host depends on. */
import { describeStall } from '@baton/hadoop'
import { batonCmd } from '@baton/runtime'
import type { NameNodeFacts } from '../status/facts/facts.ts'
import type { ControllerStatus, NameNodeStatus } from '../status/verdict/status.ts'
import type { NameNodeView } from '../spare/cluster.ts'
import { viewObserver, type ObserverSite } from './observer-view.ts'

export interface NameNodeReading extends Pick<NameNodeView, 'isHere' | 'isUpgrading'> {
  readonly node: NameNodeStatus
  readonly health: NameNodeFacts['health'] | undefined
  /** The state from the status, or from the web port if the caller may not ask by RPC. */
  readonly state: string | undefined
}

export function viewNameNode(reading: NameNodeReading, site: ObserverSite): NameNodeView {
  const { node, health, state, isHere, isUpgrading } = reading
  const { id, address, silence, isRefusing, isWithoutHa, isBusy = false, controller } = node
  const denial = state === undefined && isRefusing && !isWithoutHa ? silence : undefined
  const fault = denial ? `does not tell this caller its state (${denial})` : findFault(reading)
  const whyNotServing = findWhyNotServing(reading)
  return {
    id,
    address,
    isHere,
    isBusy,
    isUpgrading,
    isHealthHidden: health?.kind === 'withheld',
    isInSafeMode: node.isInSafeMode === true,
    isUnsupervised: controller?.report?.isUnsupervised === true,
    ...(state && { state }),
    ...(state === 'observer' && { observer: viewObserver(node, Boolean(controller), site) }),
    ...(fault && { fault }),
    ...(denial && { denial }),
    ...(whyNotServing && { whyNotServing }),
    ...(controller && { controller: viewController(controller) }),
  }
}

function findFault({ node, state }: NameNodeReading): string | undefined {
  if (state === undefined) return `does not report its state (${node.silence})`
  if (node.isInSafeMode) return 'is in safe mode, until the DataNodes have reported their blocks'
  const isUnready = state === 'initializing' || (state === 'standby' && node.isReady === false)
  return isUnready ? `is not ready to take over; ${batonCmd('status')} says why` : undefined
}

function findWhyNotServing({ node, health }: NameNodeReading): string | undefined {
  if (node.stall) return `has ${describeStall(node.stall)}`
  if (health?.kind === 'silent') return `has not answered its health check (${health.why})`
  if (node.isHealthy === false) return 'has not passed its health check'
  return node.isInSafeMode === null ? 'does not say whether it is in safe mode' : undefined
}

function viewController(controller: ControllerStatus): NonNullable<NameNodeView['controller']> {
  const { software, isAlive, lock, report } = controller
  const isIn = isAlive && (!report || report.session.state === 'connected')
  return {
    isBaton: isAlive && !software.implementation ? undefined : software.implementation === 'baton',
    // The caller may be unable to read the lock.
    holdsLock: lock !== null || (isIn && report?.role === 'active'),
    ...(!isIn && { fault: isAlive ? 'has no session with ZooKeeper' : 'does not answer' }),
  }
}
