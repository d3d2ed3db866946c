import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { completeReport } from '../../../test/controller-report.ts'
import { applyRules } from '../check/findings.ts'
import { JOURNAL_ID_RULES } from '../check/journal-id-rules.ts'
import { repeatStatus } from '../check/status-findings.ts'
import { listCauses } from '../findings.ts'
import { CLOSED, NO_ANSWER, REFUSED } from '../facts/facts.ts'
import { JOURNAL_NODE_RULES } from './rules/journal-nodes.ts'
import { buildStatus } from './verdict/status.ts'
import { asPiped } from '../../../../runtime/test/as-piped.ts'

/* A cluster with Hadoop's own daemons on the hosts h1 to h3, as seen from h2. */

const tell = value => ({ kind: 'answered', value })
const JAVA = { implementation: 'java', version: '3.4.3' }
const OURS = { clusterId: 'c', namespaceId: 1, blockPoolId: 'BP-1' }
const OTHER = { clusterId: 'c', namespaceId: 2, blockPoolId: 'BP-2' }
const NO_ROUTE = { kind: 'silent', cause: 'unreachable', why: 'there is no route to it' }
const NO_NAME = { ...NO_ROUTE, isUnknownHost: true }
const FOREIGN = { kind: 'silent', cause: 'other', why: 'another program answers there' }

const controller = (n, answer = tell(null)) => ({
  controller: {
    address: `h${n}:8019`,
    answer,
    ...(answer.kind === 'answered' && { software: JAVA }),
  },
})
const nameNode = (n, more = {}) => ({
  ...{ id: `nn${n}`, host: `h${n}`, address: `h${n}:8020`, software: JAVA, namespace: OURS },
  status: tell({ state: n === 1 ? 'active' : 'standby', readyToBecomeActive: true }),
  ...{ health: tell(''), lastTxid: tell(9), safeMode: tell('') },
  fencing: { methods: ['shell(off)'], mistakes: [], failures: tell([]) },
  ...controller(n),
  ...more,
})
const STOPPED = { status: REFUSED, lastTxid: REFUSED, software: undefined, namespace: undefined }
const journalNode = (n, more = {}) => ({
  ...{ address: `h${n}:8485`, software: JAVA },
  answer: tell({ lastTxid: 9, epoch: 2, isBehind: false, namespaces: [OURS], ...more }),
})
const withThirdJournalNode = answer => ({
  journalNodes: [journalNode(1), journalNode(2), { address: 'h3:8485', answer }],
})
const hostsWith = ownIp =>
  [1, 2, 3].map(n => ({
    names: [`h${n}`],
    ips: [n === 2 ? ownIp : `10.0.0.${n}`],
    isLocal: n === 2,
  }))
const lock = { namenodeId: 'nn1', session: '0x1', sinceMs: 0, controllerAddress: 'h1:8019' }

function statusOf(changes) {
  return asPiped(
    buildStatus({
      ...{ nameservice: 'ns', atMs: 0, adviceOnRights: '', misconfigured: '' },
      ...{ sessionTimeoutMs: 10_000, healthTimeoutMs: 45_000 },
      nameNodes: [nameNode(1), nameNode(2)],
      election: tell({ isFormatted: true, lock, breadcrumb: 'nn1', pauses: [] }),
      coordinationServers: [
        { address: 'h3:2181', answer: tell({ mode: 'standalone', zxid: '0x1' }) },
      ],
      journalNodes: [1, 2, 3].map(n => journalNode(n)),
      hosts: hostsWith('10.0.0.2'),
      listeners: [],
      ...changes,
    }),
  )
}

function screenOf(changes) {
  const { verdict, findings } = statusOf(changes)
  const shown = listCauses(findings).map(({ rule, remedy }) => `${rule}: ${remedy}`)
  return [verdict.text, ...shown].join('\n')
}

