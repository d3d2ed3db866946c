import { expect, test } from 'vitest'
import { hasCaughtUp, isHostSilent, isLagRefused, planCatchUp, whyNotWait } from './catch-up.ts'

const DEFAULTS = { rollMs: 120_000, sleepMs: 60_000 }
const lag = (behindTxns, more = {}) => ({
  behindTxns,
  loadedTxnsPerSecond: 100_000,
  writtenTxnsPerMs: 5,
  ...more,
})

test.each([
  ['the command sees', { behindTxns: 2_000_000, obstacle: null }, true],
  ['only the controller sees', { behindTxns: 0, obstacle: { kind: 'lag' } }, true],
  ['the command cannot measure', { behindTxns: null, obstacle: { kind: 'lag' } }, true],
  ['nobody sees', { behindTxns: null, obstacle: null }, false],
])('whether a large lag that %s needs a wait', (_, target, isRefused) => {
  expect(isLagRefused(target)).toBe(isRefused)
})

test('the wait lasts until the first attempt after the roll period has loaded the segment', () => {
  const plan = { expectedWaitMs: 66_000, limitMs: 192_000, leftTxns: 35_000 }
  expect(planCatchUp(lag(300_000), DEFAULTS, 60_000)).toEqual(plan)
  expect(planCatchUp(lag(300_000), { ...DEFAULTS, rollMs: 70_000 }, 60_000)).toEqual(plan)
})

test.each([
  ['would save less than two seconds', lag(220_000), false],
  ['would leave as many edits', lag(300_000, { loadedTxnsPerSecond: 8000 }), false],
  ['may leave more edits', lag(54_000, { loadedTxnsPerSecond: undefined }), false],
  ['pays even at the assumed speed', lag(300_000, { loadedTxnsPerSecond: undefined }), true],
  ['avoids a refusal', lag(1_100_000, { loadedTxnsPerSecond: 1e6 }), true],
])('whether there is a wait that %s', (_, now, isPlanned) => {
  expect(planCatchUp(now, DEFAULTS, 60_000) !== undefined).toBe(isPlanned)
})

test.each([
  ['no load', lag(30_000), 0, false],
  ['a new segment', lag(30_000), 600_000, true],
  ['a slow load of a new segment', lag(200_000, { loadedTxnsPerSecond: 15_000 }), 600_000, true],
  ['a segment that a third NameNode has rolled 50 s ago', lag(260_000), 300_000, false],
])('whether the target has caught up after %s', (_, now, loadedTxns, expected) => {
  expect(hasCaughtUp(now, loadedTxns)).toBe(expected)
})

test.each([{ stall: {} }, { isHealthy: false }, { state: null }])(
  'an active NameNode with %j allows no wait',
  fault => {
    const nameNodes = [{ id: 'nn1', state: 'active', ...fault }]
    expect(whyNotWait({ nameNodes, findings: [] }, { from: 'nn1', to: 'nn2' })).toMatch(/^nn1 /)
  },
)

const controllerSees = state => ({ isAlive: true, report: { health: { state } } })

test.each([
  [{ refusesConnections: true }, 'nn2 refuses connections'],
  [{ controller: controllerSees('notResponding') }, 'nn2 does not answer its own controller'],
  [{ controller: controllerSees('healthy') }, undefined],
  [{ controller: { isAlive: true, report: null } }, undefined],
])('whether a silent target with %j ends the wait: %s', (facts, why) => {
  const nameNodes = [
    { id: 'nn1', state: 'active' },
    { id: 'nn2', state: null, ...facts },
  ]
  expect(whyNotWait({ nameNodes, findings: [] }, { from: 'nn1', to: 'nn2' })).toBe(why)
})

test.each([
  [7000, undefined],
  [16_000, 'neither nn2 nor its controller answers'],
])('whether a host that has been silent for %i ms ends the wait: %s', (silentMs, why) => {
  const nameNodes = [
    { id: 'nn1', state: 'active' },
    { id: 'nn2', state: null, controller: { isAlive: false } },
  ]
  const status = { nameNodes, findings: [] }
  expect(['nn1', 'nn2'].map(id => isHostSilent(status, id))).toEqual([false, true])
  expect(whyNotWait(status, { from: 'nn1', to: 'nn2' }, silentMs)).toBe(why)
})

test('a load that is four times slower than assumed still ends the wait', () => {
  const lag = { behindTxns: 153_107, loadedTxnsPerSecond: undefined, writtenTxnsPerMs: 2.6 }
  expect(hasCaughtUp(lag, 304_906)).toBe(true)
})
