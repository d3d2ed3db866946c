/**
 * The segment that is being written (Java `EditLogFileOutputStream`).
 *
 * The file is made longer a mebibyte of padding at a time, so that a sync within it need not make
 * a new length durable. After an error nobody knows what of the last bytes is on the disk, and a
 * sync that failed may not be tried again: the kernel forgot which pages it would have to write.
 * So the file is cut back, through a handle of its own, to what an earlier sync made durable.
 */
import { DiskError, parentDirectory, withFile } from '@baton/runtime'
import type { Disk, DiskFile } from '@baton/runtime'
import { encodeHeader, OP_INVALID } from '../../core/edit-log/edit-log-ops.ts'
import { describeDiskError, DiskDoubt } from './disk-doubt.ts'

/** Java `MIN_PREALLOCATION_LENGTH`. */
export const GROWTH_BYTES = 1024 * 1024

export interface SegmentOptions {
  readonly firstTxid: number
  readonly layoutVersion: number
  readonly growthBytes: number
}

export class EditLogSegment {
  readonly firstTxid: number
  readonly path: string
  readonly #disk: Disk
  readonly #file: DiskFile
  /** Where the last op ends. */
  #endBytes: number
  #durableBytes: number
  #sizeBytes: number
  readonly #growthBytes: number

  private constructor(disk: Disk, file: DiskFile, headerBytes: number, options: SegmentOptions) {
    this.#disk = disk
    this.#file = file
    this.path = file.path
    this.firstTxid = options.firstTxid
    this.#growthBytes = options.growthBytes
    this.#endBytes = headerBytes
    this.#durableBytes = headerBytes
    this.#sizeBytes = options.growthBytes
  }

  /** A new file with its header, durable with its name; rejects with `EEXIST` where one is. */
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
   * Appends edits and undoes a failed write. Rejects with `DiskDoubt` if the undo fails or if the
   * file was removed. The path is checked after the write, so acknowledged edits survive a restart.
   */
  async append(records: Uint8Array, isSynced: boolean): Promise<void> {
    const at = this.#endBytes
    const end = at + records.length
    try {
      let bytes = records
      if (end > this.#sizeBytes) {
        this.#sizeBytes = Math.ceil(end / this.#growthBytes) * this.#growthBytes
        bytes = padded(records, this.#sizeBytes - at)
      }
      await (isSynced ? this.#file.writeDurably(at, bytes) : this.#file.write(at, bytes))
      this.#endBytes = end
      if (isSynced) this.#durableBytes = end
    } catch (error) {
      return this.#undo(error)
    }
    const loss = this.#lossOfName()
    if (loss === undefined) return
    await this.abandon()
    throw new DiskDoubt(loss)
  }

  /** Returns an error if the file is no longer at its path. */
  #lossOfName(): DiskError | undefined {
    try {
      if (this.#file.isAtPath()) return undefined
      return new DiskError('ENOENT', this.path, `${this.path} was removed while it was written`)
    } catch (error) {
      if (error instanceof DiskError) return error
      throw error
    }
  }

  /** Cuts the file after its last op. */
  async close(): Promise<void> {
    try {
      await this.#file.truncate(this.#endBytes)
      await this.#sync()
      await this.#file.close()
    } catch (error) {
      await this.#undo(error)
    }
  }

  /** Leaves the file with its padding; all that was written is durable. */
  async abandon(): Promise<void> {
    try {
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
      // Opening a removed file would create a new one, which truncation would fill with zeros.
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

/** The bytes, then padding up to `sizeBytes`. */
function padded(bytes: Uint8Array, sizeBytes: number): Uint8Array {
  const all = new Uint8Array(sizeBytes)
  all.set(bytes)
  all.fill(OP_INVALID, bytes.length)
  return all
}
