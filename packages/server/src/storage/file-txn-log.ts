/**
 * Writing the txn log, in ZooKeeper's own format (ZooKeeper 3.9 `FileTxnLog`):
 *
 *   file    16 bytes: "ZKLG", version 2, dbid 0; then records; then preallocated zeros
 *   record  Adler-32 of the txn bytes (8), their length (4), the txn bytes, 'B'
 *
 * Group commit: `append` only encodes into memory. `sync` writes all that has gathered with one
 * write and makes it durable with one fdatasync; meanwhile the next group gathers. A group is split
 * at 1 MiB: the reader relies on an unsynced tail being no longer than a few of those.
 *
 * Txns are encoded, or copied in where they come encoded, once into a large buffer that is never
 * used again: what a leader proposes, what its committed log holds and what goes to the file are
 * views of the same bytes.
 *
 * Preallocation grows the file in large steps, so that an fdatasync rarely has a new size to
 * record. Where there is no room a group waits (`full-disk.ts`). Once a write or sync has failed for
 * another reason nobody knows what the file holds, and the log takes nothing more: the next start reads
 * what is there.
 */
import { encode, FileHeader, TXN_LOG_MAGIC, Writer } from '@baton/jute'
import type { TxnHeader } from '@baton/jute'
import { assert, messageOf } from '@baton/runtime'
import type { Disk, DiskFile } from '@baton/runtime'
import { writeTxn } from '../core/tree/txn.ts'
import type { Txn } from '../core/tree/txn.ts'
import { ADLER32_START, adler32 } from './adler32.ts'
import { logName } from './data-files.ts'
import type { FullDisk } from './full-disk.ts'
import { PersistenceError } from './persistence-error.ts'

export const LOG_VERSION = 2
const HEADER_FIELDS = { magic: TXN_LOG_MAGIC, version: LOG_VERSION, dbid: 0n }
export const LOG_HEADER = encode(FileHeader, HEADER_FIELDS)
export const LOG_HEADER_BYTES = 16
/** Checksum and length. */
export const RECORD_HEAD_BYTES = 12
/** 'B': the record is whole. */
export const END_OF_RECORD = 0x42
/** One write and one fdatasync take at most about this much. */
const GROUP_BYTES_MAX = 1024 * 1024
/** Every record of a group begins within this from its first, or from the beginning of the file. */
export const GROUP_SPAN_BYTES_MAX = GROUP_BYTES_MAX + LOG_HEADER_BYTES

/** The file grows when less than this is left of it, as in ZooKeeper. */
const PREALLOCATE_AHEAD_BYTES = 4096
/** One buffer serves until less than the rest is left of it; only a larger txn makes it grow. */
const ARENA_BYTES = 1024 * 1024
const ARENA_REST_BYTES = 64 * 1024
/** The first is smaller: many a log never takes more. */
const FIRST_ARENA_BYTES = 128 * 1024

export interface FileTxnLogOptions {
  /** 0: no preallocation. */
  readonly preAllocBytes: number
  /** A file larger than this is followed by a new one; undefined: never. */
  readonly sizeLimitBytes: number | undefined
  /** undefined: a disk without room is as good as one that fails. */
  readonly fullDisk?: FullDisk | undefined
  /** A new file is durable. */
  readonly onFile: (path: string, firstZxid: number) => void
  /** A group is durable: it lies `from` to `to` in the last file. */
  readonly onWritten: (written: WrittenGroup) => void
}

