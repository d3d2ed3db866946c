/** What controllers told, as the page shows it: each change of the active NameNode with its phases. */
import { durationText } from '@baton/runtime'
import {
  describeChange,
  describeDeed,
  fencingOutput,
  roleChanges,
  whyNot,
  withoutActiveText,
} from '@baton/zkfc'
import type { ControllerEvent, NameNodeIds, RoleChange } from '@baton/zkfc'
import { activePeriodsOf, type ActivePeriod } from './active-periods.ts'

/** How many are shown of each nameservice. `baton history` lists the others. */
const FAILOVERS_MAX = 30
/** How many steps of one failover are shown: a round of tries that fail may go on for hours. */
const STEPS_MAX = 60

export interface ConsoleHistory {
  /** Why something is missing here, and what to do. */
  readonly problems: readonly string[]
  /** The newest first. */
  readonly failovers: readonly Failover[]
  /** Who was active when. Programs that read the JSON know it by this name. */
  readonly turns: readonly ActivePeriod[]
  /** Nameservices of other clusters, whose parts are not asked. */
  readonly heard: readonly HeardNameservice[]
}

/** A nameservice that is known by what its controllers wrote into Redis alone. */
export interface HeardNameservice {
  readonly nameservice: string
  /** When a controller told something last. */
  readonly atMs: number
  readonly active: string | null
  readonly nameNodes: readonly HeardNameNode[]
}

export interface HeardNameNode {
  readonly id: string
  readonly sinceMs: number
  /** Why it is active, or is not, and what a person can do. */
  readonly reason: string
  readonly advice: string | null
}

export interface Failover {
  readonly nameservice: string
  /** Times here are wall times, ms since 1970. */
  readonly atMs: number
  /** `null`, here and below: nobody, or not known. */
  readonly from: string | null
  readonly to: string | null
  /** The whole failover in a sentence or two. */
  readonly text: string
  /** What began the failover. */
  readonly why: string
  /** The method that fenced the old active; null: none had to, or could. */
  readonly fencedBy: string | null
  /** Tries to make a NameNode active that failed. */
  readonly failedCount: number
  readonly isOver: boolean
  /** How long no NameNode was active. */
  readonly outage: Outage | null
  readonly phases: readonly Phase[]
  readonly steps: readonly Step[]
  /** How many steps are left out between the first and the last. */
  readonly omittedCount: number
}

export interface Outage {
  /** The longest that it can have been, or all that is known of it. */
  readonly durationMs: number
  /** The part of that which somebody saw. */
  readonly seenMs: number
  readonly text: string
}

/** It ends when the old active was seen to be gone, the lock was won, … */
export interface Phase {
  readonly name: 'seen' | 'locked' | 'steppedDown' | 'fenced' | 'activated'
  readonly durationMs: number
  readonly text: string
}

export interface Step {
  readonly atMs: number
  /** The NameNode whose controller tells it. */
  readonly who: string
  readonly what: string
  /** What a fencing method wrote. */
  readonly output: readonly string[]
}

/**
 * All that the page shows of the past. `nodes`: the NameNodes of the nameservices that are asked
 * themselves.
 */
export function historyOf(
  events: readonly ControllerEvent[],
  nodes: NameNodeIds,
  problems: readonly string[],
): ConsoleHistory {
  const changes = roleChanges(events, nodes)
  const counts = new Map<string, number>()
  const newest = changes.toReversed().filter(({ nameserviceId }) => {
    const count = (counts.get(nameserviceId) ?? 0) + 1
    counts.set(nameserviceId, count)
    return count <= FAILOVERS_MAX
  })
  const periods = activePeriodsOf(changes)
  const others = events.filter(({ nameserviceId }) => !Object.hasOwn(nodes, nameserviceId))
  const failovers = newest.map(failoverOf)
  return { problems, failovers, turns: periods, heard: heardOf(others, periods) }
}

function heardOf(
  events: readonly ControllerEvent[],
  periods: readonly ActivePeriod[],
): readonly HeardNameservice[] {
  const last = new Map(events.map(({ nameserviceId, at }) => [nameserviceId, at]))
  const findings = whyNot(events)
  return [...last].map(([nameservice, atMs]) => ({
    nameservice,
    atMs,
    active:
      periods.find(one => one.nameservice === nameservice && one.untilMs === null)?.namenode ??
      null,
    nameNodes: findings
      .filter(({ nameserviceId }) => nameserviceId === nameservice)
      .map(({ namenodeId, since, reason, advice = null }) => {
        return { id: namenodeId, sinceMs: since, reason, advice }
      }),
  }))
}

function failoverOf(change: RoleChange): Failover {
  const { nameserviceId, at, from = null, to = null, endedAt, events } = change
  const { why, fencedBy = null, failedCount } = change
  const told = events.length <= STEPS_MAX ? events : endsOf(events)
  return {
    nameservice: nameserviceId,
    atMs: at,
    ...{ from, to },
    text: describeChange(change),
    ...{ why, fencedBy, failedCount },
    isOver: to !== null || endedAt !== undefined,
    outage: outageOf(change),
    phases: phasesOf(change),
    steps: told.map(event => ({
      atMs: event.at,
      who: event.namenodeId,
      what: describeDeed(event),
      output: fencingOutput(event),
    })),
    omittedCount: events.length - told.length,
  }
}

function outageOf({ withoutActive }: RoleChange): Outage | null {
  if (withoutActive === undefined) return null
  const { durationMs, leastMs: seenMs } = withoutActive
  return { durationMs, seenMs, text: withoutActiveText(withoutActive) }
}

function endsOf(events: readonly ControllerEvent[]): readonly ControllerEvent[] {
  return [...events.slice(0, STEPS_MAX / 2), ...events.slice(-STEPS_MAX / 2)]
}

type Mark = readonly [name: Phase['name'], isIt: (event: ControllerEvent) => boolean]

/** The moments that end a phase; a later try counts more than the one that failed before it. */
function marksOf({ from, to }: RoleChange): readonly Mark[] {
  const isNext = (event: ControllerEvent): boolean => event.namenodeId === to
  return [
    ['seen', e => e.kind === 'healthChanged' && e.namenodeId === from && e.to !== 'healthy'],
    ['locked', e => e.kind === 'lockAcquired' && isNext(e)],
    ['steppedDown', e => e.kind === 'gracefulFenceEnded' && e.ok && isNext(e)],
    ['fenced', e => e.kind === 'fencingEnded' && e.ok && isNext(e)],
    ['activated', e => e.kind === 'activationEnded' && e.outcome === 'active' && isNext(e)],
  ]
}

/** They begin when the old active ceased to be. Clocks of two hosts may differ: no phase is below zero. */
function phasesOf(change: RoleChange): readonly Phase[] {
  const { withoutActive, events } = change
  const found = marksOf(change).flatMap(([name, isIt]) => {
    const event = name === 'seen' ? events.find(isIt) : events.findLast(isIt)
    return event === undefined ? [] : [{ name, at: event.at }]
  })
  const end = found.at(-1)
  if (end?.name !== 'activated' || withoutActive === undefined) return []
  // What nobody saw has no phases.
  const { precision, durationMs, leastMs } = withoutActive
  let last = end.at - (precision === 'between' ? leastMs : durationMs)
  return found.map(mark => {
    const durationMs = Math.max(0, Math.min(mark.at, end.at) - last)
    last += durationMs
    return { name: mark.name, durationMs, text: durationText(durationMs) }
  })
}
