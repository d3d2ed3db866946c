import { once } from 'node:events'
import { connect } from 'node:net'
import type { JournalNodeKind } from '../support/journal-node-process.ts'
import { beginSegment, fillSegment, JOURNAL_ID, openJournal } from './journal-edits.ts'
import { JournalRig } from './journal-rig.ts'

/** How often the JournalNode's memory is sampled during a transfer. */
const SAMPLE_EVERY_MS = 10
const FETCH_WITHIN_MS = 300_000
const READ_BYTES = 128 * 1024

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
 * if that number is below `bytesMin`. All bytes are read into one buffer. Node's HTTP client needs
 * more processor time than either JournalNode, and would be what is measured.
 */
async function fetchSegment(httpUrl: string, bytesMin: number): Promise<number> {
  const { host, hostname, port } = new URL(httpUrl)
  const buffer = Buffer.alloc(READ_BYTES)
  let status = ''
  let bytes = 0
  const callback = (count: number): boolean => {
    if (bytes === 0) status = buffer.toString('latin1', 0, count).split(' ', 2)[1] ?? ''
    bytes += count
    return true
  }
  const signal = AbortSignal.timeout(FETCH_WITHIN_MS)
  const socket = connect({
    host: hostname,
    port: Number(port),
    signal,
    onread: { buffer, callback },
  })
  const target = `/getJournal?jid=${JOURNAL_ID}&segmentTxId=1`
  socket.write(`GET ${target} HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n\r\n`)
  await once(socket, 'close')
  if (status !== '200' || bytes < bytesMin) {
    throw new Error(`${httpUrl}${target}: status ${status}, ${bytes} bytes of ${bytesMin} and more`)
  }
  return bytes
}
