/**
 * Handles a full disk: the server logs an error and retries the write until there is space. Waiting
 * writes have not been acknowledged, and acknowledged writes are on disk, so reads continue.
 */
import { DiskError, sleep } from '@baton/runtime'
import type { Clock, Logger } from '@baton/runtime'

const FULL: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT'])
const RETRY_INTERVAL_MS = 1_000
const LOG_INTERVAL_MS = 60_000

/**
 * The log messages for a full disk: one for the disk of the txn log, and one for the disk of the
 * server's other files.
 */
const MESSAGES = {
  log: 'the disk of the txn log is full: writes wait until there is room, and reads go on',
  data: 'the disk of dataDir is full: this server can neither follow nor lead until space is freed',
}
const REMEDY =
  'Free some space; set autopurge.purgeInterval to delete old snapshots and logs ' + 'automatically'

type Written = keyof typeof MESSAGES

export function isDiskFull(error: unknown): error is DiskError {
  return error instanceof DiskError && FULL.has(error.code)
}

export class FullDisk {
  readonly #clock: Pick<Clock, 'now' | 'after'>
  readonly #logger: Logger
  /**
   * For each disk that is currently full, the time at which it became full and the time of the last
   * log message. The txn log and the other files may be on different disks.
   */
  readonly #shortages = new Map<Written, { readonly sinceMs: number; loggedMs: number }>()
  readonly #stopping = new AbortController()
  readonly #freeSpace: () => Promise<boolean>

  /** `freeSpace` deletes files that the server can do without, and resolves to false if it has none. */
  constructor(
    { clock, logger }: { clock: Pick<Clock, 'now' | 'after'>; logger: Logger },
    freeSpace = () => Promise.resolve(false),
  ) {
    this.#freeSpace = freeSpace
    this.#clock = clock
    this.#logger = logger
  }

  /** True while the txn log waits for space. */
  get isLogWaiting(): boolean {
    return this.#shortages.has('log')
  }

  /**
   * Retries `write` until the disk has space, and calls `onFull` after each failed attempt. Rejects
   * on any other error, and on a full disk after `giveUp`.
   */
  async retryWhileFull(
    what: Written,
    write: () => Promise<void>,
    onFull?: () => void,
  ): Promise<void> {
    for (;;) {
      try {
        await write()
        return this.#onSpaceAvailable(what)
      } catch (error) {
        if (this.#stopping.signal.aborted || !isDiskFull(error)) throw error
        onFull?.()
        await this.pause(what, error)
      }
    }
  }

  /** Frees space, or logs that the disk is full. Resolves when it is time to try again. */
  async pause(what: Written, error: DiskError): Promise<void> {
    if (this.#stopping.signal.aborted || (await this.#freeSpace())) return
    this.#logFull(what, error)
    return sleep(this.#clock, RETRY_INTERVAL_MS, this.#stopping.signal)
  }

  /**
   * Stops retrying writes on a full disk, because the server is shutting down. From now on, a write
   * to a full disk fails.
   */
  giveUp(): void {
    this.#stopping.abort()
  }

  #logFull(what: Written, { path, code }: DiskError): void {
    const nowMs = this.#clock.now()
    const shortage = this.#shortages.get(what) ?? { sinceMs: nowMs, loggedMs: -Infinity }
    this.#shortages.set(what, shortage)
    if (nowMs - shortage.loggedMs < LOG_INTERVAL_MS) return
    shortage.loggedMs = nowMs
    this.#logger.error({ path, code }, `${MESSAGES[what]}. ${REMEDY}`)
  }

  #onSpaceAvailable(what: Written): void {
    const shortage = this.#shortages.get(what)
    if (shortage === undefined) return
    this.#shortages.delete(what)
    const waitedMs = Math.round(this.#clock.now() - shortage.sinceMs)
    this.#logger.warn({ waitedMs }, 'the disk has space again, and writes continue')
  }
}
