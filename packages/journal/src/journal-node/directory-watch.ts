/**
 * Keeps a journal's list of segments in step with what an operator does to its directory. Hadoop's
 * JournalNode lists the directory for every request instead.
 *
 * A deleted segment is no longer offered, so the syncer fetches it again. A copied segment is used as
 * its name says (`segment-overlaps.ts`). The watch lists the directory beside the writer's calls,
 * and makes the writer wait only if a file has changed.
 */
import { DiskError, oneByOne } from '@baton/runtime'
import type { Logger } from '@baton/runtime'
import type { JournalCall, Segment } from '../core/journal-node/inputs-and-effects.ts'
import { JournalError } from '../core/journal-node/journal-error.ts'
import { describeOverlap, rivalsAt } from '../core/journal-node/journal-state.ts'
import type { JournalState } from '../core/journal-node/journal-state.ts'
import { findSegment } from '../core/journal-node/segment-list.ts'
import { describeDiskError } from './storage/disk-doubt.ts'
import type { JNStorage } from './storage/jn-storage.ts'
import { isFileOf } from './storage/outside-changes.ts'
import { nameOf } from './storage/segment-files.ts'
import type { SegmentFile } from './storage/segment-files.ts'

interface WatchedJournal {
  readonly state: Readonly<JournalState>
  readonly storage: JNStorage
  call(call: JournalCall, client: string): Promise<object>
}

/** Listing this many files takes a few milliseconds. A larger directory is listed less often. */
const FILES_PER_SECOND = 1_000
const INTERVAL_SECONDS_MAX = 60
/** Readers that miss a segment can cause this many times as many listings. */
const MISS_SPEEDUP = 5

export class DirectoryWatch {
  readonly #journal: WatchedJournal
  readonly #logger: Logger
  readonly #inTurn = oneByOne()
  readonly #abort = new AbortController()
  /** The first txids of the segments that were served since the last listing, with any damage. */
  readonly #served = new Map<number, string | undefined>()
  #next: Promise<void> | undefined
  #idleSeconds = 0
  #lastError = ''
  #reportedTxid: number | undefined

  constructor(journal: WatchedJournal, logger: Logger) {
    this.#journal = journal
    this.#logger = logger
  }

  get #intervalSeconds(): number {
    return Math.min(INTERVAL_SECONDS_MAX, this.#journal.state.segments.length / FILES_PER_SECOND)
  }

  onSecond(): void {
    if (++this.#idleSeconds >= this.#intervalSeconds) void this.refresh()
  }

  /** Looks for a segment that a reader misses, unless a large directory has just been listed. */
  async onMissed(): Promise<void> {
    if (this.#idleSeconds >= Math.floor(this.#intervalSeconds / MISS_SPEEDUP)) await this.refresh()
  }

  /** A listing does not show that a file was overwritten, so the files that readers use are checked. */
  onServed(firstTxid: number): void {
    if (!this.#served.has(firstTxid)) this.#served.set(firstTxid, undefined)
  }

  /** Resolves when the journal knows the changes up to now. Waiting callers share one listing. */
  async refresh(): Promise<void> {
    await (this.#next ??= this.#inTurn(async () => {
      this.#next = undefined
      this.#idleSeconds = 0
      try {
        await this.#refresh()
        this.#lastError = ''
      } catch (error) {
        if (!(error instanceof DiskError || error instanceof JournalError)) throw error
        if (error.message === this.#lastError) return
        this.#lastError = error.message
        this.#logger.warn({ error: error.message }, 'the segment files could not be checked')
      }
    }))
  }

  stop(): void {
    this.#abort.abort()
  }

  /** The files that a purge has not removed yet would look like copies. */
  get #isActive(): boolean {
    const { state, storage } = this.#journal
    const isUsable = state.info !== undefined && storage.hasFailed === undefined
    return isUsable && !storage.isRemoving && !this.#abort.signal.aborted
  }

  async #refresh(): Promise<void> {
    if (!this.#isActive) return
    const { state, storage } = this.#journal
    const { deleted, unknown } = await storage.outsideChanges.compare(state.segments.slice())
    // A journal that was loaded again has a new state.
    if (!this.#isActive || this.#journal.state !== state) return
    if (isOutdated(state, deleted, unknown))
      await this.#journal.call({ method: 'listDirectory', request: {} }, 'this JournalNode')
    const txid = state.rivals.at(-1)?.firstTxid
    if (txid !== undefined && txid !== this.#reportedTxid)
      this.#logger.warn({ directory: storage.directory }, describeOverlap(txid))
    this.#reportedTxid = txid
    for (const [served, damage] of [...this.#served]) await this.#checkServed(served, damage)
  }

  /** A damaged file stays in use, because a majority may depend on it. Readers notice the damage. */
  async #checkServed(firstTxid: number, earlier: string | undefined): Promise<void> {
    if (!this.#isActive) return
    this.#served.delete(firstTxid)
    const { outsideChanges, directory } = this.#journal.storage
    const file = await outsideChanges.findReplaced(firstTxid)
    if (file !== undefined) {
      const damage = await outsideChanges
        .findDamage(file, this.#abort.signal)
        .catch(describeUnreadable)
      // The file may still be written, so the report waits for the next listing.
      if (damage) this.#served.set(firstTxid, `${nameOf(file)} was changed, and now it ${damage}`)
    } else if (earlier !== undefined) {
      this.#logger.warn(
        { directory },
        `${earlier}. Replace it with an intact copy from another JournalNode`,
      )
    }
  }
}

/** True if a listing shows changes other than those that the writer has made meanwhile. */
function isOutdated(
  state: Readonly<JournalState>,
  deleted: readonly Segment[],
  unknown: readonly SegmentFile[],
): boolean {
  const used = (txid: number): Segment | undefined => findSegment(state.segments, txid)
  const isLost = (one: Segment): boolean =>
    used(one.firstTxid) === one && one.firstTxid !== state.current?.firstTxid
  const isRival = (file: SegmentFile): boolean =>
    used(file.firstTxid) !== undefined &&
    rivalsAt(state, file.firstTxid).some(rival => isFileOf(rival, file))
  const others = unknown.filter(file => !isFileOf(used(file.firstTxid), file))
  return deleted.some(isLost) || others.length !== state.rivals.length || !others.every(isRival)
}

function describeUnreadable(error: unknown): string {
  if (!(error instanceof DiskError)) throw error
  const remedy = error.code === 'EACCES' ? '. Give it the owner and mode of the other segments' : ''
  return `cannot be read (${describeDiskError(error)})${remedy}`
}
