import { expect, test } from 'vitest'
import { unmarked } from '@baton/runtime'
import { completeReport } from '../../../test/controller-report.ts'
import { preflight, refused, withBusyChecks } from './preflight.ts'
import { withStepDownCheck } from './step-down.ts'

function node(id, state, more = {}) {
  return {
    id,
    address: `${id}:8020`,
    state,
    isReady: state === 'standby',
    takeover: state === 'standby' ? { isPossible: true, obstacles: [], isConfirmed: true } : null,
    isHealthy: true,
    isInSafeMode: false,
    lastTxid: 7,
    behindTxns: 0,
    controller: { address: `${id}:8019`, isAlive: true, lock: null },
    ...more,
  }
}

function status(nameNodes, more = {}) {
  const servers = ['zk1', 'zk2', 'zk3'].map(address => ({ address, mode: 'follower', zxid: '0x1' }))
  const journalNodes = ['jn1', 'jn2', 'jn3'].map(address => ({
    address,
    lastTxid: 7,
    epoch: 1,
    faults: [],
  }))
  return {
    nameservice: 'mycluster',
    atMs: 0,
    findings: [],
    nameNodes,
    hostLoss: null,
    coordinationServers: servers,
    journalNodes,
    ...more,
  }
}

const nn1 = node('nn1', 'active')
const nn2 = node('nn2', 'standby')
const pause = { reason: 'disks', owner: 'ann', sinceMs: 0, untilMs: 1 }
const error = about => ({ rule: 'x', severity: 'error', about, why: 'w', remedy: 'r' })
const down = { mode: null, zxid: null }

test.each([
  ['that automatic failover is paused', status([nn1, nn2]), [pause], 'pause'],
  [
    'that the controller of the target reports an obstacle',
    status([nn1, node('nn2', 'standby', { takeover: { obstacles: [{ kind: 'journalNodes' }] } })]),
    [],
    'takeover by nn2',
  ],
  [
    'that a running controller does not know the target',
    status([
      node('nn1', 'active', {
        controller: { isAlive: true, report: { places: [{ namenodeId: 'nn1' }] } },
      }),
      nn2,
    ]),
    [],
    'later takeover by nn1',
  ],
  [
    'that the target NameNode is unhealthy',
    status([nn1, node('nn2', 'standby', { isHealthy: false })]),
    [],
    'health of nn2',
  ],
  [
    'that the target NameNode is in safe mode',
    status([nn1, node('nn2', 'standby', { isInSafeMode: true })]),
    [],
    'safe mode of nn2',
  ],
  [
    'that the target NameNode is millions of edits behind',
    status([nn1, node('nn2', 'standby', { behindTxns: 2e6 })]),
    [],
    'edits that nn2 lacks',
  ],
  [
    'that the controller of the target NameNode is down',
    status([nn1, { ...nn2, controller: { isAlive: false } }]),
    [],
    'controller of nn2',
  ],
  [
    'that the controller of the target NameNode has not yet seen it healthy',
    status([
      nn1,
      {
        ...nn2,
        controller: {
          isAlive: true,
          report: completeReport({ health: { state: 'initializing' } }),
        },
      },
    ]),
    [],
    'controller of nn2',
  ],
  [
    'that no DataNode reaches the target NameNode',
    status([nn1, { ...nn2, dataNodeCount: 0, obstacle: { kind: 'noDataNodes' } }]),
    [],
    'DataNodes that reach nn2',
  ],
  [
    'that fencing the active NameNode would fail',
    status([nn1, nn2], { findings: [{ ...error('fencing of nn1'), fencingOf: 'nn1' }] }),
    [],
    'fencing of nn1',
  ],
  [
    'that a majority of the coordination servers is down',
    status([nn1, nn2], {
      coordinationServers: [down, down, { mode: 'x' }],
      lacksServerQuorum: true,
    }),
    [],
    'coordination servers',
  ],
])(
  'a planned failover (switchover) is blocked if the checks before it find %s',
  (_, found, pauses, name) => {
    const plan = preflight(found, undefined, pauses)
    expect(plan.checks.filter(({ isOk }) => isOk === false).map(one => one.name)).toEqual([name])
    expect(plan.isReady).toBe(false)
  },
)

test('a switchover that would end the protection of safe mode needs --force, which overrides no other check', () => {
  const safeModeRisk = { kind: 'unknownBlocks', text: 'nn2 would delete blocks' }
  const findings = [{ ...error('nn1'), rule: 'active-in-safe-mode' }]
  const found = status([nn1, { ...nn2, safeModeRisk }], { findings })
  expect(preflight(found, undefined, [])).toMatchObject({
    isReady: false,
    findings: [{ why: safeModeRisk.text, remedy: expect.stringContaining('--force') }, ...findings],
  })
  expect(preflight(found, undefined, [], { force: true }).isReady).toBe(true)
  expect(preflight(found, undefined, [pause], { force: true }).isReady).toBe(false)
})

