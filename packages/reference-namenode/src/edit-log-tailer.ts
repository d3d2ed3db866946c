/**
 * Reads edits from the journal and applies them to a namespace. A standby applies only edits that a
 * majority of JournalNodes has, so it never has to undo an edit. A NameNode that becomes active
 * first recovers the journal and then applies all edits.
 */
import type { EditsChunk, QuorumJournal, ReadOptions } from '@baton/journal'
import { DamagedEditsError, decodeEditLogOps, type EditLogOp } from './core/edit-log-op.ts'
import { Namespace } from './core/namespace.ts'

/** The read options for a standby, while another NameNode may be writing. */
const BEHIND_A_WRITER: ReadOptions = { inProgressOk: true, onlyDurable: true }
/**
 * The options for reading only finalized segments. A NameNode that has just recovered the journal
 * gets all edits in this way, because the recovery finalizes the last segment.
 */
const FINALIZED: ReadOptions = { inProgressOk: false, onlyDurable: false }

export class EditLogTailer {
  readonly namespace = new Namespace()
  #lastTxid = 0

  /** The txid of the last applied edit, or 0 if there is none. */
  get lastTxid(): number {
    return this.#lastTxid
  }

  /** Applies new committed edits. Rejects with `QuorumError` or `DamagedEditsError`. */
  async catchUp(journal: QuorumJournal): Promise<void> {
    await this.#read(journal, BEHIND_A_WRITER)
  }

  /** Applies new edits from finalized segments. After a recovery, this covers the whole journal. */
  async readFinalized(journal: QuorumJournal): Promise<void> {
    await this.#read(journal, FINALIZED)
  }

  /**
   * Applies the ops that this NameNode has created itself while it is active. The simulation tests
   * intercept this method to distinguish such ops from ops that were read from the journal.
   */
  apply(ops: readonly EditLogOp[]): void {
    for (const op of ops) this.namespace.apply(op)
  }

  /**
   * Tells the tailer that all edits up to `lastTxid` are already in the namespace, because this
   * NameNode wrote them while it was active. The next read from the journal starts after that txid.
   */
  resumeAfter(lastTxid: number): void {
    this.#lastTxid = lastTxid
  }

  async #read(journal: QuorumJournal, options: ReadOptions): Promise<void> {
    await journal.readEdits(this.#lastTxid + 1, options, chunk => this.#take(chunk))
  }

  #take({ records }: EditsChunk): void {
    for (const { txid, op } of decodeEditLogOps(records)) {
      if (txid !== this.#lastTxid + 1) {
        const expected = `expected ${this.#lastTxid + 1}`
        throw new DamagedEditsError(`edit ${txid} is out of order: ${expected}`)
      }
      this.namespace.apply(op)
      this.#lastTxid = txid
    }
  }
}
