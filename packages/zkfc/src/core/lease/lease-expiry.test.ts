import { expect, test } from 'vitest'
import { remainingLeaseMs } from './lease-expiry.ts'

test.each([
  ['the old controller has long been silent', 0, {}],
  ['one JournalNode has answered it 3 s ago', 2000, { probeAgesMs: [9000, 3000] }],
  ['it has written its znode 2 s ago', 3000, { renewalAgeMs: 2000 }],
  ['one JournalNode reports no age', 5000, { probeAgesMs: [9000, undefined] }],
  ['its release does not mark its probes', 5000, { marksProbes: false }],
])('if %s, the successor waits %i ms for a lease of 4 s', (_, waitMs, facts) => {
  const silent = { leaseMs: 4000, marksProbes: true, renewalAgeMs: 9000, probeAgesMs: [9000, 9000] }
  expect(remainingLeaseMs({ ...silent, ...facts })).toBe(waitMs)
})
