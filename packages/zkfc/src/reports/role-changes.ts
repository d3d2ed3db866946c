import { firstIndex } from '@baton/runtime'
import type { ControllerEvent, EventKind, EventOf, OutageStart } from '../core/events.ts'
import { LEASE_METHOD } from '../core/fencing/method-names.ts'
import { listActions, type AutomaticAction } from './automatic-actions.ts'
import { describeCause, find, findOutageStart, isFailedTry } from './change-cause.ts'
import { ChangeSigns } from './change-signs.ts'
import { addOutages, creditLease } from './older-formats.ts'
import { isLeaving, showsWasActive } from './outage-recorder.ts'
import { joinPeriods, listEndedPauses, type PausePeriod } from './pause-periods.ts'
import { listStalls, stallIn, withStalls } from './stalls.ts'
import { Timeline } from './timeline.ts'
import { afterPauseMs, LockWatch } from './lock-watch.ts'
import type { BeforeLock } from './lock-watch.ts'

/**
 * One change of the active NameNode, as the controllers' events show it. It begins with the first
 * sign that the old active NameNode is failing or stepping down, and ends when the next NameNode is
 * active. A failover request that changed nothing also counts as a change.
 */
export interface RoleChange {
  readonly nameserviceId: string
  /** The wall-clock time of the first event of this change, in ms since 1970. */
  readonly at: number
  /**
   * The time at which the change of the active NameNode ended. Absent if it is not over, or if the
   * events do not show its end.
   */
  readonly endedAt?: number
  /** The NameNode that was active before. Absent if there was none or it is unknown. */
  readonly from?: string
  /** The NameNode that is active afterwards. Absent if there is none or it is unknown. */
  readonly to?: string
  /**
   * The last time at which the old active NameNode (`from`) was known to be active. Its controller
   * stored this time on disk. Present only if no controller saw the NameNode stop being active.
   */
  readonly lastActiveAt?: number
  /** The cause of the change, as a phrase for the operator. */
  readonly why: string
  readonly withoutActive?: WithoutActive
  /** The pauses of `from`, of `to` or of the nameservice that ended during the outage, if any. */
  readonly pauses?: readonly PausePeriod[]
  /** Present if the first controller that got the lock could not reach ZooKeeper during the change. */
  readonly wasDisconnected?: true
  /** The number of failed attempts to activate a NameNode. */
  readonly failedCount: number
  /** The method that fenced the old active. Absent if it was not fenced. */
  readonly fencedBy?: string
  /** The freezes, kills and takeovers by the lease. A kill may come long after the change. */
  readonly actions: readonly AutomaticAction[]
  /** All events during the change, the oldest first. */
  readonly events: readonly ControllerEvent[]
}

/** How long no NameNode was active. */
export interface WithoutActive {
  /**
   * The duration of the outage. If only bounds are known, this is the upper bound, if there is one.
   */
  readonly durationMs: number
  /** The part of the duration that a controller observed. */
  readonly leastMs: number
  /**
   * How exact the duration of the outage is. `least`: it is a lower bound, because the outage began
   * earlier, at an unknown time. `most`: it is an upper bound, because the old active NameNode
   * failed at some time after its last answer. `between`: both bounds are known, but no
   * controller saw the outage begin.
   */
  readonly precision: 'exact' | 'least' | 'most' | 'between'
  /**
   * With `least`: about how long the outage lasted if the old active NameNode's host failed. It is
   * an estimate and not a bound.
   */
  readonly ifHostFailed?: HostFailureEstimate
}

export interface HostFailureEstimate extends Omit<BeforeLock, 'estimateMs'> {
  readonly durationMs: number
}

/**
 * The NameNode ids by nameservice. If an event does not name the lock holder and there are only two
 * NameNodes, the holder must be the other one.
 */
export type NameNodeIds = Readonly<Record<string, readonly string[]>>

