import { findOutageStart, type RoleChange } from '@baton/zkfc'

/** How many periods, each with one active NameNode, are kept per nameservice. */
const PERIODS_MAX = 200

/** A period in which one NameNode was active. Times are in ms since 1970. */
export interface ActivePeriod {
  readonly nameservice: string
  readonly namenode: string
  /** Null if the period began before the first known event. */
  readonly fromMs: number | null
  /** Null if the NameNode was still active at the last known event. */
  readonly untilMs: number | null
}

/** Turns role changes into active periods. Both lists are sorted with the oldest first. */
export function toActivePeriods(changes: readonly RoleChange[]): readonly ActivePeriod[] {
  const byNameservice = new Map<string, ActivePeriod[]>()
  for (const change of changes) {
    const periods = byNameservice.get(change.nameserviceId) ?? []
    byNameservice.set(change.nameserviceId, periods)
    const { from, to, withoutActive } = change
    // With only a lower bound, nothing shows that a NameNode that stayed active ever stopped serving.
    const hasGap = withoutActive !== undefined && withoutActive.precision !== 'least'
    if (from === undefined || from !== to || hasGap) follow(periods, change)
  }
  return [...byNameservice.values()].flatMap(periods => periods.slice(-PERIODS_MAX))
}

/**
 * Applies a change of the active NameNode to `periods`. It ends the period of the old active
 * NameNode, and begins a period for the new one.
 */
function follow(periods: ActivePeriod[], change: RoleChange): void {
  const { nameserviceId: nameservice, at, from, to, endedAt = at, withoutActive, events } = change
  const { lastActiveAt = Math.min(at, findOutageStart(events, from)?.at ?? at) } = change
  const activated = events.findLast(e => e.kind === 'activationEnded' && e.outcome === 'active')
  const activeAt = activated?.at ?? endedAt
  const untilMs = withoutActive === undefined ? lastActiveAt : activeAt - withoutActive.durationMs
  const last = periods.at(-1)
  if (last?.untilMs === null) periods[periods.length - 1] = { ...last, untilMs }
  else if (from !== undefined && last === undefined) {
    periods.push({ nameservice, namenode: from, fromMs: null, untilMs })
  }
  if (to !== undefined) periods.push({ nameservice, namenode: to, fromMs: activeAt, untilMs: null })
}
