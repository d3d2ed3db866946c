/** Finds, scans and repairs the segment files that are not open for writing. */
import { DiskError, withFile } from '@baton/runtime'
import type { DiskFile } from '@baton/runtime'
import { JournalError } from '../../core/journal-node/journal-error.ts'
import type { Segment } from '../../core/journal-node/inputs-and-effects.ts'
import { OP_INVALID } from '../../core/edit-log/edit-log-ops.ts'
import { orDoubt } from './disk-doubt.ts'
import { EMPTY, finalizedName, inProgressName, parseEditsName } from './jn-files.ts'
import type { EditsFile } from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'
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
  readonly file: DiskFile
}

export type SegmentFile = Extract<EditsFile, { kind: 'finalized' | 'inProgress' }>

export class SegmentFiles {
  readonly #directory: JournalDirectory
  /** The cached results of scanning in-progress segments that have been synced, by first txid. */
  readonly #scans = new Map<number, Scan>()
  /**
   * The first txids of the segments that were closed cleanly. Their files are synced and have only
   * padding after the last op.
   */
  readonly #inOrder = new Set<number>()
  /**
   * A cache of the directory listing by first txid, or undefined if it must be read again. Code
   * that adds a file must call `added`.
   */
  #files: Map<number, SegmentFile> | undefined
  /**
   * Counts changes to the segment files. If the count changes while the directory is being listed,
   * the listing may be outdated and is not cached.
   */
  #changeCount = 0

  constructor(directory: JournalDirectory) {
    this.#directory = directory
  }

  /** Discards the cached scan of a segment. Call it before changing the file. */
  forget(firstTxid: number): void {
    this.#scans.delete(firstTxid)
    this.#inOrder.delete(firstTxid)
  }

  forgetAll(): void {
    this.#scans.clear()
    this.#inOrder.clear()
  }

  /** Records a new or renamed segment file. */
  added(file: SegmentFile): void {
    this.#files?.set(file.firstTxid, file)
    this.#changeCount += 1
  }

  /** Discards the cached listing after the directory has changed as a whole. */
  listAnew(): void {
    this.#files = undefined
    this.#changeCount += 1
  }

  remember(firstTxid: number, scan: Scan): void {
    this.#scans.set(firstTxid, scan)
  }

  /** Records that a segment was closed cleanly, so that finalizing it needs no scan. */
  rememberInOrder(firstTxid: number): void {
    this.#inOrder.add(firstTxid)
  }

  /**
   * Lists the segment files in the order of their first txids. Throws if two files start at the
   * same txid; `cleanUpLeftovers` resolves such pairs at startup.
   */
  async list(): Promise<readonly SegmentFile[]> {
    const found = new Map<number, SegmentFile>()
    for (const name of await this.#directory.names(this.#directory.current)) {
      const file = parseEditsName(name)
      if (file?.kind !== 'finalized' && file?.kind !== 'inProgress') continue
      const other = found.get(file.firstTxid)
      if (other !== undefined) {
        const both = `${nameOf(other)} and ${nameOf(file)}`
        const text = `More than one log segment starting at txid ${file.firstTxid}: ${both}`
        const advice = 'compare with the other JournalNodes, then move the wrong one away'
        throw this.#directory.inconsistent(`${text}; ${advice}`)
      }
      found.set(file.firstTxid, file)
    }
    return [...found.values()].sort((a, b) => a.firstTxid - b.firstTxid)
  }

