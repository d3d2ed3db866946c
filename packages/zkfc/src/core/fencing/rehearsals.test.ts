import { expect, test } from 'vitest'
import { Rehearsals } from './rehearsals.ts'

const INTERVAL_MS = 300_000
const found = (outcome, text = '') => [{ namenodeId: 'nn1', method: 'sshfence', outcome, text }]
const kinds = effects => effects.map(({ kind }) => kind)

function begun(intervalMs = INTERVAL_MS) {
  const core = new Rehearsals(intervalMs)
  expect(kinds(core.step({ kind: 'begin', jitterSeed: 7 }, 0))).toEqual(['rehearse'])
  return core
}
const rehearsed = (core, now, ...given) =>
  core.step({ kind: 'rehearsed', found: found(...given) }, now)

test('the fencing methods get a dry run at startup, and then at intervals with 10 percent jitter', () => {
  const core = begun()
  rehearsed(core, 1_000, 'proven')
  let now = 1_000
  const pauses = new Set()
  for (let round = 0; round < 5; round += 1) {
    const dueMs = core.wakeAt
    pauses.add(dueMs - now)
    expect(core.step({ kind: 'tick' }, dueMs - 1)).toEqual([])
    expect(kinds(core.step({ kind: 'tick' }, dueMs))).toEqual(['rehearse'])
    now = dueMs
    rehearsed(core, now, 'proven')
  }
  expect(pauses.size).toBe(5)
  for (const pauseMs of pauses) expect(Math.abs(pauseMs - INTERVAL_MS)).toBeLessThanOrEqual(30_000)
})

test('with an interval of 0, the fencing methods get a dry run only at startup, and its result stays valid', () => {
  const core = begun(0)
  rehearsed(core, 1_000, 'proven')
  expect(core.wakeAt).toBe(Infinity)
  expect(core.proofs(1e12)).toMatchObject([{ isOld: false }])
})

test('real fencing cancels a dry run of the fencing methods, discards its results and blocks new dry runs', () => {
  const core = begun()
  expect(kinds(core.step({ kind: 'fenceBegan' }, 10))).toEqual(['callOff'])
  expect(rehearsed(core, 20, 'failed', 'killed')).toEqual([])
  expect(core.proofs(20)).toEqual([])
  expect(core.wakeAt).toBe(Infinity)
  expect(core.step({ kind: 'tick' }, 1e9)).toEqual([])
  core.step({ kind: 'fenceEnded' }, 30)
  expect(core.wakeAt).toBeGreaterThanOrEqual(30 + 60_000)
  expect(kinds(core.step({ kind: 'tick' }, core.wakeAt))).toEqual(['rehearse'])
})

test('a fencing dry run that hangs is canceled once, and the earlier results become outdated', () => {
  const core = begun()
  rehearsed(core, 0, 'proven')
  const beganMs = core.wakeAt
  core.step({ kind: 'tick' }, beganMs)
  expect(kinds(core.step({ kind: 'tick' }, core.wakeAt))).toEqual(['callOff'])
  expect(core.wakeAt).toBe(Infinity)
  expect(core.proofs(beganMs)).toMatchObject([{ isOld: false }])
  expect(core.proofs(beganMs + 3 * INTERVAL_MS)).toMatchObject([{ isOld: true }])
})

test('the controller reports when the outcome of a fencing dry run changes, and remembers when the failures began', () => {
  expect(rehearsed(begun(), 1, 'partly')).toEqual([])
  const core = begun()
  expect(kinds(rehearsed(core, 1, 'proven', 'process 7'))).toEqual(['tell'])
  expect(rehearsed(core, 2, 'proven', 'process 8')).toEqual([])
  expect(kinds(rehearsed(core, 3, 'failed', 'refused'))).toEqual(['tell'])
  expect(rehearsed(core, 4, 'failed', 'refused')).toEqual([])
  expect(core.proofs(4)).toMatchObject([{ atMs: 4, sinceMs: 3, workedAtMs: 2, outcome: 'failed' }])
  expect(kinds(rehearsed(core, 5, 'failed', 'timed out'))).toEqual(['tell'])
})

