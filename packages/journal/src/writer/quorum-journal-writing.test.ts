import { describe, expect, test } from 'vitest'
import { op, ops, segmentOps, startOp } from '../../test/journal-world.ts'
import {
  deaf,
  errorOf,
  infoOf,
  newer,
  part,
  QuorumWorld,
  refused,
} from '../../test/quorum-world.ts'
import { unreachable, willing, withSegment } from '../../test/quorum-world.ts'
import type { Script } from '../../test/quorum-world.ts'

describe('a segment', () => {
  test('a new segment must start at the txid directly after the previous segment', async () => {
    const world = new QuorumWorld(withSegment(5, [part(5, 9), part(5, 9), part(5, 9)]))
    await world.recover()
    for (const txid of [9, 11]) {
      expect(errorOf(world.results.get(await world.start(txid))).kind).toBe('misuse')
    }
    expect(world.results.get(await world.start(10))).toBe('done')
  })

  test('a segment can be written once a majority of the JournalNodes has started it', async () => {
    const world = await new QuorumWorld((node, call) =>
      call.method === 'startLogSegment' && node === 1 ? refused('no') : willing(node, call),
    ).open()
    await world.journal(1)
    expect(world.written(0)).toEqual(['1-1'])
    expect(world.written(1)).toEqual([])
  })

  test('the writer stops if no majority of the JournalNodes can start a segment', async () => {
    const world = new QuorumWorld((node, call) =>
      call.method === 'startLogSegment' && node > 0 ? refused('no') : willing(node, call),
    )
    await world.recover()
    expect(errorOf(world.results.get(await world.start(1))).kind).toBe('noQuorum')
    expect(world.ended).toBeDefined()
  })

  test('a segment can be finalized only with the txid range that was written', async () => {
    const world = await new QuorumWorld().begun()
    await world.journal(2, 2)
    for (const [first, last] of [
      [1, 2],
      [1, 4],
      [2, 3],
    ] as const) {
      expect(errorOf(world.results.get(await world.finalize(first, last))).kind).toBe('misuse')
    }
    expect(world.results.get(await world.finalize(1, 3))).toBe('done')
    expect(world.results.get(await world.start(4))).toBe('done')
  })

  test('a slow JournalNode is asked to finalize a segment only after it was sent all edits', async () => {
    const world = await new QuorumWorld().open()
    world.script = (node, call) => (node === 2 ? undefined : willing(node, call))
    await world.journal(1)
    await world.journal(2)
    expect(world.results.get(await world.finalize(1, 2))).toBe('done')
    expect(world.results.get(await world.start(3))).toBe('done')
    await world.journal(3)
    await world.settle(willing)
    expect(world.methodsTo(2).slice(3)).toEqual([
      'journal',
      'journal',
      'finalizeLogSegment',
      'startLogSegment',
      'journal',
    ])
    expect(world.written(2)).toEqual(['1-1', '2-2', '3-3'])
  })
})

