/** Finds, scans and repairs the segment files that are not open for writing. */
import { DiskError, inSlices, withFile } from '@baton/runtime'
import type { Clock, DiskFile, OpenMode, SentFile } from '@baton/runtime'
import { JournalError } from '../../core/journal-node/journal-error.ts'
import type { Segment } from '../../core/journal-node/inputs-and-effects.ts'
import {
  byFirstTxid,
  dropSegment,
  findSegment,
  putSegment,
} from '../../core/journal-node/segment-list.ts'
import { OP_INVALID } from '../../core/edit-log/edit-log-ops.ts'
import { orDoubt } from './disk-doubt.ts'
import { EMPTY, finalizedName, inProgressName, parseEditsName } from './jn-files.ts'
import type { EditsFile } from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'
import { lastCommonTxid } from './segment-comparison.ts'
import { scanFile } from '../../edit-log/segment-scanner.ts'
import type { Scan } from '../../edit-log/segment-scanner.ts'

const PADDING = new Uint8Array(1024 * 1024).fill(OP_INVALID)

/**
 * How often opening a segment is retried because its file was renamed in the meantime. A segment is
 * renamed at most twice: when it is finalized and when it is moved aside.
 */
const RENAMES_MAX = 2

export interface OpenedSegment {
  readonly name: string
  readonly sizeBytes: number
  readonly file: SentFile
}

export type SegmentFile = Extract<EditsFile, { kind: 'finalized' | 'inProgress' }>
export type FinalizedFile = Extract<EditsFile, { kind: 'finalized' }>

export class SegmentFiles {
  readonly #directory: JournalDirectory
  readonly #clock: Clock
  /** The cached results of scanning in-progress segments that have been synced, by first txid. */
  readonly #scans = new Map<number, Scan>()
  /**
   * The first txids of the segments that were closed cleanly. Their files are synced and have only
   * padding after the last op.
   */
  readonly #inOrder = new Set<number>()
  /**
   * The segment files, sorted by first txid, so that no call of a writer has to list the directory.
   * Code that adds or removes a file must call `added` or `removed`.
   */
  #files: SegmentFile[] = []
  /** The new name of the segment that is being renamed, which a reader may find on the disk first. */
  #finalizing: FinalizedFile | undefined
  /** The wall time of the last change of a file that is accounted for. The default is `#resetMs`. */
  readonly #changedMs = new WeakMap<SegmentFile, number>()
  #resetMs = 0
  #hasRivals = false

  constructor(directory: JournalDirectory, clock: Clock) {
    this.#clock = clock
    this.#directory = directory
  }

  /** Discards the cached scan of a segment. Call it before changing the file. */
  forget(firstTxid: number): void {
    this.#scans.delete(firstTxid)
    this.#inOrder.delete(firstTxid)
  }

  /** Forgets all scans, and takes `files` as the content of the directory. */
  reset(files: readonly SegmentFile[]): void {
    this.#scans.clear()
    this.#inOrder.clear()
    this.#files = files.slice()
    this.#resetMs = this.#clock.wallTime() + 1
  }