const standby = more => ({ nameNodes: [nameNode(1), nameNode(2, more)] })
const active = more => ({ nameNodes: [nameNode(1, more), nameNode(2)] })

test.each([
  [
    'a standby of another namespace has no DataNodes',
    {
      nameNodes: [1, 2].map(n =>
        nameNode(
          n,
          n === 1
            ? { dataNodes: { liveCount: 3, heardCount: 3 } }
            : { namespace: OTHER, dataNodes: { liveCount: 0, heardCount: 0 } },
        ),
      ),
    },
    /No standby can take over: nn2 has another namespace\nother-namespace: .*"Two namespaces".*nn1 is the NameNode that fits$/,
  ],
  [
    'the DataNodes have joined the standby of another namespace',
    {
      nameNodes: [1, 2].map(n =>
        nameNode(
          n,
          n === 1
            ? { dataNodes: { liveCount: 0, heardCount: 0, blockCount: 5 } }
            : { namespace: OTHER, dataNodes: { liveCount: 3, heardCount: 3 } },
        ),
      ),
    },
    /nn2 has another namespace\nother-namespace: .*$/,
  ],
  [
    'no NameNode is active, and only the second fits the JournalNodes',
    { nameNodes: [nameNode(1, { status: nameNode(2).status, namespace: OTHER }), nameNode(2)] },
    /other-namespace: .*addresses of nn1.*in which nn2 is the NameNode that fits/,
  ],
  [
    'the JournalNodes do not fit the files of the stopped NameNode of this host',
    {
      nameNodes: [nameNode(1, STOPPED), nameNode(2, { ...STOPPED, namespace: OURS })],
      journalNodes: [1, 2, 3].map(n =>
        journalNode(n, { namespaces: [OTHER], faults: ['otherCluster'] }),
      ),
    },
    /another namespace\nother-namespace: first run baton status on h1.*"Lost journals".*$/,
  ],
  [
    'the own name resolves to loopback',
    { hosts: hostsWith('127.0.1.1'), listeners: [{ ip: '127.0.1.1', port: 8020 }] },
    /No standby can take over: h2 resolves to 127.0.1.1\nloopback: map h2 .*\/etc\/hosts.*$/,
  ],
  [
    'the own name resolves to loopback, but the daemons listen on all addresses',
    { hosts: hostsWith('127.0.1.1'), listeners: [{ ip: '*', port: 8020 }] },
    /nn2 can take over.*$/,
  ],
  [
    'only the controller listens on loopback, which no automatic failover needs',
    {
      hosts: hostsWith('127.0.1.1'),
      listeners: [
        { ip: '*', port: 8020 },
        { ip: '127.0.1.1', port: 8019 },
      ],
    },
    /nn2 can take over.*\nloopback: map h2 .*one at a time$/,
  ],
  [
    'all hosts but one of an unknown name are this machine',
    {
      hosts: hostsWith('127.0.0.1').with(0, { names: ['h1'], ips: [], isLocal: false }),
      listeners: [{ ip: '127.0.0.1', port: 8020 }],
    },
    /^(?![^]*loopback)/,
  ],
  [
    'the id of the other NameNode keeps the daemons from starting',
    { ownId: 'nn1', ...standby({ ...STOPPED, ...controller(2, REFUSED) }) },
    /nn2 is down\nid-of-other-host: set dfs.ha.namenode.id to nn2.*$/,
  ],
  [
    'a host without a NameNode has the id of one',
    { ownId: 'nn1', hosts: [] },
    /nn2 can take over.*$/,
  ],
])('identity replaces its symptoms if %s', (_, changes, screen) => {
  expect(screenOf(changes)).toMatch(screen)
})

