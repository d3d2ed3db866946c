import { expect, test } from 'vitest'
import { Watchdog } from './watchdog.ts'

const IDENTITY = { pid: 7, startTicks: '1', bootId: 'b' }
const DUE_MS = 10_000
const at = host => [{ host, port: 1 }]
const ORDER = {
  duty: { identity: IDENTITY, dueMs: DUE_MS },
  journalNodes: ['jn1', 'jn2', 'jn3'].map(at),
  nameNodes: ['nn2', 'nn3'].map(at),
  controller: at('controller'),
  takeoverMs: 8000,
}

/** A watchdog in a network in which only the hosts in `answering` answer. */
function drive(order = ORDER) {
  const core = new Watchdog()
  const log = []
  let hasExited = false
  const driven = {
    now: 0,
    answering: {},
    times: wanted => log.filter(({ kind }) => kind === wanted).map(({ atMs }) => atMs),
    last: wanted => log.findLast(({ kind }) => kind === wanted),
    give(input) {
      for (const effect of core.step(input, driven.now)) {
        log.push({ ...effect, atMs: driven.now })
        hasExited ||= effect.kind === 'exit'
        const answer = driven.answering[effect.address?.host]
        const { target } = effect
        if (answer) driven.give({ kind: 'answered', target, isAccepted: answer === 'accepts' })
      }
      return driven
    },
    until(endMs, answering = {}) {
      driven.answering = answering
      while (core.wakeAt <= endMs && !hasExited) {
        driven.now = Math.max(driven.now, core.wakeAt)
        driven.give({ kind: 'tick' })
      }
      driven.now = endMs
      return driven
    },
  }
  return driven.give({ kind: 'ordered', order })
}

const CONNECTED = { jn1: 'accepts', jn2: 'accepts', jn3: 'accepts', nn2: 'accepts' }
const withDeadline = dueMs => ({
  kind: 'ordered',
  order: { ...ORDER, duty: { identity: IDENTITY, dueMs } },
})

test('the watchdog opens no connection while the controller renews its deadline', () => {
  const driven = drive()
  for (let ms = 0; ms < 60_000; ms += 1000) driven.until(ms).give(withDeadline(ms + 3000))
  expect(driven.times('connect')).toEqual([])
})

test('on a host that is cut off, the freeze comes at the deadline and not before', () => {
  expect(drive().until(DUE_MS).times('freeze')).toEqual([DUE_MS])
})

test.each([
  ['a majority of the JournalNodes accepts', { jn1: 'accepts', jn3: 'accepts' }],
  ['a majority of the JournalNodes refuses', { jn1: 'refuses', jn2: 'refuses' }],
  ['the host of one other NameNode refuses', { nn3: 'refuses' }],
])('the NameNode of a late controller is not frozen if %s', (_, answering) => {
  expect(drive().until(60_000, answering).times('freeze')).toEqual([])
})

test('the watchdog greets from the end of the lease on, which does not move the freeze', () => {
  const driven = drive({ ...ORDER, duty: { ...ORDER.duty, leaseEndMs: 8100 } }).until(DUE_MS)
  expect(driven.times('greet')).toEqual([8100, 8600, 9100, 9600])
  expect(driven.times('freeze')).toEqual([DUE_MS])
})

test('a JournalNode on the same host does not make the host connected', () => {
  expect(drive().until(DUE_MS, { jn1: 'accepts' }).times('freeze')).toEqual([DUE_MS])
})

test('JournalNodes whose addresses are unknown do not count as silent', () => {
  const journalNodes = [at('jn1'), [], []]
  expect(
    drive({ ...ORDER, journalNodes })
      .until(60_000)
      .times('freeze'),
  ).toEqual([])
})

test('after the deadline, a cut leads to a freeze once it has lasted a second', () => {
  const driven = drive().until(20_000, CONNECTED).until(20_900).until(30_000, CONNECTED)
  expect(driven.times('freeze')).toEqual([])
  expect(driven.until(31_250).times('freeze')).toEqual([31_250])
  expect(driven.last('freeze').freeze).toEqual({ identity: IDENTITY, connectedMs: 30_250 })
})

test('a stall of the watchdog itself does not count as silence', () => {
  const driven = drive().until(DUE_MS - 100)
  driven.now += 5000
  expect(driven.until(60_000, CONNECTED).times('freeze')).toEqual([])
})

test('a new deadline puts the freeze off, and a repeated one does not', () => {
  const before = () => drive().until(DUE_MS - 100)
  expect(before().give(withDeadline(20_000)).until(20_000).times('freeze')).toEqual([20_000])
  expect(before().give(withDeadline(DUE_MS)).until(DUE_MS).times('freeze')).toEqual([DUE_MS])
})

test('the watchdog outlives its controller, and still freezes at the deadline', () => {
  const driven = drive().until(110).give({ kind: 'controllerEnded' })
  expect(driven.until(DUE_MS, { controller: 'refuses' }).times('freeze')).toEqual([DUE_MS])
})

test.each([
  ['at once if it has no duty', { ...ORDER, duty: undefined }, {}, 0],
  ['when a new controller listens', ORDER, { controller: 'accepts' }, 0],
  ['one takeover after its deadline', ORDER, { ...CONNECTED, controller: 'refuses' }, 18_000],
])('the watchdog of a dead controller ends %s', (_, order, answering, endMs) => {
  const driven = drive(order).give({ kind: 'controllerEnded' }).until(700_000, answering)
  expect(driven.times('exit')).toEqual([endMs])
})

test('when the NameNode is gone, the watchdog ends only if its controller has ended too', () => {
  const [gone, ended] = [{ kind: 'nameNodeGone' }, { kind: 'controllerEnded' }]
  const waiting = drive().give(gone).until(60_000)
  expect([waiting.times('exit'), waiting.times('connect')]).toEqual([[], []])
  expect(drive().give(ended).give(gone).times('exit')).toEqual([0])
})
