import assert from 'node:assert/strict'
import { ErrorCode } from '@baton/jute'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  initialSessionId,
  negotiateTimeout,
  SessionTracker,
  sessionPassword,
} from './session-tracker.ts'

test('with clients active at random times, a session never expires early and expires at most one tick late', () => {
  const counts = { touched: 0, expired: 0, lateTick: 0, removed: 0 }
  const command = fc.record({
    session: fc.bigInt(1n, 6n),
    kind: fc.constantFrom('touch', 'touch', 'touch', 'track', 'remove', 'wait'),
    passedMs: fc.double({ min: 0, max: 1500, noNaN: true }),
    timeoutMs: fc.integer({ min: 100, max: 5000 }),
  })
  fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 700 }),
      fc.array(command, { minLength: 20, maxLength: 60 }),
      (tickMs, commands) => {
        const tracker = new SessionTracker(tickMs)
        const heard = new Map<bigint, { at: number; timeoutMs: number }>()
        let now = 12_345.678
        const tick = (): void => {
          for (const session of tracker.expire(now)) {
            const last = heard.get(session.id)
            assert(last !== undefined, 'a session that expires must have been tracked')
            assert(now >= last.at + last.timeoutMs, 'a session must not expire before its timeout')
            heard.delete(session.id)
            tracker.remove(session.id)
            counts.expired++
          }
          for (const { at, timeoutMs } of heard.values()) {
            assert(
              now < at + timeoutMs + tickMs,
              'a session must expire within a tick of its timeout',
            )
          }
        }
        for (const { session: id, kind, passedMs, timeoutMs } of commands) {
          // The driver checks at every tick, and sometimes in between.
          const until = now + passedMs
          for (let at = Math.ceil(now / tickMs) * tickMs; at <= until; at += tickMs) {
            now = Math.max(now, at)
            tick()
          }
          now = until
          const known = tracker.get(id)
          if (kind === 'track' || (kind === 'touch' && known === undefined)) {
            // A shorter timeout would keep the old, later deadline, so the test never shortens one.
            const longer = Math.max(timeoutMs, heard.get(id)?.timeoutMs ?? 0)
            tracker.track(id, longer, now)
            heard.set(id, { at: now, timeoutMs: longer })
          } else if (kind === 'touch' && known !== undefined) {
            assert(tracker.touch(known, now), 'touching a tracked session must succeed')
            heard.set(id, { at: now, timeoutMs: known.timeoutMs })
            counts.touched++
          } else if (kind === 'remove') {
            tracker.remove(id)
            if (heard.delete(id)) counts.removed++
          }
        }
      },
    ),
  )
  expect(counts.touched).toBeGreaterThan(50)
  expect(counts.expired).toBeGreaterThan(10)
  expect(counts.removed).toBeGreaterThan(10)
})

test('the tracker reports an expired session once, marks it as closing, and does not extend it again', () => {
  const tracker = new SessionTracker(1000)
  const session = tracker.track(5n, 2000, 0)
  expect(session.deadline).toBe(3000)
  expect(tracker.expire(2999.9)).toEqual([])
  expect(tracker.expire(3000)).toEqual([session])
  expect(tracker.expire(10_000)).toEqual([])
  expect(tracker.touch(session, 10_000)).toBe(false)
  expect(tracker.check(5n, {})).toBe(ErrorCode.sessionExpired)
  tracker.remove(5n)
  expect(tracker.size).toBe(0)
})

test('a session belongs to the connection that last took it over, and other connections get sessionMoved', () => {
  const tracker = new SessionTracker(1000)
  const [first, second] = [{}, {}]
  const session = tracker.commit(9n, 2000, 0)
  expect(tracker.check(9n, first)).toBe(ErrorCode.ok)
  expect(tracker.check(9n, second)).toBe(ErrorCode.sessionMoved)
  session.owner = second
  expect(tracker.check(9n, first)).toBe(ErrorCode.sessionMoved)
  expect(tracker.check(10n, first)).toBe(ErrorCode.sessionExpired)
  expect(tracker.timeouts()).toEqual(new Map([[9n, 2000]]))
})

test('session passwords equal the output of java.util.Random for the session id', () => {
  // The expected values are the output of Random(0xB3415C00 ^ id).nextBytes(16) in a JVM.
  expect(sessionPassword(0x1000_0000_0000_0001n).toString('hex')).toBe(
    '054cc74a37327db215e702e20c73f005',
  )
  expect(sessionPassword(-2n).toString('hex')).toBe('0dd532b5c441e3927c04b55e50fd9421')
})

test('a session id has the server id in its top byte, and a requested session timeout is clamped to the minimum and maximum', () => {
  const id = initialSessionId(1, 1_700_000_000_000)
  expect(id >> 56n).toBe(1n)
  expect(BigInt.asIntN(64, initialSessionId(255, 1_700_000_000_000)) >> 56n).toBe(-1n)
  expect(id).toBe(111_411_200_000_000_000n)
  expect([
    negotiateTimeout(1, 4, 40),
    negotiateTimeout(10, 4, 40),
    negotiateTimeout(99, 4, 40),
  ]).toEqual([4, 10, 40])
})
