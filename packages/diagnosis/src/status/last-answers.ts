import type { Clock } from '@baton/runtime'
import type { Answer } from '../core/status/facts/facts.ts'

/** How long a poll waits for a new answer before it uses the previous one. */
const SHORT_MS = 300
/** An answer older than this is never reused. */
const LAST_AGE_MS_MAX = 5_000

/**
 * Lets repeated polls reuse the last answer of a component that is slow to reply. Otherwise a lost
 * host would delay the status of all other components just when it matters most.
 */
export class LastAnswers {
  readonly #clock: Pick<Clock, 'now' | 'after'>
  readonly #last = new Map<string, { readonly found: unknown; readonly atMs: number }>()

  constructor(clock: Pick<Clock, 'now' | 'after'>) {
    this.#clock = clock
  }

  /**
   * Resolves with the result of the query `asked`. If the query is slow, it resolves with the
   * previous answer for `key` instead, provided that `mayStandIn` returns true for that answer.
   */
  async orLast<T>(key: string, asked: Promise<T>, mayStandIn: (last: T) => boolean): Promise<T> {
    const last = this.#last.get(key)
    const newest = asked.then(found => {
      this.#last.set(key, { found, atMs: this.#clock.now() })
      return found
    })
    const isFresh = last !== undefined && this.#clock.now() - last.atMs < LAST_AGE_MS_MAX
    if (!isFresh || !mayStandIn(last.found as T)) return newest
    const short = new Promise<T>(resolve => {
      this.#clock.after(SHORT_MS, () => resolve(last.found as T))
    })
    return Promise.race([newest, short])
  }

  /**
   * Resolves with the result of the query `asked`. If the query is slow and the previous query for
   * `key` failed, that failure is reused. A successful answer is not reused, as it may be outdated.
   */
  orLastSilence<T>(key: string, asked: Promise<Answer<T>>): Promise<Answer<T>> {
    return this.orLast(key, asked, ({ kind }) => kind !== 'answered')
  }
}
