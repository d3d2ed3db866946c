import type { ControllerEvent } from '@baton/zkfc'

/** Returns the events in the log of a Baton controller, the oldest first. */
export function eventsIn(log: string): ControllerEvent[] {
  return log.split('\n').flatMap(line => {
    // Skip any line that is not a complete JSON object. The controller may still be writing the
    // last line.
    if (!line.startsWith('{') || !line.endsWith('}')) return []
    const { event } = JSON.parse(line) as { readonly event?: ControllerEvent }
    return event === undefined ? [] : [event]
  })
}
