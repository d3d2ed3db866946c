/**
 * Finds the segment files that other programs have deleted, added or replaced. It changes no file.
 * All methods except `list` run beside the operations of the writer.
 */
import { DiskError, inSlices, oneByOne, withFile } from '@baton/runtime'
import type { Admit, Clock, DiskFile } from '@baton/runtime'
import type { Listing, Segment } from '../../core/journal-node/inputs-and-effects.ts'
import { findSegment, indexFrom } from '../../core/journal-node/segment-list.ts'
import { scanFile } from '../../edit-log/segment-scanner.ts'
import { isConflictName, parseEditsName, VERSION_FILE } from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'
import { isSegment, nameOf, toSegment } from './segment-files.ts'
import type { FinalizedFile, SegmentFile, SegmentFiles } from './segment-files.ts'

interface Differences {
  /** The segments whose files are gone. */
  readonly deleted: readonly Segment[]
  readonly unknown: readonly SegmentFile[]
}

interface ListOptions {
  readonly isNewestChecked: boolean
  /** The first txid of the open segment. If its file is gone, the next write notices that. */
  readonly writingTxid: number | undefined
  /** A purge is still removing the files that end before this txid. */
  readonly purgedTxid: number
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
  #conflictFiles: readonly string[] = []

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** The names of the files with committed edits that the log has lost, as they were last listed. */
  get conflictFiles(): readonly string[] {
    return this.#conflictFiles
  }

  addConflictFile(name: string): void {
    this.#conflictFiles = [...new Set(this.#conflictFiles).add(name)]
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

  /** Brings the list of files up to date while the writer waits. */
  async list({ isNewestChecked, writingTxid, purgedTxid }: ListOptions): Promise<Listing> {
    const { segments, directory } = this.#parts
    const isKnown = this.#isLarge && !segments.hasRivals && !(await this.#hasChanged())
    const { deleted, unknown } = isKnown
      ? NO_DIFFERENCES
      : await this.compare(segments.known.map(toSegment), task => task())
    const gone = deleted.map(({ firstTxid }) => firstTxid).filter(txid => txid !== writingTxid)
    const found = unknown.filter(file => file.kind !== 'finalized' || file.lastTxid >= purgedTxid)
    // A recovery may count on a copy, so a power loss must not take its name away.
    if (found.length > 0) await directory.syncNames(directory.current)
    const newest = segments.known.at(-1)
    const isOverwritten =
      isNewestChecked && newest?.kind === 'inProgress' && (await this.#isChanged(newest))
    if (isOverwritten) segments.forget(newest.firstTxid)
    if (gone.length > 0) segments.dropDeleted(new Set(gone))
    const overwrittenTxid = isOverwritten ? newest.firstTxid : undefined
    return { deleted: gone, ...segments.adopt(found), overwrittenTxid }
  }

  async #isChanged(file: SegmentFile): Promise<boolean> {
    const { segments, directory } = this.#parts
    const changedMs = (await directory.disk.stat(directory.path(nameOf(file))))?.changedMs
    return changedMs !== undefined && segments.noteChange(file, changedMs)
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
    const unknown: SegmentFile[] = []
    const conflictFiles: string[] = []
    await inSlices(clock, names, name => {
      const file = parseEditsName(name)
      if (file === undefined && isConflictName(name)) conflictFiles.push(name)
      if (!isSegment(file)) return
      const at = indexFrom(segments, file.firstTxid)
      if (isFileOf(segments[at], file)) isThere[at] = 1
      else if (name === nameOf(file)) unknown.push(file)
    })
    this.#conflictFiles = conflictFiles
    const deleted = segments.filter((_, at) => isThere[at] === 0)
    if (deleted.length + unknown.length > 0) this.#changeCount += 1
    else this.#knownCount = changeCount
    return { deleted, unknown }
  }

  /** Returns a finalized segment if another program has changed its file, once for each change. */
  async findReplaced(firstTxid: number): Promise<FinalizedFile | undefined> {
    const { segments, asReader } = this.#parts
    const file = findSegment(segments.known, firstTxid)
    if (file?.kind !== 'finalized') return undefined
    return (await asReader(() => this.#isChanged(file))) ? file : undefined
  }

  /** Returns what is wrong with the content of a file, or undefined if it has all its edits. */
  findDamage(file: FinalizedFile, signal: AbortSignal): Promise<string | undefined> {
    const { directory, asReader } = this.#parts
    return withFile(directory.disk, directory.path(nameOf(file)), 'read', async opened => {
      const read: DiskFile['read'] = async (at, length) =>
        signal.aborted ? new Uint8Array(0) : asReader(() => opened.read(at, length))
      const { lastTxid, why = 'ends' } = await scanFile({ read }, file.firstTxid, file.lastTxid)
      if (lastTxid === file.lastTxid) return undefined
      return `can be read up to txid ${lastTxid} only, then it ${why}`
    })
  }
}

export function isFileOf(segment: Segment | undefined, file: SegmentFile): boolean {
  if (segment?.firstTxid !== file.firstTxid) return false
  if (file.kind === 'inProgress') return segment.isInProgress
  return !segment.isInProgress && segment.lastTxid === file.lastTxid
}
