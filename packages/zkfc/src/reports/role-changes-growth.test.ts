import { expect, test } from 'vitest'
import { roleChanges } from './role-changes.ts'

const NN1 = { namenodeId: 'nn1', address: 'nn1:8020' }
const takeover = id => [
  [id, 'lockAcquired'],
  [id, 'failoverEnded', { ok: true, steps: [] }],
]
const health = (id, to) => [id, 'healthChanged', { from: 'healthy', to }]
const CALLED_OFF = { method: 'sshfence', cause: 'killed because the failover was called off' }

/** Counts how often the fields of the events are read, if `rows` are repeated `count` times. */
function countReads(rows, count) {
  let readCount = 0
  const get = (event, field) => {
    readCount += 1
    return event[field]
  }
  const all = [...takeover('nn1'), ...Array.from({ length: count }, () => rows).flat()]
  const events = all.map(([namenodeId, kind, more], at) => {
    return new Proxy({ at, nameserviceId: 'ns', namenodeId, kind, ...more }, { get })
  })
  roleChanges(events, { ns: ['nn1', 'nn2', 'nn3'] })
  return readCount
}

test.each([
  ['an outage in which the health changes', [health('nn1', 'unhealthy'), health('nn1', 'healthy')]],
  [
    'an outage in which a controller finds the lock taken',
    [
      ['nn1', 'electionLeft'],
      ['nn3', 'retryScheduled'],
      ['nn2', 'lockHeldByOther'],
    ],
  ],
  [
    'failovers while a third controller keeps restarting',
    [...takeover('nn2'), ...takeover('nn1'), ['nn3', 'controllerStarted']],
  ],
  [
    'canceled attempts to fence',
    [
      ['nn2', 'fencingAttempt', { target: NN1, attempt: CALLED_OFF }],
      ['nn2', 'fencingEnded'],
    ],
  ],
])('the work grows no faster than the events of %s', (_, rows) => {
  expect(countReads(rows, 400) / countReads(rows, 100)).toBeLessThan(4.5)
})
