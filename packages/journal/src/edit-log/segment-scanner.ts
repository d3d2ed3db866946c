/**
 * Finds the last valid edit of a segment. An op is valid if it is complete, has a correct checksum
 * and has the next txid. Everything from the first invalid op on is ignored.
 *
 * The data is pushed in pieces, from a file or from the network, and is scanned in a single pass.
 */
import { joinBytes, viewOf } from '@baton/runtime'
import type { DiskFile } from '@baton/runtime'
import { crc32 } from '../core/edit-log/crc32.ts'
import {
  HEADER_BYTES,
  OLDEST_LAYOUT,
  OP_BYTES_MIN,
  OP_INVALID,
  readOp,
  txidAt,
  wrongChecksum,
} from '../core/edit-log/edit-log-ops.ts'

/**
 * The size of `OP_START_LOG_SEGMENT`. That op has no body, so it has the smallest possible size.
 */
const START_OP_BYTES = OP_BYTES_MIN
export const CHUNK_BYTES = 1024 * 1024
/**
 * An op above this size is checksummed piece by piece instead of being buffered, so that a corrupt
 * length field cannot exhaust the memory.
 */
const HELD_OP_BYTES_MAX = 16 * 1024 * 1024
const PADDING_WORD = 0xffff_ffff
const CHECKSUM_BYTES = 4

/** The result of scanning a segment. */
export interface Scan {
  /** The last valid txid, or the first txid minus one if the segment is empty. */
  readonly lastTxid: number
  /** The offset after the last valid op, or 0 if the header is invalid. */
  readonly endBytes: number
  readonly sizeBytes: number
  /** True if only padding follows the last valid op. */
  readonly isTailClean: boolean
  /**
   * The reason why the scan stopped early, such as "ends within an op". Undefined if the scan found
   * no damage.
   */
  readonly why: string | undefined
  /**
   * True if the header or the first op is invalid but valid ops follow. The file is then corrupt,
   * unlike a new segment whose first write was interrupted.
   */
  readonly isHeadDamaged: boolean
}

/** Verifies the checksum of an op that is too large to buffer. */
class LargeOp {
  readonly txid: number
  readonly sizeBytes: number
  /** The number of bytes still to come before the op's four-byte checksum. */
  #leftBytes: number
  #computedChecksum = 0
  #storedChecksum: readonly number[] = []

  constructor(txid: number, sizeBytes: number) {
    this.txid = txid
    this.sizeBytes = sizeBytes
    this.#leftBytes = sizeBytes - CHECKSUM_BYTES
  }

  get isWhole(): boolean {
    return this.#storedChecksum.length === CHECKSUM_BYTES
  }

  get isRight(): boolean {
    const [a = 0, b = 0, c = 0, d = 0] = this.#storedChecksum
    return this.#computedChecksum === ((a << 24) | (b << 16) | (c << 8) | d)
  }

