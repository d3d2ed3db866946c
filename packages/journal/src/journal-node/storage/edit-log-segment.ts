/**
 * The segment that is being written (Java `EditLogFileOutputStream`).
 *
 * The file is extended with padding one mebibyte at a time, so that most syncs need not update its
 * length. After an error it is unknown which of the last bytes reached the disk, and a failed sync
 * cannot be retried because the kernel has marked the pages as clean. The file is therefore
 * reopened and truncated to the length that the last successful sync made durable.
 */
import { DiskError, parentDirectory, unlessMissing, withFile } from '@baton/runtime'
import type { Clock, Disk, DiskFile } from '@baton/runtime'
import { encodeHeader, OP_INVALID } from '../../core/edit-log/edit-log-ops.ts'
import { BatchEnds } from './batch-ends.ts'
import { describeDiskError, DiskDoubt } from './disk-doubt.ts'

/** A segment file grows in steps of this size (Java `MIN_PREALLOCATION_LENGTH`). */
export const GROWTH_BYTES = 1024 * 1024

/**
 * Linux caches a file in pieces as large as the writes that created them, and each later write and
 * sync visits every block of its piece. So the padding for small batches is written in small parts.
 */
const PADDING_PART_BYTES = 32 * 1024
/** Larger batches fill the padding too soon to make up for the additional writes. */
const SMALL_BATCH_BYTES_MAX = 1024
/**
 * The parts should only reach the cache. If they have taken this long, as on a file system that is
 * mounted with `sync`, the rest of the padding is written at once.
 */
const PARTS_MS_MAX = 5

export interface SegmentOptions {
  readonly firstTxid: number
  readonly layoutVersion: number
  readonly growthBytes: number
  readonly clock: Pick<Clock, 'now'>
}

export class EditLogSegment {
  readonly firstTxid: number
  readonly path: string
  readonly #disk: Disk
  readonly #file: DiskFile
  /** The offset after the last op. */
  #endBytes: number
  #durableBytes: number
  #sizeBytes: number
  readonly #growthBytes: number
  readonly #clock: SegmentOptions['clock']
  readonly #batchEnds = new BatchEnds()
  #isOverwritten = false

  private constructor(disk: Disk, file: DiskFile, headerBytes: number, options: SegmentOptions) {
    this.#disk = disk
    this.#file = file
    this.path = file.path
    this.firstTxid = options.firstTxid
    this.#growthBytes = options.growthBytes
    this.#clock = options.clock
    this.#endBytes = headerBytes
    this.#durableBytes = headerBytes
    this.#sizeBytes = options.growthBytes
  }

  /** Durably creates a segment file with its header. Rejects with `EEXIST` if the file exists. */
  static async create(disk: Disk, path: string, options: SegmentOptions): Promise<EditLogSegment> {
    const file = await disk.open(path, 'create')
    try {
      const header = encodeHeader(options.layoutVersion)
      await file.write(0, padded(header, options.growthBytes))
      await file.sync()
      await disk.syncDirectory(parentDirectory(path))
      return new EditLogSegment(disk, file, header.length, options)
    } catch (error) {
      await file.close()
      throw error
    }
  }