  /** Records a new or renamed segment file. */
  added(file: SegmentFile): void {
    putSegment(this.#files, file)
    this.#changedMs.set(file, this.#clock.wallTime() + 1)
  }

  /** Begins to use one file for each first txid that is free, and returns the others as rivals. */
  adopt(files: readonly SegmentFile[]): { added: Segment[]; rivals: Segment[] } {
    const { chosen, others } = onePerTxid(files)
    const added = chosen.filter(file => !this.has(file.firstTxid))
    const rivals = others.concat(chosen.filter(file => this.has(file.firstTxid))).sort(byFirstTxid)
    this.#hasRivals = rivals.length > 0
    // Nobody has read these files yet, so they count as changed.
    for (const file of added) this.#changedMs.set(file, -Infinity)
    if (added.length > 0) this.#files = this.#files.concat(added).sort(byFirstTxid)
    return { added: added.map(toSegment), rivals: rivals.map(toSegment) }
  }

  /** True if `adopt` has last returned rivals, which `known` does not list. */
  get hasRivals(): boolean {
    return this.#hasRivals
  }

  removed(firstTxid: number): void {
    this.forget(firstTxid)
    dropSegment(this.#files, firstTxid)
  }

  /** Takes the finalized segments that end before `txid` out of use, and returns them. */
  dropFinalizedBefore(txid: number): readonly SegmentFile[] {
    const isOld = (file: SegmentFile): boolean => file.kind === 'finalized' && file.lastTxid < txid
    const dropped = this.#files.filter(isOld)
    this.#files = this.#files.filter(file => !isOld(file))
    return dropped
  }

  /** Takes the segments with these first txids out of use, because their files were deleted. */
  dropDeleted(firstTxids: ReadonlySet<number>): void {
    for (const txid of firstTxids) this.forget(txid)
    this.#files = this.#files.filter(({ firstTxid }) => !firstTxids.has(firstTxid))
  }

  /** Records when a file was last changed. Returns true if the journal did not know of that change. */
  noteChange(file: SegmentFile, changedMs: number): boolean {
    if (changedMs <= (this.#changedMs.get(file) ?? this.#resetMs)) return false
    this.#changedMs.set(file, changedMs)
    return true
  }

  /** The segment files that are in use, in the order of their first txids. */
  get known(): readonly SegmentFile[] {
    return this.#files
  }

  has(firstTxid: number): boolean {
    return findSegment(this.#files, firstTxid) !== undefined
  }

  /** Records that the journal itself has just written to a segment. */
  written(firstTxid: number): void {
    const file = findSegment(this.#files, firstTxid)
    if (file !== undefined) this.#changedMs.set(file, this.#clock.wallTime() + 1)
  }

  remember(firstTxid: number, scan: Scan): void {
    this.#scans.set(firstTxid, scan)
  }

  /** Records that a segment was closed cleanly, so that finalizing it needs no scan. */
  rememberInOrder(firstTxid: number): void {
    this.#inOrder.add(firstTxid)
  }

  /**
   * Visits the edit log files of every kind in `current`, in the order of their names.
   * It skips a segment whose name lacks the leading zeros, which `baton journal verify` reports.
   */
  async forEachFile(visit: (file: EditsFile, name: string) => void): Promise<void> {
    await inSlices(this.#clock, await this.#directory.names(this.#directory.current), name => {
      const file = parseEditsName(name)
      if (file !== undefined && (!isSegment(file) || name === nameOf(file))) visit(file, name)
    })
  }

  async listAll(): Promise<readonly EditsFile[]> {
    const files: EditsFile[] = []
    await this.forEachFile(file => files.push(file))
    return files
  }

  async find(firstTxid: number): Promise<SegmentFile | undefined> {
    const known = findSegment(this.#files, firstTxid)
    if (known === undefined) return undefined
    // Check that the file still exists, because an operator may have moved it.
    if (await this.#directory.exists(this.#directory.path(nameOf(known)))) return known
    if (findSegment(this.#files, firstTxid) !== known) return this.find(firstTxid)
    return this.#finalizing?.firstTxid === firstTxid ? this.#finalizing : undefined
  }

  /** Opens a segment for reading, and retries if the file was renamed in the meantime. */
  async open(firstTxid: number): Promise<OpenedSegment | undefined> {
    for (let tries = 0; ; tries += 1) {
      const found = await this.find(firstTxid)
      if (found === undefined) return undefined
      try {
        return await this.openFile(nameOf(found))
      } catch (error) {
        const isRenamed = error instanceof DiskError && error.code === 'ENOENT'
        if (!isRenamed || tries >= RENAMES_MAX) throw error
      }
    }
  }

  async openFile(name: string): Promise<OpenedSegment> {
    const file = await this.#directory.disk.open(this.#directory.path(name), 'read')
    return { name, sizeBytes: await sizeOf(file), file }
  }

  /** Returns a segment's txid range, or undefined if it is missing or was moved aside as empty. */
  async describe(firstTxid: number): Promise<Segment | undefined> {
    const file = await this.find(firstTxid)
    return file === undefined ? undefined : this.describeFile(file)
  }

  async describeFile(file: SegmentFile): Promise<Segment | undefined> {
    if (file.kind === 'finalized') return toSegment(file)
    const { firstTxid } = file
    const { lastTxid, isHeadDamaged, why } = await this.scan(firstTxid)
    if (isHeadDamaged) {
      const what = 'although valid ops follow: the file is damaged. Move it away, then restart'
      throw this.#directory.inconsistent(`${inProgressName(firstTxid)} ${why} ${what}`)
    }
    if (lastTxid >= firstTxid) return { firstTxid, lastTxid, isInProgress: true }
    this.forget(firstTxid)
    await this.#directory.moveAside(inProgressName(firstTxid), EMPTY)
    this.removed(firstTxid)
    return undefined
  }

  /** Scans and syncs an in-progress segment. */
  async scan(firstTxid: number): Promise<Scan> {
    const known = this.#scans.get(firstTxid)
    if (known !== undefined) return known
    const path = this.#directory.path(inProgressName(firstTxid))
    const scan = await this.#scanDurably(path, firstTxid)
    if (!scan.isTailClean && scan.lastTxid >= firstTxid) {
      const { lastTxid, why } = scan
      this.#directory.logger.warn({ path, lastTxid, why }, 'an edit log file has a torn end')
    }
    this.#scans.set(firstTxid, scan)
    return scan
  }

  /**
   * Syncs a finalized segment, and warns if it lacks a txn that its name states. The file stays in
   * use, as in Hadoop and in a running JournalNode, because a majority may depend on its other edits.
   */
  async checkFinalized(file: FinalizedFile): Promise<void> {
    const path = this.#directory.path(nameOf(file))
    const scan = await this.#scanDurably(path, file.firstTxid, file.lastTxid).catch(
      unlessUnreadable,
    )
    if (scan?.lastTxid === file.lastTxid) return
    const problem =
      scan === undefined
        ? 'cannot be read. Give it the owner and mode of the other segments'
        : `can be read up to txid ${scan.lastTxid} only, then it ${scan.why ?? 'ends there'}.` +
          ' Replace it with an intact copy from another JournalNode'
    this.#directory.logger.warn({ path }, `${nameOf(file)} ${problem}`)
  }

  /** Ensures that all ops up to `endTxid` are durable and that only padding follows them. */
  async settle(firstTxid: number, endTxid: number): Promise<void> {
    const file = await this.find(firstTxid)
    if (file === undefined) throw new JournalError('io', `No segment begins with ${firstTxid}`)
    const path = this.#directory.path(nameOf(file))
    if (file.kind === 'finalized') {
      this.#checkEnd(path, file.lastTxid, endTxid)
      await this.#with(path, 'read', opened => orDoubt(opened.sync()))
      return
    }
    if (this.#inOrder.has(firstTxid)) return
    const scan = await this.scan(firstTxid)
    this.#checkEnd(path, scan.lastTxid, endTxid)
    if (scan.isTailClean) return
    this.forget(firstTxid)
    await this.#with(path, 'write', opened => orDoubt(clearTail(opened, scan)))
    this.remember(firstTxid, { ...scan, isTailClean: true, why: undefined })
  }

  #checkEnd(path: string, lastTxid: number, wanted: number): void {
    if (lastTxid === wanted) return
    throw new JournalError('io', `${path} ends with txid ${lastTxid}, not with ${wanted}`)
  }

  async finalize(firstTxid: number, endTxid: number): Promise<void> {
    const directory = this.#directory
    const file = { kind: 'finalized', firstTxid, lastTxid: endTxid } as const
    await this.makeWayFor(file, directory.path(inProgressName(firstTxid)))
    this.forget(firstTxid)
    this.#finalizing = file
    try {
      await directory.rename(
        directory.path(inProgressName(firstTxid)),
        directory.path(nameOf(file)),
      )
      this.added(file)
    } finally {
      this.#finalizing = undefined
    }
    await directory.syncNames(directory.current)
  }

  /**
   * Prepares for the rename of `source` to the name of a finalized segment. A file with that name is
   * kept, unless it has the same edits, like a download of Hadoop's syncer.
   */
  async makeWayFor(finalized: FinalizedFile, source: string): Promise<void> {
    const directory = this.#directory
    const path = directory.path(nameOf(finalized))
    if (!(await directory.exists(path))) return
    const comparing = lastCommonTxid(directory.disk, [source, path], finalized)
    if ((await comparing.catch(unlessUnreadable)) !== finalized.lastTxid)
      await directory.keepAside(nameOf(finalized))
  }

  /** Frees the name of a new segment. A file with edits was copied in after the listing, and is kept. */
  async freeName(firstTxid: number): Promise<void> {
    const directory = this.#directory
    const name = inProgressName(firstTxid)
    const path = directory.path(name)
    if (!(await directory.exists(path))) return
    const { lastTxid } = await this.#with(path, 'read', file => scanFile(file, firstTxid))
    if (lastTxid > firstTxid) return directory.keepAside(name)
    await directory.remove(path)
    await directory.syncNames(directory.current)
  }

  #scanDurably(path: string, firstTxid: number, lastTxidMax?: number): Promise<Scan> {
    return this.#with(path, 'read', async file => {
      const scan = await scanFile(file, firstTxid, lastTxidMax)
      await orDoubt(file.sync())
      return scan
    })
  }

  /** A sync needs no write access, which is missing for a segment that root has copied here. */
  #with<T>(path: string, mode: OpenMode, run: (file: DiskFile) => Promise<T>): Promise<T> {
    return withFile(this.#directory.disk, path, mode, run)
  }
}

/** Overwrites everything after the last valid op with padding, and syncs the file. */
export async function clearTail(
  file: DiskFile,
  { endBytes, sizeBytes }: { readonly endBytes: number; readonly sizeBytes: number },
): Promise<void> {
  for (let at = endBytes; at < sizeBytes; at += PADDING.length) {
    await file.write(at, PADDING.subarray(0, Math.min(PADDING.length, sizeBytes - at)))
  }
  await file.sync()
}

async function sizeOf(file: DiskFile): Promise<number> {
  try {
    return await file.size()
  } catch (error) {
    await file.close()
    throw error
  }
}

/**
 * A segment as its file name describes it. This is a class because V8 shares the layout of similar
 * object literals. Once any of them holds a txid as a double, V8 converts each of the others at its
 * next use, and one search of 200,000 segments then holds up the writer for 100 ms or more.
 * A class field begins as undefined, so it takes any number without a conversion.
 */
class NamedSegment implements Segment {
  readonly firstTxid: number
  readonly lastTxid: number | undefined
  readonly isInProgress: boolean

  constructor(file: SegmentFile) {
    this.firstTxid = file.firstTxid
    this.lastTxid = file.kind === 'inProgress' ? undefined : file.lastTxid
    this.isInProgress = file.kind === 'inProgress'
  }
}

/** Returns what the name of a file says about its segment. */
export function toSegment(file: SegmentFile): Segment {
  return new NamedSegment(file)
}

export function isSegment(file: EditsFile | undefined): file is SegmentFile {
  return file?.kind === 'finalized' || file?.kind === 'inProgress'
}

/** Sorts the files, and chooses one for each first txid: the in-progress file, if there is one. */
export function onePerTxid(
  files: readonly SegmentFile[],
): Record<'chosen' | 'others', SegmentFile[]> {
  const rank = ({ kind }: SegmentFile): number => (kind === 'inProgress' ? 0 : 1)
  const [chosen, others]: [SegmentFile[], SegmentFile[]] = [[], []]
  for (const file of files.toSorted((a, b) => byFirstTxid(a, b) || rank(a) - rank(b))) {
    if (chosen.at(-1)?.firstTxid === file.firstTxid) others.push(file)
    else chosen.push(file)
  }
  return { chosen, others }
}

/** A `catch` handler for a file that root has copied in. */
function unlessUnreadable(error: unknown): undefined {
  if (!(error instanceof DiskError) || error.code !== 'EACCES') throw error
}

export function nameOf(file: SegmentFile): string {
  if (file.kind === 'finalized') return finalizedName(file.firstTxid, file.lastTxid)
  return inProgressName(file.firstTxid)
}
