import type { ControllerEvent } from '../events.ts'

/** Merges events from several sources, without duplicates and the oldest first. */
export function mergeEvents(
  lists: readonly (readonly ControllerEvent[])[],
): readonly ControllerEvent[] {
  const each = new Map(lists.flat().map(event => [JSON.stringify(event), event]))
  return [...each.values()].sort((a, b) => a.at - b.at)
}
