import { expect, test } from 'vitest'
import { alreadyActive } from '../core/events.ts'
import { describeChange } from './describe-change.ts'
import { addOutages } from './older-formats.ts'
import { roleChanges } from './role-changes.ts'
import { whyNot } from './why-not.ts'

const NODES = { ns: ['nn1', 'nn2'] }
const NN1 = { namenodeId: 'nn1', address: 'nn1:8020' }
const SILENT = 'no answer for 45000 ms (status)'

/** Builds events from rows of time in ms, NameNode id, kind and further fields. */
const buildEvents = rows =>
  rows.map(([at, namenodeId, kind, more]) => ({
    at,
    nameserviceId: 'ns',
    namenodeId,
    kind,
    ...more,
  }))

const attempt = (method, ok, cause) => ({ target: NN1, attempt: { method, ok, cause, output: '' } })
const CUT_OFF = { what: 'frozen', cause: 'nobody answers', durationMs: 3500 }
const RETRY = { what: 'becoming active', delayMs: 2000, attempt: 2 }
const NN1_ACTIVE = [
  [0, 'nn1', 'lockAcquired'],
  [1, 'nn1', 'breadcrumbRead', { own: false }],
  [9, 'nn1', 'activationEnded', { outcome: 'active' }],
  [10, 'nn1', 'failoverEnded', { ok: true, steps: [] }],
  [20, 'nn2', 'healthChanged', { from: 'initializing', to: 'healthy' }],
  [20, 'nn2', 'lockHeldByOther'],
]
const REFUSED = 'could not connect to nn1:8020: ECONNREFUSED'
const NN1_DIES = [
  [5000, 'nn1', 'healthConnectionEnded', { how: 'end' }],
  [5005, 'nn1', 'healthChanged', { from: 'healthy', to: 'notResponding', cause: REFUSED }],
  [5010, 'nn1', 'processEvidence', { verdict: 'gone' }],
  [5011, 'nn1', 'electionLeft', { needFence: false }],
]
const NN2_TAKES_OVER = [
  [5020, 'nn2', 'lockAcquired'],
  [5022, 'nn2', 'breadcrumbRead', { own: false }],
  [5250, 'nn2', 'activationEnded', { outcome: 'active' }],
  [5252, 'nn2', 'failoverEnded', { ok: true, steps: [] }],
]
const FENCING_FAILS = [
  [9000, 'nn2', 'lockAcquired'],
  [9002, 'nn2', 'breadcrumbRead', { own: false, names: NN1 }],
  [
    9100,
    'nn2',
    'gracefulFenceEnded',
    { target: NN1, ok: false, cause: REFUSED, unreached: 'portClosed' },
  ],
  [9200, 'nn2', 'fencingAttempt', attempt('sshfence', false, 'no route to host')],
  [
    9300,
    'nn2',
    'fencingEnded',
    { target: NN1, ok: false, cause: 'sshfence: no route to host', failure: 'unfenced' },
  ],
  [
    9300,
    'nn2',
    'decision',
    { text: 'Unable to fence ns/nn1: sshfence: no route to host', failure: 'unfenced' },
  ],
  [9300, 'nn2', 'retryScheduled', RETRY],
]

const SILENCE = {
  verdict: 'busy',
  isEnded: false,
  of: 'health',
  pid: 42,
  cpuMs: 11_500,
  threads: [],
}
const FIRST = 'nn1 became active: no NameNode was active'
const IS_ACTIVE = 'it is active'
const of = (id, rows) => rows.filter(([, who]) => who === id)

