import type { Clock } from '@baton/runtime'

/** Anybody can greet, so only this many texts are kept. Each NameNode's watchdog needs one. */
const TEXTS_MAX = 1000

/**
 * Remembers when each watchdog last greeted this JournalNode. A watchdog greets while its NameNode
 * runs without a controller, and a successor then does not count that controller's lease as a fence.
 */
export class Greetings {
  readonly #clock: Pick<Clock, 'now'>
  /** The oldest greeting comes first. */
  readonly #heardMs = new Map<string, number>()

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock
  }

  note(text: string): void {
    this.#heardMs.delete(text)
    this.#heardMs.set(text, this.#clock.now())
    const [oldest = text] = this.#heardMs.keys()
    if (this.#heardMs.size > TEXTS_MAX) this.#heardMs.delete(oldest)
  }

  /** Returns the fields that answer the question for a greeting, if there is such a question. */
  report(text: string | undefined): { readonly greetingAgeMs?: number } {
    const heardMs = text === undefined ? undefined : this.#heardMs.get(text)
    return heardMs === undefined ? {} : { greetingAgeMs: Math.floor(this.#clock.now() - heardMs) }
  }
}
