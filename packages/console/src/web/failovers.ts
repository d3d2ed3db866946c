/** Turns the controllers' events into the page's list of failovers and their phases. */
import { commandCompleter, completeFields, Configuration } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { durationText } from '@baton/runtime'
import {
  describeChange,
  describeClientWait,
  describeFencing,
  describePhases,
  narrateEvent,
  dividePhases,
  fencingOutput,
  listStalls,
  roleChanges,
  whyNot,
  withoutActiveText,
} from '@baton/zkfc'
import type {
  AutomaticAction,
  ControllerEvent,
  FailoverPhase,
  NameNodeIds,
  PastStall,
  RoleChange,
} from '@baton/zkfc'
import { toActivePeriods, type ActivePeriod } from '@baton/diagnosis/status'

/** How many failovers are shown per nameservice. `baton history` lists the older ones. */
const FAILOVERS_MAX = 30
const STALLS_MAX = 100
/**
 * The most steps that are shown for one failover. A failover that keeps failing can add steps for
 * hours.
 */
const STEPS_MAX = 60

export interface ConsoleHistory {
  /** Messages that explain why the history may be incomplete, and what to do. */
  readonly problems: readonly string[]
  /** What the history of single nameservices lacks. */
  readonly gaps: readonly Gap[]
  /** Sorted with the newest first. */
  readonly failovers: readonly Failover[]
  /** The newest stalls of all nameservices, the newest first. */
  readonly stalls: readonly PastStall[]
  /**
   * The periods in which each NameNode was active. The field keeps the name `turns`, because that
   * name is part of the JSON output.
   */
  readonly turns: readonly ActivePeriod[]
  /** The nameservices of other clusters, whose components are not queried. */
  readonly heard: readonly HeardNameservice[]
  /** True while Redis cannot be read, so that `heard` may be outdated. */
  readonly isHeardOld?: boolean
}

export interface Gap {
  readonly nameservice: string
  readonly text: string
}

/** A nameservice that is known only from the events that its controllers wrote to Redis. */
export interface HeardNameservice {
  readonly nameservice: string
  /** The time of the last event. */
  readonly atMs: number
  readonly active: string | null
  readonly nameNodes: readonly HeardNameNode[]
}

export interface HeardNameNode {
  readonly id: string
  readonly sinceMs: number
  /** Why the NameNode is or is not active. */
  readonly reason: string
  readonly advice: string | null
}

export interface Failover {
  readonly nameservice: string
  /** The time at which the failover began, in ms since 1970. */
  readonly atMs: number
  /** The old and the new active NameNode. Null if there is none, or it is unknown. */
  readonly from: string | null
  readonly to: string | null
  /** A summary of the failover in one or two sentences. */
  readonly text: string
  /** The cause of the failover. */
  readonly why: string
  /** The method that fenced the old active NameNode. Null if none was needed or none succeeded. */
  readonly fencedBy: string | null
  /** Names every method that has acted on the old active NameNode. Null if none has. */
  readonly fencing: string | null
  /** Says how long applications may wait after a takeover from a silent host. Otherwise null. */
  readonly clientWait: string | null
  /** The freezes, kills and takeovers by the lease, the oldest first. A kill may come much later. */
  readonly actions: readonly AutomaticAction[]
  /** True for a requested handover of the role that has needed no fencing and has not failed. */
  readonly isPlanned: boolean
  /**
   * True if the old controller has released the role cleanly, but its events are missing. A controller
   * that hands over as it stops may exit before anybody has fetched them.
   */
  readonly mayBePlanned: boolean
  /** True if the old NameNode has stepped down on request, so that a later failure is not its own. */
  readonly hasSteppedDown: boolean
  /** The NameNode that was asked to take over, or else the first whose controller got the lock. */
  readonly target: { readonly id: string; readonly lockedAtMs: number | null } | null
  /** The number of failed attempts to make a NameNode active. */
  readonly failedCount: number
  readonly isOver: boolean
  /** How long no NameNode was active. */
  readonly outage: Outage | null
  readonly phases: readonly Phase[]
  /** The sentence about the phases that `baton explain` prints too. Null if they are unknown. */
  readonly phasesText: string | null
  readonly steps: readonly Step[]
  /** How many steps are omitted from the middle of `steps`. */
  readonly omittedCount: number
}

