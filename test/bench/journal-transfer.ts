import { get } from 'node:http'
import type { IncomingMessage } from 'node:http'
import type { JournalNodeKind } from '../harness/journal-node-process.ts'
import { beginSegment, fillSegment, JOURNAL_ID, openJournal } from './journal-edits.ts'
import { JournalRig } from './journal-rig.ts'

/** How often the JournalNode's memory is sampled during a transfer. */
const SAMPLE_EVERY_MS = 10
const FETCH_WITHIN_MS = 300_000

export interface Transfer {
  readonly mbPerSecond: number
  /** The JournalNode's peak memory during two transfers, minus its memory before them. */
  readonly grownMB: number
  /** The JournalNode's processor time for a gigabyte of the second transfer. */
  readonly cpuMs: number
}

/**
 * Fetches a finalized segment twice over HTTP from a freshly started JournalNode. Only the second
 * transfer is used to compute the speed.
 */
export async function measureTransfer(
  kind: JournalNodeKind,
  segmentBytes: number,
): Promise<Transfer> {
  const rig = await JournalRig.start(kind)
  try {
    await writeSegment(rig, segmentBytes)
    await rig.restart()
    const before = rig.memoryMB
    let peak = before
    const look = (): number => (peak = Math.max(peak, rig.memoryMB))
    const timer = setInterval(look, SAMPLE_EVERY_MS)
    try {
      await fetchSegment(rig.httpUrl, segmentBytes)
      const cpuBefore = rig.cpuSeconds
      const begunMs = performance.now()
      const bytes = await fetchSegment(rig.httpUrl, segmentBytes)
      const tookMs = performance.now() - begunMs
      look()
      const cpuMs = ((rig.cpuSeconds - cpuBefore) * 1e12) / bytes
      return { mbPerSecond: bytes / 1_000 / tookMs, grownMB: peak - before, cpuMs }
    } finally {
      clearInterval(timer)
    }
  } finally {
    await rig.stop()
  }
}

async function writeSegment(rig: JournalRig, bytes: number): Promise<void> {
  const journal = openJournal([rig.address])
  try {
    await journal.format(true)
    await journal.recoverUnfinalizedSegments()
    await beginSegment(journal, 1)
    await journal.finalizeLogSegment(1, await fillSegment(journal, 2, bytes))
  } finally {
    journal.close()
  }
}

/**
 * Downloads the first segment from a JournalNode, and returns the number of bytes received. Throws
 * if that number is below `bytesMin`.
 */
async function fetchSegment(httpUrl: string, bytesMin: number): Promise<number> {
  const url = `${httpUrl}/getJournal?jid=${JOURNAL_ID}&segmentTxId=1`
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const signal = AbortSignal.timeout(FETCH_WITHIN_MS)
    get(url, { agent: false, signal }, resolve).on('error', reject)
  })
  let bytes = 0
  response.on('data', (piece: Buffer) => (bytes += piece.length))
  await new Promise<void>((resolve, reject) => response.on('end', resolve).on('error', reject))
  if (response.statusCode !== 200 || bytes < bytesMin) {
    throw new Error(`${url}: status ${response.statusCode}, ${bytes} bytes of ${bytesMin} and more`)
  }
  return bytes
}
