import { describe, expect, test } from 'vitest'
import { FetchError, QUORUM_TIMEOUTS, QuorumError } from '../index.ts'
import type { EditsChunk, SegmentFetch } from '../index.ts'
import { op, ops, startOp } from '../../test/journal-world.ts'
import { QuorumCluster } from '../../test/quorum-cluster.ts'
import type { Writer } from '../../test/quorum-cluster.ts'

const TAIL = { inProgressOk: true, onlyDurable: true }

async function finalized(writer: Writer, first: number, last: number): Promise<void> {
  await writer.segment(first, last)
  await writer.run(journal => journal.finalizeLogSegment(first, last))
}

/** Builds the edits of a log whose segments start at the txids in `begins`. */
function logOf(begins: readonly number[], firstTxid: number, lastTxid: number): Uint8Array {
  const txids = Array.from({ length: lastTxid - firstTxid + 1 }, (_, at) => firstTxid + at)
  return Buffer.concat(txids.map(txid => (begins.includes(txid) ? startOp(txid) : op(txid))))
}

/** Compares the bytes directly, because a matcher is slow on large buffers. */
const isEqual = (edits: readonly EditsChunk[], bytes: Uint8Array): boolean =>
  Buffer.concat(edits.map(({ records }) => records)).equals(bytes)

const takeInto = (edits: EditsChunk[]) => (chunk: EditsChunk) => {
  edits.push({ ...chunk, records: chunk.records.slice() })
}

/**
 * Wraps `real` so that the first `count` downloads whose URL matches `match` fail after `bytes`
 * bytes.
 */
function breaking(real: SegmentFetch, match: RegExp, bytes: number, count = 1): SegmentFetch {
  let left = count
  return async (url, limits, onBytes) => {
    if (!match.test(url) || left-- <= 0) return real(url, limits, onBytes)
    let given = 0
    await real(url, limits, async piece => {
      const part = piece.subarray(0, Math.max(0, bytes - given))
      given += part.length
      await onBytes(part)
      if (given >= bytes) throw new FetchError('cut off')
    })
  }
}

