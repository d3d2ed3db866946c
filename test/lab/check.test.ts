import { expect, test } from 'vitest'
import { check } from './check.ts'
import type { History } from './history.ts'
import { formatPrices, formatTable, formatViolations } from './results.ts'
import { parseSchedule } from './schedule.ts'

const { setup } = parseSchedule('setup fencing=sshfence')

/* These helpers take times in seconds. */
function strike(from, to, failure, statusExitCode?) {
  const [step] = parseSchedule(`setup\nat ${from}s for ${to - from}s: ${failure}`).steps
  const status = { at: (from - 4) * 1000, exitCode: statusExitCode, text: 'nn2 can take over' }
  return { step, from: from * 1000, to: to * 1000, status }
}
const active = (nameNode, from, to) => ({ nameNode, from: from * 1000, to: to * 1000 })
const ended = (part, at) => ({ part, at: at * 1000, exitCode: 1 })
const application = more => ({
  applications: [
    { name: 'default', waits: [], marks: [], reads: [], failed: [], lost: [], ...more },
  ],
})
const waits = (...pairs) =>
  application({ waits: pairs.map(([from, to]) => ({ from: from * 1000, to: to * 1000 })) })

const history = (more): History => ({
  strikes: [],
  active: [active('nn1', -4, 60)],
  endings: [],
  repairedAt: 50_000,
  servedAt: 51_000,
  ...application({}),
  ...more,
})

const FAILOVER = [active('nn1', -4, 0), active('nn2', 12, 60)]
const BOTH = [active('nn1', -4, 30), active('nn2', 12, 60)]
const STALE = application({ marks: [1_000, 15_000], reads: [[20_000, 1]] })
const UNFENCED = [strike(0, 25, 'kill zkfc1'), strike(1, 50, 'cut host1 all')]

test.for([
  ['a lost change', ['lost'], application({ lost: ['marks 0'], marks: [0], reads: [[9, 0]] })],
  [
    'a rename whose source is lost',
    ['lostSource'],
    application({ failed: ['renames 1 2 java.io.IOException: rename failed'] }),
  ],
  ['a read that misses an acknowledged change', ['stale'], STALE],
  ['a read during a change', [], application({ marks: [20_100], reads: [[20_000, 0]] })],
  ['two active NameNodes', ['twoActive'], { active: BOTH }],
  ['two active NameNodes within a limit', [], { active: BOTH, strikes: UNFENCED, ...STALE }],
  [
    'two active NameNodes long after the controller is back',
    ['twoActive'],
    { active: [active('nn1', -4, 45), active('nn2', 12, 60)], strikes: UNFENCED },
  ],
  [
    'two active NameNodes although sshfence could work',
    ['twoActive'],
    { active: BOTH, strikes: [strike(0, 40, 'kill zkfc1'), strike(0, 25, 'stop sshd1')] },
  ],
  [
    "two active NameNodes while only the new one's controller is down",
    ['twoActive'],
    { active: BOTH, strikes: [strike(0, 40, 'kill zkfc2'), strike(1, 50, 'cut host1 all')] },
  ],
  ['a late recovery', ['noRecovery'], { servedAt: 150_000 }],
  ['no recovery', ['noRecovery'], { unsettled: 'nn1 does not answer' }],
  ['a promise without a takeover', ['brokenPromise'], { strikes: [strike(0, 20, 'kill nn1', 0)] }],
  ['a promise that is kept', [], { strikes: [strike(0, 20, 'kill nn1', 0)], active: FAILOVER }],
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
  ['a NameNode that ends for nothing', ['needlessEnd'], { endings: [ended('nn1', 12)] }],
  ['a standby that ends', ['needlessEnd'], { endings: [ended('nn2', 12)] }],
  ['a NameNode that ends and is replaced', [], { endings: [ended('nn1', 11)], active: FAILOVER }],
  [
    'a NameNode that ends under Hadoop too',
    [],
    { endings: [ended('nn1', 12)] },
    { endings: [ended('nn1', 20)] },
  ],
  ['a clearly longer wait', ['longerWait'], waits([0, 20], [25, 45]), waits([0, 20])],
  ['a slightly longer wait', [], waits([0, 30], [1, 30]), waits([0, 20])],
  ['a longer wait during a pause', [], { ...waits([0, 40]), strikes: [strike(0, 40, 'pause')] }],
])('the checker judges %s as %j', ([, kinds, baton, hadoop = {}]) => {
  expect(check(setup, history(baton), history(hadoop)).map(({ kind }) => kind)).toEqual(kinds)
})

function result(name, controllers, more) {
  const schedule = `setup\nat 0s for 5s: kill ${name}`
  const cost = { commit: 'abc', load: 3, cpuMs: 20_000, wallMs: 60_000 }
  return { name, schedule, controllers, ...cost, history: history(more) }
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
  const replaced = { endings: [ended('nn1', 11)], active: FAILOVER, ...waits([0, 12]) }
  const prices = formatPrices([
    result('zk1', 'baton', replaced),
    result('zk1', 'java', waits([0, 30])),
    result('zk2', 'baton', replaced),
    result('zk2', 'java', { active: FAILOVER }),
  ])
  expect(prices).toEqual([expect.stringMatching(/^zk1: .* ended nn1, .* 12\.0 s.* 30\.0 s$/)])
})

test('the table adds up the first runs of the schedules that ran under both controllers', () => {
  const table = formatTable([
    result('nn1', 'baton', waits([0, 3])),
    result('nn1', 'java', { active: BOTH, ...application({ lost: ['a', 'b'] }) }),
    result('nn1', 'baton', waits([0, 50])),
    result('nn2', 'baton', { endings: [ended('nn1', 5)], ...waits([0, 4]) }),
    result('nn2', 'java', waits([0, 9])),
    result('zk1', 'baton', waits([0, 50])),
  ])
  expect(table).toContain("| Hadoop's | 2 | 2 | 18.0 s | 0 | 9.0 s |")
  expect(table).toContain("| Baton's | 2 | 0 | 0.0 s | 1 | 7.0 s |")
})
