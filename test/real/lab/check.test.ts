import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { check, COSTLY_FAILURES, LOST_NAME_SERVER, TOTAL_OUTAGE } from './check.ts'
import type { History } from './history.ts'
import { formatPrices, formatTable, formatViolations } from './results.ts'
import { parseSchedule } from './schedule.ts'

const schedule = parseSchedule('setup fencing=sshfence')

/* These helpers take times in seconds. */
function strike(from, to, failure, statusExitCode?) {
  const [step] = parseSchedule(`setup\nat ${from}s for ${to - from}s: ${failure}`).steps
  const status = { at: (from - 4) * 1000, exitCode: statusExitCode, text: 'nn2 can take over' }
  return { step, from: from * 1000, to: to * 1000, status }
}
const active = (nameNode, from, to) => ({
  nameNode,
  state: 'active',
  from: from * 1000,
  to: to * 1000,
})
const ended = (part, at, isKilled = false) => ({ part, at: at * 1000, exitCode: 1, isKilled })
const application = more => ({
  applications: [
    { name: 'default', waits: [], marks: [], reads: [], failed: [], lost: [], ...more },
  ],
})
const waits = (...pairs) =>
  application({ waits: pairs.map(([from, to]) => ({ from: from * 1000, to: to * 1000 })) })

const history = (more): History => ({
  strikes: [],
  transitions: [],
  periods: [active('nn1', -4, 60)],
  endings: [],
  repairedAt: 50_000,
  servedAt: 51_000,
  ...application({}),
  ...more,
})

const FAILOVER = [active('nn1', -4, 0), active('nn2', 12, 60)]
const replacedIn = (...failure) => ({
  endings: [ended('nn1', 11)],
  periods: FAILOVER,
  strikes: [strike(...failure)],
})
const frozenUntil = (to, ...strikes) => ({
  ...waits([4, to]),
  periods: [active('nn1', -4, 4), { ...active('nn1', 4, to), state: 'frozen' }],
  strikes: strikes.map(failure => strike(0, 45, failure)),
})
const BOTH = [active('nn1', -4, 30), active('nn2', 12, 60)]
const STALE = application({ marks: [1_000, 15_000], reads: [[20_000, 1]] })
const CONTENT = { at: 0, exitCode: 0, text: 'nn2 can take over', hasLease: true }
const UNFENCED = [strike(0, 25, 'kill zkfc1'), strike(1, 50, 'cut host1 host2')]

