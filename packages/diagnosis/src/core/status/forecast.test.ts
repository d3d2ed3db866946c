import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { completeReport } from '../../../test/controller-report.ts'
import { judgeRunning } from '../check/running-rules.ts'
import { preflight } from '../switchover/preflight.ts'
import { REFUSED } from '../facts/facts.ts'
import { buildStatus } from './verdict/status.ts'

const tell = value => ({ kind: 'answered', value })
const DENIED = { kind: 'withheld', cause: 'denied', why: 'access denied' }
const WORKING = {
  zk: tell({ mode: 'follower', zxid: '0x9' }),
  jn: tell({ lastTxid: 9, epoch: 2, isBehind: false }),
}

function nameNode(at) {
  const lease = { leaseMs: 4_000, quorum: 'same', problem: at === 1 ? '' : null }
  const report = completeReport({ lease })
  const takeover = { isPossible: true, isConfirmed: true, obstacles: [], unreached: [] }
  return {
    ...{ id: `nn${at}`, address: `nn-${at}:1`, host: `nn-${at}` },
    status: tell({ state: at === 1 ? 'active' : 'standby', readyToBecomeActive: true }),
    ...{ health: tell(''), lastTxid: tell(9), safeMode: tell('') },
    controller: { address: `nn-${at}:2`, answer: tell(report), takeover },
    fencing: { methods: ['sshfence'], mistakes: [], failures: tell([]) },
  }
}

/** In `states`, a member works (+), is down (-) or denies the caller (?). The first is beside nn1. */
function members(kind, states, isApart = false) {
  return [...states].map((state, at) => ({
    address: `${kind}-${at + 1}:1`,
    answer: { '+': WORKING[kind], '-': REFUSED, '?': DENIED }[state],
    sharesHostWith: isApart ? [] : [`nn${at + 1}`],
  }))
}

function status({ zk = '+++', jn = '+++', isApart = false, ...more }) {
  const lock = { namenodeId: 'nn1', session: '0x1', sinceMs: 0, controllerAddress: 'nn-1:2' }
  return buildStatus({
    ...{ nameservice: 'c', atMs: 0, misconfigured: '', sessionTimeoutMs: 10_000 },
    nameNodes: [1, 2].map(nameNode),
    election: tell({ isFormatted: true, lock, breadcrumb: 'nn1', pauses: [] }),
    coordinationServers: members('zk', zk, isApart),
    journalNodes: members('jn', jn, isApart),
    ...more,
  })
}

const outcomes = ({ verdict, hostLoss }) => `${verdict.outcome}/${hostLoss?.outcome ?? 'none'}`

test('the verdict and the forecast for servers and JournalNodes, beside the NameNodes or apart', () => {
  const rows = '+++ -++ +-+ ++- +-- ??? +?- ++ ++++ +++- ++++- +++-- -+++-'
    .split(' ')
    .map(states => {
      const cases = [false, true].flatMap(isApart => [
        { zk: states, isApart },
        { jn: states, isApart },
      ])
      return [states, ...cases.map(status).map(outcomes)].join(' ')
    })
  expect(rows).toMatchInlineSnapshot(`
    [
      "+++ ready/covered ready/covered ready/covered ready/covered",
      "-++ ready/covered ready/covered ready/covered ready/covered",
      "+-+ ready/nobody ready/nobody ready/covered ready/covered",
      "++- ready/nobody ready/nobody ready/covered ready/covered",
      "+-- ready/nobody notReady/none ready/covered notReady/none",
      "??? ready/covered ready/covered ready/covered ready/covered",
      "+?- ready/nobody ready/nobody ready/covered ready/covered",
      "++ ready/nobody ready/nobody ready/covered ready/covered",
      "++++ ready/covered ready/covered ready/covered ready/covered",
      "+++- ready/nobody ready/nobody ready/covered ready/covered",
      "++++- ready/covered ready/covered ready/covered ready/covered",
      "+++-- ready/nobody ready/nobody ready/covered ready/covered",
      "-+++- ready/covered ready/covered ready/covered ready/covered",
    ]
  `)
})

