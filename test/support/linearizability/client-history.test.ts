import { describe, expect, test } from 'vitest'
import { acknowledgedWriteProblems } from './acknowledged-writes.ts'
import { checkHistory } from './check-history.ts'
import type { Answer, FinalTree, Request } from './client-history.ts'
import { connectionOrderProblems } from './connection-order.ts'
import { ephemeralProblems } from './ephemeral-owner.ts'
import { HistoryBuilder, stat } from './history-builder.ts'
import { sessionOrderProblems } from './session-order.ts'
import { watchOrderProblems } from './watch-order.ts'

const start = (): HistoryBuilder => new HistoryBuilder()

describe('the check of the order within a session', () => {
  test('the checker accepts answers that arrive in the order of their calls', () => {
    const { history } = start()
      .create('a', '/x', 'v', { czxid: 5 })
      .get('a', '/x', 'v', { czxid: 5 })
    expect(sessionOrderProblems(history)).toEqual([])
  })

  test('the checker reports an answer that arrives before the answer to an earlier call', () => {
    const { history } = start()
      .call('a', { kind: 'sync', path: '/' }, { kind: 'ok' }, { called: 9 })
      .call('a', { kind: 'sync', path: '/' }, { kind: 'ok' }, { called: 8 })
    expect(sessionOrderProblems(history)[0]).toContain('another order than the calls')
  })

  test('the checker reports writes of one session that take effect out of order', () => {
    const { history } = start()
      .create('a', '/x', 'v', { czxid: 5 })
      .create('a', '/y', 'v', { czxid: 4 })
    expect(sessionOrderProblems(history)[0]).toContain('writes of one session')
  })

  test('the checker reports a server that shows a session older data than that session has already seen', () => {
    const { history } = start()
      .create('b', '/x', 'v', { czxid: 3 })
      .set('b', '/x', 'w', { czxid: 3, mzxid: 6 })
      .create('a', '/y', 'v', { czxid: 7 })
      .get('a', '/x', 'v', { czxid: 3 })
    expect(sessionOrderProblems(history)).toHaveLength(1)
    expect(sessionOrderProblems(history)[0]).toContain('misses the change 0x6')
  })

  test('the checker accepts a stale read if the session has seen nothing newer', () => {
    const { history } = start()
      .create('b', '/x', 'v', { czxid: 3 })
      .set('b', '/x', 'w', { czxid: 3, mzxid: 6 })
      .get('a', '/x', 'v', { czxid: 3 })
    expect(sessionOrderProblems(history)).toEqual([])
  })

  test('the checker reports a znode that disappears without a delete', () => {
    const { history } = start().create('a', '/x', 'v', { czxid: 3 }).exists('a', '/x', null)
    expect(sessionOrderProblems(history)[0]).toContain('never deleted')
  })

  test('the checker reports a read that misses a change whose watch event the session has already received', () => {
    const { history } = start()
      .create('b', '/x', 'v', { czxid: 3 })
      .event('a', 'created', '/x', 3)
      .exists('a', '/x', null)
    expect(sessionOrderProblems(history)).toHaveLength(1)
  })
})

