/**
 * Writes the txn log in ZooKeeper's format (ZooKeeper 3.9 `FileTxnLog`):
 *
 *   file    16 bytes: "ZKLG", version 2, dbid 0; then records; then preallocated zeros
 *   record  Adler-32 of the txn bytes (8), their length (4), the txn bytes, 'B'
 *
 * Txns are committed in groups. `append` only encodes into memory. `sync` writes the collected txns
 * with one write and one fdatasync, while the next group collects. A group is split at 1 MiB,
 * because the reader relies on that bound to recognize a torn tail.
 *
 * Each txn is encoded or copied once, into a large buffer (the arena) that is never reused. The
 * leader's proposal, the committed log and the file write all use views of the same bytes.
 *
 * The file is preallocated in large steps, so that fdatasync rarely has to record a new size. If
 * the disk is full, the group waits (`full-disk.ts`). After any other write or sync error, the
 * content of the file is unknown, so the log accepts nothing more until the server is restarted.
 */
import { encode, FileHeader, TXN_LOG_MAGIC, Writer } from '@baton/jute'
import type { TxnHeader } from '@baton/jute'
import { assert, messageOf } from '@baton/runtime'
import type { Disk, DiskFile } from '@baton/runtime'
import { writeTxn } from '../../core/tree/txn.ts'
import type { Txn } from '../../core/tree/txn.ts'
import { ADLER32_START, adler32 } from '../files/adler32.ts'
import { logName } from '../files/data-files.ts'
import type { FullDisk } from '../files/full-disk.ts'
import { PersistenceError } from '../files/persistence-error.ts'

export const LOG_VERSION = 2
const HEADER_FIELDS = { magic: TXN_LOG_MAGIC, version: LOG_VERSION, dbid: 0n }
export const LOG_HEADER = encode(FileHeader, HEADER_FIELDS)
export const LOG_HEADER_BYTES = 16
/** The size of a record's checksum and length. */
export const RECORD_HEAD_BYTES = 12
/** The letter 'B', which ends a complete record. */
export const END_OF_RECORD = 0x42
/** The approximate maximum size of one write and its fdatasync. */
const GROUP_BYTES_MAX = 1024 * 1024
/**
 * The largest distance between the start of a group and the start of any record in it. A group is
 * the records that one fdatasync covers. The limit includes room for a file header.
 */
export const GROUP_SPAN_BYTES_MAX = GROUP_BYTES_MAX + LOG_HEADER_BYTES

/**
 * The log file is preallocated by another step when fewer than this many preallocated bytes remain,
 * as in ZooKeeper.
 */
const PREALLOCATE_AHEAD_BYTES = 4096
/** Only groups up to this size get zeros. Larger ones would use them up within a few syncs. */
const SMALL_GROUP_BYTES_MAX = 2048
/** The maximum size of a small group together with its zeros. */
const PADDED_GROUP_BYTES = 32 * 1024
/**
 * The size of an arena, the buffer into which txns are encoded. A new one is started when less than
 * `ARENA_REST_BYTES` remain. An arena grows only for a txn that does not fit.
 */
const ARENA_BYTES = 1024 * 1024
const ARENA_REST_BYTES = 64 * 1024
/** The first buffer for encoded txns is smaller, because many logs never need more. */
const FIRST_ARENA_BYTES = 128 * 1024

export interface FileTxnLogOptions {
  /** The preallocation step, or 0 for no preallocation. */
  readonly preAllocBytes: number
  /** A new file is started once the current one exceeds this size. Undefined means no limit. */
  readonly sizeLimitBytes: number | undefined
  /**
   * The handler that makes writes wait while the disk is full. If it is undefined, a full disk
   * makes the log fail, like any other disk error.
   */
  readonly fullDisk?: FullDisk | undefined
  /** Called when a new file is durable. */
  readonly onFile: (path: string, firstZxid: number) => void
  /**
   * Is called when a batch of txns is durable. The batch lies between the offsets `written.from`
   * and `written.to` of the newest log file.
   */
  readonly onWritten: (written: WrittenGroup) => void
}

