/**
 * Expires global sessions in batches. If thousands of closeSession requests were submitted at once,
 * every write of a healthy client would wait behind all of them.
 *
 * A session stays alive until its own batch, as in ZooKeeper. So a client that is told of its expiry
 * can rely on its old ephemeral znodes being deleted before its next session begins.
 */
import type { Clock } from '@baton/runtime'
import type { Session, SessionTracker } from '../core/tree/session-tracker.ts'

const BATCH_COUNT = 256

export class ExpiryBatches {
  readonly #clock: Pick<Clock, 'afterTurn'>
  readonly #sessions: SessionTracker
  readonly #close: (session: Session) => void
  /** Is set after a full batch. The next one follows when the last session of that one has ended. */
  #next: { readonly afterId: bigint; readonly untilMs: number } | undefined

  constructor(
    clock: Pick<Clock, 'afterTurn'>,
    sessions: SessionTracker,
    close: (session: Session) => void,
  ) {
    this.#clock = clock
    this.#sessions = sessions
    this.#close = close
  }

  /** Begins to close the sessions whose deadline is `untilMs` or earlier. */
  expire(untilMs: number): void {
    const batch = this.#sessions.expire(untilMs, BATCH_COUNT)
    const last = batch[BATCH_COUNT - 1]
    this.#next = last && { afterId: last.id, untilMs }
    for (const session of batch) this.#close(session)
  }

  /** Must be called when a session has ended. */
  onEnded(id: bigint): void {
    const next = this.#next
    if (id !== next?.afterId) return
    this.#clock.afterTurn(() => {
      if (this.#next === next) this.expire(next.untilMs)
    })
  }

  stop(): void {
    this.#next = undefined
  }
}
