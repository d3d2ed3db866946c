import type { ControllerEvent, EventsPage, EventsRequest } from '@baton/zkfc'

/** How many events are kept per controller: enough for many failovers, or hours of retries. */
const EVENTS_MAX = 5_000

/** Follows the events of one controller. It reads the newest page first, then only new events. */
export class EventTail {
  readonly #read: (request: EventsRequest) => Promise<EventsPage | undefined>
  #events: readonly ControllerEvent[] = []
  #next = ''
  #following: Promise<void> | undefined

  /** `read` resolves with undefined if the controller does not answer. */
  constructor(read: (request: EventsRequest) => Promise<EventsPage | undefined>) {
    this.#read = read
  }

  /** The events read so far, the oldest first. */
  get events(): readonly ControllerEvent[] {
    return this.#events
  }

  /** Resolves once all current events of the controller have been read. */
  follow(): Promise<void> {
    this.#following ??= this.#readNew().finally(() => {
      this.#following = undefined
    })
    return this.#following
  }

  async #readNew(): Promise<void> {
    for (;;) {
      const page = await this.#read(this.#next === '' ? {} : { after: this.#next })
      if (page === undefined) return
      const { events, next, hasMore } = page
      this.#next = next
      this.#events = [...this.#events, ...events].slice(-EVENTS_MAX)
      if (!hasMore) return
    }
  }
}
