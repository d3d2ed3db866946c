/** Tests the SASL login, which comes first on every connection. */
import { ErrorCode, SaslToken } from '@baton/jute'
import { expect, test } from 'vitest'
import { CoreBench } from '../../test/core-bench.ts'
import { grant, reply } from '../../test/wire.ts'

const challenge = (xid: number, token: string | null, err = 0): Uint8Array => {
  const bytes = token === null ? null : Buffer.from(token)
  return reply(xid, { err, body: [SaslToken, { token: bytes }] })
}
const lost = 'the connection was lost, so whether it was carried out is unknown (connectionLoss)'

test('queued requests are sent only after the SASL login has completed', () => {
  const bench = new CoreBench({ logsIn: true })
  expect(bench.goLive().slice(2)).toEqual(['evaluate nothing'])
  expect(bench.submit({ kind: 'delete', path: '/a' })).toEqual([])
  expect(bench.say('first')).toEqual(['send sasl xid 2 {"token":"first"}'])
  expect(bench.data(challenge(2, 'prove it'))).toEqual(['evaluate prove it'])
  expect(bench.say('proof')).toEqual(['send sasl xid 3 {"token":"proof"}'])
  expect(bench.core.state).toBe('connecting')
  expect(bench.data(challenge(3, null))).toEqual(['evaluate '])
  expect(bench.say(undefined)).toEqual([
    'send delete xid 1 {"path":"/a","version":-1}',
    'state connected',
  ])
  expect(bench.closed()).toEqual([
    'disconnect: cut',
    `fail delete /a: ${lost}, server s1:1`,
    'state disconnected',
  ])
  bench.ticksUntil(2_000)
  bench.connected()
  expect(bench.data(grant()), 'each link begins with it').toEqual(['evaluate nothing'])
})

test.each([
  [
    'the server',
    /^fail delete \/a: the server refused the SASL login/,
    (bench: CoreBench) => bench.data(challenge(2, null, ErrorCode.authFailed)),
  ],
  [
    'the SASL mechanism of the client',
    /^fail delete \/a: the login failed: no ticket \(authFailed\)/,
    (bench: CoreBench) => bench.refuseToLogIn('no ticket'),
  ],
])('the session ends if %s refuses the login', (_, reason, refuse) => {
  const bench = new CoreBench({ logsIn: true })
  bench.submit({ kind: 'delete', path: '/a' })
  bench.goLive()
  bench.say('first')
  const lines = refuse(bench)
  expect(lines).toContain('state authFailed')
  expect(lines).toContainEqual(expect.stringMatching(reason))
})

test('a client that retries a refused login keeps its session for one timeout, and no longer', () => {
  const bench = new CoreBench({ logsIn: true, retriesLogin: true })
  bench.goLive()
  const refuse = (): string[] => bench.refuseToLogIn('clock skew')
  const reconnect = (): void => {
    bench.tick(bench.core.wakeAt)
    bench.connected()
    bench.data(grant())
  }
  expect(refuse()).toContain('refused: the login failed: clock skew')
  reconnect()
  expect(bench.say(undefined)).toEqual(['state connected'])

  bench.tick(1_500)
  bench.closed()
  bench.connected()
  bench.data(grant())
  while (bench.now < 1_500 + 6_000) {
    expect(refuse()).not.toContain('state expired')
    reconnect()
  }
  expect(refuse()).toContain('state expired')
})

test('the client gives up on a stalled SASL login and disconnects before its session can expire', () => {
  const bench = new CoreBench({ logsIn: true })
  bench.goLive()
  bench.say('first')
  const [line] = bench.ticksUntil(4_100)
  expect(line).toBe('4010: disconnect: the SASL login timed out')
})

test('the client drops the connection if an unexpected reply arrives during the SASL login', () => {
  const bench = new CoreBench({ logsIn: true })
  bench.goLive()
  bench.say('first')
  expect(bench.data(challenge(7, 'x'))[0]).toMatch(/^disconnect: .*a reply to xid 7 during/)
})

test('a refused ticket ends the session only if its replacement is refused too', () => {
  const bench = new CoreBench({ logsIn: true })
  bench.submit({ kind: 'delete', path: '/a' })
  bench.goLive()
  bench.say('old', 'replaceable')
  expect(bench.data(challenge(2, null, ErrorCode.authFailed))).toEqual([
    'replace the ticket',
    expect.stringMatching(/^disconnect: the server refused/),
  ])
  bench.tick(bench.core.wakeAt)
  bench.connected()
  bench.data(grant())
  bench.say('new', 'final')
  expect(bench.data(challenge(3, null, ErrorCode.authFailed))).toContain('state authFailed')
})
