/**
 * Makes readers wait while a new writer recovers the journal.
 *
 * A JournalNode that is late with a recovery may hold edits that the majority has abandoned, and the
 * new active NameNode exits if it is offered those. `acceptRecovery` tells which edits they are. In
 * Hadoop, such a read waits for the journal's monitor.
 */
import type { Clock } from '@baton/runtime'
import type { JournalCall } from '../core/journal-node/inputs-and-effects.ts'
import { RECOVERY_CALLS } from '../core/journal-node/journal-recovery.ts'

/** How long readers wait for the next call of a recovery. A late JournalNode gets it at once. */
const NEXT_CALL_MS = 500

export class RecoveryGate {
  readonly #clock: Clock
  /** The response to the latest call of the recovery that is running. */
  #latest: Promise<object> | undefined
  readonly #readers: (() => void)[] = []

  constructor(clock: Clock) {
    this.#clock = clock
  }

  onCall({ method }: JournalCall, response: Promise<object>): void {
    if (!(method in RECOVERY_CALLS)) return
    this.#latest = response
    void Promise.allSettled([response]).then(() => {
      if (method === 'acceptRecovery') this.#openAfter(response)
      else this.#clock.after(NEXT_CALL_MS, () => this.#openAfter(response))
    })
  }

  /** Resolves when no recovery is running. */
  async pass(): Promise<void> {
    if (this.#latest !== undefined) await new Promise<void>(resolve => this.#readers.push(resolve))
  }

  #openAfter(response: Promise<object>): void {
    if (response !== this.#latest) return
    this.#latest = undefined
    for (const resume of this.#readers.splice(0)) resume()
  }
}
