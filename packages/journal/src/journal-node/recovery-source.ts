/**
 * Tells which segment the other JournalNodes may have to download for a writer's recovery.
 *
 * They make no RPC call before that download, so their addresses may be unknown here. A refusal
 * could fail the recovery, and the NameNode would then exit.
 */
import type { JournalCall } from '../core/journal-node/inputs-and-effects.ts'

export class RecoverySource {
  #txid: number | undefined

  /** True from `prepareRecovery` of that segment until the writer finalizes or starts a segment. */
  offers(txid: number): boolean {
    return txid === this.#txid
  }

  /** Notes a call that has succeeded. The refused call of an older writer must change nothing. */
  onAnswered(call: JournalCall): void {
    if (call.method === 'prepareRecovery') this.#txid = call.request.segmentTxId
    else if (call.method === 'finalizeLogSegment' || call.method === 'startLogSegment')
      this.#txid = undefined
  }
}