test.each([
  ['++-', '', true],
  ['+--', '', false],
  ['+--', 'group.1=1:2:3\nweight.1=3', true],
  ['-++', 'group.1=1:2:3\nweight.1=3', false],
  ['++-', 'group.1=1\ngroup.2=2:3', false],
])('a switchover counts the servers %s by the rule %j', (zk, weights, isOk) => {
  const sids = [1, 2, 3]
  const config = sids.map(sid => `server.${sid}=zk-${sid}:2888:3888\n`).join('') + weights
  const addresses = sids.map(sid => `zk-${sid}:1`)
  const lists = [{ part: 'server', party: 'server', addresses, rule: { config, sids } }]
  const { checks } = preflight(status({ zk, lists }), 'nn2', [])
  expect(checks.find(({ name }) => name === 'coordination servers').isOk).toBe(isOk)
})

const IN_PODS = { isApart: true, kubernetes: { namespace: 'hdfs' } }

test('in Kubernetes, a takeover is promised only while each quorum can spare any one member', () => {
  expect(status(IN_PODS).hostLoss).toMatchObject({
    outcome: 'covered',
    assumptions: [expect.stringContaining('at most one daemon of each kind')],
  })
  expect(outcomes(status({ ...IN_PODS, zk: '++++-', jn: '++++-' }))).toBe('ready/covered')
  for (const drained of [{ zk: '++-', jn: '++-' }, { zk: '-++' }, { jn: '+-+' }]) {
    const found = status({ ...IN_PODS, ...drained })
    expect(outcomes(found)).toBe('ready/perhaps')
    expect(found.hostLoss.text).toMatch(/^no takeover is promised: it is unknown which pods share/)
  }
})

test.each([
  ['zk.example.com', 'covered'],
  ['zk-1.example.com', 'covered'],
  ['zk-1.dc.example.com', 'covered'],
  ['zookeeper01.example.com', 'covered'],
  ['node1.example.com', 'perhaps'],
  ['worker-2.k8s.example.com', 'perhaps'],
  ['ip-10-0-1-5.ec2.internal', 'perhaps'],
  ['zk-pool-7f3a.c.project.internal', 'perhaps'],
  ['zookeeper', 'perhaps'],
  ['zookeeper.infra', 'perhaps'],
  ['zookeeper.infra.svc.cluster.local', 'perhaps'],
  ['zk-0.headless.infra', 'perhaps'],
  ['10.96.0.7', 'perhaps'],
])('for pods whose only coordination server is %s, the forecast is %s', (host, outcome) => {
  const coordinationServers = [{ address: `${host}:2181`, answer: WORKING.zk }]
  const { hostLoss } = status({ ...IN_PODS, coordinationServers })
  expect(hostLoss.outcome).toBe(outcome)
  expect(hostLoss.remedy ?? hostLoss.assumptions.join()).toContain('outside Kubernetes')
})

test('pods keep their promise with three coordination servers whose hosts may be nodes', () => {
  const coordinationServers = [1, 2, 3].map(at => ({
    address: `node${at}.example.com:2181`,
    answer: WORKING.zk,
  }))
  expect(outcomes(status({ ...IN_PODS, coordinationServers }))).toBe('ready/covered')
})

test('pods get no promise from a damaged quorum, whose hosts may be nodes', () => {
  const journalNodes = members('jn', '++-', true).map((one, at) => ({
    ...one,
    address: `jn${at}.example.com:1`,
  }))
  expect(outcomes(status({ ...IN_PODS, journalNodes }))).toBe('ready/perhaps')
})

