/*
 * Only a NameNode's own controller knows since when and why that NameNode does not serve. So it adds
 * both to each event with which it gives up the role, and the history takes the earliest record.
 */
import { durationText } from '@baton/runtime'
import type { ControllerEvent, EventOf, Outage, OutageStart } from '../core/events.ts'

/** True if a controller shows by this event that its own NameNode is ceasing to be active. */
export function isLeaving(event: ControllerEvent): boolean {
  if (event.kind === 'healthChanged') return event.to !== 'healthy'
  if (event.kind === 'cedeRequested') return event.periodMs > 0
  if (event.kind === 'controllerStopping') return event.mode === 'handOver'
  return event.kind === 'electionLeft' || showsWasActive(event)
}

/** True for an event that only the controller of an active NameNode records. */
export function showsWasActive(event: ControllerEvent): boolean {
  if (event.kind === 'leaseChanged') return event.what === 'frozen'
  if (event.kind === 'silenceJudged') return event.isEnded
  return event.kind === 'lockLost' || isResignation(event)
}

/** True if the NameNode steps down because its JVM has stood still. */
export function isResignation(
  event: ControllerEvent,
): event is EventOf<'decision'> & { standstillMs: number } {
  return event.kind === 'decision' && event.standstillMs !== undefined
}

export const because = (cause: string | undefined): string => (cause ? `: ${cause}` : '')

/** A silence is dated from the last answer, which can be this much older than the failure. */
export const ANSWER_AGE_MS = 2_000
/** The controller connects again at once, so one failure ends several connections within this time. */
const SAME_FAILURE_MS = 10_000

/** Returns the record that began first. A record without a start began at its event's time `at`. */
export function earliestOf<T extends Outage & { readonly at: number }>(
  records: readonly T[],
): T | undefined {
  const beganAt = ({ at, start }: T): number =>
    start?.precision === 'most' ? start.at + ANSWER_AGE_MS : (start?.earliestAt ?? start?.at ?? at)
  return records.toSorted((a, b) => beganAt(a) - beganAt(b))[0]
}

/** Follows the events of one controller. */
export class OutageRecorder {
  /** The silence that goes on. */
  #silence: EventOf<'silenceJudged'> | undefined
  /** The first end of a health connection in the present failure. */
  #connection: EventOf<'healthConnectionEnded'> | undefined
  #stepDownAt: number | undefined

  /** Returns the event, with the field `outage` if the event shows one. */
  record(event: ControllerEvent): ControllerEvent {
    this.#remember(event)
    const outage = event.outage ?? this.#withSilence(event, this.#find(event))
    return outage === event.outage ? event : { ...event, ...(outage && { outage }) }
  }

  #remember(event: ControllerEvent): void {
    const { kind } = event
    const isOver = kind === 'healthChanged' && ['healthy', 'unhealthy'].includes(event.to)
    const isReset = isOver || kind === 'controllerStarted' || kind === 'activationEnded'
    const isSpared = kind === 'decision' && event.isKillRefused === true
    // A freeze makes the controller forget a silence, so no event reports its end.
    const isThawed = kind === 'leaseChanged' && event.what === 'thawed'
    if (isReset || isSpared || isThawed || kind === 'silenceEnded') this.#silence = undefined
    if (isReset || event.at - (this.#connection?.at ?? 0) > SAME_FAILURE_MS) {
      this.#connection = undefined
    }
    // Clients may be served while one thread waits for a disk, unless that wait is a proven hang.
    if (kind === 'silenceJudged' && (event.of !== 'disk' || event.isEnded)) this.#silence = event
    if (kind === 'standbyStarted') this.#stepDownAt = event.at
    if (kind === 'healthConnectionEnded') this.#connection ??= event
  }

  #find(event: ControllerEvent): Outage | undefined {
    const { at, namenodeId: id, cause, durationMs = 0 } = event
    if (isResignation(event)) {
      const why = `${id} was entirely silent for ${durationText(event.standstillMs)}, as in a garbage collection`
      return { why, start: { at: at - event.standstillMs, precision: 'least' } }
    }
    switch (event.kind) {
      case 'leaseChanged': {
        // The failure of the network has cut off the clients too, at some time since the last renewal.
        const start = { at, precision: 'least', earliestAt: at - durationMs } as const
        const why = `the controller of ${id} froze it${because(cause)}`
        return event.what === 'frozen' ? { why, start } : undefined
      }
      case 'healthChanged': {
        if (event.to === 'healthy') return undefined
        const word = event.to === 'unhealthy' ? 'said that it is unhealthy' : 'did not respond'
        const start = this.#findLastAnswer(event)
        return { why: `${id} ${word}${because(cause)}`, ...(start && { start }) }
      }
      case 'stateMismatch':
        return { why: `${id} reported ${event.reported} by itself` }
      case 'lockLost':
        return { why: `the controller of ${id} lost the lock${because(cause)}` }
      // Clients already wait while the NameNode steps down.
      case 'standbyStarted':
        return { start: { at, precision: 'most' } }
      case 'standbyEnded':
        if (!event.ok || this.#stepDownAt === undefined) return undefined
        return { start: { at: this.#stepDownAt, precision: 'exact' } }
      default:
        return undefined
    }
  }

  /** The first check after a controller's start does not show when the NameNode has failed. */
  #findLastAnswer(health: EventOf<'healthChanged'>): OutageStart | undefined {
    if (health.to !== 'notResponding' || health.from === 'initializing') return undefined
    const { at, silentMs } = (health.silentMs === undefined && this.#connection) || health
    if (silentMs !== undefined) return { at: at - silentMs, precision: 'most' }
    return this.#connection && { at, precision: 'exact' }
  }

  /** A silence that goes on is the first cause of whatever happens later, such as a freeze. */
  #withSilence(event: ControllerEvent, own: Outage | undefined): Outage | undefined {
    if (this.#silence === undefined || !isLeaving(event)) return own
    const { at, namenodeId, of, silentMs, isEnded } = this.#silence
    // A NameNode that answers health checks may have been stuck before the first request that shows it.
    const start = { at: at - silentMs, precision: of === 'health' ? 'most' : 'least' } as const
    if (
      own &&
      earliestOf([
        { at: event.at, ...own },
        { at, start },
      ])?.start !== start
    )
      return own
    // The health check that fails next says why the controller has given up on the NameNode.
    if (event.kind === 'healthChanged') return { ...own, start }
    if (isEnded) return event.kind === 'silenceJudged' ? { start } : own
    const what = of === 'health' ? '' : ' to a request that needs the namespace lock'
    return { why: `${namenodeId} did not respond${what}`, start }
  }
}