/** Each case has the events, the expected changes, and the expected findings at the end. */
const CASES = [
  [
    'the first start is a change without a previous active',
    NN1_ACTIVE,
    [FIRST],
    [
      `nn1: ${IS_ACTIVE}`,
      'nn2: the controller of nn1 holds the lock. This controller tries to take over once the lock is free',
    ],
  ],
  [
    'a killed NameNode is explained from the events of both controllers',
    [...NN1_ACTIVE, ...NN1_DIES, ...NN2_TAKES_OVER],
    [
      FIRST,
      `nn2 took over from nn1: nn1 did not respond: ${REFUSED}. No NameNode was active for 250 ms`,
    ],
    [`nn1: the NameNode is not healthy, so it cannot be active: ${REFUSED}`, `nn2: ${IS_ACTIVE}`],
  ],
  [
    'the events of the new active alone give a less precise explanation',
    of('nn2', [...NN1_ACTIVE, ...NN2_TAKES_OVER]),
    [
      'nn2 took over from nn1: the controller of nn1 released the lock after nn1 had exited or stepped ' +
        'down. No NameNode was active for at least 230 ms',
    ],
    [`nn2: ${IS_ACTIVE}`],
  ],
  [
    'the events of the old active alone show the takeover once it has restarted',
    [...of('nn1', [...NN1_ACTIVE, ...NN1_DIES]), [90_000, 'nn1', 'lockHeldByOther']],
    [FIRST, `nn2 took over from nn1: nn1 did not respond: ${REFUSED}`],
    undefined,
  ],
  [
    'a change is found if a stalled controller learns late that it lost the lock',
    [
      ...NN1_ACTIVE,
      [60_010, 'nn2', 'lockAcquired'],
      [60_012, 'nn2', 'breadcrumbRead', { own: false, names: NN1 }],
      [61_012, 'nn2', 'gracefulFenceEnded', { target: NN1, ok: false, cause: 'no answer' }],
      [61_200, 'nn2', 'activationEnded', { outcome: 'active' }],
      [61_201, 'nn2', 'failoverEnded', { ok: true, steps: [], from: NN1 }],
      [90_000, 'nn1', 'lockLost', { cause: 'the lock was deleted' }],
      [90_010, 'nn1', 'lockHeldByOther'],
    ],
    [
      FIRST,
      'nn2 took over from nn1: the controller of nn1 released the lock, died or was cut off; ' +
        'nn1 was asked to step down, and did not: no answer. No NameNode was active for at least 1.2 s',
    ],
    undefined,
  ],
  [
    'the lock of a killed NameNode that outlives a ZooKeeper outage is not a takeover',
    [
      ...NN1_ACTIVE,
      ...NN1_DIES.slice(0, 2),
      [20_000, 'nn2', 'lockHeldByOther'],
      [25_000, 'nn2', 'lockAcquired'],
      [25_001, 'nn2', 'breadcrumbRead', { own: false, names: NN1 }],
      [25_010, 'nn2', 'gracefulFenceEnded', { target: NN1, ok: true }],
      [25_250, 'nn2', 'activationEnded', { outcome: 'active' }],
      [25_252, 'nn2', 'failoverEnded', { ok: true, steps: [], from: NN1 }],
    ],
    [
      FIRST,
      `nn2 took over from nn1: nn1 did not respond: ${REFUSED}. No NameNode was active for 20.3 s`,
    ],
    undefined,
  ],
  [
    'failed fencing is reported as an unfinished change',
    [...NN1_ACTIVE, ...FENCING_FAILS],
    [
      FIRST,
      'nn1 is not active any more: the controller of nn1 released the lock, died or was cut off; ' +
        `nn1 was asked to step down, and did not: ${REFUSED}. Failed attempts: 1`,
    ],
    [
      'nn1: its controller has stopped reporting events, and the controller of nn2 got the lock',
      'nn2: it cannot become active: Unable to fence ns/nn1: sshfence: no route to host. ' +
        'Next try: 00:00:11 UTC',
    ],
  ],
  [
    'a change is explained if the old active restarts while fencing fails',
    [
      ...NN1_ACTIVE,
      ...FENCING_FAILS,
      [99_000, 'nn2', 'lockAcquired'],
      [99_001, 'nn2', 'gracefulFenceEnded', { target: NN1, ok: true }],
      [99_100, 'nn2', 'activationEnded', { outcome: 'active' }],
      [99_101, 'nn2', 'failoverEnded', { ok: true, steps: [], from: NN1 }],
    ],
    [
      FIRST,
      'nn2 took over from nn1: the controller of nn1 released the lock, died or was cut off; ' +
        `nn1 was asked to step down, and did not: ${REFUSED}. Failed attempts: 1. ` +
        'No NameNode was active for at least 1 min 30 s',
    ],
    undefined,
  ],
  [
    'failed attempts are counted when fencing finally succeeds',
    [
      ...NN1_ACTIVE,
      ...FENCING_FAILS,
      [12_000, 'nn2', 'lockAcquired'],
      [12_001, 'nn2', 'breadcrumbRead', { own: false, names: NN1 }],
      [
        12_002,
        'nn2',
        'gracefulFenceEnded',
        { target: NN1, ok: false, cause: REFUSED, unreached: 'portClosed' },
      ],
      [12_500, 'nn2', 'fencingAttempt', attempt('shell(power-off)', true, 'exit code 0')],
      [13_000, 'nn2', 'activationEnded', { outcome: 'active' }],
      [13_001, 'nn2', 'failoverEnded', { ok: true, steps: [], from: NN1 }],
    ],
    [
      FIRST,
      'nn2 took over from nn1: the controller of nn1 released the lock, died or was cut off; ' +
        `nn1 was asked to step down, and did not: ${REFUSED}. nn1 was fenced by shell(power-off). Failed attempts: 1. ` +
        'No NameNode was active for at least 4.0 s',
    ],
    undefined,
  ],
  [
    'a graceful failover names the caller',
    [
      ...NN1_ACTIVE,
      [7000, 'nn2', 'gracefulFailoverRequested', { caller: 'ann at 10.0.0.9:4711' }],
      [7005, 'nn1', 'cedeRequested', { periodMs: 10_000, caller: 'hdfs at 10.0.0.2:4712' }],
      [7010, 'nn1', 'standbyEnded', { ok: true }],
      [7011, 'nn1', 'electionLeft', { needFence: false }],
      [7020, 'nn2', 'lockAcquired'],
      [7021, 'nn2', 'breadcrumbRead', { own: false }],
      [7110, 'nn2', 'activationEnded', { outcome: 'active' }],
      [7111, 'nn2', 'failoverEnded', { ok: true, steps: [] }],
      [7120, 'nn2', 'gracefulFailoverEnded', { ok: true }],
    ],
    [
      FIRST,
      'nn2 took over from nn1: ann at 10.0.0.9:4711 asked for a failover to nn2. ' +
        'No NameNode was active for 100 ms',
    ],
    undefined,
  ],
  [
    'a failover request that changes nothing is still listed',
    [
      ...NN1_ACTIVE,
      [7000, 'nn2', 'gracefulFailoverRequested', { caller: 'ann at 10.0.0.9:4711' }],
      [7001, 'nn2', 'gracefulFailoverEnded', { ok: false, cause: 'nn2 is in observer state' }],
    ],
    [
      FIRST,
      'nn1 is still active: ann at 10.0.0.9:4711 asked for a failover to nn2, which failed: ' +
        'nn2 is in observer state',
    ],
    undefined,
  ],
  [
    'a session expiry is explained while the NameNode stays active',
    [
      ...of('nn1', NN1_ACTIVE),
      [8000, 'nn1', 'sessionChanged', { state: 'disconnected' }],
      [20_000, 'nn1', 'sessionChanged', { state: 'expired' }],
      [20_001, 'nn1', 'lockLost', { cause: 'the session expired' }],
      [20_020, 'nn1', 'sessionChanged', { state: 'connected' }],
      [20_030, 'nn1', 'lockAcquired'],
      [20_031, 'nn1', 'breadcrumbRead', { own: true }],
      [20_035, 'nn1', 'decision', alreadyActive('NameNode at nn1')],
    ],
    [FIRST, 'nn1 is still active: the controller of nn1 lost the lock: the session expired'],
    [`nn1: ${IS_ACTIVE}`],
  ],
  [
    'restarting the controllers during a pause is not a change',
    [
      ...NN1_ACTIVE,
      [50_000, 'nn1', 'lockAcquired'],
      [51_000, 'nn2', 'electionJoined'],
      [90_000, 'nn1', 'resumed'],
      [90_001, 'nn1', 'lockAcquired'],
      [90_002, 'nn1', 'breadcrumbRead', { own: true }],
      [90_003, 'nn1', 'decision', alreadyActive('NameNode at nn1')],
    ],
    [FIRST],
    undefined,
  ],
  [
    'a failover that a pause delayed is reported as such',
    [
      ...NN1_ACTIVE,
      [4000, 'nn1', 'lockAcquired'],
      ...NN1_DIES.slice(0, 2),
      [9000, 'nn1', 'resumed'],
      [9001, 'nn1', 'electionLeft', { needFence: true }],
      [9020, 'nn2', 'lockAcquired'],
      [9022, 'nn2', 'breadcrumbRead', { own: false, names: NN1 }],
      [9250, 'nn2', 'activationEnded', { outcome: 'active' }],
      [9252, 'nn2', 'failoverEnded', { ok: true, steps: [], from: NN1 }],
    ],
    [
      FIRST,
      `nn2 took over from nn1: nn1 did not respond: ${REFUSED}; nobody took over before the end of a ` +
        'pause. No NameNode was active for 4.3 s',
    ],
    undefined,
  ],
  [
    'a NameNode that restarts together with its controller is reported as active again',
    [
      ...NN1_ACTIVE,
      [50_000, 'nn1', 'lockAcquired'],
      [50_001, 'nn1', 'breadcrumbRead', { own: true }],
      [50_002, 'nn1', 'activationStarted'],
      [50_003, 'nn2', 'lockHeldByOther'],
      [50_100, 'nn1', 'activationEnded', { outcome: 'active' }],
      [50_101, 'nn1', 'failoverEnded', { ok: true, steps: [] }],
    ],
    [
      FIRST,
      'nn1 is active again: the controller of nn1 was away, and nn1 had to become active again. ' +
        'No NameNode was active for at least 100 ms',
    ],
    undefined,
  ],
  [
    'a ZooKeeper outage is reported as the reason why no failover is possible',
    [...of('nn1', NN1_ACTIVE), [8000, 'nn1', 'sessionChanged', { state: 'disconnected' }]],
    [FIRST],
    [
      'nn1: its controller cannot reach the coordination service. Without it there is no failover, ' +
        'and the active NameNode stays active',
    ],
  ],
  [
    'a loss of the data in ZooKeeper is reported',
    [
      ...of('nn1', NN1_ACTIVE),
      [8000, 'nn1', 'sessionChanged', { state: 'expired', cause: 'the service has lost data' }],
      [8001, 'nn1', 'lockLost', { cause: 'the session expired' }],
      [8002, 'nn1', 'sessionChanged', { state: 'connected' }],
      [8003, 'nn1', 'electionZnodeMissing', { path: '/hadoop-ha/ns' }],
    ],
    [FIRST, 'nobody took over from nn1: the controller of nn1 lost the lock: the session expired'],
    [
      'nn1: the coordination service has lost /hadoop-ha/ns, the znode of the election. Without it there is ' +
        'no failover, and the active NameNode stays active',
    ],
  ],
  [
    'a takeover from a host that is cut off names the freeze and the lease',
    [
      ...NN1_ACTIVE,
      [53_500, 'nn1', 'leaseChanged', CUT_OFF],
      [60_010, 'nn2', 'lockAcquired'],
      [60_012, 'nn2', 'breadcrumbRead', { own: false, names: NN1 }],
      [65_012, 'nn2', 'gracefulFenceEnded', { target: NN1, ok: false, cause: 'no answer' }],
      [70_500, 'nn2', 'fencingAttempt', attempt('lease', true, 'epoch 3 keeps it from writing')],
      [71_000, 'nn2', 'activationEnded', { outcome: 'active' }],
      [71_001, 'nn2', 'failoverEnded', { ok: true, steps: [], from: NN1 }],
    ],
    [
      FIRST,
      'nn2 took over from nn1: the controller of nn1 froze it: nobody ' +
        'answers. nn1 was fenced by the lease of its own controller. No NameNode was active for between 17.5 s and 21.0 s. ' +
        'Applications without the client agent do not notice a silent host, and may wait for nn1 for two more minutes (until 00:03:11 UTC), or for 16 minutes before Hadoop 3.4',
    ],
    undefined,
  ],
  [
    'a short freeze without a takeover is reported',
    [
      ...NN1_ACTIVE,
      [53_500, 'nn1', 'leaseChanged', CUT_OFF],
      [55_500, 'nn1', 'leaseChanged', { what: 'thawed', durationMs: 2000 }],
    ],
    [
      FIRST,
      'nn1 is active again: the controller of nn1 froze it: nobody ' +
        'answers. No NameNode was active for between 2.0 s and 5.5 s',
    ],
    [`nn1: ${IS_ACTIVE}`, expect.stringMatching(/^nn2: the controller of nn1 holds the lock/)],
  ],
  [
    'a hung NameNode is explained by the proof of the hang',
    [
      ...NN1_ACTIVE,
      [60_000, 'nn1', 'healthChanged', { to: 'notResponding', silentMs: 45_000, cause: SILENT }],
      [60_001, 'nn1', 'electionLeft', { needFence: true }],
      [60_010, 'nn2', 'lockAcquired'],
      [60_012, 'nn2', 'breadcrumbRead', { own: false, names: NN1 }],
      [65_012, 'nn2', 'gracefulFenceEnded', { target: NN1, ok: false, cause: 'no answer' }],
      [65_500, 'nn2', 'fencingAttempt', attempt('sshfence', true, 'killed')],
      [65_501, 'nn1', 'healthConnectionEnded', { how: 'reset' }],
      [66_000, 'nn2', 'activationEnded', { outcome: 'active' }],
      [66_001, 'nn2', 'failoverEnded', { ok: true, steps: [], from: NN1 }],
    ],
    [
      FIRST,
      `nn2 took over from nn1: nn1 did not respond: ${SILENT}. nn1 was fenced by sshfence. ` +
        'No NameNode was active for at most 51.0 s',
    ],
    undefined,
  ],
  [
    'a busy NameNode is reported only until it answers again',
    [
      ...NN1_ACTIVE,
      [20_000, 'nn1', 'silenceJudged', { ...SILENCE, silentMs: 12_000 }],
      [40_000, 'nn1', 'silenceEnded', { silentMs: 32_000 }],
      [90_000, 'nn1', 'silenceJudged', { ...SILENCE, silentMs: 12_000 }],
    ],
    [FIRST],
    [
      'nn1: the NameNode (process 42) has not answered since 00:01:18 UTC. It keeps its role because it ' +
        'is busy: it uses 96 % of a processor',
      'nn2: the controller of nn1 holds the lock. This controller tries to take over once the lock is free',
    ],
  ],
]

