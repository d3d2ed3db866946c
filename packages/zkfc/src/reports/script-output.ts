/*
 * Removes what fencing methods and their checks have printed. That output is as secret as the script:
 * with `set -x`, it shows the password of a BMC. The method, its result and a pointer to the log stay.
 */
import type { ControllerEvent } from '../core/events.ts'
import type { RehearsalVerdict } from '../core/fencing/fence-results.ts'

/** Stands in the place of a method's output, so that programs of every release show it. */
export const WITHHELD_OUTPUT = "[the output is not shown here: it is in this controller's log]"

export function eventWithoutOutput(event: ControllerEvent): ControllerEvent {
  if (event.kind === 'fencingAttempt') {
    return { ...event, attempt: withoutOutputField(event.attempt) }
  }
  return event.kind === 'fencingRehearsed' ? { ...event, causeWithOutput: undefined } : event
}

interface ReportedOutput {
  readonly failure?: { readonly output: string } | null
  readonly fencingProofs: readonly RehearsalVerdict[]
}

export function reportWithoutOutput<Report extends ReportedOutput>(report: Report): Report {
  const { failure, fencingProofs } = report
  return {
    ...report,
    ...(failure && { failure: withoutOutputField(failure) }),
    fencingProofs: fencingProofs.map(rehearsalWithoutOutput),
  }
}

function withoutOutputField<T extends { readonly output: string }>(result: T): T {
  return result.output ? { ...result, output: WITHHELD_OUTPUT } : result
}

function rehearsalWithoutOutput({ textWithOutput, ...rest }: RehearsalVerdict): RehearsalVerdict {
  if (textWithOutput === undefined || rest.outcome !== 'failed') return rest
  return { ...rest, text: `${rest.text}; its last line is in the controller's log` }
}

/** True if the event has output that `eventWithoutOutput` would remove. */
export function hasOutput(event: ControllerEvent): boolean {
  if (event.kind === 'fencingRehearsed') return event.causeWithOutput !== undefined
  return event.kind === 'fencingAttempt' && !['', WITHHELD_OUTPUT].includes(event.attempt.output)
}

/** True if the report has output that `reportWithoutOutput` would remove. */
export function reportHasOutput({ failure, fencingProofs }: ReportedOutput): boolean {
  return Boolean(failure?.output) || fencingProofs.some(one => one.textWithOutput !== undefined)
}