describe('the first op of a segment', () => {
  const refusalOf = (world: QuorumWorld, ticket: number): string => {
    const { kind, message } = errorOf(world.results.get(ticket))
    expect(kind).toBe('misuse')
    return message
  }

  test('the first write of a segment is refused unless it is OP_START_LOG_SEGMENT alone', async () => {
    const world = await new QuorumWorld().open(5)
    const wrongSum = startOp(5)
    wrongSum[16] = (wrongSum[16] ?? 0) ^ 1
    const begins: readonly (readonly [number, Uint8Array])[] = [
      [1, ops(5, 1)],
      [2, segmentOps(5, 6)],
      [1, segmentOps(5, 6)],
      [2, startOp(5)],
      [1, startOp(6)],
      [1, wrongSum],
      [1, op(5, new Uint8Array(3), 24)],
    ]
    for (const [count, records] of begins) {
      const text = refusalOf(world, await world.journal(5, count, records))
      expect(text).toContain('a segment begins with OP_START_LOG_SEGMENT, alone')
    }
    expect(world.written(0)).toEqual([])
    expect(world.results.get(await world.journal(5, 1, startOp(5)))).toBe('done')
    expect(world.written(0)).toEqual(['5-5'])
  })

  test('further edits are refused until a majority has acknowledged OP_START_LOG_SEGMENT', async () => {
    const world = await new QuorumWorld().open()
    world.script = deaf
    const begin = await world.journal(1)
    await world.answer(0)
    expect(refusalOf(world, await world.journal(2))).toContain(
      'wait until a majority has acknowledged OP_START_LOG_SEGMENT of segment 1',
    )
    await world.answer(1)
    expect(world.results.get(begin)).toBe('done')
    await world.journal(2)
    expect(world.written(0)).toEqual(['1-1', '2-2'])
    expect(world.written(2)).toEqual(['1-1'])
    await world.journal(3)
    await world.settle(willing)
    expect(world.written(2)).toEqual(['1-1', '2-2', '3-3'])
  })

  test('the writer requires OP_START_LOG_SEGMENT first in later segments too', async () => {
    const world = await new QuorumWorld().begun()
    await world.journal(2)
    await world.finalize(1, 2)
    await world.start(3)
    expect(refusalOf(world, await world.journal(3, 1, ops(3, 1)))).toContain('alone')
    expect(world.results.get(await world.journal(3))).toBe('done')
  })
})

describe('edits', () => {
  test('edits are acknowledged when a majority has them, not before', async () => {
    const world = await new QuorumWorld().open()
    world.script = deaf
    const ticket = await world.journal(1)
    await world.answer(1)
    expect(world.results.has(ticket)).toBe(false)
    await world.answer(2)
    expect(world.results.get(ticket)).toBe('done')
    expect(world.writer.committedTxid).toBe(1)
  })

  test('each JournalNode gets the batches one at a time, in order and at its own pace', async () => {
    const world = await new QuorumWorld().begun()
    world.script = deaf
    for (let txid = 2; txid <= 5; txid += 1) await world.journal(txid)
    await world.answer(0)
    await world.answer(0)
    await world.answer(1)
    expect(world.written(0)).toEqual(['1-1', '2-2', '3-3', '4-4'])
    expect(world.written(1)).toEqual(['1-1', '2-2', '3-3'])
    expect(world.written(2)).toEqual(['1-1', '2-2'])
  })

  test('each batch of edits carries the last committed txid and the IPC serial number for its JournalNode', async () => {
    const world = await new QuorumWorld().open()
    await world.journal(1)
    await world.journal(2)
    const infos = world.callsTo(0).slice(2).map(infoOf)
    const journalId = { identifier: 'j' }
    expect(infos).toEqual([
      { journalId, epoch: 1, ipcSerialNumber: 0 },
      { journalId, epoch: 1, ipcSerialNumber: 1 },
      { journalId, epoch: 1, ipcSerialNumber: 2, committedTxId: 1 },
    ])
  })

  test('edits that do not continue at the next txid are refused, and nothing is sent', async () => {
    const world = await new QuorumWorld().open()
    await world.journal(1)
    for (const txid of [1, 3]) {
      expect(errorOf(world.results.get(await world.journal(txid))).kind).toBe('misuse')
    }
    expect(world.results.get(await world.journal(2))).toBe('done')
  })

  test('with in-progress tailing, the writer sends an empty batch to announce the committed txid', async () => {
    const world = await new QuorumWorld(willing, { updateCommittedTxid: true }).open()
    await world.journal(1)
    expect(world.written(0)).toEqual(['1-1', '-'])
    expect(infoOf(world.callsTo(0).at(-1))).toMatchObject({ committedTxId: 1 })
  })

  test('the writer stops if no majority acknowledges its edits before the write timeout', async () => {
    const world = await new QuorumWorld().open()
    world.script = (node, call) => (node === 0 ? willing(node, call) : undefined)
    const ticket = await world.journal(1)
    await world.passSteadily(19_999)
    expect(world.results.has(ticket)).toBe(false)
    await world.passSteadily(2)
    const error = errorOf(world.results.get(ticket))
    expect(error.kind).toBe('timeout')
    expect(error.message).toContain('a:8485: done')
    expect(errorOf(world.results.get(await world.journal(2))).kind).toBe('ended')
  })

  test('the timeout for pending edits starts again after the writer process was paused', async () => {
    const world = await new QuorumWorld().open()
    world.script = deaf
    const ticket = await world.journal(1)
    await world.pass(60_000)
    expect(world.results.has(ticket)).toBe(false)
    expect(world.abandoned).toEqual([])
    await world.settle(willing)
    expect(world.results.get(ticket)).toBe('done')
  })
})

