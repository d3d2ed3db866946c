import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { Outcome, ZnodeCall, ZnodeOp } from './history.ts'
import { checkZnode } from './linearizability.ts'
import { apply } from './znode-model.ts'
import type { ZnodeState } from './znode-model.ts'

const OK: Outcome = { kind: 'ok' }
const UNKNOWN: Outcome = { kind: 'unknown' }
const create = (value: string, owner?: string): ZnodeOp => ({
  kind: 'create',
  value,
  ...(owner === undefined ? {} : { owner }),
})
const set = (value: string, version = -1): ZnodeOp => ({ kind: 'set', value, version })
const remove = (version = -1): ZnodeOp => ({ kind: 'delete', version })
const READ: ZnodeOp = { kind: 'read' }
const saw = (value: string, version: number): Outcome => ({ kind: 'ok', saw: { value, version } })
const ABSENT: Outcome = { kind: 'ok', saw: null }
const refused = (why: 'noNode' | 'nodeExists' | 'badVersion'): Outcome => ({ kind: 'refused', why })

function call(calledMs: number, returnedMs: number, op: ZnodeOp, outcome: Outcome): ZnodeCall {
  const till = outcome.kind === 'unknown' ? Infinity : returnedMs
  return { client: `c${calledMs}`, op, calledMs, returnedMs: till, outcome }
}

/** Returns a call with an unknown outcome, which happened by `latestMs` or never. */
function lost(calledMs: number, latestMs: number, op: ZnodeOp): ZnodeCall {
  return { client: `c${calledMs}`, op, calledMs, returnedMs: latestMs, outcome: UNKNOWN }
}

describe('linearizable histories', () => {
  const good: Readonly<Record<string, readonly ZnodeCall[]>> = {
    'no calls are made': [],
    'each call returns before the next one starts': [
      call(1, 2, create('a'), saw('a', 0)),
      call(3, 4, set('b'), saw('b', 1)),
      call(5, 6, READ, saw('b', 1)),
      call(7, 8, remove(), ABSENT),
      call(9, 10, READ, ABSENT),
    ],
    'two concurrent writes take effect in the order of their returned versions': [
      call(1, 2, create('a'), OK),
      call(3, 10, set('b'), saw('b', 2)),
      call(4, 9, set('c'), saw('c', 1)),
    ],
    'a write with an unknown outcome takes effect after a later read': [
      call(1, 2, create('a'), OK),
      call(3, 4, set('b'), UNKNOWN),
      call(5, 6, READ, saw('a', 0)),
      call(7, 8, READ, saw('b', 1)),
    ],
    'a write with an unknown outcome never takes effect': [
      call(1, 2, create('a'), OK),
      call(3, 4, set('b'), UNKNOWN),
      call(5, 6, set('c'), saw('c', 1)),
    ],
    'a write with an unknown outcome takes effect before its deadline': [
      call(1, 2, create('a'), OK),
      lost(3, 6, set('b')),
      call(4, 5, READ, saw('a', 0)),
      call(7, 8, READ, saw('b', 1)),
    ],
    'one of two concurrent writes that expect the same version is refused': [
      call(1, 2, create('a'), OK),
      call(3, 6, set('b', 0), saw('b', 1)),
      call(4, 5, set('c', 0), refused('badVersion')),
    ],
    'an ephemeral znode is deleted when its session ends': [
      call(1, 2, create('a', 's1'), OK),
      call(3, 20, { kind: 'sessionEnd', owner: 's1' }, OK),
      call(4, 5, create('b', 's2'), refused('nodeExists')),
      call(6, 7, create('b', 's2'), OK),
    ],
  }
  test.each(Object.entries(good))(
    'the checker accepts this linearizable history: %s',
    (_name, calls) => {
      expect(checkZnode(calls)).toMatchObject({ kind: 'ok' })
    },
  )
})

describe('histories with a planted violation', () => {
  const bad: Readonly<Record<string, readonly ZnodeCall[]>> = {
    'an acknowledged write is lost': [
      call(1, 2, create('a'), OK),
      call(3, 4, set('b'), saw('b', 1)),
      call(5, 6, READ, saw('a', 0)),
    ],
    'a read returns an older value than an earlier read did': [
      call(1, 2, create('a'), OK),
      call(3, 20, set('b'), saw('b', 1)),
      call(4, 5, READ, saw('b', 1)),
      call(6, 7, READ, saw('a', 0)),
    ],
    'two writes that expect the same version both succeed': [
      call(1, 2, create('a'), OK),
      call(3, 6, set('b', 0), saw('b', 1)),
      call(4, 5, set('c', 0), saw('c', 1)),
    ],
    'two creates of the same znode both succeed': [
      call(1, 4, create('a'), OK),
      call(2, 3, create('b'), OK),
    ],
    'a create fails with nodeExists although the znode does not exist': [
      call(1, 2, create('a'), refused('nodeExists')),
      call(3, 4, create('b'), UNKNOWN),
    ],
    'a write returns a version that skips a number': [
      call(1, 2, create('a'), OK),
      call(3, 4, set('b'), saw('b', 2)),
    ],
    'a read returns a value that nobody wrote': [
      call(1, 2, create('a'), OK),
      call(3, 4, READ, saw('z', 0)),
    ],
    'a write with an unknown outcome takes effect before it is sent': [
      call(1, 2, create('a'), OK),
      call(3, 4, READ, saw('b', 1)),
      call(5, 6, set('b'), UNKNOWN),
    ],
    'a write with an unknown outcome takes effect after its deadline': [
      call(1, 2, create('a'), OK),
      lost(3, 4, set('b')),
      call(5, 6, READ, saw('a', 0)),
      call(7, 8, READ, saw('b', 1)),
    ],
    'a second session creates an ephemeral znode while the first session still owns it': [
      call(1, 2, create('a', 's1'), OK),
      call(3, 4, create('b', 's2'), OK),
      call(5, 20, { kind: 'sessionEnd', owner: 's1' }, OK),
    ],
  }
  test.each(Object.entries(bad))(
    'the checker rejects this history as not linearizable: %s',
    (_name, calls) => {
      expect(checkZnode(calls)).toMatchObject({ kind: 'violation' })
    },
  )
})