test('check says that a takeover depends on a script, also if the quorums are in doubt', () => {
  const noticesOf = nameNodes => {
    const statuses = [status({ ...IN_PODS, zk: '++-', nameNodes })]
    const site = { conf: Configuration.fromEntries([]) }
    const nothing = { servers: [], zooCfgs: [], clocks: [], unreadableClocks: [], log4j: '' }
    return judgeRunning({ site, statuses, ...nothing }).filter(({ rule }) => rule === 'host-loss')
  }
  const nameNodes = [1, 2].map(nameNode)
  expect(noticesOf(nameNodes)).toEqual([])
  for (const { controller, fencing } of nameNodes) {
    controller.answer.value.lease = null
    fencing.methods = ['shell(/opt/power-off)']
  }
  expect(noticesOf(nameNodes)).toMatchObject([
    { why: expect.stringMatching(/only if shell\(\/opt\/power-off\) can fence.*which pods share/) },
  ])
})

test('beside a doubt, the forecast prefers a standby with a lease to one that needs a script', () => {
  for (const withoutLease of [1, 2]) {
    const nameNodes = [1, 2, 3].map(nameNode)
    for (const { fencing } of nameNodes) fencing.methods = ['shell(/opt/power-off)']
    nameNodes[withoutLease].controller.answer.value.lease = null
    expect(status({ ...IN_PODS, zk: '++-', nameNodes }).hostLoss).toMatchObject({
      text: expect.stringMatching(/^no takeover is promised/),
      isUnjudged: true,
    })
  }
})

test('beside a doubt, the forecast prefers a standby with a script to one that fences nothing', () => {
  const nameNodes = [1, 2, 3].map(nameNode)
  const [active, ...standbys] = nameNodes.map(({ controller }) => controller.answer.value)
  active.lease = null
  const proof = { namenodeId: 'nn1', verdict: 'unknown', detail: '', atMs: 0, workedAtMs: null }
  standbys[0].fencingProofs = [{ ...proof, method: 'shell(true)' }]
  standbys[1].fencingProofs = [{ ...proof, method: 'shell(/opt/power-off)' }]
  const { hostLoss } = status({ ...IN_PODS, zk: '++-', nameNodes })
  expect(hostLoss.text).toMatch(/^nn3 takes over only if/)
})

test('a doubt about one standby does not hide the promise of another', () => {
  const nameNodes = [1, 2, 3].map(nameNode)
  const addresses = ['jn-1:1', 'jn-2:1', 'jn-3:1']
  const unknown = { why: 'it did not answer in time', isLasting: false }
  const lists = [{ part: 'journalnode', party: 'namenode', name: 'nn2', addresses, unknown }]
  expect(status({ nameNodes, lists }).hostLoss.text).toMatch(/^nn3 takes over in about/)
})

test('a doubt about a third NameNode does not hide that a takeover depends on a script', () => {
  const nameNodes = [1, 2, 3].map(nameNode)
  for (const { fencing } of nameNodes) fencing.methods = ['shell(/opt/power-off)']
  const [active, standby, rival] = nameNodes.map(({ controller }) => controller)
  active.answer.value.lease = null
  standby.takeover.unfenceableIds = ['nn3']
  const obstacles = [{ kind: 'journal', text: 'it cannot reach the JournalNodes' }]
  rival.takeover = { isPossible: false, isConfirmed: true, mayFailWithLock: true, obstacles }
  expect(status({ nameNodes }).hostLoss.text).toMatch(
    /^nn2 takes over only if.*nn3 may get the lock/,
  )
})

test('a standby with a lease is not preferred if it loses its quorum with the active host', () => {
  const nameNodes = [1, 2, 3].map(nameNode)
  for (const { fencing } of nameNodes) fencing.methods = ['shell(/opt/power-off)']
  nameNodes[2].controller.answer.value.lease = null
  const lists = [
    { part: 'journalnode', party: 'namenode', name: 'nn2', addresses: ['jn-1:1', 'jn-2:1'] },
  ]
  expect(status({ nameNodes, lists }).hostLoss.text).toMatch(/^nn3 takes over only if/)
})

