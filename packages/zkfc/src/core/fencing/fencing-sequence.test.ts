import { fail, succeed } from '@baton/runtime'
import { expect, test } from 'vitest'
import { FencingSequence, HADOOP_CONNECT_MS } from './fencing-sequence.ts'

/* These cases check when each step happens. The model check has the orders of events. */

const node = { nameserviceId: 'ns', namenodeId: 'nn1', host: 'h1', port: 8020, zkfcPort: 8019 }
const SILENT = { nameNodePort: 'silent', controllerPort: 'silent' }
const OPEN = { nameNodePort: 'accepts', controllerPort: 'accepts' }
const CLOSED = { nameNodePort: 'refuses', controllerPort: 'refuses' }
const FROZEN = { ...OPEN, controller: 'hasFrozen' }

/** How long each method takes, and whether it succeeds. */
const METHODS = {
  sshfence: [30_000, false],
  'sshfence(slow)': [8000, true],
  'sshfence(denied)': [6000, false],
  'shell(true)': [0, true],
  'shell(power)': [2000, true],
  'shell(hang)': [300_000, false],
  'shell(always-fail.sh)': [0, false],
}

/** Ten seconds ago, the host of nn1 lost its power. Its lease time is four seconds. */
const POWER_LOSS = {
  methods: ['sshfence'],
  host: SILENT,
  lease: { kind: 'valid', leaseMs: 4000, marksProbes: true, firstSeenMs: -10_000 },
  probeAgesMs: [10_000, 10_000],
  ownState: succeed(),
  busyUntilMs: 0,
  attemptCount: 1,
}
const HUNG = { host: FROZEN, probeAgesMs: [0, 0] }
const UNREADY = { ownState: fail('safe mode'), methods: ['shell(true)'] }

function traitsOf(text) {
  const script = text.includes('always-fail') ? 'requiresOperator' : 'runsToItsEnd'
  return {
    text,
    leasePolicy: text.startsWith('ssh') ? 'replaceable' : script,
    timeoutMs: 300_000,
    limitAfterLeaseMs: 30_000,
  }
}

/** Returns the delay of the answer to a request, and that answer. */
function answerTo(request, w, now) {
  const isSilent = w.host === SILENT
  const checkMs = isSilent ? 240 : 0
  const journal = w.journal ?? succeed({ epoch: 2, probeAgesMs: w.probeAgesMs })
  return {
    stepDown: [isSilent ? 2000 : 9000, { ok: false, isUnreachable: true }],
    oldState: w.state ? [0, { ok: true, state: w.state }] : [400, { ok: false }],
    oldHost: [checkMs, { ...w.host, atMs: now + checkMs }],
    plan: [0, { methods: w.methods.map(traitsOf) }],
    lease: [0, w.lease],
    ownState: [Math.max(0, w.busyUntilMs - now), w.ownState],
    names: [0, succeed()],
    namespace: [0, succeed()],
    journal: [0, journal],
    raiseEpoch: [w.syncMs ?? 0, w.raiseEpoch ?? journal],
    ...w.answers,
  }[request]
}

/**
 * Runs a takeover, and returns its actions with their second. `after10s` changes the world, and `at`
 * does so at other times. The lock is lost at `lockLostMs`, and `pauseMs` passes between attempts.
 */
