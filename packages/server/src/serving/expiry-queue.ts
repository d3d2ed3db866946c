/**
 * The global sessions that have expired, and whose closeSession has not been submitted yet. If
 * thousands were submitted at once, every write of a healthy client would wait behind all of them.
 */
import { Fifo, type Clock } from '@baton/runtime'
import type { Session } from '../core/tree/session-tracker.ts'

const BATCH_COUNT = 256

export class ExpiryQueue {
  readonly #clock: Pick<Clock, 'afterTurn'>
  readonly #close: (session: Session) => boolean
  readonly #waiting = new Fifo<Session>()
  /** The last session of the batch that is in progress. Txns are applied in their order. */
  #lastId: bigint | undefined

  /** `close` returns false if the session has ended in another way. */
  constructor(clock: Pick<Clock, 'afterTurn'>, close: (session: Session) => boolean) {
    this.#clock = clock
    this.#close = close
  }

  /** Queues the sessions, and submits a batch in any case, so that each check makes progress. */
  add(sessions: readonly Session[]): void {
    for (const session of sessions) this.#waiting.push(session)
    this.#submitBatch()
  }

  /** Must be called when a session has ended. */
  onEnded(id: bigint): void {
    if (id === this.#lastId && this.#waiting.length > 0)
      this.#clock.afterTurn(() => this.#submitBatch())
  }

  /** Drops the queue. The next leader gives these sessions a new timeout. */
  clear(): void {
    this.#waiting.takeAll()
  }

  #submitBatch(): void {
    for (let count = 0; count < BATCH_COUNT;) {
      const session = this.#waiting.shift()
      if (session === undefined) return
      if (!this.#close(session)) continue
      this.#lastId = session.id
      count++
    }
  }
}
