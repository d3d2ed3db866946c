/**
 * Keeps calls with large answers from delaying the other calls of a server, and from exhausting its
 * memory. Each turn of the event loop runs one step of one such read, and the connections take turns.
 * An answer is built only when there is room for it.
 */
import { oneByOne, sleep } from '@baton/runtime'
import type { Admit, Clock } from '@baton/runtime'

interface Reader {
  readonly queuedBytes: number
  whenDrained(): Promise<void>
  reset(reason: string): void
}

/** Reads wait while the unsent answers of all connections are larger than this. */
const UNSENT_BYTES_MAX = 32 * 1024 * 1024
/** While reads wait for room, a connection is reset if it has not taken its answer in this time. */
const UNSENT_MS_MAX = 2_000
const ROOM_CHECK_MS = 10

export class ReadQueue {
  readonly #clock: Clock
  readonly #steps = oneByOne()
  readonly #readsOf = new WeakMap<Reader, Admit>()
  /** The time of the last answer, for each connection that may have unsent bytes. Oldest first. */
  readonly #answeredMs = new Map<Reader, number>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Runs `read`, which sends its answer, after the connection has taken its earlier answers. */
  async add(reader: Reader, read: () => Promise<void>): Promise<void> {
    const inOrder = this.#readsOf.get(reader) ?? oneByOne()
    this.#readsOf.set(reader, inOrder)
    await inOrder(async () => {
      await reader.whenDrained()
      await read()
      this.#answeredMs.delete(reader)
      this.#answeredMs.set(reader, this.#clock.now())
    })
  }

  /** Resolves when a read may take its next step. */
  nextStep(): Promise<void> {
    return this.#steps(async () => {
      while (!this.#makeRoom()) await sleep(this.#clock, ROOM_CHECK_MS)
      await new Promise<void>(resolve => this.#clock.afterTurn(resolve))
    })
  }

  /** Returns false if too many bytes are still unsent. */
  #makeRoom(): boolean {
    let unsentBytes = 0
    for (const reader of this.#answeredMs.keys()) {
      if (reader.queuedBytes === 0) this.#answeredMs.delete(reader)
      unsentBytes += reader.queuedBytes
    }
    for (const [reader, answeredMs] of this.#answeredMs) {
      if (unsentBytes <= UNSENT_BYTES_MAX) break
      if (this.#clock.now() - answeredMs < UNSENT_MS_MAX) return false
      unsentBytes -= reader.queuedBytes
      reader.reset('the peer does not read its answers, and other readers wait for their memory')
    }
    return true
  }
}