test('a bad forecast has a remedy, unless a finding has it', () => {
  expect(status({ zk: '++' }).hostLoss.remedy).toMatch(/^Add or move coordination servers/)
  expect(status({ zk: '++-' }).hostLoss.remedy).toBeUndefined()
})

/** The files name the JournalNodes 1 to 3. Those with the numbers 4 and 5 have been stopped. */
const list = (name, numbers, more = {}) => ({
  ...{ part: 'journalnode', party: 'namenode', name },
  addresses: [...numbers].map(at => `jn-${at}:1`),
  ...more,
})
const withLists = (lists, more = {}) =>
  status({
    lists: [list('nn1', '123'), ...lists],
    furtherJournalNodes: members('jn', '+++--').slice(3),
    ...more,
  })
const unread = isLasting => list('nn2', '123', { unknown: { why: 'no answer', isLasting } })
const OLD_CONTROLLER = list('nn2', '124', { party: 'zkfc' })
const NEAR_CONTROLLER = list('nn2', '', { party: 'zkfc', part: 'server', addresses: ['zk-1:1'] })

test.each([
  ['has the same list in another order', [list('nn2', '321')], 'ready/covered'],
  ['needs the JournalNode of the lost host', [list('nn2', '124')], 'ready/nobody'],
  ['does not need that JournalNode', [list('nn2', '423')], 'ready/covered'],
  ['has no majority even now', [list('nn2', '145')], 'notReady/none'],
  ['has JournalNodes of which nothing is known', [list('nn2', '178')], 'cannotTell/none'],
  ['has a controller with the old list', [list('nn2', '123'), OLD_CONTROLLER], 'ready/perhaps'],
  ['has a controller that knows only the lost server', [NEAR_CONTROLLER], 'ready/perhaps'],
  ['has not answered the question', [unread(false)], 'ready/perhaps'],
  ['hides its list from the caller', [unread(true)], 'ready/covered'],
  ['hides its list during a change', [unread(true), OLD_CONTROLLER], 'cannotTell/none'],
])('the verdict follows the list of a standby that %s', (_, lists, expected) => {
  expect(outcomes(withLists(lists))).toBe(expected)
})

test('differing lists are one finding, which names the daemons to restart', () => {
  const { findings, nameNodes } = withLists([list('nn2', '145'), OLD_CONTROLLER])
  expect(findings).toMatchObject([
    {
      severity: 'error',
      remedy: expect.stringContaining('restart nn2 and the controller of nn2. If'),
    },
    // Only the list of the standby has these silent JournalNodes.
    { rule: 'journalnode-down', about: 'jn-4:1' },
    { rule: 'journalnode-down', about: 'jn-5:1' },
  ])
  expect(nameNodes[1].takeover.isPossible).toBe(false)
})

test('a JournalNode that is being added is reported while it has no data', () => {
  const { findings } = status({ furtherJournalNodes: [{ address: 'jn-4:1', answer: tell(null) }] })
  expect(findings).toMatchObject([{ about: 'jn-4:1', why: expect.stringContaining('no data yet') }])
})

test("a dead JournalNode that only a controller's list lacks is to be started", () => {
  const { findings } = status({ jn: '++-', lists: [list('nn1', '123'), OLD_CONTROLLER] })
  expect(findings.find(({ about }) => about === 'jn-3:1').remedy).toContain('systemctl start')
})

test('nothing is promised while a standby with the old list could win the election', () => {
  const { hostLoss } = withLists([list('nn2', '123'), list('nn3', '124')], {
    nameNodes: [1, 2, 3].map(nameNode),
  })
  expect(hostLoss.text).toMatch(/^no takeover is promised: nn3 may win the election/)
})

test("a standby is lost with the active NameNode's host, except in a playground", () => {
  const nameNodes = [1, 2].map(at => ({ ...nameNode(at), sharesHostWith: ['nn1', 'nn2'] }))
  expect(outcomes(status({ nameNodes }))).toBe('ready/nobody')
  expect(outcomes(status({ nameNodes, isOneMachine: true }))).toBe('ready/covered')
})

