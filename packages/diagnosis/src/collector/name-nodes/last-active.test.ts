import { expect, test } from 'vitest'
import { findLastActive, lastActiveReader } from './last-active.ts'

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

const WATCHES = event(5, 'nn2', 'lockHeldByOther', { holder: { namenodeId: 'nn1' } })
const STANDBY_RUNS = { nameserviceId: 'ns', namenodeId: 'nn2', aliveAtMs: 90_000 }
const session = (at, state) => event(at, 'nn2', 'sessionChanged', { state })
const notResponding = (at, more = {}) =>
  event(at, 'nn1', 'healthChanged', { from: 'healthy', to: 'notResponding', ...more })
const exits = (more = {}) => [
  event(7_000, 'nn1', 'healthConnectionEnded', { how: 'end', ...more }),
  notResponding(7_001),
]

test.each([
  ['there are no events', [], [], undefined],
  [
    'the active NameNode was killed together with its controller',
    active(0, 'nn1'),
    [seen('nn1', 9_000)],
    ['nn1', 9_000, 'most'],
  ],
  [
    'the other controller has the lock, but has not activated its NameNode yet',
    [...active(0, 'nn1'), ...exits(), event(7_100, 'nn1', 'lockHeldByOther')],
    [seen('nn1', 6_500), STANDBY_RUNS],
    ['nn1', 6_500, 'most'],
  ],
  ['its controller left no heartbeat', active(0, 'nn1'), [], ['nn1', 2, 'most']],
  ['only the standby saw the lock', [WATCHES], [STANDBY_RUNS], ['nn1', 70_000, 'most']],
  [
    'only the standby saw the lock, until a pause began',
    [WATCHES, event(50_000, 'nn2', 'paused', { pause: { sinceMs: 50_000, untilMs: 900_000 } })],
    [STANDBY_RUNS],
    ['nn1', 30_000, 'most'],
  ],
  [
    'only the standby saw the lock, and went on watching after a server was restarted',
    [WATCHES, session(10_000, 'disconnected'), session(11_000, 'connected')],
    [STANDBY_RUNS],
    ['nn1', 70_000, 'most'],
  ],
  [
    'the standby has just reconnected, so the lock may be that of a host that failed long ago',
    [WATCHES, session(40_000, 'disconnected'), session(85_000, 'connected')],
    [STANDBY_RUNS],
    ['nn1', 20_000, 'most'],
  ],
  [
    'only the standby has events, and it got the lock',
    [WATCHES, event(40_000, 'nn2', 'lockAcquired')],
    [STANDBY_RUNS],
    ['nn1', 40_000, 'least'],
  ],
  [
    'a later failover is known only from events',
    [...active(0, 'nn1'), ...active(60_000, 'nn2')],
    [seen('nn1', 50_000)],
    ['nn2', 60_002, 'most'],
  ],
  [
    'it exited during a pause, while the standby still saw the lock',
    [...active(0, 'nn1'), WATCHES, ...exits()],
    [seen('nn1', 6_500), STANDBY_RUNS],
    ['nn1', 7_000, 'exact'],
  ],
  [
    'it hung before it was killed by hand',
    [...active(0, 'nn1'), WATCHES, ...exits({ silentMs: 4_000 })],
    [STANDBY_RUNS],
    ['nn1', 3_000, 'most'],
  ],
  [
    'it hangs, and its controller has recorded no event yet',
    [...active(0, 'nn1'), WATCHES],
    [seen('nn1', 6_500), STANDBY_RUNS],
    ['nn1', 6_500, 'most'],
  ],
  [
    'it was cut off, and answered its controller until it was frozen',
    [
      ...active(0, 'nn1'),
      WATCHES,
      event(9_000, 'nn1', 'leaseChanged', { what: 'frozen', durationMs: 3_500 }),
    ],
    [seen('nn1', 8_800), STANDBY_RUNS],
    ['nn1', 5_500, 'most'],
  ],
  [
    'it was sent to standby after a start of the cluster, although it was a standby already',
    [
      ...active(0, 'nn1'),
      event(60_000, 'nn1', 'controllerStarted'),
      event(60_100, 'nn1', 'healthChanged', { from: 'initializing', to: 'healthy' }),
      event(60_200, 'nn2', 'lockAcquired'),
      event(60_300, 'nn1', 'standbyStarted'),
      event(60_400, 'nn1', 'standbyEnded', { ok: true }),
    ],
    [{ ...seen('nn1', 9_000), aliveAtMs: 90_000 }, STANDBY_RUNS],
    ['nn1', 9_000, 'most'],
  ],
])(
  'the status determines which NameNode was active last, and until when, if %s',
  (_name, events, heartbeats, last) => {
    const [namenodeId, untilMs, precision] = last ?? []
    const expected = last === undefined ? undefined : { namenodeId, untilMs, precision }
    expect(findLastActive(events, heartbeats, NODES, 10_000)).toEqual(expected)
  },
)

test('during an outage, the status does not wait a second time for a controller that is silent', async () => {
  const read = lastActiveReader({
    ...{ runtime: { clock: { now: () => 0 } }, directories: [], sessionTimeoutMs: 10_000 },
    ...{ nameservice: 'ns', nodes: ['nn1', 'nn2'] },
    askEvents: id => (id === 'nn1' ? new Promise(() => {}) : Promise.resolve([])),
  })
  const report = { nameserviceId: 'ns', namenodeId: 'nn2', atMs: 9_000, activeAtMs: 2_000 }
  expect(await read([report])).toMatchObject({ namenodeId: 'nn2', untilMs: 2_000 })
})
