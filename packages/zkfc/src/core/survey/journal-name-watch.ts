import type { StepContext } from '../step-context.ts'
import { QUERY_MS } from './facts.ts'
import type { Facts } from './facts.ts'
import type { Surveys } from './surveys.ts'

const EVERY_MS = 10_000
/** A takeover may be waiting for the name servers. */
const UNRESOLVED_EVERY_MS = 1_000

/**
 * Checks in the background whether our NameNode could resolve its JournalNodes, so that a takeover
 * from a NameNode that has exited never waits for a lookup.
 */
export class JournalNameWatch {
  readonly #context: StepContext
  readonly #surveys: Pick<Surveys, 'ask'>

  constructor(context: StepContext, surveys: Pick<Surveys, 'ask'>) {
    this.#context = context
    this.#surveys = surveys
  }

  askLater(): void {
    const afterMs = this.#context.unresolvedName === undefined ? EVERY_MS : UNRESOLVED_EVERY_MS
    this.#surveys.ask('journalNames', { unresolved: QUERY_MS }, afterMs)
  }

  /** Returns true if the names resolve again. */
  onSurveyed({ unresolved: [name] = [] }: Facts): boolean {
    const isBack = name === undefined && this.#context.unresolvedName !== undefined
    this.#context.unresolvedName = name
    this.askLater()
    return isBack
  }
}
