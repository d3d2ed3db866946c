import { within, type Clock } from '@baton/runtime'
import { TAKEOVER_ANSWER_MS } from '../core/readiness/takeover.ts'
import { takeoverOf, type Facts, type Wanted } from '../core/survey/facts.ts'

/** A result lasts until the next sample of the process. */
const PEERS_AGE_MS_MAX = 1500
/** How long a busy NameNode may take for a call, and how long its answer then counts. */
const SLOW_CALL_MS = 20_000

interface Question {
  pending?: Promise<void> | undefined
  last?: { readonly facts: Facts; readonly atMs: number } | undefined
}

/**
 * Asks whether another NameNode could replace ours, which may hang. Beside a busy NameNode that takes
 * longer than a sample of our process may wait, so a later sample collects the result.
 */
export class SuccessorCheck {
  readonly #clock: Clock
  readonly #survey: (wanted: Wanted) => Promise<Facts>
  readonly #peers: Question = {}
  readonly #answering: Question = {}

  constructor(clock: Clock, survey: (wanted: Wanted) => Promise<Facts>) {
    this.#clock = clock
    this.#survey = survey
  }

  /** Begins a check unless one is running, and waits for it up to `limitMs` if no result is ready. */
  async run(limitMs: number): Promise<void> {
    const asked = this.#ask(this.#peers, { firstPeers: TAKEOVER_ANSWER_MS })
    // The result of a slow check would expire during the wait, and so would each later one.
    if (this.#recent(this.#peers, PEERS_AGE_MS_MAX) !== undefined) return
    await within(this.#clock, limitMs, asked)
  }

  /** Returns the result of a check that has just ended, once. */
  take(): Facts | undefined {
    const facts = this.#recent(this.#peers, PEERS_AGE_MS_MAX)
    this.#peers.last = undefined
    if (!facts?.firstPeers?.some(peer => takeoverOf(peer)?.isBusy)) return facts
    void this.#ask(this.#answering, { answering: SLOW_CALL_MS })
    return { ...facts, ...this.#recent(this.#answering, SLOW_CALL_MS) }
  }

  #ask(question: Question, wanted: Wanted): Promise<void> {
    question.pending ??= this.#survey(wanted).then(facts => {
      question.last = { facts, atMs: this.#clock.now() }
      question.pending = undefined
    })
    return question.pending
  }

  #recent({ last }: Question, ageMsMax: number): Facts | undefined {
    return last && this.#clock.now() - last.atMs <= ageMsMax ? last.facts : undefined
  }
}
