import { describeEvent, eventWithoutOutput, parseEventLine } from '@baton/zkfc'
import type { ControllerEvent } from '@baton/zkfc'

/** One stream entry: the key of its stream, and its fields in order. */
export interface StreamEntry {
  readonly key: string
  readonly fields: readonly (readonly [name: string, value: string])[]
}

/** An event as it is read from a stream. */
export interface StoredEvent {
  readonly event: ControllerEvent
  readonly source: string
  /** The addresses of the cluster's NameNodes. Release 0.11 stores none. */
  readonly addresses: readonly string[]
}

interface Origin {
  readonly keyPrefix: string
  readonly source: string
  readonly sequence: number
}

const JSON_LENGTH_MAX = 16 * 1024

/**
 * Converts an event to a stream entry. `source` and `sequence` identify the event, so a reader can
 * drop an entry that was written twice after a lost reply. For a very large event, such as a thread
 * dump, the entry has only the text and not the JSON. No entry has the output of a script.
 */
export function toStreamEntry(event: ControllerEvent, origin: Origin): StreamEntry {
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

/** Adds the field by which readers tell the entry's cluster from others. */
export function withAddresses(
  { key, fields }: StreamEntry,
  addressesOf: (nameserviceId: string) => readonly string[],
): StreamEntry {
  const addresses = addressesOf(new Map(fields).get('nameservice') ?? '')
  return { key, fields: [...fields, ['addresses', addresses.join(',')]] }
}

/** Parses an entry, in whose `words` names and values alternate. Undefined if it has no event. */
export function parseStoredEvent(words: readonly string[]): StoredEvent | undefined {
  const field = (name: string): string => {
    const at = words.findIndex((word, index) => index % 2 === 0 && word === name)
    return at < 0 ? '' : (words[at + 1] ?? '')
  }
  const event = parseEventLine(field('event'))
  const addresses = field('addresses').split(',').filter(Boolean)
  // Release 0.11 stores the output of scripts in the event.
  return event && { event: eventWithoutOutput(event), source: field('source'), addresses }
}