  /**
   * Appends edits to the file. If the write fails, the file is truncated to undo it. Rejects with
   * `DiskDoubt` if that truncation fails too, or if the file was deleted. The check for a deleted
   * file comes after the write. Writing to a deleted file succeeds, but the edits would be lost at
   * a restart and must not be acknowledged.
   */
  async append(records: Uint8Array, isSynced: boolean): Promise<void> {
    const at = this.#endBytes
    const end = at + records.length
    try {
      let bytes = records
      if (end > this.#sizeBytes) {
        const before = this.#sizeBytes
        this.#sizeBytes = Math.ceil(end / this.#growthBytes) * this.#growthBytes
        if (records.length > SMALL_BATCH_BYTES_MAX) bytes = padded(records, this.#sizeBytes - at)
        else await this.#padInParts(before)
      }
      await (isSynced ? this.#file.writeDurably(at, bytes) : this.#file.write(at, bytes))
      this.#endBytes = end
      if (isSynced) this.#durableBytes = end
    } catch (error) {
      await this.tryVerify()
      return this.#undo(error)
    }
    const loss = this.#lossOfName()
    if (loss === undefined) return this.#batchEnds.add(records, end)
    await this.abandon()
    throw new DiskDoubt(loss)
  }

  /** True once a check has found that the file at the segment's path lacks appended edits. */
  get isOverwritten(): boolean {
    return this.#isOverwritten
  }

  /**
   * Updates `isOverwritten`, and may run beside an append. Only the content counts, so a program that
   * reads, touches or deletes the file causes no alarm, and neither does a slow disk.
   */
  async #verify(): Promise<void> {
    const ends = this.#batchEnds
    const isIntact = this.#file.isAtPath()
      ? await ends.areIn(this.#file)
      : await withFile(this.#disk, this.path, 'read', file => ends.areIn(file)).catch(unlessMissing)
    this.#isOverwritten ||= isIntact === false
  }

  /** Like `#verify`, for a caller that leaves the report of a failing disk to the writes. */
  async tryVerify(): Promise<void> {
    try {
      await this.#verify()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
    }
  }

  async #padInParts(from: number): Promise<void> {
    const lateMs = this.#clock.now() + PARTS_MS_MAX
    let left = new Uint8Array(this.#sizeBytes - from).fill(OP_INVALID)
    while (left.length > 0) {
      const part = this.#clock.now() < lateMs ? left.subarray(0, PADDING_PART_BYTES) : left
      await this.#file.write(this.#sizeBytes - left.length, part)
      left = left.subarray(part.length)
    }
  }

  /** False if the file was deleted, moved or replaced. Throws a `DiskError` if that is unknown. */
  isAtPath(): boolean {
    return this.#file.isAtPath()
  }

  /**
   * Returns an error if the open segment file was deleted, moved or replaced, and undefined if it
   * is still at its path.
   */
  #lossOfName(): DiskError | undefined {
    try {
      if (this.#file.isAtPath()) return undefined
      return new DiskError('ENOENT', this.path, `${this.path} was removed while it was written`)
    } catch (error) {
      if (error instanceof DiskError) return error
      throw error
    }
  }

  /** Truncates the file after its last op, unless it was overwritten. Then syncs and closes it. */
  async close(): Promise<void> {
    try {
      await this.#verify()
      // A file that has replaced this one may lack edits, and must not get the finalized name.
      const loss = this.#lossOfName()
      if (loss !== undefined) throw loss
      if (!this.#isOverwritten) await this.#file.truncate(this.#endBytes)
      await this.#sync()
      await this.#file.close()
    } catch (error) {
      await this.#undo(error)
    }
  }

  /** Syncs and closes the file without removing its padding. */
  async abandon(): Promise<void> {
    try {
      await this.#verify()
      if (this.#durableBytes < this.#endBytes) await this.#sync()
      await this.#file.close()
    } catch (error) {
      await this.#undo(error)
    }
  }

  async #sync(): Promise<void> {
    await this.#file.sync()
    this.#durableBytes = this.#endBytes
  }

  async #undo(cause: unknown): Promise<never> {
    const loss = this.#lossOfName()
    try {
      await this.#file.close()
      // Do not reopen a file that was removed: that would create a new, empty file, and the
      // truncation below would fill it with zeros.
      if (loss !== undefined) throw loss
      await withFile(this.#disk, this.path, 'write', async file => {
        await file.truncate(this.#durableBytes)
        await file.sync()
      })
    } catch (error) {
      if (!(error instanceof DiskError) || !(cause instanceof DiskError)) throw error
      const both = [cause, error].map(describeDiskError)
      const cut = `cutting it back to ${this.#durableBytes} bytes`
      throw new DiskDoubt(error, `${both[0]}; then ${cut} failed too: ${both[1]}`)
    }
    throw cause
  }
}

/** Returns the bytes, followed by padding up to `sizeBytes`. */
function padded(bytes: Uint8Array, sizeBytes: number): Uint8Array {
  const all = new Uint8Array(sizeBytes)
  all.set(bytes)
  all.fill(OP_INVALID, bytes.length)
  return all
}
