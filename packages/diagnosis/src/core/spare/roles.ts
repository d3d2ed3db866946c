/** The checks of NameNodes and DataNodes that the table in `needs.ts` names. */
import { traitsOf, type Loss } from './loss.ts'
import type { Handover, Reason } from './reasons.ts'
import { seatsOf, type Observation, type StopFacts } from '../facts/observation.ts'
import { listActive, stateOf, valueOf } from '../facts/answers.ts'
import { findStateDenial, findWhyNotServing } from '../standing/name-node.ts'
import { canTakeOver, findNameNodeFault } from './takeover.ts'
import { runsInPods } from '../facts/pod-names.ts'
import type { NameNodeFacts } from '../facts/facts.ts'
import { holdsLock } from '../standing/lock.ts'

export function requireOneActive(
  facts: StopFacts,
  loss: Loss,
  cluster: Observation,
): readonly Reason[] {
  const { nameNodes } = facts
  const [active, second] = listActive(facts)
  if (second !== undefined) return [{ type: 'severalActive' }]
  if (active !== undefined) return valueOf(active.safeMode) ? [{ type: 'safeMode' }] : []
  if (nameNodes.length === 0) return []
  const denial = nameNodes.map(findStateDenial).find(Boolean)
  const reason: Reason =
    denial === undefined
      ? { type: 'noActive' }
      : { type: 'stateDenied', denial, needsTicket: needsTicket(cluster, loss) }
  const isBlind = nameNodes.every(node => !stateOf(node) && !node.isHere)
  return [isBlind ? { ...reason, risk: 'unverified' } : reason]
}

/** A command logs in by itself only with the keytab of a NameNode or a JournalNode of its host. */
function needsTicket({ nameservices }: Observation, loss: Loss): boolean {
  if (!nameservices[0]?.caller?.usesKerberos || traitsOf(loss).isRemote) return false
  const owners = nameservices.flatMap(facts => [...facts.nameNodes, ...seatsOf(facts)])
  return !owners.some(({ isHere }) => isHere)
}

export function requireService(facts: StopFacts): readonly Reason[] {
  return listActive(facts).flatMap(node => {
    const why = findWhyNotServing(node)
    return why ? { type: 'notServing', id: node.id, why } : []
  })
}

export function requireHealthCheck(facts: StopFacts): readonly Reason[] {
  return listActive(facts)
    .filter(({ health }) => health.kind === 'withheld')
    .map(({ id }) => ({ type: 'healthDenied', id }))
}

export function requireFinalized({ nameNodes }: StopFacts): readonly Reason[] {
  return nameNodes.some(({ isUpgrading }) => isUpgrading) ? [{ type: 'upgrading' }] : []
}

export function keepActive(facts: StopFacts, loss: Loss, cluster: Observation): readonly Reason[] {
  if (!stopsRole(loss)) return []
  return facts.nameNodes
    .filter(node => node.isHere && hasRole(facts, node))
    .map(({ id }) => ({
      type: 'activeHere',
      kind: 'active',
      id,
      handover: findHandover(facts, cluster),
    }))
}

function findHandover(facts: StopFacts, { nameservices }: Observation): Handover {
  const others = facts.nameNodes.filter(node => !node.isHere)
  if (others.length === 0) return { way: 'noOtherHost' }
  const observer = others.every(node => node.observer) ? others[0]?.observer : undefined
  if (observer !== undefined) return { way: 'onlyObservers', observer }
  if (!others.some(node => canTakeOver(facts, node))) return { way: 'noneReady' }
  if (!others.some(({ controller }) => controller)) return { way: 'manual' }
  return { way: nameservices.some(runsInPods) ? 'switchoverInPod' : 'switchover' }
}

/** A NameNode must be known to restart in the state that it has now. */
export function keepState(facts: StopFacts, { parts }: Loss): readonly Reason[] {
  if (!parts.includes('namenode')) return []
  const own = facts.nameNodes.filter(node => node.isHere && !hasRole(facts, node))
  return own.flatMap((node): readonly Reason[] => {
    const { id, observer } = node
    if (stateOf(node) === undefined)
      return [{ type: 'stateUnknown', id, fault: findNameNodeFault(facts, node) }]
    if (observer === undefined || observer.startsAsObserver) return []
    return [{ type: 'observerRestarts', kind: 'unsupported', id, observer }]
  })
}

export function keepLastDataNode(
  { liveDataNodes: dataNodes = [] }: StopFacts,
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

export function keepSuccessor({ nameNodes }: StopFacts, { successor }: Loss): readonly Reason[] {
  return nameNodes
    .filter(({ id, isHere }) => id === successor && isHere)
    .map(({ id }) => ({ type: 'successorHere', id }))
}

export function keepSingleNameNodes(
  { singleNameNodes = [] }: Observation,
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

export function stopsRole({ parts }: Loss): boolean {
  return parts.includes('namenode') || parts.includes('zkfc')
}

export function hasRole(facts: StopFacts, node: NameNodeFacts): boolean {
  return stateOf(node) === 'active' || holdsLock(facts, node)
}