/** What keeps txns of late: `CommittedLog`. */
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
  /** Begins a new file. */
  readonly fresh: boolean
  readonly firstZxid: number
  lastZxid: number
  /** The group is `start` to `end` of its buffer; it shares that with others. */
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
  #rollNext = true
  #appendedZxid: number
  #syncedZxid: number
  /** Of the txn appended last, in its arena. */
  #lastStart = 0
  #lastEnd = 0
  #file: DiskFile | undefined
  /** What it begins with. */
  #fileZxid: number | undefined
  /** The last group did not get to its end. */
  #isInDoubt = false
  #fileSize = 0
  #position = 0
  /** Bytes of the current file with what is still in memory. */
  #plannedBytes = 0
  /** Settles, never rejects, when the disk is free again. */
  #busy: Promise<void> | undefined
  #exclusive = false
  #failure: PersistenceError | undefined

  /** `lastZxid`: what the log and snapshot on disk end with. */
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
    return this.#groups.reduce((sum, { start, end }) => sum + end - start, 0)
  }
  /** The txn appended last, as PROPOSAL carries it: a view that stays as it is. */
  get lastTxn(): Buffer {
    return this.#arena.buffer.subarray(this.#lastStart, this.#lastEnd)
  }
  /** Adds it to `recent`, without a view of its own. */
  keepLastTxn(recent: RecentLog): void {
    recent.append(this.#appendedZxid, this.#arena.buffer, this.#lastStart, this.#lastEnd)
  }

  /** Takes the txn into memory and returns the size of its record. Zxids must grow. */
  append(header: TxnHeader, txn: Txn): number {
    const group = this.#groupFor(header.zxid)
    const { arena } = group
    const start = arena.reserve(RECORD_HEAD_BYTES)
    writeTxn(arena, header, txn)
    arena.reserve(1)
    return this.#closeRecord(group, start, header.zxid)
  }

  /** The same for a txn that comes encoded, its digest included. The bytes are copied. */
  appendEncoded(zxid: number, bytes: Uint8Array): number {
    const group = this.#groupFor(zxid)
    const { arena } = group
    const start = arena.reserve(RECORD_HEAD_BYTES + bytes.length + 1)
    arena.buffer.set(bytes, start + RECORD_HEAD_BYTES)
    return this.#closeRecord(group, start, zxid)
  }

  /** Head and end of the record that the arena ends with. */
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
    return offset - start
  }

  /** The next append begins a new file. */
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
   * Makes everything durable, then lets nobody write but `run`, which may change the files; nothing
   * may be appended until it has ended.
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

  /** Inside of `exclusively`: the files were changed, and what is on disk ends with `zxid` now. */
  rebase(zxid: number): void {
    assert(this.#exclusive && this.#file === undefined, 'the log is rebased while nobody writes')
    this.#appendedZxid = zxid
    this.#syncedZxid = zxid
  }

  /** Inside of `exclusively`: the current file is about to be changed by its name. */
  async letGo(): Promise<void> {
    await this.#file?.close()
    this.#file = undefined
    this.#fileZxid = undefined
    this.#rollNext = true
  }

  /** Nothing more is taken: nobody knows what the files hold. Returns the error to throw. */
  fail(error: unknown): PersistenceError {
    this.#failure ??= new PersistenceError(
      this.#file?.path ?? this.#directory,
      `the txn log cannot be written (${messageOf(error)}); nothing more is acknowledged. ` +
        'Look at the disk, then start the server again',
      { cause: error },
    )
    return this.#failure
  }

  /** What was preallocated is given back, since the next start would read it to its end. */
  async close(): Promise<void> {
    if (this.#busy === undefined && this.#failure === undefined) await this.#finishFile()
    await this.#file?.close()
    this.#file = undefined
    this.#failure ??= new PersistenceError(this.#directory, 'the txn log was closed')
  }

  /** Takes the disk, which is free; the answer gives it back. */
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
        await (this.#options.fullDisk?.untilThereIsRoom('log', write) ?? write())
        this.#syncedZxid = group.lastZxid
      }
    } catch (error) {
      throw this.fail(error)
    }
  }

  #groupFor(zxid: number): Group {
    if (this.#failure !== undefined) throw this.#failure
    assert(!this.#exclusive, 'nothing is appended while the log is rewritten')
    assert(zxid > this.#appendedZxid, 'zxids grow in the log')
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

  /** May be done again where there was no room. */
  async #writeGroup(group: Group): Promise<void> {
    const { fresh, firstZxid, lastZxid, arena, start, end } = group
    if (fresh && this.#fileZxid !== firstZxid) await this.#startFile(firstZxid)
    else if (this.#isInDoubt) await this.#openAgain()
    const file = this.#file
    assert(file !== undefined, 'a log file is open')
    this.#isInDoubt = true
    const bytes = arena.buffer.subarray(start, end)
    await this.#preallocate(file, bytes.length)
    const from = this.#position
    await file.writeDurably(from, bytes)
    // The new name must survive as well; the file holds a whole group by now.
    if (fresh) {
      await this.#disk.syncDirectory(this.#directory)
      this.#options.onFile(file.path, firstZxid)
    }
    this.#isInDoubt = false
    this.#position += bytes.length
    this.#options.onWritten({ firstZxid, lastZxid, from, to: this.#position })
  }

  /** A sync that failed once fails again, or forgets what it was for. */
  async #openAgain(): Promise<void> {
    const before = this.#file
    assert(before !== undefined, 'a group was being written')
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
    this.#fileSize = LOG_HEADER_BYTES
  }

  async #preallocate(file: DiskFile, length: number): Promise<void> {
    const step = this.#options.preAllocBytes
    const needed = this.#position + length
    if (step === 0 || needed + PREALLOCATE_AHEAD_BYTES < this.#fileSize) return
    while (this.#fileSize <= needed + PREALLOCATE_AHEAD_BYTES) this.#fileSize += step
    await file.truncate(this.#fileSize)
  }

  /** Gives back what was preallocated and not needed. Whether that survives does not matter. */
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