function run(changes) {
  const w = { ...POWER_LOSS, node, pauseMs: 0, exitMs: 0, ...changes }
  const core = new FencingSequence(HADOOP_CONNECT_MS)
  const [due, actions, effects, busy] = [new Map(), [], [], []]
  let [now, id] = [0, 0]
  const later = (key, delayMs, input) => due.set(key, { key, atMs: now + delayMs, input })
  const note = text => actions.push(`${Math.floor(now / 1000)} ${text}`)
  const order = (kind, delayMs) =>
    later('order', delayMs, () => ({
      kind,
      id: (id += 1),
      node: w.node,
      limitMs: w.limitMs ?? 5000,
      breadcrumbZxid: w.zxid,
      mayStartUntilMs: now + (w.mayStartForMs ?? 0),
    }))
  const end = ([ms, ok]) => later('method', ms, () => ({ kind: 'methodEnded', verdict: { ok } }))
  const endAttempt = how => {
    note(how)
    if (--w.attemptCount > 0) order('gracefulFence', w.pauseMs)
  }
  const carryOut = {
    send: ({ request }) => {
      const [delayMs, answer] = answerTo(request, w, now)
      if (request === 'raiseEpoch') note('epoch')
      later(request, delayMs, () => ({ kind: 'answered', request, answer }))
    },
    cancel: ({ request }) => due.delete(request),
    startMethod: ({ index }) => {
      note(w.methods[index])
      end(METHODS[w.methods[index]])
      if (w.declaredMs)
        later('limit', 500, () => ({ kind: 'limitDeclared', limitMs: w.declaredMs }))
    },
    stopMethod: () => (note('stop'), end([w.exitMs, w.succeedsAtStop === true])),
    recordStepDown: () => note('stepped down'),
    fenced: result => {
      expect(result.id).toBe(id)
      if (!result.ok && id % 2 === 1) order('runFencing', w.lockCheckMs ?? 0)
      else endAttempt(result.ok ? 'fenced' : 'failed')
    },
  }
  order('gracefulFence', 0)
  later('stray', 1000, () => ({ kind: 'abortFencing', id: -1 }))
  if (w.lockLostMs)
    later('lock', w.lockLostMs, () => (endAttempt('lock lost'), { kind: 'abortFencing', id }))
  const script = Object.entries({ 10_000: w.after10s, ...w.at })
  while (w.attemptCount > 0 || due.has('method')) {
    const tick = { atMs: core.wakeAt, input: () => ({ kind: 'tick' }) }
    const [next] = [...due.values(), tick].sort((one, other) => one.atMs - other.atMs)
    due.delete(next.key)
    now = next.atMs
    if (now > 400_000) throw new Error(`the sequence does not end: ${actions.join(', ')}`)
    while (now >= script[0]?.[0]) Object.assign(w, script.shift()[1])
    for (const effect of core.step(next.input(), now)) {
      effects.push(effect)
      carryOut[effect.kind]?.(effect)
    }
    if (core.isBusy !== (busy.length % 2 === 1)) busy.push(now)
  }
  const events = effects.flatMap(({ event }) => event ?? [])
  const results = effects.filter(({ kind }) => kind === 'fenced')
  return { actions: actions.join(', '), effects, events, results, busy }
}

const check = (_title, changes, actions) => expect(run(changes).actions).toBe(actions)
const withLease = changes => ({ lease: { ...POWER_LOSS.lease, ...changes } })
const WHOLE_LEASE = '2 sshfence, 2 epoch, 7 stop, 7 fenced'

test.each([
  ['is silent for longer than its lease', {}, '0 sshfence, 0 epoch, 0 stop, 0 fenced'],
  [
    'renewed its lease 4 s ago',
    withLease({ firstSeenMs: -4000 }),
    '1 sshfence, 1 epoch, 1 stop, 1 fenced',
  ],
  [
    'probed a JournalNode 2 s ago',
    { probeAgesMs: [10_000, 2000] },
    '2 sshfence, 2 epoch, 5 stop, 5 fenced',
  ],
  [
    'probes again just before the new epoch',
    { raiseEpoch: succeed({ epoch: 2, probeAgesMs: [0, 0] }) },
    '0 sshfence, 0 epoch, 5 stop, 5 fenced',
  ],
  ['uses a JournalNode of Hadoop', { probeAgesMs: [10_000, undefined] }, WHOLE_LEASE],
  ['does not mark its probes', withLease({ marksProbes: false }), WHOLE_LEASE],
  ['has renewed its lease unseen', withLease({ firstSeenMs: undefined }), WHOLE_LEASE],
  ['confirms the freeze', HUNG, '5 sshfence, 5 epoch, 10 stop, 10 fenced'],
  [
    'has not frozen its NameNode',
    { host: { ...OPEN, controller: 'hasNotFrozen' } },
    '5 sshfence, 5 epoch, 35 fenced',
  ],
  ['has a stalled controller', { host: OPEN }, '5 sshfence, 35 epoch, 35 fenced'],
])('the lease counts in due time if the old host %s', check)