test.for([
  ['a lost change', ['lost'], application({ lost: ['marks 0'], marks: [0], reads: [[9, 0]] })],
  [
    'a rename whose source is lost',
    ['lostSource'],
    application({ failed: ['renames 1 2 java.io.IOException: rename failed'] }),
  ],
  ['a read that misses an acknowledged change', ['stale'], STALE],
  ['a read during a change', [], application({ marks: [20_100], reads: [[20_000, 0]] })],
  ['two active NameNodes', ['twoActive'], { periods: BOTH }],
  ['two active NameNodes within a limit', [], { periods: BOTH, strikes: UNFENCED, ...STALE }],
  [
    'two active NameNodes although the watchdog could act',
    ['twoActive'],
    { periods: BOTH, strikes: [strike(0, 25, 'kill zkfc1'), strike(1, 50, 'cut host1 all')] },
  ],
  [
    'two active NameNodes long after the controller is back',
    ['twoActive'],
    { periods: [active('nn1', -4, 45), active('nn2', 12, 60)], strikes: UNFENCED },
  ],
  [
    'two active NameNodes although sshfence could work',
    ['twoActive'],
    { periods: BOTH, strikes: [strike(0, 40, 'kill zkfc1'), strike(0, 25, 'stop sshd1')] },
  ],
  [
    "two active NameNodes while only the new one's controller is down",
    ['twoActive'],
    { periods: BOTH, strikes: [strike(0, 40, 'kill zkfc2'), strike(1, 50, 'cut host1 host2')] },
  ],
  ['a late recovery', ['noRecovery'], { servedAt: 150_000 }],
  ['no recovery', ['noRecovery'], { unsettled: 'nn1 does not answer' }],
  ['a promise without a takeover', ['brokenPromise'], { strikes: [strike(0, 20, 'kill nn1', 0)] }],
  ['a promise that is kept', [], { strikes: [strike(0, 20, 'kill nn1', 0)], periods: FAILOVER }],
  ['no promise and no takeover', [], { strikes: [strike(0, 20, 'kill nn1', 1)] }],
  ['a promise and a short failure', [], { strikes: [strike(0, 8, 'stop nn1', 0)] }],
  [
    'a promise and a second failure',
    [],
    { strikes: [strike(0, 20, 'kill nn1', 0), strike(1, 9, 'kill nn2')] },
  ],
  [
    'a promise despite an old problem',
    ['brokenPromise'],
    { strikes: [strike(0, 40, 'block host2 servers journal'), strike(17, 37, 'kill nn1', 0)] },
  ],
  [
    'a content status that is right',
    [],
    { before: CONTENT, after: { ...CONTENT, hasSuccessor: true } },
  ],
  [
    'a content status without a lease',
    ['silentlyOff'],
    { before: { ...CONTENT, hasLease: false } },
  ],
  [
    'a content status without a lease during a failure',
    ['silentlyOff'],
    { strikes: [{ ...strike(0, 8, 'stop nn1'), status: { ...CONTENT, hasLease: false } }] },
  ],
  [
    'a content status and a standby that fails',
    ['silentlyOff'],
    { after: { ...CONTENT, hasSuccessor: false } },
  ],
  [
    'a status that reports a missing lease',
    [],
    { after: { ...CONTENT, exitCode: 1, hasLease: false } },
  ],
  ['a status that is never content', ['falseAlarm'], { before: { ...CONTENT, exitCode: 1 } }],
  [
    'a call that fails only with the agent',
    ['agentHarm'],
    application({ name: 'agent', failed: ['marks'] }),
  ],
  ['a daemon that exits', ['crash'], { endings: [ended('jn1', 5)] }],
  [
    'a daemon that exits on a full disk',
    [],
    { endings: [ended('zk1', 5)], strikes: [strike(0, 9, 'fill server1')] },
  ],
  [
    'a controller that exits for good on a full disk',
    ['crash'],
    { endings: [{ ...ended('zkfc1', 5), exitCode: 4 }], strikes: [strike(0, 9, 'fill host1')] },
  ],
  [
    'a controller that starts without a network',
    [],
    { endings: [{ ...ended('zkfc1', 5), exitCode: 6 }], strikes: [strike(0, 9, 'cut host1 all')] },
  ],
  [
    "a controller that exits as Hadoop's does",
    [],
    { endings: [ended('zkfc2', 8)] },
    { endings: [ended('zkfc2', 9)] },
  ],
  ['a NameNode that ends for nothing', ['needlessEnd'], { endings: [ended('nn1', 12)] }],
  ['a standby that ends', ['needlessEnd'], { endings: [ended('nn2', 12)] }],
  ['a NameNode that is cut off and replaced', [], replacedIn(0, 10, 'cut host1 all')],
  ['a kill after a short cut', ['needlessEnd'], replacedIn(0, 3, 'cut host1 all')],
  ['a kill after a short suspension', ['needlessEnd'], replacedIn(0, 14, 'stop nn1')],
  [
    'a kill where a step-down would do',
    ['needlessEnd'],
    replacedIn(0, 20, 'kill zkfc1'),
    { periods: FAILOVER },
  ],
  [
    'a NameNode that ends under Hadoop too',
    [],
    { endings: [ended('nn1', 12)] },
    { endings: [ended('nn1', 20)] },
  ],
  ['a clearly longer wait', ['longerWait'], waits([0, 20], [25, 45]), waits([0, 20])],
  ['a slightly longer wait', [], waits([0, 30], [1, 30]), waits([0, 20])],
  ['a freeze while all servers are cut off', [], frozenUntil(47, 'drop servers all')],
  ['a freeze while both quorums are stopped', [], frozenUntil(47, 'stop jn', 'kill zk')],
  ['a freeze that outlasts that outage', ['longerWait'], frozenUntil(70, 'drop servers all')],
  ['a freeze while only the journal is lost', ['longerWait'], frozenUntil(47, 'stop jn')],
  ['a freeze while one host is cut off', ['longerWait'], frozenUntil(47, 'cut host1 servers')],
  [
    'a wait without a freeze in that outage',
    ['longerWait'],
    { ...frozenUntil(47, 'drop servers all'), periods: [] },
  ],
  ['a longer wait during a pause', [], { ...waits([0, 40]), strikes: [strike(0, 40, 'pause')] }],
])('the checker judges %s as %j', ([, kinds, baton, hadoop = {}]) => {
  expect(check(schedule, history(baton), history(hadoop)).map(({ kind }) => kind)).toEqual(kinds)
})

const limited = (more, measured = {}) =>
  history({
    periods: FAILOVER,
    strikes: [strike(0, 60, 'power-off host1')],
    transitions: [{ nameNode: 'nn2', kind: 'activating', at: 11_000 }],
    measurement: {
      ...{ from: -2_000, to: 45_000, isServing: true, pauseMs: 12_000, leftFrozen: [] },
      ...{ pausesMs: { default: null, agent: 13_000 }, hasAwaitedAll: false, ...measured },
    },
    ...more,
  })
