import type { ControllerEvent, EventKind } from '../../events.ts'
import { ALREADY_ACTIVE } from '../../events.ts'

/**
 * One change of who is active: from the first sign that the old active was leaving to the next one
 * that is active, as far as the given events tell it. A request for a failover that changed nothing
 * is one, too.
 */
export interface RoleChange {
  readonly nameserviceId: string
  /** Wall time of the first event that belongs to it, ms since 1970. */
  readonly at: number
  /** Absent: not over, or its end is not known here. */
  readonly endedAt?: number
  /** Who was active. Absent: nobody, or not known here. */
  readonly from?: string
  /** Who is active since. Absent: nobody, or not known here. */
  readonly to?: string
  /**
   * When `from` was active last, by what its controller had kept: nobody saw it cease to be. Absent: that
   * was seen, or is not known.
   */
  readonly lastActiveAt?: number
  /** In plain words. */
  readonly why: string
  readonly withoutActive?: WithoutActive
  /** Tries to make a NameNode active that failed. */
  readonly failedCount: number
  /** What made sure that the old active was none any more. Absent: nobody did, or had to. */
  readonly fencedBy?: string
  /** All that was told meanwhile, oldest first. */
  readonly events: readonly ControllerEvent[]
}

/** How long no NameNode was active. */
export interface WithoutActive {
  /** The longest that it can have been, where that is known. */
  readonly durationMs: number
  /** What somebody saw of it. */
  readonly leastMs: number
  /**
   * `least`: it began earlier, at a moment that no given event tells. `most`: the old active fell
   * silent some time after it was last heard. `between`: it began while nobody looked.
   */
  readonly precision: 'exact' | 'least' | 'most' | 'between'
}

/** By nameservice, where they are known: of two the one that is not named is the other. */
export type NameNodeIds = Readonly<Record<string, readonly string[]>>

interface Draft {
  readonly from: string | undefined
  /** Its controller was started anew then, and has not seen it active since. */
  readonly unseen: Started | undefined
  readonly events: ControllerEvent[]
}

/** What tells that a NameNode ceases to be active, when its own controller says so. */
const LEAVING: Readonly<Partial<Record<EventKind, (event: ControllerEvent) => boolean>>> = {
  healthChanged: event => event.kind === 'healthChanged' && event.to !== 'healthy',
  cedeRequested: event => event.kind === 'cedeRequested' && event.periodMs > 0,
  controllerStopping: event => event.kind === 'controllerStopping' && event.mode === 'handOver',
  lockLost: () => true,
  electionLeft: () => true,
  leaseChanged: isFrozen,
}

/** Events that come before a change, and mean nothing without one. */
const FORERUNNERS: ReadonlySet<EventKind> = new Set([
  'healthConnectionEnded',
  'silenceJudged',
  'stateMismatch',
])
const FORERUNNER_MS_MAX = 10_000

/**
 * The controller of the active NameNode may win the lock anew, after a restart or a pause. That is a
 * change only if one of these follows: another one was active meanwhile, or it has to become so.
 */
const CONFIRMING: Readonly<Partial<Record<EventKind, (event: ControllerEvent) => boolean>>> = {
  breadcrumbRead: event => event.kind === 'breadcrumbRead' && event.names !== undefined,
  activationStarted: () => true,
  activationEnded: () => true,
}

/**
 * The events of one or several controllers, the oldest first, as changes of the active role, the
 * oldest first.
 */
export function roleChanges(
  events: readonly ControllerEvent[],
  nodes: NameNodeIds = {},
): readonly RoleChange[] {
  const finders = new Map<string, ChangeFinder>()
  const starts = events.filter(event => event.kind === 'controllerStarted')
  const staleLocks = staleLocksIn(events, nodes)
  for (const event of events) {
    if (staleLocks.has(event)) continue
    const { nameserviceId } = event
    const finder = finders.get(nameserviceId) ?? new ChangeFinder(nodes, starts)
    finders.set(nameserviceId, finder)
    finder.take(event)
  }
  const changes = [...finders.values()].flatMap(finder => finder.end())
  return changes.sort((a, b) => a.at - b.at)
}