describe("the check of the order across a session's connections", () => {
  const SET: Request = { kind: 'set', path: '/x', value: 'late', version: -1 }
  const UNKNOWN: Answer = { kind: 'unknown' }
  /**
   * The outcome of a write on the first connection is unknown, and the session moves to a second
   * one.
   */
  const moved = (): HistoryBuilder =>
    start()
      .session('a', 'connected')
      .create('a', '/x', 'v', { czxid: 3 })
      .call('a', SET, UNKNOWN)
      .session('a', 'disconnected')
      .session('a', 'connected')
  const late = (builder: HistoryBuilder, mzxid: number): HistoryBuilder =>
    builder.get('b', '/x', 'late', { czxid: 3, mzxid, version: 1 })

  test('the checker accepts a write on an old connection that takes effect before the new connection is used', () => {
    const { history } = late(moved().create('a', '/y', 'v', { czxid: 6 }), 5)
    expect(connectionOrderProblems(history)).toEqual([])
  })

  test('the checker reports a write on an old connection that takes effect after a write on the new one', () => {
    const { history } = late(moved().create('a', '/y', 'v', { czxid: 6 }), 7)
    expect(connectionOrderProblems(history)[0]).toContain('0x7, after what its session did')
  })

  test('in its strict mode, the checker reports a write on an old connection that takes effect after a read on the new one', () => {
    const read: Request = { kind: 'exists', path: '/other', watch: false }
    const { history } = late(
      moved().call('a', read, { kind: 'ok', stat: null }, { seenZxid: 6 }),
      7,
    )
    expect(connectionOrderProblems(history, [], 'all')).toHaveLength(1)
    expect(connectionOrderProblems(history, [], 'ordered')).toEqual([])
  })

  test('the checker reports a write from an old connection that took effect after a write on the new one, even if no client read its value', () => {
    const builder = moved().create('a', '/y', 'v', { czxid: 6 })
    const final = builder.final('s1', { '/x': ['late', { czxid: 3, mzxid: 7 }] })
    expect(connectionOrderProblems(builder.history, [final])).toHaveLength(1)
  })

  test('on a single connection, the checker allows a write that got no answer to take effect after the next write of its session', () => {
    const { history } = late(
      start()
        .session('a', 'connected')
        .create('a', '/x', 'v', { czxid: 3 })
        .call('a', SET, UNKNOWN)
        .create('a', '/y', 'v', { czxid: 6 }),
      7,
    )
    expect(connectionOrderProblems(history)).toEqual([])
  })

  test('the linearizability check reports a delete from an old connection that takes effect after the new connection got an answer', () => {
    const planted = (): HistoryBuilder =>
      start()
        .session('a', 'connected')
        .create('a', '/x', 'v', { czxid: 3 })
        .delete('a', '/x', UNKNOWN)
        .session('a', 'connected')
        .call('a', { kind: 'sync', path: '/' }, { kind: 'ok' })
        .set('b', '/x', 'w', { czxid: 3, mzxid: 5, version: 1 })
    const kept = planted()
    const stays = kept.final('s1', { '/x': ['w', { czxid: 3, mzxid: 5, version: 1 }] })
    expect(checkHistory(kept.history, [stays]).problems).toEqual([])
    const gone = planted()
    const problems = checkHistory(gone.history, [gone.final('s1', {})]).problems.join('\n')
    expect(problems).toContain('/x is not linearizable')
  })
})

describe('the check of the order of watch events', () => {
  test('the checker accepts a watch event that arrives before the client reads the change', () => {
    const { history } = start()
      .get('a', '/x', 'v', { czxid: 1 }, true)
      .event('a', 'dataChanged', '/x', 2)
      .get('a', '/x', 'w', { czxid: 1, mzxid: 2 })
    expect(watchOrderProblems(history)).toEqual([])
  })

  test('the checker reports a client that reads a change before it gets the watch event', () => {
    const { history } = start()
      .get('a', '/x', 'v', { czxid: 1 }, true)
      .get('a', '/x', 'w', { czxid: 1, mzxid: 2 })
    expect(watchOrderProblems(history)[0]).toContain('before the event of the watch')
  })

  test('the checker reports a client that reads a new znode before it gets the watch event of its creation', () => {
    const { history } = start().exists('a', '/x', null, true).get('a', '/x', 'v', { czxid: 1 })
    expect(watchOrderProblems(history)).toHaveLength(1)
  })

  test('the checker reports a session that gets the answer to its own write before the watch event for that write', () => {
    const { history } = start()
      .get('a', '/x', 'v', { czxid: 1 }, true)
      .set('a', '/x', 'w', { czxid: 1, mzxid: 2 })
    expect(watchOrderProblems(history)).toHaveLength(1)
  })

  test('the checker reports watch events that arrive in a different order than their changes', () => {
    const { history } = start().event('a', 'created', '/x', 5).event('a', 'created', '/y', 4)
    expect(watchOrderProblems(history)[0]).toContain('after created /x (0x5)')
  })
})

