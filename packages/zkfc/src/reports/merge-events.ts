import type { ControllerEvent } from '../core/events.ts'
import { eventWithoutOutput, hasOutput } from './script-output.ts'

/** Merges events from several sources, without duplicates and the oldest first. */
export function mergeEvents(
  lists: readonly (readonly ControllerEvent[])[],
): readonly ControllerEvent[] {
  const sorted = concatenate(lists).sort((a, b) => a.at - b.at)
  let count = 0
  // The copies of an event have the same time, so only the events of one millisecond are compared.
  for (let start = 0, end = 0; start < sorted.length; start = end) {
    while (end < sorted.length && sorted[end]?.at === sorted[start]?.at) end += 1
    for (const event of withoutCopies(sorted.slice(start, end))) sorted[count++] = event
  }
  sorted.length = count
  return sorted
}

/** Does the same as `flat`, which is slow for long lists. */
function concatenate(lists: readonly (readonly ControllerEvent[])[]): ControllerEvent[] {
  const all: ControllerEvent[] = []
  for (const list of lists) for (const event of list) all.push(event)
  return all
}

function withoutCopies(events: readonly ControllerEvent[]): Iterable<ControllerEvent> {
  if (events.length === 1) return events
  if (new Set(events.map(({ kind }) => kind)).size === events.length) return events
  const each = new Map<string, ControllerEvent>()
  for (const event of events) {
    // A controller's own file has an event with its script's output, and Redis has it without.
    const key = JSON.stringify(eventWithoutOutput(event))
    if (!each.has(key) || hasOutput(event)) each.set(key, event)
  }
  return each.values()
}
