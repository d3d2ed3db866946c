/**
 * Writes `committed-txid` in the background without syncing (Java `BestEffortLongFile`); the
 * writer's next call restores a lost value. The file is replaced by a rename, because a
 * half-written number could be too large and make the JournalNode reject the writer.
 */
import { DiskError, withFile } from '@baton/runtime'
import type { Cancel, Clock, Disk, Logger } from '@baton/runtime'
import { encodeCommitted } from './jn-files.ts'

/** Limits the file to ten writes a second. The stored value may lag by this long. */
const DELAY_MS = 100

export class CommittedTxidFile {
  readonly #disk: Disk
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #path: string
  #wanted: number | undefined
  #cancel: Cancel | undefined
  #writing: Promise<void> | undefined
  #isFailing = false

  constructor(options: { disk: Disk; clock: Clock; logger: Logger; path: string }) {
    this.#disk = options.disk
    this.#clock = options.clock
    this.#logger = options.logger
    this.#path = options.path
  }

  save(txid: number): void {
    this.#wanted = txid
    this.#plan()
  }

  /** Writes any pending value. The file is then left alone until the next `save`. */
  async flush(): Promise<void> {
    this.#cancel?.()
    this.#cancel = undefined
    while (this.#writing !== undefined) await this.#writing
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
      if (txid !== undefined) await this.#put(encodeCommitted(txid))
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
