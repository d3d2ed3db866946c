/** Removes the output of fencing methods and their checks from the lines of a controller's log. */
import { describeEvent, eventWithoutOutput, upgradeEvent, type ControllerEvent } from '@baton/zkfc'
import { OUTPUT_LINE } from './secret-patterns.ts'

type LogRecord = Readonly<Record<string, unknown>>

/** Takes a parsed line of the log, of any release. Other records stay unchanged. */
export function withoutLoggedOutput(record: LogRecord): LogRecord {
  const { event, msg, target, nameserviceId } = record
  if (typeof msg !== 'string') return record
  if (mayHaveOutput(event)) {
    const cleaned = eventWithoutOutput(upgradeEvent(event))
    return { ...record, event: cleaned, msg: describeEvent(cleaned) }
  }
  const isOfMethod = typeof target === 'string' && typeof nameserviceId === 'string'
  return isOfMethod ? { ...record, msg: msg.replace(OUTPUT_LINE, '$1: [removed]') } : record
}

function mayHaveOutput(event: unknown): event is ControllerEvent {
  const { kind, target, attempt, method } = (event ?? {}) as LogRecord
  if (!target) return false
  return kind === 'fencingAttempt'
    ? Boolean(attempt)
    : kind === 'fencingRehearsed' && Boolean(method)
}
