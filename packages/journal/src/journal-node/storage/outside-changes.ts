/**
 * Finds and verifies the segment files that other programs have deleted, added or replaced. It only
 * reads, and runs beside the operations of the writer.
 */
import { DiskError, fail, inSlices, oneByOne, succeed, withFile } from '@baton/runtime'
import type { Admit, Clock, Disk, DiskFile, Result } from '@baton/runtime'
import type { Listing, Segment } from '../../core/journal-node/inputs-and-effects.ts'
import { findSegment, indexFrom } from '../../core/journal-node/segment-list.ts'
import { scanFile } from '../../edit-log/segment-scanner.ts'
import { parseEditsName, segmentName, VERSION_FILE } from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'
import { describeBesideOpen, hasOpenEdits, namesOfOpen } from './segment-conflicts.ts'
import { nameOf, toSegment } from './segment-files.ts'
import type { FinalizedFile, SegmentFile, SegmentFiles } from './segment-files.ts'

export type UnknownFile = SegmentFile & { readonly name: string }

interface Differences {
  /** The segments whose files are gone. */
  readonly deleted: readonly Segment[]
  readonly unknown: readonly UnknownFile[]
}

interface Parts {
  readonly directory: JournalDirectory
  readonly segments: SegmentFiles
  readonly clock: Clock
  readonly asReader: Admit
}

/** A directory with more segments is listed for a writer only if its time of change says so. */
const ALWAYS_LISTED_MAX = 1_000
const NO_DIFFERENCES: Differences = { deleted: [], unknown: [] }

export class OutsideChanges {
  readonly #parts: Parts
  /** The directory's time of change when the journal last looked at it or changed it. */
  #changedMs: number | undefined
  /** How often another program was seen to change the directory, and how many of these are known. */
  #changeCount = 0
  #knownCount = 0
  readonly #inTurn = oneByOne()

  constructor(parts: Parts) {
    this.#parts = parts
  }

  get #isLarge(): boolean {
    return this.#parts.segments.known.length > ALWAYS_LISTED_MAX
  }

  /** Takes the directory's present time of change as accounted for. Returns true if it is new. */
  async markDirectory(): Promise<boolean> {
    const { disk, current } = this.#parts.directory
    const before = this.#changedMs
    try {
      this.#changedMs = (await disk.stat(current))?.changedMs
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#changedMs = undefined // This causes a listing, which reports the error.
    }
    return before === undefined || before !== this.#changedMs
  }

  /**
   * Runs an operation of the journal, so that its changes do not cause a listing. A file that
   * appears in the same moment is found by the periodic listing.
   */
  asOwnChange<T>(operation: () => Promise<T>): Promise<T> {
    if (!this.#isLarge) return operation()
    return this.#inTurn(async () => {
      await this.#noticeChange()
      const result = await operation()
      await this.markDirectory()
      return result
    })
  }

  async #noticeChange(): Promise<void> {
    if (await this.markDirectory()) this.#changeCount += 1
  }

  /** Brings the list of files up to date while the writer waits. No segment may be open. */
  async list(): Promise<Listing> {
    const { segments, directory } = this.#parts
    const isKnown = this.#isLarge && !(await this.#hasChanged())
    const { deleted, unknown } = isKnown
      ? NO_DIFFERENCES
      : await this.compare(segments.known.map(toSegment), task => task())
    if (deleted.length > 0) this.forget(deleted)
    const listing = {
      deleted: deleted.map(({ firstTxid }) => firstTxid),
      unused: unknown.filter(file => file.name === nameOf(file)).map(toSegment),
    }
    const newest = segments.known.at(-1)
    if (newest?.kind !== 'inProgress') return listing
    const changedMs = (await directory.disk.stat(directory.path(nameOf(newest))))?.changedMs
    if (changedMs === undefined || !segments.noteChange(newest, changedMs)) return listing
    segments.forget(newest.firstTxid)
    return { ...listing, overwrittenTxid: newest.firstTxid }
  }

  async #hasChanged(): Promise<boolean> {
    await this.#inTurn(() => this.#noticeChange())
    return this.#changeCount !== this.#knownCount
  }

  /** Lists the directory, and compares it with `segments`, which must not change meanwhile. */
  async compare(segments: readonly Segment[], admit = this.#parts.asReader): Promise<Differences> {
    const { directory, clock } = this.#parts
    if (this.#isLarge) await this.#inTurn(() => this.#noticeChange())
    const changeCount = this.#changeCount
    const names = await admit(() => directory.names(directory.current))
    // Without VERSION, an upgrade or a format is replacing the directory.
    if (!names.includes(VERSION_FILE)) return NO_DIFFERENCES
    const isThere = new Uint8Array(segments.length)
    const unknown: UnknownFile[] = []
    await inSlices(clock, names, name => {
      const file = parseEditsName(name)
      if (file?.kind !== 'finalized' && file?.kind !== 'inProgress') return
      const at = indexFrom(segments, file.firstTxid)
      if (isFileOf(segments[at], file)) isThere[at] = 1
      else unknown.push({ ...file, name })
    })
    const deleted = segments.filter((_, at) => isThere[at] === 0)
    if (deleted.length + unknown.length > 0) this.#changeCount += 1
    else this.#knownCount = changeCount
    return { deleted, unknown }
  }

  forget(deleted: readonly Segment[]): void {
    this.#parts.segments.dropDeleted(new Set(deleted.map(({ firstTxid }) => firstTxid)))
  }

  stat(name: string): ReturnType<Disk['stat']> {
    const { directory, asReader } = this.#parts
    return asReader(() => directory.disk.stat(directory.path(name)))
  }

  /** Returns a finalized segment if another program has changed its file, once for each change. */
  async findReplaced(firstTxid: number): Promise<FinalizedFile | undefined> {
    const { segments } = this.#parts
    const file = findSegment(segments.known, firstTxid)
    if (file?.kind !== 'finalized') return undefined
    const changedMs = (await this.stat(nameOf(file)))?.changedMs
    return changedMs !== undefined && segments.noteChange(file, changedMs) ? file : undefined
  }

  /** Returns the segment in a file, or what is wrong with its content. A good file is made durable. */
  verify(named: Segment, signal?: AbortSignal): Promise<Result<Segment>> {
    const { directory, asReader } = this.#parts
    const { firstTxid, isInProgress } = named
    const path = directory.path(segmentName(named))
    return withFile(directory.unwatchedDisk, path, 'read', async opened => {
      for (const name of isInProgress ? [] : namesOfOpen(firstTxid))
        if (await hasOpenEdits(directory, firstTxid, name)) return fail(describeBesideOpen(name))
      const read: DiskFile['read'] = async (at, length) =>
        signal?.aborted ? new Uint8Array(0) : asReader(() => opened.read(at, length))
      const { lastTxid, why = 'ends' } = await scanFile({ read }, firstTxid, named.lastTxid)
      if (lastTxid < (named.lastTxid ?? firstTxid))
        return fail(`can be read up to txid ${lastTxid} only, then it ${why}`)
      await asReader(() => opened.sync())
      return succeed({ ...named, lastTxid })
    })
  }
}

export function isFileOf(segment: Segment | undefined, file: SegmentFile): boolean {
  if (segment?.firstTxid !== file.firstTxid) return false
  if (file.kind === 'inProgress') return segment.isInProgress
  return !segment.isInProgress && segment.lastTxid === file.lastTxid
}