test.each([
  ['no controller runs', { host: { ...OPEN, controllerPort: 'refuses' } }, '5 sshfence, 35 failed'],
  [
    "Hadoop's controller runs",
    { host: { ...OPEN, controller: 'hasNoLease' } },
    '5 sshfence, 35 failed',
  ],
  [
    'a person is to decide',
    { methods: ['shell(always-fail.sh)'] },
    '0 shell(always-fail.sh), 0 failed',
  ],
])('the epoch stays and the lease does not count if %s', check)

test.each([
  ['the lease needs no method', { methods: [] }, '0 epoch, 0 fenced'],
  [
    'a script still runs against a silent host',
    { methods: ['sshfence', 'shell(power)'] },
    '0 sshfence, 0 epoch, 0 stop, 0 shell(power), 2 fenced',
  ],
  [
    'sshfence may finish on a host that answers, so that no power switch follows',
    { ...HUNG, methods: ['sshfence(slow)', 'shell(power)'] },
    '5 sshfence(slow), 5 epoch, 13 fenced',
  ],
  [
    'a script does not shorten the wait for the lease',
    { ...HUNG, methods: ['shell(true)'] },
    '5 shell(true), 5 epoch, 10 fenced',
  ],
  [
    'a script counts at once if the NameNode is gone',
    { host: { ...OPEN, nameNodePort: 'refuses' }, methods: ['shell(true)'] },
    '5 shell(true), 5 fenced',
  ],
  [
    'no further method runs against a standby',
    { host: OPEN, methods: ['sshfence', 'shell(power)'], after10s: { state: 'standby' } },
    '5 sshfence, 10 stop, 10 failed',
  ],
  [
    'no power switch follows if the NameNode has returned as a standby just before sshfence fails',
    {
      host: OPEN,
      state: 'active',
      lease: { kind: 'off' },
      lockCheckMs: 100,
      methods: ['sshfence(denied)', 'shell(power)'],
      at: { 11_050: { state: 'standby' } },
    },
    '5 sshfence(denied), 11 failed',
  ],
  [
    'a script is stopped 30 s after the lease has fenced, and no other follows on a host that answers',
    { ...HUNG, methods: ['shell(hang)', 'shell(power)'] },
    '5 shell(hang), 5 epoch, 40 stop, 40 fenced',
  ],
  [
    'a script gets no more time if the host reboots after the lease has fenced',
    { methods: ['shell(hang)'], after10s: { host: CLOSED } },
    '0 shell(hang), 0 epoch, 30 stop, 30 fenced',
  ],
  [
    'a script gets the time that it declares',
    { methods: ['shell(hang)'], declaredMs: 90_000 },
    '0 shell(hang), 0 epoch, 90 stop, 90 fenced',
  ],
  [
    'without a lease, a script runs to its end',
    { methods: ['shell(hang)'], lease: { kind: 'off' } },
    '2 shell(hang), 302 failed',
  ],
])('%s', check)

test.each([
  [
    "waits as long as Hadoop's, and then for the lease",
    { ...UNREADY, probeAgesMs: [0] },
    '40 shell(true), 40 epoch, 45 fenced',
  ],
  ['spares a host that returns', { ...UNREADY, after10s: { host: FROZEN } }, '10 failed'],
  ['acts as soon as it can', { busyUntilMs: 14_000 }, '14 epoch, 14 sshfence, 14 stop, 14 fenced'],
  [
    'waits once for all attempts',
    { ...UNREADY, methods: ['sshfence'], attemptCount: 2 },
    '40 sshfence, 70 failed, 70 sshfence, 100 failed',
  ],
  [
    'does not take an unread lease for none',
    { methods: ['shell(true)'], lease: { kind: 'unknown' }, after10s: withLease({}) },
    '10 shell(true), 10 epoch, 10 fenced',
  ],
  [
    'trusts a script if the JournalNodes refuse it for 40 s',
    { ...HUNG, methods: ['shell(true)'], journal: fail('denied') },
    '5 shell(true), 45 fenced',
  ],
])('a successor that cannot take over yet %s', check)

