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
  }[request]
}

/** Runs a takeover, and returns its actions with their second. `after10s` changes the world. */
function run(changes) {
  const w = { ...POWER_LOSS, ...changes }
  const core = new FencingSequence(HADOOP_CONNECT_MS)
  const [due, actions, events] = [new Map(), [], []]
  let now = 0
  const later = (key, delayMs, input) => due.set(key, { key, atMs: now + delayMs, input })
  const note = text => actions.push(`${Math.floor(now / 1000)} ${text}`)
  const begin = () => later('order', 0, { kind: 'gracefulFence', id: 1, node, limitMs: 5000 })
  const end = ([ms, ok]) => later('method', ms, { kind: 'methodEnded', verdict: { ok } })
  const carryOut = {
    send: ({ request }) => {
      const [delayMs, answer] = answerTo(request, w, now)
      if (request === 'raiseEpoch') note('epoch')
      later(request, delayMs, { kind: 'answered', request, answer })
    },
    cancel: ({ request }) => due.delete(request),
    startMethod: ({ index }) => {
      note(w.methods[index])
      end(METHODS[w.methods[index]])
      if (w.declaredMs) later('limit', 500, { kind: 'limitDeclared', limitMs: w.declaredMs })
    },
    stopMethod: () => (note('stop'), end([0, false])),
    event: ({ event }) => events.push(event),
    fenced: ({ id, ok }) => {
      if (id === 1) return later('order', 0, { kind: 'runFencing', id: 2, node })
      note(ok ? 'fenced' : 'failed')
      if (--w.attemptCount > 0) begin()
    },
  }
  begin()
  while (w.attemptCount > 0 && now < 1_000_000) {
    const tick = { atMs: core.wakeAt, input: { kind: 'tick' } }
    const [next] = [...due.values(), tick].sort((one, other) => one.atMs - other.atMs)
    due.delete(next.key)
    now = next.atMs
    if (now >= 10_000) Object.assign(w, w.after10s)
    for (const effect of core.step(next.input, now)) carryOut[effect.kind]?.(effect)
  }
  return { actions: actions.join(', '), events }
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
    { attempt: { method: 'lease', ok: true }, otherMethods: ['shell(hang)'] },
  ])
})

test('a wait for safe mode does not use up the time for which the epoch is tried again', () => {
  const { actions } = run({ ...UNREADY, raiseEpoch: fail('timeout') })
  expect(actions).toMatch(/^40 shell\(true\), 40 epoch, .* 80 fenced$/)
})
