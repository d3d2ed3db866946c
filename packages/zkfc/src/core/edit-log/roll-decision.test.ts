import { expect, test } from 'vitest'
import { decideRoll } from './roll-decision.ts'

const STATE = { wasRestarted: false, promisedEpoch: 2, writerEpoch: 2, isDiskFull: false }
const node = (state = {}, channel = 'inSync') => ({ state: { ...STATE, ...state }, channel })
const WELL = node()
const BACK = node({ wasRestarted: true })
const DOWN = { state: undefined, channel: 'inSync' }
const REPORT = { role: 'active', health: { state: 'healthy' }, pauses: [] }
const decide = (journalNodes, { report = {}, ...more } = {}) =>
  decideRoll(
    { report: { ...REPORT, ...report }, safeMode: '', askedMs: 0, journalNodes, ...more },
    100,
  )

test.each([
  ['all are in sync', [WELL, WELL, WELL], []],
  ['one was restarted, and the idle NameNode has not noticed', [BACK, WELL, WELL], [0]],
  ['the NameNode skips one that answers again', [WELL, node({}, 'skipped'), WELL], [1]],
  ['one is still down', [DOWN, WELL, WELL], []],
  ['the returning one has a full disk', [node({ isDiskFull: true }, 'skipped'), WELL, WELL], []],
  [
    'the returning one would refuse this writer',
    [node({ promisedEpoch: 3 }, 'skipped'), WELL, WELL],
    [],
  ],
  ['a second one was restarted', [BACK, BACK, WELL], []],
  ['a second one is down', [BACK, DOWN, WELL], []],
  ['a second one is slow', [BACK, node({}, 'slow'), WELL], []],
  ['a second one is skipped', [BACK, node({}, 'skipped'), WELL], []],
  ['a second one has a full disk', [BACK, node({ isDiskFull: true }), WELL], []],
  ['a second one has promised a newer epoch', [BACK, node({ promisedEpoch: 3 }), WELL], []],
  ['two of five return', [BACK, WELL, BACK, WELL, WELL], [0, 2]],
  ['two of four are healthy', [BACK, DOWN, WELL, WELL], []],
  ['the only one was restarted', [BACK], []],
])('the JournalNodes for which to roll, if %s', (_, journalNodes, expected) => {
  expect(decide(journalNodes)).toEqual(expected)
})

test.each([
  ['the controller has lost the lock', { report: { role: 'standby' } }],
  ['the NameNode is not healthy', { report: { health: { state: 'unhealthy' } } }],
  ['the NameNode is silent', { report: { silence: {} } }],
  ['the NameNode changes its state', { report: { transition: {} } }],
  ['failovers are paused', { report: { pauses: [{}] } }],
  ['the NameNode is in safe mode', { safeMode: 'Safe mode is ON.' }],
  ['safe mode is unknown', { safeMode: undefined }],
  ['the answers are old', { askedMs: -5_000 }],
])('there is no roll if %s', (_, differs) => {
  expect(decide([BACK, WELL, WELL], differs)).toEqual([])
})