test('the events name the running method with its time limit, and every method that has acted', () => {
  const { events } = run({ ...HUNG, methods: ['shell(hang)'] })
  expect(events).toMatchObject([
    { kind: 'fencingStarted' },
    { fencingStep: { waitsFor: 'shell(hang)', hasLeaseFenced: false, leftMs: 299_000 } },
    { fencingStep: { waitsFor: 'shell(hang)', hasLeaseFenced: true, leftMs: 30_000 } },
    { attempt: { method: 'shell(hang)', ok: false, timedOut: true } },
    {
      attempt: { method: 'lease', ok: true },
      otherMethods: ['shell(hang)'],
      failedMethods: ['shell(hang)'],
    },
  ])
})

test('a wait for safe mode does not use up the time for which the epoch is tried again', () => {
  const { actions } = run({ ...UNREADY, raiseEpoch: fail('timeout') })
  expect(actions).toMatch(/^40 shell\(true\), 40 epoch, .* 80 fenced$/)
})

const NO_LEASE = { lease: { kind: 'off' } }
const BOTH = { methods: ['sshfence', 'shell(power)'] }
const DENIED = { methods: ['sshfence(denied)'] }
const IN_SAFE_MODE = { ownState: fail('safe mode') }
const NO_CONTROLLER = { ...OPEN, controllerPort: 'refuses' }
const LOST_NAME = { answers: { names: [0, fail('unknown host')] } }

test.each([
  [
    'the NameNode steps down',
    { host: OPEN, answers: { stepDown: [1000, { ok: true }] } },
    '1 stepped down, 1 fenced',
  ],
  ['this controller must not fence', { answers: { plan: [0, { ok: false }] } }, '0 failed'],
  [
    'the NameNode has stepped down while the methods were read',
    {
      host: OPEN,
      state: 'standby',
      answers: { plan: [1000, { methods: [traitsOf('sshfence')] }] },
    },
    '6 failed',
  ],
  [
    'the host returns together with the name servers',
    { ...LOST_NAME, at: { 10_100: { host: FROZEN, answers: {} } } },
    '10 failed',
  ],
  [
    'the host returns just before a slow answer',
    { busyUntilMs: 10_050, after10s: { host: FROZEN } },
    '10 failed',
  ],
])('no method runs if %s', check)

test.each([
  ['a method succeeds', { methods: ['sshfence(slow)'] }, '5 sshfence(slow), 5 epoch, 25 fenced'],
  [
    'the NameNode steps down late',
    { after10s: { state: 'standby' } },
    '5 sshfence, 5 epoch, 10 stop, 25 failed',
  ],
  [
    'the old controller dies',
    { ...DENIED, after10s: { host: NO_CONTROLLER } },
    '5 sshfence(denied), 5 epoch, 25 failed',
  ],
])('an attempt awaits its new epoch, and says so, if %s', (_, changes, expected) => {
  const { actions, events } = run({ ...HUNG, syncMs: 20_000, ...changes })
  expect(actions).toBe(expected)
  expect(events.findLast(event => event.fencingStep).fencingStep.waitsFor).toBe('the JournalNodes')
})

test.each([
  [
    'raises no epoch after it has lost a name during a method',
    { host: OPEN, after10s: LOST_NAME },
    '5 sshfence, 35 failed',
  ],
  [
    'holds back the next method if it becomes unready',
    { ...BOTH, ...NO_LEASE, after10s: IN_SAFE_MODE },
    '2 sshfence, 40 shell(power), 42 fenced',
  ],
  [
    'goes on once it has raised the epoch',
    { ...BOTH, probeAgesMs: [0], at: { 3000: IN_SAFE_MODE } },
    '2 sshfence, 2 epoch, 7 stop, 7 shell(power), 9 fenced',
  ],
  [
    'holds back without the JournalNodes',
    { ...DENIED, journal: fail('down') },
    '40 sshfence(denied), 46 failed',
  ],
  [
    'needs no JournalNodes without a lease',
    { ...DENIED, ...NO_LEASE, journal: fail('down') },
    '2 sshfence(denied), 8 failed',
  ],
  [
    'does not hold back on a host that answers',
    { ...UNREADY, ...HUNG },
    '5 shell(true), 5 epoch, 10 fenced',
  ],
  [
    'stops holding back when the NameNode is gone',
    { ...UNREADY, after10s: { host: CLOSED } },
    '10 shell(true), 10 epoch, 10 fenced',
  ],
  [
    'gives the JournalNodes 40 s anew after they have answered',
    {
      ...UNREADY,
      journal: fail('down'),
      after10s: { journal: undefined },
      at: { 30_000: { journal: fail('down') } },
    },
    '40 shell(true), 70 fenced',
  ],
  [
    'trusts a script after 40 s without the namespace',
    { ...HUNG, methods: ['shell(true)'], answers: { namespace: [0, fail('denied')] } },
    '5 shell(true), 45 fenced',
  ],
])('the successor %s', check)

