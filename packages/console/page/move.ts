/**
 * Compares the status with the newest failover. A poll takes time, so the history may be ahead of it,
 * and only the history knows whether a change of roles was planned.
 */
import { isAbout, SWITCHOVER_RULES } from '@baton/diagnosis/findings'
import type { Finding, NameNodeStatus, StatusJson } from '@baton/diagnosis/status'
import type { Failover } from '@baton/console/web'
import { maxOf } from '@baton/runtime'
import { describeHindrance } from './hindrance.ts'

/** A move of the active role that the status alone would misrepresent. */
export interface Move {
  /**
   * `switching`: a planned switchover runs. `settling`: its target is active, and the old NameNode is
   * about to be a standby. `failing` and `replaced`: the status still shows the old NameNode as active.
   */
  readonly stage: 'switching' | 'settling' | 'failing' | 'replaced'
  readonly failover: Failover
  /** The findings of the status, without those about the usual steps of a planned switchover. */
  readonly findings: readonly Finding[]
}

/** A planned switchover may always take this long before it is shown like any other outage. */
const SWITCHOVER_MS = 20_000
/** For this long after an event, a status may still contain answers from before it. */
const ANSWER_AGE_MS_MAX = 2_000
/** The old NameNode's controller is back in the election within this time after a switchover. */
const SETTLES_MS_MAX = 5_000
/** A NameNode answers no RPC while it becomes active. Its controller reports progress within this time. */
const PROGRESS_MS_MAX = 6_000
/** An event that is further ahead of the status than this comes from a host with a wrong clock. */
const AHEAD_MS_MAX = 10_000

/** `past` has the newest failover first. */
export function findMove(status: StatusJson, past: readonly Failover[]): Move | undefined {
  const [newest] = past
  if (newest === undefined || newest.from === null) return undefined
  if (newest.isOver && (newest.to === null || newest.to === newest.from)) return undefined
  if (newest.isPlanned) return findSwitchover(status, newest, allowedMs(past))
  if (!newest.mayBePlanned) return findFailure(status, newest)
  // Only the old NameNode itself can still show that it has stepped down, and has not exited.
  const old = status.nameNodes.find(({ id }) => id === newest.from)
  return old?.state === 'standby' ? findSwitchover(status, newest, allowedMs(past)) : undefined
}

/** True if a planned switchover has not ended in the usual time. */
export function isOverdue(status: StatusJson, past: readonly Failover[]): boolean {
  const [newest] = past
  if (newest?.isPlanned !== true || newest.isOver) return false
  return status.verdict.outcome === 'noneActive' && status.atMs - newest.atMs >= allowedMs(past)
}

/** A large NameNode is slow to become active, so a switchover may take twice its last activation. */
function allowedMs(past: readonly Failover[]): number {
  const last = past
    .flatMap(({ failedCount, phases }) => (failedCount === 0 ? phases : []))
    .find(({ name }) => name === 'activated')
  return Math.max(SWITCHOVER_MS, 2 * (last?.durationMs ?? 0))
}

function findSwitchover(
  status: StatusJson,
  failover: Failover,
  runsMsMax: number,
): Move | undefined {
  const findings = status.findings.filter(one => !isUsualStep(status, one))
  const ageMs = status.atMs - (failover.isOver ? lastSignMs(failover) : failover.atMs)
  if (ageMs < -AHEAD_MS_MAX || findings.some(({ severity }) => severity === 'critical'))
    return undefined
  const next = status.nameNodes.find(({ id, state }) => state === 'active' && id !== failover.from)
  if (next !== undefined) {
    const isRecent = ageMs < (failover.isOver ? SETTLES_MS_MAX : runsMsMax)
    const isSettling = isRecent && findings.length < status.findings.length
    return isSettling
      ? { stage: 'settling', failover: { ...failover, to: next.id }, findings }
      : undefined
  }
  const limitMs = failover.isOver ? ANSWER_AGE_MS_MAX : runsMsMax
  const isRunning = ageMs < limitMs && canSucceed(status, failover)
  return isRunning ? { stage: 'switching', failover, findings } : undefined
}

/** A controller that has died or is cut off records no failure, so only the status shows that. */
function canSucceed(status: StatusJson, { from, target, atMs }: Failover): boolean {
  if (status.findings.some(({ rule }) => rule === 'coordination-down')) return false
  if (describeHindrance(status) !== '') return false
  const isProgressDue = status.atMs - (target?.lockedAtMs ?? atMs) >= PROGRESS_MS_MAX
  return status.nameNodes
    .filter(({ id }) => (target === null ? id !== from : id === target.id))
    .some(node => mayBecomeActive(node, isProgressDue))
}

function mayBecomeActive(node: NameNodeStatus, isProgressDue: boolean): boolean {
  const { state, refusesConnections, controller } = node
  if (state === 'observer' || refusesConnections || !controller?.isAlive) return false
  const hasProgress = (controller.report?.transition?.txid ?? null) !== null
  return state !== null || hasProgress || !isProgressDue
}

function findFailure(status: StatusJson, failover: Failover): Move | undefined {
  const { verdict, findings } = status
  if (verdict.severity === 'critical' || !isActive(status, failover.from)) return undefined
  const signMs = failover.isOver
    ? lastSignMs(failover)
    : maxOf([failover, ...failover.actions].map(({ atMs }) => atMs))
  const ageMs = status.atMs - signMs
  if (ageMs >= ANSWER_AGE_MS_MAX || ageMs <= -AHEAD_MS_MAX) return undefined
  return { stage: failover.isOver ? 'replaced' : 'failing', failover, findings }
}

function isUsualStep({ nameNodes }: StatusJson, finding: Finding): boolean {
  if (finding.rule !== 'not-ready') return SWITCHOVER_RULES.includes(finding.rule)
  const { takeover } = nameNodes.find(({ id }) => isAbout(finding, 'namenode', id)) ?? {}
  return takeover?.obstacles.every(({ kind }) => kind === 'election') === true
}

function isActive({ nameNodes }: StatusJson, id: string | null): boolean {
  return nameNodes.some(node => node.id === id && node.state === 'active')
}

function lastSignMs({ steps, atMs }: Failover): number {
  return steps.at(-1)?.atMs ?? atMs
}
