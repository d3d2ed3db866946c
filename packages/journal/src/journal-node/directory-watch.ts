/**
 * Keeps a journal's list of segments in step with what an operator does to its directory. Hadoop's
 * JournalNode lists the directory for every request instead.
 *
 * A deleted segment is no longer offered, so the syncer fetches it again. A copy is adopted once it
 * is complete and fits (`segment-fit.ts`). Any other file is reported. A writer does not wait for
 * this watch: `journal-copies.ts` has its steps.
 */
import { DiskError, oneByOne } from '@baton/runtime'
import type { Logger } from '@baton/runtime'
import type { JournalCall, Segment } from '../core/journal-node/inputs-and-effects.ts'
import { JournalError } from '../core/journal-node/journal-error.ts'
import type { JournalState } from '../core/journal-node/journal-state.ts'
import { describeMisfit, isFinalized } from '../core/journal-node/segment-fit.ts'
import { findSegment } from '../core/journal-node/segment-list.ts'
import { describeDiskError } from './storage/disk-doubt.ts'
import type { JNStorage } from './storage/jn-storage.ts'
import { isFileOf } from './storage/outside-changes.ts'
import type { UnknownFile } from './storage/outside-changes.ts'
import { describeBesideOpen, namesOfOpen } from './storage/segment-conflicts.ts'
import { nameOf, toSegment, type SegmentFile } from './storage/segment-files.ts'

interface WatchedJournal {
  readonly state: Readonly<JournalState>
  readonly storage: JNStorage
  call(call: JournalCall, client: string): Promise<object>
  forget(deleted: readonly Segment[]): void
}

/** What is known about a file that is not in use. A change of the file discards it. */
interface Refusal {
  /** The size and the time of the last change. */
  readonly version: string
  /** The result of the verification, so that a large file is read only once. */
  damage?: string | undefined
  why?: string | undefined
  listingCount: number
}

/** Listing this many files takes a few milliseconds. A larger directory is listed less often. */
const FILES_PER_SECOND = 1_000
/** Each refused file costs a system call, which takes as long as listing this many. */
const COST_OF_REFUSED = 20
const INTERVAL_SECONDS_MAX = 60
/** Readers that miss a segment can cause this many times as many listings. */
const MISS_SPEEDUP = 5
const ADVICE =
  'If it is not an intact part of this log, move it away now: it can prevent the next failover or start. Run baton journal verify to look for conflicts'

export class DirectoryWatch {
  readonly #journal: WatchedJournal
  readonly #logger: Logger
  readonly #inTurn = oneByOne()
  readonly #abort = new AbortController()
  readonly #refusals = new Map<string, Refusal>()
  /** The first txids of the segments that were served since the last listing, with any damage. */
  readonly #served = new Map<number, string | undefined>()
  #next: Promise<void> | undefined
  #idleSeconds = 0
  #lastError = ''

  constructor(journal: WatchedJournal, logger: Logger) {
    this.#journal = journal
    this.#logger = logger
  }