// The first attempt holds back until 40 s, and fails at 46 s.
test.each([
  ['goes on in the next attempt', { pauseMs: 39_000 }, 85],
  ['goes on after a lost lock', { lockLostMs: 20_000 }, 40],
  ['begins anew after a long pause', { pauseMs: 40_000 }, 126],
  ['begins anew after another controller has held the lock', { after10s: { zxid: 2 } }, 86],
  ['begins anew for another NameNode', { after10s: { node: { ...node, host: 'h3' } } }, 86],
  [
    'begins anew in a second outage',
    { pauseMs: 5000, after10s: { host: FROZEN }, at: { 12_000: { host: SILENT } } },
    55,
  ],
  ['goes on if the host has returned with a frozen NameNode', { after10s: { host: FROZEN } }, 40],
  [
    'begins anew if the host was back between two attempts',
    { attemptCount: 3, pauseMs: 2000, at: { 47_000: { host: OPEN }, 60_000: { host: SILENT } } },
    101,
  ],
  [
    'begins when a host that has answered falls silent',
    { host: OPEN, after10s: { host: SILENT } },
    51,
  ],
  ['begins anew after a success', { methods: ['sshfence(slow)'] }, 88],
])('the wait of an unready successor %s', (_, changes, second) => {
  const { actions } = run({ ...UNREADY, ...DENIED, attemptCount: 2, ...changes })
  expect(parseInt(actions.split(', ').findLast(action => action.includes('ssh')))).toBe(second)
})

test.each([
  [
    'the host is checked again after the methods, which may have ended its controller',
    {
      ...DENIED,
      host: { ...OPEN, controller: 'hasNotFrozen' },
      at: { 10_999: { host: NO_CONTROLLER } },
      answers: { stepDown: [5000, { ok: false }] },
    },
    '5 sshfence(denied), 5 epoch, 11 failed',
  ],
  [
    'the next method follows one that has failed',
    { ...BOTH, ...NO_LEASE, host: OPEN },
    '5 sshfence, 35 shell(power), 37 fenced',
  ],
  [
    'the lease stops sshfence if only shell(true) follows',
    { ...HUNG, methods: ['sshfence', 'shell(true)'] },
    '5 sshfence, 5 epoch, 10 stop, 10 fenced',
  ],
  [
    'the lease does not stop sshfence if any real script follows',
    { ...HUNG, methods: ['sshfence(slow)', 'shell(power)', 'shell(true)'] },
    '5 sshfence(slow), 5 epoch, 13 fenced',
  ],
  [
    'a person decides even if another method comes first',
    { methods: ['sshfence', 'shell(always-fail.sh)'] },
    '0 sshfence, 30 shell(always-fail.sh), 30 failed',
  ],
  [
    'sshfence is stopped when the host returns',
    { ...BOTH, ...NO_LEASE, after10s: { host: OPEN } },
    '2 sshfence, 10 stop, 10 failed',
  ],
  [
    'a host that was back for a moment is asked anew',
    {
      ...BOTH,
      ...NO_LEASE,
      exitMs: 2000,
      after10s: { host: OPEN },
      at: { 11_000: { host: SILENT } },
    },
    '2 sshfence, 10 stop, 12 failed',
  ],
  [
    'a stopped method must run again if the host returns unfrozen',
    { exitMs: 2000, at: { 1000: { host: OPEN } } },
    '0 sshfence, 0 epoch, 0 stop, 2 failed',
  ],
  [
    'a lease that has fenced still counts if the NameNode returns as a standby',
    { exitMs: 2000, at: { 1000: { host: OPEN, state: 'standby' } } },
    '0 sshfence, 0 epoch, 0 stop, 2 fenced',
  ],
  [
    'a script counts as soon as the NameNode is a standby',
    { ...HUNG, methods: ['shell(true)'], at: { 7000: { state: 'standby' } } },
    '5 shell(true), 5 epoch, 7 fenced',
  ],
  [
    'a script does not count if the NameNode returns active',
    { ...NO_LEASE, methods: ['shell(power)'], at: { 3000: { host: OPEN, state: 'active' } } },
    '2 shell(power), 4 failed',
  ],
  [
    'a script is stopped only while the lease counts',
    { methods: ['shell(hang)'], after10s: { host: OPEN }, at: { 50_000: { host: FROZEN } } },
    '0 shell(hang), 0 epoch, 50 stop, 50 fenced',
  ],
  [
    'a lost lock stops the method, and the next attempt awaits its exit',
    { ...DENIED, ...NO_LEASE, lockLostMs: 3000, exitMs: 4000, attemptCount: 2 },
    '2 sshfence(denied), 3 lock lost, 3 stop, 7 sshfence(denied), 13 failed',
  ],
])('%s', check)

