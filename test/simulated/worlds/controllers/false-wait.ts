import { isMajority, listBelowMark } from './journal-files.ts'

/**
 * Checks that a controller waits for missing edits only if the disks of a majority of the
 * JournalNodes have lacked the mark since a NameNode last became active.
 */
export class FalseWaitChecker {
  #violation
  #sim
  #hasGoneBack = false

  constructor(violation, { sim }) {
    this.#violation = violation
    this.#sim = sim
  }

  on({ kind, state, node }) {
    if (kind === 'nameNodeState' && state === 'active') this.#hasGoneBack = false
    if (kind !== 'nameNodeStarted' && kind !== 'waitForEdits') return
    this.#hasGoneBack ||= isMajority(listBelowMark(this.#sim))
    if (kind === 'waitForEdits' && !this.#hasGoneBack)
      this.#violation(`the controller of ${node} waits for edits that a majority has`)
  }
}
