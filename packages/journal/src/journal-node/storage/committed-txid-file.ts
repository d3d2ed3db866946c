/**
 * Writes the file `committed-txid` in the background, without syncing it (Java
 * `BestEffortLongFile`). Losing the value in a crash is harmless, because the writer sends it again
 * with its next call. The file is replaced by a rename and is not overwritten. A half-written
 * number could be too large, and the JournalNode would then reject the writer's lower committed
 * txid.
 */
import { DiskError, withFile } from '@baton/runtime'
import type { Admit, Cancel, Clock, Disk, Logger } from '@baton/runtime'
import { encodeCommitted } from './jn-files.ts'

/**
 * The delay before a new committed txid is written to the file. It limits the writes to ten a
 * second, and the stored value may be out of date by this long.
 */
const DELAY_MS = 100

export class CommittedTxidFile {
  readonly #disk: Disk
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #path: string
  readonly #asOwnChange: Admit
  #wanted: number | undefined
  #cancel: Cancel | undefined
  #writing: Promise<void> | undefined
  #isFailing = false

  constructor(options: {
    disk: Disk
    clock: Clock
    logger: Logger
    path: string
    asOwnChange: Admit
  }) {
    this.#asOwnChange = options.asOwnChange
    this.#disk = options.disk
    this.#clock = options.clock
    this.#logger = options.logger
    this.#path = options.path
  }

  save(txid: number): void {
    this.#wanted = txid
    this.#plan()
  }

  /**
   * Writes the committed txid now if a write is pending. After that, the file is not written again
   * until the next call of `save`.
   */
  async flush(): Promise<void> {
    while (this.#writing !== undefined) await this.#writing
    // The write that has just ended may have planned another one, which would find nothing to write.
    this.#cancel?.()
    this.#cancel = undefined
    if (this.#wanted === undefined) return
    this.#writing = this.#write()
    await this.#writing
  }

  #plan(): void {
    if (this.#cancel !== undefined || this.#writing !== undefined) return
    this.#cancel = this.#clock.after(DELAY_MS, () => {
      this.#cancel = undefined
      this.#writing = this.#write()
    })
  }

  async #write(): Promise<void> {
    const txid = this.#wanted
    this.#wanted = undefined
    try {
      if (txid !== undefined) await this.#asOwnChange(() => this.#put(encodeCommitted(txid)))
      this.#isFailing = false
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      if (!this.#isFailing)
        this.#logger.warn({ error, path: this.#path }, 'committed-txid cannot be kept up to date')
      this.#isFailing = true
    }
    this.#writing = undefined
    if (this.#wanted !== undefined) this.#plan()
  }

  async #put(bytes: Uint8Array): Promise<void> {
    const aside = `${this.#path}.tmp`
    await withFile(this.#disk, aside, 'write', file => file.write(0, bytes))
    await this.#disk.rename(aside, this.#path)
  }
}
