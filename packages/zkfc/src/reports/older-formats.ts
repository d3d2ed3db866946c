/*
 * Reads stored events that lack today's typed fields. Only this file and `core/pause-cause.ts` draw
 * a conclusion from the words of a controller. `sent-advice.ts` in the package `hadoop` only finds
 * the commands in them.
 */
import type { ControllerEvent, EventOf, FailureKind } from '../core/events.ts'
import { HOST_IS_SILENT, LEASE_WAS_FIRST } from '../core/fencing/fence-results.ts'
import type { MethodRehearsal } from '../core/fencing/fence-results.ts'
import { isScript, LEASE_METHOD } from '../core/fencing/method-names.ts'
import { OutageRecorder } from './outage-recorder.ts'

const CALLED_OFF = 'killed because the failover was called off'

/** The first match wins. */
const FAILURES: readonly (readonly [RegExp, FailureKind])[] = [
  [/Kerberos tickets of|contact any KDC/, 'noTickets'],
  [/^Unable to fence/, 'unfenced'],
  [/ActiveBreadCrumb cannot be used/, 'unusableBreadcrumb'],
  [/^Couldn't make/, 'notActivated'],
  [/^Held back by a pause/, 'paused'],
]

function failureIn(text = ''): FailureKind | undefined {
  return FAILURES.find(([words]) => words.test(text))?.[1]
}

const QUOTED_BY_CHECK = /^.* \((the check '.*' failed: .*?)\)(; .*)?$/s
const QUOTED_BY_SSH = / \(".*"\)(?=; |$)/s
const PASSED_UNQUOTED = /^(?:not tried: |the check (?:'.*' )?has passed(?:; |$))/

/** Up to release 0.11, the only text of a rehearsal quotes the last line of the check or the login. */
function withoutQuote({ method, outcome, text }: MethodRehearsal): string {
  if (!isScript(method)) return outcome === 'failed' ? text.replace(QUOTED_BY_SSH, '') : text
  if (outcome === 'failed') return text.replace(QUOTED_BY_CHECK, '$1$2')
  return PASSED_UNQUOTED.test(text) ? text : 'the check has passed'
}

export function upgradeEvent(event: ControllerEvent): ControllerEvent {
  if (event.kind === 'fencingRehearsed' && event.cause !== undefined) {
    const cause = withoutQuote({ ...event, text: event.cause })
    return cause === event.cause ? event : { ...event, cause, causeWithOutput: event.cause }
  }
  if (event.kind === 'gracefulFenceEnded' && event.unreached === undefined) {
    if (event.cause === HOST_IS_SILENT) return { ...event, unreached: 'hostSilent' }
    if (event.cause?.includes('ECONNREFUSED')) return { ...event, unreached: 'portClosed' }
  }
  if (event.kind !== 'decision' && event.kind !== 'failoverEnded') return event
  const text = event.kind === 'decision' ? event.text : event.cause
  if (event.kind === 'decision' && text?.endsWith('is active already: it is not told again')) {
    return { ...event, isAlreadyActive: true }
  }
  if (event.kind === 'decision' && text?.includes('hangs, but this controller cannot kill it')) {
    return { ...event, isKillRefused: true }
  }
  const failure = event.failure ?? failureIn(text)
  return failure === undefined ? event : { ...event, failure }
}

/**
 * Release 0.3 said that the failover was called off when the lease won against `sshfence`, and did
 * not record the lease if a later script succeeded. After any other cancellation, no attempt follows.
 */
export function creditLease(events: readonly ControllerEvent[]): readonly ControllerEvent[] {
  if (!events.some(isCalledOff)) return events
  return events.flatMap((event, at): readonly ControllerEvent[] => {
    if (event.kind !== 'fencingAttempt' || !isCalledOff(event)) return [event]
    const rest = listLaterAttempts(events, at)
    if (rest.length === 0) return [event]
    const canceled = { ...event.attempt, cause: LEASE_WAS_FIRST, isCanceled: true } as const
    const cause = 'its lease has expired, so it is frozen or down'
    const lease = { ...event.attempt, method: LEASE_METHOD, ok: true, cause, output: '' }
    const isRecorded = rest.some(one => one.attempt.method === LEASE_METHOD)
    return (isRecorded ? [canceled] : [lease, canceled]).map(attempt => ({ ...event, attempt }))
  })
}

function isCalledOff(event: ControllerEvent): boolean {
  return event.kind === 'fencingAttempt' && event.attempt.cause === CALLED_OFF
}

/** Lists the attempts that follow the one at `index` in the same controller's run of the methods. */
function listLaterAttempts(
  events: readonly ControllerEvent[],
  index: number,
): readonly EventOf<'fencingAttempt'>[] {
  const attempts: EventOf<'fencingAttempt'>[] = []
  for (let at = index + 1; at < events.length; at += 1) {
    const event = events[at]
    if (event === undefined || event.namenodeId !== events[index]?.namenodeId) continue
    if (event.kind === 'fencingEnded' || event.kind === 'fencingStarted') break
    if (event.kind === 'fencingAttempt') attempts.push(event)
  }
  return attempts
}

/** Controllers before release 0.7 recorded no outages, so this replays their events. */
export function addOutages(events: readonly ControllerEvent[]): readonly ControllerEvent[] {
  const recorders = new Map<string, OutageRecorder>()
  return events.map(event => {
    const key = `${event.nameserviceId} ${event.namenodeId}`
    const recorder = recorders.get(key) ?? new OutageRecorder()
    recorders.set(key, recorder)
    return recorder.record(event)
  })
}