test.each([
  [
    'nothing listens on this host',
    standby(controller(2, REFUSED)),
    /nn2 is down\ncontroller-down: on h2: hdfs --daemon start zkfc$/,
  ],
  [
    'this host listens at another address',
    { ...standby(controller(2, REFUSED)), listeners: [{ ip: '10.9.9.9', port: 8019 }] },
    /nn2 refuses connections\ncontroller-down: .* only at 10.9.9.9/,
  ],
  [
    'another host refuses',
    withThirdJournalNode(REFUSED),
    /if ss -ltn on h3 lists port 8485.*firewall. Otherwise, on h3: hdfs --daemon start journalnode/,
  ],
  ['one port has no route', withThirdJournalNode(NO_ROUTE), /a firewall rejects this one[^;]*$/],
  [
    'a firewall hides the controller of the standby',
    { ...standby(controller(2, NO_ROUTE)), hosts: [] },
    /It is unknown whether a standby can take over/,
  ],
  [
    'the servers close new connections',
    { election: CLOSED, coordinationServers: [{ address: 'h3:2181', answer: CLOSED }] },
    /coordination-down: .*maxClientCnxns/,
  ],
  [
    'the servers close the connections that a stopped controller of this host would need',
    {
      ...standby(controller(2, REFUSED)),
      election: CLOSED,
      coordinationServers: [{ address: 'h3:2181', answer: CLOSED }],
    },
    /controller-down: first .*maxClientCnxns.*Then, on h2: hdfs --daemon start zkfc/,
  ],
  [
    'most JournalNodes have full disks',
    { journalNodes: [1, 2, 3].map(n => journalNode(n, { faults: n > 1 ? ['diskFull'] : [] })) },
    /on h2, h3: free some space or inodes .* Never delete files of the journal/,
  ],
  [
    'the standby has stopped loading edits',
    standby({ differences: [{ kind: 'edits', text: '' }] }),
    /only if it can load the edits.*\nstandby-lags: .*checkpoint.*web ports.*$/,
  ],
  [
    'an old lock names a standby',
    { ...active({ status: nameNode(2).status }), atMs: 20_000 },
    /no-active: the lock has named nn1 for 20 s.*session 0x1/,
  ],
  [
    'a name directory has failed',
    active({ failedDirectories: ['/b'] }),
    /h1:8020 -restoreFailedStorage/,
  ],
  [
    'all DataNodes are excluded',
    active({ hasOnlyWithdrawnDataNodes: true }),
    /no-datanodes: .*dfs.hosts.exclude.*-refreshNodes/,
  ],
  ['a rolling upgrade is open', active({ upgradeSinceMs: 0 }), /rolling-upgrade: only when/],
  [
    'a stopped NameNode needs a name that does not resolve',
    { ...standby(STOPPED), ...withThirdJournalNode(NO_NAME) },
    /namenode-down: first make sure that h3 resolves on h2/,
  ],
  ['another host is slow', withThirdJournalNode(NO_ANSWER), /run baton status on h3\. If the/],
  ['a name does not resolve', withThirdJournalNode(NO_NAME), /getent hosts h3/],
  ['another program answers', withThirdJournalNode(FOREIGN), /ss -ltnp on h3.*-journalnode-\*.log/],
  ['only the web port answers', active({ status: REFUSED }), /do not start it, because it runs/],
  [
    'the controller of a silent NameNode keeps the lock',
    active(STOPPED),
    /no-active: the controller of nn1 still holds the lock.* baton status on h1/,
  ],
])('the advice goes only as far as the evidence if %s', (_, changes, screen) => {
  expect(screenOf(changes)).toMatch(screen)
})

const BY_SSH = { methods: ['sshfence'], mistakes: [], failures: tell([]) }
const keyFault = { kind: 'unusable', path: '/key', why: 'cannot use /key' }
const badKey = by => ({
  fencing: {
    methods: ['sshfence'],
    mistakes: [],
    failures: tell(['bad']),
    hadoop: { by, keyFault },
  },
})
const unit = (name, isUnused) => ({
  setup: { units: { zkfc: { name, host: 'h2', state: 'stopped', isUnused } } },
})