test('changed methods are rehearsed at once, and no result of the old ones is shown', () => {
  const core = begun()
  rehearsed(core, 1_000, 'proven')
  core.step({ kind: 'methodsChanged' }, 2_000)
  expect(core.proofs(2_000)).toEqual([])
  expect(kinds(core.step({ kind: 'tick' }, 2_000))).toEqual(['rehearse'])
  core.step({ kind: 'methodsChanged' }, 2_100)
  rehearsed(core, 2_200, 'proven')
  expect(core.proofs(2_200)).toEqual([])
  expect(kinds(core.step({ kind: 'tick' }, 2_200))).toEqual(['rehearse'])
  rehearsed(core, 2_300, 'partly')
  expect(core.proofs(2_300)).toMatchObject([{ outcome: 'partly' }])
})

test('a change of the methods starts no rehearsal during or soon after real fencing', () => {
  const core = begun()
  rehearsed(core, 1_000, 'proven')
  core.step({ kind: 'fenceBegan' }, 2_000)
  core.step({ kind: 'methodsChanged' }, 2_100)
  expect(core.wakeAt).toBe(Infinity)
  core.step({ kind: 'fenceEnded' }, 3_000)
  core.step({ kind: 'methodsChanged' }, 4_000)
  expect(core.wakeAt).toBe(63_000)
})

const returned = (core, now, answeredMs = 0) =>
  core.step({ kind: 'returned', namenodeId: 'nn1', answeredMs }, now)

test.each([INTERVAL_MS, 0])(
  'with an interval of %i, a rehearsal that failed while the host was away is outdated by its return, and repeated',
  intervalMs => {
    const core = begun(intervalMs)
    rehearsed(core, 1_000, 'failed', 'the host does not answer')
    returned(core, 9_000)
    expect(core.proofs(9_000)).toMatchObject([
      { outcome: 'partly', isUntried: true, checkOutcome: 'failed' },
    ])
    expect(kinds(core.step({ kind: 'tick' }, 9_000))).toEqual(['rehearse'])
    rehearsed(core, 9_500, 'failed', 'Permission denied')
    expect(core.proofs(9_500)).toMatchObject([{ outcome: 'failed', text: 'Permission denied' }])
  },
)

test.each([
  ['has passed', 'proven', 0],
  ['had failed before the host went away', 'failed', 2_000],
])('a return does not repeat a rehearsal that %s', (_, outcome, answeredMs) => {
  const core = begun()
  rehearsed(core, 1_000, outcome)
  const dueMs = core.wakeAt
  returned(core, 9_000, answeredMs)
  expect([core.wakeAt, core.proofs(9_000)[0].outcome]).toEqual([dueMs, outcome])
})

test('a return repeats no rehearsal while sshd refuses the login of any method', () => {
  const core = begun()
  const refused = { ...found('failed')[0], namenodeId: 'nn3', isLoginRefused: true }
  core.step({ kind: 'rehearsed', found: [...found('failed'), refused] }, 1_000)
  const dueMs = core.wakeAt
  returned(core, 9_000)
  expect([core.wakeAt, core.proofs(9_000)[0].outcome]).toEqual([dueMs, 'failed'])
})

test('a rehearsal that fails after the return, but began before it, is repeated too', () => {
  const core = begun()
  returned(core, 500)
  rehearsed(core, 1_000, 'failed')
  expect(core.wakeAt).toBe(1_000)
})

test('a return does not shorten the pause after real fencing', () => {
  const core = begun()
  rehearsed(core, 1_000, 'failed')
  core.step({ kind: 'fenceBegan' }, 2_000)
  core.step({ kind: 'fenceEnded' }, 3_000)
  returned(core, 9_000)
  expect(core.wakeAt).toBe(63_000)
})

test('a host that keeps returning causes two repeats between scheduled rehearsals, and then hides no failure', () => {
  const core = begun()
  rehearsed(core, 1_000, 'failed')
  const repeatsAt = now => {
    returned(core, now)
    const isRepeated = core.step({ kind: 'tick' }, now).length > 0
    if (isRepeated) rehearsed(core, now, 'failed')
    return isRepeated
  }
  expect([10_000, 20_000, 30_000].map(repeatsAt)).toEqual([true, true, false])
  expect(core.proofs(30_000)).toMatchObject([{ outcome: 'failed' }])
  const dueMs = core.wakeAt
  core.step({ kind: 'tick' }, dueMs)
  rehearsed(core, dueMs, 'failed')
  expect(repeatsAt(dueMs + 10_000)).toBe(true)
})