/** By which a controller tells how it stands in the election. */
const HOLDS_LOCK: Readonly<Partial<Record<EventKind, boolean>>> = {
  ...{ lockAcquired: true, sessionReattach: true },
  ...{ controllerStarted: false, lockHeldByOther: false, lockLost: false, electionLeft: false },
}

/**
 * A controller may find the lock held, and not ask by whom. Where the only other one says that it has not
 * got it, the lock is of a session of before, as after everything was killed: nobody took over.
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

/** Follows one nameservice. */
class ChangeFinder {
  readonly #nodes: NameNodeIds
  readonly #changes: RoleChange[] = []
  #active: string | undefined
  #draft: Draft | undefined
  #forerunners: ControllerEvent[] = []
  /** How the controller of the active NameNode won the lock anew. */
  #wonAnew: ControllerEvent[] = []
  /** Who holds the lock and is about to make its NameNode active. */
  #contender: string | undefined
  /** All that are known, later ones too: each tells when its NameNode was active last before. */
  readonly #starts: readonly Started[]
  /** The first start of the active one's controller since that was seen to be active. */
  #unseen: Started | undefined
  /** `#unseen`, where the controller took its session up again: the lock is kept, the NameNode may be gone. */
  #reattached: Started | undefined

  constructor(nodes: NameNodeIds, starts: readonly Started[]) {
    this.#nodes = nodes
    this.#starts = starts
  }