/**
 * Builds the events of a cluster in which all processes are killed while nn1 is active, and are
 * then restarted. The controller of the NameNode `winner` takes the lock after the restart.
 */
const ALL_KILLED = (winner, seen, ...more) => [
  ...NN1_ACTIVE,
  [60_000, 'nn1', 'controllerStarted', { rpcAddress: 'nn1:8019', ...seen }],
  [60_010, 'nn2', 'controllerStarted', { rpcAddress: 'nn2:8019' }],
  ...more,
  [61_000, winner, 'lockAcquired'],
  [
    61_001,
    winner,
    'breadcrumbRead',
    { own: winner === 'nn1', ...(winner === 'nn2' && { names: NN1 }) },
  ],
  [61_002, winner, 'activationStarted'],
  [62_500, winner, 'activationEnded', { outcome: 'active' }],
  [62_501, winner, 'failoverEnded', { ok: true, steps: [] }],
]
const NEVER_WELL = { from: 'initializing', to: 'notResponding' }
const SEEN = { earlier: { aliveAtMs: 32_900, activeAtMs: 32_500 } }
const REFUSES = [
  [60_100, 'nn1', 'healthConnectionEnded', { how: 'refused' }],
  [60_101, 'nn1', 'healthChanged', { from: 'initializing', to: 'notResponding', cause: REFUSED }],
]

