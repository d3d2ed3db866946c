/**
 * Decides when the syncer does not wait for its interval. A backup that is copied over a JournalNode
 * overwrites the open segment, or leaves a rival beside a finalized one. Either keeps that segment from
 * a NameNode that takes over, and the same backup may reach the next JournalNode within seconds.
 */
import type { JournalState } from '../../core/journal-node/journal-state.ts'

const FIRST_WAIT_MS = 500

export class EarlyRounds {
  #situation = ''
  #waitMs = FIRST_WAIT_MS
  #dueMs = 0

  /**
   * True if a round should begin now. The wait doubles with each round, in case no peer can help. It
   * begins anew with a new segment, because the peers have then finalized the previous one.
   */
  take({ overwritten, rivals, segments }: Readonly<JournalState>, nowMs: number): boolean {
    const files = [overwritten, rivals.at(-1), segments.at(-1)]
    const isNeeded = overwritten !== undefined || rivals.length > 0
    const situation = isNeeded ? files.map(file => file?.firstTxid).join() : ''
    if (situation !== this.#situation) {
      this.#situation = situation
      this.#waitMs = FIRST_WAIT_MS
      this.#dueMs = nowMs
    }
    if (!isNeeded || nowMs < this.#dueMs) return false
    this.#dueMs = nowMs + this.#waitMs
    this.#waitMs *= 2
    return true
  }
}