test('a count of 0 queued reports permits a switchover only with its proof', () => {
  const safeModeRisk = { kind: 'unprovenQueue', text: 'nn2 may hold reports' }
  const found = status([nn1, { ...nn2, safeModeRisk }])
  expect(preflight(found, undefined, []).isReady).toBe(false)
  expect(preflight(found, undefined, [], { isQueueEmpty: true }).isReady).toBe(true)
  const known = status([nn1, { ...nn2, safeModeRisk: { ...safeModeRisk, kind: 'unknownBlocks' } }])
  expect(preflight(known, undefined, [], { isQueueEmpty: true }).isReady).toBe(false)
})

test("--force ends the pause for newer blocks, but no operator's pause", () => {
  const ofStop = { ...pause, namenodeId: 'nn1', cause: 'safeMode' }
  const forBlocks = { ...ofStop, hasFutureBlocks: true }
  const takeover = { obstacles: [{ kind: 'paused' }], isConfirmed: true }
  const findings = [{ ...error('nn1'), rule: 'paused' }]
  const found = status([nn1, { ...nn2, takeover }], { findings })
  const force = pauses => preflight(found, undefined, pauses, { force: true })
  expect(preflight(found, undefined, [forBlocks]).isReady).toBe(false)
  expect(force([forBlocks, forBlocks])).toMatchObject({ isReady: true, endsPause: true })
  for (const pauses of [[forBlocks, pause], [{ ...forBlocks, covered: pause }], [ofStop]])
    expect(force(pauses).isReady).toBe(false)
})

test("a lag that only the target's controller sees is named in the refusal", () => {
  const obstacle = { kind: 'lag', text: 'nn2 lacks 2000000 edits' }
  const { checks } = preflight(status([nn1, { ...nn2, isReady: false, obstacle }]), undefined, [])
  expect(checks.find(({ name }) => name === 'edits that nn2 lacks')).toMatchObject({
    shownValue: expect.stringContaining(obstacle.text),
    isOk: false,
  })
})

test('a failing fencing method does not block the switchover if another one works', () => {
  const findings = [
    {
      ...error('fencing of nn1'),
      fencingOf: 'nn1',
      rule: 'fencing-method-fails',
      severity: 'warning',
    },
  ]
  const proven = { ...nn1, fencing: { outcome: 'proven' } }
  const plan = preflight(status([proven, nn2], { findings }), undefined, [])
  expect(plan).toMatchObject({ isReady: true, findings })
  const passed = { value: 'would work', shownValue: 'the check passed', isOk: true }
  expect(plan.checks).toContainEqual({ name: 'fencing of nn1', ...passed })
})

test.each([
  ['perhaps', 'not tried', null],
  ['covered', 'by the lease; no method is proven', true],
])(
  'an untried fencing method neither "would work" nor blocks the switchover (host loss: %s)',
  (outcome, value, isOk) => {
    const untried = { ...nn1, fencing: { outcome: 'partly', isUntried: true } }
    const plan = preflight(status([untried, nn2], { hostLoss: { outcome } }), undefined, [])
    expect(plan.isReady).toBe(true)
    expect(plan.checks).toContainEqual({ name: 'fencing of nn1', value, isOk })
  },
)

test('the switchover checks describe a fencing method that does nothing in the same words as baton status', () => {
  const findings = [
    { ...error('fencing of nn1'), fencingOf: 'nn1', rule: 'fences-nothing', severity: 'warning' },
  ]
  const plan = preflight(status([nn1, nn2], { findings }), undefined, [])
  const value = 'FENCES NOTHING'
  expect(plan.checks).toContainEqual({ name: 'fencing of nn1', value, isOk: null })
})

test.each(['breadcrumb-of-other', 'active-cannot-serve'])(
  'the error %s does not block a switchover, because the switchover corrects it',
  rule => {
    const findings = [{ ...error('nn1'), rule }]
    expect(preflight(status([nn1, nn2], { findings }), undefined, []).isReady).toBe(true)
  },
)

test("a switchover is blocked if the target's controller denies access to the user", () => {
  const plan = refused(preflight(status([nn1, nn2]), undefined, []), 'Disallowed')
  expect(plan.isReady).toBe(false)
  expect(plan.findings).toMatchObject([
    { about: 'this user', why: expect.stringContaining('Disallowed') },
  ])
})

test.each([
  ['is idle', false, null, true],
  ['does not report whether it is saving its namespace', undefined, null, null],
  ['is saving its namespace', true, null, false],
  ['has not answered its controller', false, { text: 'it works' }, false],
])(
  'the step-down check blocks a switchover only if the active NameNode is known to be busy (the NameNode %s)',
  (_, isSaving, silence, isOk) => {
    const active = {
      ...nn1,
      controller: { ...nn1.controller, report: completeReport({ silence }) },
    }
    const plan = withStepDownCheck(preflight(status([active, nn2]), undefined, []), { isSaving })
    expect(plan.checks.at(-1)).toMatchObject({ name: 'step-down of nn1', isOk })
    expect(plan.isReady).toBe(isOk !== false)
  },
)