test('controllers whose leases name different JournalNodes are advised to restart', () => {
  const nameNodes = [1, 2].map(nameNode)
  nameNodes[1].controller.answer.value.lease.quorum = 'other'
  const { remedy } = status({ nameNodes }).findings.find(({ rule }) => rule === 'host-loss')
  expect(remedy).toMatch(/^restart the controllers with the same/)
})

/** Returns NameNodes of which the last one's controller does not reach the members with these addresses. */
function notReaching(addresses, ids = [1, 2]) {
  const nameNodes = ids.map(nameNode)
  nameNodes.at(-1).controller.takeover.unreached = addresses.map(address => ({
    part: address.startsWith('zk') ? 'server' : 'journalnode',
    address,
  }))
  return nameNodes
}

test.each([
  [['jn-3:1'], 'nobody', /only 1 of 3 JournalNodes are available to nn2/],
  [['zk-3:1'], 'perhaps', /zk-3:1 is not reached by the controller of nn2/],
  [['zk-2:1', 'zk-3:1'], 'perhaps', /^no takeover is promised/],
  [['jn-1:1', 'zk-1:1'], 'covered', /^nn2 takes over/],
])('if the standby does not reach %j, the forecast is %s', (addresses, outcome, text) => {
  const { verdict, hostLoss, findings } = status({ nameNodes: notReaching(addresses) })
  expect(verdict.outcome).toBe('ready')
  expect([hostLoss.outcome, hostLoss.remedy]).toEqual([outcome, undefined])
  expect(hostLoss.text).toMatch(text)
  const { why } = findings.find(({ rule }) => rule === 'standby-link-blocked')
  for (const address of addresses) expect(why).toContain(address)
})

test('a member that is down for this host too is no blocked link', () => {
  const nameNodes = notReaching(['jn-1:1', 'zk-1:1'])
  expect(status({ nameNodes, zk: '-++', jn: '-++' }).findings).toEqual(
    status({ zk: '-++', jn: '-++' }).findings,
  )
})

test('a blocked link is found even if the controller has another name for the member', () => {
  const nameNodes = notReaching(['10.0.0.3:1'])
  const journalNodes = [3, 2, 1].map(at => `10.0.0.${at}:1`)
  nameNodes[1].controller.answer.value.members = { journalNodes, servers: [] }
  const addresses = [3, 2, 1].map(at => `jn-${at}:1`)
  const lists = [{ part: 'journalnode', party: 'zkfc', name: 'nn2', addresses }]
  expect(outcomes(status({ nameNodes, lists }))).toBe('ready/nobody')
})

test('a third NameNode that would win the lock without its JournalNodes withdraws the promise', () => {
  const { hostLoss } = status({ nameNodes: notReaching(['jn-2:1'], [1, 2, 3]) })
  expect(hostLoss.text).toMatch(/^no takeover is promised: nn3 may win the election/)
})

test('a controller that does not check its links keeps its promise under a named assumption', () => {
  const nameNodes = [1, 2].map(nameNode)
  delete nameNodes[1].controller.takeover.unreached
  expect(status({ nameNodes }).hostLoss).toMatchObject({
    outcome: 'covered',
    assumptions: [expect.stringContaining('nn2 does not check its links')],
  })
})

test.each([
  ['nameDirectories', 'repair that disk'],
  ['localSegment', 'add .corrupt'],
  ['journalWebPorts', 'connect to these ports'],
  ['upgrade', '-bootstrapStandby'],
  ['electionAcl', 'setAcl'],
  ['breadcrumbAcl', 'setAcl'],
])('a switchover refuses a standby with the obstacle %s, and names the remedy', (kind, remedy) => {
  const nameNodes = [1, 2].map(nameNode)
  const obstacles = [{ kind, text: 'nn2 would fail' }]
  Object.assign(nameNodes[1].controller.takeover, { isPossible: false, obstacles })
  const found = status({ nameNodes })
  expect(outcomes(found)).toBe('notReady/none')
  expect(preflight(found, 'nn2', [], { force: true, allowFencing: true })).toMatchObject({
    isReady: false,
    findings: [{ remedy: expect.stringContaining(remedy) }],
  })
})

