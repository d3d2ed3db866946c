/**
 * Caches the newest edits for standby NameNodes that tail an in-progress segment (Java
 * `JournaledEditsCache`, HDFS-13607). The cached txids are always consecutive: a batch that would
 * leave a gap clears the cache first.
 *
 * Many batches have only one edit, and a separate buffer for each would use far more memory than
 * the configured limit. Batches are therefore packed into larger buffers, called chunks. The oldest
 * chunk is evicted first. An edit is found within its chunk by skipping over the ops before it.
 */
import { INVALID_TXID } from '@baton/hadoop'
import { assert, viewOf } from '@baton/runtime'
import { encodeHeader, OLDEST_LAYOUT, opBytesAt, txidAt } from '../edit-log/edit-log-ops.ts'
import { JournalError } from './journal-error.ts'

const CHUNK_BYTES_MAX = 64 * 1024
/**
 * The cache's capacity is divided into at least this many chunks. Edits are evicted one chunk at a
 * time, so each eviction drops only a small part of the cache.
 */
const CHUNKS_MIN = 16

/**
 * The error for a request for edits that are not in the cache (Java `CacheMissException`). The
 * standby NameNode then downloads them over HTTP.
 */
export class CacheMissError extends JournalError {
  /**
   * The number of txns between the requested txid and the start of the cache, or 0 if the cache is
   * empty.
   */
  readonly missedTxnCount: number
  constructor(missedTxnCount: number, message: string) {
    super('cacheMiss', message)
    this.missedTxnCount = missedTxnCount
  }
}

/** A batch of complete, validated edits. */
interface CachedEdits {
  readonly records: Uint8Array
  readonly firstTxid: number
  readonly lastTxid: number
  readonly layoutVersion: number
}

interface Chunk {
  readonly firstTxid: number
  lastTxid: number
  readonly bytes: Uint8Array
  usedBytes: number
}

export interface JournaledEdits {
  readonly txnCount: number
  /**
   * An edit log header and the edits, or nothing if there are none. The pieces are views of the
   * chunks. They stay valid, because a chunk is only appended to, and is never reused.
   */
  readonly editLog: readonly Uint8Array[]
}

const NOTHING: JournaledEdits = { txnCount: 0, editLog: [] }

export class JournaledEditsCache {
  readonly #capacityBytes: number
  readonly #chunkBytes: number
  #chunks: Chunk[] = []
  #heldBytes = 0
  #layoutVersion = 0
  /** The first txid that was stored since the cache was last empty. */
  #initialTxid = INVALID_TXID

  constructor(capacityBytes: number) {
    assert(capacityBytes > 0, 'the capacity of the edits cache must be positive')
    this.#capacityBytes = capacityBytes
    this.#chunkBytes = Math.min(CHUNK_BYTES_MAX, Math.floor(capacityBytes / CHUNKS_MIN))
  }

  /** Copies a batch of edits into the cache. */
  store({ records, firstTxid, lastTxid, layoutVersion }: CachedEdits): void {
    assert(firstTxid <= lastTxid, 'a batch must contain at least one edit')
    const newest = this.#chunks.at(-1)
    const follows = newest !== undefined && newest.lastTxid + 1 === firstTxid
    if (!follows || layoutVersion !== this.#layoutVersion) this.#reset(firstTxid, layoutVersion)
    if (records.length > this.#capacityBytes || layoutVersion > OLDEST_LAYOUT) {
      this.#reset(INVALID_TXID, layoutVersion)
      return
    }
    const chunk = this.#room(records.length, firstTxid)
    chunk.bytes.set(records, chunk.usedBytes)
    chunk.usedBytes += records.length
    chunk.lastTxid = lastTxid
  }

  empty(): void {
    this.#reset(INVALID_TXID, this.#layoutVersion)
  }

  #reset(initialTxid: number, layoutVersion: number): void {
    this.#chunks = []
    this.#heldBytes = 0
    this.#initialTxid = initialTxid
    this.#layoutVersion = layoutVersion
  }