const NO_FAILOVER = { periods: [active('nn1', -4, 60)], transitions: [] }
const AGAIN = [3_000, 11_000].map(at => ({ nameNode: 'nn2', kind: 'activating', at }))
const KILLED = { endings: [ended('nn1', 9, true)] }
const waited = (...pairs) =>
  limited(waits(...pairs), { to: 130_000, pausesMs: { default: 60_000 } })
const TWO_ACTIVE_EARLIER = {
  ...waited(),
  periods: [active('nn1', -100, 12), active('nn2', -100, -10), FAILOVER[1]],
}
const withTwoActive = forSeconds => ({
  ...waited(),
  periods: [active('nn1', -4, 12 + forSeconds), FAILOVER[1]],
})

test.for([
  ['failover=allowed', '', waited([0, 83]), withTwoActive(44)],
  ['failover=allowed', 'waited 120.0 s in total', waited([0, 120]), withTwoActive(44)],
  ['failover=allowed', 'waited 120.0 s in total', waited([0, 120]), withTwoActive(1)],
  ['failover=allowed', 'waited 83.0 s in total', waited([0, 83]), TWO_ACTIVE_EARLIER],
  ['failover=allowed', 'waited 120.0 s in total', waited([0, 60], [61, 121]), waited([0, 66])],
  ['failover=allowed', '', waited([0, 60], [61, 80], [130, 200]), waited([0, 60])],
  ['failover=allowed', '', waited([0, 120]), limited(waits([0, 10]))],
  ['failover=required', '', limited(KILLED)],
  ['failover=required', 'no NameNode took over', limited(NO_FAILOVER)],
  ['failover=required', 'began 2 transitions', limited({ transitions: AGAIN })],
  ['failover=required within=10', 'began after 11.0 s', limited({})],
  ['failover=never', '', limited(NO_FAILOVER, { hasKeptLock: true })],
  ['failover=never', 'nn2 changed its role', limited({}, { hasKeptLock: true })],
  ['failover=never', 'did not keep its lock', limited(NO_FAILOVER, { hasKeptLock: false })],
  ['hadoop=waits', '', limited({}), limited(NO_FAILOVER)],
  ['hadoop=waits', "Hadoop's side fails over", limited({})],
  ['hadoop=fails-over', "Hadoop's side waits", limited({}), limited(NO_FAILOVER)],
  ['', 'nn1 was healthy', limited(KILLED), limited({ endings: [ended('nn1', 9)] })],
  ['failover=allowed', 'nn1 was healthy', limited({ ...NO_FAILOVER, ...KILLED }), limited(KILLED)],
  [
    'failover=allowed',
    '',
    limited({ ...NO_FAILOVER, ...KILLED }),
    limited({ endings: [ended('nn1', 9)] }),
  ],
  ['', 'nn1 stays frozen', limited({}, { leftFrozen: ['nn1'] })],
  ['', 'active for 0.2 s', limited({ periods: [active('nn1', -4, 12.2), FAILOVER[1]] })],
  ['', 'is not served', limited({}, { isServing: false })],
  ['', 'the writer waited 20.0 s', limited({}, { pauseMs: 20_000 })],
  ['failover=allowed', '', limited({}, { pauseMs: 36_000 })],
  ['failover=allowed', 'the writer waited 37.0 s', limited({}, { pauseMs: 37_000 })],
  ['', 'a call of default failed', limited(application({ failed: ['marks'] }))],
  ['', 'default application did not work', limited({}, { hasAwaitedAll: true })],
  ['', 'agent application did not work', limited({}, { pausesMs: { agent: null } })],
  ['', "the agent's pause", limited({}, { pausesMs: { agent: 57_000 } })],
  ['', 'default lost', limited({}), limited(application({ lost: ['marks'] }))],
  ['', '', limited({}), limited(application({ name: 'repeating', lost: ['marks'] }))],
  [
    '',
    'only with the agent',
    limited({}),
    limited(application({ name: 'agent', failed: ['marks'] })),
  ],
])(
  'with the limits "%s", the checker reports "%s"',
  ([limits, text, baton, hadoop = limited({})]) => {
    const violations = check(parseSchedule(`setup\nlimits ${limits}`), baton, hadoop)
    expect(violations.map(each => each.text)).toEqual(text ? [expect.stringContaining(text)] : [])
  },
)

function result(name, controllers, more) {
  const text = `setup\nat 0s for 5s: kill ${name}`
  const cost = { commit: 'abc', load: 3, cpuMs: 20_000, wallMs: 60_000 }
  return { name, schedule: text, controllers, ...cost, history: history(more) }
}