export interface Outage {
  /**
   * The duration of the outage. If no controller saw the outage begin, this is the longest duration
   * that is possible.
   */
  readonly durationMs: number
  /** The part of `durationMs` that a controller observed. */
  readonly seenMs: number
  /** About how long the outage lasted if a host has failed. `durationMs` is then a lower bound. */
  readonly estimatedMs?: number
  readonly text: string
}

export interface Phase extends FailoverPhase {
  readonly text: string
}

export interface Step {
  readonly atMs: number
  /** The id of the NameNode whose controller recorded the step. */
  readonly who: string
  readonly what: string
  /** The output of a fencing method. */
  readonly output: readonly string[]
}

/**
 * Builds the failover history that the page shows. `nodes` lists the NameNodes of the nameservices
 * that the console queries directly. Other nameservices are known only from their events, and are
 * summarized in the result's field `heard`.
 */
export function buildConsoleHistory(
  events: readonly ControllerEvent[],
  nodes: NameNodeIds,
  problems: readonly string[],
  gaps: readonly Gap[] = [],
): ConsoleHistory {
  const changes = roleChanges(events, nodes)
  const counts = new Map<string, number>()
  const newest = changes.toReversed().filter(({ nameserviceId }) => {
    const count = (counts.get(nameserviceId) ?? 0) + 1
    counts.set(nameserviceId, count)
    return count <= FAILOVERS_MAX
  })
  const periods = toActivePeriods(changes)
  const others = events.filter(({ nameserviceId }) => !Object.hasOwn(nodes, nameserviceId))
  const failovers = newest.map(change => toFailover(change, events))
  const allStalls = listStalls(events)
  const stalls = allStalls.slice(-STALLS_MAX).toReversed()
  const omit = (nameservice: string, what: string): Gap => {
    return { nameservice, text: `${what}. ${batonCmd('history')} lists the older ones` }
  }
  const withOlderStalls = new Set(allStalls.slice(0, -STALLS_MAX).map(one => one.nameserviceId))
  const omissions = [
    ...[...counts]
      .filter(([, count]) => count > FAILOVERS_MAX)
      .map(([id, count]) =>
        omit(id, `this list has only the newest ${FAILOVERS_MAX} of ${count} entries`),
      ),
    ...[...withOlderStalls].map(id => omit(id, 'only the newest stalls are shown')),
  ]
  return {
    problems,
    gaps: [...gaps, ...omissions],
    failovers,
    stalls,
    turns: periods,
    heard: summarizeOtherClusters(others, periods),
  }
}

/** Makes the commands in each part of the history act on the nameservice of that part. */
export function withCompleteCommands(history: ConsoleHistory, conf: Configuration): ConsoleHistory {
  const failovers = history.failovers.map(one => {
    const complete = commandCompleter(conf, one.nameservice)
    const steps = one.steps.map(step => completeFields(complete, step, ['what']))
    return { ...completeFields(complete, one, ['why']), steps }
  })
  const stalls = history.stalls.map(one =>
    completeFields(commandCompleter(conf, one.nameserviceId), one, ['advice']),
  )
  // The commands for another cluster run on its hosts, which have files of their own.
  const heard = history.heard.map(one => {
    const complete = commandCompleter(Configuration.fromEntries([]), one.nameservice)
    const nameNodes = one.nameNodes.map(({ advice, ...node }) => {
      return { ...node, advice: advice && complete(advice) }
    })
    return { ...one, nameNodes }
  })
  const gaps = history.gaps.map(one =>
    completeFields(commandCompleter(conf, one.nameservice), one, ['text']),
  )
  return { ...history, gaps, failovers, stalls, heard }
}

