import { Configuration } from '@baton/hadoop'
import { batonCmdOnOne, inBackticks } from '@baton/hadoop/cluster-commands'
import { cmd, splitAtCommands, unmarked } from '@baton/runtime'
import { expect, test } from 'vitest'
import { buildConsoleHistory, withCompleteCommands } from './failovers.ts'

const NN1 = { namenodeId: 'nn1', address: 'nn1:8020' }
const buildEvents = rows =>
  rows.map(([at, namenodeId, kind, more]) => ({
    at,
    nameserviceId: 'ns',
    namenodeId,
    kind,
    ...more,
  }))
const historyFrom = rows => buildConsoleHistory(buildEvents(rows), { ns: ['nn1', 'nn2'] }, [])

const NN1_ACTIVE = [
  [0, 'nn1', 'lockAcquired'],
  [9, 'nn1', 'activationEnded', { outcome: 'active' }],
  [10, 'nn1', 'failoverEnded', { ok: true, steps: [] }],
]
const FENCED = [
  [5000, 'nn1', 'healthConnectionEnded', { how: 'end' }],
  [5100, 'nn1', 'healthChanged', { from: 'healthy', to: 'notResponding', cause: 'refused' }],
  [5150, 'nn2', 'lockAcquired'],
  [5160, 'nn2', 'breadcrumbRead', { own: false, names: NN1 }],
  [5200, 'nn2', 'gracefulFenceEnded', { target: NN1, ok: false, cause: 'refused' }],
  [6000, 'nn2', 'fencingEnded', { target: NN1, ok: true }],
  [6250, 'nn2', 'activationEnded', { outcome: 'active' }],
  [6252, 'nn2', 'failoverEnded', { ok: true, steps: [] }],
]

test('the phases of a failover add up to the time without an active NameNode', () => {
  const [last] = historyFrom([...NN1_ACTIVE, ...FENCED]).failovers
  expect(last).toMatchObject({ from: 'nn1', to: 'nn2', isOver: true })
  expect(last?.outage).toEqual({ durationMs: 1250, seenMs: 1250, text: '1.3 s' })
  expect(last?.why).toBe('nn1 did not respond: refused')
  const phases = last?.phases.map(({ name, durationMs }) => [name, durationMs])
  expect(phases).toEqual([
    ['seen', 100],
    ['locked', 50],
    ['fenced', 850],
    ['activated', 250],
  ])
})

test('a failed fence and the wait after it count as fencing', () => {
  const failed = [
    [5300, 'nn2', 'fencingEnded', { target: NN1, ok: false }],
    [5301, 'nn2', 'retryScheduled', { delayMs: 500, attempt: 1 }],
    [5800, 'nn2', 'lockAcquired'],
  ]
  const [last] = historyFrom([
    ...NN1_ACTIVE,
    ...FENCED.slice(0, 5),
    ...failed,
    ...FENCED.slice(5),
  ]).failovers
  expect(last.phasesText).toBe('Detection took 150 ms, fencing 850 ms, and activation 250 ms')
})

test('the outage after a lost host has an estimate, whose unseen part counts as detection', () => {
  const locked = [5150, 'nn2', 'lockAcquired', { sessionTimeoutMs: 4000 }]
  const waits = [20, 'nn2', 'lockHeldByOther']
  const [last] = historyFrom([...NN1_ACTIVE, waits, locked, ...FENCED.slice(3)]).failovers
  expect(last.outage).toMatchObject({ durationMs: 1100, estimatedMs: 5100 })
  expect(last.phasesText).toMatch(/^Detection took about 4.0 s, fencing 850 ms/)
})

test('a failover says that the lease fenced the old NameNode, and has the later kill', () => {
  const attempt = { method: 'lease', ok: true, cause: 'it has expired', output: '' }
  const rows = FENCED.toSpliced(5, 0, [5900, 'nn2', 'fencingAttempt', { target: NN1, attempt }])
  const kill = [60_000, 'nn1', 'leaseChanged', { what: 'ended', cause: 'it was replaced' }]
  expect(historyFrom([...NN1_ACTIVE, ...rows, kill]).failovers[0]).toMatchObject({
    fencing: 'nn1 was fenced by the lease of its own controller',
    clientWait: expect.stringMatching(/without the client agent .*until 00:02:06 UTC/),
    isPlanned: false,
    actions: [
      { kind: 'leaseTakeover', atMs: 5900, namenodeId: 'nn1' },
      { kind: 'kill', atMs: 60_000, text: expect.stringContaining('it was replaced') },
    ],
  })
})

test('a requested failover counts as planned until it needs fencing', () => {
  const asked = [...NN1_ACTIVE, [5000, 'nn2', 'gracefulFailoverRequested', { caller: 'hdfs' }]]
  const fencing = [5100, 'nn2', 'fencingStarted', { target: NN1, methodCount: 1 }]
  expect(historyFrom(asked).failovers[0].isPlanned).toBe(true)
  expect(historyFrom([...asked, fencing]).failovers[0].isPlanned).toBe(false)
})

test("an operator's reason never becomes a command on the page", () => {
  const reason = cmd`echo hello`
  const pause = { reason, owner: 'hdfs', sinceMs: 5100, untilMs: 9000 }
  const [{ why, steps }] = historyFrom([
    ...NN1_ACTIVE,
    [5000, 'nn2', 'gracefulFailoverRequested', { caller: 'hdfs', reason }],
    [5100, 'nn2', 'paused', { pause }],
  ]).failovers
  for (const text of [why, ...steps.map(({ what }) => what)]) {
    expect(text).toContain('echo hello')
    expect(splitAtCommands(text)).not.toContain('echo hello')
  }
})