  #room(wantedBytes: number, firstTxid: number): Chunk {
    const newest = this.#chunks.at(-1)
    if (newest !== undefined && newest.usedBytes + wantedBytes <= newest.bytes.length) return newest
    const bytes = new Uint8Array(Math.max(wantedBytes, this.#chunkBytes))
    while (this.#heldBytes + bytes.length > this.#capacityBytes) {
      const oldest = this.#chunks.shift()
      assert(oldest !== undefined, 'an empty edits cache must have room for a chunk')
      this.#heldBytes -= oldest.bytes.length
    }
    const chunk = { firstTxid, lastTxid: firstTxid - 1, bytes, usedBytes: 0 }
    this.#chunks.push(chunk)
    this.#heldBytes += bytes.length
    return chunk
  }

  /**
   * Returns up to `txnsMax` edits, starting at `sinceTxid`. Returns no edits if that txid has not
   * been written yet. Throws a `CacheMissError` if the txid is no longer cached.
   */
  retrieve(sinceTxid: number, txnsMax: number): JournaledEdits {
    const oldest = this.#chunks[0]
    const newest = this.#chunks.at(-1)
    if (oldest === undefined || newest === undefined || sinceTxid < oldest.firstTxid) {
      throw this.#miss(sinceTxid)
    }
    const lastTxid = Math.min(newest.lastTxid, sinceTxid + txnsMax - 1)
    if (lastTxid < sinceTxid) return NOTHING
    const pieces: Uint8Array[] = [encodeHeader(this.#layoutVersion)]
    for (const chunk of this.#chunks) {
      if (chunk.lastTxid < sinceTxid) continue
      if (chunk.firstTxid > lastTxid) break
      const piece = chunk.bytes.subarray(
        chunk.firstTxid < sinceTxid ? findEditOffset(chunk, sinceTxid) : 0,
        chunk.lastTxid > lastTxid ? findEditOffset(chunk, lastTxid + 1) : chunk.usedBytes,
      )
      pieces.push(piece)
    }
    return { txnCount: lastTxid - sinceTxid + 1, editLog: pieces }
  }

  /** Estimates the size of the edits that `retrieve` would return, without reading any of them. */
  estimateBytes(sinceTxid: number, txnsMax: number): number {
    const firstWanted = this.#chunks.findLastIndex(({ lastTxid }) => lastTxid < sinceTxid) + 1
    let bytes = 0
    for (const { firstTxid, lastTxid, usedBytes } of this.#chunks.slice(firstWanted)) {
      const count = Math.min(lastTxid + 1, sinceTxid + txnsMax) - Math.max(firstTxid, sinceTxid)
      if (count > 0) bytes += (usedBytes * count) / (lastTxid + 1 - firstTxid)
    }
    return bytes
  }

  /** Builds the cache miss error with the same message as Hadoop. */
  #miss(sinceTxid: number): CacheMissError {
    const lowestTxid = this.#chunks[0]?.firstTxid
    const highestTxid = this.#chunks.at(-1)?.lastTxid
    if (lowestTxid === undefined || highestTxid === undefined) {
      const why = 'either it was never written to or the last write overflowed the cache capacity.'
      return new CacheMissError(0, `Cache is empty; ${why}`)
    }
    const initialTxid = this.#initialTxid
    if (sinceTxid < initialTxid) {
      const text = `Cache started at txn ID ${initialTxid} but requested txns starting at`
      return new CacheMissError(initialTxid - sinceTxid, `${text} ${sinceTxid}.`)
    }
    const text =
      `Oldest txn ID available in the cache is ${lowestTxid}, but requested txns starting at` +
      ` ${sinceTxid}. The cache size (dfs.journalnode.edit-cache-size.bytes) or cache fraction` +
      ` (dfs.journalnode.edit-cache-size.fraction) may need to be increased to hold more` +
      ` transactions (currently ${this.#capacityBytes} bytes containing` +
      ` ${highestTxid - lowestTxid + 1} transactions)`
    return new CacheMissError(lowestTxid - sinceTxid, text)
  }
}

/** Returns the offset of an edit within its chunk. The checksums were verified before the write. */
function findEditOffset({ bytes, usedBytes }: Chunk, txid: number): number {
  const used = viewOf(bytes.subarray(0, usedBytes))
  let at = 0
  while (txidAt(used, at) !== txid) at += opBytesAt(used, at)
  return at
}
