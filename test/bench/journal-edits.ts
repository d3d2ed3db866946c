/**
 * Builds edit log operations for the benchmarks. Each operation has a valid header and checksum,
 * but its body is meaningless.
 */
import { crc32 } from 'node:zlib'
import { httpFetch, QuorumJournal } from '@baton/journal'
import { silentLogger } from '@baton/runtime'
import type { Address } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'

export const LAYOUT_VERSION = -67
export const NAMESPACE = {
  buildVersion: 'b',
  unused: 0,
  blockPoolID: 'BP-1',
  softwareVersion: '3.4.3',
  storageInfo: { layoutVersion: LAYOUT_VERSION, namespceID: 7, clusterID: 'c1', cTime: 0 },
}
export const JOURNAL_ID = 'bench'
const OP_BYTES = 200
const OP_MKDIR = 3
const OP_START_LOG_SEGMENT = 24
const FRAME_BYTES = 17
const OPS_PER_BATCH = 5_000
/**
 * The most bytes that the writer may queue for one JournalNode. The limit is very large, so that
 * the writer never drops a slow JournalNode during a benchmark.
 */
const QUEUED_BYTES_MAX = 1024 ** 3

/** Opens Baton's quorum writer. The benchmarks use it for both Baton's and Java's JournalNodes. */
export function openJournal(journalNodes: readonly Address[]): QuorumJournal {
  const runtime = { ...createNodeRuntime(), logger: silentLogger }
  return new QuorumJournal({
    runtime,
    journalNodes,
    journalId: JOURNAL_ID,
    namespace: NAMESPACE,
    user: 'hdfs',
    transfer: httpFetch(runtime),
    queuedEditsBytesMax: QUEUED_BYTES_MAX,
  })
}

/** Starts a segment and sends its first operation in a batch of its own, as a NameNode does. */
export async function beginSegment(journal: QuorumJournal, firstTxid: number): Promise<void> {
  await journal.startLogSegment(firstTxid, LAYOUT_VERSION)
  const bytes = Buffer.alloc(FRAME_BYTES)
  putOp(bytes, OP_START_LOG_SEGMENT, firstTxid)
  await journal.journal(firstTxid, 1, bytes)
}

/**
 * Writes about `bytes` bytes of edit log operations to a segment. Returns the last txid once all
 * operations are acknowledged.
 */
export async function fillSegment(
  journal: QuorumJournal,
  firstTxid: number,
  bytes: number,
): Promise<number> {
  const endTxid = firstTxid + Math.ceil(bytes / OP_BYTES)
  let underWay = Promise.resolve()
  for (let txid = firstTxid; txid < endTxid; txid += OPS_PER_BATCH) {
    const count = Math.min(OPS_PER_BATCH, endTxid - txid)
    const records = ops(txid, count, OP_BYTES)
    await underWay
    underWay = journal.journal(txid, count, records)
  }
  await underWay
  return endTxid - 1
}

/** Encodes `count` operations of `opBytes` each. */
export function ops(firstTxid: number, count: number, opBytes: number): Buffer {
  const bytes = Buffer.alloc(count * opBytes)
  for (let at = 0; at < count; at += 1) {
    putOp(bytes.subarray(at * opBytes, (at + 1) * opBytes), OP_MKDIR, firstTxid + at)
  }
  return bytes
}

function putOp(bytes: Buffer, opcode: number, txid: number): void {
  const size = bytes.length
  bytes[0] = opcode
  bytes.writeUInt32BE(size - 5, 1)
  bytes.writeUInt32BE(txid, 9)
  bytes.writeUInt32BE(crc32(bytes.subarray(0, size - 4)), size - 4)
}
