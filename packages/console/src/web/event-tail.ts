import type { ControllerEvent, EventsPage, EventsRequest } from '@baton/zkfc'

/** How many events are kept per controller: enough for many failovers, or hours of retries. */
const EVENTS_MAX = 5_000

/** Follows the events of one controller. It reads the newest page first, then only new events. */
export class EventTail {
  readonly #read: (request: EventsRequest) => Promise<EventsPage | undefined>
  #events: readonly ControllerEvent[] = []
  #next = ''
  #isUpToDate = false
  #hasDropped = false
  #following: Promise<void> | undefined

  /** `read` resolves with undefined if the controller does not answer. */
  constructor(read: (request: EventsRequest) => Promise<EventsPage | undefined>) {
    this.#read = read
  }

  /** The events read so far, the oldest first. */
  get events(): readonly ControllerEvent[] {
    return this.#events
  }

  /** Says which events of the controller are missing, if any. */
  get lack(): 'newest' | 'oldest' | undefined {
    if (!this.#isUpToDate) return 'newest'
    return this.#hasDropped ? 'oldest' : undefined
  }

  /** Resolves once all current events of the controller have been read. */
  follow(): Promise<void> {
    this.#following ??= this.#readNew().finally(() => {
      this.#following = undefined
    })
    return this.#following
  }

  /** The newest page does not say whether older ones exist, so this method asks for the oldest first. */
  async #readFirst(): Promise<EventsPage | undefined> {
    const oldest = await this.#read({ sinceMs: 0 })
    if (oldest?.hasMore !== true) return oldest
    this.#hasDropped = true
    return this.#read({})
  }

  async #readNew(): Promise<void> {
    for (;;) {
      const page = await (this.#next === '' ? this.#readFirst() : this.#read({ after: this.#next }))
      this.#isUpToDate = page?.hasMore === false
      if (page === undefined) return
      const { events, next, hasMore } = page
      this.#next = next
      this.#hasDropped ||= this.#events.length + events.length > EVENTS_MAX
      this.#events = [...this.#events, ...events].slice(-EVENTS_MAX)
      if (!hasMore) return
    }
  }
}