test.each([
  [
    'a key of the standby is unusable',
    active(badKey('nn2')),
    /No standby can take over: nn1 could not be fenced\n.*ssh-keygen.*start: hdfs --daemon stop zkfc/,
  ],
  [
    'a key of the active NameNode is unusable',
    standby(badKey('nn1')),
    /A later failover would fail.*\n.*once nn1 is a standby/,
  ],
  [
    'no NameNode becomes active',
    active({ status: nameNode(2).status }),
    /read the end of hadoop-\*-zkfc-\*.log in Hadoop's log folder on h1/,
  ],
  [
    'a daemon of Hadoop 2 is down',
    {
      nameNodes: [nameNode(1, { software: { ...JAVA, version: '2.10.2' } }), nameNode(2, STOPPED)],
    },
    /on h2: hadoop-daemon.sh start namenode/,
  ],
  [
    "Baton's unit is only installed",
    { ...standby(controller(2, REFUSED)), ...unit('baton-zkfc', true) },
    /on h2: hdfs --daemon start zkfc$/,
  ],
  [
    "this host has already changed to Baton's unit",
    { ...standby(controller(2, REFUSED)), ...unit('baton-zkfc', false) },
    /on h2: systemctl start baton-zkfc/,
  ],
  [
    'the host of the active NameNode is lost',
    {
      election: tell({ isFormatted: true, breadcrumb: 'nn1', pauses: [] }),
      nameNodes: [
        nameNode(1, {
          ...STOPPED,
          status: NO_ANSWER,
          ...controller(1, NO_ANSWER),
          fencing: BY_SSH,
        }),
        nameNode(2),
      ],
      journalNodes: [{ address: 'h1:8485', answer: NO_ANSWER }, journalNode(2), journalNode(3)],
    },
    /\nhost-silent: waiting does not help if h1 is down.*make sure that nn1 is off/,
  ],
  [
    'the active NameNode has exited, and nobody takes over',
    { ...active(STOPPED), election: tell({ isFormatted: true, breadcrumb: 'nn1', pauses: [] }) },
    /\nno-active: Hadoop's controller must fence nn1 .*zkfc-\*.log .* on h2/,
  ],
  [
    'this host has no fuser',
    active({ fencing: { ...BY_SSH, hadoop: { by: 'nn2', lacksFuser: true } } }),
    /install the package psmisc/,
  ],
  ...[true, false].map(isWithoutSystemd => [
    `no coordination server says what it is, on a host ${isWithoutSystemd ? 'inside' : 'outside'} the cluster`,
    {
      election: REFUSED,
      coordinationServers: [{ address: 'h3:2181', answer: REFUSED }],
      setup: { units: {}, isWithoutSystemd },
    },
    /zkServer.sh start \(or for Baton's daemon: .*baton.server/,
  ]),
  [
    'a silent host still has the lock',
    active({ status: NO_ANSWER, ...controller(1, NO_ANSWER), fencing: BY_SSH }),
    /^(?![^]*breadcrumb)[^]*If nn1 still has the lock then/,
  ],
  ['a JournalNode is empty', withThirdJournalNode(tell(null)), /copy the directory of the journal/],
])("the advice fits Hadoop's daemons if %s", (_, changes, screen) => {
  expect(screenOf(changes)).toMatch(screen)
})

test.each([null, { cause: 'editLogSync', advice: '' }])(
  'a roll is advised only without a stall: %j',
  stall => {
    const facts = {
      nameNodes: [nameNode(1, { service: { stall } })],
      journalNodes: [journalNode(1, { isBehind: true })],
    }
    const [{ remedy }] = JOURNAL_NODE_RULES.find(({ name }) => name === 'journalnode-behind').find(
      facts,
    )
    expect(remedy.includes('-rollEdits')).toBe(stall === null)
  },
)

test.each(['warning', 'error'])('baton check repeats a %s about loopback as such', severity => {
  const findings = [
    { rule: 'loopback', severity, about: 'h2', why: 'why', remedy: 'remedy', never: 'harm' },
  ]
  expect(repeatStatus(undefined, { findings })).toMatchObject([{ severity, never: 'harm' }])
})

const ALONE = tell({ mode: 'standalone', zxid: '0x1' })

test.each([
  ['another standalone server', ALONE, {}, /not safe.*\nnot-one-ensemble: .*$/],
  ['a server without a leader', tell(null), {}, /not safe.*\nnot-one-ensemble: .*$/],
  ['a stopped server', REFUSED, {}, /can take over.*\nstandalone-in-list: .*$/],
  ['its own second address', ALONE, { areInStep: true }, /can take over.*$/],
])(
  'a standalone server that is listed with %s gets the right verdict',
  (_, answer, proof, screen) => {
    const listed = [
      { address: 'h3:2181', answer: ALONE },
      { address: 'h2:2181', answer },
    ]
    expect(screenOf({ coordinationServers: listed, ensemble: { listed, ...proof } })).toMatch(
      screen,
    )
  },
)

/** Returns a standby with Baton's controller, whose session has not changed since the time 0. */
function withSession(n, changes) {
  const report = {
    ...{ namenodeId: `nn${n}`, atMs: 60_000 },
    ...{ role: 'standby', health: { state: 'healthy' }, nameNode: { reported: 'standby' } },
    ...{ session: { state: 'connected', id: `0xa${n}` }, sessionSinceMs: 0 },
    ...changes,
  }
  const status = tell({ state: 'standby', readyToBecomeActive: true })
  return nameNode(n, {
    status,
    controller: { address: `h${n}:8019`, answer: tell(completeReport(report)) },
  })
}
const WAITS = { role: 'waiting' }
const OUT = { role: 'init', session: { state: 'none', id: null } }
const JUST_NOW = { sessionSinceMs: 50_000 }

test.each([
  ['its controller has long had another session', { own: WAITS }, true],
  ['its controller has long had no session', { own: OUT }, true],
  ['it has no session', { own: JUST_NOW, held: { session: '0x0' } }, true],
  ['its controller has just restarted', { own: { ...WAITS, ...JUST_NOW } }, false],
  ['the ensemble has just come back', { own: OUT, other: JUST_NOW }, false],
  ['it may be newer than the report', { own: OUT, held: { sinceMs: 59_000 } }, false],
  ['its controller holds it', { held: { session: '0xa1' } }, false],
])("a lock counts as a stranger's only with a proof: %s", (_, { own, other, held }, isStray) => {
  const screen = screenOf({
    atMs: 60_000,
    nameNodes: [withSession(1, own), withSession(2, other)],
    election: tell({
      isFormatted: true,
      lock: { ...lock, ...held },
      breadcrumb: 'nn1',
      pauses: [],
    }),
  })
  expect(screen.includes('lock-of-stranger')).toBe(isStray)
  if (isStray || own?.role === 'waiting') expect(screen).not.toContain('takes over')
})

const BLANK = { journalNodes: [1, 2, 3].map(n => ({ address: `h${n}:8485`, answer: tell(null) })) }
const UNUSED = {
  nameNodes: [nameNode(1, STOPPED), nameNode(2, STOPPED)],
  election: tell({ isFormatted: false, pauses: [] }),
}

test.each([
  ['no JournalNode of a running cluster has', BLANK, ['error']],
  ['is not formatted yet', { ...BLANK, ...UNUSED }, ['notice']],
  ['only a new JournalNode lacks', withThirdJournalNode(tell(null)), []],
])('baton check judges a journal that %s', (_, changes, severities) => {
  const running = { site: { conf: Configuration.fromEntries([]) }, statuses: [statusOf(changes)] }
  expect(applyRules(JOURNAL_ID_RULES, running).map(one => one.severity)).toEqual(severities)
})
