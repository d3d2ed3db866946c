/** Tests which calls set watches, which events fire them, and how they survive a disconnect. */
import { ErrorCode, ErrorResponse, EventType, GetDataResponse, StatResponse } from '@baton/jute'
import { describe, expect, test } from 'vitest'
import { SET_WATCHES_BYTES_MAX, WatchManager } from './watch-manager.ts'
import { CoreBench } from '../../test/core-bench.ts'
import { bytesOf, event, grant, reply, STAT } from '../../test/wire.ts'

const data = [GetDataResponse, { data: null, stat: STAT }] as const
const stat = [StatResponse, { stat: STAT }] as const
const done = [ErrorResponse, { err: 0 }] as const
const noop = (): void => {}

function live(): CoreBench {
  const bench = new CoreBench()
  bench.goLive()
  return bench
}

function reconnect(bench: CoreBench): string[] {
  bench.now += 5_000
  bench.closed()
  bench.connected()
  return bench.data(grant())
}

describe('a watch', () => {
  test('a watch fires once even if several reads have set it', () => {
    const bench = live()
    const watch = bench.watch('w')
    bench.submit({ kind: 'getData', path: '/a', watch })
    bench.submit({ kind: 'exists', path: '/a', watch })
    bench.data(reply(1, { body: data }), reply(2, { body: stat }))
    const changed = event(EventType.nodeDataChanged, '/a', 7)
    expect(bench.data(changed)).toEqual(['event w: {"type":3,"path":"/a","zxid":7}'])
    expect(bench.data(changed)).toEqual([])
  })

  test('exists sets a watch on a missing znode, but getData does not', () => {
    const bench = live()
    bench.submit({ kind: 'getData', path: '/a', watch: bench.watch('get') })
    bench.submit({ kind: 'exists', path: '/a', watch: bench.watch('exists') })
    const err = ErrorCode.noNode
    bench.data(reply(1, { err }), reply(2, { err }))
    expect(bench.data(event(EventType.nodeCreated, '/a'))).toEqual([
      'event exists: {"type":1,"path":"/a","zxid":-1}',
    ])
  })

  test('a watch is not restored after a reconnect if the reply to its request was lost', () => {
    const bench = live()
    bench.submit({ kind: 'getData', path: '/a', watch: bench.watch('w') })
    expect(reconnect(bench)).toEqual(['state connected'])
  })

  test('a persistent watch stays after firing and is restored with setWatches2', () => {
    const bench = live()
    const watch = bench.watch('p')
    expect(bench.submit({ kind: 'addWatch', path: '/a', mode: 'persistent', watch })).toEqual([
      'send addWatch xid 1 {"path":"/a","mode":0}',
    ])
    bench.data(reply(1, { body: done, zxid: 4 }))
    const children = event(EventType.nodeChildrenChanged, '/a')
    expect(bench.data(children, children)).toHaveLength(2)
    expect(reconnect(bench)[0]).toBe(
      'send setWatches2 xid -8 {"relativeZxid":4,"dataWatches":[],"existWatches":[],' +
        '"childWatches":[],"persistentWatches":["/a"],"persistentRecursiveWatches":[]}',
    )
  })

  test('a recursive watch fires for descendants, but not for NodeChildrenChanged', () => {
    const bench = live()
    const watch = bench.watch('r')
    bench.submit({ kind: 'addWatch', path: '/a', mode: 'persistentRecursive', watch })
    bench.data(reply(1, { body: done }))
    expect(
      bench.data(
        event(EventType.nodeCreated, '/a/b/c'),
        event(EventType.nodeChildrenChanged, '/a/b'),
        event(EventType.nodeDataChanged, '/ab'),
        event(EventType.nodeDeleted, '/a'),
      ),
    ).toEqual([
      'event r: {"type":1,"path":"/a/b/c","zxid":-1}',
      'event r: {"type":2,"path":"/a","zxid":-1}',
    ])
  })

  test('after a reconnect, a watch fires for an event that arrives before the reply to setWatches', () => {
    const bench = live()
    bench.submit({ kind: 'getData', path: '/a', watch: bench.watch('w') })
    bench.data(reply(1, { body: data }))
    reconnect(bench)
    expect(bench.data(event(EventType.nodeDeleted, '/a'), reply(-8))).toEqual([
      'event w: {"type":2,"path":"/a","zxid":-1}',
    ])
    expect(reconnect(bench)).toEqual(['state connected'])
  })

  test('the client drops the connection if the server fails to restore its watches', () => {
    const bench = live()
    bench.submit({ kind: 'getData', path: '/a', watch: bench.watch('w') })
    bench.data(reply(1, { body: data }))
    reconnect(bench)
    expect(bench.data(reply(-8, { err: ErrorCode.unimplemented }))).toEqual([
      'disconnect: the watches could not be set again: unimplemented',
      'state disconnected',
    ])
  })
})

describe('removeWatches', () => {
  test('removeWatches notifies each watch after the server has confirmed the removal', () => {
    const bench = live()
    bench.submit({ kind: 'getData', path: '/a', watch: bench.watch('d') })
    bench.submit({ kind: 'addWatch', path: '/a', mode: 'persistent', watch: bench.watch('p') })
    bench.data(reply(1, { body: data }), reply(2, { body: done }))
    expect(bench.submit({ kind: 'removeWatches', path: '/a', type: 'any' })).toEqual([
      'send removeWatches xid 3 {"path":"/a","type":3}',
    ])
    expect(bench.data(reply(3))).toEqual([
      'event d: {"type":5,"path":"/a","zxid":-1}',
      'event p: {"type":7,"path":"/a","zxid":-1}',
      'answer removeWatches /a: undefined',
    ])
    expect(bench.submit({ kind: 'removeWatches', path: '/a', type: 'any' })).toEqual([
      'fail removeWatches /a: this client has no such watch (noWatcher)',
    ])
  })

  test('the client keeps its watches if the server refuses removeWatches', () => {
    const bench = live()
    bench.submit({ kind: 'getData', path: '/a', watch: bench.watch('d') })
    bench.data(reply(1, { body: data }))
    bench.submit({ kind: 'removeWatches', path: '/a', type: 'data' })
    bench.data(reply(2, { err: ErrorCode.noWatcher }))
    expect(bench.data(event(EventType.nodeDeleted, '/a'))).toHaveLength(1)
  })
})

describe('setWatches requests', () => {
  test('setWatches is split into requests below the size limit that together include every path', () => {
    const watches = new WatchManager()
    const name = 'x'.repeat(90)
    for (let i = 0; i < 5_000; i++)
      watches.add(i % 2 === 0 ? 'data' : 'child', `/${name}${i}`, noop)
    const sizes = watches.rearm(1).map(request => bytesOf(w => request.write(w)).length)
    expect(sizes.length).toBe(4)
    expect(Math.max(...sizes)).toBeLessThanOrEqual(SET_WATCHES_BYTES_MAX + 64)
    expect(watches.count).toBe(5_000)
    const bytes = Array.from({ length: 5_000 }, (_, i) => 95 + String(i).length)
    const overhead = sizes.length * (8 + 3 * 4)
    expect(sizes.reduce((a, b) => a + b)).toBe(bytes.reduce((a, b) => a + b) + overhead)
  })

  test('no setWatches request is sent if there are no watches', () => {
    expect(new WatchManager().rearm(1)).toEqual([])
  })
})
