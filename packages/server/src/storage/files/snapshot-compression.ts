/**
 * Compressed snapshots (ZooKeeper 3.9 `SnapStream`, `zookeeper.snapshot.compression.method`). The
 * whole file is either gzip or a snappy-java stream:
 *
 *   82 "SNAPPY" 00, version 1, minimum compatible version 1; then blocks {length, bytes}
 *
 * The reader detects the format from the first bytes and not from the file name, so older snapshots
 * still load after the method was changed.
 */
import { createGunzip, createGzip } from 'node:zlib'
import type { DiskFile } from '@baton/runtime'
import { compress, uncompress } from 'snappyjs'

export type SnapshotCompression = 'none' | 'gz' | 'snappy'

/** The destination of a snapshot's bytes. */
export type SnapshotSink = Pick<DiskFile, 'path' | 'append' | 'sync'>

const GZIP_MAGIC = Buffer.from([0x1f, 0x8b])
const SNAPPY_MAGIC = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0])
const SNAPPY_HEADER = Buffer.concat([SNAPPY_MAGIC, Buffer.from([0, 0, 0, 1, 0, 0, 0, 1])])
/** The default block size of snappy-java. */
const SNAPPY_BLOCK_BYTES = 32 * 1024
/**
 * The largest Snappy block that the reader accepts. It is larger than the blocks that Baton writes,
 * because snappy-java can write larger ones.
 */
const SNAPPY_BLOCK_BYTES_MAX = 64 * 1024 * 1024
const INT_BYTES = 4
/** Compressed bytes are written in chunks of this size. */
const PIECE_BYTES = 256 * 1024

/** Returns the file name suffix for a compression method. */
export function suffixOf(compression: SnapshotCompression): string {
  return compression === 'none' ? '' : `.${compression}`
}

/** Calls `fill` with a sink that compresses its input and appends it to `file`. */
export async function writeCompressed<T>(
  file: SnapshotSink,
  compression: SnapshotCompression,
  fill: (sink: SnapshotSink) => Promise<T>,
): Promise<T> {
  switch (compression) {
    case 'none':
      return fill(file)
    case 'gz':
      return writeGzip(file, fill)
    case 'snappy': {
      await file.append(SNAPPY_HEADER)
      const append = (bytes: Uint8Array): Promise<void> => file.append(snappyBlocks(bytes))
      return fill({ path: file.path, sync: () => file.sync(), append })
    }
  }
}

async function writeGzip<T>(
  file: SnapshotSink,
  fill: (sink: SnapshotSink) => Promise<T>,
): Promise<T> {
  const stream = createGzip({ chunkSize: PIECE_BYTES })
  let made: Buffer[] = []
  stream.on('data', (piece: Buffer) => made.push(piece))
  // Ignore the `error` event, because the callback of the failed write reports the same error.
  stream.on('error', () => {})
  const flush = async (): Promise<void> => {
    const pieces = made
    made = []
    if (pieces.length > 0) await file.append(Buffer.concat(pieces))
  }
  const append = async (bytes: Uint8Array): Promise<void> => {
    await new Promise<void>((resolve, reject) => {
      stream.write(bytes, error => (error ? reject(error) : resolve()))
    })
    await flush()
  }
  try {
    const filled = await fill({ path: file.path, sync: () => file.sync(), append })
    await new Promise<void>((resolve, reject) => {
      stream.once('end', resolve).once('error', reject)
      stream.end()
    })
    await flush()
    return filled
  } finally {
    stream.destroy()
  }
}

function snappyBlocks(bytes: Uint8Array): Buffer {
  const blocks: Uint8Array[] = []
  for (let at = 0; at < bytes.length; at += SNAPPY_BLOCK_BYTES) {
    const block = compress(bytes.subarray(at, at + SNAPPY_BLOCK_BYTES))
    const head = Buffer.alloc(INT_BYTES)
    head.writeInt32BE(block.length)
    blocks.push(head, block)
  }
  return Buffer.concat(blocks)
}

/** Decompresses the chunks of a file, or passes them on if the file is not compressed. */
export async function* decompressed(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const iterator = pieces[Symbol.asyncIterator]()
  const first = await iterator.next()
  if (first.done === true) return
  const rest = { [Symbol.asyncIterator]: () => iterator }
  const all = startingWith(first.value, rest)
  const begins = (magic: Buffer): boolean => magic.equals(first.value.subarray(0, magic.length))
  if (begins(GZIP_MAGIC)) yield* gunzip(all)
  else if (begins(SNAPPY_MAGIC)) yield* unsnap(all)
  else yield* all
}

async function* startingWith(
  first: Uint8Array,
  rest: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  yield first
  yield* rest
}

async function* gunzip(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const stream = createGunzip()
  const write = async (): Promise<void> => {
    for await (const piece of pieces) {
      // Wait until the stream has consumed this chunk, so that chunks do not pile up in memory.
      await new Promise<void>(resolve => stream.write(piece, () => resolve()))
      if (stream.destroyed) return
    }
    stream.end()
  }
  write().catch((error: Error) => stream.destroy(error))
  yield* stream
}

async function* unsnap(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let held: Buffer = Buffer.alloc(0)
  let at = 0
  let hasHeader = false
  for await (const piece of pieces) {
    held = Buffer.concat([held.subarray(at), piece])
    at = 0
    if (!hasHeader) {
      if (held.length < SNAPPY_HEADER.length) continue
      hasHeader = true
      at = SNAPPY_HEADER.length
    }
    for (;;) {
      const end = blockEnd(held, at)
      if (end === undefined) break
      const block = new Uint8Array(held.subarray(at + INT_BYTES, end))
      yield uncompress(block, SNAPPY_BLOCK_BYTES_MAX)
      at = end
    }
  }
  if (!hasHeader || at < held.length)
    throw new Error('the file ends in the middle of a snappy block')
}

/** Returns the end of the block at `at`, or undefined if the block is incomplete. */
function blockEnd(bytes: Buffer, at: number): number | undefined {
  if (at + INT_BYTES > bytes.length) return undefined
  const length = bytes.readInt32BE(at)
  if (length < 0 || length > SNAPPY_BLOCK_BYTES_MAX) {
    throw new Error(`a snappy block has the invalid length ${length}`)
  }
  const end = at + INT_BYTES + length
  return end > bytes.length ? undefined : end
}
