import { assert } from '@baton/runtime'
import type { ControllerEvent } from '@baton/zkfc'
import type { StreamEntry } from './stream-entry.ts'

export interface QueuedEvent {
  readonly event: ControllerEvent
  /** The Redis stream entry that will be written for the event. */
  readonly entry: StreamEntry
}

/** How many events were dropped, and the last of them. */
export interface Dropped {
  readonly last: ControllerEvent
  readonly count: number
}

/**
 * A bounded queue of events that are waiting to be written. When it is full, the oldest event is
 * dropped and counted, because the newest events say most about a current problem. Events that are
 * being written count toward the limit too, so a hung write cannot make the queue grow.
 */
export class EventQueue {
  readonly #lengthMax: number
  #waiting: QueuedEvent[] = []
  /** How many events at the head of the queue are being written. */
  #takenCount = 0
  /** How many events were dropped from the queue while they were being written. */
  #takenDroppedCount = 0
  #dropped: Dropped | undefined
  /** How many events were ever dropped. */
  droppedTotal = 0

  constructor(lengthMax: number) {
    assert(lengthMax >= 1, 'an event queue must have room for at least one event')
    this.#lengthMax = lengthMax
  }

  /** The number of queued events, including those that are being written. */
  get length(): number {
    return this.#waiting.length
  }

  add(queued: QueuedEvent): void {
    this.#waiting.push(queued)
    if (this.#waiting.length <= this.#lengthMax) return
    const gone = this.#waiting.shift()
    assert(gone !== undefined, 'a full event queue must have an event to drop')
    this.#dropped = { last: gone.event, count: (this.#dropped?.count ?? 0) + 1 }
    this.droppedTotal += 1
    if (this.#takenCount === 0) return
    this.#takenCount -= 1
    this.#takenDroppedCount += 1
  }

  /**
   * Returns up to `countMax` of the oldest events for writing. Afterwards, call `confirm` if the
   * write succeeded, or `giveBack` if it failed.
   */
  take(countMax: number): readonly QueuedEvent[] {
    assert(
      this.#takenCount + this.#takenDroppedCount === 0,
      'batches of events must be taken one at a time',
    )
    const taken = this.#waiting.slice(0, countMax)
    this.#takenCount = taken.length
    return taken
  }

  /** Removes the events that the last call of `take` returned. Call it once they are written. */
  confirm(): void {
    this.#waiting.splice(0, this.#takenCount)
    const dropped = this.#dropped
    if (dropped !== undefined) {
      // An event that was dropped from the full queue while it was being written has reached Redis
      // after all. So it is subtracted from the count of lost events.
      const count = dropped.count - this.#takenDroppedCount
      this.#dropped = count === 0 ? undefined : { ...dropped, count }
    }
    this.#endTaking()
  }

  /**
   * Keeps the events that the last call of `take` returned in the queue, because their write
   * failed.
   */
  giveBack(): void {
    this.#endTaking()
  }

  /** Returns and resets the record of events that were dropped since the last call. */
  takeDropped(): Dropped | undefined {
    const dropped = this.#dropped
    this.#dropped = undefined
    return dropped
  }

  /**
   * Puts back the count of dropped events that `takeDropped` returned. Call it if the entry that
   * reports those events could not be written.
   */
  giveBackDropped(dropped: Dropped): void {
    const since = this.#dropped
    this.#dropped = {
      last: since?.last ?? dropped.last,
      count: dropped.count + (since?.count ?? 0),
    }
  }

  #endTaking(): void {
    this.#takenCount = 0
    this.#takenDroppedCount = 0
  }
}
