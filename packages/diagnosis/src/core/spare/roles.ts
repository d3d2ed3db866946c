/** The checks of NameNodes and DataNodes that the table in `needs.ts` names. */
import type {
  ClusterStanding,
  NameNodeStanding,
  NameserviceStanding,
} from '../standing/standing.ts'
import { traitsOf, type Loss } from './loss.ts'
import type { Handover, Reason } from './reasons.ts'

export function requireOneActive(
  nameservice: NameserviceStanding,
  loss: Loss,
  cluster: ClusterStanding,
): readonly Reason[] {
  const { nameNodes } = nameservice
  const [active, second] = listActive(nameservice)
  if (second !== undefined) return [{ type: 'severalActive' }]
  if (active?.isInSafeMode) return [{ type: 'safeMode' }]
  if (active !== undefined || nameNodes.length === 0) return []
  const denial = nameNodes.find(node => node.denial !== undefined)?.denial
  const reason: Reason =
    denial === undefined
      ? { type: 'noActive' }
      : { type: 'stateDenied', denial, needsTicket: needsTicket(cluster, loss) }
  const isBlind = nameNodes.every(({ state, isHere }) => !state && !isHere)
  return [isBlind ? { ...reason, risk: 'unverified' } : reason]
}

/** A command logs in by itself only with the keytab of a NameNode or a JournalNode of its host. */
function needsTicket({ usesKerberos, nameservices }: ClusterStanding, loss: Loss): boolean {
  if (!usesKerberos || traitsOf(loss).isRemote) return false
  const owners = nameservices.flatMap(({ nameNodes, journalnode = [] }) => [
    ...nameNodes,
    ...journalnode,
  ])
  return !owners.some(({ isHere }) => isHere)
}

export function requireService(nameservice: NameserviceStanding): readonly Reason[] {
  return listActive(nameservice).flatMap(({ id, whyNotServing: why }) =>
    why ? { type: 'notServing', id, why } : [],
  )
}

export function requireHealthCheck(nameservice: NameserviceStanding): readonly Reason[] {
  return listActive(nameservice)
    .filter(({ isHealthHidden }) => isHealthHidden)
    .map(({ id }) => ({ type: 'healthDenied', id }))
}

export function requireFinalized({ nameNodes }: NameserviceStanding): readonly Reason[] {
  return nameNodes.some(({ isUpgrading }) => isUpgrading) ? [{ type: 'upgrading' }] : []
}

export function keepActive(
  nameservice: NameserviceStanding,
  loss: Loss,
  cluster: ClusterStanding,
): readonly Reason[] {
  if (!stopsRole(loss)) return []
  const handover = findHandover(nameservice, cluster)
  return nameservice.nameNodes
    .filter(node => node.isHere && hasRole(node))
    .map(({ id }) => ({ type: 'activeHere', kind: 'active', id, handover }))
}

function findHandover({ nameNodes }: NameserviceStanding, { isInPods }: ClusterStanding): Handover {
  const others = nameNodes.filter(node => !node.isHere)
  if (others.length === 0) return { way: 'noOtherHost' }
  const observer = others.every(node => node.observer) ? others[0]?.observer : undefined
  if (observer !== undefined) return { way: 'onlyObservers', observer }
  if (!others.some(canTakeOver)) return { way: 'noneReady' }
  if (!others.some(({ controller }) => controller)) return { way: 'manual' }
  return { way: isInPods ? 'switchoverInPod' : 'switchover' }
}

/** A NameNode must be known to restart in the state that it has now. */
export function keepState({ nameNodes }: NameserviceStanding, { parts }: Loss): readonly Reason[] {
  if (!parts.includes('namenode')) return []
  const own = nameNodes.filter(node => node.isHere && !hasRole(node))
  return own.flatMap(({ id, state, fault, observer }): readonly Reason[] => {
    if (state === undefined) return [{ type: 'stateUnknown', id, fault }]
    if (observer === undefined || observer.startsAsObserver) return []
    return [{ type: 'observerRestarts', kind: 'unsupported', id, observer }]
  })
}

export function keepLastDataNode(
  { dataNodes = [] }: NameserviceStanding,
  loss: Loss,
): readonly Reason[] {
  const { isWholeHost, running = [] } = loss
  // A DataNode may register under a name that does not lead to its host.
  const lostCount = Math.max(
    dataNodes.filter(({ isHere }) => isHere).length,
    running.filter(kind => kind === 'datanode').length,
  )
  if (!isWholeHost || dataNodes.length === 0 || lostCount < dataNodes.length) return []
  return [{ type: 'lastDataNode', kind: 'datanode' }]
}

export function keepSuccessor(
  { nameNodes }: NameserviceStanding,
  { successor }: Loss,
): readonly Reason[] {
  return nameNodes
    .filter(({ id, isHere }) => id === successor && isHere)
    .map(({ id }) => ({ type: 'successorHere', id }))
}

export function keepSingleNameNodes(
  { singleNameNodes = [] }: ClusterStanding,
  loss: Loss,
): readonly Reason[] {
  if (!loss.parts.includes('namenode')) return []
  return singleNameNodes.flatMap(({ nameservice, address }): readonly Reason[] => {
    const marks = { kind: 'unseen', nameservice } as const
    if (address !== undefined) return [{ type: 'singleNameNodeHere', ...marks, address }]
    // A stop finds a further NameNode in the process table.
    return loss.running === undefined ? [{ type: 'singleNameNodeUnnamed', ...marks }] : []
  })
}

export function listActive({ nameNodes }: NameserviceStanding): readonly NameNodeStanding[] {
  return nameNodes.filter(({ state }) => state === 'active')
}

export function stopsRole({ parts }: Loss): boolean {
  return parts.includes('namenode') || parts.includes('zkfc')
}

export function canTakeOver({ state, fault, controller }: NameNodeStanding): boolean {
  return state === 'standby' && fault === undefined && controller?.fault === undefined
}

function hasRole({ state, controller }: NameNodeStanding): boolean {
  return state === 'active' || controller?.holdsLock === true
}
