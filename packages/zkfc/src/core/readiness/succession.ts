/*
 * The controller's decisions that follow from the readiness of the NameNodes. Each takes a survey,
 * which is the result of querying all NameNodes once.
 */
import {
  findReasonToHandOver,
  hearsDataNodes,
  mayLackDataNodesOf,
  safeModeMessage,
} from './readiness.ts'
import type { ServingFacts } from './readiness.ts'
import { findSafeModeRisk } from './safe-mode-guard.ts'

export interface ReadinessSurvey {
  readonly own: ServingFacts
  readonly others: readonly ServingFacts[]
  /**
   * The ids of the other NameNodes that have no obstacle but fencing. They are asked only if our
   * own NameNode has an obstacle, so the list is empty otherwise.
   */
  readonly betterIds: readonly string[]
}

/**
 * True if the cluster has not had an active NameNode outside safe mode since our NameNode started.
 * `before` is the result for the previous survey, or true for the first one.
 */
export function isColdStart(
  { own, others }: Pick<ReadinessSurvey, 'own' | 'others'>,
  before: boolean,
): boolean {
  const active = [own, ...others].find(({ status }) => status?.state === 'active')
  if (active !== undefined) return safeModeMessage(active) !== ''
  return before || own.status === undefined
}

/**
 * True if our standby is not ready, and another standby is ready and would take over. Our
 * controller then lets the other one try the lock first. With two NameNodes this is never the case.
 * Nor is it at a cold start while our standby is in safe mode: only a NameNode that is active when
 * the block reports arrive can notice that it was started from an old image.
 */
export function isOutranked({ own, others, betterIds }: ReadinessSurvey, isCold: boolean): boolean {
  if (isCold && safeModeMessage(own) !== '') return false
  return others.length > 1 && betterIds.length > 0
}

/** The shortest time between two handovers that one controller starts, whatever their result. */
export const HANDOVER_INTERVAL_MS = 600_000
/** If two surveys are further apart than this, nothing is known about the time between them. */
const SURVEY_GAP_MS_MAX = 30_000

export interface HandoverInput extends ReadinessSurvey {
  /**
   * True if our NameNode is active and answers requests, and automatic failover is not paused. A
   * NameNode that is only busy also processes no heartbeats, and must keep its role.
   */
  readonly mayHandOver: boolean
}

export interface HandoverOrder {
  readonly to: string
  readonly reason: string
}

/**
 * Decides when the controller moves the active role away from a NameNode that cannot serve blocks.
 * For `afterMs`, every survey must show that this NameNode cannot serve and that a standby can.
 * A NameNode in safe mode always keeps the role. Startup safe mode never begins a second time, so
 * the controller need not remember whether its NameNode has left it.
 */
export class HandoverPolicy {
  readonly #afterMs: number
  #dueSinceMs = Infinity
  #surveyedAtMs = -Infinity
  #orderedAtMs = -Infinity

  /** With `afterMs` of 0, there is never a handover. */
  constructor(afterMs: number) {
    this.#afterMs = afterMs === 0 ? Infinity : afterMs
  }

  decide(input: HandoverInput, now: number): HandoverOrder | undefined {
    const order = findOrder(input)
    const hasGap = now - this.#surveyedAtMs > SURVEY_GAP_MS_MAX
    this.#surveyedAtMs = now
    if (order === undefined || hasGap) this.#dueSinceMs = Infinity
    if (order === undefined) return undefined
    this.#dueSinceMs = Math.min(this.#dueSinceMs, now)
    if (now - this.#dueSinceMs < this.#afterMs) return undefined
    if (now - this.#orderedAtMs < HANDOVER_INTERVAL_MS) return undefined
    this.#orderedAtMs = now
    return order
  }
}

function findOrder({
  own,
  others,
  betterIds,
  mayHandOver,
}: HandoverInput): HandoverOrder | undefined {
  if (!mayHandOver || own.status?.state !== 'active' || own.safeMode !== '') return undefined
  const reason = findReasonToHandOver(own, [own, ...others])
  const successor = others.find(
    node =>
      betterIds.includes(node.id) &&
      hearsDataNodes(node) &&
      !mayLackDataNodesOf(own, node) &&
      findSafeModeRisk(own, node) === undefined,
  )
  return reason && successor && { to: successor.id, reason: reason.text }
}