  /** Consumes bytes and returns how many of them belong to this op. */
  push(bytes: Uint8Array): number {
    const counted = Math.min(this.#leftBytes, bytes.length)
    this.#computedChecksum = crc32(viewOf(bytes), 0, counted, this.#computedChecksum)
    this.#leftBytes -= counted
    const rest = bytes.subarray(counted, counted + CHECKSUM_BYTES - this.#storedChecksum.length)
    this.#storedChecksum = [...this.#storedChecksum, ...rest]
    return counted + rest.length
  }
}

export class SegmentScanner {
  #lastTxid: number
  readonly #firstTxid: number
  readonly #lastTxidMax: number
  #hasHeader = false
  #endBytes = 0
  #sizeBytes = 0
  #isTailClean = true
  #isHeadDamaged = false
  #why: string | undefined
  #isStopped = false
  /** The buffered pieces of an incomplete op, which needs `#wantedBytes` bytes in total. */
  #parts: Uint8Array[] = []
  #partsBytes = 0
  #wantedBytes = HEADER_BYTES
  #large: LargeOp | undefined

  /**
   * Creates a scanner for the segment that starts at `firstTxid`. Ops after `lastTxidMax` are
   * ignored like invalid data at the end of the segment.
   */
  constructor(firstTxid: number, lastTxidMax = Number.MAX_SAFE_INTEGER) {
    this.#firstTxid = firstTxid
    this.#lastTxid = firstTxid - 1
    this.#lastTxidMax = lastTxidMax
  }

  /** The offset after the last valid op so far. */
  get endBytes(): number {
    return this.#endBytes
  }

  /** Adds data. The scanner copies the bytes that it keeps, so the caller may reuse the buffer. */
  push(bytes: Uint8Array): void {
    this.#sizeBytes += bytes.length
    for (let rest = bytes; rest.length > 0;) rest = this.#consume(rest)
  }

  /** Consumes the beginning of `bytes`, and returns the rest. */
  #consume(bytes: Uint8Array): Uint8Array {
    if (this.#isStopped) {
      this.#isTailClean &&= isPadding(bytes)
      return NOTHING
    }
    if (this.#large !== undefined) return this.#pushLarge(this.#large, bytes)
    // An incomplete op takes only the bytes that it lacks, so that the other ops are not copied.
    const lackingBytes = this.#wantedBytes - this.#partsBytes
    const taken = this.#partsBytes === 0 ? bytes : bytes.subarray(0, lackingBytes)
    const isEnough = taken.length >= lackingBytes
    this.#parts.push(isEnough ? taken : new Uint8Array(taken))
    this.#partsBytes += taken.length
    if (isEnough) this.#scanParts()
    return bytes.subarray(taken.length)
  }

  /**
   * Passes bytes to the op that is too large to buffer, so that its checksum can be computed.
   * Returns the bytes that come after the end of that op.
   */
  #pushLarge(large: LargeOp, bytes: Uint8Array): Uint8Array {
    const end = large.push(bytes)
    if (!large.isWhole) return NOTHING
    this.#large = undefined
    this.#wantedBytes = OP_BYTES_MIN
    const why = large.isRight ? this.#checkTxid(large.txid) : wrongChecksum(large.txid)
    if (why === undefined) {
      this.#endBytes += large.sizeBytes
      this.#lastTxid = large.txid
      return bytes.subarray(end)
    }
    this.#stop(NOTHING, 0, why)
    this.#isTailClean = false
    return NOTHING
  }

  finish(): Scan {
    // Bytes that are still buffered at the end of the data may be padding rather than an incomplete
    // op. Scan them once more to tell the two cases apart.
    if (this.#hasHeader && this.#partsBytes > 0) this.#scanParts()
    const cut = this.#isStopped ? 0 : (this.#large?.sizeBytes ?? this.#partsBytes)
    return {
      lastTxid: this.#lastTxid,
      endBytes: this.#endBytes,
      sizeBytes: this.#sizeBytes,
      isTailClean: this.#isTailClean && cut === 0,
      why: cut > 0 ? 'ends within an op' : this.#why,
      isHeadDamaged: this.#isHeadDamaged && this.#lastTxid < this.#firstTxid,
    }
  }

  #scanParts(): void {
    const [first = new Uint8Array(0)] = this.#parts
    const all = this.#parts.length === 1 ? first : joinBytes(this.#parts, this.#partsBytes)
    const rest = all.subarray(this.#scan(all))
    this.#parts = rest.length === 0 ? [] : [new Uint8Array(rest)]
    this.#partsBytes = rest.length
  }

  /** Scans the complete ops and returns the offset of the first unconsumed byte. */
  #scan(all: Uint8Array): number {
    let at = 0
    if (!this.#hasHeader) {
      if (!this.#readHeader(all)) return all.length
      at = HEADER_BYTES
    }
    const view = viewOf(all)
    while (this.#lastTxid < this.#lastTxidMax) {
      const op = readOp(view, at)
      if (op.kind === 'cut' || op.kind === 'damaged') {
        this.#isHeadDamaged = this.#endBytes === HEADER_BYTES && this.#hasSecondOp(view, at)
      }
      if (op.kind === 'cut') return this.#await(all, at, op.bytes)
      if (op.kind === 'damaged') return this.#stop(all, at, op.why)
      if (op.kind === 'padding') return this.#stop(all, at, undefined)
      const why = this.#checkTxid(op.txid)
      if (why !== undefined) return this.#stop(all, at, why)
      this.#endBytes += op.end - at
      this.#lastTxid = op.txid
      at = op.end
    }
    return this.#stop(all, at, undefined)
  }

  /** Prepares to receive the rest of an incomplete op of `opBytes` bytes. */
  #await(all: Uint8Array, at: number, opBytes: number): number {
    this.#wantedBytes = opBytes
    if (opBytes <= HELD_OP_BYTES_MAX) return at
    // This op is very large, but it is the first op of the segment, which is always small. Its
    // length field must therefore be corrupt.
    if (this.#endBytes === HEADER_BYTES) return this.#stop(all, at, `has an op of ${opBytes} bytes`)
    this.#large = new LargeOp(txidAt(viewOf(all), at), opBytes)
    this.#large.push(all.subarray(at))
    return all.length
  }

  #checkTxid(txid: number): string | undefined {
    const due = this.#lastTxid + 1
    return txid === due ? undefined : `has txid ${txid} where ${due} was expected`
  }

  #readHeader(all: Uint8Array): boolean {
    const view = viewOf(all)
    const layoutVersion = view.getInt32(0)
    const hasFlags = view.getInt32(4) !== 0
    if (layoutVersion <= OLDEST_LAYOUT && !hasFlags) {
      this.#hasHeader = true
      this.#endBytes = HEADER_BYTES
      return true
    }
    const first = readOp(view, HEADER_BYTES)
    this.#isHeadDamaged = first.kind === 'op' && first.txid === this.#firstTxid
    const text = hasFlags ? ' with flags' : ''
    this.#stop(all, 0, `has layout version ${layoutVersion}${text} in its header`)
    return false
  }

