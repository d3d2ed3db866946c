import { describe, expect, test } from 'vitest'
import {
  errorOf,
  ok,
  part,
  QuorumWorld,
  refused,
  requestOf,
  unreachable,
} from '../../test/quorum-world.ts'
import { willing, withSegment } from '../../test/quorum-world.ts'

describe('an epoch', () => {
  test('a new writer proposes an epoch one above the highest promised epoch that a majority reports', async () => {
    const promised = [4, 7, 5]
    const world = new QuorumWorld((node, call) =>
      call.method === 'getJournalState'
        ? ok({ lastPromisedEpoch: promised[node], httpPort: 1 })
        : willing(node, call),
    )
    await world.recover()
    expect(world.writer.epoch).toBe(8)
  })

  test('a writer gets no epoch if only a minority answers, and it can try again', async () => {
    const world = new QuorumWorld((node, call) => (node > 0 ? unreachable : willing(node, call)))
    const error = errorOf(world.results.get(await world.recover()))
    expect(error.kind).toBe('noQuorum')
    expect(error.message).toBe(
      [
        'getJournalState: 2 failed, so a quorum of 2/3 cannot be reached',
        '  a:8485: done',
        '  b:8485: connection refused',
        '  c:8485: connection refused',
      ].join('\n'),
    )
    world.script = willing
    await world.recover()
    expect(world.writer.epoch).toBe(1)
  })

  test('recovery fails if the new epoch would exceed the largest safe integer', async () => {
    const world = new QuorumWorld(() =>
      ok({ lastPromisedEpoch: Number.MAX_SAFE_INTEGER, httpPort: 1 }),
    )
    expect(errorOf(world.results.get(await world.recover())).kind).toBe('inconsistent')
  })

  test('recovery fails with a fencing error if another writer has obtained the same epoch in the meantime', async () => {
    const world = new QuorumWorld((node, call) =>
      call.method === 'newEpoch'
        ? refused('Proposed epoch 1 <= last promise 1')
        : willing(node, call),
    )
    const error = errorOf(world.results.get(await world.recover()))
    expect(error.kind).toBe('fenced')
    expect(error.message).toContain('a newer writer was promised epoch 1')
    expect([world.writer.epoch, world.ended]).toEqual([undefined, undefined])
  })

  test('a writer that gets no epoch from a majority fails when the call times out', async () => {
    const world = new QuorumWorld((node, call) => (node === 0 ? willing(node, call) : undefined))
    const ticket = await world.recover()
    await world.passSteadily(119_999)
    expect(world.results.has(ticket)).toBe(false)
    await world.passSteadily(2)
    const error = errorOf(world.results.get(ticket))
    expect(error.kind).toBe('timeout')
    expect(error.message).toContain('b:8485: no answer yet')
  })
})

