import { expect, test } from 'vitest'
import { EditLogRoller } from './edit-log-roller.ts'

const ACTIVE = { role: 'active', health: { state: 'healthy' }, pauses: [] }
const WELL = { state: { wasRestarted: false } }

test.each([
  ['all was well, and the connections have lasted', {}, ['journalConnectedMs']],
  ['a connection is newer than the last survey', { journalConnectedMs: 1001 }, ['journalNodes']],
  ['a connection is missing', { journalConnectedMs: Infinity }, ['journalNodes']],
  ['a JournalNode was silent', { third: {} }, ['journalNodes']],
  [
    'a JournalNode waited for a roll',
    { third: { state: { wasRestarted: true } } },
    ['journalNodes'],
  ],
  ['30 s have passed', { now: 31_000 }, ['journalNodes', 'editLog']],
])('the facts that the roller wants next if %s', (_, given, expected) => {
  const { journalConnectedMs = 0, third = WELL, now = 6000 } = given
  const asked = []
  const roller = new EditLogRoller({ now }, { ask: (_purpose, wanted) => asked.push(wanted) })
  const facts = { journalNodes: [WELL, WELL, third], editLog: { channels: [] } }
  roller.onSurveyed({ facts, askedMs: 1000 }, ACTIVE)
  roller.onSurveyed({ facts: { journalConnectedMs }, askedMs: now }, ACTIVE)
  expect(Object.keys(asked.at(-1))).toEqual(expected)
})