function summarizeOtherClusters(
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

function toFailover(change: RoleChange, allEvents: readonly ControllerEvent[]): Failover {
  const { nameserviceId, at, from = null, to = null, endedAt, events } = change
  const { why, fencedBy = null, failedCount, actions } = change
  const isSmooth = failedCount === 0 && actions.length === 0 && !events.some(isTrouble)
  const shown = events.length <= STEPS_MAX ? events : keepFirstAndLast(events)
  return {
    nameservice: nameserviceId,
    atMs: at,
    from,
    to,
    text: describeChange(change),
    why,
    fencedBy,
    fencing: describeFencing(change) ?? null,
    clientWait: describeClientWait(change) ?? null,
    actions,
    isPlanned: isSmooth && isRequestedFirst(events),
    mayBePlanned: isSmooth && isReleasedUnheard(change, allEvents),
    hasSteppedDown:
      isRequestedFirst(events) &&
      events.some(one => one.kind === 'standbyEnded' && one.namenodeId === from && one.ok),
    target: findTarget(events),
    failedCount,
    isOver: to !== null || endedAt !== undefined,
    outage: toOutage(change),
    phases: dividePhases(change).map(phase => ({ ...phase, text: durationText(phase.durationMs) })),
    phasesText: describePhases(change) ?? null,
    steps: shown.map(event => ({
      atMs: event.at,
      who: event.namenodeId,
      what: narrateEvent(event),
      output: fencingOutput(event),
    })),
    omittedCount: events.length - shown.length,
  }
}

function isTrouble(event: ControllerEvent): boolean {
  if (event.kind === 'gracefulFailoverEnded') return !event.ok
  return event.kind === 'fencingStarted' || event.kind === 'fencingAttempt'
}

/** A controller also requests a failover by itself, but only after its NameNode has failed. */
function isRequestedFirst(events: readonly ControllerEvent[]): boolean {
  const first = events.find(event => isRequest(event) || event.outage?.why !== undefined)
  return first !== undefined && isRequest(first)
}

function isRequest(event: ControllerEvent): boolean {
  if (event.kind === 'controllerStopping') return event.mode === 'handOver'
  // The events of the old controller may arrive before those of the one that got the request.
  if (event.kind === 'cedeRequested') return event.periodMs > 0
  return event.kind === 'gracefulFailoverRequested'
}

/** The events that show whether a controller waits for the lock of another. */
const LOCK_EVENTS: ReadonlySet<ControllerEvent['kind']> = new Set([
  'lockHeldByOther',
  'lockAcquired',
  'electionLeft',
  'controllerStarted',
])

/** A controller that dies, or whose NameNode may still be active, leaves its breadcrumb behind. */
function isReleasedUnheard({ from, events }: RoleChange, all: readonly ControllerEvent[]): boolean {
  const [first] = events
  if (first?.kind !== 'lockAcquired' || events.some(one => one.namenodeId === from)) return false
  if (events.some(one => one.kind === 'breadcrumbRead' && one.names !== undefined)) return false
  const before = all.findLast(
    ({ at, kind, nameserviceId, namenodeId }) =>
      at < first.at &&
      LOCK_EVENTS.has(kind) &&
      namenodeId === first.namenodeId &&
      nameserviceId === first.nameserviceId,
  )
  return before?.kind === 'lockHeldByOther'
}

function findTarget(events: readonly ControllerEvent[]): Failover['target'] {
  const locks = events.filter(({ kind }) => kind === 'lockAcquired')
  const first = events.find(({ kind }) => kind === 'gracefulFailoverRequested') ?? locks[0]
  if (first === undefined) return null
  const id = first.namenodeId
  return { id, lockedAtMs: locks.find(({ namenodeId }) => namenodeId === id)?.at ?? null }
}

function toOutage({ withoutActive }: RoleChange): Outage | null {
  if (withoutActive === undefined) return null
  const { durationMs, leastMs: seenMs, ifHostFailed } = withoutActive
  const estimate = ifHostFailed && { estimatedMs: ifHostFailed.durationMs }
  return { durationMs, seenMs, ...estimate, text: withoutActiveText(withoutActive) }
}

function keepFirstAndLast(events: readonly ControllerEvent[]): readonly ControllerEvent[] {
  return [...events.slice(0, STEPS_MAX / 2), ...events.slice(-STEPS_MAX / 2)]
}
