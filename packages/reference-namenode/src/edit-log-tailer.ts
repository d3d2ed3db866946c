/**
 * Reads the journal and keeps a namespace by it. A standby takes only edits that a majority has,
 * so that none is ever taken back; who becomes active takes all, once they were recovered.
 */
import type { EditsChunk, QuorumJournal, ReadOptions } from '@baton/journal'
import { DamagedEditsError, decodeEditLogOps, type EditLogOp } from './core/edit-log-op.ts'
import { Namespace } from './core/namespace.ts'

/** While somebody else may write. */
const BEHIND_A_WRITER: ReadOptions = { inProgressOk: true, onlyDurable: true }
/** What is finalized counts, and after a recovery there is nothing else. */
const FINALIZED: ReadOptions = { inProgressOk: false, onlyDurable: false }

export class EditLogTailer {
  readonly namespace = new Namespace()
  #lastTxid = 0

  /** 0: none yet. */
  get lastTxid(): number {
    return this.#lastTxid
  }

  /** Applies what is new. Rejects with `QuorumError`, or `DamagedEditsError`. */
  async catchUp(journal: QuorumJournal): Promise<void> {
    await this.#read(journal, BEHIND_A_WRITER)
  }

  /** The same as far as segments are finalized: for who recovered the journal, all of it. */
  async readFinalized(journal: QuorumJournal): Promise<void> {
    await this.#read(journal, FINALIZED)
  }

  /** The active one applies its own ops, having planned them. The simulation tells them from read ones here. */
  apply(ops: readonly EditLogOp[]): void {
    for (const op of ops) this.namespace.apply(op)
  }

  /** What was applied by `apply` stands in the journal, up to here. */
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
