/**
 * Reads a snapshot that a client uploads to the AdminServer. The upload is decoded while it arrives
 * and never written to disk, so an invalid one is refused at its first bad bytes. The server keeps
 * serving meanwhile, so the upload may use only a part of the free memory.
 */
import type { ServerConfig } from '../config/config.ts'
import { stateOfSnapshot, TREE, type HistoryState } from '../storage/recovery/history-reader.ts'
import { decompressed } from '../storage/files/snapshot-compression.ts'
import { SnapshotDecoder } from '../storage/snapshots/snapshot-reader.ts'

export interface MemoryBudget {
  /** The number of bytes that the upload may use. */
  readonly bytesMax: number
  /**
   * Returns true if the memory of the process has grown by more than this budget allows since the
   * budget was created.
   */
  isExceeded(): boolean
}

const MIB = 1024 * 1024
/** The size limit for one znode or ACL in an upload. A large `jute.maxbuffer` raises the limit. */
const RECORD_BYTES_MAX = 64 * MIB
/**
 * The minimum size of a piece that is passed to the snapshot decoder. The first piece must hold the
 * whole file header, or the magic bytes that identify a compressed file.
 */
const PIECE_BYTES_MIN = 16
const PIECE_BYTES_MAX = MIB

/**
 * Decodes an uploaded snapshot. Rejects if `body` is not exactly one snapshot, or if decoding it
 * needs more memory than `budget` allows.
 */
export async function readUploadedSnapshot(
  body: AsyncIterable<Uint8Array>,
  { peerFrameBytesMax }: Pick<ServerConfig, 'peerFrameBytesMax'>,
  budget: MemoryBudget,
): Promise<HistoryState> {
  const decoder = new SnapshotDecoder(TREE, Math.max(RECORD_BYTES_MAX, 2 * peerFrameBytesMax))
  for await (const piece of inPieces(decompressed(inPieces(body, budget)), budget)) {
    decoder.push(piece)
  }
  return stateOfSnapshot(decoder.end(), 'the upload')
}

/**
 * Joins the small chunks of an upload into larger pieces, and checks the memory budget on the way.
 * The more has been uploaded, the larger the pieces are. The reason is that the decoders scan an
 * incomplete record from its start for each new piece, so small pieces would take quadratic time.
 */
async function* inPieces(
  chunks: AsyncIterable<Uint8Array>,
  budget: MemoryBudget,
): AsyncGenerator<Uint8Array> {
  let pending: Uint8Array[] = []
  let totalBytes = 0
  let nextPieceAt = PIECE_BYTES_MIN
  for await (const chunk of chunks) {
    pending.push(chunk)
    totalBytes += chunk.length
    if (totalBytes < nextPieceAt) continue
    if (totalBytes > budget.bytesMax || budget.isExceeded()) throw tooLarge(budget)
    yield Buffer.concat(pending)
    pending = []
    nextPieceAt = totalBytes + Math.min(totalBytes / 4, PIECE_BYTES_MAX)
  }
  if (pending.length > 0) yield Buffer.concat(pending)
}

function tooLarge({ bytesMax }: MemoryBudget): RangeError {
  return new RangeError(
    `the snapshot needs more memory than the running server can spare (${Math.floor(bytesMax / MIB)} MiB).` +
      ' Stop the server and use baton server restore instead',
  )
}
