/**
 * Keeps a standby or observer NameNode up to date by polling the journal (Java `EditLogTailer`). A
 * poll can hang on an unresponsive JournalNode. Polling therefore runs in the background, so that
 * it does not delay health checks and state transitions.
 */
import { QuorumError, type QuorumJournal } from '@baton/journal'
import type { Clock, Logger } from '@baton/runtime'
import { DamagedEditsError } from './core/edit-log-op.ts'
import type { EditLogTailer } from './edit-log-tailer.ts'
import type { SharedJournal } from './shared-journal.ts'

export interface JournalFollowerOptions {
  readonly shared: SharedJournal
  readonly tailer: EditLogTailer
  readonly clock: Clock
  readonly logger: Logger
  readonly intervalMs: number
  /** Called once if the journal contains invalid edits. Polling then stops. */
  readonly onDamaged: (error: DamagedEditsError) => void
}

export class JournalFollower {
  /** When the journal was last read. */
  readMs: number
  readonly #options: JournalFollowerOptions
  /** The journal that is being polled, or undefined while polling is stopped. */
  #reader: QuorumJournal | undefined
  #reading: Promise<void> = Promise.resolve()
  #cancel: () => void = () => {}

  constructor(options: JournalFollowerOptions) {
    this.#options = options
    this.readMs = options.clock.now()
  }

  /** Reads all existing edits at startup. Rejects if the journal cannot be read. */
  async readAll(): Promise<void> {
    const { shared, tailer } = this.#options
    const reader = shared.open()
    try {
      // `catchUp` alone might get all edits from the JournalNodes' edit cache. Read the finalized
      // segments first anyway, because that read also checks that the journal is formatted.
      await tailer.readFinalized(reader)
      await tailer.catchUp(reader)
    } finally {
      reader.close()
    }
  }

  start(): void {
    const reader = this.#options.shared.open()
    this.#reader = reader
    this.#arm(reader)
  }

  /** Stops polling and aborts a read in progress. No edits are applied after this has resolved. */
  async stop(): Promise<void> {
    this.#cancel()
    this.#reader?.close()
    this.#reader = undefined
    await this.#reading
  }

  #arm(reader: QuorumJournal): void {
    const { clock, intervalMs } = this.#options
    this.#cancel = clock.after(intervalMs, () => {
      this.#reading = this.#read(reader)
    })
  }

  async #read(reader: QuorumJournal): Promise<void> {
    const { tailer, clock, logger, onDamaged } = this.#options
    try {
      await tailer.catchUp(reader)
      this.readMs = clock.now()
    } catch (error) {
      if (error instanceof DamagedEditsError) return onDamaged(error)
      if (!(error instanceof QuorumError)) throw error
      if (reader !== this.#reader) return
      const { lastTxid } = tailer
      logger.warn({ lastTxid, why: error.message }, 'the journal cannot be read, trying again')
    }
    if (reader === this.#reader) this.#arm(reader)
  }
}
