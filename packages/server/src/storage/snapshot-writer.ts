/**
 * The bytes of a snapshot file on their way to the disk: header, body, seals (`file-snap.ts` has
 * the format). The body is made of a tree, or comes as a leader sends it, which is the same bytes:
 * a learner writes them down while it reads them.
 *
 * The file is synced again and again as it grows. All at once at its end, some hundred megabytes
 * would lie before the next sync of the txn log, of this server and of every other on the disk.
 */
import { FileHeader, SNAPSHOT_MAGIC, Writer } from '@baton/jute'
import type { DataTree } from '../core/tree/data-tree.ts'
import { DIGEST_VERSION, DigestSum } from '../core/tree/digest.ts'
import type { Znode } from '../core/tree/znode.ts'
import { ADLER32_START, adler32 } from './adler32.ts'
import { PersistenceError } from './persistence-error.ts'
import { PIECE_BYTES, writeBody } from './snapshot-body.ts'
import type { SnapshotSink } from './snapshot-compression.ts'

export const SNAPSHOT_VERSION = 2
/** The mark of a seal. */
export const SEAL_MARK = '/'

const NO_DIGEST = new DigestSum()

/** A sync of so much holds up others for some ten milliseconds. */
const SYNC_EACH_BYTES = 4 * 1024 * 1024
/** What is taken waits for the disk in memory up to here. */
const WAITING_BYTES_MAX = 4 * 1024 * 1024

export interface SnapshotWriterRules {
  /** Asked after each piece; false ends the writing with an error. */
  readonly goesOn?: () => boolean
  /** Whether a digest is written: ZooKeeper reads one only with `digest.enabled`. Default: as the tree. */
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
  /** The nodes came from a tree of ours, and its digest was kept meanwhile. */
  #hasDigest = false
  /** The writing of what was taken. */
  #writing: Promise<void> = Promise.resolve()

  /** The file is empty. */
  constructor(file: SnapshotSink, rules: SnapshotWriterRules = {}) {
    this.#file = file
    this.#rules = rules
    const header = { magic: SNAPSHOT_MAGIC, version: SNAPSHOT_VERSION, dbid: -1n }
    FileHeader.write(this.#writer, header)
  }

  /** The whole body, in pieces between which others are served; gives the count of nodes. */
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
   * The next bytes of the body; they are copied. Where the disk is behind the answer is to be
   * waited for before more is given. A disk that fails is told there, or by `end`.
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
   * Seals what was written of `tree`; gives the size. The last piece is not synced yet. What a
   * leader sent gets an empty digest, as ZooKeeper's first snapshot has it: to compute one takes a
   * tenth of the time until the learner serves.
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
    if (goesOn?.() === false) throw new PersistenceError(path, 'the snapshot was given up')
    await this.#file.append(bytes)
    this.#writtenBytes += bytes.length
    this.#unsyncedBytes += bytes.length
    if (this.#unsyncedBytes < SYNC_EACH_BYTES) return
    this.#unsyncedBytes = 0
    await this.#file.sync()
  }
}