interface Draft {
  readonly from: string | undefined
  /**
   * The event with which the old active NameNode's controller restarted. Set only if that
   * controller has not seen its NameNode active since.
   */
  readonly unseen: Started | undefined
  readonly events: ControllerEvent[]
  /** Set only if the first sign of the change is that another controller got the lock. */
  readonly beforeLock?: BeforeLock | undefined
  /** True if the change began just after the end of a pause. */
  readonly isAfterPause?: boolean
  /** Set when the first controller gets the lock. */
  wasDisconnected?: boolean
}

/**
 * The kinds of event that can be the first sign of a failover. They are ignored if the active
 * NameNode does not change afterwards.
 */
const FORERUNNERS: ReadonlySet<EventKind> = new Set([
  'healthConnectionEnded',
  'silenceJudged',
  'stateMismatch',
])
const FORERUNNER_MS_MAX = 10_000

/**
 * The controller of the active NameNode may win the lock again, for example after a restart or a
 * pause. That alone is not a change of the active NameNode. It becomes one if one of these
 * events follows. They show that another NameNode was active meanwhile, or that the NameNode
 * has to be activated again.
 */
function isConfirming(event: ControllerEvent): boolean {
  if (event.kind === 'breadcrumbRead') return event.names !== undefined
  return event.kind === 'activationStarted' || event.kind === 'activationEnded'
}

/**
 * Groups the events of one or more controllers into changes of the active NameNode. Both the events
 * and the changes are ordered by time.
 */
export function roleChanges(
  events: readonly ControllerEvent[],
  nodes: NameNodeIds = {},
): readonly RoleChange[] {
  const byNameservice = new Map<string, ControllerEvent[]>()
  for (const event of events) {
    const own = byNameservice.get(event.nameserviceId)
    if (own === undefined) byNameservice.set(event.nameserviceId, [event])
    else own.push(event)
  }
  return [...byNameservice.values()]
    .flatMap(own => findChanges(own, nodes))
    .sort((a, b) => a.at - b.at)
}

/** Finds the changes in the events of one nameservice. */
function findChanges(
  events: readonly ControllerEvent[],
  nodes: NameNodeIds,
): readonly RoleChange[] {
  const staleLocks = staleLocksIn(events, nodes)
  const relevant = addOutages(creditLease(events)).filter(
    event => !staleLocks.has(event) && stallIn(event) === undefined,
  )
  const finder = new ChangeFinder(nodes, events)
  for (const event of relevant) finder.take(event)
  const changes = finder.end()
  assignActions(changes, listActions(relevant))
  return withStalls(withPauses(changes, events), listStalls(events))
}

/** Adds the pauses that have kept the next active NameNode's controller from acting. */
function withPauses(
  changes: readonly RoleChange[],
  events: readonly ControllerEvent[],
): readonly RoleChange[] {
  const all = listEndedPauses(events).toSorted((a, b) => a.untilAt - b.untilAt)
  const firstAfter = (at: number): number => firstIndex(all, ({ untilAt }) => untilAt > at)
  return changes.map(change => {
    const { from, to, withoutActive } = change
    const endAt = change.events.findLast(isServingAgain)?.at
    if (withoutActive === undefined || endAt === undefined) return change
    // If the start is unknown, the first sign of the outage may follow the end of the pause.
    const isOpen = withoutActive.precision === 'least'
    const startAt = endAt - withoutActive.durationMs - (isOpen ? afterPauseMs(change.events[0]) : 0)
    const own = all
      .slice(firstAfter(startAt), firstAfter(endAt))
      .filter(({ knownTo, of }) => knownTo === to && [undefined, from, to].includes(of))
    return own.length === 0 ? change : { ...change, pauses: joinPeriods(own) }
  })
}

type OpenToActions = RoleChange & { readonly actions: AutomaticAction[] }

/**
 * Adds each action to the last change before it in which its NameNode lost the role or tried to get
 * it. A takeover by the lease, or an action without such a change, goes to the last change of all.
 */