test('the sequence is busy until its last method has exited, except while the lock is checked', () => {
  expect(run({ ...HUNG, lockLostMs: 7000, exitMs: 1000 }).busy).toEqual([0, 5000, 5000, 8000])
})

test.each([
  ['the lease is first', {}, 'sshfence canceled, lease ok'],
  ['sshfence succeeds as it is stopped', { succeedsAtStop: true }, 'sshfence ok, lease ok'],
  ['sshfence is first', { host: OPEN, methods: ['sshfence(slow)'] }, 'sshfence(slow) ok'],
  ['nobody keeps the lease', { host: NO_CONTROLLER }, 'sshfence failed, lease failed'],
  ['the lease is off', NO_LEASE, 'sshfence failed'],
  ['the lock is lost before the new epoch', { host: OPEN, lockLostMs: 7000 }, 'sshfence canceled'],
  ['the lock is lost after it', { ...HUNG, lockLostMs: 7000 }, 'lease canceled, sshfence canceled'],
])('the events say how each method has ended if %s', (_, changes, expected) => {
  const attempts = run(changes).events.flatMap(({ attempt }) => attempt ?? [])
  const inWords = ({ method, ok, isCanceled }) =>
    `${method} ${ok ? 'ok' : isCanceled ? 'canceled' : 'failed'}`
  expect(attempts.map(inWords).join(', ')).toBe(expected)
})

test.each([
  [{ waitsFor: 'the NameNode that takes over', cause: 'safe mode', leftMs: 38_760 }, UNREADY],
  [
    { waitsFor: 'the coordination service', leftMs: 37_000 },
    { lease: { kind: 'unknown' }, after10s: NO_LEASE },
  ],
  [
    { waitsFor: 'the lease to expire', leftMs: 4000 },
    { ...HUNG, methods: [] },
  ],
  [
    { waitsFor: 'the JournalNodes', cause: 'denied', leftMs: 39_000 },
    { ...HUNG, methods: ['shell(true)'], journal: fail('denied') },
  ],
])('a wait is reported after a second, with its deadline: %j', (step, changes) => {
  expect(run(changes).events.find(event => event.fencingStep).fencingStep).toEqual(step)
})

test.each([
  [{}, 'its host does not answer', false],
  [HUNG, 'no answer within 5000 ms', false],
  [
    { answers: { stepDown: [0, { ok: false, text: 'unknown host', unresolved: true }] } },
    'unknown host',
    true,
  ],
])(
  'the election learns why the NameNode has not stepped down, and what has fenced it: %#',
  (changes, why, unresolved) => {
    expect(run(changes).results).toMatchObject([
      { text: expect.stringContaining(why), unresolved },
      { text: expect.stringMatching(/^lease.*epoch 2/) },
    ])
  },
)

const WITHDRAWN = { lease: { kind: 'none', reason: 'it was withdrawn' } }
const SLOW_STEP_DOWN = { limitMs: 20_000, answers: { stepDown: [9000, { ok: false }] } }
/** While the stopped method exits, a check of the host begins that takes five seconds. */
const returnsAs = host => ({
  exitMs: 2000,
  at: { 500: { answers: { oldHost: [5000, { ...host, atMs: 5500 }] } } },
})