describe('the check of ephemeral znodes', () => {
  const taken = (): HistoryBuilder =>
    start()
      .create('a', '/lock', 'a', { czxid: 3, owner: 'a' })
      .create('b', '/lock', 'b', { czxid: 5, owner: 'b' })

  test("the checker reports a lock znode that gets a new owner while the first owner's session is alive", () => {
    const { history } = taken().create('a', '/y', 'v', { czxid: 6 })
    expect(ephemeralProblems(history)[0]).toContain('while the first lived')
  })

  test("the checker accepts a new owner of a lock znode if the first owner's session may already have expired by then", () => {
    expect(ephemeralProblems(taken().session('a', 'expired').history)).toEqual([])
  })

  test('the checker reports a lock znode that has two owners', () => {
    const { history } = start()
      .get('a', '/lock', 'a', { czxid: 3, owner: 'a' })
      .get('b', '/lock', 'a', { czxid: 3, owner: 'b' })
    expect(ephemeralProblems(history)[0]).toContain('two owners')
  })

  test('the checker reports an ephemeral znode that outlives its session', () => {
    const builder = start().create('a', '/e', 'v', { czxid: 3, owner: 'a' }).session('a', 'expired')
    const final = builder.final('s1', { '/e': ['v', { czxid: 3, owner: 'a' }] })
    expect(ephemeralProblems(builder.history, [final])[0]).toContain('which is gone')
  })

  test('the checker reports an ephemeral znode that disappears while its session is alive', () => {
    const builder = start().create('a', '/e', 'v', { czxid: 3, owner: 'a' })
    const final = builder.final('s1', {})
    expect(ephemeralProblems(builder.history, [final])[0]).toContain('though its session lives')
  })
})

describe('the check of acknowledged writes', () => {
  const problems = (builder: HistoryBuilder, ...finals: FinalTree[]): string =>
    acknowledgedWriteProblems(builder.history, finals).join('\n')

  test('the checker reports two writes with the same zxid', () => {
    const builder = start()
      .create('a', '/x', 'v', { czxid: 3 })
      .create('b', '/y', 'v', { czxid: 3 })
    expect(problems(builder)).toContain('have one zxid 0x3')
  })

  test("the checker reports zxids that contradict the real-time order of two clients' writes", () => {
    const builder = start()
      .create('a', '/x', 'v', { czxid: 4 })
      .create('b', '/y', 'v', { czxid: 3 })
    expect(problems(builder)).toContain('smaller zxid than one answered before')
  })

  test('the checker reports a znode that has two different values at the same zxid', () => {
    const builder = start().set('a', '/x', 'v', { mzxid: 4 }).get('b', '/x', 'w', { mzxid: 4 })
    expect(problems(builder)).toContain('/x at 0x4 was v (version 0) and is w')
  })

  test('the checker reports servers whose trees differ at the end of a run', () => {
    const builder = start()
    const finals = [builder.final('s1', { '/x': ['v', { czxid: 1 }] }), builder.final('s2', {})]
    expect(problems(builder, ...finals)).toContain('servers differ at /x')
  })

  test('the checker reports an acknowledged create or setData that was lost', () => {
    const builder = start()
      .create('a', '/x', 'v', { czxid: 1 })
      .create('a', '/y', 'v', { czxid: 2 })
      .set('a', '/y', 'w', { czxid: 2, mzxid: 3, version: 1 })
    const final = builder.final('s1', { '/y': ['v', { czxid: 2 }] })
    expect(acknowledgedWriteProblems(builder.history, [final])).toHaveLength(2)
  })

  test('the checker accepts a missing znode if a client may have deleted it', () => {
    const builder = start()
      .create('a', '/x', 'v', { czxid: 1 })
      .delete('b', '/x', { kind: 'unknown' })
    expect(problems(builder, builder.final('s1', {}))).toBe('')
  })
})

test('checkHistory accepts a correct history, and detects a lost delete', () => {
  const builder = start()
    .session('a', 'connected')
    .create('a', '/x', 'v', { czxid: 1 })
    .delete('a', '/x')
  const good = builder.final('s1', {})
  expect(checkHistory(builder.history, [good])).toEqual({
    problems: [],
    unknown: [],
    znodeCount: 1,
  })
  const bad = builder.final('s1', { '/x': ['v', { czxid: 1 }] })
  expect(checkHistory(builder.history, [bad]).problems.join('\n')).toContain('not linearizable')
})

test('checkHistory accepts answers without a stat, refusals, and calls that were never sent', () => {
  const set = { kind: 'set', path: '/x', value: 'w', version: 7 } as const
  const builder = start()
    .call('a', { kind: 'sync', path: '/x' }, { kind: 'ok' })
    .create('a', '/x', 'v', { czxid: 1 })
    .call('a', set, { kind: 'refused', why: 'badVersion' })
    .call('a', set, { kind: 'refused', why: 'throttledOp' })
    .call('', set, { kind: 'notSent' })
    .call('a', { kind: 'check', path: '/x', version: 0 }, { kind: 'ok' })
    .call('a', { kind: 'close', path: '' }, { kind: 'ok' })
  const final = builder.final('s1', { '/x': ['v', stat({ czxid: 1 })] })
  expect(checkHistory(builder.history, [final])).toMatchObject({ problems: [], unknown: [] })
})