describe('recovery', () => {
  test('recovery runs prepare, accept and finalize on a majority before any write', async () => {
    const parts = [part(5, 9), part(5, 7), part(5, 9)]
    const world = new QuorumWorld(withSegment(5, parts))
    const ready = world.script
    for (const stop of ['prepareRecovery', 'acceptRecovery', 'finalizeLogSegment'] as const) {
      const stuck = new QuorumWorld((node, call) =>
        call.method === stop && node !== 0 ? undefined : ready(node, call),
      )
      expect(stuck.results.has(await stuck.recover())).toBe(false)
      expect(errorOf(stuck.results.get(await stuck.start(10))).kind).toBe('misuse')
      expect(stuck.methodsTo(0).at(-1)).toBe(stop)
    }
    expect(world.results.get(await world.recover())).toBe('done')
    expect(world.methodsTo(1)).toEqual([
      'getJournalState',
      'newEpoch',
      'prepareRecovery',
      'acceptRecovery',
      'finalizeLogSegment',
    ])
    expect(requestOf(world.callsTo(1)[3])).toMatchObject({
      stateToAccept: { startTxId: 5, endTxId: 9, isInProgress: true },
      fromURL: expect.stringMatching(/^http:\/\/a:8480\/getJournal\?jid=j&segmentTxId=5&/),
    })
    expect(requestOf(world.callsTo(1)[4])).toMatchObject({ startTxId: 5, endTxId: 9 })
  })

  test('recovery does nothing for a journal without segments', async () => {
    const world = new QuorumWorld()
    expect(world.results.get(await world.recover())).toBe('done')
    expect(world.methodsTo(0)).toEqual(['getJournalState', 'newEpoch'])
  })

  test('recovery ignores a segment that never reached a majority', async () => {
    const nothing = { lastWriterEpoch: 1 }
    const world = new QuorumWorld(withSegment(5, [nothing, nothing, nothing]))
    expect(world.results.get(await world.recover())).toBe('done')
    expect(world.methodsTo(0).at(-1)).toBe('prepareRecovery')
  })

  test('recovery changes nothing if a JournalNode knows of a committed txid beyond the end of the segment copy that was chosen', async () => {
    const world = new QuorumWorld(
      withSegment(5, [part(5, 9, { lastCommittedTxId: 10 }), part(5, 9), undefined]),
    )
    const error = errorOf(world.results.get(await world.recover()))
    expect(error.kind).toBe('inconsistent')
    expect(error.message).toContain('a:8485 knows that txid 10 was committed')
    expect(world.made.some(({ call }) => call.method === 'acceptRecovery')).toBe(false)
    expect(world.ended).toBeDefined()
  })

  test('recovery changes nothing if the JournalNodes answer for a different segment', async () => {
    const world = new QuorumWorld(withSegment(5, [part(6, 9), part(6, 9), part(6, 9)]))
    const error = errorOf(world.results.get(await world.recover()))
    expect(error.message).toContain('asked about segment 5, but the JournalNodes reported 6-9')
    expect(world.made.some(({ call }) => call.method === 'acceptRecovery')).toBe(false)
  })

  test('recovery changes nothing if two finalized copies have different last txids', async () => {
    const done = { isInProgress: false }
    const world = new QuorumWorld(withSegment(5, [part(5, 9, done), part(5, 8, done), undefined]))
    const error = errorOf(world.results.get(await world.recover()))
    expect(error.message).toContain('finalized with different ends: 8, 9')
    expect(world.ended).toBeDefined()
  })

  test('the writer stops if no majority accepts the recovery', async () => {
    const base = withSegment(5, [part(5, 9), part(5, 8), part(5, 7)])
    const world = new QuorumWorld((node, call) =>
      call.method === 'acceptRecovery' && node > 0 ? refused('disk full') : base(node, call),
    )
    const error = errorOf(world.results.get(await world.recover()))
    expect(error.message).toContain('b:8485: java.io.IOException: disk full')
    expect(errorOf(world.results.get(await world.start(10))).kind).toBe('ended')
    expect(world.made.some(({ call }) => call.method === 'finalizeLogSegment')).toBe(false)
  })

  test('recovery offers another JournalNode as the download source if the first source fails', async () => {
    const base = withSegment(5, [part(5, 9), part(5, 9), part(5, 7)])
    const world = new QuorumWorld((node, call) => {
      if (call.method !== 'acceptRecovery') return base(node, call)
      const { fromURL } = call.request as { fromURL: string }
      return fromURL.startsWith('http://b:8481/') ? ok() : refused('cannot fetch')
    })
    expect(world.results.get(await world.recover())).toBe('done')
  })

  test('recovery asks the source JournalNode for its HTTP address if that is not known yet', async () => {
    const base = withSegment(5, [part(5, 7), part(5, 7), part(5, 9)])
    let states = 0
    const world = new QuorumWorld((node, call) => {
      const isFirst = call.method === 'getJournalState' && node === 2 && states++ === 0
      return isFirst ? unreachable : base(node, call)
    })
    // JournalNode c is not in the majority from which the writer gets its epoch, but it is in the
    // majority that answers `prepareRecovery`.
    world.script = (node, call) => {
      if (call.method === 'prepareRecovery' && node === 0) return undefined
      return call.method === 'getJournalState' && node === 2 && states++ === 0
        ? unreachable
        : base(node, call)
    }
    await world.recover()
    expect(world.methodsTo(2)).toContain('acceptRecovery')
    const accept = world.callsTo(2).find(({ method }) => method === 'acceptRecovery')
    expect(requestOf(accept)['fromURL']).toContain('http://c:8482/')
  })
})
