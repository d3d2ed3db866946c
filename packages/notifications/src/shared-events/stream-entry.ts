import { describeEvent, eventWithoutOutput, parseEventLine } from '@baton/zkfc'
import type { ControllerEvent } from '@baton/zkfc'

/** One stream entry: the key of its stream, and its fields in order. */
export interface StreamEntry {
  readonly key: string
  readonly fields: readonly (readonly [name: string, value: string])[]
}

const JSON_LENGTH_MAX = 16 * 1024

/**
 * Converts an event to a stream entry. `source` and `sequence` identify the event, so a reader can
 * drop an entry that was written twice after a lost reply. For a very large event, such as a thread
 * dump, the entry has only the text and not the JSON. No entry has the output of a script.
 */
export function toStreamEntry(
  event: ControllerEvent,
  origin: { readonly keyPrefix: string; readonly source: string; readonly sequence: number },
): StreamEntry {
  const json = JSON.stringify(eventWithoutOutput(event))
  return {
    key: origin.keyPrefix + event.nameserviceId,
    fields: [
      ['at', String(event.at)],
      ['kind', event.kind],
      ['nameservice', event.nameserviceId],
      ['namenode', event.namenodeId],
      ['source', origin.source],
      ['sequence', String(origin.sequence)],
      ['text', describeEvent(event)],
      ['event', json.length <= JSON_LENGTH_MAX ? json : ''],
    ],
  }
}

/** Parses the field `event` of an entry. Releases before 0.12 stored the output of scripts in it. */
export function parseStoredEvent(json: string): ControllerEvent | undefined {
  const event = parseEventLine(json)
  return event && eventWithoutOutput(event)
}
