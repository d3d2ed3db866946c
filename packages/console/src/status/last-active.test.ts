import { expect, test } from 'vitest'
import { findLastActive } from './last-active.ts'

const NODES = { ns: ['nn1', 'nn2'] }
const event = (at, namenodeId, kind, more = {}) => ({
  ...{ at, nameserviceId: 'ns', namenodeId, kind },
  ...more,
})
const active = (at, id) => [
  event(at, id, 'lockAcquired'),
  event(at + 1, id, 'activationEnded', { outcome: 'active' }),
  event(at + 2, id, 'failoverEnded', { ok: true, steps: [] }),
]
const seen = (namenodeId, activeAtMs) => ({
  ...{ nameserviceId: 'ns', namenodeId },
  ...{ aliveAtMs: activeAtMs, activeAtMs },
})

test.each([
  ['there are no events', [], [], undefined],
  [
    'the active NameNode was killed together with its controller',
    active(0, 'nn1'),
    [seen('nn1', 9_000)],
    ['nn1', 9_000],
  ],
  ['the controller of the active NameNode left no heartbeat', active(0, 'nn1'), [], ['nn1', 2]],
  [
    'only the standby has events, and it saw the lock until its last heartbeat',
    [event(5, 'nn2', 'lockHeldByOther', { holder: { namenodeId: 'nn1' } })],
    [{ nameserviceId: 'ns', namenodeId: 'nn2', aliveAtMs: 90_000 }],
    ['nn1', 90_000],
  ],
  [
    'a later failover is known only from events',
    [...active(0, 'nn1'), ...active(60_000, 'nn2')],
    [seen('nn1', 50_000)],
    ['nn2', 60_002],
  ],
  [
    'the controller of the active NameNode saw it exit',
    [
      ...active(0, 'nn1'),
      event(7_000, 'nn1', 'healthConnectionEnded', { how: 'end' }),
      event(7_001, 'nn1', 'healthChanged', { from: 'healthy', to: 'notResponding' }),
    ],
    [seen('nn1', 6_500)],
    ['nn1', 7_000],
  ],
])(
  'the status determines which NameNode, if any, was active last when %s',
  (_name, events, heartbeats, last) => {
    const [namenodeId, untilMs] = last ?? []
    const expected = last === undefined ? undefined : { namenodeId, untilMs }
    expect(findLastActive(events, heartbeats, NODES)).toEqual(expected)
  },
)