describe('a reader', () => {
  test('a reader gets all edits of the finalized segments in order, starting at any txid', async () => {
    const cluster = new QuorumCluster({ seed: 1 })
    const writer = await cluster.activeWriter()
    await finalized(writer, 1, 5)
    await finalized(writer, 6, 400)
    await writer.segment(401, 402)
    const reader = await cluster.writer()
    for (const since of [1, 3, 6, 200]) {
      const { lastTxid, edits } = await reader.read(since)
      expect(lastTxid).toBe(400)
      expect(isEqual(edits, logOf([1, 6], since, 400))).toBe(true)
    }
    expect(await reader.read(401)).toEqual({ lastTxid: 400, edits: [] })
  })

  test('a reader reads in-progress edits only up to the committed txid', async () => {
    const cluster = new QuorumCluster({ seed: 12 })
    const writer = await cluster.activeWriter()
    await finalized(writer, 1, 5)
    await writer.segment(6, 9)
    await writer.write(10)
    await cluster.sim.runFor(100)
    const reader = await cluster.writer()
    const { lastTxid, edits } = await reader.read(1, TAIL)
    // The JournalNodes learn only with the next batch that txid 10 is committed.
    expect(lastTxid).toBe(9)
    expect(isEqual(edits, logOf([1, 6], 1, 9))).toBe(true)
    expect((await reader.read(1, { inProgressOk: true, onlyDurable: false })).lastTxid).toBe(10)
  })

  test('a reader tails new edits from the cache, including the last one', async () => {
    const cluster = new QuorumCluster({ seed: 3, cacheBytesMax: 1024 * 1024 })
    const writer = await cluster.activeWriter({ updateCommittedTxid: true })
    await writer.segment(1, 4)
    await cluster.sim.runFor(100)
    let fetchCount = 0
    const transfer: SegmentFetch = () => Promise.reject(new FetchError(`fetch ${fetchCount++}`))
    const reader = await cluster.writer({ transfer })
    expect(isEqual((await reader.read(1, TAIL)).edits, logOf([1], 1, 4))).toBe(true)
    expect((await reader.read(5, TAIL)).lastTxid).toBe(4)
    await writer.write(5, 6)
    await cluster.sim.runFor(100)
    expect(isEqual((await reader.read(5, TAIL)).edits, ops(5, 2))).toBe(true)
    expect(fetchCount).toBe(0)
  })

  test('a reader falls back to HTTP for edits that are no longer cached', async () => {
    const cluster = new QuorumCluster({ seed: 4, cacheBytesMax: 1024 * 1024 })
    const writer = await cluster.activeWriter()
    await finalized(writer, 1, 4)
    for (const name of ['jn1', 'jn2', 'jn3']) await cluster.restart(name)
    const reader = await cluster.writer()
    expect(isEqual((await reader.read(1, TAIL)).edits, logOf([1], 1, 4))).toBe(true)
  })

  test('a reader switches to another source after a failed download, without repeating an edit', async () => {
    const cluster = new QuorumCluster({ seed: 5 })
    const writer = await cluster.activeWriter()
    await finalized(writer, 1, 4_000)
    await cluster.sim.runFor(1_000)
    const reader = await cluster.writer()
    const real = reader.transfer
    const broken = await cluster.writer({ transfer: breaking(real, /./, 50_000) })
    const { lastTxid, edits } = await broken.read(1)
    expect(lastTxid).toBe(4_000)
    expect(isEqual(edits, logOf([1], 1, 4_000))).toBe(true)
  })

  test('a reader never gets uncommitted edits of an old writer, even if the last JournalNode to answer reports a higher committed txid', async () => {
    const cluster = new QuorumCluster({ seed: 13 })
    const { network } = cluster.sim
    const first = await cluster.activeWriter()
    await first.segment(1, 12)
    for (const name of ['jn2', 'jn3']) network.cut('nn1', name)
    const givenUp = first.begin(journal => journal.journal(13, 8, ops(13, 8)))
    await cluster.sim.runFor(1_000)
    const reader = await cluster.writer()
    network.cut('nn2', 'jn3')
    network.setLink('nn2', 'jn1', { minMs: 4_000, maxMs: 4_000 })
    let asksForSegments = false
    cluster.sim.onLog = ({ message }) => (asksForSegments ||= message.includes('read from files'))
    const edits: EditsChunk[] = []
    const reading = reader.begin(journal => journal.readEdits(13, TAIL, takeInto(edits)))
    await cluster.sim.runUntil(() => asksForSegments)
    // One JournalNode answers at once that it has no edits yet.
    await cluster.sim.runFor(100)
    network.cut('nn3', 'jn1')
    const timeouts = Object.fromEntries(Object.keys(QUORUM_TIMEOUTS).map(name => [name, 100]))
    const second = await cluster.writer({ updateCommittedTxid: true, timeouts })
    await second.run(journal => journal.recoverUnfinalizedSegments())
    await second.segment(13, 17)
    // The writer no longer waits for jn1, which learns the committed txid from heartbeats.
    await cluster.sim.runFor(1_000)
    network.heal('nn3', 'jn1')
    await cluster.sim.runFor(1_500)
    expect('result' in reading || 'error' in reading).toBe(false)
    await cluster.sim.runUntil(() => 'result' in reading || 'error' in reading)
    expect(reading.error).toBeUndefined()
    expect(isEqual(edits, logOf([1, 13], 13, 17))).toBe(true)
    expect(givenUp.result).toBeUndefined()
  })

  test('if no JournalNode can serve a segment, the error says why each of them failed', async () => {
    const cluster = new QuorumCluster({ seed: 6 })
    const writer = await cluster.activeWriter()
    await finalized(writer, 1, 4)
    await cluster.sim.runFor(1_000)
    const transfer: SegmentFetch = url => Promise.reject(new FetchError(`no way to ${url}`))
    const reader = await cluster.writer({ transfer })
    const error = await reader.read(1).catch((thrown: unknown) => thrown)
    expect(error).toBeInstanceOf(QuorumError)
    expect(String(error)).toContain('segment 1-4 cannot be read from txid 1 on')
    const sources = String(error).match(/no way to http:\/\/jn\d:/g)
    expect(new Set(sources).size, String(error)).toBeGreaterThanOrEqual(2)
  })

  test('a reader skips a damaged copy of a segment and uses another JournalNode', async () => {
    const cluster = new QuorumCluster({ seed: 7 })
    const writer = await cluster.activeWriter()
    await finalized(writer, 1, 4)
    await cluster.sim.runFor(1_000)
    const path = '/edits/j/current/edits_0000000000000000001-0000000000000000004'
    for (const name of ['jn1', 'jn2']) {
      const { disk } = cluster.sim.host(name)
      const bytes = Buffer.from(disk.peek(path) ?? [])
      bytes[35] = 77
      disk.put(path, bytes)
    }
    const reader = await cluster.writer()
    cluster.sim.network.setLink('nn2', 'jn1', { minMs: 50, maxMs: 60 })
    expect(isEqual((await reader.read(1)).edits, logOf([1], 1, 4))).toBe(true)
  })

  test('readEdits rejects if no majority answers, and also if its callback throws', async () => {
    const cluster = new QuorumCluster({ seed: 8 })
    const writer = await cluster.activeWriter()
    await finalized(writer, 1, 4)
    const reader = await cluster.writer()
    const options = { inProgressOk: false, onlyDurable: false }
    const full = new Error('no room')
    const thrown = reader.run(journal =>
      journal.readEdits(1, options, () => {
        throw full
      }),
    )
    await expect(thrown).rejects.toBe(full)
    cluster.kill('jn1')
    cluster.kill('jn3')
    await expect(reader.read(1)).rejects.toMatchObject({ kind: 'noQuorum' })
  })

  test('a reader does not wait for a JournalNode that hangs', async () => {
    const cluster = new QuorumCluster({ seed: 9 })
    const writer = await cluster.activeWriter()
    await finalized(writer, 1, 4)
    await cluster.sim.runFor(1_000)
    cluster.nodes.get('jn1')?.process.pause()
    const reader = await cluster.writer()
    const beganMs = cluster.sim.now
    expect((await reader.read(1)).lastTxid).toBe(4)
    expect(cluster.sim.now - beganMs).toBeLessThan(1_000)
    cluster.nodes.get('jn2')?.process.pause()
    await expect(reader.read(1)).rejects.toMatchObject({ kind: 'timeout' })
  })

  test('a reader repeats a call instead of timing out if its own process was paused', async () => {
    const cluster = new QuorumCluster({ seed: 14 })
    const writer = await cluster.activeWriter()
    await finalized(writer, 1, 4)
    const reader = await cluster.writer()
    await reader.read(1) // This first read opens the connections.
    for (const name of ['jn1', 'jn2', 'jn3']) {
      cluster.sim.network.setLink('nn2', name, { minMs: 1_000, maxMs: 1_000 })
    }
    const options = { inProgressOk: false, onlyDurable: false }
    const reading = reader.begin(journal => journal.readEdits(1, options, () => {}))
    await cluster.sim.runFor(500)
    reader.process.pause()
    await cluster.sim.runFor(60_000)
    reader.process.resume()
    await cluster.sim.runUntil(() => 'result' in reading || 'error' in reading)
    expect(reading).toEqual({ result: 4 })
  })

  test('a reader reports a gap in the log', async () => {
    const cluster = new QuorumCluster({ seed: 10 })
    const writer = await cluster.activeWriter()
    await finalized(writer, 1, 2)
    await finalized(writer, 3, 4)
    writer.journal.purgeLogsOlderThan(3)
    await cluster.sim.runFor(1_000)
    const reader = await cluster.writer()
    await expect(reader.read(1)).rejects.toMatchObject({ kind: 'gap' })
    expect((await reader.read(3)).lastTxid).toBe(4)
  })
})
