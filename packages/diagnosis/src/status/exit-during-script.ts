import type { ControllerEvent } from '@baton/zkfc'
import type { ExitDuringScript } from '../core/status/facts.ts'

/** A controller notices the end of its NameNode at its next health check, and an exit takes a moment. */
const NOTICED_WITHIN_MS = 3_000

/** Finds the fencing script that a controller was running when its own NameNode last went away. */
export function findExitDuringScript(
  events: readonly ControllerEvent[],
): ExitDuringScript | undefined {
  const lost = events.findLast(event => event.kind === 'healthChanged')
  if (lost?.to !== 'notResponding' || lost.from === 'initializing') return undefined
  const run = events
    .filter(event => event.kind === 'fencingAttempt')
    .findLast(
      ({ at, attempt: { method, durationMs } }) =>
        /^(?:shell|script)\b/.test(method) &&
        at - durationMs <= lost.at &&
        lost.at <= at + NOTICED_WITHIN_MS,
    )
  return run && { atMs: lost.at, method: run.attempt.method, target: run.target.namenodeId }
}