function assignActions(
  changes: readonly OpenToActions[],
  actions: readonly AutomaticAction[],
): void {
  const involved = new Timeline<OpenToActions>()
  for (const change of changes) {
    const { at, from, events } = change
    if (from !== undefined) involved.add(from, at, change)
    for (const { kind, namenodeId } of events) {
      if (kind === 'lockAcquired') involved.add(namenodeId, at, change)
    }
  }
  for (const action of actions) {
    const { kind, namenodeId, atMs } = action
    const own = kind === 'leaseTakeover' ? undefined : involved.findLast(namenodeId, atMs)
    const owner = own ?? changes[firstIndex(changes, ({ at }) => at > atMs) - 1]
    owner?.actions.push(action)
  }
}

/**
 * For each kind of event, true if the controller holds the election lock after it, and false if
 * not. Kinds that are not listed say nothing about the lock.
 */
const HOLDS_LOCK: Readonly<Partial<Record<EventKind, boolean>>> = {
  lockAcquired: true,
  sessionReattach: true,
  controllerStarted: false,
  lockHeldByOther: false,
  lockLost: false,
  electionLeft: false,
  retryScheduled: false,
}

/**
 * Finds the `lockHeldByOther` events that do not mean that another NameNode took over. Such an
 * event may not name the holder of the lock. If there is only one other controller, and its events
 * show that it does not hold the lock, then an old ZooKeeper session holds it. That happens, for
 * example, after all processes were killed.
 */
function staleLocksIn(
  events: readonly ControllerEvent[],
  nodes: NameNodeIds,
): ReadonlySet<ControllerEvent> {
  const found = new Set<ControllerEvent>()
  const holds = new Map<string, boolean>()
  for (const event of events) {
    const { kind, nameserviceId, namenodeId } = event
    if (kind === 'lockHeldByOther' && event.holder === undefined) {
      const other = holderOf(event, nodes)
      if (holds.get(`${nameserviceId} ${other}`) === false) found.add(event)
    }
    const isHolder = HOLDS_LOCK[kind]
    if (isHolder !== undefined) holds.set(`${nameserviceId} ${namenodeId}`, isHolder)
  }
  return found
}

/** Finds the changes of the active NameNode in the events of one nameservice. */
class ChangeFinder {
  readonly #nodes: NameNodeIds
  readonly #changes: OpenToActions[] = []
  #active: string | undefined
  #draft: Draft | undefined
  #signs = new ChangeSigns(undefined)
  #forerunners: ControllerEvent[] = []
  /** The events with which the controller of the active NameNode won the lock again. */
  #wonAnew: ControllerEvent[] = []
  /** The NameNode whose controller holds the lock and is about to activate it. */
  #contender: string | undefined
  /**
   * All `controllerStarted` events, including those after the event being processed. Each says when
   * the controller's NameNode was last active.
   */
  readonly #starts = new Timeline<Started>()
  /** The first restart of the active NameNode's controller since that NameNode was seen active. */
  #unseen: Started | undefined
  /**
   * The event with which the active NameNode's controller restarted, if the controller then
   * reattached to its old ZooKeeper session. In that case it kept the election lock, but its
   * NameNode may have exited meanwhile.
   */
  #reattached: Started | undefined
  readonly #watches = new Map<string, LockWatch>()

  constructor(nodes: NameNodeIds, events: readonly ControllerEvent[]) {
    this.#nodes = nodes
    for (const event of events) {
      if (event.kind === 'controllerStarted') this.#starts.add(event.namenodeId, event.at, event)
    }
  }

  take(event: ControllerEvent): void {
    const watch = this.#watches.get(event.namenodeId) ?? new LockWatch()
    this.#watches.set(event.namenodeId, watch)
    this.#assign(event, watch)
    watch.take(event)
  }

  #assign(event: ControllerEvent, watch: LockWatch): void {
    if (event.kind === 'controllerStarted' && event.namenodeId === this.#active) {
      this.#unseen ??= event
    }
    if (this.#draft === undefined) {
      if (!this.#begins(event)) return this.#onQuiet(event)
      this.#open(event, watch)
    }
    this.#draft?.events.push(event)
    if (event.kind === 'lockAcquired' && this.#draft !== undefined) {
      const beganAt = this.#draft.events[0]?.at ?? event.at
      this.#draft.wasDisconnected ??= watch.wasDisconnectedSince(beganAt)
    }
    this.#signs.take(event)
    this.#follow(event)
  }

