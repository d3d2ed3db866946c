/**
 * Reading a snapshot (ZooKeeper 3.9 `FileSnap.deserialize`, `SerializeUtils`), of ours or Java's.
 *
 * The file is read in pieces, and may be of any size. Bytes that are no snapshot, or whose seals do not fit, end in a
 * `PersistenceError`, and the next older snapshot is tried.
 */
import { FileHeader, JuteError, Reader, SNAPSHOT_MAGIC, TxnDigest } from '@baton/jute'
import { messageOf, withFile } from '@baton/runtime'
import type { Disk, DiskFile } from '@baton/runtime'
import type { DataTreeOptions } from '../core/tree/data-tree.ts'
import { ADLER32_START, adler32 } from './adler32.ts'
import type { DataFile } from './data-files.ts'
import { PersistenceError } from './persistence-error.ts'
import { SnapshotBodyReader, type SnapshotState } from './snapshot-body-reader.ts'
import { decompressed } from './snapshot-compression.ts'
import { SEAL_MARK, SNAPSHOT_VERSION } from './snapshot-writer.ts'

export interface LoadedSnapshot extends SnapshotState {
  /** The digest of the tree once the log was replayed up to that zxid. */
  readonly digest: { readonly zxid: number; readonly treeDigest: bigint } | undefined
  /** Parts of it may know txns up to this one; undefined: it does not say. */
  readonly endZxid: number | undefined
}

const HEADER_BYTES = 16
const READ_BYTES = 4 * 1024 * 1024
/** More than any `jute.maxbuffer` lets in. */
const RECORD_BYTES_MAX = 512 * 1024 * 1024
const SEAL_BYTES = 13
const DIGEST_BYTES = 20
const ZXID_BYTES = 8
/** The longest valid text after the body: a checksum, the digest and the last zxid. */
const TRAILER_BYTES_MAX = 3 * SEAL_BYTES + DIGEST_BYTES + ZXID_BYTES
/** The end of any whole snapshot: the length and text of "/". */
const LAST_BYTES = Buffer.from([0, 0, 0, 1, 0x2f])

export async function readSnapshot(
  disk: Disk,
  snapshot: DataFile,
  options: DataTreeOptions,
): Promise<LoadedSnapshot> {
  try {
    const decoder = new SnapshotDecoder(options)
    await withFile(disk, snapshot.path, 'read', async file => {
      for await (const piece of decompressed(readPieces(file))) decoder.push(piece)
    })
    const loaded = decoder.end()
    loaded.tree.lastProcessedZxid = snapshot.zxid
    return loaded
  } catch (error) {
    throw new PersistenceError(snapshot.path, `not a whole snapshot: ${messageOf(error)}`, {
      cause: error,
    })
  }
}

/** Whether the file ends as a snapshot does; a compressed one is believed. */
export async function looksComplete(disk: Disk, snapshot: DataFile): Promise<boolean> {
  if (/\.(gz|snappy)$/.test(snapshot.name)) return true
  return withFile(disk, snapshot.path, 'read', async file => {
    const size = await file.size()
    if (size < LAST_BYTES.length) return false
    return LAST_BYTES.equals(await file.read(size - LAST_BYTES.length, LAST_BYTES.length))
  })
}

async function* readPieces(file: DiskFile): AsyncGenerator<Uint8Array> {
  for (let at = 0; ;) {
    const piece = await file.read(at, READ_BYTES)
    if (piece.length === 0) return
    yield piece
    at += piece.length
  }
}

/** Takes the bytes of a file in pieces; throws on anything that is not a snapshot. */
export class SnapshotDecoder {
  readonly #body: SnapshotBodyReader
  readonly #seals = new Seals()
  #state: SnapshotState | undefined
  /** What is not read yet of the header, or of what follows the body. */
  #rest: Buffer = Buffer.alloc(0)
  #hasHeader = false

  constructor(options: DataTreeOptions, recordBytesMax = RECORD_BYTES_MAX) {
    this.#body = new SnapshotBodyReader({
      ...options,
      recordBytesMax,
      onBody: bytes => this.#seals.add(bytes),
    })
  }

  push(bytes: Uint8Array): void {
    if (this.#state !== undefined) return this.#keepTrailer(Buffer.concat([this.#rest, bytes]))
    if (this.#hasHeader) return this.#pushBody(bytes)
    this.#rest = Buffer.concat([this.#rest, bytes])
    if (this.#rest.length < HEADER_BYTES) return
    const header = this.#rest.subarray(0, HEADER_BYTES)
    const { magic, version } = FileHeader.read(new Reader(header))
    if (magic !== SNAPSHOT_MAGIC || version !== SNAPSHOT_VERSION) {
      throw new JuteError(`magic 0x${(magic >>> 0).toString(16)}, version ${version}`)
    }
    this.#hasHeader = true
    this.#seals.add(header)
    this.#pushBody(this.#rest.subarray(HEADER_BYTES))
  }

  #pushBody(bytes: Uint8Array): void {
    const result = this.#body.push(bytes)
    if (!result.done) return
    this.#state = result
    this.#keepTrailer(result.rest)
  }

  #keepTrailer(trailer: Buffer): void {
    if (trailer.length > TRAILER_BYTES_MAX) {
      throw new JuteError('more bytes follow after the end of the snapshot')
    }
    this.#rest = trailer
  }

  end(): LoadedSnapshot {
    if (this.#state === undefined) throw new JuteError('it ends too early')
    const { tree, sessions } = this.#state
    const reader = new Reader(this.#rest)
    this.#seals.check(reader)
    let digest: LoadedSnapshot['digest']
    // Both trailers came later than the format, each with a seal of its own.
    if (reader.remaining >= DIGEST_BYTES + SEAL_BYTES) {
      const zxid = reader.long()
      digest = { zxid, treeDigest: TxnDigest.read(reader).treeDigest }
      this.#seals.check(reader)
    }
    if (digest?.zxid === 0) digest = undefined
    let endZxid = digest?.zxid
    if (reader.remaining >= ZXID_BYTES + SEAL_BYTES) {
      endZxid = reader.long()
      this.#seals.check(reader)
    }
    if (reader.remaining > 0)
      throw new JuteError(`${reader.remaining} unexpected bytes follow the last checksum`)
    return { tree, sessions, digest, endZxid }
  }
}

/** The checksum of all that came before, again and again. */
class Seals {
  #sum = ADLER32_START
  /** Of what follows the body. */
  #summed = 0

  add(bytes: Uint8Array): void {
    this.#sum = adler32(this.#sum, bytes)
  }

  check(reader: Reader): void {
    this.#sum = adler32(this.#sum, reader.buffer, this.#summed, reader.offset)
    this.#summed = reader.offset
    const value = reader.long()
    if (value !== this.#sum || reader.string() !== SEAL_MARK) {
      throw new JuteError('a checksum does not match the data')
    }
  }
}