  take(event: ControllerEvent): void {
    if (event.kind === 'controllerStarted' && event.namenodeId === this.#active) {
      this.#unseen ??= event
    }
    if (this.#draft === undefined) {
      if (FORERUNNERS.has(event.kind) && event.namenodeId === this.#active) {
        this.#forerunners.push(event)
      }
      if (this.#begins(event)) this.#open(event)
      else return this.#onQuiet(event)
    }
    this.#draft?.events.push(event)
    this.#follow(event)
  }

  /** What is not over is told as far as it went. */
  end(): readonly RoleChange[] {
    this.#close(undefined, undefined)
    return this.#changes
  }

  #begins(event: ControllerEvent): boolean {
    const isOfActive = event.namenodeId === this.#active
    if (event.kind === 'gracefulFailoverRequested') return true
    if (event.kind === 'lockAcquired') return !isOfActive
    const isConfirmed = CONFIRMING[event.kind]?.(event) === true
    if (isOfActive && this.#wonAnew.length > 0 && isConfirmed) return true
    // A controller that stood still learns late that it lost the lock: another one is active by now.
    const isKnown = isOfActive || (event.kind === 'lockLost' && this.#active === undefined)
    return isKnown && LEAVING[event.kind]?.(event) === true
  }

  #open({ at, kind, namenodeId }: ControllerEvent): void {
    if (kind === 'lockLost') this.#active = namenodeId
    const isConfirmation = CONFIRMING[kind] !== undefined
    const events = isConfirmation
      ? this.#wonAnew
      : this.#forerunners.filter(before => at - before.at <= FORERUNNER_MS_MAX)
    const unseen = this.#unseen ?? (isConfirmation ? this.#reattached : undefined)
    this.#draft = { from: this.#active, unseen, events }
    this.#reattached = undefined
    this.#forerunners = []
    this.#wonAnew = []
    this.#contender = isConfirmation ? namenodeId : undefined
  }

  /** Nothing is changing. */
  #onQuiet(event: ControllerEvent): void {
    const { kind, namenodeId } = event
    if (kind === 'lockAcquired') this.#wonAnew = [event]
    if (kind === 'breadcrumbRead' && this.#wonAnew.length > 0) this.#wonAnew.push(event)
    const isKept = kind === 'sessionReattach' || kind === 'failoverEnded'
    if (isKept && event.ok) this.#active = namenodeId
    const isSeen = kind === 'decision' && event.text.endsWith(ALREADY_ACTIVE)
    if (isSeen || (isKept && event.ok)) {
      this.#reattached = kind === 'sessionReattach' ? this.#unseen : undefined
      this.#unseen = undefined
    }
    if (kind !== 'lockHeldByOther') return
    const holder = holderOf(event, this.#nodes)
    if (this.#active === namenodeId) {
      // Its controller was away, and another took over meanwhile.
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
        if (event.what === ACTIVATION) this.#contender = undefined
        return
      case 'failoverEnded':
        if (event.ok) this.#close(namenodeId, at)
        return
      case 'decision':
        if (event.text.endsWith(ALREADY_ACTIVE)) this.#close(namenodeId, at)
        return
      case 'gracefulFailoverEnded':
        if (!this.#hasMoved()) this.#close(this.#active, at)
        return
      case 'leaseChanged':
        // The network is back, and nobody has taken over.
        if (event.what === 'thawed' && this.#contender === undefined) this.#close(namenodeId, at)
        return
      case 'lockHeldByOther':
        // Since when is not known here: it was away from the election meanwhile.
        if (this.#contender === undefined || this.#contender === namenodeId) {
          const holder = holderOf(event, this.#nodes)
          if (!this.#isSilent(holder)) this.#close(holder, undefined)
        }
        return
      default:
        return
    }
  }

  /** Its lock outlives a NameNode that has ended, where the coordination service was away. */
  #isSilent(id: string | undefined): boolean {
    const last = this.#draft?.events.findLast(
      event => event.kind === 'healthChanged' && event.namenodeId === id,
    )
    return last?.kind === 'healthChanged' && last.to === 'notResponding'
  }

  /** Whether somebody left or took the lock since the change began. */
  #hasMoved(): boolean {
    const events = this.#draft?.events ?? []
    return events.some(event => event.kind === 'lockAcquired' || LEAVING[event.kind]?.(event))
  }

  #close(to: string | undefined, endedAt: number | undefined): void {
    const draft = this.#draft
    const [first] = draft?.events ?? []
    this.#draft = undefined
    if (draft === undefined || first === undefined) return
    const { events } = draft
    // The breadcrumb knows better than whoever was not there.
    const from = finderIn(events)('breadcrumbRead')?.names?.namenodeId ?? draft.from
    const fencedBy = fencerOf(events)
    const start = draft.unseen ?? this.#nextStart(first, from)
    const seenAt = start?.earlier?.activeAtMs
    const isUnseen = draft.unseen !== undefined || this.#wasUnwatched(seenAt, first.at, to)
    const withoutActive = withoutActiveOf(events, { from, to, seenAt, isUnseen })
    this.#changes.push({
      nameserviceId: first.nameserviceId,
      at: first.at,
      ...(endedAt === undefined ? {} : { endedAt }),
      ...(from === undefined ? {} : { from }),
      ...(to === undefined ? {} : { to }),
      ...(isUnseen && seenAt !== undefined ? { lastActiveAt: seenAt } : {}),
      why: whyOf(events, from, to) + heldBack(events, from, to),
      ...(withoutActive === undefined ? {} : { withoutActive }),
      failedCount: events.filter(isFailedTry).length,
      ...(fencedBy === undefined ? {} : { fencedBy }),
      events,
    })
    this.#active = to
    this.#unseen = undefined
  }

  /** The controller of `by`, too, was started since the old one was seen last: all had been down. */
  #wasUnwatched(seenAt: number | undefined, at: number, by: string | undefined): boolean {
    if (seenAt === undefined) return false
    return this.#starts.some(
      start => start.namenodeId === by && start.at > seenAt && start.at <= at,
    )
  }

  /** What the controller of `id` had kept on disk is told by its next run. */
  #nextStart({ at, nameserviceId }: ControllerEvent, id: string | undefined): Started | undefined {
    return this.#starts.find(
      start => start.at >= at && start.namenodeId === id && start.nameserviceId === nameserviceId,
    )
  }
}

type Started = Extract<ControllerEvent, { kind: 'controllerStarted' }>