  /** Returns all changes, including an unfinished one. */
  end(): readonly OpenToActions[] {
    this.#close(undefined, undefined)
    return this.#changes
  }

  #begins(event: ControllerEvent): boolean {
    const isOfActive = event.namenodeId === this.#active
    if (event.kind === 'gracefulFailoverRequested') return true
    if (event.kind === 'lockAcquired') return !isOfActive
    if (isOfActive && this.#wonAnew.length > 0 && isConfirming(event)) return true
    // A stalled controller reports late that it lost the lock. If another NameNode is already
    // active, that event does not begin a new change.
    const isKnown = isOfActive || (showsWasActive(event) && this.#active === undefined)
    return isKnown && isLeaving(event)
  }

  #open(event: ControllerEvent, watch: LockWatch): void {
    const { at, kind, namenodeId } = event
    if (showsWasActive(event)) this.#active = namenodeId
    const isConfirmation = isConfirming(event)
    const events = isConfirmation
      ? this.#wonAnew
      : this.#forerunners.filter(before => at - before.at <= FORERUNNER_MS_MAX)
    const unseen = this.#unseen ?? (isConfirmation ? this.#reattached : undefined)
    const beforeLock = event.kind === 'lockAcquired' ? watch.before(event) : undefined
    const isAfterPause = (kind === 'lockAcquired' || isConfirmation) && watch.isJustResumed(event)
    this.#draft = { from: this.#active, unseen, events, beforeLock, isAfterPause }
    this.#signs = new ChangeSigns(this.#active)
    for (const earlier of events) this.#signs.take(earlier)
    this.#reattached = undefined
    this.#forerunners = []
    this.#wonAnew = []
    this.#contender = isConfirmation ? namenodeId : undefined
  }

