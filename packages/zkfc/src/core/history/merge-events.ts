import type { ControllerEvent } from '../events.ts'
import { eventWithoutOutput, hasOutput } from './script-output.ts'

/** Merges events from several sources, without duplicates and the oldest first. */
export function mergeEvents(
  lists: readonly (readonly ControllerEvent[])[],
): readonly ControllerEvent[] {
  const each = new Map<string, ControllerEvent>()
  for (const event of lists.flat()) {
    // A controller's own file has an event with its script's output, and Redis has it without.
    const key = JSON.stringify(eventWithoutOutput(event))
    if (!each.has(key) || hasOutput(event)) each.set(key, event)
  }
  return [...each.values()].sort((a, b) => a.at - b.at)
}
