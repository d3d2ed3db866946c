/**
 * Reads a snapshot file that Baton or ZooKeeper wrote (ZooKeeper 3.9 `FileSnap.deserialize`,
 * `SerializeUtils`).
 *
 * The file is read in chunks, and may be of any size. If it is not a snapshot or a checksum is
 * wrong, reading fails with a `PersistenceError`, and recovery tries the next older snapshot.
 */
import { FileHeader, JuteError, Reader, SNAPSHOT_MAGIC, TxnDigest } from '@baton/jute'
import { messageOf, withFile } from '@baton/runtime'
import type { Disk, DiskFile } from '@baton/runtime'
import type { DataTreeOptions } from '../../core/tree/data-tree.ts'
import { ADLER32_START, adler32 } from '../files/adler32.ts'
import type { DataFile } from '../files/data-files.ts'
import { PersistenceError } from '../files/persistence-error.ts'
import { SnapshotBodyReader, type SnapshotState } from './snapshot-body-reader.ts'
import { decompressed } from '../files/snapshot-compression.ts'
import { SEAL_MARK, SNAPSHOT_VERSION } from './snapshot-writer.ts'

export interface LoadedSnapshot extends SnapshotState {
  /** The digest that the tree must have once the log is replayed up to `digest.zxid`. */
  readonly digest: { readonly zxid: number; readonly treeDigest: bigint } | undefined
  /**
   * Some znodes in the snapshot may already include changes up to this zxid. Undefined if the file
   * does not record that zxid.
   */
  readonly endZxid: number | undefined
}

const HEADER_BYTES = 16
const READ_BYTES = 4 * 1024 * 1024
/**
 * The size limit for one record of a snapshot. It is larger than any znode that the largest allowed
 * `jute.maxbuffer` permits.
 */
const RECORD_BYTES_MAX = 512 * 1024 * 1024
const SEAL_BYTES = 13
const DIGEST_BYTES = 20
const ZXID_BYTES = 8
/** The most bytes that may follow the znodes: three checksums, the digest and the last zxid. */
const TRAILER_BYTES_MAX = 3 * SEAL_BYTES + DIGEST_BYTES + ZXID_BYTES
/** The last bytes of every complete snapshot: the string "/" with its length prefix. */
const LAST_BYTES = Buffer.from([0, 0, 0, 1, 0x2f])

export async function readSnapshot(
  disk: Disk,
  snapshot: DataFile,
  options: DataTreeOptions,
): Promise<LoadedSnapshot> {
  const loaded = await readWith(new SnapshotDecoder(options), disk, snapshot.path)
  loaded.tree.lastProcessedZxid = snapshot.zxid
  return loaded
}

/**
 * Rejects with a `PersistenceError` if the file is damaged or incomplete. This needs almost no
 * memory, whereas the decoder trusts a damaged length or count until it reaches the checksum.
 */
export function verifySnapshot(disk: Disk, path: string): Promise<void> {
  return readWith(new LastSeal(), disk, path)
}

async function readWith<Result>(
  decoder: { push(bytes: Uint8Array): void; end(): Result },
  disk: Disk,
  path: string,
): Promise<Result> {
  try {
    await withFile(disk, path, 'read', async file => {
      for await (const piece of decompressed(readPieces(file))) decoder.push(piece)
    })
    return decoder.end()
  } catch (error) {
    throw new PersistenceError(path, `not a whole snapshot: ${messageOf(error)}`, { cause: error })
  }
}

/** Whether the file ends like a complete snapshot. A compressed file is assumed to be complete. */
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

/** Decodes a snapshot file chunk by chunk. Throws if the bytes are not a valid snapshot. */
export class SnapshotDecoder {
  readonly #body: SnapshotBodyReader
  readonly #seals = new Seals()
  #state: SnapshotState | undefined
  /** The bytes of the file header, or of the trailer after the znodes, that are not parsed yet. */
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
    checkHeader(header)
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
    // Older snapshots lack the digest and the last zxid. If present, each is followed by a
    // checksum.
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

function checkHeader(header: Buffer): void {
  const { magic, version } = FileHeader.read(new Reader(header))
  if (magic !== SNAPSHOT_MAGIC || version !== SNAPSHOT_VERSION) {
    throw new JuteError(`magic 0x${(magic >>> 0).toString(16)}, version ${version}`)
  }
}

/** Verifies only the header of a snapshot and its last checksum, which covers all other bytes. */
class LastSeal {
  readonly #seals = new Seals()
  /** The bytes that are not summed yet: the incomplete header, or the newest bytes. */
  #rest: Buffer = Buffer.alloc(0)
  #hasHeader = false

  push(bytes: Uint8Array): void {
    this.#rest = Buffer.concat([this.#rest, bytes])
    if (!this.#hasHeader) {
      if (this.#rest.length < HEADER_BYTES) return
      checkHeader(this.#rest)
      this.#hasHeader = true
    }
    this.#seals.add(this.#rest.subarray(0, -SEAL_BYTES))
    this.#rest = this.#rest.subarray(-SEAL_BYTES)
  }

  end(): void {
    if (!this.#hasHeader || !LAST_BYTES.equals(this.#rest.subarray(-LAST_BYTES.length))) {
      throw new JuteError('it ends too early, or other bytes follow its end')
    }
    this.#seals.check(new Reader(this.#rest))
  }
}

/** Verifies the checksums ("seals") in a snapshot. Each one covers all bytes before it. */
class Seals {
  #sum = ADLER32_START
  /** How many bytes of the trailer after the znodes are already included in `#sum`. */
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