/** Who holds the lock, where that is known. */
export function holderOf(
  { nameserviceId, namenodeId, holder }: Extract<ControllerEvent, { kind: 'lockHeldByOther' }>,
  nodes: NameNodeIds,
): string | undefined {
  const others = (nodes[nameserviceId] ?? []).filter(id => id !== namenodeId)
  return holder?.namenodeId ?? (others.length === 1 ? others[0] : undefined)
}

/** What `retryScheduled` says of a failed activation. */
const ACTIVATION = 'becoming active'

export function isFailedTry(event: ControllerEvent): boolean {
  return event.kind === 'retryScheduled' && event.what === ACTIVATION
}

type Find = <K extends EventKind>(
  kind: K,
  by?: string,
) => Extract<ControllerEvent, { kind: K }> | undefined

function finderIn(events: readonly ControllerEvent[]): Find {
  return <K extends EventKind>(kind: K, by?: string) =>
    events.find(
      (event): event is Extract<ControllerEvent, { kind: K }> =>
        event.kind === kind && (by === undefined || event.namenodeId === by),
    )
}

/** The first row that knows something wins: who asked for it, then what its own controller saw. */
function whyOf(
  events: readonly ControllerEvent[],
  from: string | undefined,
  to: string | undefined,
): string {
  const find = finderIn(events)
  const because = (cause: string | undefined): string => (cause === undefined ? '' : `: ${cause}`)
  const request = find('gracefulFailoverRequested')
  if (request !== undefined) {
    const ended = find('gracefulFailoverEnded')
    // A request times out during a long step-down, and the role moves all the same.
    const isMoved = to === request.namenodeId && !events.some(isFailedTry)
    const failed = ended?.ok === false && !isMoved ? `, which failed${because(ended.cause)}` : ''
    const reason = request.reason === undefined ? '' : ` (${request.reason})`
    return `${request.caller} asked for a failover to ${request.namenodeId}${reason}${failed}`
  }
  const cede = find('cedeRequested')
  if (cede !== undefined) return `${cede.caller} asked ${cede.namenodeId} to step down`
  const stop = find('controllerStopping')
  if (stop !== undefined) return `the controller of ${stop.namenodeId} was stopped`
  if (from === undefined) return 'no NameNode was active'
  const frozen = events.find(event => isFrozen(event) && event.namenodeId === from)
  if (frozen !== undefined) {
    return `the host of ${from} was cut off, so that its controller froze it${because(frozen.cause)}`
  }
  const health = find('healthChanged', from)
  if (health !== undefined && health.to !== 'healthy') {
    const word = health.to === 'unhealthy' ? 'said that it is unhealthy' : 'did not respond'
    return `${from} ${word}${because(health.cause)}`
  }
  const mismatch = find('stateMismatch', from)
  if (mismatch !== undefined) return `${from} reported ${mismatch.reported} by itself`
  const lost = find('lockLost', from)
  if (lost !== undefined) return `the controller of ${from} lost the lock${because(lost.cause)}`
  return lockFree(from, events)
}

/** A pause makes a failover late: whoever reads how late has to know. */
function heldBack(
  events: readonly ControllerEvent[],
  from: string | undefined,
  to: string | undefined,
): string {
  const isSo = from !== to && to !== undefined && finderIn(events)('resumed') !== undefined
  return isSo ? '; nobody took over before the end of a pause' : ''
}

/** All that the others see of an active that goes: its lock, its breadcrumb, and how it answers. */
function lockFree(from: string, events: readonly ControllerEvent[]): string {
  const find = finderIn(events)
  const crumb = find('breadcrumbRead')
  if (crumb === undefined)
    return `another NameNode took over while the controller of ${from} was away`
  if (crumb.own) return `the controller of ${from} was away, and ${from} had to become active again`
  const freed = `the controller of ${from} gave the lock up`
  if (crumb.names === undefined) return `${freed} after ${from} had ended or stepped down`
  const asked = find('gracefulFenceEnded')
  const answer = asked?.ok === true ? 'did' : `did not: ${asked?.cause}`
  const answered = asked === undefined ? '' : `; ${from} was asked to step down, and ${answer}`
  return `${freed}, died or was cut off${answered}`
}

