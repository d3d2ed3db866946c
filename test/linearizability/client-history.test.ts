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

describe('the order a session may rely on', () => {
  test('answers in the order of the calls pass', () => {
    const { history } = start()
      .create('a', '/x', 'v', { czxid: 5 })
      .get('a', '/x', 'v', { czxid: 5 })
    expect(sessionOrderProblems(history)).toEqual([])
  })

  test('an answer that overtakes an earlier one is found', () => {
    const { history } = start()
      .call('a', { kind: 'sync', path: '/' }, { kind: 'ok' }, { called: 9 })
      .call('a', { kind: 'sync', path: '/' }, { kind: 'ok' }, { called: 8 })
    expect(sessionOrderProblems(history)[0]).toContain('another order than the calls')
  })

  test('writes that take effect in another order are found', () => {
    const { history } = start()
      .create('a', '/x', 'v', { czxid: 5 })
      .create('a', '/y', 'v', { czxid: 4 })
    expect(sessionOrderProblems(history)[0]).toContain('writes of one session')
  })

  test('a server with an older view is found', () => {
    const { history } = start()
      .create('b', '/x', 'v', { czxid: 3 })
      .set('b', '/x', 'w', { czxid: 3, mzxid: 6 })
      .create('a', '/y', 'v', { czxid: 7 })
      .get('a', '/x', 'v', { czxid: 3 })
    expect(sessionOrderProblems(history)).toHaveLength(1)
    expect(sessionOrderProblems(history)[0]).toContain('misses the change 0x6')
  })

  test('a stale read of a session that saw nothing newer is no offence', () => {
    const { history } = start()
      .create('b', '/x', 'v', { czxid: 3 })
      .set('b', '/x', 'w', { czxid: 3, mzxid: 6 })
      .get('a', '/x', 'v', { czxid: 3 })
    expect(sessionOrderProblems(history)).toEqual([])
  })

  test('a znode that the session knew of and that is gone without a delete is found', () => {
    const { history } = start().create('a', '/x', 'v', { czxid: 3 }).exists('a', '/x', null)
    expect(sessionOrderProblems(history)[0]).toContain('never deleted')
  })

  test('an event counts as seen', () => {
    const { history } = start()
      .create('b', '/x', 'v', { czxid: 3 })
      .event('a', 'created', '/x', 3)
      .exists('a', '/x', null)
    expect(sessionOrderProblems(history)).toHaveLength(1)
  })
})

