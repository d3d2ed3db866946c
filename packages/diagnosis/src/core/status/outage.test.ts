import { judgeTakeover } from '@baton/zkfc'
import { expect, test } from 'vitest'
import { completeReport } from '../../../test/controller-report.ts'
import { asPiped } from '../../../../runtime/test/as-piped.ts'
import { withEvidence } from './evidence/evidence.ts'
import { findExitDuringScript } from '../../collector/name-nodes/exit-during-script.ts'
import { listCauses } from '../findings.ts'
import { CLOSED, NO_ANSWER, REFUSED } from '../facts/facts.ts'
import { buildStatus } from './verdict/status.ts'

/* The hosts h1 to h3 as seen from h2. nn1 has the lock, and nothing answers on its host. */

const NOW = 1_000_000
const tell = value => ({ kind: 'answered', value })
const ago = seconds => NOW - 1_000 * seconds
const STANDBY = { state: 'standby', readyToBecomeActive: true }
const FOLLOWER = tell({ mode: 'follower', zxid: '0x9' })
const JOURNAL = tell({ lastTxid: 9, epoch: 2, isBehind: false })
const REPORT = {
  ...{ namenodeId: 'nn2', atMs: NOW, role: 'standby', health: { state: 'healthy' } },
  ...{ session: { state: 'connected', id: '0x2' }, sessionSinceMs: ago(900) },
  nameNode: { reported: 'standby' },
}

/** `report` and `survey` change what the controller of nn2 reports, and what it has found. */
function screenOf({
  report = {},
  survey = {},
  silence = NO_ANSWER,
  lockedMs = 0,
  first = {},
  ...more
} = {}) {
  const controller = completeReport({ ...REPORT, ...report })
  const nameNode = { id: 'nn2', status: STANDBY, safeMode: '' }
  const found = { nameNode, others: [], controller, unresolved: [] }
  const breadcrumb = { ok: true, value: ['nn1'] }
  const takeover = judgeTakeover({ ...found, breadcrumb, ...survey }, true)
  const node = (n, status, answer) => ({
    ...{ id: `nn${n}`, host: `h${n}`, address: `h${n}:8020`, status },
    ...(n === 1
      ? { health: status, lastTxid: status, safeMode: status }
      : { health: tell(''), lastTxid: tell(9), safeMode: tell('') }),
    fencing: { methods: ['sshfence'], mistakes: [], failures: tell([]) },
    controller: { address: `h${n}:8019`, answer, ...(n === 2 && { takeover }) },
  })
  const members = (port, answer) =>
    [1, 2, 3].map(n => ({ address: `h${n}:${port}`, answer: n === 1 ? silence : answer }))
  const lock = {
    namenodeId: 'nn1',
    session: '0x1',
    sinceMs: lockedMs,
    controllerAddress: 'h1:8019',
  }
  const { verdict, findings } = asPiped(
    buildStatus({
      ...{ nameservice: 'ns', atMs: NOW, adviceOnRights: '', misconfigured: '' },
      ...{ sessionTimeoutMs: 10_000, healthTimeoutMs: 45_000 },
      nameNodes: [
        { ...node(1, silence, silence), ...first },
        node(2, tell(STANDBY), tell(controller)),
      ],
      election: tell({ isFormatted: true, lock, breadcrumb: 'nn1', pauses: [] }),
      coordinationServers: members(2181, FOLLOWER),
      journalNodes: members(8485, JOURNAL),
      hosts: [1, 2, 3].map(n => ({ names: [`h${n}`], isLocal: n === 2 })),
      ...more,
    }),
  )
  const shown = listCauses(findings).map(({ why, remedy }) => `${why} -> ${remedy}`)
  shown.push(...findings.flatMap(({ facts = [] }) => facts.map(({ text }) => text)))
  return [verdict.text, ...shown].join('\n')
}

const WAIT = /-> wait: nn2 takes over by itself, as soon as the lock of nn1 expires/
const silentFor = seconds => ({ silentNameNodes: [{ namenodeId: 'nn1', sinceMs: ago(seconds) }] })

test.each([NO_ANSWER, REFUSED])(
  'a lock that has outlived the session timeout has a living holder ($cause)',
  silence => {
    const screen = screenOf({ report: silentFor(30), silence })
    expect(screen.split('\n')[1]).toMatch(
      /-> do not just wait.* run baton status on h1\..* h2 and h1/,
    )
    expect(screen).not.toMatch(/takes over|kill|power|systemctl|--daemon/)
  },
)

test('no takeover is ruled out, because the silence may be a hang beside a living controller', () => {
  const screen = screenOf({ report: silentFor(30) })
  expect(screen).toContain('If it serves, no takeover comes')
  expect(screen).toMatch(/If it hangs, .* can still lose the lock, so check again in 45 s/)
})

test.each([
  ['the silence is short', { report: silentFor(15) }],
  ['the ensemble may have a new leader', { report: { ...silentFor(30), sessionSinceMs: ago(5) } }],
  [
    'the controllers have a longer timeout',
    { report: { ...silentFor(30), sessionTimeoutMs: 40_000 } },
  ],
  ['the lock is new', { report: silentFor(30), lockedMs: ago(5) }],
  ['the controller has noticed no silence', {}],
])('the lock can still expire if %s', (_, facts) => {
  const screen = screenOf(facts)
  expect(screen).toMatch(WAIT)
  expect(screen).toContain('If the lock stays longer, that controller lives')
})

const LATE_READ = { breadcrumb: { ok: false, reason: 'no answer' }, isReadLate: true }
const disconnectedFor = seconds => ({
  ...{ role: 'neutral', session: { state: 'disconnected', id: '0x2' } },
  sessionSinceMs: ago(seconds),
})