  async find(firstTxid: number): Promise<SegmentFile | undefined> {
    const known = this.#files?.get(firstTxid)
    if (known === undefined && this.#files !== undefined) return undefined
    // Check that the cached file still exists, because an operator may have moved it.
    if (
      known !== undefined &&
      (await this.#directory.exists(this.#directory.path(nameOf(known))))
    ) {
      return known
    }
    const before = this.#changeCount
    const files = new Map((await this.list()).map(file => [file.firstTxid, file]))
    if (this.#changeCount === before) this.#files = files
    return files.get(firstTxid)
  }

  /** Opens a segment for reading, and retries if the file was renamed in the meantime. */
  async open(firstTxid: number): Promise<OpenedSegment | undefined> {
    for (let tries = 0; ; tries += 1) {
      const found = await this.find(firstTxid)
      if (found === undefined) return undefined
      const name = nameOf(found)
      try {
        const file = await this.#directory.disk.open(this.#directory.path(name), 'read')
        return { name, sizeBytes: await sizeOf(file), file }
      } catch (error) {
        const isRenamed = error instanceof DiskError && error.code === 'ENOENT'
        if (!isRenamed || tries >= RENAMES_MAX) throw error
      }
    }
  }

  /** Returns a segment's txid range, or undefined if it is missing or was moved aside as empty. */
  async describe(firstTxid: number): Promise<Segment | undefined> {
    const file = await this.find(firstTxid)
    return file === undefined ? undefined : this.describeFile(file)
  }

  async describeFile(file: SegmentFile): Promise<Segment | undefined> {
    const { firstTxid } = file
    if (file.kind === 'finalized') {
      return { firstTxid, lastTxid: file.lastTxid, isInProgress: false }
    }
    const { lastTxid, isHeadDamaged, why } = await this.scan(firstTxid)
    if (isHeadDamaged) {
      const what = 'although valid ops follow: the file is damaged. Move it away, then restart'
      throw this.#directory.inconsistent(`${inProgressName(firstTxid)} ${why} ${what}`)
    }
    if (lastTxid >= firstTxid) return { firstTxid, lastTxid, isInProgress: true }
    this.forget(firstTxid)
    await this.#directory.moveAside(inProgressName(firstTxid), EMPTY)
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
   * Reads a finalized segment and verifies that it holds every txn that its file name states.
   * Hadoop makes no such check.
   */
  async checkFinalized(file: Extract<SegmentFile, { kind: 'finalized' }>): Promise<void> {
    const { firstTxid, lastTxid } = file
    const name = nameOf(file)
    const path = this.#directory.path(name)
    const scan = await this.#scanDurably(path, firstTxid, lastTxid)
    if (scan.lastTxid === lastTxid) return
    const why = scan.why ?? 'ends there'
    const text = `${name} can be read up to txid ${scan.lastTxid} only, then it ${why}`
    const advice = 'Move it away, then restart: it is fetched again from the other JournalNodes'
    throw this.#directory.inconsistent(`${text}. ${advice}`)
  }

  /** Ensures that all ops up to `endTxid` are durable and that only padding follows them. */
  async settle(firstTxid: number, endTxid: number): Promise<void> {
    const file = await this.find(firstTxid)
    if (file === undefined) throw new JournalError('io', `No segment begins with ${firstTxid}`)
    const path = this.#directory.path(nameOf(file))
    if (file.kind === 'finalized') {
      this.#checkEnd(path, file.lastTxid, endTxid)
      await this.#with(path, opened => orDoubt(opened.sync()))
      return
    }
    if (this.#inOrder.has(firstTxid)) return
    const scan = await this.scan(firstTxid)
    this.#checkEnd(path, scan.lastTxid, endTxid)
    if (scan.isTailClean) return
    this.forget(firstTxid)
    await this.#with(path, opened => orDoubt(clearTail(opened, scan)))
    this.remember(firstTxid, { ...scan, isTailClean: true, why: undefined })
  }

  #checkEnd(path: string, lastTxid: number, wanted: number): void {
    if (lastTxid === wanted) return
    throw new JournalError('io', `${path} ends with txid ${lastTxid}, not with ${wanted}`)
  }

  async finalize(firstTxid: number, endTxid: number): Promise<void> {
    const { current } = this.#directory
    const to = this.#directory.path(finalizedName(firstTxid, endTxid))
    this.forget(firstTxid)
    await this.#directory.rename(this.#directory.path(inProgressName(firstTxid)), to)
    this.added({ kind: 'finalized', firstTxid, lastTxid: endTxid })
    await this.#directory.syncNames(current)
  }

  #scanDurably(path: string, firstTxid: number, lastTxidMax?: number): Promise<Scan> {
    return this.#with(path, async file => {
      const scan = await scanFile(file, firstTxid, lastTxidMax)
      await orDoubt(file.sync())
      return scan
    })
  }

  #with<T>(path: string, run: (file: DiskFile) => Promise<T>): Promise<T> {
    return withFile(this.#directory.disk, path, 'write', run)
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

export function nameOf(file: SegmentFile): string {
  if (file.kind === 'finalized') return finalizedName(file.firstTxid, file.lastTxid)
  return inProgressName(file.firstTxid)
}
