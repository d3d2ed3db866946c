/**
 * Tells which segment the other JournalNodes may have to download for a writer's recovery.
 * `web/recovery-peers.ts` decides whether an unknown address gets it.
 */
import type { Clock } from '@baton/runtime'
import type { JournalCall } from '../core/journal-node/inputs-and-effects.ts'

/** A writer can die during its recovery. By default, it waits two minutes for each of the two steps. */
const OFFER_MS_MAX = 300_000

export class RecoverySource {
  readonly #clock: Pick<Clock, 'now'>
  #offer: { readonly txid: number; readonly untilMs: number } | undefined

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock
  }

  /** True from `prepareRecovery` of that segment until the recovery has ended or is abandoned. */
  offers(txid: number): boolean {
    return this.#offer?.txid === txid && this.#clock.now() < this.#offer.untilMs
  }

  /** Notes a call that has succeeded. The refused call of an older writer must change nothing. */
  onAnswered(call: JournalCall): void {
    if (call.method === 'prepareRecovery') {
      this.#offer = { txid: call.request.segmentTxId, untilMs: this.#clock.now() + OFFER_MS_MAX }
    } else if (call.method === 'finalizeLogSegment' || call.method === 'startLogSegment') {
      this.#offer = undefined
    }
  }
}
