/** Tests the life cycle of connections and sessions through the core's inputs and effects. */
import { describe, expect, test } from 'vitest'
import { CoreBench } from '../../test/core-bench.ts'
import { expired, grant, PASSWORD, reply, SESSION_ID, STAT } from '../../test/wire.ts'
import { GetDataResponse } from '@baton/jute'

const ok = [GetDataResponse, { data: Buffer.from('hi'), stat: STAT }] as const
const hello = 'send hello new session timeOut 6000 lastZxidSeen 0'
const again = (zxid: number) =>
  `send hello session 0x${SESSION_ID.toString(16)} timeOut 6000 lastZxidSeen ${zxid}`
const lost = 'the connection was lost, so whether it was carried out is unknown (connectionLoss)'
const gone = 'the session is gone (sessionExpired)'

describe('a new session', () => {
  test('the client asks the first server for a session and sends queued requests once it is granted', () => {
    const bench = new CoreBench()
    expect(bench.step({ kind: 'start' })).toEqual(['connect s1:1'])
    expect(bench.submit({ kind: 'getData', path: '/a' })).toEqual([])
    expect(bench.connected()).toEqual([hello])
    expect(bench.core.state).toBe('connecting')
    expect(bench.data(grant())).toEqual([
      'send getData xid 1 {"path":"/a","watch":false}',
      'state connected',
    ])
    expect(bench.core.session).toEqual({ id: SESSION_ID, password: Uint8Array.from(PASSWORD) })
    expect(bench.core.negotiatedTimeoutMs).toBe(6_000)
    expect(bench.data(reply(1, { zxid: 9, body: ok }))).toEqual([
      expect.stringMatching(/^answer getData \/a: {"data":"hi","stat":{"czxid":3/),
    ])
  })

  test('the client disconnects if the server grants a session without an id or a password', () => {
    for (const bytes of [grant({ id: 0n }), grant({ password: null })]) {
      const bench = new CoreBench()
      expect(bench.goLive(bytes)[2]).toBe(
        'disconnect: the server granted a session without an id or a password',
      )
      expect(bench.core.state).toBe('connecting')
    }
  })

  test('the client accepts a session from an old server that omits the read-only flag', () => {
    const bytes = grant()
    const short = Buffer.from(bytes.subarray(0, bytes.length - 1))
    short.writeInt32BE(short.length - 4)
    expect(new CoreBench().goLive(short)).toContain('state connected')
  })
})

describe('a disconnect', () => {
  test('after a disconnect, sent requests fail and the session resumes on the next server', () => {
    const bench = new CoreBench({ serverCount: 3 })
    bench.goLive()
    bench.submit({ kind: 'getData', path: '/a' })
    bench.data(reply(1, { zxid: 41, body: ok }))
    bench.submit({ kind: 'setData', path: '/a', data: null })
    bench.now = 5_000
    expect(bench.closed()).toEqual([
      'disconnect: cut',
      `fail setData /a: ${lost}, server s1:1`,
      'connect s2:1',
      'state disconnected',
    ])
    expect(bench.connected()).toEqual([again(41)])
    expect(bench.data(grant())).toEqual(['state connected'])
  })

  test('after a disconnect, unsent requests stay queued until every server has failed once', () => {
    const bench = new CoreBench({ serverCount: 2 })
    bench.step({ kind: 'start' })
    bench.submit({ kind: 'delete', path: '/a' })
    expect(bench.closed('refused')).toEqual(['disconnect: refused', 'connect s2:1'])
    expect(bench.closed('refused')).toEqual([
      'disconnect: refused',
      'fail delete /a: no server could be reached, so the request was not sent; last error: refused' +
        ' (connectionLoss), server s2:1',
    ])
    expect(bench.ticksUntil(100)).toEqual(['100: connect s1:1'])
  })

  test('the client pauses each time all servers have failed, and the pause doubles up to a second', () => {
    const bench = new CoreBench()
    bench.step({ kind: 'start' })
    const pauses: number[] = []
    for (let round = 0; round < 6; round++) {
      bench.closed()
      pauses.push(bench.core.wakeAt - bench.now)
      bench.tick(bench.core.wakeAt)
    }
    expect(pauses).toEqual([100, 200, 400, 800, 1_000, 1_000])
  })

  test('the client reconnects without a pause if the lost connection had lasted for a second', () => {
    const bench = new CoreBench()
    bench.goLive()
    bench.now = 1_000
    expect(bench.closed()).toContain('connect s1:1')
  })

  test('the client pauses before reconnecting if the connection drops right after the handshake', () => {
    const bench = new CoreBench()
    bench.goLive()
    expect(bench.closed()).toEqual(['disconnect: cut', 'state disconnected'])
    expect(bench.core.wakeAt).toBe(100)
  })

  test('the client stays disconnected, not expired, when an outage outlasts the session timeout', () => {
    const bench = new CoreBench()
    bench.goLive()
    bench.now = 2_000
    bench.closed()
    for (let at = 3_000; at < 60_000; at += 3_000) {
      bench.ticksUntil(at)
      bench.closed()
    }
    expect(bench.core.state).toBe('disconnected')
    expect(bench.now - bench.core.lastHeardMs).toBeGreaterThan(50_000)
  })
})

describe('resuming a session', () => {
  const session = { id: SESSION_ID, password: PASSWORD }

  test('a new client resumes an existing session when it is given the session id and password', () => {
    const bench = new CoreBench({ session })
    expect(bench.goLive()).toEqual(['connect s1:1', again(0), 'state connected'])
  })

  test('the state becomes expired if the server says that the session to resume is gone', () => {
    const bench = new CoreBench({ session })
    bench.submit({ kind: 'exists', path: '/a' })
    expect(bench.goLive(expired()).slice(2)).toEqual([
      'disconnect: the server says that the session is gone',
      `fail exists /a: ${gone}, server s1:1`,
      'state expired',
    ])
    expect(bench.submit({ kind: 'exists', path: '/b' })).toEqual([
      'fail exists: the client has ended (expired); create a new client (sessionExpired)',
    ])
    expect(bench.core.wakeAt).toBe(Infinity)
  })

  test('the state becomes expired if the server answers with a different session id', () => {
    const bench = new CoreBench({ session })
    expect(bench.goLive(grant({ id: 7n }))).toContain('state expired')
    expect(bench.core.session).toBe(session)
  })

  test('if the session has expired when the client reconnects, the queued requests fail', () => {
    const bench = new CoreBench()
    bench.goLive()
    bench.now = 9_000
    bench.closed()
    bench.submit({ kind: 'sync', path: '/' })
    bench.connected()
    expect(bench.data(expired()).slice(1)).toEqual([
      `fail sync /: ${gone}, server s1:1`,
      'state expired',
    ])
  })
})

describe('stale inputs', () => {
  test('the client ignores inputs that belong to an earlier connection', () => {
    const bench = new CoreBench({ serverCount: 2 })
    bench.goLive()
    bench.submit({ kind: 'getData', path: '/a' })
    bench.now = 5_000
    bench.closed()
    const old = { generation: 1 }
    expect(bench.step({ kind: 'data', ...old, bytes: reply(1, { body: ok }) })).toEqual([])
    expect(bench.step({ kind: 'closed', ...old, reason: 'late' })).toEqual([])
    expect(bench.step({ kind: 'connected', ...old })).toEqual([])
    expect(bench.core.lastHeardMs).toBe(0)
    expect(bench.connected()).toEqual([again(0)])
  })
})

describe('closing', () => {
  test('close sends closeSession after the earlier requests and completes with its reply', () => {
    const bench = new CoreBench()
    bench.goLive()
    bench.submit({ kind: 'delete', path: '/a' })
    expect(bench.close()).toEqual(['send closeSession xid 2'])
    expect(bench.submit({ kind: 'delete', path: '/b' })).toEqual([
      'fail delete: the client is closing (sessionExpired)',
    ])
    expect(bench.close('twice')).toEqual([])
    expect(bench.data(reply(1), reply(2))).toEqual([
      'answer delete /a: undefined',
      'disconnect: the session was closed',
      'state closed',
      'answer close: undefined',
      'answer twice: undefined',
    ])
    expect(bench.core.closeAcknowledged).toBe(true)
    expect(bench.close('later')).toEqual(['answer later: undefined'])
  })

  test('if the server does not answer closeSession, close ends after its timeout and closeAcknowledged stays false', () => {
    const bench = new CoreBench()
    bench.goLive()
    bench.close()
    expect(bench.ticksUntil(2_000)).toEqual([
      '2000: disconnect: the request to close the session timed out',
      '2000: state closed',
      '2000: answer close: undefined',
    ])
    expect(bench.core.closeAcknowledged).toBe(false)
  })

  test('close on a disconnected client reconnects at once and ends the session on the first server that answers', () => {
    const bench = new CoreBench()
    bench.goLive()
    bench.closed()
    expect(bench.close()).toEqual(['connect s1:1'])
    bench.connected()
    expect(bench.data(grant())).toEqual(['send closeSession xid 1', 'state connected'])
    expect(bench.data(reply(1))).toContain('state closed')
  })

  test('close succeeds if the session has already expired', () => {
    const bench = new CoreBench()
    bench.goLive()
    bench.now = 5_000
    bench.closed()
    bench.close()
    bench.connected()
    expect(bench.data(expired())).toContain('state closed')
    expect(bench.core.closeAcknowledged).toBe(true)
  })

  test('close completes at once if no session has been granted yet', () => {
    const bench = new CoreBench()
    bench.step({ kind: 'start' })
    expect(bench.close()).toEqual([
      'disconnect: closed before a session was granted',
      'state closed',
      'answer close: undefined',
    ])
  })

  test('detach disconnects and leaves the session open on the server', () => {
    const bench = new CoreBench()
    bench.goLive()
    bench.submit({ kind: 'delete', path: '/a' })
    expect(bench.detach()).toEqual([
      'disconnect: detached; the session stays open on the server',
      `fail delete /a: ${lost}, server s1:1`,
      'state closed',
    ])
    expect(bench.detach()).toEqual([])
  })
})

describe('the check for data loss', () => {
  /**
   * Makes the servers close each connection during the handshake. Real servers do that if they are
   * not serving yet, or if the client has seen a newer zxid than they have.
   */
  function refused(bench: CoreBench): CoreBench {
    bench.goLive()
    bench.submit({ kind: 'getData', path: '/a' })
    bench.data(reply(1, { zxid: 41, body: ok }))
    bench.now = 2_000
    bench.closed()
    for (let isAsked = false; !isAsked;) {
      const lines = [...bench.connected(), ...bench.closed('the server closed the connection')]
      expect(lines[1]).toBe(
        'disconnect: the server closed the connection without an answer: it is not serving, or it is ' +
          'behind what this client has seen (zxid 0x29)',
      )
      if (bench.core.wakeAt < Infinity) bench.tick(Math.max(bench.now, bench.core.wakeAt))
      isAsked = bench.now >= 8_000 + 1_000
    }
    return bench
  }

  test('if servers keep refusing its session, the client opens a temporary session and detects that the ensemble has lost data', () => {
    const bench = refused(new CoreBench({ renewSession: true }))
    expect(bench.connected()).toEqual([hello])
    expect(bench.data(grant({ id: 7n }))).toEqual(['send sync xid 2 {"path":"/"}'])
    const reason = 'the coordination service has lost data: its newest zxid is 0x3, and this client'
    expect(bench.data(reply(2, { zxid: 3 }))).toEqual([
      'send closeSession xid 3',
      expect.stringContaining(`disconnect: ${reason} has seen 0x29`),
      'state expired',
      'connect s1:1',
    ])
    expect(bench.core.hasLostData).toBe(true)
    expect([bench.connected(), bench.data(grant())]).toEqual([[hello], ['state connected']])
  })

  test('the client resumes its session if the check for data loss shows that the server has the last zxid that the client saw', () => {
    const bench = refused(new CoreBench())
    bench.connected()
    bench.data(grant({ id: 7n }))
    expect(bench.data(reply(2, { zxid: 41 })).join()).toContain('the session resumes there')
    bench.tick(bench.core.wakeAt)
    expect(bench.connected()).toEqual([again(41)])
    expect(bench.data(grant())).toEqual(['state connected'])
  })
})