test.each([
  ['the old active takes the lock again', ALL_KILLED('nn1', SEEN), 'between 1.5 s and 30.0 s'],
  ['the other NameNode takes the lock', ALL_KILLED('nn2', SEEN), 'between 1.5 s and 30.0 s'],
  [
    'the old session has survived',
    ALL_KILLED('nn1', SEEN, [60_900, 'nn1', 'sessionReattach', { ok: true }]),
    'between 1.5 s and 30.0 s',
  ],
  [
    'the NameNode starts later than its controller',
    ALL_KILLED('nn1', SEEN, ...REFUSES),
    'between 2.4 s and 30.0 s',
  ],
  [
    'the controller restarts and finds its NameNode silent',
    [
      ...NN1_ACTIVE,
      [60_000, 'nn2', 'lockAcquired'],
      [60_001, 'nn2', 'breadcrumbRead', { own: false, names: NN1 }],
      [80_000, 'nn1', 'controllerStarted', { rpcAddress: 'nn1:8019', ...SEEN }],
      [83_000, 'nn1', 'healthChanged', { ...NEVER_WELL, silentMs: 3_000, cause: SILENT }],
      [90_000, 'nn2', 'activationEnded', { outcome: 'active' }],
      [90_001, 'nn2', 'failoverEnded', { ok: true, steps: [], from: NN1 }],
    ],
    'between 30.0 s and 57.5 s',
  ],
  [
    'the host of the standby is back first, and the old active then steps down',
    [
      ...NN1_ACTIVE,
      [60_000, 'nn2', 'controllerStarted', { rpcAddress: 'nn2:8019' }],
      [61_000, 'nn2', 'lockAcquired'],
      [61_001, 'nn2', 'breadcrumbRead', { own: false, names: NN1 }],
      [62_100, 'nn2', 'gracefulFenceEnded', { target: NN1, ok: true }],
      [62_500, 'nn2', 'activationEnded', { outcome: 'active' }],
      [62_501, 'nn2', 'failoverEnded', { ok: true, steps: [], from: NN1 }],
      [90_000, 'nn1', 'controllerStarted', { rpcAddress: 'nn1:8019', ...SEEN }],
    ],
    'between 1.5 s and 30.0 s',
  ],
  [
    'the old session still holds the lock',
    ALL_KILLED('nn1', SEEN, [60_500, 'nn1', 'lockHeldByOther']),
    'between 1.5 s and 30.0 s',
  ],
  [
    'the old session holds the lock, and the other controller then wins it',
    ALL_KILLED('nn2', SEEN, [60_500, 'nn1', 'lockHeldByOther'], [60_501, 'nn2', 'lockHeldByOther']),
    'between 1.5 s and 30.0 s',
  ],
  ['an earlier release stored no times', ALL_KILLED('nn1', {}), 'at least 1.5 s'],
  [
    'the host of the old active comes back',
    [...of('nn2', ALL_KILLED('nn2', {})), [90_000, 'nn1', 'controllerStarted', SEEN]],
    'between 1.5 s and 30.0 s',
  ],
])('an outage whose start no controller saw is given as a range: %s', (_name, rows, span) => {
  const text = describeChange(roleChanges(buildEvents(rows), NODES).at(-1))
  expect(text).toMatch(/^nn1 is active again|^nn2 took over from nn1/)
  expect(text).toContain(`No NameNode was active for ${span}`)
})

