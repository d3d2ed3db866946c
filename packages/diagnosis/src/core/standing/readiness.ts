/** Reads from the controllers whether the standbys can take over, and finds out whether they should. */
import { succeed } from '@baton/runtime'
import {
  canTakeHandover,
  considerRivals,
  findObstacle,
  findReasonToHandOver,
  findSafeModeRisk,
  hearsDataNodes,
  isFault,
  judgeTakeover,
  manualFailoverIn,
  mayLackDataNodesOf,
} from '@baton/zkfc'
import type { Obstacle, SafeModeRisk, ServingFacts, TakeoverVerdict } from '@baton/zkfc'
import {
  hostOf,
  isActive,
  isBusy,
  isLate,
  isStandby,
  isUnresolved,
  reportOf,
  sessionTimeoutOf,
  valueOf,
} from '../facts/answers.ts'
import type { NameNodeFacts, NameserviceFacts } from '../facts/facts.ts'

type Cluster = Pick<NameserviceFacts, 'nameNodes' | 'election' | 'journalNodes'>

function toServingFacts(node: NameNodeFacts): ServingFacts {
  return {
    id: node.id,
    status: valueOf(node.status),
    safeMode: valueOf(node.safeMode),
    dataNodes: node.dataNodes,
    lastTxid: valueOf(node.lastTxid),
    pendingReportCount: node.pendingReportCount,
  }
}

/**
 * Returns the answer of a standby's controller. Without one, the same definition is applied to what
 * this host can observe. Undefined if `node` is not a standby.
 */
export function takeoverBy(node: NameNodeFacts, cluster: Cluster): TakeoverVerdict | undefined {
  const { status, health, controller } = node
  const { nameNodes, election, journalNodes = [] } = cluster
  if (valueOf(status)?.state !== 'standby') return undefined
  const failingIds = nameNodes.filter(mayFailWithLock).map(({ id }) => id)
  if (controller?.takeover !== undefined)
    return considerRivals(node.id, controller.takeover, failingIds)
  const named = election && valueOf(election)?.breadcrumb
  const isSilent = controller !== undefined && controller.answer.kind !== 'answered'
  const facts = {
    nameNode: toServingFacts(node),
    others: nameNodes.map(toServingFacts),
    controller: isSilent ? ('silent' as const) : reportOf(controller),
    breadcrumb: succeed(named === undefined ? [] : [named]),
    unresolved: journalNodes
      .filter(({ answer }) => isUnresolved(answer))
      .map(({ address }) => hostOf(address)),
    refusal: node.isManual ? manualFailoverIn(node.id) : undefined,
    isHealthy: (valueOf(health) ?? '') === '',
  }
  return judgeTakeover(facts, false)
}

/** Says why a takeover without an obstacle is not certain. Undefined if the controller has confirmed it. */
export function describeDoubt(takeover: TakeoverVerdict | undefined): string | undefined {
  if (!takeover?.isConfirmed) return 'unconfirmed by its controller'
  const { unchecked } = takeover
  return unchecked && `unconfirmed: its controller could not check ${unchecked.join(' and ')}`
}

/**
 * True if a standby could take over as soon as its controller has reached another coordination
 * server. A controller tries them all within a session timeout, so after that it is cut off.
 */
export function isChangingServer(node: NameNodeFacts, facts: NameserviceFacts): boolean {
  const takeover = takeoverBy(node, facts)
  const report = reportOf(node.controller)
  if (!takeover?.isChangingServer || !report || facts.election?.kind !== 'answered') return false
  const { session, atMs, sessionSinceMs } = report
  const isOverdue = atMs - sessionSinceMs > sessionTimeoutOf(node, facts)
  if (session.state !== 'connected' && isOverdue) return false
  const obstacles = takeover.obstacles.filter(({ kind }) => kind !== 'election')
  return canTakeHandover({ ...takeover, obstacles })
}

/** Finds a third NameNode that may win the lock and fail, and that `node` could not fence then. */
export function findRival(node: NameNodeFacts, { nameNodes }: Cluster): NameNodeFacts | undefined {
  const unfenceableIds = node.controller?.takeover?.unfenceableIds ?? []
  return nameNodes.find(one => unfenceableIds.includes(one.id) && mayFailWithLock(one))
}