/** A cache of recent txns, such as `CommittedLog`. */
export interface RecentLog {
  append(zxid: number, bytes: Uint8Array, start: number, end: number): void
}

export interface WrittenGroup {
  readonly firstZxid: number
  readonly lastZxid: number
  readonly from: number
  readonly to: number
}

interface Group {
  /** True if this batch of txns is the first in a new log file. */
  readonly fresh: boolean
  readonly firstZxid: number
  lastZxid: number
  /**
   * The buffer that holds the records of this batch, from offset `start` to `end`. Other batches
   * use other parts of the same buffer.
   */
  readonly arena: Writer
  readonly start: number
  end: number
}

export class FileTxnLog {
  readonly #disk: Disk
  readonly #directory: string
  readonly #options: FileTxnLogOptions
  #arena = new Writer(0)
  #groups: Group[] = []
  /** The size of the groups that wait or are being written. */
  #unsyncedBytes = 0
  #rollNext = true
  #appendedZxid: number
  #syncedZxid: number
  /** The position of the last appended txn in the buffer `#arena`. */
  #lastStart = 0
  #lastEnd = 0
  #file: DiskFile | undefined
  /** The first zxid of the open file. */
  #fileZxid: number | undefined
  /** True if the last attempt to write and sync a batch of txns did not complete. */
  #isInDoubt = false
  #fileSize = 0
  #position = 0
  /** The offset up to which the open file has been written, with records or with zeros. */
  #writtenEnd = 0
  /** The size that the current file will have once the groups in memory are written. */
  #plannedBytes = 0
  /**
   * A promise that is set while a write or an exclusive operation runs, and resolves when that work
   * ends. It never rejects.
   */
  #busy: Promise<void> | undefined
  #exclusive = false
  #failure: PersistenceError | undefined

  /** Creates the log writer. `lastZxid` is the last zxid in the logs and snapshots on disk. */
  constructor(disk: Disk, directory: string, lastZxid: number, options: FileTxnLogOptions) {
    this.#disk = disk
    this.#directory = directory
    this.#appendedZxid = lastZxid
    this.#syncedZxid = lastZxid
    this.#options = options
  }

  get appendedZxid(): number {
    return this.#appendedZxid
  }
  get syncedZxid(): number {
    return this.#syncedZxid
  }
  get unsyncedBytes(): number {
    return this.#unsyncedBytes
  }
  /** The last appended txn, encoded as in PROPOSAL. The bytes are never overwritten. */
  get lastTxn(): Buffer {
    return this.#arena.buffer.subarray(this.#lastStart, this.#lastEnd)
  }
  /** Adds the last appended txn to `recent`, without allocating a view. */
  keepLastTxn(recent: RecentLog): void {
    recent.append(this.#appendedZxid, this.#arena.buffer, this.#lastStart, this.#lastEnd)
  }

  /** Encodes a txn into memory and returns the size of its record. Zxids must increase. */
  append(header: TxnHeader, txn: Txn): number {
    const group = this.#groupFor(header.zxid)
    const { arena } = group
    const start = arena.reserve(RECORD_HEAD_BYTES)
    writeTxn(arena, header, txn)
    arena.reserve(1)
    return this.#closeRecord(group, start, header.zxid)
  }

  /**
   * Like `append`, for a txn that is already encoded, including its digest. The bytes are copied.
   */
  appendEncoded(zxid: number, bytes: Uint8Array): number {
    const group = this.#groupFor(zxid)
    const { arena } = group
    const start = arena.reserve(RECORD_HEAD_BYTES + bytes.length + 1)
    arena.buffer.set(bytes, start + RECORD_HEAD_BYTES)
    return this.#closeRecord(group, start, zxid)
  }

  /**
   * Completes the record that was just encoded into the group's buffer, by filling in its checksum,
   * its length and its end mark.
   */
  #closeRecord(group: Group, start: number, zxid: number): number {
    const { buffer, offset } = group.arena
    const from = start + RECORD_HEAD_BYTES
    const to = offset - 1
    buffer.writeUInt32BE(0, start)
    buffer.writeUInt32BE(adler32(ADLER32_START, buffer, from, to), start + 4)
    buffer.writeInt32BE(to - from, start + 8)
    buffer[to] = END_OF_RECORD
    group.lastZxid = zxid
    group.end = offset
    this.#appendedZxid = zxid
    this.#lastStart = from
    this.#lastEnd = to
    this.#plannedBytes += offset - start
    this.#unsyncedBytes += offset - start
    return offset - start
  }