test.each([
  [
    'a lease that is withdrawn during the request to step down does not count',
    { ...HUNG, at: { 3000: WITHDRAWN } },
    '5 sshfence, 35 failed',
  ],
  [
    'JournalNodes that are lost during that request hold the methods back',
    { ...DENIED, at: { 100: { journal: fail('down') } } },
    '40 sshfence(denied), 46 failed',
  ],
  [
    'that request is given up when the lease of a silent host has run out',
    { ...SLOW_STEP_DOWN, probeAgesMs: [1000] },
    '4 sshfence, 4 epoch, 8 stop, 8 fenced',
  ],
  [
    'that request gets its time if the age of the lease is unknown',
    { ...SLOW_STEP_DOWN, probeAgesMs: [undefined] },
    '9 sshfence, 9 epoch, 14 stop, 14 fenced',
  ],
  [
    'a NameNode that the request has missed keeps its epoch if its port accepts',
    { ...HUNG, ...DENIED, answers: { stepDown: [1000, { ok: false, isUnreachable: true }] } },
    '1 sshfence(denied), 7 failed',
  ],
  [
    'no epoch is raised against a NameNode that has become a standby',
    { host: OPEN, methods: ['shell(power)'], at: { 6000: { state: 'standby', host: FROZEN } } },
    '5 shell(power), 7 fenced',
  ],
  [
    'no power switch follows a stopped method unless the host is still seen silent',
    { ...BOTH, ...returnsAs(OPEN) },
    '0 sshfence, 0 epoch, 0 stop, 5 failed',
  ],
  [
    'a stopped method does not count as one that has failed',
    returnsAs(OPEN),
    '0 sshfence, 0 epoch, 0 stop, 5 failed',
  ],
  [
    'a slow check of the host is awaited after a stopped method',
    returnsAs(FROZEN),
    '0 sshfence, 0 epoch, 0 stop, 5 fenced',
  ],
  [
    'no attempt holds back on a host that has always answered',
    {
      ...UNREADY,
      ...DENIED,
      host: OPEN,
      attemptCount: 2,
      at: { 6000: { state: 'standby' }, 7000: { state: undefined } },
    },
    '5 sshfence(denied), 6 stop, 6 failed, 11 sshfence(denied), 17 failed',
  ],
  [
    'nothing runs if the check of the lock fails',
    { lockCheckMs: 3000, lockLostMs: 2000 },
    '2 lock lost',
  ],
  [
    'nothing runs if the lock is lost while the NameNode is asked again',
    { host: OPEN, lockCheckMs: 1000, lockLostMs: 6200 },
    '6 lock lost',
  ],
])('%s', check)

test('no method runs if the old host and the name servers return at any time from 2 s to 2.4 s', () => {
  for (let atMs = 2000; atMs < 2400; atMs += 20) {
    expect(run({ ...LOST_NAME, at: { [atMs]: { host: FROZEN, answers: {} } } }).actions).toBe(
      '2 failed',
    )
  }
})

test.each([
  ['a silent host is fenced after a single check', { methods: [] }, 240],
  ['a frozen NameNode is fenced at the moment at which its lease expires', HUNG, 10_000],
])('%s', (_, changes, endMs) => {
  expect(run(changes).busy.at(-1)).toBe(endMs)
})

const requestsOf = changes =>
  run(changes).effects.flatMap(({ kind, request }) => (kind === 'send' ? request : []))

test('without a lease, only the NameNode is polled on a host that answers', () => {
  const others = requestsOf({ ...NO_LEASE, ...DENIED, host: OPEN }).filter(
    one => one !== 'oldState',
  )
  expect(others).toEqual(['stepDown', 'oldHost', 'lease', 'plan', 'lease'])
})

test('once the successor has asked for the epoch, it watches only the old host', () => {
  const requests = requestsOf({ ...HUNG, syncMs: 2000 })
  const later = requests.slice(requests.indexOf('raiseEpoch') + 1)
  expect(new Set(later)).toEqual(new Set(['oldHost', 'oldState']))
})