  /** Handles an event that arrives while no change is under way. */
  #onQuiet(event: ControllerEvent): void {
    const { kind, namenodeId } = event
    if (FORERUNNERS.has(kind) && namenodeId === this.#active) this.#forerunners.push(event)
    if (kind === 'lockAcquired') this.#wonAnew = [event]
    if (kind === 'breadcrumbRead' && this.#wonAnew.length > 0) this.#wonAnew.push(event)
    const isKept = kind === 'sessionReattach' || kind === 'failoverEnded'
    if (isKept && event.ok) this.#active = namenodeId
    const isSeen = kind === 'decision' && event.isAlreadyActive === true
    if (isSeen || (isKept && event.ok)) {
      this.#reattached = kind === 'sessionReattach' ? this.#unseen : undefined
      this.#unseen = undefined
    }
    if (kind !== 'lockHeldByOther') return
    const holder = holderOf(event, this.#nodes)
    if (this.#active === namenodeId) {
      // Another NameNode took over while this controller was down.
      this.#draft = { from: namenodeId, unseen: this.#unseen, events: [event] }
      this.#close(holder, undefined)
    }
    this.#active = holder ?? this.#active
  }

  #follow(event: ControllerEvent): void {
    const { kind, at, namenodeId } = event
    switch (kind) {
      case 'lockAcquired':
        this.#contender = namenodeId
        return
      case 'retryScheduled':
        this.#contender = undefined
        return
      case 'failoverEnded':
        if (event.ok) this.#close(namenodeId, at)
        return
      case 'decision':
        if (event.isAlreadyActive === true) this.#close(namenodeId, at)
        return
      case 'gracefulFailoverEnded':
        if (!this.#signs.hasMoved) this.#close(this.#active, at)
        return
      case 'leaseChanged':
        // The frozen NameNode was resumed (SIGCONT). If nobody is taking over, it stays the active
        // one.
        if (event.what === 'thawed' && this.#contender === undefined) this.#close(namenodeId, at)
        return
      case 'healthChanged':
        if (event.to === 'healthy' && this.#signs.wasOnlySilent(namenodeId))
          this.#close(namenodeId, at)
        return
      case 'lockHeldByOther':
        // The time of the takeover is unknown, because this controller was out of the election.
        if (this.#contender === undefined || this.#contender === namenodeId) {
          const holder = holderOf(event, this.#nodes)
          // After a failed try, an unknown holder may be another controller that fails in turn.
          const mayFailInTurn = holder === undefined && this.#signs.hasFailedTry
          if (!mayFailInTurn && !this.#signs.isSilent(holder)) this.#close(holder, undefined)
        }
        return
      default:
        return
    }
  }

  #close(to: string | undefined, endedAt: number | undefined): void {
    const draft = this.#draft
    const [first] = draft?.events ?? []
    this.#draft = undefined
    if (draft === undefined || first === undefined) return
    const { events } = draft
    // Take the old active NameNode from the breadcrumb if possible. The breadcrumb is more reliable
    // than the list of events, which may have gaps. And a restarted controller that waits for the
    // lock of its own old session seems to wait for another controller.
    const crumb = find(events, 'breadcrumbRead')
    const isOwn = crumb?.own === true && draft.from !== undefined && !isJustWritten(events, crumb)
    const named = isOwn ? crumb.namenodeId : crumb?.names?.namenodeId
    // But if the active NameNode needed no activation, the breadcrumb was outdated, as after a restore.
    const last = events.at(-1)
    const hasStayed =
      to === draft.from && last?.kind === 'decision' && last.isAlreadyActive === true
    const from = hasStayed ? to : (named ?? draft.from)
    const fencedBy = findFencingMethod(events, from)
    // The next start of a controller says when its NameNode was last active.
    const start = draft.unseen ?? this.#starts.findFirst(from, at => at >= first.at)
    const seenAt = start?.earlier?.activeAtMs
    const isUnseen = draft.unseen !== undefined || this.#wasUnwatched(seenAt, first.at, to)
    const measured = measureOutage(events, { from, to, seenAt, isUnseen })
    const withoutActive = measured && withEstimate(measured, draft)
    this.#changes.push({
      nameserviceId: first.nameserviceId,
      at: first.at,
      ...(endedAt === undefined ? {} : { endedAt }),
      ...(from === undefined ? {} : { from }),
      ...(to === undefined ? {} : { to }),
      ...(isUnseen && seenAt !== undefined ? { lastActiveAt: seenAt } : {}),
      why: describeCause(events, from, to) + heldBack(draft, from, to),
      ...(withoutActive === undefined ? {} : { withoutActive }),
      ...(draft.wasDisconnected === true && { wasDisconnected: true }),
      failedCount: events.filter(isFailedTry).length,
      ...(fencedBy === undefined ? {} : { fencedBy }),
      actions: [],
      events,
    })
    this.#active = to
    this.#unseen = undefined
  }

  /**
   * True if the controller of the NameNode `by` restarted after `seenAt`, the last time at which
   * the old active NameNode was seen active. In that case both controllers were down, and neither
   * saw the outage begin.
   */
  #wasUnwatched(seenAt: number | undefined, at: number, by: string | undefined): boolean {
    if (seenAt === undefined) return false
    const start = this.#starts.findFirst(by, startAt => startAt > seenAt)
    return start !== undefined && start.at <= at
  }
}

type Started = EventOf<'controllerStarted'>

/** Returns the NameNode whose controller holds the lock, if that is known. */
export function holderOf(
  { nameserviceId, namenodeId, holder }: EventOf<'lockHeldByOther'>,
  nodes: NameNodeIds,
): string | undefined {
  const others = (nodes[nameserviceId] ?? []).filter(id => id !== namenodeId)
  return holder?.namenodeId ?? (others.length === 1 ? others[0] : undefined)
}

/**
 * A controller that finds no breadcrumb after it has lost a session, or on a new election znode,
 * writes its own before the activation reads it. That one says nothing about the old active NameNode.
 */
function isJustWritten(events: readonly ControllerEvent[], read: ControllerEvent): boolean {
  return events.slice(0, events.indexOf(read)).some(({ kind }) => kind === 'breadcrumbWritten')
}

/** Returns a note if a pause has delayed this failover, or else an empty string. */
function heldBack(
  { events, isAfterPause }: Draft,
  from: string | undefined,
  to: string | undefined,
): string {
  if (to === undefined || (from === to && find(events, 'activationEnded') === undefined)) return ''
  if (find(events, 'resumed') !== undefined) {
    return from === to
      ? `; ${to} was not made active before the end of a pause`
      : '; nobody took over before the end of a pause'
  }
  return isAfterPause ? '; a pause had just ended, during which no NameNode is made active' : ''
}

/** A script that succeeds after the lease has expired does not get the credit. */
function findFencingMethod(events: readonly ControllerEvent[], of?: string): string | undefined {
  const attempts = events.filter(event => event.kind === 'fencingAttempt')
  const fenced = attempts.filter(({ attempt, target }) => attempt.ok && target.namenodeId === of)
  const methods = fenced.map(({ attempt }) => attempt.method)
  return methods.includes(LEASE_METHOD) ? LEASE_METHOD : methods.at(-1)
}

export function isServingAgain(event: ControllerEvent): boolean {
  if (event.kind === 'leaseChanged') return event.what === 'thawed'
  return event.kind === 'activationEnded' && event.outcome === 'active'
}

interface OutageFacts {
  readonly from: string | undefined
  readonly to: string | undefined
  /**
   * The time at which the old active NameNode was last active, if its controller stored that time
   * on disk.
   */
  readonly seenAt: number | undefined
  /** True if the controller restarted, so that its events do not show when the outage began. */
  readonly isUnseen: boolean
}

/**
 * Measures how long no NameNode was active: from when the old active NameNode stopped serving until
 * the new one became active.
 */
function measureOutage(
  events: readonly ControllerEvent[],
  { from, to, seenAt, isUnseen }: OutageFacts,
): WithoutActive | undefined {
  const end = events.findLast(isServingAgain)
  // After a restart of the whole cluster, for example, only the first event bounds the start.
  const firstSign: OutageStart | undefined = events[0] && { at: events[0].at, precision: 'least' }
  const begin = isUnseen ? firstSign : findOutageStart(events, from)
  if (end === undefined || end.namenodeId !== to || begin === undefined) return undefined
  const { precision } = begin
  const durationMs = Math.max(0, end.at - begin.at)
  const { earliestAt = seenAt } = begin
  if (precision === 'least' && earliestAt !== undefined && earliestAt < begin.at) {
    return { durationMs: end.at - earliestAt, leastMs: durationMs, precision: 'between' }
  }
  if (precision !== 'most') return { durationMs, leastMs: durationMs, precision }
  const lost = events.find(
    event =>
      event.kind === 'healthChanged' &&
      event.namenodeId === from &&
      event.to === 'notResponding' &&
      event.at >= begin.at,
  )
  return { durationMs, leastMs: Math.max(0, end.at - (lost ?? end).at), precision }
}

/**
 * Adds an estimate to an outage that is measured only from the time at which the lock was free. A
 * controller that has deleted its breadcrumb was running, so its host had not failed.
 */
function withEstimate(outage: WithoutActive, { beforeLock, events }: Draft): WithoutActive {
  const isAbandoned = find(events, 'breadcrumbRead')?.names !== undefined
  const isFromLock = outage.precision === 'least' && events[0]?.kind === 'lockAcquired'
  if (beforeLock === undefined || !isAbandoned || !isFromLock) return outage
  const { estimateMs, sessionTimeoutMs, disconnectedMs } = beforeLock
  const durationMs = outage.durationMs + estimateMs
  return { ...outage, ifHostFailed: { durationMs, sessionTimeoutMs, disconnectedMs } }
}
