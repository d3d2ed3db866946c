/**
 * Records that a sync failed. After a failed sync, the kernel marks the unwritten pages as clean,
 * so the next sync succeeds without writing them, even in another process. An in-progress segment
 * must therefore be copied to a new file and synced before the JournalNode reports its edits.
 *
 * A marker file records that this copy is needed. It is created after a sync has failed. For some
 * syncs it is created beforehand, in case the process crashes between the failure and creating the
 * marker. The marker need not be durable, because a power loss also discards the affected pages.
 */
import { DiskError } from '@baton/runtime'
import { describeDiskError } from './disk-doubt.ts'
import { copyName, inProgressName } from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'

const MARKER_FILE = 'sync-failed'

export class DoubtMarker {
  readonly #directory: JournalDirectory
  readonly #path: string

  constructor(directory: JournalDirectory) {
    this.#directory = directory
    this.#path = `${directory.root}/${MARKER_FILE}`
  }

  isThere(): Promise<boolean> {
    return this.#directory.exists(this.#path)
  }

  /** Creates the marker file, unless the journal has no directory yet. */
  async make(): Promise<void> {
    if (!(await this.#directory.exists(this.#directory.root))) return
    const file = await this.#directory.disk.open(this.#path, 'write')
    await file.close()
  }

  /**
   * Tries to create the marker file that records a failed sync. A disk error is only logged, so the
   * caller must try again later.
   */
  async tryMake(): Promise<void> {
    try {
      await this.make()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      const { logger } = this.#directory
      logger.warn({ error: describeDiskError(error) }, 'could not record yet that a sync failed')
    }
  }

  async clear(): Promise<void> {
    await this.#directory.removeIfThere(this.#path)
  }
}

/** Replaces an in-progress segment with a freshly written, durable copy. */
export async function rewriteInProgress(
  directory: JournalDirectory,
  firstTxid: number,
): Promise<void> {
  const path = directory.path(inProgressName(firstTxid))
  const aside = directory.path(copyName(firstTxid))
  directory.logger.warn({ path }, 'a sync failed: rewriting the in-progress segment')
  await directory.removeIfThere(aside)
  await directory.copy(path, aside)
  await directory.rename(aside, path)
  await directory.syncNames(directory.current)
}