test.each([
  ["Hadoop's", 'editLogSync', false, false],
  ["Hadoop's", 'namespaceLock', false, false],
  ["Hadoop's", 'garbageCollection', false, false],
  ["Hadoop's", 'unknown', true, false],
  ["Hadoop's", 'unknown', false, true],
  ["Baton's", 'editLogSync', false, false],
  ["Baton's", 'logging', false, false],
  ["Baton's", 'groupLookups', true, true],
  ["Baton's", 'fullHeap', true, true],
])(
  'beside %s controller, a stall by %s (busy: %s) lets a switchover begin: %s. With --allow-fencing, it always does',
  (kind, cause, isBusy, isReady) => {
    const stall = { cause, durationMs: 12_000, symptom: 'kept writes waiting', why: 'why' }
    const controller = { ...nn1.controller, report: kind === "Baton's" ? completeReport({}) : null }
    const findings = [{ ...error('nn1'), rule: 'namenode-stalls' }]
    const found = status([{ ...nn1, stall, isBusy, controller }, nn2], { findings })
    const check = allowsFencing =>
      withStepDownCheck(preflight(found, undefined, []), { isSaving: false, allowsFencing })
    expect(check(false).isReady).toBe(isReady)
    expect(check(false).checks.at(-1).value).not.toBe('possible now')
    expect(unmarked(check(false).findings[0].remedy).endsWith('nn2 --allow-fencing')).toBe(!isReady)
    expect(withBusyChecks(check(true), []).isReady).toBe(true)
    expect(check(true).needsFencing === true).toBe(isBusy || !isReady)
  },
)

test('a proven hang of the active NameNode stops a switchover, unless fencing is allowed', () => {
  const found = status([nn1, nn2], { findings: [{ ...error('nn1'), rule: 'active-hangs' }] })
  expect(preflight(found, undefined, []).isReady).toBe(false)
  expect(preflight(found, undefined, [], { allowFencing: true }).isReady).toBe(true)
})

test('--allow-fencing leaves a healthy NameNode its time to step down, and overrides no other check', () => {
  const facts = { isSaving: false, allowsFencing: true }
  const plan = withStepDownCheck(preflight(status([nn1, nn2]), undefined, [pause]), facts)
  expect(plan.needsFencing).toBeUndefined()
  expect(withStepDownCheck(plan, { ...facts, isSaving: true }).isReady).toBe(false)
})

test('a switchover targets the standby with the least lag, and is not blocked by a check whose result is unknown', () => {
  const shy = { isHealthy: null, isInSafeMode: null }
  const nn3 = node('nn3', 'standby', { ...shy, behindTxns: 1 })
  const plan = preflight(
    status([nn1, node('nn2', 'standby', { behindTxns: 9 }), nn3]),
    undefined,
    [],
  )
  expect(plan).toMatchObject({ from: nn1, to: nn3, isReady: true })
})

test('a switchover is refused unless exactly one NameNode is active', () => {
  expect(preflight(status([nn2]), undefined, []).obstacle).toMatch(/^no NameNode answers as active/)
  expect(preflight(status([nn1, node('nn2', 'active')]), undefined, []).obstacle).toMatch(
    /^two NameNodes/,
  )
})

test('a switchover to a busy NameNode begins only once that NameNode has answered a call', () => {
  const plan = preflight(status([nn1, { ...nn2, isBusy: true }]), 'nn2', [])
  expect(withBusyChecks(plan, []).isReady).toBe(false)
  expect(withBusyChecks(plan, ['nn2']).isReady).toBe(true)
})

test('an observer is refused as the target, with the command that makes it a standby', () => {
  expect(preflight(status([nn1, nn2, node('nn3', 'observer')]), 'nn3', [])).toMatchObject({
    isReady: false,
    findings: [{ remedy: expect.stringContaining('-transitionToStandby --forcemanual nn3') }],
  })
})

test('a question without an answer is not shown as ok, and does not stop the switchover', () => {
  const takeover = { ...nn2.takeover, unchecked: ['the edit directories'] }
  const nodes = [
    { ...nn1, dataNodeCount: 3 },
    { ...nn2, dataNodeCount: null, takeover },
  ]
  const { checks, isReady } = preflight(status(nodes), 'nn2', [])
  expect(isReady).toBe(true)
  expect(checks).toContainEqual({
    name: 'DataNodes that reach nn2',
    value: 'not known',
    isOk: null,
  })
  expect(checks).toContainEqual({
    name: 'takeover by nn2',
    value: 'unconfirmed: its controller could not check the edit directories',
    isOk: null,
  })
})