test.each(CASES)('%s', (_name, rows, changes, now) => {
  const events = buildEvents(rows)
  expect(roleChanges(events, NODES).map(describeChange)).toEqual(changes)
  if (now === undefined) return
  expect(whyNot(events, NODES).map(({ namenodeId, reason }) => `${namenodeId}: ${reason}`)).toEqual(
    now,
  )
})

test('a controller that has died and one beside an observer are not described by their last role', () => {
  const events = buildEvents([
    ...NN1_ACTIVE,
    [30, 'nn2', 'decision', { text: 'an observer', isObserver: true }],
    [30, 'nn2', 'electionLeft', { needFence: false }],
    [31, 'nn2', 'sessionChanged', { state: 'closed' }],
  ])
  const reasons = (silent: string[]) =>
    whyNot(events, NODES, new Set(), new Set(silent)).map(({ reason }) => reason)
  expect(reasons([])).toEqual(['it is active', expect.stringMatching(/^it is an observer/)])
  expect(reasons(['ns nn1'])[0]).toMatch(/does not answer now$/)
})

test('an outage stays one change while the controllers of three NameNodes take turns and fail', () => {
  const again = FENCING_FAILS.map(([at, ...rest]) => [at + 1000, ...rest])
  const rows = [...NN1_ACTIVE, ...FENCING_FAILS, [9500, 'nn2', 'lockHeldByOther'], ...again]
  const changes = roleChanges(buildEvents(rows), { ns: ['nn1', 'nn2', 'nn3'] })
  expect(changes.slice(1)).toMatchObject([{ from: 'nn1', failedCount: 2 }])
})

