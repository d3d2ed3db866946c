/**
 * Notices a disk that does not answer, such as a lost network volume. Such a disk reports no error,
 * and the server keeps answering from memory.
 *
 * The disk counts as hung while an operation has been unfinished for most of `syncLimit`. An idle
 * server has no operations, so the watch also makes a small synced write in each data directory.
 *
 * A disk whose operations end, but take seconds each, is slow. It stays so between two operations.
 *
 * The watch only reports. The leader decides from the txn logs whether a server must leave
 * (`core/zab/overdue-logs.ts`).
 */
import { DiskError, WatchedDisk } from '@baton/runtime'
import type { Cancel, Clock, Disk, Logger } from '@baton/runtime'

export interface DiskWatchOptions {
  readonly clock: Pick<Clock, 'now' | 'every'>
  readonly logger: Logger
  readonly disk: Disk
  /** A hung disk is noticed within this time. */
  readonly limitMs: number
  /** Makes a synced write in each data directory. */
  readonly probe: (disk: Disk) => Promise<void>
  /** The data directories. */
  readonly directories: readonly string[]
}

const CHECKS_PER_LIMIT = 5
/** A probe begins at most one check after the hang, and has this age by the fourth check after it. */
const HUNG_SHARE_OF_LIMIT = 0.7
/** ZooKeeper's default for `fsync.warningthresholdms`. */
const SLOW_MS = 1_000
/** A slow disk has recovered once this many checks in a row have found no long wait. */
const QUIET_CHECKS = 3
const LOG_INTERVAL_MS = 60_000

export class DiskWatch {
  /** The disk whose operations are watched. */
  readonly disk: WatchedDisk
  /** True if a data directory had no room at the last check. */
  isFull = false
  readonly #options: DiskWatchOptions
  #wasWaiting = false
  #hang: { readonly sinceMs: number; loggedMs: number } | undefined
  /** The recent checks that have found a long wait. */
  #slow: { count: number; longestMs: number; quietCount: number } | undefined
  #probing: Promise<void> | undefined
  #hasProbeFailed = false
  #cancel: Cancel = () => {}

  constructor(options: DiskWatchOptions) {
    this.#options = options
    this.disk = new WatchedDisk(options.disk, options.clock)
  }

  get isHung(): boolean {
    return this.#hang !== undefined
  }

  /** The longest recent wait, if the disk is slow. One check alone may have met a suspension. */
  get slowWaitMs(): number | undefined {
    return this.#slow && this.#slow.count > 1 ? Math.round(this.#slow.longestMs) : undefined
  }

  async start(): Promise<void> {
    const { clock, limitMs } = this.#options
    await this.#checkRoom()
    this.#cancel = clock.every(limitMs / CHECKS_PER_LIMIT, () => this.#check())
  }

  async stop(): Promise<void> {
    this.#cancel()
    await this.#probing
  }

  #check(): void {
    const { clock, logger, limitMs } = this.#options
    const nowMs = clock.now()
    const { ageMs = 0, kind, path } = this.disk.oldestUnfinished() ?? {}
    // After a suspension of the process, timers can fire before the disk's results are delivered.
    // So one check alone proves nothing.
    const isHung = this.#wasWaiting && ageMs > limitMs * HUNG_SHARE_OF_LIMIT
    this.#wasWaiting = ageMs > limitMs / CHECKS_PER_LIMIT
    this.#noteWait(ageMs)
    this.#probing ??= this.#probe().finally(() => (this.#probing = undefined))
    if (!isHung) return this.#onAnswering(nowMs)
    const hang = (this.#hang ??= { sinceMs: nowMs - ageMs, loggedMs: -Infinity })
    if (nowMs - hang.loggedMs < LOG_INTERVAL_MS) return
    hang.loggedMs = nowMs
    logger.error(
      { operation: kind, path, waitedMs: Math.round(ageMs) },
      'the disk does not answer, so this server cannot store writes and is not ready. Check the ' +
        'disk, and stop no other server meanwhile',
    )
  }

  #noteWait(ageMs: number): void {
    const { count = 0, longestMs = 0 } = this.#slow ?? {}
    if (ageMs > SLOW_MS) {
      this.#slow = { count: count + 1, longestMs: Math.max(longestMs, ageMs), quietCount: 0 }
    } else if (this.#slow && ++this.#slow.quietCount >= QUIET_CHECKS) this.#slow = undefined
  }

  #onAnswering(nowMs: number): void {
    if (this.#hang === undefined) return
    const waitedMs = Math.round(nowMs - this.#hang.sinceMs)
    this.#hang = undefined
    this.#options.logger.warn({ waitedMs }, 'the disk answers again')
  }

  async #probe(): Promise<void> {
    const { probe, logger } = this.#options
    try {
      await probe(this.disk)
      this.#hasProbeFailed = false
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      // The server waits or stops when one of its real writes fails, so a warning is enough here.
      if (!this.#hasProbeFailed) logger.warn({ error: error.message }, 'a test write has failed')
      this.#hasProbeFailed = true
    }
    await this.#checkRoom()
  }

  async #checkRoom(): Promise<void> {
    const answers = await Promise.all(this.#options.directories.map(path => this.disk.isFull(path)))
    this.isFull = answers.includes(true)
  }
}
