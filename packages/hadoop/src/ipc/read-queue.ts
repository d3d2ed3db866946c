/**
 * Keeps calls with large answers from delaying the other calls of a server, and from exhausting its
 * memory. Each turn of the event loop runs one step of one such read, and the connections take turns.
 * An answer is built only when there is room for it. A caller that reads is never reset to make room.
 * Small reads have a line and some room of their own, so that they do not wait for slow readers.
 */
import { oneByOne, sleep } from '@baton/runtime'
import type { Admit, Clock } from '@baton/runtime'

interface Reader {
  readonly queuedBytes: number
  readonly writtenBytes: number
  whenDrained(): Promise<void>
  reset(reason: string): void
}

/** The last time at which a connection got an answer or was seen to read, and its count at that time. */
interface Progress {
  readonly atMs: number
  readonly writtenBytes: number
}

interface Line {
  readonly steps: Admit
  /** The reads of the line wait while the unsent answers of all connections are larger than this. */
  readonly unsentBytesMax: number
}

/** The largest answer that Hadoop's client accepts. */
const ANSWER_BYTES_MAX = 128 * 1024 * 1024
/** A standby's tail of 5,000 ordinary edits is small. */
const SMALL_BYTES_MAX = 1024 * 1024
/**
 * While reads wait for room, a connection is reset if it has taken nothing for this long. The kernel
 * takes a megabyte or more at a time, so a slow reader is silent for seconds. The waiting reads must
 * still be answered within the 20 s that a standby gives them.
 */
const STALLED_MS_MAX = 15_000
const ROOM_CHECK_MS = 10

export class ReadQueue {
  readonly #clock: Clock
  /** One slow reader makes no other reader wait. */
  readonly #large: Line = { steps: oneByOne(), unsentBytesMax: 2 * ANSWER_BYTES_MAX }
  /** The large reads exceed their limit by at most one answer, so they cannot fill this one. */
  readonly #small: Line = { steps: oneByOne(), unsentBytesMax: 3 * ANSWER_BYTES_MAX }
  readonly #readsOf = new WeakMap<Reader, Admit>()
  /** The connections that may have unsent bytes. The one that has been silent longest is first. */
  readonly #progress = new Map<Reader, Progress>()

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
      this.#noteProgress(reader)
    })
  }

  /** Resolves when a read may take its next step. */
  nextStep(answerBytes = Infinity): Promise<void> {
    const { steps, unsentBytesMax } = answerBytes <= SMALL_BYTES_MAX ? this.#small : this.#large
    return steps(async () => {
      // By the end of the turn, the answer of the step before this one counts too.
      await new Promise<void>(resolve => this.#clock.afterTurn(resolve))
      while (!this.#makeRoom(unsentBytesMax)) await sleep(this.#clock, ROOM_CHECK_MS)
    })
  }

  #noteProgress(reader: Reader): void {
    this.#progress.delete(reader)
    if (reader.queuedBytes === 0) return
    this.#progress.set(reader, { atMs: this.#clock.now(), writtenBytes: reader.writtenBytes })
  }

  /** Returns false if too many bytes are still unsent. */
  #makeRoom(unsentBytesMax: number): boolean {
    let unsentBytes = 0
    for (const [reader, { writtenBytes }] of [...this.#progress]) {
      if (reader.queuedBytes === 0 || reader.writtenBytes > writtenBytes) this.#noteProgress(reader)
      unsentBytes += reader.queuedBytes
    }
    for (const [reader, { atMs }] of this.#progress) {
      if (unsentBytes <= unsentBytesMax) break
      if (this.#clock.now() - atMs < STALLED_MS_MAX) return false
      unsentBytes -= reader.queuedBytes
      reader.reset('the peer does not read its answers, and other readers wait for their memory')
    }
    return true
  }
}
