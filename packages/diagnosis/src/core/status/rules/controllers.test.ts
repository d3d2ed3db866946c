import { expect, test } from 'vitest'
import type { NameNodeFacts } from '../../facts/facts.ts'
import {
  LEASE,
  SERVES,
  buildStatus,
  election,
  lock,
  nameNode,
  nn1,
  nn2,
  noController,
  nobody,
  silent,
  tell,
  testSituations,
  told,
  well,
} from '../../../../test/status-fixtures.ts'

test("the advice for a silent controller also names the command for Hadoop's own", () => {
  const nameNodes = [nn1, nameNode('nn2', 'standby', noController)]
  expect(buildStatus({ ...well, nameNodes }).findings[0]?.remedy).toContain(
    "systemctl start baton-zkfc (Hadoop's own: hdfs --daemon start zkfc)",
  )
})

testSituations({
  'the controller of the standby is down': {
    differs: { nameNodes: [nn1, nameNode('nn2', 'standby', noController)] },
    outcome: 'notReady',
    says: nobody('the controller of nn2 refuses connections'),
    finding: 'error controller-down controller of nn2',
    advice: /Otherwise, on nn2\.example\.com: systemctl start baton-zkfc/,
  },
  'no controller is running': {
    differs: {
      nameNodes: [
        nameNode('nn1', 'active', noController),
        nameNode('nn2', 'standby', noController),
      ],
    },
    outcome: 'notReady',
    says: nobody('no controller answers'),
    // If no controller runs, the first one to start makes its own NameNode active.
    finding: 'error active-without-controller controller of nn1',
    advice: /Otherwise, on nn1\.example\.com: systemctl start baton-zkfc/,
  },
  'the controller of one of two standbys is down': {
    differs: {
      nameNodes: [nn1, nameNode('nn2', 'standby', noController), nameNode('nn3', 'standby')],
    },
    outcome: 'ready',
    says: 'nn1 is active. nn3 can take over',
    finding: 'warning controller-down controller of nn2',
  },
  'the controller of the active NameNode is down': {
    differs: {
      nameNodes: [nameNode('nn1', 'active', noController), nn2],
      election: tell({ ...election, lock: { ...lock, controllerAddress: 'nn2.example.com:8019' } }),
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning active-without-controller controller of nn1',
    advice: /systemctl start baton-zkfc/,
  },
  'this host has a wrong port for the controller of the active NameNode': {
    differs: {
      nameNodes: [nameNode('nn1', 'active', noController), nn2],
      election: tell({ ...election, lock: { ...lock, controllerAddress: 'nn1.example.com:9019' } }),
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning active-without-controller controller of nn1',
    advice: /^compare dfs\.ha\.zkfc\.port\.mycluster\.nn1 [^;]*correct the wrong one$/,
  },
})

const withProblem = (kind: string, text: string, lease: object | null) => ({
  lease,
  problems: [text],
  problemKinds: [kind],
})
const PENDING = { ...LEASE, problem: null }

test.each([
  [withProblem('journalRefusal', 'j1 refuses', PENDING), 'j1 refuses', 'hadoop-policy.xml'],
  [withProblem('stateDisk', 'a write hangs', PENDING), 'a write hangs', 'baton.zkfc.state-dir'],
  [withProblem('journalLookup', 'j is unknown', null), 'j is unknown', 'make that name resolve'],
  [
    {
      lease: {
        ...LEASE,
        problem: '/a.lease is full. Repair it',
        failure: { cause: '/a.lease is full', remedy: 'Repair it' },
      },
    },
    '/a.lease is full',
    'Repair it',
  ],
])(
  'a lease that is off has a cause and a remedy, and no takeover is promised: %#',
  (report, cause, advice) => {
    const fencing = { ...nn1.fencing, methods: ['shell(/bin/false)'] }
    const active = nameNode('nn1', 'active', { ...told('nn1', report), fencing })
    const { findings, hostLoss } = buildStatus({ ...well, nameNodes: [active, nn2] })
    const found = { why: expect.stringContaining(cause), remedy: expect.stringContaining(advice) }
    expect(findings).toMatchObject([
      { rule: 'no-lease', ...found },
      { rule: 'host-loss', ...found },
    ])
    expect(hostLoss).toEqual({ outcome: 'nobody', text: expect.stringContaining(cause) })
  },
)

test('a lease that lacks the process of its NameNode is a finding only while that NameNode runs', () => {
  const searching = told('nn1', withProblem('unknownProcess', 'no process was found', PENDING))
  const rulesWith = (node: NameNodeFacts) =>
    buildStatus({ ...well, nameNodes: [node, nn2] }).findings.map(({ rule }) => rule)
  expect(rulesWith(nameNode('nn1', 'active', searching))).toContain('no-lease')
  expect(rulesWith({ ...nn1, ...searching, status: silent })).not.toContain('no-lease')
})

test('a standby whose controller the JournalNodes refuse is not said to take over', () => {
  const { controller } = told('nn2', withProblem('journalRefusal', 'j1 refuses', PENDING))
  const obstacles = [{ kind: 'journalNodes', text: 'the host of nn2 reaches no majority' }]
  const takeover = { isPossible: false, isConfirmed: true, obstacles }
  const standby = nameNode('nn2', 'standby', { controller: { ...controller, takeover } })
  const { verdict, findings, hostLoss } = buildStatus({ ...well, nameNodes: [nn1, standby] })
  expect(verdict.survival).toContain('the JournalNodes refuse the controller of nn2')
  expect(findings[0]?.remedy).toContain('hadoop-policy.xml')
  expect(hostLoss).toBeNull()
})

test('baton status warns of a NameNode that nothing would restart', () => {
  const standby = told('nn2', { isUnsupervised: true })
  const status = buildStatus({ ...well, nameNodes: [nn1, nameNode('nn2', 'standby', standby)] })
  const remedy = expect.stringContaining('baton adopt namenode')
  expect(status.findings).toMatchObject([{ severity: 'warning', about: 'nn2', remedy }])
})

test('baton status names the JVM flag without which a deadlock cannot be proven', () => {
  const standby = told('nn2', { lacksAttachSocket: true })
  const status = buildStatus({ ...well, nameNodes: [nn1, nameNode('nn2', 'standby', standby)] })
  const remedy = expect.stringContaining('-XX:+StartAttachListener')
  expect(status.findings).toMatchObject([{ severity: 'notice', about: 'nn2', remedy }])
})