describe('a JournalNode that missed edits', () => {
  const failing: Script = (node, call) => (node === 2 ? unreachable : willing(node, call))

  test('an out-of-sync JournalNode gets a heartbeat every second and rejoins with the next segment', async () => {
    const world = await new QuorumWorld().open()
    world.script = failing
    await world.journal(1)
    await world.journal(2)
    await world.passSteadily(2_500)
    expect(world.methodsTo(2).slice(3)).toEqual(['journal', 'heartbeat', 'heartbeat', 'heartbeat'])
    world.script = willing
    await world.finalize(1, 2)
    await world.start(3)
    await world.journal(3)
    expect(world.methodsTo(2).slice(7)).toEqual(['startLogSegment', 'journal'])
    expect(world.written(2).at(-1)).toBe('3-3')
    await world.passSteadily(5_000)
    expect(world.methodsTo(2).at(-1)).toBe('journal')
  })

  test('the writer requests one log roll when an out-of-sync JournalNode answers again', async () => {
    const world = await new QuorumWorld().open()
    world.script = failing
    await world.journal(1)
    await world.passSteadily(1_500)
    expect(world.rollsWanted).toEqual([])
    world.script = willing
    await world.passSteadily(5_000)
    expect(world.rollsWanted).toEqual(['c:8485'])
  })

  test('the writer requests log rolls with backoff if a JournalNode keeps failing to start a segment', async () => {
    const world = await new QuorumWorld().begun()
    let lastTxid = 1
    const gapsOfRolls = async (ms: number): Promise<readonly number[]> => {
      const gaps: number[] = []
      let [rolls, sinceMs] = [world.rollsWanted.length, world.now]
      for (const endMs = world.now + ms; world.now < endMs; await world.passSteadily(1_000)) {
        if (world.rollsWanted.length === rolls) continue
        gaps.push(Math.round((world.now - sinceMs) / 1_000))
        ;[rolls, sinceMs] = [world.rollsWanted.length, world.now]
        lastTxid = await world.roll(lastTxid)
      }
      return gaps
    }
    world.script = failing
    lastTxid += 1
    await world.journal(lastTxid)
    const full: Script = (node, call) =>
      node === 2 && call.method !== 'heartbeat' ? refused('no space left') : willing(node, call)
    world.script = full
    expect(await gapsOfRolls(600_000)).toEqual([1, 5, 10, 20, 40, 80, 120, 120, 120])
    world.script = willing
    expect(await gapsOfRolls(600_000)).toHaveLength(1)
    world.script = failing
    await world.journal(lastTxid + 1)
    lastTxid += 1
    world.script = full
    expect((await gapsOfRolls(30_000)).slice(0, 3)).toEqual([1, 5, 10])
  })

  test('the writer continues after one JournalNode fails, and stops when a second one fails', async () => {
    const world = await new QuorumWorld().open()
    world.script = failing
    expect(world.results.get(await world.journal(1))).toBe('done')
    world.script = (node, call) => (node === 0 ? willing(node, call) : unreachable)
    const error = errorOf(world.results.get(await world.journal(2)))
    expect(error.kind).toBe('noQuorum')
    expect(error.message).toContain('journal(2-2): 2 failed, so a quorum of 2/3 cannot be reached')
    expect(error.message).toContain('c:8485: out of sync: connection refused')
  })

  test('the writer stops sending edits to a slow JournalNode whose queue exceeds its size limit, and continues with the others', async () => {
    const world = await new QuorumWorld(willing, { queuedEditsBytesMax: 100 }).open()
    world.script = (node, call) => (node === 2 ? undefined : willing(node, call))
    for (let txid = 1; txid <= 8; txid += 1) {
      expect(world.results.get(await world.journal(txid))).toBe('done')
    }
    expect(world.warnings.at(-1)).toContain(
      'more than 100 bytes of edits are queued for this JournalNode',
    )
    await world.settle(willing)
    expect(world.written(2)).toEqual(['1-1'])
    expect(world.methodsTo(2).at(-1)).toBe('heartbeat')
  })

  test('the writer disconnects from a silent JournalNode and calls it again for the next segment', async () => {
    const world = await new QuorumWorld().open()
    world.script = (node, call) => (node === 2 ? undefined : willing(node, call))
    await world.journal(1)
    await world.passSteadily(20_001)
    expect(world.abandoned).toContain(2)
    expect(world.ended).toBeUndefined()
    await world.answer(2, { kind: 'failed', failure: { reason: 'unknown', message: 'no answer' } })
    await world.settle(willing)
    await world.finalize(1, 1)
    await world.start(2)
    await world.journal(2)
    expect(world.written(2)).toEqual(['1-1', '2-2'])
  })
})