/** The events of nn2's controller alone, which gets the lock at 100 s and is active 1 s later. */
const SURVIVOR = (before, crumb = { names: NN1 }, lock = { sessionTimeoutMs: 10_000 }) => [
  [20, 'nn2', 'lockHeldByOther'],
  ...before.map(([at, kind, state]) => [at, 'nn2', kind, { state }]),
  [100_000, 'nn2', 'lockAcquired', lock],
  [100_001, 'nn2', 'breadcrumbRead', { own: false, ...crumb }],
  [101_000, 'nn2', 'activationEnded', { outcome: 'active' }],
  [101_001, 'nn2', 'failoverEnded', { ok: true, steps: [] }],
]
const away = (fromAt, untilAt) => [
  [fromAt, 'sessionChanged', 'disconnected'],
  [untilAt, 'sessionChanged', 'connected'],
]
const lastChange = rows => describeChange(roleChanges(buildEvents(rows), NODES).at(-1))

test.each([
  ['the session timeout', [], /at least 1.0 s \(about 11.0 s if the host failed\).*of 10.0 s$/],
  ['a time without a majority', away(61_000, 90_000), /about 40.0 s .*service for 29.0 s/],
  ['two such times', [...away(61_000, 70_000), ...away(75_000, 90_000)], /about 40.0 s .*24.0 s/],
  ['no earlier loss of the connection', away(30_000, 60_000), /about 11.0 s .*of 10.0 s$/],
])('the estimate for an outage after the loss of a host includes %s', (_name, before, text) => {
  expect(lastChange(SURVIVOR(before))).toMatch(text)
})

test.each([
  ['the old controller deleted its breadcrumb', SURVIVOR([], {})],
  ['an earlier release stored the events', SURVIVOR([], undefined, {})],
  ['the controller has just started', SURVIVOR([[99_000, 'controllerStarted']])],
  ['a pause has just ended', SURVIVOR([[99_900, 'resumed']])],
])('an outage gets no estimate if %s', (_name, rows) => {
  expect(lastChange(rows)).toMatch(/No NameNode was active for at least 1.0 s$/)
})

test('a pause is named if only the events of the new active NameNode are known', () => {
  expect(lastChange(SURVIVOR([[99_900, 'resumed']]))).toContain('; a pause had just ended')
  expect(lastChange(SURVIVOR([[50_000, 'resumed']]))).not.toContain('pause')
})

test('a pause is named if the same NameNode becomes active again after it', () => {
  const text = lastChange([
    ...NN1_ACTIVE,
    ...NN1_DIES.slice(0, 2),
    [61_000, 'nn1', 'resumed'],
    [61_700, 'nn1', 'activationEnded', { outcome: 'active' }],
    [61_701, 'nn1', 'failoverEnded', { ok: true, steps: [] }],
  ])
  expect(text).toContain('; nn1 was not made active before the end of a pause. No NameNode')
})

test('a restarted controller that finds its own breadcrumb does not claim a takeover from another NameNode', () => {
  const events = buildEvents([
    [0, 'nn2', 'controllerStarted'],
    [20, 'nn2', 'lockHeldByOther'],
    ...NN2_TAKES_OVER.with(1, [5022, 'nn2', 'breadcrumbRead', { own: true }]),
  ])
  expect(roleChanges(events, NODES).map(describeChange)).toEqual([
    expect.stringMatching(/^nn2 is active again: the controller of nn2 was away, and nn2 had to/),
  ])
})

