/**
 * Makes this NameNode the journal's only writer. It takes a new epoch, recovers the previous
 * writer's segment, reads all edits, and only then starts its own segment. The new epoch fences all
 * earlier writers, because a majority of the JournalNodes now rejects their edits.
 */
import type { QuorumJournal } from '@baton/journal'
import type { Logger } from '@baton/runtime'
import type { EditLogTailer } from './edit-log-tailer.ts'
import { EditLogWriter } from './edit-log-writer.ts'
import type { SharedJournal } from './shared-journal.ts'

export interface AcquisitionOptions {
  readonly shared: SharedJournal
  /**
   * The object that reads the previous writer's remaining edits from the journal and applies them
   * to the namespace.
   */
  readonly tailer: EditLogTailer
  readonly logger: Logger
  readonly segmentTxnsMax: number
  readonly onFailure: (error: Error) => void
}

/**
 * One attempt to become the journal's writer. The attempt can wait a long time for JournalNodes
 * that do not respond. Call `abandon` to cancel it.
 */
export class JournalAcquisition {
  readonly #options: AcquisitionOptions
  readonly #journal: QuorumJournal
  #writer: EditLogWriter | undefined
  /**
   * True if an unavailable JournalNode became reachable again before the `EditLogWriter` was ready.
   * That JournalNode can rejoin only at the start of a segment, so the segment must be rolled as
   * soon as the writer is ready.
   */
  #isRollDue = false

  constructor(options: AcquisitionOptions) {
    this.#options = options
    this.#journal = options.shared.open(() => this.#onRollWanted())
  }

  /**
   * Runs the attempt; call it only once. Rejects with a `QuorumError` of kind `fenced` if another
   * NameNode has taken a newer epoch, or of kind `ended` if the attempt was abandoned.
   */
  async run(): Promise<EditLogWriter> {
    const { shared, tailer, ...others } = this.#options
    const journal = this.#journal
    const rest = { ...others, journal, batchBytesMax: shared.batchBytesMax }
    try {
      await journal.recoverUnfinalizedSegments()
      await tailer.readFinalized(journal)
      const writer = await EditLogWriter.open(rest, tailer.lastTxid + 1)
      this.#writer = writer
      if (this.#isRollDue) writer.roll()
      return writer
    } catch (error) {
      journal.close()
      throw error
    }
  }

  /**
   * Cancels the attempt immediately. Nothing more is sent, and its timers and connections are
   * closed.
   */
  abandon(): void {
    this.#journal.close()
  }

  #onRollWanted(): void {
    if (this.#writer === undefined) this.#isRollDue = true
    else this.#writer.roll()
  }
}
