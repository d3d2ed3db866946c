import { expect, test } from 'vitest'
import {
  busyOutageText,
  estimateBusyOutage,
  outageText,
  expectedOutage,
} from './expected-outage.ts'

const once = ms => ({ ms, leastMs: ms, mostMs: ms, count: 1 })

test.each([
  ['nothing was measured', undefined, undefined, /^an unknown time/],
  ['only an activation was measured', undefined, 6100, /^about 6\.1 s .* last activation/],
  ['the namespace has grown since the last switchover', once(300), 6100, /^about 6\.1 s/],
  ['a switchover includes the last activation', once(9300), 6100, /^9\.3 s .* like last time/],
])('the expected outage if %s', (_, expected, activationMs, text) => {
  expect(outageText(expected, activationMs)).toMatch(text)
})

const activated = (durationMs, editLoading) => ({
  controller: {
    report: {
      editLoading,
      lastFailover: { ok: true, steps: [{ name: 'activation', durationMs }] },
    },
  },
})
const UNDER_LOAD = [activated(4000, { inActivationMs: 3900 }), activated(5000, undefined)]

test.each([
  [
    'adds the missing edits',
    [activated(300, undefined)],
    600_000,
    150_000,
    /^about 4\.7 s .*4\.0 s to load 600000 edits\)$/,
  ],
  ['leaves out the edits of the last activation', UNDER_LOAD, 15_000, 150_000, /^about 600 ms/],
  ['does so even if no edit is missing', UNDER_LOAD, 0, undefined, /^about 500 ms/],
  ['says what was not measured', [{}], 100_000, undefined, /assumed 20000 .* an unknown time/],
])('the forecast for a busy cluster %s', (_, nodes, behindTxns, loadedTxnsPerSecond, text) => {
  expect(busyOutageText(estimateBusyOutage(nodes, { behindTxns, loadedTxnsPerSecond }))).toMatch(
    text,
  )
})

test('a quiet cluster keeps the forecast from its earlier switchovers', () => {
  expect(estimateBusyOutage([activated(300, undefined)], { behindTxns: 2400 })).toBeUndefined()
})

test("the time that a NameNode has spent under Hadoop's controller is no outage", () => {
  // Baton's controller last saw nn1 active at 1 s. Hadoop's ran there until after the switchover.
  const events = [
    [100_000, 'nn2', 'lockHeldByOther'],
    [186_000, 'nn2', 'gracefulFailoverRequested'],
    [186_300, 'nn2', 'lockAcquired'],
    [186_310, 'nn2', 'breadcrumbRead', { own: false }],
    [187_000, 'nn2', 'activationEnded', { outcome: 'active' }],
    [187_010, 'nn2', 'failoverEnded', { ok: true, steps: [] }],
    [240_000, 'nn1', 'controllerStarted', { earlier: { activeAtMs: 1000 } }],
  ].map(([at, namenodeId, kind, more]) => ({ at, nameserviceId: 'ns', namenodeId, kind, ...more }))

  expect(expectedOutage(events, { ns: ['nn1', 'nn2'] }, 'ns')).toMatchObject({ mostMs: 700 })
})
