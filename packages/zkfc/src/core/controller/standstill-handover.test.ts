import { expect, test } from 'vitest'
import { StandstillHandover } from './standstill-handover.ts'

/** Returns a handover that has seen one input, and the list of what it has done. */
function open({ endedMs = 50_000, canFailOver = true, busyLimitMs = 300_000, ...given }) {
  const { isReady = true, isResigning = false, standstillMs = 0, transition = null } = given
  const done = []
  const note = what => void done.push(what)
  const settings = { healthTimeoutMs: 45_000, gracefulFenceTimeoutMs: 5000, busyLimitMs }
  const context = { now: given.checkedMs ?? 0, event: note, isCurrent: askedMs => askedMs > 0 }
  const ends = [endedMs]
  const handover = new StandstillHandover(settings, {
    context,
    watch: {
      takeEndedStandstillMs: () => ends.pop() ?? 0,
      standstillMs,
      transitionAt: () => transition,
    },
    surveys: { ask: (purpose, wanted) => note(`${purpose}: ${Object.keys(wanted)}`) },
    successors: { isAnyReady: ({ firstPeers }, purpose) => firstPeers[0] && purpose === 'stop' },
    cedes: { isResigning, resign: () => note('resign'), stopWaiting: note },
  })
  handover.remember({ firstPeers: [isReady] })
  context.now = given.answeredMs ?? 20_000
  if (given.early) handover.onEarlyAnswer({ facts: given.early, askedMs: given.askedMs ?? 1 })
  context.now = 20_000
  handover.advance(canFailOver, () => given.mayResign ?? true)
  return { handover, done }
}

test.each([
  [{ endedMs: 45_001 }, ['standstill: safeMode,firstPeers']],
  [{ checkedMs: 17_500 }, ['standstill: safeMode']],
  [{ checkedMs: 17_499 }, ['standstill: safeMode,firstPeers']],
  [{ checkedMs: 17_500, isReady: false }, ['standstill: safeMode,firstPeers']],
  [{ endedMs: 45_000 }, []],
  [{ canFailOver: false }, []],
  [{ isResigning: true }, []],
])('a standstill with %j starts the surveys %j', (given, expected) => {
  expect(open(given).done).toEqual(expected)
})

const WHAT = 'its NameNode was entirely silent for 50.0 s, as in a garbage collection'
const RESIGNS = [
  { kind: 'decision', text: `${WHAT}, and steps down before the next one`, standstillMs: 50_000 },
  'resign',
]
const stays = why => [
  { kind: 'decision', text: expect.stringContaining(`${WHAT}, but stays active, because ${why}`) },
]
const [OFF, ON] = [{ safeMode: '' }, { safeMode: 'Safe mode is ON.' }]
const ALONE = { ...OFF, dataNodes: { liveCount: 0 } }
const OTHERS = [
  { id: 'nn2', pendingReportCount: 0 },
  { id: 'nn3', pendingReportCount: 7 },
]

test.each([
  ['a successor is ready', { protection: OFF }, RESIGNS],
  ['safe mode was never known', {}, RESIGNS],
  ['safe mode has ended', { earlier: ON, protection: OFF }, RESIGNS],
  ['no successor is ready', { isReady: false }, stays('no other NameNode can take over')],
  ['safe mode has begun', { earlier: OFF, protection: ON }, stays('it is in safe mode')],
  ['safe mode was on when last seen', { earlier: ON, protection: {} }, stays('it is in safe mode')],
  ['a standby would delete blocks', { earlier: ALONE, protection: OFF }, stays('nn3 holds 7')],
  ['the role is changing already', { mayResign: false }, []],
  ['the facts are old', { askedMs: 9999 }, []],
])('the decision after a standstill if %s', (_, given, expected) => {
  const { earlier = {}, protection, askedMs = 10_000, mayResign = true } = given
  const { handover, done } = open(given)
  for (const own of [earlier, {}]) handover.remember({ nameNodes: { own, others: OTHERS } })
  handover.remember({})
  handover.onSurveyed({ facts: { ...protection }, askedMs }, mayResign)
  expect(done.slice(1)).toEqual(expected)
})

test.each([
  [45_000, []],
  [45_001, ['duringStandstill: safeMode']],
])(
  'a standstill of %d ms so far starts the surveys %j, and decides nothing',
  (standstillMs, expected) => {
    const { handover, done } = open({ endedMs: 0, standstillMs, checkedMs: 20_000, early: OFF })
    handover.advance(true, () => true)
    expect(done).toEqual(expected)
  },
)

test.each([
  ['is new', { answeredMs: 19_000 }, RESIGNS],
  ['shows safe mode', { early: ON }, stays('it is in safe mode')],
  ['comes while the role is changing', { mayResign: false }, []],
  ['is old', { answeredMs: 18_999 }, ['standstill: safeMode']],
  ['is a failure', { early: {} }, ['standstill: safeMode']],
  ['may have waited for a stalled controller', { askedMs: 0 }, ['standstill: safeMode']],
  ['finds no ready successor', { isReady: false }, ['standstill: safeMode,firstPeers']],
])('what follows a standstill if the early answer %s', (_, given, expected) => {
  expect(open({ checkedMs: 19_000, early: OFF, ...given }).done).toEqual(expected)
})

test.each([
  ['has expired in a Kerberos login', 2, { facts: {}, askedMs: 0 }],
  ['was refused', 1, { facts: {}, askedMs: 19_000 }],
  ['was answered', 1, { facts: OFF, askedMs: 0 }],
])('if the early question %s, the number of questions is %d', (_, count, answer) => {
  const { handover, done } = open({ endedMs: 0, standstillMs: 65_000 })
  handover.onEarlyAnswer(answer)
  handover.advance(true, () => true)
  expect(done).toHaveLength(count)
})

test('an early answer just after the health answer decides, and the second call does not', () => {
  const { handover, done } = open({ checkedMs: 20_000 })
  handover.onEarlyAnswer({ facts: OFF, askedMs: 1 })
  handover.advance(true, () => true)
  handover.onSurveyed({ facts: ON, askedMs: 20_000 }, true)
  expect(done).toEqual(['standstill: safeMode', ...RESIGNS])
})

test.each([
  [{ standstillMs: 4999, transition: { idleMs: 44_999, runningMs: 299_999 } }, []],
  [{ standstillMs: 5000 }, ['it is silent again']],
  [{ standstillMs: 5000, canFailOver: false }, []],
  [{ transition: { idleMs: 45_000 } }, ['it shows no activity']],
  [{ transition: { runningMs: 300_000 } }, ['it takes too long']],
  [{ transition: { runningMs: 44_999 }, busyLimitMs: 0 }, []],
])('a step-down with %j is given up for the reasons %j', (given, expected) => {
  expect(open({ isResigning: true, ...given }).done).toEqual(expected)
})