test('a controller that has just written a missing breadcrumb reports a takeover, with the right reason', () => {
  const events = buildEvents([
    [20, 'nn2', 'lockHeldByOther'],
    NN2_TAKES_OVER[0],
    [5021, 'nn2', 'breadcrumbWritten'],
    [5022, 'nn2', 'breadcrumbRead', { own: true }],
    ...NN2_TAKES_OVER.slice(2),
  ])
  expect(roleChanges(events, NODES).map(describeChange)).toEqual([
    expect.stringMatching(/^nn2 took over from nn1: .* after nn1 had exited or stepped down/),
  ])
})

test('a third NameNode names the controller that has taken the lock since it became a standby', () => {
  const joins = [30, 'nn3', 'lockHeldByOther', { holder: NN1 }]
  const events = buildEvents([...NN1_ACTIVE, joins, ...NN1_DIES, ...NN2_TAKES_OVER])
  expect(whyNot(events).at(-1)?.reason).toMatch(/^the controller of nn2 holds the lock/)
})

test('a summary and its automatic action name every script that has run beside the lease', () => {
  const failedMethods = ['shell(ipmi)']
  const otherMethods = ['shell(ipmi)', 'shell(pdu)']
  const rows = [
    ...NN1_ACTIVE,
    ...FENCING_FAILS.slice(0, 4),
    [9300, 'nn2', 'fencingAttempt', attempt('shell(ipmi)', false, 'killed')],
    [9400, 'nn2', 'fencingAttempt', attempt('shell(pdu)', true, 'exit code 0')],
    [
      9400,
      'nn2',
      'fencingAttempt',
      { ...attempt('lease', true, 'epoch 3'), otherMethods, failedMethods },
    ],
    [9500, 'nn2', 'activationEnded', { outcome: 'active' }],
    [9501, 'nn2', 'failoverEnded', { ok: true, steps: [], from: NN1 }],
  ]
  const change = roleChanges(buildEvents(rows), NODES).at(-1)
  expect(describeChange(change)).toContain(
    'fenced by the lease of its own controller and by shell(pdu). shell(ipmi) ran without reporting success',
  )
  expect(change.actions[0].text).toContain(
    'fenced nn1 by the lease: epoch 3; shell(ipmi) ran without success; shell(pdu) succeeded',
  )
})

test('the running method and its deadline explain a wait, also after a failed attempt', () => {
  const fencingStep = { waitsFor: 'shell(ipmi)', leftMs: 30_000 }
  const rows = [
    ...FENCING_FAILS,
    [12_000, 'nn2', 'fencingStarted', { target: NN1, methodCount: 2 }],
    [13_000, 'nn2', 'decision', { text: '', fencingStep }],
  ]
  expect(whyNot(buildEvents(rows))[0].reason).toContain('shell(ipmi) (until 00:00:43 UTC')
})

test.each([
  [5000, 'nn1 reported standby by itself'],
  [5100, 'nn1 was asked to step down, and did'],
])('a standby that its controller notices at %i ms is explained by: %s', (noticedAt, why) => {
  const rows = [
    ...NN1_ACTIVE,
    ...NN2_TAKES_OVER.with(1, [5022, 'nn2', 'breadcrumbRead', { own: false, names: NN1 }]),
    [5030, 'nn2', 'gracefulFenceStarted', { target: NN1 }],
    [5050, 'nn2', 'gracefulFenceEnded', { target: NN1, ok: true }],
    [noticedAt, 'nn1', 'stateMismatch', { reported: 'standby' }],
  ].sort(([one], [other]) => one - other)
  expect(roleChanges(buildEvents(rows), NODES).at(-1).why).toContain(why)
})

test('controllers that fail in turn make one change, also if the loser notices the lock first', () => {
  const rows = [
    ...NN1_ACTIVE,
    ...FENCING_FAILS,
    [9400, 'nn1', 'lockAcquired'],
    [9500, 'nn1', 'retryScheduled', RETRY],
    [11_000, 'nn1', 'lockHeldByOther'],
    [11_001, 'nn2', 'lockAcquired'],
    [11_300, 'nn2', 'failoverEnded', { ok: true, steps: [] }],
  ]
  expect(roleChanges(buildEvents(rows), NODES).map(({ endedAt }) => endedAt)).toEqual([10, 11_300])
})

const BUSY_SINCE_10_S = [22_000, 'nn1', 'silenceJudged', { ...SILENCE, silentMs: 12_000 }]
const NOT_RESPONDING = { from: 'healthy', to: 'notResponding', cause: SILENT }
const FROZEN = [60_000, 'nn1', 'leaseChanged', CUT_OFF]
const takeover = (stepDown = { ok: true }, method = 'lease') => [
  [61_000, 'nn2', 'lockAcquired'],
  [61_001, 'nn2', 'breadcrumbRead', { own: false, names: NN1 }],
  [66_000, 'nn2', 'gracefulFenceEnded', { target: NN1, ...stepDown }],
  ...(stepDown.ok ? [] : [[67_000, 'nn2', 'fencingAttempt', attempt(method, true, 'done')]]),
  [70_000, 'nn2', 'activationEnded', { outcome: 'active' }],
  [70_000, 'nn2', 'failoverEnded', { ok: true, steps: [], from: NN1 }],
]