describe("the order of a session's connections", () => {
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

  test('what was sent over the older one and took effect before the newer one spoke passes', () => {
    const { history } = late(moved().create('a', '/y', 'v', { czxid: 6 }), 5)
    expect(connectionOrderProblems(history)).toEqual([])
  })

  test('what takes effect after a write over the newer one is found', () => {
    const { history } = late(moved().create('a', '/y', 'v', { czxid: 6 }), 7)
    expect(connectionOrderProblems(history)[0]).toContain('0x7, after what its session did')
  })

  test('what takes effect after a read over the newer one is found, where reads are judged', () => {
    const read: Request = { kind: 'exists', path: '/other', watch: false }
    const { history } = late(
      moved().call('a', read, { kind: 'ok', stat: null }, { seenZxid: 6 }),
      7,
    )
    expect(connectionOrderProblems(history, [], 'all')).toHaveLength(1)
    expect(connectionOrderProblems(history, [], 'ordered')).toEqual([])
  })

  test('the tree at the end tells it as well', () => {
    const builder = moved().create('a', '/y', 'v', { czxid: 6 })
    const final = builder.final('s1', { '/x': ['late', { czxid: 3, mzxid: 7 }] })
    expect(connectionOrderProblems(builder.history, [final])).toHaveLength(1)
  })

  test('a later write over the very connection says nothing of it', () => {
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

  test('a late delete, which shows no value, is found by what the znode answers', () => {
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

describe('the order of watches', () => {
  test('the event before the change passes', () => {
    const { history } = start()
      .get('a', '/x', 'v', { czxid: 1 }, true)
      .event('a', 'dataChanged', '/x', 2)
      .get('a', '/x', 'w', { czxid: 1, mzxid: 2 })
    expect(watchOrderProblems(history)).toEqual([])
  })

  test('the change before the event is found', () => {
    const { history } = start()
      .get('a', '/x', 'v', { czxid: 1 }, true)
      .get('a', '/x', 'w', { czxid: 1, mzxid: 2 })
    expect(watchOrderProblems(history)[0]).toContain('before the event of the watch')
  })

  test('a znode seen before the event of its creation is found', () => {
    const { history } = start().exists('a', '/x', null, true).get('a', '/x', 'v', { czxid: 1 })
    expect(watchOrderProblems(history)).toHaveLength(1)
  })

  test('an own write answered before its event is found', () => {
    const { history } = start()
      .get('a', '/x', 'v', { czxid: 1 }, true)
      .set('a', '/x', 'w', { czxid: 1, mzxid: 2 })
    expect(watchOrderProblems(history)).toHaveLength(1)
  })

  test('events against the order of changes are found', () => {
    const { history } = start().event('a', 'created', '/x', 5).event('a', 'created', '/y', 4)
    expect(watchOrderProblems(history)[0]).toContain('after created /x (0x5)')
  })
})

describe('ephemerals', () => {
  const taken = (): HistoryBuilder =>
    start()
      .create('a', '/lock', 'a', { czxid: 3, owner: 'a' })
      .create('b', '/lock', 'b', { czxid: 5, owner: 'b' })

  test('a lock that went over while its owner lived is found', () => {
    const { history } = taken().create('a', '/y', 'v', { czxid: 6 })
    expect(ephemeralProblems(history)[0]).toContain('while the first lived')
  })

  test('a lock that goes over after its owner was last heard of is no offence', () => {
    expect(ephemeralProblems(taken().session('a', 'expired').history)).toEqual([])
  })

  test('two owners of one lock are found', () => {
    const { history } = start()
      .get('a', '/lock', 'a', { czxid: 3, owner: 'a' })
      .get('b', '/lock', 'a', { czxid: 3, owner: 'b' })
    expect(ephemeralProblems(history)[0]).toContain('two owners')
  })

  test('what is left of a session that is gone is found', () => {
    const builder = start().create('a', '/e', 'v', { czxid: 3, owner: 'a' }).session('a', 'expired')
    const final = builder.final('s1', { '/e': ['v', { czxid: 3, owner: 'a' }] })
    expect(ephemeralProblems(builder.history, [final])[0]).toContain('which is gone')
  })

  test('an ephemeral that vanished from under its session is found', () => {
    const builder = start().create('a', '/e', 'v', { czxid: 3, owner: 'a' })
    const final = builder.final('s1', {})
    expect(ephemeralProblems(builder.history, [final])[0]).toContain('though its session lives')
  })
})

describe('acknowledged writes', () => {
  const problems = (builder: HistoryBuilder, ...finals: FinalTree[]): string =>
    acknowledgedWriteProblems(builder.history, finals).join('\n')

  test('one zxid for two writes is found', () => {
    const builder = start()
      .create('a', '/x', 'v', { czxid: 3 })
      .create('b', '/y', 'v', { czxid: 3 })
    expect(problems(builder)).toContain('have one zxid 0x3')
  })

  test('a zxid against the order of time is found, over clients', () => {
    const builder = start()
      .create('a', '/x', 'v', { czxid: 4 })
      .create('b', '/y', 'v', { czxid: 3 })
    expect(problems(builder)).toContain('smaller zxid than one answered before')
  })

  test('one change with two values is found', () => {
    const builder = start().set('a', '/x', 'v', { mzxid: 4 }).get('b', '/x', 'w', { mzxid: 4 })
    expect(problems(builder)).toContain('/x at 0x4 was v (version 0) and is w')
  })

  test('servers that differ at the end are found', () => {
    const builder = start()
    const finals = [builder.final('s1', { '/x': ['v', { czxid: 1 }] }), builder.final('s2', {})]
    expect(problems(builder, ...finals)).toContain('servers differ at /x')
  })

  test('a lost create and a lost set are found', () => {
    const builder = start()
      .create('a', '/x', 'v', { czxid: 1 })
      .create('a', '/y', 'v', { czxid: 2 })
      .set('a', '/y', 'w', { czxid: 2, mzxid: 3, version: 1 })
    const final = builder.final('s1', { '/y': ['v', { czxid: 2 }] })
    expect(acknowledgedWriteProblems(builder.history, [final])).toHaveLength(2)
  })

  test('what was deleted meanwhile is not lost', () => {
    const builder = start()
      .create('a', '/x', 'v', { czxid: 1 })
      .delete('b', '/x', { kind: 'unknown' })
    expect(problems(builder, builder.final('s1', {}))).toBe('')
  })
})

test('all checkers together: a whole history passes, and a lost delete is found', () => {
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

test('an answer without a stat, a refusal and a call never sent prove nothing wrong', () => {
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
