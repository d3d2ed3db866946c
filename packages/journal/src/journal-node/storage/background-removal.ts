/**
 * Removes files that the journal no longer uses, while the writer's calls go on. A NameNode purges
 * on all JournalNodes at once and sends its edits behind that call, and removing the segments of
 * some months takes longer than it waits for a majority.
 *
 * A removal need not finish or be durable. The next purge finds the segments that are left, and the
 * next start finds the directory of a finalized upgrade.
 */
import { DiskError, oneByOne, within } from '@baton/runtime'
import type { Clock, Logger } from '@baton/runtime'
import { describeDiskError } from './disk-doubt.ts'

/** A call waits this long for its removal, so that a few files are gone when it is answered. */
const WAIT_MS_MAX = 25
/** In a directory with more files, no removal ends in that time, so the call does not wait. */
const FEW_FILES = 20_000

export class BackgroundRemoval {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #inTurn = oneByOne()
  #abort = new AbortController()
  #pendingCount = 0

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  get isRunning(): boolean {
    return this.#pendingCount > 0
  }

  /** Runs `remove` after all earlier removals. It must return soon after `signal` has aborted. */
  async start(fileCount: number, remove: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const { signal } = this.#abort
    this.#pendingCount += 1
    const removing = this.#inTurn(async () => {
      try {
        if (!signal.aborted) await remove(signal)
      } catch (error) {
        if (!(error instanceof DiskError)) throw error
        this.#logger.warn({ error: describeDiskError(error) }, 'could not remove old files')
      } finally {
        this.#pendingCount -= 1
      }
    })
    await within(this.#clock, fileCount > FEW_FILES ? 0 : WAIT_MS_MAX, removing)
  }

  /** Interrupts the removals, and resolves when they no longer touch the disk. */
  async stop(): Promise<void> {
    this.#abort.abort()
    this.#abort = new AbortController()
    await this.#inTurn(() => Promise.resolve())
  }
}
