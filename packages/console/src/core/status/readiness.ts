/** Applies the controller's definition of "ready" to the answers of the NameNodes. */
import {
  findObstacle,
  findReasonToHandOver,
  findSafeModeRisk,
  isProvenToServe,
  mayLackDataNodesOf,
} from '@baton/zkfc'
import type { Obstacle, SafeModeRisk, ServingFacts } from '@baton/zkfc'
import { valueOf } from './answers.ts'
import type { NameNodeFacts } from './facts.ts'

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

/** Returns why a NameNode is not ready. Undefined if it is ready or does not report its state. */
export function whyNotReady(
  node: NameNodeFacts,
  all: readonly NameNodeFacts[],
): Obstacle | undefined {
  if (node.status.kind !== 'answered') return undefined
  return findObstacle(toServingFacts(node), all.map(toServingFacts))
}

/** Returns the protection of safe mode that would end if `node`, a standby, took over. */
export function findRiskOfTakeover(
  node: NameNodeFacts,
  all: readonly NameNodeFacts[],
): SafeModeRisk | undefined {
  const active = all.find(({ status }) => valueOf(status)?.state === 'active')
  if (active === undefined || valueOf(node.status)?.state !== 'standby') return undefined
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
export function findDueHandover(nameNodes: readonly NameNodeFacts[]): DueHandover | undefined {
  const all = nameNodes.map(toServingFacts)
  const from = nameNodes.find(({ status }) => valueOf(status)?.state === 'active')
  const to = nameNodes.find(node => isProvenToServe(toServingFacts(node), all))
  const reason = from && findReasonToHandOver(toServingFacts(from), all)
  if (from === undefined || to === undefined || reason === undefined) return undefined
  const isPartial =
    reason.kind === 'noDataNodes' && mayLackDataNodesOf(toServingFacts(from), toServingFacts(to))
  return { from, to, reason, isPartial }
}

/** Returns how many edits `node` lacks compared with `active`, or undefined if that is unknown. */
export function countMissingEdits(node: NameNodeFacts, active: NameNodeFacts): number | undefined {
  const [own, newest] = [valueOf(node.lastTxid), valueOf(active.lastTxid)]
  // The NameNodes were queried at slightly different times, so the difference can be negative.
  return own === undefined || newest === undefined ? undefined : Math.max(0, newest - own)
}
