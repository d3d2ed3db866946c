/**
 * Where in the files of the txn log a zxid is found, and how many bytes come after it: a leader
 * asks both when a learner returns (DIFF from the log, or SNAP?). One entry a file, with a mark
 * every now and then, so that a read begins near what it wants.
 *
 * Only files whose content surely continues the snapshot that recovery began from are in here.
 * Older ones may hold a history that was replaced: ZooKeeper's Java servers leave such logs behind
 * when they take over the leader's snapshot.
 */
import { assert } from '@baton/runtime'
import type { WrittenGroup } from './file-txn-log.ts'

/** A record that begins at `offset` of its file. */
export interface LogMark {
  readonly zxid: number
  readonly offset: number
}

export interface LogExtent {
  readonly path: string
  readonly firstZxid: number
  lastZxid: number
  /** Where the last whole record ends. */
  bytes: number
  /** By rising zxid; the first is the first record. */
  readonly marks: LogMark[]
}

/** Where a file was cut, and the last zxid before. */
export interface LogCut {
  readonly offset: number
  readonly lastZxid: number
}

/** A stretch of one file: whole records from `offset` to `end`. */
export interface LogStretch {
  readonly path: string
  readonly offset: number
  readonly end: number
}

/** Between two marks of one file lie at least so many bytes, and seldom many more. */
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

  /** A new file; its records follow with `grow`. */
  begin(path: string, firstZxid: number): void {
    this.#extents.push({ path, firstZxid, lastZxid: firstZxid, bytes: 0, marks: [] })
  }

  /** Records of `firstZxid` to `lastZxid` were written to the last file. */
  grow(written: WrittenGroup): void {
    const extent = this.#extents.at(-1)
    assert(extent !== undefined, 'a log file was begun')
    const lastMark = extent.marks.at(-1)
    if (lastMark === undefined || written.from - lastMark.offset >= MARK_BYTES) {
      extent.marks.push({ zxid: written.firstZxid, offset: written.from })
    }
    extent.lastZxid = written.lastZxid
    extent.bytes = written.to
  }

  /** Bytes of records after `zxid`, or a little more; undefined where the log begins later. */
  bytesSince(zxid: number): number | undefined {
    if (zxid < this.#baseZxid) return undefined
    const later = this.#extents.filter(({ lastZxid }) => lastZxid > zxid)
    return later.reduce((sum, extent) => sum + extent.bytes - markFor(extent, zxid), 0)
  }

  /**
   * Where to read in order to meet every record after `zxid`, and the one at `zxid` where the log
   * has it. undefined where the log begins later.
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

  /** The end of the last file that ends at `zxid` or before, or where the log begins. */
  endBefore(zxid: number): number {
    const before = this.#extents.findLast(({ lastZxid }) => lastZxid <= zxid)
    return Math.max(this.#baseZxid, before?.lastZxid ?? 0)
  }

  /** Nothing after `zxid` is there any more; `cut` says where the file that held it ends now. */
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
   * Records that these files were deleted. The usable log then begins after the newest of them,
   * because older files are followed by a gap. The last file keeps its entry in any case, since
   * the server may still be appending to it.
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

/** The offset of a record that is not after `zxid`, or of the first. */
function markFor({ marks, bytes }: LogExtent, zxid: number): number {
  const mark = marks.findLast(candidate => candidate.zxid <= zxid) ?? marks[0]
  return mark?.offset ?? bytes
}
