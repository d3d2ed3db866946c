/** Tests that an oversized request or reply fails only its own call, and names the limit. */
import { GetDataResponse } from '@baton/jute'
import { expect, test } from 'vitest'
import { CoreBench } from '../../test/core-bench.ts'
import { grant, reply, STAT } from '../../test/wire.ts'

const body = (bytes: number) =>
  [GetDataResponse, { data: Buffer.alloc(bytes, 'x'), stat: STAT }] as const

test('a reply above responseBytesMax fails only its own call, however TCP splits its bytes', () => {
  const stream = Buffer.concat([
    reply(1, { zxid: 5, body: body(1) }),
    reply(2, { zxid: 7, body: body(900) }),
    reply(3, { zxid: 8, body: body(2) }),
  ])
  for (const size of [1, 7, 100, stream.length]) {
    const bench = new CoreBench({ responseBytesMax: 200 })
    bench.goLive()
    for (const path of ['/a', '/long', '/b']) bench.submit({ kind: 'getData', path })
    const lines: string[] = []
    for (let at = 0; at < stream.length; at += size) {
      lines.push(...bench.data(stream.subarray(at, at + size)))
    }
    expect(lines).toEqual([
      expect.stringContaining('answer getData /a'),
      'fail getData /long: the answer has 988 bytes; the option responseBytesMax allows 200' +
        ' (marshallingError), server s1:1',
      expect.stringContaining('answer getData /b'),
    ])
    expect(bench.core.state).toBe('connected')
  }
})

const LONG = { kind: 'setData', path: '/a', data: Buffer.alloc(5_000) } as const
const isProbe = expect.stringMatching(/^send exists xid 2 {"path":"\/x{5000}/)

function afterLongRequest(): CoreBench {
  const bench = new CoreBench({ serverCount: 2 })
  bench.goLive()
  bench.submit(LONG)
  // The call does not fail yet. The client first sends a test request of the same size to the next
  // server, to learn whether the size caused the disconnect.
  expect(bench.closed()).toEqual(['disconnect: cut', 'connect s2:1', 'state disconnected'])
  bench.connected()
  expect(bench.data(grant())).toEqual([isProbe, 'state connected'])
  return bench
}

test('a large request fails with an error that names jute.maxbuffer if two connections in a row are closed at that request size', () => {
  expect(afterLongRequest().closed()).toContain(
    'fail setData /a: the request has 5022 bytes, and the server closes the connection at that size: ' +
      'its limit, jute.maxbuffer, is too low (marshallingError), server s2:1',
  )
})

test('the error for a request that seems too large for the server says that the request may have taken effect', () => {
  const bench = afterLongRequest()
  bench.closed()
  expect(bench.errors.at(-1)?.mayHaveHappened).toBe(true)
})

test('after a disconnect, an unanswered large request fails with connectionLoss if the next server accepts a request of that size', () => {
  expect(afterLongRequest().data(reply(2, { err: -101 }))).toEqual([
    expect.stringContaining('fail setData /a: the connection was lost, so whether it was'),
  ])
})

test('after a disconnect, an unanswered large request fails with connectionLoss if the client cannot reach any server', () => {
  const bench = new CoreBench()
  bench.goLive()
  bench.submit(LONG)
  expect(bench.closed().join()).not.toContain('fail')
  bench.tick(100)
  expect(bench.closed('refused').join()).toContain('fail setData /a: the connection was lost')
})