test("a switchover is planned by the old controller's events alone, unless a failure came first", () => {
  const cede = [5200, 'nn1', 'cedeRequested', { caller: 'hdfs', periodMs: 10_000 }]
  expect(historyFrom([...NN1_ACTIVE, cede]).failovers[0].isPlanned).toBe(true)
  const failed = [...NN1_ACTIVE, FENCED[0], FENCED[1], cede]
  expect(historyFrom(failed).failovers[0].isPlanned).toBe(false)
})

test('a failover shows both the observed duration of its outage and the longest possible duration', () => {
  const hung = { from: 'healthy', to: 'notResponding', cause: 'no answer', silentMs: 900 }
  const [, , ...rest] = FENCED
  const events = [...NN1_ACTIVE, [5100, 'nn1', 'healthChanged', hung], ...rest]
  const outage = { durationMs: 2050, seenMs: 1150, text: 'at most 2.0 s' }
  expect(historyFrom(events).failovers[0]?.outage).toMatchObject(outage)
})

test('the failover list marks a failover that is unfinished, and omits the middle steps of a very long failover', () => {
  const tries = Array.from({ length: 100 }, (_, at) => [
    [9000 + at * 10, 'nn2', 'lockAcquired'],
    [9001 + at * 10, 'nn2', 'retryScheduled', { what: 'becoming active', delayMs: 9, attempt: at }],
  ]).flat()
  const [last] = historyFrom([...NN1_ACTIVE, FENCED[0], FENCED[1], ...tries]).failovers
  expect(last).toMatchObject({ from: 'nn1', to: null, isOver: false, outage: null, phases: [] })
  expect(last?.steps).toHaveLength(60)
  expect(last?.omittedCount).toBe(142)
  expect(last?.steps.at(-1)?.atMs).toBe(9991)
})

test('the periods in which each NameNode was active do not include the outages between them', () => {
  const stays = [
    [7000, 'nn2', 'lockLost'],
    [7010, 'nn2', 'lockAcquired'],
    [7020, 'nn2', 'activationEnded', { outcome: 'active' }],
    [7021, 'nn2', 'failoverEnded', { ok: true, steps: [] }],
  ]
  const nameservice = 'ns'
  expect(historyFrom([...NN1_ACTIVE, ...FENCED, ...stays]).turns).toEqual([
    { nameservice, namenode: 'nn1', fromMs: 9, untilMs: 5000 },
    { nameservice, namenode: 'nn2', fromMs: 6250, untilMs: null },
  ])
})

test('the advice on a stall and on another cluster names its nameservice', () => {
  const history = {
    failovers: [],
    gaps: [],
    stalls: [{ nameserviceId: 'b', advice: batonCmdOnOne('switchover') }],
    heard: [
      { nameservice: 'far', nameNodes: [{ advice: `run ${inBackticks(batonCmdOnOne('retry'))}` }] },
    ],
  }
  const conf = Configuration.fromEntries([['dfs.nameservices', 'a,b']])
  const { stalls, heard } = withCompleteCommands(history, conf)
  expect([stalls[0].advice, heard[0].nameNodes[0].advice].map(unmarked)).toEqual([
    'baton switchover -ns b',
    'run `baton retry -ns far`',
  ])
})

test('a handover may be planned if the old controller has left neither events nor a breadcrumb', () => {
  const waits = [20, 'nn2', 'lockHeldByOther']
  const [locked, clean] = [FENCED[2], [5160, 'nn2', 'breadcrumbRead', { own: false }]]
  const mayBePlanned = (...rows) => historyFrom([...NN1_ACTIVE, ...rows]).failovers[0].mayBePlanned
  expect(mayBePlanned(waits, locked, clean)).toBe(true)
  expect(mayBePlanned(waits, locked, FENCED[3]), 'the controller died').toBe(false)
  expect(mayBePlanned(waits, FENCED[1], locked, clean), 'the NameNode died').toBe(false)
  const restart = [5000, 'nn2', 'controllerStarted']
  expect(mayBePlanned(waits, restart, locked, clean), 'nobody waited for the lock').toBe(false)
})

test('a switchover whose target dies names that target, and not the old NameNode', () => {
  const [last] = historyFrom([
    ...NN1_ACTIVE,
    [5000, 'nn2', 'gracefulFailoverRequested', { caller: 'hdfs', reason: 'new disks\nin rack 4' }],
    [5010, 'nn1', 'standbyStarted'],
    [5020, 'nn1', 'standbyEnded', { ok: true }],
    [5030, 'nn1', 'electionLeft'],
    [5040, 'nn2', 'lockAcquired'],
    [5050, 'nn2', 'gracefulFailoverEnded', { ok: false, cause: 'It became unhealthy.' }],
    [5060, 'nn1', 'lockAcquired'],
    [5070, 'nn1', 'activationEnded', { outcome: 'active' }],
    [5071, 'nn1', 'failoverEnded', { ok: true, steps: [] }],
  ]).failovers
  expect(last).toMatchObject({ hasSteppedDown: true, target: { id: 'nn2', lockedAtMs: 5040 } })
  expect(last.text).toContain(
    '(new disks in rack 4), which failed: It became unhealthy. No NameNode',
  )
  expect(last.steps[0].what).toContain('new disks\nin rack 4')
})