  /** Makes the next append start a new file. */
  roll(): void {
    this.#rollNext = true
  }

  /** Resolves once everything appended before the call is durable. */
  async sync(): Promise<void> {
    while (this.#busy !== undefined) await this.#busy
    const release = this.#take()
    try {
      await this.#writeGroups()
    } finally {
      release()
    }
  }

  /**
   * Syncs all appended txns, and then gives `run` exclusive access to the files. Nothing may be
   * appended until `run` has finished.
   */
  async exclusively<T>(run: () => Promise<T>): Promise<T> {
    while (this.#busy !== undefined) await this.#busy
    const release = this.#take()
    this.#exclusive = true
    try {
      await this.#writeGroups()
      return await run()
    } finally {
      this.#exclusive = false
      release()
    }
  }

  /** Records that the files now end at `zxid`. Call it only inside `exclusively`. */
  rebase(zxid: number): void {
    assert(
      this.#exclusive && this.#file === undefined,
      'the txn log must not be rebased while a write is in progress',
    )
    this.#appendedZxid = zxid
    this.#syncedZxid = zxid
  }

  /** Closes the current file before it is cut or deleted. Call it only inside `exclusively`. */
  async closeFile(): Promise<void> {
    await this.#file?.close()
    this.#file = undefined
    this.#fileZxid = undefined
    this.#rollNext = true
  }

  /** Marks the log as failed, so that it accepts nothing more. Returns the error to throw. */
  fail(error: unknown): PersistenceError {
    this.#failure ??= new PersistenceError(
      this.#file?.path ?? this.#directory,
      `the txn log cannot be written (${messageOf(error)}); nothing more is acknowledged. ` +
        'Check the disk, then start the server again',
      { cause: error },
    )
    return this.#failure
  }

  /** Closes the log. The preallocated space is cut off, so that the next start need not read it. */
  async close(): Promise<void> {
    if (this.#busy === undefined && this.#failure === undefined) await this.#finishFile()
    await this.#file?.close()
    this.#file = undefined
    this.#failure ??= new PersistenceError(this.#directory, 'the txn log was closed')
  }

  /**
   * Marks the log as busy, and returns a function that marks it as idle again. The log must be idle
   * when this is called.
   */
  #take(): () => void {
    let release = (): void => {}
    this.#busy = new Promise(resolve => {
      release = () => {
        this.#busy = undefined
        resolve()
      }
    })
    return release
  }

  async #writeGroups(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure
    const groups = this.#groups
    this.#groups = []
    try {
      for (const group of groups) {
        const write = (): Promise<void> => this.#writeGroup(group)
        await (this.#options.fullDisk?.retryWhileFull('log', write) ?? write())
        this.#syncedZxid = group.lastZxid
        this.#unsyncedBytes -= group.end - group.start
      }
    } catch (error) {
      throw this.fail(error)
    }
  }

  #groupFor(zxid: number): Group {
    if (this.#failure !== undefined) throw this.#failure
    assert(!this.#exclusive, 'a txn must not be appended while the log is rewritten')
    assert(zxid > this.#appendedZxid, 'zxids must increase in the txn log')
    const limit = this.#options.sizeLimitBytes
    const fresh = this.#rollNext || (limit !== undefined && this.#plannedBytes > limit)
    const full = this.#arena.buffer.length - this.#arena.offset < ARENA_REST_BYTES
    const last = this.#groups.at(-1)
    if (last !== undefined && !fresh && !full && last.end - last.start < GROUP_BYTES_MAX) {
      return last
    }
    if (full) this.#arena = nextArena(this.#arena)
    if (fresh) this.#plannedBytes = LOG_HEADER_BYTES
    this.#rollNext = false
    const arena = this.#arena
    const start = arena.offset
    const group = { fresh, firstZxid: zxid, lastZxid: zxid, arena, start, end: start }
    this.#groups.push(group)
    return group
  }

  /**
   * Writes one batch of txns to the log file and syncs it. If the disk is full, the method may be
   * called again with the same batch.
   */
  async #writeGroup(group: Group): Promise<void> {
    const { fresh, firstZxid, lastZxid, arena, start, end } = group
    if (fresh && this.#fileZxid !== firstZxid) await this.#startFile(firstZxid)
    else if (this.#isInDoubt) await this.#openAgain()
    const file = this.#file
    assert(file !== undefined, 'a log file must be open')
    this.#isInDoubt = true
    const bytes = arena.buffer.subarray(start, end)
    const from = this.#position
    if (this.#needsMoreSpace(from + bytes.length))
      await this.#preallocate(file, from + bytes.length)
    const padded = this.#padWithZeros(from, bytes)
    await file.writeDurably(from, padded)
    this.#writtenEnd = Math.max(this.#writtenEnd, from + padded.length)
    // For a new file, also sync the directory, so that the file's name is durable too.
    if (fresh) {
      await this.#disk.syncDirectory(this.#directory)
      this.#options.onFile(file.path, firstZxid)
    }
    this.#isInDoubt = false
    this.#position += bytes.length
    this.#options.onWritten({ firstZxid, lastZxid, from, to: this.#position })
  }

  /**
   * Closes the log file and opens it again. This is needed after a failed sync, because the old
   * file descriptor may keep failing, or may silently drop the data.
   */
  async #openAgain(): Promise<void> {
    const before = this.#file
    assert(before !== undefined, 'a log file must be open before it can be reopened')
    this.#file = await this.#disk.open(before.path, 'write')
    await before.close()
  }

  async #startFile(firstZxid: number): Promise<void> {
    await this.#finishFile()
    const path = `${this.#directory}/${logName(firstZxid)}`
    const file = await this.#disk.open(path, 'create')
    try {
      await file.write(0, LOG_HEADER)
    } catch (error) {
      await file.close()
      await this.#disk.remove(path)
      throw error
    }
    this.#file = file
    this.#fileZxid = firstZxid
    this.#position = LOG_HEADER_BYTES
    this.#writtenEnd = LOG_HEADER_BYTES
    this.#fileSize = LOG_HEADER_BYTES
  }

  /**
   * Appends zeros to a small group that reaches into unwritten space. The file system gives the
   * preallocated space a disk block only when it is first written, and a sync must then record that
   * too. The zeros make one sync do this for many blocks. They never make the file longer.
   */
  #padWithZeros(from: number, bytes: Buffer): Buffer {
    if (bytes.length > SMALL_GROUP_BYTES_MAX || from + bytes.length <= this.#writtenEnd)
      return bytes
    const length = Math.min(PADDED_GROUP_BYTES, this.#fileSize - from)
    return length > bytes.length ? Buffer.concat([bytes], length) : bytes
  }

  #needsMoreSpace(end: number): boolean {
    return this.#options.preAllocBytes > 0 && this.#fileSize <= end + PREALLOCATE_AHEAD_BYTES
  }

  async #preallocate(file: DiskFile, end: number): Promise<void> {
    const step = this.#options.preAllocBytes
    const stepCount = Math.floor((end + PREALLOCATE_AHEAD_BYTES - this.#fileSize) / step) + 1
    const size = this.#fileSize + stepCount * step
    await file.truncate(size)
    this.#fileSize = size
  }

  /**
   * Cuts off the unused preallocated space and closes the log file. The new size is not synced,
   * because preallocated zeros that survive a crash are harmless.
   */
  async #finishFile(): Promise<void> {
    const file = this.#file
    this.#file = undefined
    this.#fileZxid = undefined
    if (file === undefined) return
    if (this.#fileSize > this.#position) await file.truncate(this.#position)
    await file.close()
  }
}

function nextArena(last: Writer): Writer {
  return new Writer(last.buffer.length === 0 ? FIRST_ARENA_BYTES : ARENA_BYTES)
}