test.each([
  ['lease: it was withdrawn', 'error', { ...DENIED, ...WITHDRAWN }],
  [
    'the NameNode answers again, so',
    'info',
    { ...NO_LEASE, exitMs: 2000, at: { 3000: { host: OPEN }, 4000: { host: SILENT } } },
  ],
])('the election and the log learn why an attempt has failed: %s', (why, level, changes) => {
  const { results, effects } = run(changes)
  const text = expect.stringContaining(why)
  expect(results.at(-1)).toMatchObject({ ok: false, text })
  expect(effects.findLast(({ kind }) => kind === 'log')).toMatchObject({ level, text })
})

test.each([
  [WITHDRAWN, [{ level: 'info', text: 'The lease is not awaited: it was withdrawn' }]],
  [NO_LEASE, []],
])('the log says why a script counts alone, unless the lease is off: %j', (changes, lines) => {
  const { effects } = run({ methods: ['shell(true)'], ...changes })
  expect(effects.filter(({ text }) => text?.includes('not awaited'))).toMatchObject(lines)
})

test.each([
  ['the lease had already fenced', {}],
  ['the failover was called off', { ...HUNG, lockLostMs: 7000 }],
])('the events say that a method was canceled because %s', (why, changes) => {
  const canceled = run(changes).events.filter(({ attempt }) => attempt?.isCanceled)
  expect([...new Set(canceled.map(({ attempt }) => attempt.cause))]).toEqual([
    expect.stringContaining(why),
  ])
})

test.each([
  [
    'an epoch that keeps failing',
    { ...HUNG, methods: ['shell(true)'], raiseEpoch: fail('denied') },
    [39_000],
  ],
  [
    'a script whose lease stops counting',
    { methods: ['shell(hang)'], after10s: { host: OPEN }, at: { 35_000: { host: FROZEN } } },
    [29_000, 270_000],
  ],
])('each deadline of %s is reported once', (_, changes, leftMs) => {
  expect(
    run(changes).events.flatMap(({ fencingStep: step }) => (step ? [step.leftMs] : [])),
  ).toEqual(leftMs)
})

test.each([
  [
    'a new attempt runs its methods before the lease of a stalled controller counts',
    { ...DENIED, host: OPEN, lockLostMs: 6000, attemptCount: 2 },
    '5 sshfence(denied), 6 lock lost, 6 stop, 11 sshfence(denied), 17 epoch, 17 fenced',
  ],
  [
    'methods that have failed in an earlier attempt do not make the lease count sooner',
    { ...DENIED, host: NO_CONTROLLER, at: { 12_000: { host: OPEN } }, attemptCount: 2 },
    '5 sshfence(denied), 11 failed, 16 sshfence(denied), 22 epoch, 22 fenced',
  ],
  [
    'a new attempt does not give refusing JournalNodes another 40 s',
    {
      ...HUNG,
      methods: ['shell(true)'],
      journal: fail('denied'),
      lockLostMs: 20_000,
      attemptCount: 2,
    },
    '5 shell(true), 20 lock lost, 25 shell(true), 45 fenced',
  ],
])('%s', check)

const COLD_START = {
  host: CLOSED,
  lease: { kind: 'none' },
  methods: ['shell(always-fail.sh)'],
  answers: { stepDown: [0, { ok: false, unreached: 'portClosed' }] },
  mayStartForMs: 5000,
}

test.each([
  [
    'is not fenced if its port opens soon, although its answer then takes a while',
    { ...COLD_START, at: { 4000: { answers: { stepDown: [3000, { ok: true }] } } } },
    '7 stepped down, 7 fenced',
  ],
  [
    'is awaited only in the first attempt',
    { ...COLD_START, attemptCount: 2 },
    '5 shell(always-fail.sh), 5 failed, 5 shell(always-fail.sh), 5 failed',
  ],
  [
    'is not awaited by a controller that has long been in the election',
    { ...COLD_START, mayStartForMs: 0 },
    '0 shell(always-fail.sh), 0 failed',
  ],
  [
    'is not awaited on a silent host',
    { mayStartForMs: 5000 },
    '0 sshfence, 0 epoch, 0 stop, 0 fenced',
  ],
])('a NameNode that may start together with ours %s', check)
