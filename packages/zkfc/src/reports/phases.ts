/** Divides a failover into its phases, for `baton explain`, `baton drill` and the console alike. */
import { durationText } from '@baton/runtime'
import type { ControllerEvent } from '../core/events.ts'
import { withoutActiveText } from './describe-change.ts'
import { isServingAgain, type RoleChange, type WithoutActive } from './role-changes.ts'

/** Each phase is named after the event that ends it. */
const PHASE_NAMES = ['seen', 'locked', 'steppedDown', 'fenced', 'activated'] as const
type PhaseName = (typeof PHASE_NAMES)[number]

export interface FailoverPhase {
  readonly name: PhaseName
  readonly durationMs: number
}

/** The three figures that people see. One is undefined if the failover had no such phase. */
export interface PhaseTotals {
  readonly detectionMs: number | undefined
  readonly fencingMs: number | undefined
  readonly activationMs: number | undefined
}

/**
 * Returns phases that add up to the observed outage, or to the time since `faultAt` if the caller
 * knows that moment. Returns none unless a NameNode was activated. A failed attempt, and the wait
 * after it, count for the phase that has failed.
 */
export function dividePhases(change: RoleChange, faultAt?: number): readonly FailoverPhase[] {
  const { events, to, withoutActive } = change
  const end = events.findLast(isServingAgain)
  if (end?.kind !== 'activationEnded' || end.namenodeId !== to) return []
  let reachedAt = faultAt ?? (withoutActive && end.at - observedMs(withoutActive))
  if (reachedAt === undefined) return []
  const sums = new Map<PhaseName, number>()
  let previous: PhaseName | undefined
  for (const event of events.slice(0, events.indexOf(end) + 1)) {
    const name = phaseEndedBy(event, previous, change)
    if (name === undefined) continue
    // The hosts' clocks may differ, and a phase may end while the old NameNode still serves.
    const durationMs = Math.max(0, Math.min(event.at, end.at) - reachedAt)
    sums.set(name, (sums.get(name) ?? 0) + durationMs)
    reachedAt += durationMs
    previous = name
  }
  return PHASE_NAMES.flatMap(name => {
    const durationMs = sums.get(name)
    return durationMs === undefined ? [] : { name, durationMs }
  })
}

function observedMs({ precision, leastMs, durationMs }: WithoutActive): number {
  return precision === 'between' ? leastMs : durationMs
}

function phaseEndedBy(
  event: ControllerEvent,
  previous: PhaseName | undefined,
  { from }: RoleChange,
): PhaseName | undefined {
  switch (event.kind) {
    case 'healthChanged': {
      // Once another controller has the lock, bad health may be the result of its fencing.
      const isFirstSign = previous === undefined && event.namenodeId === from
      return isFirstSign && event.to !== 'healthy' ? 'seen' : undefined
    }
    case 'lockAcquired':
      return previous === undefined || previous === 'seen' ? 'locked' : previous
    case 'gracefulFenceEnded':
      return event.ok ? 'steppedDown' : 'fenced'
    case 'fencingEnded':
      return 'fenced'
    case 'activationEnded':
      return 'activated'
    default:
      return undefined
  }
}

export function totalPhases(phases: readonly FailoverPhase[]): PhaseTotals {
  const total = (...names: readonly PhaseName[]): number | undefined => {
    const found = phases.filter(({ name }) => names.includes(name))
    if (found.length === 0) return undefined
    return Math.round(found.reduce((sum, { durationMs }) => sum + durationMs, 0))
  }
  return {
    detectionMs: total('seen', 'locked'),
    fencingMs: total('steppedDown', 'fenced'),
    activationMs: total('activated'),
  }
}

/** Says in one sentence how long each phase took. Returns undefined if that is unknown. */
export function describePhases(change: RoleChange): string | undefined {
  const { fencingMs, activationMs } = totalPhases(dividePhases(change))
  if (activationMs === undefined || change.withoutActive === undefined) return undefined
  const first = describeFirstPhase(change.withoutActive, (fencingMs ?? 0) + activationMs)
  const fencing = fencingMs === undefined ? '' : `, fencing ${durationText(fencingMs)}`
  return `${nameFirstPhase(change)} took ${first}${fencing}, and activation ${durationText(activationMs)}`
}

function nameFirstPhase({ events }: RoleChange): string {
  const kinds = new Set(events.map(({ kind }) => kind))
  if (kinds.has('resumed')) return 'Detection and the pause'
  const isRequested = kinds.has('gracefulFailoverRequested') || kinds.has('cedeRequested')
  return isRequested ? 'The handover' : 'Detection'
}

/** The first phase is only as exact as the start of the outage. `laterMs` is the rest of the outage. */
function describeFirstPhase(outage: WithoutActive, laterMs: number): string {
  const before = (ms: number): number => Math.max(0, ms - laterMs)
  const { precision, ifHostFailed } = outage
  if (ifHostFailed !== undefined) return `about ${durationText(before(ifHostFailed.durationMs))}`
  const durationMs = before(outage.durationMs)
  if (precision === 'least' && durationMs === 0) return 'an unknown time'
  return withoutActiveText({ precision, durationMs, leastMs: before(outage.leastMs) })
}
