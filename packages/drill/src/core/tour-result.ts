/** Judges the measurements of a demo or drill: did the guarantees hold? */
import { narrateEvent, dividePhases, roleChanges, totalPhases } from '@baton/zkfc'
import type { ControllerEvent, PhaseTotals } from '@baton/zkfc'

/**
 * One row of the demo's result table, which describes one fault. A duration is undefined if the
 * failover did not have that phase.
 */
export interface TourRow {
  readonly event: string
  readonly from: string
  readonly to: string
  readonly detectionMs: number | undefined
  readonly fencingMs: number | undefined
  readonly activationMs: number | undefined
  readonly writeOutageMs: number
  /**
   * The number of unnecessary failovers, not counting a failover that the fault was meant to cause.
   */
  readonly falseFailoverCount: number
  readonly kept: boolean
}

export interface TourResult {
  readonly rows: readonly TourRow[]
  /** The time from the start of the first process to the end of the last step. */
  readonly totalMs: number
  readonly acknowledgedCount: number
  readonly lostCount: number
  readonly twoActiveCount: number
  /** Descriptions of the guarantees that were violated. */
  readonly broken: readonly string[]
}

/** The measurements from all steps of a demo or drill. */
export interface TourFindings {
  readonly steps: readonly StepFindings[]
  readonly totalMs: number
  readonly acknowledgedCount: number
  /** Acknowledged writes that are missing on the active NameNode. */
  readonly lost: readonly string[]
  /** The number of polls in which two NameNodes reported that they were active. */
  readonly twoActiveCount: number
}

export interface StepFindings {
  readonly row: Omit<TourRow, 'kept'>
  /** The NameNode that should be active after the step. */
  readonly expected: string
  /**
   * Descriptions of the cases in which a controller unexpectedly lost its ZooKeeper session or left
   * the election during this step.
   */
  readonly losses: readonly string[]
}

export function judge(findings: TourFindings): TourResult {
  const { steps, totalMs, acknowledgedCount, lost, twoActiveCount } = findings
  const broken = steps.flatMap(brokenIn)
  if (lost.length > 0) broken.push(`${lost.length} acknowledged writes are lost: ${lost[0]} …`)
  if (twoActiveCount > 0) broken.push('two NameNodes were active at the same time')
  const rows = steps.map(step => ({ ...step.row, kept: brokenIn(step).length === 0 }))
  return { rows, totalMs, acknowledgedCount, lostCount: lost.length, twoActiveCount, broken }
}

function brokenIn({ row, expected, losses }: StepFindings): string[] {
  const moved = row.to === expected ? [] : [`${row.to} is active instead of ${expected}`]
  const { falseFailoverCount: count } = row
  const extra = count === 0 ? [] : [`unnecessary failovers: ${count}`]
  return [...moved, ...extra, ...losses].map(text => `${row.event}: ${text}`)
}

/**
 * Measures the phases of the failover after `faultAt` as `baton explain` does. Only a drill knows the
 * moment of the fault, so its detection is exact.
 */
export function measurePhases(events: readonly ControllerEvent[], faultAt: number): PhaseTotals {
  const change = roleChanges(events).findLast(({ events: steps }) =>
    steps.some(({ kind, at }) => kind === 'activationEnded' && at >= faultAt),
  )
  const sinceFault = totalPhases(change === undefined ? [] : dividePhases(change, faultAt))
  const recorded = change?.withoutActive ? totalPhases(dividePhases(change)) : sinceFault
  // Hadoop's controller records no takeover, but the old controller may have noticed the fault.
  const noticed = events.find(({ kind, at }) => at >= faultAt && DETECTIONS.has(kind))
  return { ...recorded, detectionMs: sinceFault.detectionMs ?? (noticed && noticed.at - faultAt) }
}

/**
 * The kinds of events that show that a fault was detected: a controller leaves the election, is
 * asked to cede the active role, or acquires the election lock.
 */
const DETECTIONS: ReadonlySet<string> = new Set(['electionLeft', 'cedeRequested', 'lockAcquired'])

/** Lists the events after `faultAt` in which a controller lost its session or left the election. */
export function findSessionLosses(
  events: readonly ControllerEvent[],
  faultAt: number,
): readonly string[] {
  return events
    .filter(event => event.at >= faultAt)
    .filter(event => LOSSES.has(event.kind === 'sessionChanged' ? event.state : event.kind))
    .map(event => `${event.namenodeId}: ${narrateEvent(event)}`)
}

const LOSSES: ReadonlySet<string> = new Set([
  'expired',
  'lockLost',
  'electionLeft',
  'failoverEnded',
  'fencingStarted',
])
