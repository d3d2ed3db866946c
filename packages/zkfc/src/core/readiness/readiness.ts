/*
 * The obstacles that keep a NameNode from serving clients at once. They apply to the active NameNode,
 * and are a part of the definition of "can take over" in `takeover.ts`.
 *
 * | obstacle        | the NameNode                                                           |
 * | safeMode        | is in a safe mode that it never leaves by itself, such as a manual one |
 * | noDataNodes     | gets no heartbeats, although another NameNode does                     |
 * | startupSafeMode | is waiting for block reports after its start                           |
 * | fewDataNodes    | gets heartbeats from less than half as many DataNodes as another one   |
 * | lag             | lacks more than `LAG_TXNS_MAX` edits                                   |
 *
 * A fact that is unknown is never an obstacle. Contact with the DataNodes is judged by comparing
 * the NameNodes, so it is no obstacle in a cluster whose DataNodes are all down or do not exist.
 */
import { classifySafeMode } from '@baton/hadoop'
import type { DataNodeContact, ObservedStatus } from '@baton/hadoop'
import { maxOf } from '@baton/runtime'

/** What a NameNode reports about itself. A field is undefined if its query failed. */
export interface ServingFacts {
  readonly id: string
  readonly status: ObservedStatus | undefined
  /** The NameNode's safe mode message, or an empty text if it is not in safe mode. */
  readonly safeMode: string | undefined
  readonly dataNodes: DataNodeContact | undefined
  readonly lastTxid: number | undefined
  /** The block reports that a standby has queued. They are read only if the guard needs them. */
  readonly pendingReportCount?: number | undefined
}

export const NO_FACTS = {
  status: undefined,
  safeMode: undefined,
  dataNodes: undefined,
  lastTxid: undefined,
}

export interface Obstacle {
  readonly kind:
    | 'safeMode'
    | 'noDataNodes'
    | 'startupSafeMode'
    | 'fewDataNodes'
    | 'lag'
    | 'journalNodes'
    | 'journalNodeName'
    | 'edits'
    | 'disk'
    | 'nameDirectories'
    | 'localSegment'
    | 'journalWebPorts'
    | 'upgrade'
    | 'electionAcl'
    | 'breadcrumbAcl'
    | 'unknownNameNode'
    | 'manualFailover'
    | 'rights'
    | 'namespace'
    | 'fencing'
    | 'election'
    | 'paused'
  /** A short sentence, such as "no DataNode reaches nn2". */
  readonly text: string
}

/**
 * A standby that lacks more edits than this needs about a minute or more to become active. Unless it
 * tails in-progress edits, every standby lacks the edits since the last roll of the edit log.
 */
export const LAG_TXNS_MAX = 1_000_000

/** Returns why `node` is not ready, or undefined if it is. `all` are the NameNodes to compare. */
export function findObstacle(
  node: ServingFacts,
  all: readonly ServingFacts[],
): Obstacle | undefined {
  const { id, lastTxid } = node
  const safeMode = safeModeMessage(node)
  const endsByItself = classifySafeMode(safeMode) === 'startup'
  if (safeMode !== '' && !endsByItself) return { kind: 'safeMode', text: `${id} is in safe mode` }
  const mostHeard = Math.max(0, maxOf(all.map(other => other.dataNodes?.heardCount ?? 0)))
  const heard = knownContact(node)?.heardCount ?? mostHeard
  if (heard === 0 && mostHeard > 0) {
    return { kind: 'noDataNodes', text: `no DataNode reaches ${id}` }
  }
  if (safeMode !== '') return { kind: 'startupSafeMode', text: `${id} is in startup safe mode` }
  if (heard < mostHeard / 2) {
    return { kind: 'fewDataNodes', text: `only ${heard} of ${mostHeard} DataNodes reach ${id}` }
  }
  const newestTxid = Math.max(0, maxOf(all.map(other => other.lastTxid ?? 0)))
  const behindTxns = newestTxid - (lastTxid ?? newestTxid)
  if (behindTxns > LAG_TXNS_MAX) return { kind: 'lag', text: `${id} lacks ${behindTxns} edits` }
  return undefined
}

/** A busy NameNode processes no heartbeats, so it does not know which DataNodes reach it. */
export function knownContact({ status, dataNodes }: ServingFacts): DataNodeContact | undefined {
  return status?.isBusy ? undefined : dataNodes
}

/** A standby also reports safe mode through HAServiceProtocol, which needs no web port. */
export function safeModeMessage({ status, safeMode = '' }: ServingFacts): string {
  const isRefusing = status?.state === 'standby' && !status.readyToBecomeActive
  return isRefusing ? (status.notReadyReason ?? 'it is not ready') : safeMode
}

/**
 * Returns why the active NameNode cannot serve blocks, if a failover may cure that. Safe mode that
 * an administrator has entered is never such a reason.
 */
export function findReasonToHandOver(
  active: ServingFacts,
  all: readonly ServingFacts[],
): Obstacle | undefined {
  const obstacle = findObstacle(active, all)
  const isCurable = obstacle?.kind === 'noDataNodes' || obstacle?.kind === 'startupSafeMode'
  return isCurable ? obstacle : undefined
}

/** In a large cluster, this share of the DataNodes may die during a fault for reasons of their own. */
const DYING_SHARE = 0.01

/**
 * True unless `standby` is known to hear the DataNodes that `active` has lost. After a handover to
 * such a standby, blocks would still be missing when the active NameNode's network is repaired.
 */
export function mayLackDataNodesOf(active: ServingFacts, standby: ServingFacts): boolean {
  const heard = new Set(standby.dataNodes?.heardNames)
  const lost = active.dataNodes?.lostNames
  if (lost === undefined) return true
  return lost.filter(name => !heard.has(name)).length > lost.length * DYING_SHARE
}

/**
 * True if a NameNode is known to get heartbeats. Taking the role from a running NameNode needs this
 * evidence: after a cold start, a standby whose image has no blocks leaves safe mode before any
 * DataNode has registered.
 */
export function hearsDataNodes({ dataNodes }: Pick<ServingFacts, 'dataNodes'>): boolean {
  return (dataNodes?.heardCount ?? 0) > 0
}