describe('a newer writer', () => {
  test('a writer continues if only one JournalNode has promised a newer epoch to another writer', async () => {
    const world = await new QuorumWorld().open()
    world.script = (node, call) => (node === 0 ? newer(9) : willing(node, call))
    expect(world.results.get(await world.journal(1))).toBe('done')
    expect(world.ended).toBeUndefined()
  })

  test('a writer stops once a majority has promised a newer epoch, and the error names that epoch', async () => {
    const world = await new QuorumWorld().open()
    world.script = (node, call) => (node === 0 ? willing(node, call) : newer(9))
    const error = errorOf(world.results.get(await world.journal(1)))
    expect(error.kind).toBe('fenced')
    expect(error.message).toContain('a newer writer was promised epoch 9')
    expect(error.words.filter(({ word }) => word.includes('promised epoch 9'))).toHaveLength(2)
    const calls = world.made.length
    expect(errorOf(world.results.get(await world.journal(2))).kind).toBe('ended')
    await world.passSteadily(10_000)
    expect(world.made).toHaveLength(calls)
  })

  test('a writer that tries to finalize a segment detects that a newer writer has fenced it', async () => {
    const world = await new QuorumWorld().open()
    await world.journal(1)
    world.script = () => newer(9)
    expect(errorOf(world.results.get(await world.finalize(1, 1))).kind).toBe('fenced')
    expect(world.ended).toBeDefined()
  })
})

describe('a writer that is closed', () => {
  test('closing the writer fails all pending requests, and no more calls are sent', async () => {
    const world = await new QuorumWorld().begun()
    world.script = deaf
    const tickets = [await world.journal(2), await world.journal(3)]
    await world.close()
    for (const ticket of tickets) expect(errorOf(world.results.get(ticket)).kind).toBe('ended')
    const calls = world.made.length
    await world.settle(willing)
    expect(world.made).toHaveLength(calls)
    expect(world.timers.size).toBe(0)
  })

  test('a closed writer sends no purge requests', async () => {
    const world = await new QuorumWorld().open()
    await world.purge(1)
    expect(world.methodsTo(0).at(-1)).toBe('purgeLogs')
    await world.close()
    const calls = world.made.length
    await world.purge(1)
    expect(world.made).toHaveLength(calls)
  })
})