  /**
   * True if a valid second op follows the invalid first op. That shows that the first op was
   * written completely and was corrupted later.
   */
  #hasSecondOp(view: DataView, at: number): boolean {
    const behind = readOp(view, at + START_OP_BYTES)
    return behind.kind === 'op' && behind.txid === this.#firstTxid + 1
  }

  #stop(all: Uint8Array, at: number, why: string | undefined): number {
    this.#isStopped = true
    this.#why = why
    this.#isTailClean = isPadding(all.subarray(at))
    return all.length
  }
}

/** Scans a whole file. A caller that scans many files passes a `buffer` for the reads. */
export async function scanFile(
  file: Pick<DiskFile, 'read'>,
  firstTxid: number,
  lastTxidMax?: number,
  buffer?: Uint8Array,
): Promise<Scan> {
  const scanner = new SegmentScanner(firstTxid, lastTxidMax)
  const chunkBytes = buffer?.length ?? CHUNK_BYTES
  for (let at = 0; ; at += chunkBytes) {
    const bytes = await file.read(at, chunkBytes, buffer)
    scanner.push(bytes)
    if (bytes.length < chunkBytes) return scanner.finish()
  }
}

const NOTHING = new Uint8Array(0)

/**
 * Returns true if all bytes are padding. It compares four bytes at a time for speed, because a
 * segment often ends with a mebibyte of padding.
 */
function isPadding(bytes: Uint8Array): boolean {
  // A Uint32Array must start at an offset that is a multiple of four. A very short array may not
  // contain such an offset, so check it byte by byte.
  if (bytes.length < 8) return isFilled(bytes, OP_INVALID)
  const head = -bytes.byteOffset & 3
  const wordCount = (bytes.length - head) >>> 2
  const words = new Uint32Array(bytes.buffer, bytes.byteOffset + head, wordCount)
  const tail = bytes.subarray(head + wordCount * 4)
  return (
    isFilled(bytes.subarray(0, head), OP_INVALID) &&
    isFilled(words, PADDING_WORD) &&
    isFilled(tail, OP_INVALID)
  )
}

function isFilled(values: Uint8Array | Uint32Array, wanted: number): boolean {
  for (let at = 0; at < values.length; at += 1) if (values[at] !== wanted) return false
  return true
}
