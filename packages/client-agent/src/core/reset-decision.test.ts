import { expect, test } from 'vitest'
import { decideReset, showsTwoActive } from './reset-decision.ts'

const NOW_MS = 1000
const SOCKET = {
  cookie: 1n,
  remote: { host: '10.0.0.1', port: 8020 },
  uid: 1000,
  receivedCount: 5,
  receivedBytes: 50,
}
const period = (firstAnswerMs, lastRequestMs) => ({ firstAnswerMs, lastRequestMs })

/** nn1 said "active" from 100 to 300, and is silent. nn2 said "standby" at 400, and "active" from 500. */
function decide({ old, successor, third, socket, since, ...changes }) {
  const nameNodes = [
    { id: 'nn1', activePeriod: period(100, 300), isOverdue: true, ...old },
    { id: 'nn3', state: 'standby', ...third },
    { id: 'nn2', state: 'active', inactiveMs: 400, activePeriod: period(500, 900), ...successor },
  ]
  const evidence = {
    ...{ answeredMs: NOW_MS, watchedSinceMs: 0, twoActiveMs: -Infinity, isInSafeMode: false },
    ...{ nameNodes, silentAddresses: new Set(['10.0.0.3:8020']), daemonUids: new Set([200]) },
    ...{ isRouter: false, routerCookies: new Set() },
    current: [{ ...SOCKET, ...since }],
    ...changes,
  }
  return decideReset({ ...SOCKET, ...socket }, nameNodes[0], evidence, NOW_MS)
}

const OUTLASTING = { old: { activePeriod: period(100, 501) } }
const UNKNOWN = { old: { activePeriod: undefined } }

// A row has the verdict if the host of nn1 answers, and then the verdict if it is silent.
test.each([
  ['the agent has seen the role move', {}, 'reset', 'reset'],
  ['nn1 answers', { old: { state: 'standby' } }, 'answers', 'answers'],
  ['nobody is active', { successor: { state: 'standby' } }, 'noActive', 'noActive'],
  ['two others are active', { third: { state: 'active' } }, 'severalActive', 'severalActive'],
  ['nn2 is in safe mode', { isInSafeMode: true }, 'safeMode', 'safeMode'],
  ['nn2 may be in safe mode', { isInSafeMode: undefined }, 'safeModeUnknown', 'safeModeUnknown'],
  ['nn2 answered 2 s ago', { answeredMs: NOW_MS - 2000 }, 'reset', 'reset'],
  ['nn2 answered earlier', { answeredMs: NOW_MS - 2001 }, 'outdated', 'outdated'],
  ['a daemon owns the socket', { socket: { uid: 200 } }, 'daemon', 'daemon'],
  [
    'a Router of that user owns it',
    { socket: { uid: 200 }, routerCookies: new Set([1n]) },
    'reset',
    'reset',
  ],
  [
    'that Router owns another',
    { socket: { uid: 200 }, routerCookies: new Set([2n]) },
    'daemon',
    'daemon',
  ],
  ['nn2 is a Router', { isRouter: true }, 'router', 'router'],
  ['nn2 may be a Router', { isRouter: undefined }, 'mayBeRouter', 'mayBeRouter'],
  ['a new socket has its ports', { since: { cookie: 2n } }, 'ended', 'ended'],
  ['data has arrived', { since: { receivedBytes: 51, receivedCount: 6 } }, 'answers', 'answers'],
  ["a replaced NameNode's kernel acknowledges", { since: { receivedCount: 6 } }, 'reset', 'reset'],
  ['another kernel does', { ...UNKNOWN, since: { receivedCount: 6 } }, 'busy', 'answers'],
  ['nn1 was not seen active', UNKNOWN, 'busy', 'reset'],
  ['nn1 was only just asked', { old: { isOverdue: false } }, 'busy', 'reset'],
  ['nn2 may have been active first', { successor: { inactiveMs: 100 } }, 'busy', 'reset'],
  ['nn1 was last seen before a gap', { watchedSinceMs: 301 }, 'busy', 'reset'],
  [
    'nn2 was a standby before a gap',
    { watchedSinceMs: 300, successor: { inactiveMs: 299 } },
    'busy',
    'reset',
  ],
  [
    'both were seen just after a gap',
    { watchedSinceMs: 300, successor: { inactiveMs: 300 } },
    'reset',
    'reset',
  ],
  ['nn1 was active until nn2 was', { old: { activePeriod: period(100, 500) } }, 'reset', 'reset'],
  ['nn1 was still active after that', OUTLASTING, 'busy', 'severalActive'],
  [
    'such a socket has carried no call',
    { ...OUTLASTING, socket: { isConnecting: true } },
    'busy',
    'reset',
  ],
  ['nn2 has exited since its answer', { successor: { activePeriod: undefined } }, 'reset', 'reset'],
  ['two were active five minutes ago', { twoActiveMs: NOW_MS - 300_000 }, 'twoWereActive', 'reset'],
  ['two were active earlier', { twoActiveMs: NOW_MS - 300_001 }, 'reset', 'reset'],
])('the agent resets a connection to nn1 only if that is safe: %s', (_, changes, ...expected) => {
  const onSilentHost = { ...changes, silentAddresses: new Set(['10.0.0.1:8020']) }
  expect([decide(changes), decide(onSilentHost)]).toEqual(
    expected.map((reason, at) =>
      reason === 'reset'
        ? { kind: 'reset', successor: 'nn2', isHostSilent: at === 1 }
        : { kind: 'keep', reason },
    ),
  )
})

test.each([
  ['one period', [period(1, 9)], 0, false],
  ['periods that follow each other', [period(1, 5), period(5, 9)], 0, false],
  ['an overlap among three periods', [period(1, 6), period(5, 9), period(10, 12)], 0, true],
  ['an overlap before a gap in the watch', [period(1, 6), period(5, 9)], 6, false],
])(
  'only an overlap that the agent has watched shows two active NameNodes: %s',
  (_, periods, sinceMs, expected) => {
    expect(showsTwoActive(periods, sinceMs)).toBe(expected)
  },
)