test.each([
  [['breadcrumbAcl'], true],
  [['breadcrumbAcl', 'journalNodes'], false],
  [['electionAcl'], false],
])('a switchover without fencing agrees to the obstacles %j: %s', (kinds, isReady) => {
  const nameNodes = [1, 2].map(nameNode)
  const obstacles = kinds.map(kind => ({ kind, text: 'nn2 would fail' }))
  Object.assign(nameNodes[1].controller.takeover, { isPossible: false, obstacles })
  expect(preflight(status({ nameNodes }), 'nn2', [])).toMatchObject({ isReady })
})

test('a closed breadcrumb does not hide a lag that only the controller knows', () => {
  const nameNodes = [1, 2].map(nameNode)
  nameNodes[0].lastTxid = REFUSED
  const obstacles = ['breadcrumbAcl', 'lag'].map(kind => ({ kind, text: 'nn2 would fail' }))
  Object.assign(nameNodes[1].controller.takeover, { isPossible: false, obstacles })
  const { isReady, checks } = preflight(status({ nameNodes }), 'nn2', [])
  expect(isReady).toBe(false)
  expect(checks.filter(({ isOk }) => isOk === false)).toMatchObject([
    { name: 'state of nn2' },
    { name: 'edits that nn2 lacks' },
  ])
  expect(preflight(status({ nameNodes }), 'nn2', [], { allowLag: true }).isReady).toBe(true)
})

test('a switchover refuses a closed breadcrumb that the old controller would not delete', () => {
  const nameNodes = [1, 2].map(nameNode)
  const obstacles = [{ kind: 'breadcrumbAcl', text: 'nn2 would fail' }]
  Object.assign(nameNodes[1].controller.takeover, { isPossible: false, obstacles })
  const lock = { namenodeId: 'nn1' }
  const election = tell({ isFormatted: true, lock, breadcrumb: 'nn2', pauses: [] })
  expect(preflight(status({ nameNodes, election }), 'nn2', []).isReady).toBe(false)

  const underHadoop = status({ nameNodes })
  underHadoop.nameNodes[0].controller.report = null
  expect(preflight(underHadoop, 'nn2', []).checks).toContainEqual(
    expect.objectContaining({ name: 'takeover by nn2', isOk: false }),
  )
})

test.each([
  [['jn-3:1'], 'journal-too-few-copies', /^keep nn1 running/],
  [['jn-1:1', 'jn-2:1', 'jn-3:1'], 'journal-out-of-sync', /^let nn2 take over/],
])('if only jn-3 has the edits of a NameNode with the list %j, %s', (addresses, rule, remedy) => {
  const lagging = tell({ lastTxid: 2, epoch: 1, isBehind: true, faults: ['outOfSync'] })
  const journalNodes = members('jn', '+++').map((node, at) =>
    at < 2 ? { ...node, answer: lagging } : node,
  )
  const lists = [{ part: 'journalnode', party: 'namenode', name: 'nn1', addresses }]
  const isWritten = ({ address }) => addresses.includes(address)
  const files = {
    part: 'journalnode',
    party: 'files',
    addresses: journalNodes.map(one => one.address),
  }
  const critical = status({
    lists,
    journalNodes: journalNodes.filter(isWritten),
    furtherJournalNodes: journalNodes.filter(one => !isWritten(one)),
    differingFiles: addresses.length < 3 ? [files] : [],
  }).findings.filter(({ severity }) => severity === 'critical')
  expect(critical).toMatchObject([{ rule, remedy: expect.stringMatching(remedy) }])
})
