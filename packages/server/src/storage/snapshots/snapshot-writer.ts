/**
 * Writes the header, body and checksums of a snapshot file (`file-snap.ts` has the format). The
 * body is either serialized from a tree, or copied from a leader's stream while the learner reads
 * it.
 *
 * The file is synced repeatedly as it grows. A single sync of hundreds of megabytes at the end
 * would delay the txn log syncs of every server on the same disk.
 */
import { FileHeader, SNAPSHOT_MAGIC, Writer } from '@baton/jute'
import type { DataTree } from '../../core/tree/data-tree.ts'
import { DIGEST_VERSION, DigestSum } from '../../core/tree/digest.ts'
import type { Znode } from '../../core/tree/znode.ts'
import { ADLER32_START, adler32 } from '../files/adler32.ts'
import { PersistenceError } from '../files/persistence-error.ts'
import { PIECE_BYTES, writeBody } from './snapshot-body.ts'
import type { SnapshotSink } from '../files/snapshot-compression.ts'

export const SNAPSHOT_VERSION = 2
/** The string that follows each checksum. */
export const SEAL_MARK = '/'

const NO_DIGEST = new DigestSum()

/**
 * The snapshot file is synced each time this many bytes have been written. A sync of this size
 * delays other writes to the disk by about 10 ms.
 */
const SYNC_EACH_BYTES = 4 * 1024 * 1024
/** The most data that may wait in memory for the disk. */
const WAITING_BYTES_MAX = 4 * 1024 * 1024

export interface SnapshotWriterRules {
  /** Called for each chunk. If it returns false, the write is aborted with an error. */
  readonly goesOn?: () => boolean
  /**
   * Whether to write a digest. ZooKeeper reads one only with `digest.enabled`. The default is the
   * tree's `digestEnabled`.
   */
  readonly withDigest?: boolean
}

export class SnapshotWriter {
  readonly #file: SnapshotSink
  readonly #rules: SnapshotWriterRules
  #writer = new Writer(2 * PIECE_BYTES)
  #sum = ADLER32_START
  #summed = 0
  #writtenBytes = 0
  #unsyncedBytes = 0
  #waitingBytes = 0
  /** True if the body comes from a local tree whose digest was maintained during the write. */
  #hasDigest = false
  /** A promise that resolves when all disk writes that `take` has started are finished. */
  #writing: Promise<void> = Promise.resolve()

  /** Creates a writer for a snapshot. `file` must be empty. */
  constructor(file: SnapshotSink, rules: SnapshotWriterRules = {}) {
    this.#file = file
    this.#rules = rules
    const header = { magic: SNAPSHOT_MAGIC, version: SNAPSHOT_VERSION, dbid: -1n }
    FileHeader.write(this.#writer, header)
  }

  /** Writes the whole body, letting other work run between chunks. Resolves to the znode count. */
  async writeTree(tree: DataTree, sessions: ReadonlyMap<bigint, number>): Promise<number> {
    this.#hasDigest = this.#rules.withDigest ?? tree.digestEnabled
    tree.followDigest(true)
    const settle = (node: Znode): void => tree.settleDigest(node)
    const body = writeBody(this.#writer, tree, sessions, settle)
    let step = body.next()
    for (; step.done !== true; step = body.next()) await this.#flush()
    return step.value
  }

  /**
   * Appends the next bytes of a leader's snapshot to the file. If too much data is waiting for the
   * disk, the method returns a promise, which the caller must await before it passes more bytes. A
   * disk error is reported through that promise or by `end`.
   */
  take(bytes: Uint8Array): Promise<void> | undefined {
    this.#writer.raw(bytes)
    if (this.#writer.offset < PIECE_BYTES) return undefined
    this.#sumUp()
    const piece = this.#writer.finish()
    this.#writer = new Writer(2 * PIECE_BYTES)
    this.#summed = 0
    this.#waitingBytes += piece.length
    this.#writing = this.#writing.then(async () => {
      await this.#append(piece)
      this.#waitingBytes -= piece.length
    })
    this.#writing.catch(() => {}) // who waits, or calls `end`, gets the error
    return this.#waitingBytes > WAITING_BYTES_MAX ? this.#writing : undefined
  }

  /**
   * Writes the trailer and resolves to the file's size. The caller must sync the file. A snapshot
   * from a leader gets an empty digest, like ZooKeeper's first snapshot, because computing one
   * would make the synchronization about a tenth slower.
   */
  async end(tree: DataTree): Promise<number> {
    await this.#writing
    const writer = this.#writer
    const { lastProcessedZxid } = tree
    this.#seal()
    if (this.#rules.withDigest ?? tree.digestEnabled) {
      const { high, low } = this.#hasDigest ? tree.digest : NO_DIGEST
      writer.long(this.#hasDigest ? lastProcessedZxid : 0)
      writer.int(DIGEST_VERSION)
      writer.int(high)
      writer.int(low)
      this.#seal()
    }
    writer.long(lastProcessedZxid)
    this.#seal()
    await this.#flush()
    return this.#writtenBytes
  }

  #seal(): void {
    this.#sumUp()
    this.#writer.int(0)
    this.#writer.int(this.#sum)
    this.#writer.string(SEAL_MARK)
  }

  #sumUp(): void {
    this.#sum = adler32(this.#sum, this.#writer.buffer, this.#summed, this.#writer.offset)
    this.#summed = this.#writer.offset
  }

  async #flush(): Promise<void> {
    this.#sumUp()
    await this.#append(this.#writer.buffer.subarray(0, this.#writer.offset))
    this.#writer.offset = 0
    this.#summed = 0
  }

  async #append(bytes: Uint8Array): Promise<void> {
    const { goesOn } = this.#rules
    const { path } = this.#file
    if (goesOn?.() === false)
      throw new PersistenceError(
        path,
        'the snapshot was aborted, because the leader replaces the history',
      )
    await this.#file.append(bytes)
    this.#writtenBytes += bytes.length
    this.#unsyncedBytes += bytes.length
    if (this.#unsyncedBytes < SYNC_EACH_BYTES) return
    this.#unsyncedBytes = 0
    await this.#file.sync()
  }
}