test('for a long history, the checker prints only the calls that show the violation', () => {
  const calls: ZnodeCall[] = [call(0, 1, create('v0'), saw('v0', 0))]
  for (let at = 1; at < 100; at += 1) {
    calls.push(call(at * 10, at * 10 + 5, set(`v${at}`), saw(`v${at}`, at)))
    calls.push(call(at * 10 + 6, at * 10 + 7, READ, saw(`v${at}`, at)))
  }
  calls.splice(21, 0, call(101, 107.5, READ, saw('v3', 3)))
  const verdict = checkZnode(calls)
  if (verdict.kind !== 'violation') throw new Error(`it was ${verdict.kind}`)
  expect(verdict.text).toContain('c101: read -> ok, v3 (version 3)')
  expect(verdict.text).not.toContain('v12')
  expect(verdict.calls.length).toBeLessThan(14)
  expect(verdict.calls.filter(({ op }) => op.kind === 'read')).toHaveLength(1)
})

test('the checker returns the verdict unknown, and not success, when its search reaches its limit', () => {
  const calls = Array.from({ length: 24 }, (_, at) => call(1, 2, set(`v${at}`), UNKNOWN))
  const last = call(3, 4, READ, saw('nobody', 99))
  const verdict = checkZnode([call(0, 0.5, create('a'), OK), ...calls, last], null, {
    stepsMax: 1000,
    timeMsMax: 1000,
  })
  expect(verdict.kind).toBe('unknown')
})

/**
 * Generates random calls, each of which takes effect at some time between its call and its return.
 */
const runs = fc.array(
  fc.record({
    at: fc.integer({ min: 0, max: 200 }),
    before: fc.integer({ min: 0, max: 12 }),
    after: fc.integer({ min: 0, max: 12 }),
    what: fc.integer({ min: 0, max: 4 }),
    version: fc.constantFrom(-1, -1, 0, 1, 2),
    isKnown: fc.boolean(),
    happens: fc.boolean(),
    closes: fc.boolean(),
  }),
  { maxLength: 30 },
)

function executed(run: typeof runs extends fc.Arbitrary<infer T> ? T : never): ZnodeCall[] {
  const sorted = [...run].sort((a, b) => a.at - b.at)
  let state: ZnodeState = null
  return sorted.map(({ at, before, after, what, version, isKnown, happens, closes }, index) => {
    const kinds = [create(`v${index}`), set(`v${index}`, version), remove(version), READ]
    const op = kinds[what] ?? { kind: 'check', version }
    const moment = at + index / 1000
    const known = isKnown || op.kind === 'read' || op.kind === 'check'
    const applied = apply(state, op)
    if (known || happens) state = applied.next
    const outcome = known ? applied.outcome : UNKNOWN
    if (!known && closes) return lost(moment - before, moment + after + 1e-4, op)
    return call(moment - before, moment + after + 1e-4, op, outcome)
  })
}

test('the linearizability checker accepts every history that comes from a sequential execution', () => {
  fc.assert(
    fc.property(runs, run => {
      expect(checkZnode(executed(run))).toMatchObject({ kind: 'ok' })
    }),
    { numRuns: 300 },
  )
})

/**
 * The brute-force definition for short histories: tries every order, with every subset of the
 * unknown calls.
 */
function explainable(calls: readonly ZnodeCall[], state: ZnodeState): boolean {
  if (calls.every(({ outcome }) => outcome.kind === 'unknown')) return true
  return calls.some((next, at) => {
    const others = calls.filter((_, index) => index !== at)
    const isLate = (other: ZnodeCall): boolean => other.returnedMs < next.calledMs
    if (others.some(other => isLate(other) && other.outcome.kind !== 'unknown')) return false
    const { outcome, next: after } = apply(state, next.op)
    const { kind } = next.outcome
    const same = kind === 'unknown' || JSON.stringify(next.outcome) === JSON.stringify(outcome)
    return (
      same &&
      explainable(
        others.filter(other => !isLate(other)),
        after,
      )
    )
  })
}

test('the linearizability checker agrees with a brute-force search on short histories, both valid and invalid', () => {
  const swap = fc.record({ from: fc.nat(6), to: fc.nat(6) })
  let wrongCount = 0
  fc.assert(
    fc.property(fc.tuple(runs, swap), ([run, { from, to }]) => {
      const calls = executed(run.slice(0, 6))
      const outcomes = calls.map(({ outcome }) => outcome)
      const mixed = calls.map((made, at) => {
        const outcome = outcomes[at === from ? to : at] ?? made.outcome
        const kind = made.outcome.kind === 'unknown' || outcome.kind === 'unknown'
        return kind ? made : { ...made, outcome }
      })
      const right = explainable(mixed, null)
      if (!right) wrongCount += 1
      expect(checkZnode(mixed).kind).toBe(right ? 'ok' : 'violation')
    }),
    { numRuns: 600 },
  )
  expect(wrongCount).toBeGreaterThan(20)
})