test.each([
  [
    'a silence that the health check reports before a freeze',
    [[55_000, 'nn1', 'healthChanged', { ...NOT_RESPONDING, silentMs: 45_000 }], FROZEN],
    `nn1 did not respond: ${SILENT}`,
    60_000,
  ],
  ['a silence that goes on at a freeze', [BUSY_SINCE_10_S, FROZEN], 'nn1 did not respond', 60_000],
  [
    'a silence that an operator ends',
    [
      BUSY_SINCE_10_S,
      [50_000, 'nn2', 'gracefulFailoverRequested', { caller: 'ann' }],
      [50_001, 'nn1', 'cedeRequested', { periodMs: 10_000, caller: 'hdfs' }],
      [50_002, 'nn1', 'standbyStarted'],
    ],
    'nn1 did not respond; then ann asked for a failover to nn2',
    60_000,
  ],
  [
    'a step-down that silences the NameNode until it is fenced',
    [
      [50_000, 'nn2', 'gracefulFailoverRequested', { caller: 'ann' }],
      [50_001, 'nn1', 'cedeRequested', { periodMs: 10_000, caller: 'hdfs' }],
      [50_002, 'nn1', 'standbyStarted'],
      [60_000, 'nn1', 'healthConnectionEnded', { how: 'end', silentMs: 10_600 }],
      [60_005, 'nn1', 'healthChanged', { ...NOT_RESPONDING, cause: REFUSED }],
    ],
    'ann asked for a failover to nn2',
    20_600,
  ],
  [
    'a freeze after a silence that has ended',
    [BUSY_SINCE_10_S, [30_000, 'nn1', 'silenceEnded', { silentMs: 20_000 }], FROZEN],
    'the controller of nn1 froze it: nobody answers',
    13_500,
  ],
  [
    'a freeze that silences the NameNode',
    [FROZEN, [60_900, 'nn1', 'healthChanged', { ...NOT_RESPONDING, silentMs: 1_900 }]],
    'the controller of nn1 froze it: nobody answers',
    13_500,
  ],
  [
    'a standstill that the health check has noticed too',
    [
      [55_000, 'nn1', 'healthChanged', { ...NOT_RESPONDING, silentMs: 46_000 }],
      [60_000, 'nn1', 'decision', { text: '', standstillMs: 50_000 }],
    ],
    'nn1 was entirely silent for 50.0 s, as in a garbage collection',
    60_000,
  ],
])('the history gives the first cause and the whole outage for %s', (_, rows, why, durationMs) => {
  const events = buildEvents([...NN1_ACTIVE, ...rows, ...takeover()])
  // A record needs none of the earlier events, which the event file may have dropped.
  const recorded = addOutages(events).filter(({ kind }) => kind !== 'silenceJudged')
  for (const stored of [events, recorded]) {
    expect(roleChanges(stored, NODES).at(-1)).toMatchObject({ why, withoutActive: { durationMs } })
  }
})

test.each([
  ['hostSilent', 'lease', true],
  [undefined, 'shell(power-off)', true],
  [undefined, 'sshfence', false],
  ['portClosed', 'shell(power-off)', false],
])('after "%s" and %s, a warning of waiting applications is %s', (unreached, method, isWarned) => {
  const text = lastChange([...NN1_ACTIVE, ...takeover({ ok: false, unreached }, method)])
  expect(/without the client agent .* \(until 00:03:10 UTC\)/.test(text)).toBe(isWarned)
})

test.each([
  ['during the takeover', 60_000, 'the host of nn1 was down or cut off'],
  ['before its lock expires', 8000, expect.stringMatching(/^the controller of nn1 was away/)],
])('a refusal after a boot of the old host %s is not the cause', (_, bootAt, why) => {
  const rows = [
    ...NN1_ACTIVE,
    ...FENCING_FAILS.slice(0, 2),
    [9100, 'nn2', 'gracefulFenceEnded', { target: NN1, ok: false, unreached: 'hostSilent' }],
    [bootAt, 'nn1', 'controllerStarted'],
    [
      bootAt + 5,
      'nn1',
      'healthChanged',
      { from: 'initializing', to: 'notResponding', cause: REFUSED },
    ],
    [80_000, 'nn2', 'activationEnded', { outcome: 'active' }],
    [80_001, 'nn2', 'failoverEnded', { ok: true, steps: [], from: NN1 }],
  ]
  const events = buildEvents(rows).toSorted((a, b) => a.at - b.at)
  expect(roleChanges(events, NODES).at(-1)).toMatchObject({ from: 'nn1', to: 'nn2', why })
})