test('a violation counts if two runs show it, and a lost change at once', () => {
  const crash = { endings: [ended('jn1', 5)] }
  const results = [{}, crash].map(more => result('zk1', 'baton', more))
  results.push(result('zk2', 'baton', crash), result('zk2', 'baton', crash))
  results.push(result('zk3', 'baton', application({ lost: ['marks 0'] })))
  expect(formatViolations(results)).toEqual([
    'zk1: jn1 exited with 1 at 5.0 s (seen once)',
    'zk2: jn1 exited with 1 at 5.0 s (confirmed)',
    'zk3: the default application lost 1: marks 0 (confirmed)',
  ])
})

test('a NameNode that Baton replaces is reported if it stays active under Hadoop', () => {
  const replaced = { ...replacedIn(0, 10, 'cut host1 all'), ...waits([0, 12]) }
  const prices = formatPrices([
    result('zk1', 'baton', replaced),
    result('zk1', 'java', waits([0, 30])),
    result('zk2', 'baton', replaced),
    result('zk2', 'java', { periods: FAILOVER }),
  ])
  expect(prices).toEqual([expect.stringMatching(/^zk1: .* ended nn1, .* 12\.0 s.* 30\.0 s$/)])
})

test('the table adds up the first runs of the schedules that ran under both controllers', () => {
  const table = formatTable([
    result('nn1', 'baton', waits([0, 3])),
    result('nn1', 'java', { periods: BOTH, ...application({ lost: ['a', 'b'] }) }),
    result('nn1', 'baton', waits([0, 50])),
    result('nn2', 'baton', { endings: [ended('nn1', 5, true)], ...waits([0, 4]) }),
    result('nn2', 'java', { endings: [ended('nn1', 20)], ...waits([0, 9]) }),
    result('zk1', 'baton', waits([0, 50])),
  ])
  expect(table).toContain("| Hadoop's | 2 | 2 | 18.0 s | 0 | 1 | 9.0 s |")
  expect(table).toContain("| Baton's | 2 | 0 | 0.0 s | 1 | 0 | 7.0 s |")
})

test('the table counts ended NameNodes by cause, apart for idle and busy clusters', () => {
  const busy = (name, kind, more) => ({
    ...result(name, kind, more),
    schedule: `setup load=busy\nkill ${name}`,
  })
  const frozen = [active('nn1', -4, 3), { ...active('nn1', 4, 20), state: 'frozen' }]
  const endings = [ended('nn1', 20, true)]
  const table = formatTable([
    result('zk1', 'baton', { endings, periods: [...frozen, active('nn2', 12, 60)] }),
    result('zk1', 'java', { endings }),
    busy('zk1', 'baton', { endings, periods: frozen }),
    busy('zk1', 'java', { endings: [{ ...ended('nn1', 20), hasLostJournal: true }] }),
    busy('zk2', 'baton', {}),
    busy('zk2', 'java', { endings: [ended('nn2', 20)] }),
  ])
  expect(table.match(/^\| (idle|busy).*/gm)).toEqual([
    "| idle | Hadoop's | 1 | 1 | 0 | 0 | 0 | 0 | 1 |",
    "| idle | Baton's | 1 | 1 | 0 | 0 | 1 | 0 | 0 |",
    "| busy | Hadoop's | 2 | 2 | 1 | 1 | 0 | 0 | 0 |",
    "| busy | Baton's | 2 | 1 | 0 | 0 | 0 | 1 | 0 |",
  ])
})

test('the checker excuses a wait or the end of a NameNode only in cases that the manual names', () => {
  const page = name =>
    readFileSync(new URL(`../../../deploy/manual/${name}`, import.meta.url), 'utf8')
  const failover = page('failover.md')
  expect(
    [...COSTLY_FAILURES, TOTAL_OUTAGE].filter(({ sentence }) => !failover.includes(sentence)),
  ).toEqual([])
  expect(page('install.md')).toContain(LOST_NAME_SERVER.sentence)
})

test.for([
  ['host1', 40, []],
  ['host1', 50, ['brokenPromise']],
  ['apart', 40, ['brokenPromise']],
])('the lookups of an activation count with dns=%s and a takeover at %i s', ([dns, at, kinds]) => {
  const lostHost = history({
    strikes: [strike(0, 30, 'power-off host1', 0)],
    periods: [active('nn1', -4, 0), active('nn2', at, 60)],
  })
  expect(check(parseSchedule(`setup dns=${dns}`), lostHost).map(({ kind }) => kind)).toEqual(kinds)
})