test.each([
  ['waits for its silent server', { survey: LATE_READ }],
  ['tries the other servers', { report: disconnectedFor(3) }],
  ['has a longer timeout', { report: { ...disconnectedFor(15), sessionTimeoutMs: 30_000 } }],
])('the takeover still comes while the controller of the standby %s', (_, facts) => {
  const screen = screenOf(facts)
  expect(screen).toMatch(WAIT)
  expect(screen).not.toMatch(/can take over|kill/)
})

test.each([
  ['has found no server for a session timeout', { report: disconnectedFor(11) }],
  ['may not read the breadcrumb', { survey: { breadcrumb: { ok: false, reason: 'noAuth' } } }],
  ['also has a hung disk', { survey: { ...LATE_READ, hungPath: '/data' } }],
  ['could not store the lock', { survey: { ...LATE_READ, blockingDisks: ['h3:2181'] } }],
])('no takeover is promised if the controller of the standby %s', (_, facts) => {
  expect(screenOf(facts)).not.toMatch(/takes over by itself/)
})

const serversWith = (...all) => all.map((one, at) => ({ address: `h${at + 1}:2181`, ...one }))
const COPYING = { answer: tell(null), isBlank: true, isReceivingSnapshot: true }

test('a server that receives a snapshot is making progress', () => {
  const coordinationServers = serversWith({ answer: NO_ANSWER }, COPYING, { answer: FOLLOWER })
  const screen = screenOf({ coordinationServers })
  expect(screen).toMatch(/is copying the leader's snapshot.* -> wait/)
  expect(screen).not.toContain('no leader')
})

test('nobody is told to give up data while the majority waits for a snapshot', () => {
  const blank = { answer: tell(null), isBlank: true }
  const coordinationServers = serversWith(blank, COPYING, { answer: tell(null) })
  const screen = screenOf({ coordinationServers, election: NO_ANSWER })
  expect(screen).toMatch(/-> wait: h2:2181 is copying the leader's snapshot/)
  expect(screen).not.toContain('initialize')
})

const controllerOfFirst = more => ({
  address: 'h1:8019',
  answer: tell(completeReport({ ...REPORT, namenodeId: 'nn1', ...more })),
})

test.each(['active', 'standby'])(
  'a NameNode that closes connections at its limit is not called a firewall (%s)',
  reported => {
    const first = { status: CLOSED, controller: controllerOfFirst({ nameNode: { reported } }) }
    const screen = screenOf({ first, connectionLimit: 60 })
    expect(screen).toContain(
      '-> do not restart it: it has probably reached ipc.server.max.connections',
    )
    expect(screen).toContain('ipc.server.max.connections is 60')
  },
)

test('the exit of a NameNode is shown with the fencing script that its own controller ran', () => {
  const target = { namenodeId: 'nn2' }
  const attempt = { method: 'shell(fence.sh)', durationMs: 2_000 }
  const script = { kind: 'fencingAttempt', at: 10_000, target, attempt }
  const screenAfter = at => {
    const lost = { kind: 'healthChanged', at, from: 'healthy', to: 'notResponding' }
    const controller = controllerOfFirst({ health: { state: 'notResponding' } })
    const exitDuringScript = findExitDuringScript([script, lost])
    return screenOf({ first: { status: REFUSED, controller, exitDuringScript } })
  }
  expect(screenAfter(9_000)).toContain('its own controller ran shell(fence.sh) against nn2')
  expect(screenAfter(7_000) + screenAfter(60_000)).not.toContain('fence.sh')
})

test('a controller that watches another NameNode is no witness for this one', () => {
  const conclude = namenodeId => {
    const controller = controllerOfFirst({ namenodeId, health: { state: 'notResponding' } })
    const node = { id: 'nn1', address: 'h1:8020', status: REFUSED, controller }
    const [{ status }] = withEvidence({ nameNodes: [node], coordinationServers: [] }).nameNodes
    return status.evidence.conclusion
  }
  expect([conclude('nn1'), conclude('nn2')]).toEqual(['down', undefined])
})

test('the exit of a NameNode is connected with a fencing script that still runs', () => {
  const started = { kind: 'fencingStarted', at: 8_000, target: { namenodeId: 'nn2' } }
  const step = { kind: 'decision', at: 9_000, fencingStep: { waitsFor: 'shell(fence.sh)' } }
  const lostAt = at => ({ kind: 'healthChanged', at, from: 'healthy', to: 'notResponding' })
  const found = { method: 'shell(fence.sh)', target: 'nn2' }
  expect(findExitDuringScript([started, lostAt(8_200), step])).toMatchObject(found)
  expect(findExitDuringScript([started, step, lostAt(60_000)])).toMatchObject(found)
  const restart = { kind: 'healthChanged', at: 20_000, from: 'initializing', to: 'healthy' }
  expect(findExitDuringScript([started, step, restart, lostAt(60_000)])).toBeUndefined()
  expect(findExitDuringScript([lostAt(7_000), started, step])).toBeUndefined()
})

test.each([
  ['is unreachable', NO_ANSWER, { nameNode: { reported: 'active' } }],
  ['is down', REFUSED, { health: { state: 'notResponding' } }],
])('one finding says how to end a pause if the active NameNode %s', (_, status, report) => {
  const pauses = [{ reason: 'disks', owner: 'hdfs', sinceMs: 0, untilMs: NOW + 60_000 }]
  const controller = controllerOfFirst({ ...report, pauses })
  const screen = screenOf({ first: { status, controller }, report: { pauses } })
  expect(screen.match(/baton resume/g)).toHaveLength(1)
})
