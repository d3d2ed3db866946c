import { expect, test } from 'vitest'
import { listStalls, withStalls } from './stalls.ts'

const OWN = { nameserviceId: 'ns', namenodeId: 'nn1' }
const event = (phase, durationMs, why) => ({
  ...{ ...OWN, kind: 'decision' },
  stall: { phase, durationMs, why, sinceMs: 1000, symptom: 'waited' },
})
const BEGUN = [event('began', 10_000, 'unknown'), event('explained', 12_000, 'LDAP')]

test.each([
  ['goes on', [], 'at least 12 s', [30_000, 90_000]],
  ['has ended', [event('ended', 28_000, 'LDAP')], '28 s', [30_000]],
  ['has outlived its controller', [{ ...OWN, kind: 'controllerStarted' }], 'at least 12 s', []],
])(
  'a stall that %s is one entry, and explains only failovers in its time',
  (_, more, length, times) => {
    const stalls = listStalls([...BEGUN, ...more])
    expect(stalls).toMatchObject([{ atMs: 1000, text: `nn1 waited for ${length}: LDAP` }])
    const isExplained = at => withStalls([{ from: 'nn1', at, why: '' }], stalls)[0].why !== ''
    expect([0, 30_000, 90_000].filter(isExplained)).toEqual(times)
  },
)
