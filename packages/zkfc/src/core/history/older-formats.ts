/*
 * Adds the typed causes to events and reports of controllers that wrote only a sentence. This is
 * the only code that recognizes a message of the controller by its words.
 *
 * In a cluster that is being upgraded, the older programs read the new events in the same way. So
 * the messages that contain these words must keep them.
 */
import type { ControllerEvent, FailureKind } from '../events.ts'
import type { Pause } from '../pause-requests.ts'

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

export function upgradeEvent(event: ControllerEvent): ControllerEvent {
  if (event.kind !== 'decision' && event.kind !== 'failoverEnded') return event
  const text = event.kind === 'decision' ? event.text : event.cause
  if (event.kind === 'decision' && text?.endsWith('is active already: it is not told again')) {
    return { ...event, isAlreadyActive: true }
  }
  const failure = event.failure ?? failureIn(text)
  return failure === undefined ? event : { ...event, failure }
}

/** An older controller drops the cause of a pause that it records, and its record may be the newest. */
export function causeOfPause({ cause, reason }: Pause): Pause['cause'] {
  const words = 'its controller was stopped, and a failover would end the protection of safe mode'
  return cause ?? (reason.startsWith(words) ? 'safeMode' : undefined)
}

interface OlderReport {
  readonly failure?: { readonly reason: string } | null
  readonly problems: readonly string[]
  readonly problemKinds?: readonly string[]
}

export function upgradeReport<Report extends OlderReport>(report: Report): Report {
  const { failure, problems, problemKinds } = report
  if (problemKinds !== undefined) return report
  return {
    ...report,
    ...(failure && { failure: { ...failure, kind: failureIn(failure.reason) ?? 'other' } }),
    problemKinds: problems.map(text =>
      text.includes('used only after a restart of the controller') ? 'needsRestart' : 'other',
    ),
  }
}
