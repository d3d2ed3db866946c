/** Writes the finalized segments that the journal's tools read in the benchmarks. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { segmentName, writeEpochs, writeVersion } from '../../support/journal-backlog.ts'
import { LAYOUT_VERSION, ops } from '../journal-edits.ts'

const OP_BYTES = 200
/** The ops in a segment of a quiet cluster, and in one of 20 MB. */
export const SEGMENT_OPS = { small: 2, large: 100_000 }

/** Writes a formatted journal into the directory `current`. Returns the segments' first txids. */
export function writeJournal(current: string, segmentCount: number, opCount: number): number[] {
  mkdirSync(current, { recursive: true })
  writeVersion(current)
  writeEpochs(current)
  const header = Buffer.alloc(8)
  header.writeInt32BE(LAYOUT_VERSION)
  const firstTxids = Array.from({ length: segmentCount }, (_, at) => 1 + at * opCount)
  for (const txid of firstTxids) {
    const path = join(current, segmentName(txid, txid + opCount - 1))
    writeFileSync(path, Buffer.concat([header, ops(txid, opCount, OP_BYTES)]))
  }
  return firstTxids
}
