import { describeEvent } from '@baton/zkfc'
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
 * dump, the entry has only the text and not the JSON.
 */
export function toStreamEntry(
  event: ControllerEvent,
  origin: { readonly keyPrefix: string; readonly source: string; readonly sequence: number },
): StreamEntry {
  const json = JSON.stringify(event)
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