function fencerOf(events: readonly ControllerEvent[]): string | undefined {
  const fenced = events.findLast(event => event.kind === 'fencingAttempt' && event.attempt.ok)
  return fenced?.kind === 'fencingAttempt' ? fenced.attempt.method : undefined
}

/** Its own controller keeps it from answering anybody, since another may have taken over. */
function isFrozen(event: ControllerEvent): boolean {
  return event.kind === 'leaseChanged' && event.what === 'frozen'
}

export function isServingAgain(event: ControllerEvent): boolean {
  if (event.kind === 'leaseChanged') return event.what === 'thawed'
  return event.kind === 'activationEnded' && event.outcome === 'active'
}

interface Outage {
  readonly from: string | undefined
  readonly to: string | undefined
  /** When `from` was active last, where its controller kept that. */
  readonly seenAt: number | undefined
  /** What its controller says was said after a start, and is not when it ceased to be. */
  readonly isUnseen: boolean
}

/** From the moment the old active was none to the moment the new one was. */
function withoutActiveOf(
  events: readonly ControllerEvent[],
  { from, to, seenAt, isUnseen }: Outage,
): WithoutActive | undefined {
  const end = events.findLast(isServingAgain)
  const begin = isUnseen ? firstSignOf(events) : beginOf(events, from)
  if (end === undefined || end.namenodeId !== to || begin === undefined) return undefined
  const { precision } = begin
  const durationMs = Math.max(0, end.at - begin.at)
  if (precision === 'least' && seenAt !== undefined && seenAt < begin.at) {
    return { durationMs: end.at - seenAt, leastMs: durationMs, precision: 'between' }
  }
  return { durationMs, leastMs: precision === 'most' ? 0 : durationMs, precision }
}

interface Begin {
  readonly at: number
  readonly precision: 'exact' | 'least' | 'most'
}

/**
 * | the old active             | since when there is none                                        |
 * | fell silent                | it was heard last, or later                                     |
 * | was frozen, being cut off  | its controller froze it                                         |
 * | ended                      | its connection ended                                            |
 * | was told to be standby     | its own controller told it: clients wait during the step-down   |
 * | stepped down for the next  | it said so to the first question of the next controller. A      |
 * |                            | later yes may be that of a NameNode started anew                |
 * | none of these is told here | earlier than the lock was free                                  |
 */
function beginOf(events: readonly ControllerEvent[], from: string | undefined): Begin | undefined {
  if (from === undefined) return undefined
  const find = finderIn(events)
  const frozen = events.find(event => isFrozen(event) && event.namenodeId === from)
  if (frozen !== undefined) return { at: frozen.at, precision: 'exact' }
  // A controller that was started since tells only how long it has asked itself.
  const health = events.find(
    (event): event is Extract<ControllerEvent, { kind: 'healthChanged' }> =>
      event.kind === 'healthChanged' && event.namenodeId === from && event.from !== 'initializing',
  )
  if (health?.to === 'notResponding') {
    if (health.silentMs !== undefined) return { at: health.at - health.silentMs, precision: 'most' }
    const ended = find('healthConnectionEnded', from)
    if (ended !== undefined) return { at: ended.at, precision: 'exact' }
  }
  const stepped = find('standbyEnded', from)
  const asked = find('standbyStarted', from)
  const free = find('lockAcquired')
  if (asked !== undefined && asked.at <= (free?.at ?? Infinity)) {
    return { at: asked.at, precision: stepped?.ok === true ? 'exact' : 'most' }
  }
  const said = stepped?.ok === true ? stepped : find('gracefulFenceEnded')
  if (said?.ok === true) return { at: said.at, precision: 'exact' }
  return free && { at: free.at, precision: 'least' }
}

/** After everything was started anew: whoever says first that none is active was not there before. */
function firstSignOf(events: readonly ControllerEvent[]): Begin | undefined {
  const [first] = events
  return first && { at: first.at, precision: 'least' }
}
