/** Tests pings and timeouts with a manually controlled clock. */
import { describe, expect, test } from 'vitest'
import { CoreBench } from '../../test/core-bench.ts'
import { grant, reply } from '../../test/wire.ts'

const PING = 'send ping xid -2'

function live(timeoutMs = 6_000): CoreBench {
  const bench = new CoreBench()
  bench.goLive(grant({ timeoutMs }))
  return bench
}

describe('pings', () => {
  test('a ping is sent a third of the session timeout after the last request', () => {
    const bench = live()
    expect(bench.ticksUntil(2_000)).toEqual([`2000: ${PING}`])
    bench.data(reply(-2))
    bench.now = 3_500
    bench.submit({ kind: 'delete', path: '/a' })
    bench.data(reply(1))
    expect(bench.ticksUntil(5_600)).toEqual([`5500: ${PING}`])
  })

  test('a ping is sent every 10 s if a third of the session timeout is longer than that', () => {
    expect(live(60_000).ticksUntil(10_000)).toEqual([`10000: ${PING}`])
  })

  test('a ping from the application resolves with its own reply, and fails without a connection', () => {
    const bench = live()
    expect(bench.ping('a')).toEqual([PING])
    bench.now = 100
    bench.ping('b')
    expect(bench.data(reply(-2))).toEqual(['answer a: undefined'])
    expect(bench.core.conversation.lastAcknowledgedSendMs).toBe(0)
    expect(bench.data(reply(-2))).toEqual(['answer b: undefined'])
    expect(bench.core.conversation.lastAcknowledgedSendMs).toBe(100)
    bench.closed()
    expect(bench.ping()[0]).toMatch(/^fail ping: there is no connection \(connectionLoss\)/)
  })
})

describe('a connection timeout', () => {
  test('the client disconnects shortly after the server has been silent for two thirds of the session timeout', () => {
    const bench = live()
    expect(bench.ticksUntil(4_009)).toEqual([`2000: ${PING}`, `4000: ${PING}`])
    expect(bench.ticksUntil(4_010)).toEqual([
      '4010: disconnect: the server sent nothing for 4010 ms',
      '4010: connect s1:1',
      '4010: state disconnected',
    ])
  })

  test('any byte from the server postpones the connection timeout', () => {
    const bench = live()
    bench.ticksUntil(3_999)
    bench.data(reply(-2).subarray(0, 1))
    expect(bench.core.lastHeardMs).toBe(3_999)
    expect(bench.ticksUntil(7_998).filter(line => line.includes('disconnect'))).toEqual([])
  })

  test('if the timeout timer fires later than scheduled, the client reads a waiting reply and keeps the connection', () => {
    const bench = live()
    bench.ticksUntil(2_000)
    expect(bench.tick(9_000)).toEqual([PING])
    bench.data(reply(-2))
    expect(bench.ticksUntil(9_100)).toEqual([])
    expect(bench.core.state).toBe('connected')
  })

  test('the client keeps the connection if both the timeout timer and the timer for the second check fire later than scheduled', () => {
    const bench = live()
    bench.ticksUntil(2_000)
    bench.tick(9_000)
    expect(bench.tick(12_000)).toEqual([PING])
    bench.data(reply(-2))
    expect(bench.core.state).toBe('connected')
  })

  test('the connection is kept after a pause of the client process if no request was outstanding', () => {
    const bench = live()
    bench.ticksUntil(2_000)
    bench.data(reply(-2))
    expect(bench.tick(60_000)).toEqual([PING])
    expect(bench.ticksUntil(61_900)).toEqual([])
    bench.data(reply(-2))
    expect(bench.core.state).toBe('connected')
  })

  test('a connection to a silent server eventually times out even if every timer fires later than scheduled', () => {
    const bench = live()
    for (let at = 4_000; bench.core.state === 'connected' && at < 100_000; at += 200) bench.tick(at)
    expect(bench.core.state).toBe('disconnected')
    expect(bench.now).toBeLessThan(12_000)
  })
})

describe('connecting', () => {
  test('the TCP connect and the session handshake share one timeout', () => {
    const bench = new CoreBench({ serverCount: 2 })
    bench.step({ kind: 'start' })
    expect(bench.ticksUntil(2_010)).toEqual([
      '2010: disconnect: no connection within 2000 ms',
      '2010: connect s2:1',
    ])
    bench.now = 3_000
    bench.connected()
    expect(bench.ticksUntil(4_020)).toEqual([
      '4020: disconnect: no answer to the session request within 2000 ms',
    ])
  })
})
