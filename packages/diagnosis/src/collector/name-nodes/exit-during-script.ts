import type { ControllerEvent } from '@baton/zkfc'
import type { ExitDuringScript } from '../../core/facts/facts.ts'

/** A controller notices the end of its NameNode at its next health check, and an exit takes a moment. */
const NOTICED_WITHIN_MS = 3_000
/** A controller reports no step in the first second of fencing. */
const REPORTED_WITHIN_MS = 1_000

interface MethodRun extends Omit<ExitDuringScript, 'atMs'> {
  readonly fromMs: number
  readonly untilMs: number
}

/** Finds the fencing script that a controller was running when its own NameNode last went away. */
export function findExitDuringScript(
  events: readonly ControllerEvent[],
): ExitDuringScript | undefined {
  const lost = events.findLast(event => event.kind === 'healthChanged')
  if (lost?.to !== 'notResponding' || lost.from === 'initializing') return undefined
  const run = [...listEndedRuns(events), ...listReportedSteps(events)].findLast(
    ({ method, fromMs, untilMs }) =>
      /^(?:shell|script)\b/.test(method) &&
      fromMs <= lost.at &&
      lost.at <= untilMs + NOTICED_WITHIN_MS,
  )
  return run && { atMs: lost.at, method: run.method, target: run.target }
}

function listEndedRuns(events: readonly ControllerEvent[]): readonly MethodRun[] {
  return events
    .filter(event => event.kind === 'fencingAttempt')
    .map(({ at, attempt: { method, durationMs }, target }) => {
      return { method, target: target.namenodeId, fromMs: at - durationMs, untilMs: at }
    })
}

/** A method that still runs has no attempt yet. Only the steps of the fencing name it. */
function listReportedSteps(events: readonly ControllerEvent[]): readonly MethodRun[] {
  const started = events.findLast(event => event.kind === 'fencingStarted')
  if (started === undefined) return []
  const later = events.slice(events.indexOf(started) + 1)
  return later.flatMap((event, at) => {
    if (event.kind !== 'decision' || event.fencingStep === undefined) return []
    const fromMs = Math.max(started.at, event.at - REPORTED_WITHIN_MS)
    const untilMs = later.slice(at).find(endsMethod)?.at ?? Infinity
    return {
      method: event.fencingStep.waitsFor,
      target: started.target.namenodeId,
      fromMs,
      untilMs,
    }
  })
}

/** A controller that was killed has recorded no end, but its next run begins with a health check. */
function endsMethod(event: ControllerEvent): boolean {
  if (event.kind === 'healthChanged') return event.from === 'initializing'
  return event.kind === 'fencingAttempt' || event.kind === 'fencingEnded'
}
