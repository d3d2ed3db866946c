/* Checks before each activation that the journal still reaches the mark (`edit-log/mark.ts`). */
import { judgeMark } from '../edit-log/mark.ts'
import type { Mark, MarkVerdict } from '../edit-log/mark.ts'
import type { Failure } from '../session/retry-backoff.ts'
import type { Facts } from './facts.ts'
import type { Surveys } from './surveys.ts'

/** Clients wait during a failover. The limit matters only if a JournalNode is silent and another lags. */
const IN_FAILOVER_MS = 1000
/** Old files come with a start of the cluster, when every host is busy. */
const AT_START_MS = 5000

export class MarkGuard {
  readonly #surveys: Pick<Surveys, 'ask'>
  #hasBegun = false
  #hasSeenActive = false
  /** The proof of a loss. It stands until an answer contradicts it. */
  #loss: Extract<MarkVerdict, { kind: 'missing' }> | undefined
  #givenUp: Mark | undefined

  constructor(surveys: Pick<Surveys, 'ask'>) {
    this.#surveys = surveys
  }

  begin(): void {
    this.#hasBegun = true
  }

  /** True if clients wait for a successor, and nothing suggests old files. */
  get isFailover(): boolean {
    return this.#hasSeenActive && this.#loss === undefined
  }

  /** Starts a check, which ends with `onSurveyed`. Returns false if there is nothing to check. */
  check(): boolean {
    if (!this.#hasBegun) return false
    this.#surveys.ask('markCheck', { markFacts: this.isFailover ? IN_FAILOVER_MS : AT_START_MS })
    return true
  }

  /** Returns why our NameNode must not become active. */
  onSurveyed({ markFacts }: Facts): Failure | undefined {
    const verdict = judgeMark(markFacts)
    if (verdict.kind === 'intact') this.#loss = undefined
    if (verdict.kind === 'missing' && verdict.mark.txid !== this.#givenUp?.txid)
      this.#loss = verdict
    return this.#loss && { text: this.#loss.text, failure: 'missingEdits' }
  }

  /** Gives up the edits that are known to be missing. Returns false if there are none. */
  giveUp(): boolean {
    if (this.#loss === undefined) return false
    this.#givenUp = this.#loss.mark
    this.#loss = undefined
    return true
  }

  /** An active NameNode has recovered the journal, so whatever was missing is settled. */
  onReadiness({ nameNodes }: Facts): void {
    const all = nameNodes === undefined ? [] : [nameNodes.own, ...nameNodes.others]
    if (!all.some(({ status }) => status?.state === 'active' && !status.isBusy)) return
    this.#hasSeenActive = true
    this.#loss = undefined
    this.#givenUp = undefined
  }
}
