import { expect, test } from 'vitest'
import { LoggerChannel } from '../core/writer/logger-channel.ts'
import type { Edits } from '../core/writer/logger-channel.ts'
import { QuorumCall } from '../core/writer/quorum-call.ts'
import type { NodeMethod } from '../core/writer/writer-options.ts'
import { ok, unreachable } from '../../test/quorum-world.ts'

function channel(bytesMax = 1_000): LoggerChannel {
  const requests = {
    committedTxid: undefined,
    updateCommittedTxid: false,
    journal: (_: number, edits: Edits | undefined) => ({
      method: 'journal' as const,
      timeoutMs: 100,
      request: { edits },
    }),
    heartbeat: () => ({ method: 'heartbeat' as const, timeoutMs: 50, request: {} }),
  }
  return new LoggerChannel(0, requests, bytesMax)
}

const work = (method: NodeMethod, quorumCall?: QuorumCall) => ({
  method,
  timeoutMs: 100,
  request: () => ({}),
  quorumCall,
})
const edits = (txid: number, bytes = 10): Edits => ({
  segmentTxid: 1,
  firstTxid: txid,
  lastTxid: txid,
  records: new Uint8Array(bytes),
})

function opened(bytesMax?: number): LoggerChannel {
  const made = channel(bytesMax)
  made.addCall(work('startLogSegment'))
  made.next(0)
  made.onAnswer(ok())
  return made
}

test('the writer sends its calls to a JournalNode one at a time, in order', () => {
  const made = opened()
  made.addEdits(edits(1))
  made.addCall(work('finalizeLogSegment'))
  expect(made.next(0)?.method).toBe('journal')
  expect(made.next(0)).toBeUndefined()
  made.onAnswer(ok())
  expect(made.next(0)?.method).toBe('finalizeLogSegment')
})

test('the writer limits the size of a batch, however many edits are queued', () => {
  const made = opened(10 * 1024 * 1024)
  made.addEdits(edits(1, 600 * 1024))
  made.addEdits(edits(2, 600 * 1024))
  const first = made.next(0)?.request as { edits: Edits }
  expect(first.edits.lastTxid).toBe(1)
})

test('the writer sends an edit larger than the queue limit if the queue is empty', () => {
  const made = opened(100)
  made.addEdits(edits(1, 500))
  expect(made.sync).toBe('open')
  made.addEdits(edits(2, 1))
  expect(made.sync).toBe('lost')
})

test('when a JournalNode goes out of sync, its queued edits are dropped but the next startLogSegment is kept', () => {
  const made = opened()
  const finalize = new QuorumCall('finalize', [0], 1)
  made.addEdits(edits(1))
  made.addEdits(edits(2))
  made.next(0)
  made.addCall(work('finalizeLogSegment', finalize))
  made.addCall(work('startLogSegment'))
  made.addEdits({ ...edits(3), segmentTxid: 3 })
  made.onAnswer(unreachable)
  expect(finalize.verdict).toBe('lost')
  expect(made.sync).toBe('starting')
  expect(made.next(0)?.method).toBe('startLogSegment')
  made.onAnswer(ok())
  expect(made.sync).toBe('open')
  expect(made.next(0)?.request).toMatchObject({ edits: { firstTxid: 3 } })
  made.onAnswer(ok())
  expect(made.queuedBytes).toBe(0)
})

test('a JournalNode that goes out of sync while its startLogSegment call is pending stays out of sync for that segment', () => {
  const made = channel(100)
  made.addCall(work('startLogSegment'))
  made.next(0)
  made.addEdits(edits(1, 90))
  made.addEdits(edits(2, 90))
  expect(made.sync).toBe('lost')
  made.onAnswer(ok())
  expect(made.sync).toBe('lost')
})

test('the writer drops the queue of a silent JournalNode when more than 100 calls are queued for it', () => {
  const made = opened()
  made.addCall(work('purgeLogs'))
  made.next(0)
  const waiting = new QuorumCall('isFormatted', [0], 1)
  made.addCall(work('isFormatted', waiting))
  for (let count = 0; count < 100; count += 1) made.addCall(work('purgeLogs'))
  expect(waiting.verdict).toBe('lost')
  expect(made.sync).toBe('lost')
})

test('the timeout of a call to a JournalNode starts again after a pause of the writer process, and is reported only once', () => {
  const made = opened()
  made.addEdits(edits(1))
  made.next(0)
  expect(made.dueMs).toBe(100)
  expect(made.takeOverdue(1_000)).toBe(false)
  expect(made.dueMs).toBe(1_100)
  expect(made.takeOverdue(1_101)).toBe(true)
  expect(made.takeOverdue(1_101)).toBe(false)
  expect(made.dueMs).toBe(Infinity)
})