/** The controller of a NameNode that hangs is not asked about a takeover, so its report decides. */
function mayFailWithLock({ status, controller }: NameNodeFacts): boolean {
  if (isLate(status)) return reportOf(controller)?.role === 'standby'
  return controller?.takeover?.mayFailWithLock === true
}

/** Returns what is wrong with a NameNode or its host, if it reports its state and something is. */
export function whyNotReady(node: NameNodeFacts, cluster: Cluster): Obstacle | undefined {
  if (node.status.kind !== 'answered') return undefined
  const takeover = takeoverBy(node, cluster)
  if (takeover !== undefined) return takeover.obstacles.find(isFault)
  return findObstacle(toServingFacts(node), cluster.nameNodes.map(toServingFacts))
}

/** Returns the protection of safe mode that would end if `node`, a standby, took over. */
export function findRiskOfTakeover(
  node: NameNodeFacts,
  all: readonly NameNodeFacts[],
): SafeModeRisk | undefined {
  const active = all.find(isActive)
  if (active === undefined || !isStandby(node)) return undefined
  return findSafeModeRisk(toServingFacts(active), toServingFacts(node))
}

export interface DueHandover {
  readonly from: NameNodeFacts
  readonly to: NameNodeFacts
  readonly reason: Obstacle
  /** True if `to` may not hear all DataNodes that `from` has lost. */
  readonly isPartial: boolean
}

/** Finds an active NameNode that cannot serve blocks, and a standby that can. */
export function findDueHandover(cluster: Cluster): DueHandover | undefined {
  const { nameNodes } = cluster
  const all = nameNodes.map(toServingFacts)
  const from = nameNodes.find(isActive)
  const to = nameNodes.find(
    node =>
      hearsDataNodes(toServingFacts(node)) &&
      takeoverBy(node, cluster)?.obstacles.every(({ kind }) => kind === 'paused'),
  )
  const reason = from && findReasonToHandOver(toServingFacts(from), all)
  if (from === undefined || to === undefined || reason === undefined) return undefined
  const isPartial =
    reason.kind === 'noDataNodes' && mayLackDataNodesOf(toServingFacts(from), toServingFacts(to))
  return { from, to, reason, isPartial }
}

/** Returns a clause such as "no DataNode reaches it", if the active NameNode cannot serve blocks. */
export function describeLostDataNodes(
  active: NameNodeFacts,
  { nameNodes }: Cluster,
): string | undefined {
  if (isBusy(active)) return undefined
  const { liveCount = 0, heardCount, lostNames = [], blockCount = 0 } = active.dataNodes ?? {}
  // Safe mode would hide the obstacle.
  const all = nameNodes.map(toServingFacts)
  const kind = findObstacle({ ...toServingFacts(active), safeMode: '' }, all)?.kind
  if (kind === 'fewDataNodes') return 'too few DataNodes reach it'
  // A restarted NameNode remembers no DataNodes, only blocks. Safe mode has a finding of its own.
  const missesBlocks = blockCount > 0 && valueOf(active.safeMode) === ''
  const hadSome = kind === 'noDataNodes' || missesBlocks || liveCount + lostNames.length > 0
  return heardCount === 0 && hadSome ? 'no DataNode reaches it' : undefined
}

/** Returns how many edits `node` lacks compared with `active`, or undefined if that is unknown. */
export function countMissingEdits(node: NameNodeFacts, active: NameNodeFacts): number | undefined {
  const [own, newest] = [valueOf(node.lastTxid), valueOf(active.lastTxid)]
  // The NameNodes were queried at slightly different times, so the difference can be negative.
  return own === undefined || newest === undefined ? undefined : Math.max(0, newest - own)
}

/** Returns the result of the comparison that says that a standby has loaded no edits for too long. */
export function findOverdue({ differences }: NameNodeFacts) {
  return differences?.find(({ kind }) => kind === 'edits')
}