  get #intervalSeconds(): number {
    const cost = this.#journal.state.segments.length + COST_OF_REFUSED * this.#refusals.size
    return Math.min(INTERVAL_SECONDS_MAX, cost / FILES_PER_SECOND)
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
    // The writer may have renamed an in-progress segment during the listing.
    const gone = deleted.filter(isFinalized)
    this.#forget(gone.filter(one => findSegment(state.segments, one.firstTxid) === one))
    let adoptedCount = await this.#adoptAll(unknown)
    if (adoptedCount > 0) {
      // A copy of the newest segment may fit now that a later one is in use.
      adoptedCount += await this.#adoptAll(unknown.filter(({ name }) => this.#refusals.has(name)))
      this.#logger.info(
        { count: adoptedCount },
        'segments that were copied in are verified and in use',
      )
    }
    if (this.#isActive) this.#report(unknown)
    for (const [txid, damage] of [...this.#served]) await this.#checkServed(txid, damage)
  }

  #forget(deleted: readonly Segment[]): void {
    if (deleted.length === 0) return
    this.#journal.forget(deleted)
    const fields = { count: deleted.length, firstTxid: deleted[0]?.firstTxid }
    this.#logger.info(
      fields,
      'finalized segments were deleted from the disk and are no longer offered',
    )
  }

  async #adoptAll(files: readonly UnknownFile[]): Promise<number> {
    let count = 0
    for (const file of files) if (this.#isActive && (await this.#adopt(file))) count += 1
    return count
  }

  /** Returns true if it has adopted the file. Otherwise it records why not. */
  async #adopt(file: UnknownFile): Promise<boolean> {
    const { state, storage } = this.#journal
    const earlier = this.#refusals.get(file.name)
    this.#refusals.delete(file.name)
    // The writer may have created the file during the listing.
    if (isFileOf(findSegment(state.segments, file.firstTxid), file)) return false
    let refusal: Refusal = earlier ?? { version: '', listingCount: 0 }
    try {
      const found = await storage.outsideChanges.stat(file.name)
      if (found === undefined) return false
      const version = `${found.size} ${found.changedMs}`
      if (version !== refusal.version) refusal = { version, listingCount: 0 }
      refusal.why = found.size === 0 ? 'is empty' : await this.#findProblem(file, refusal)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      refusal.why = describeUnreadable(error)
      // After a failed sync, a second one would succeed without writing anything.
      if (error.code === 'EIO') refusal.damage = refusal.why
    }
    if (refusal.why !== undefined) this.#refusals.set(file.name, refusal)
    if (refusal.why !== undefined || file.kind !== 'finalized' || !this.#isActive) return false
    await this.#journal.call({ method: 'adopt', request: toSegment(file) }, 'this JournalNode')
    return isFileOf(findSegment(state.segments, file.firstTxid), file)
  }

  async #findProblem(file: UnknownFile, refusal: Refusal): Promise<string | undefined> {
    if (file.kind === 'inProgress') return 'is not finalized'
    if (file.name !== nameOf(file)) return `must be named ${nameOf(file)}`
    const misfit = describeMisfit(this.#journal.state, toSegment(file))
    if (misfit !== undefined) return misfit
    // `verify` finds this too, but its result would outlast the in-progress file.
    for (const name of namesOfOpen(file.firstTxid))
      if (await this.#journal.storage.outsideChanges.stat(name)) return describeBesideOpen(name)
    return (refusal.damage ??= await this.#findDamage(file))
  }

  async #findDamage(file: SegmentFile): Promise<string | undefined> {
    const { outsideChanges } = this.#journal.storage
    const found = await outsideChanges.verify(toSegment(file), this.#abort.signal)
    return found.ok ? undefined : found.reason
  }

  /** Reports a file when it is found unchanged for the first time, so not while it is being copied. */
  #report(unknown: readonly UnknownFile[]): void {
    const names = new Set(unknown.map(({ name }) => name))
    const problems: string[] = []
    for (const [name, refusal] of this.#refusals) {
      if (!names.has(name)) this.#refusals.delete(name)
      else if (++refusal.listingCount === 2) problems.push(`${name} is not used: it ${refusal.why}`)
    }
    if (problems.length === 0) return
    const fields = { directory: this.#journal.storage.directory, fileCount: problems.length }
    this.#logger.warn(fields, `${problems[0]}. ${ADVICE}`)
  }

  /** A damaged file stays in use, because a majority may depend on it. Readers notice the damage. */
  async #checkServed(firstTxid: number, earlier: string | undefined): Promise<void> {
    if (!this.#isActive) return
    this.#served.delete(firstTxid)
    const { outsideChanges, directory } = this.#journal.storage
    const file = await outsideChanges.findReplaced(firstTxid)
    if (file !== undefined) {
      const damage = await this.#findDamage(file).catch(describeUnreadable)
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

function describeUnreadable(error: unknown): string {
  if (!(error instanceof DiskError)) throw error
  const remedy = error.code === 'EACCES' ? '. Give it the owner and mode of the other segments' : ''
  return `cannot be read (${describeDiskError(error)})${remedy}`
}
