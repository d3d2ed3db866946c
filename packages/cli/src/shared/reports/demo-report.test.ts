import type { ControllerEvent } from '@baton/zkfc'
import { expect, test } from 'vitest'
import { judge, findSessionLosses, type TourFindings } from '@baton/drill'
import { exitCodeOf, formatTable, formatSummary } from './demo-report.ts'

const base = { nameserviceId: 'demo', namenodeId: 'nn1' }

test("the demo's report lists a controller whose session expired or that left the election, but not one that only reconnected", () => {
  const events: readonly ControllerEvent[] = [
    { ...base, at: 5, kind: 'lockLost' },
    { ...base, at: 10, kind: 'sessionChanged', state: 'disconnected' },
    { ...base, at: 11, kind: 'sessionChanged', state: 'connected', sessionId: '0x1' },
    { ...base, at: 12, kind: 'sessionChanged', state: 'expired' },
    { ...base, at: 13, kind: 'electionLeft', needFence: true },
  ]
  expect(findSessionLosses(events, 10)).toEqual([
    'nn1: ZooKeeper session expired',
    'nn1: left the election; the next active must fence this NameNode',
  ])
  expect(findSessionLosses(events.slice(0, 3), 10)).toEqual([])
})

test("the demo's result table has a row for each fault, with a dash for a failover phase that did not occur", () => {
  const times = { detectionMs: 14, fencingMs: undefined, activationMs: undefined }
  const row = {
    event: 'e',
    from: 'nn1',
    to: 'nn1',
    ...times,
    writeOutageMs: 2500,
    falseFailoverCount: 0,
    kept: true,
  }
  expect(formatTable([row]).split('\n')[1]).toMatch(/^e +nn1 keeps it +14 ms +- +- +2\.50 s$/)
})

const noTimes = { detectionMs: undefined, fencingMs: undefined, activationMs: undefined }
const moved = {
  row: {
    event: 'killed',
    from: 'nn1',
    to: 'nn2',
    ...noTimes,
    writeOutageMs: 90,
    falseFailoverCount: 0,
  },
  expected: 'nn2',
  losses: [],
}
const allKept: TourFindings = {
  steps: [moved],
  totalMs: 41_000,
  acknowledgedCount: 7,
  lost: [],
  twoActiveCount: 0,
}

test('the demo exits with 0 if all guarantees held, and its summary shows the total time', () => {
  const result = judge(allKept)
  expect(result).toMatchObject({ broken: [], totalMs: 41_000, rows: [{ kept: true }] })
  expect(exitCodeOf(result)).toBe(0)
  expect(formatSummary(result)).toMatch(/41\.00 s\n[^]*All guarantees held\.$/)
})

test.each<[string, Partial<TourFindings>, string]>([
  ['an acknowledged write was lost', { lost: ['/w3'] }, '1 acknowledged writes are lost: /w3 …'],
  [
    'two NameNodes were active at once',
    { twoActiveCount: 1 },
    'two NameNodes were active at the same time',
  ],
  [
    'an expected failover did not happen',
    { steps: [{ ...moved, expected: 'nn1' }] },
    'killed: nn2 is active instead of nn1',
  ],
  [
    'a session was lost',
    { steps: [moved, { ...moved, losses: ['nn1: lockLost'] }] },
    'killed: nn1: lockLost',
  ],
])('the demo exits with 1 and names the violated guarantee if %s', (_, findings, text) => {
  const result = judge({ ...allKept, ...findings })
  expect(result.broken).toEqual([text])
  expect(exitCodeOf(result)).toBe(1)
  expect(formatSummary(result)).toContain(`BROKEN: ${text}`)
})
