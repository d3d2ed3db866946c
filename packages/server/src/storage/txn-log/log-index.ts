/**
 * An index of the txn log files. It finds the position of a zxid and the number of bytes after it,
 * which a leader needs to choose between DIFF and SNAP. Each file has one entry with a mark every
 * `MARK_BYTES`, so that a read can start close to its target.
 *
 * The index has only the files that continue the snapshot that recovery loaded. Older files may
 * belong to a replaced history, because Java servers keep their logs when they install a leader's
 * snapshot.
 */
import { assert } from '@baton/runtime'
import type { WrittenGroup } from './file-txn-log.ts'

/** The zxid of a record and its offset in the file. */
export interface LogMark {
  readonly zxid: number
  readonly offset: number
}

export interface LogExtent {
  readonly path: string
  readonly firstZxid: number
  lastZxid: number
  /** The offset at which the last complete record ends. */
  bytes: number
  /**
   * The indexed records of this file, sorted by zxid. The file's first record is always indexed.
   */
  readonly marks: LogMark[]
}

/** The offset at which a file was truncated, and the last zxid before it. */
export interface LogCut {
  readonly offset: number
  readonly lastZxid: number
}

/** A range of one file that holds complete records. */
export interface LogStretch {
  readonly path: string
  readonly offset: number
  readonly end: number
}

/**
 * The minimum distance in bytes between two indexed records of a log file. The actual distance is
 * rarely much larger.
 */
export const MARK_BYTES = 256 * 1024

export class LogIndex {
  #extents: LogExtent[]
  /** Every txn after this zxid is in the log. */
  #baseZxid: number

  constructor(baseZxid: number, extents: readonly LogExtent[]) {
    this.#baseZxid = baseZxid
    this.#extents = [...extents]
  }

  get baseZxid(): number {
    return this.#baseZxid
  }

  /** Adds an entry for a new file. `grow` adds its records. */
  begin(path: string, firstZxid: number): void {
    this.#extents.push({ path, firstZxid, lastZxid: firstZxid, bytes: 0, marks: [] })
  }

  /** Records that a group of txns was written to the last file. */
  grow(written: WrittenGroup): void {
    const extent = this.#extents.at(-1)
    assert(extent !== undefined, 'a log file must have been started')
    const lastMark = extent.marks.at(-1)
    if (lastMark === undefined || written.from - lastMark.offset >= MARK_BYTES) {
      extent.marks.push({ zxid: written.firstZxid, offset: written.from })
    }
    extent.lastZxid = written.lastZxid
    extent.bytes = written.to
  }

  /**
   * Returns an upper estimate of the bytes in the txn log after `zxid`. Returns undefined if the
   * log does not reach back to `zxid`.
   */
  bytesSince(zxid: number): number | undefined {
    if (zxid < this.#baseZxid) return undefined
    const later = this.#extents.filter(({ lastZxid }) => lastZxid > zxid)
    return later.reduce((sum, extent) => sum + extent.bytes - markFor(extent, zxid), 0)
  }

  /**
   * Returns the ranges of the log files that hold the record with `zxid`, if it exists, and all
   * later records. Returns undefined if the log does not reach back to `zxid`.
   */
  stretchesFrom(zxid: number): readonly LogStretch[] | undefined {
    if (zxid < this.#baseZxid) return undefined
    return this.#extents
      .filter(({ lastZxid }) => lastZxid >= zxid)
      .map(extent => ({
        path: extent.path,
        offset: markFor(extent, zxid),
        end: extent.bytes,
      }))
  }

  /** Returns the last zxid of the last file that ends at or before `zxid`, or else `baseZxid`. */
  endBefore(zxid: number): number {
    const before = this.#extents.findLast(({ lastZxid }) => lastZxid <= zxid)
    return Math.max(this.#baseZxid, before?.lastZxid ?? 0)
  }

  /** Records a truncation to `zxid`. `cut` is the new end of the file that holds that zxid. */
  cut(zxid: number, cut: LogCut | undefined): void {
    this.#baseZxid = Math.min(this.#baseZxid, zxid)
    this.#extents = this.#extents.filter(({ firstZxid }) => firstZxid <= zxid)
    const last = this.#extents.at(-1)
    if (last === undefined || cut === undefined) return
    last.bytes = cut.offset
    last.lastZxid = cut.lastZxid
    last.marks.splice(last.marks.findLastIndex(({ offset }) => offset < cut.offset) + 1)
  }

  /** The indexed files, oldest first. */
  get paths(): readonly string[] {
    return this.#extents.map(({ path }) => path)
  }

  /**
   * Records that these log files were deleted. The usable log now begins after the newest deleted
   * file, because a gap separates any older file from the rest. The last log file keeps its index
   * entry even if it was deleted, since the server may still be appending to it.
   */
  forget(paths: readonly string[]): void {
    const deleted = new Set(paths)
    const at = this.#extents.findLastIndex(({ path }) => deleted.has(path))
    const newest = this.#extents[at]
    if (newest === undefined) return
    this.#baseZxid = Math.max(this.#baseZxid, newest.lastZxid)
    this.#extents = this.#extents.slice(Math.min(at + 1, this.#extents.length - 1))
  }
}

/** Returns the offset of the last indexed record up to `zxid`, or else of the first record. */
function markFor({ marks, bytes }: LogExtent, zxid: number): number {
  const mark = marks.findLast(candidate => candidate.zxid <= zxid) ?? marks[0]
  return mark?.offset ?? bytes
}
