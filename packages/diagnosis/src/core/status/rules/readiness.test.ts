import { expect, test } from 'vitest'
import { buildStatus as buildFromAnswers } from '../verdict/status.ts'
import { asPiped } from '../../../../../runtime/test/as-piped.ts'
import {
  JAVA,
  MEETS,
  buildStatus,
  journalNodes,
  nameNode,
  nameless,
  nn1,
  nn2,
  nobody,
  reached,
  tell,
  testSituations,
  told,
  unready,
  well,
} from '../../../../test/status-fixtures.ts'

testSituations({
  'the standby is in safe mode': {
    differs: { nameNodes: [nn1, nameNode('nn2', 'standby', unready)] },
    outcome: 'notReady',
    says: nobody('nn2 is not ready'),
    finding: 'error not-ready nn2',
  },
  'the active NameNode is in safe mode': {
    differs: { nameNodes: [nameNode('nn1', 'active', { safeMode: tell('is ON') }), nn2] },
    outcome: 'notReady',
    says: 'nn1 is active and in safe mode, so clients cannot write. nn2 can take over',
    finding: 'error active-in-safe-mode nn1',
    never: /^fail over/,
  },
  'the active NameNode is in safe mode after a reboot, and no DataNode runs': {
    differs: {
      nameNodes: [
        nameNode('nn1', 'active', {
          safeMode: tell('is ON'),
          dataNodes: { liveCount: 0, heardCount: 0 },
        }),
        nn2,
      ],
    },
    outcome: 'notReady',
    says: 'nn1 is active and in safe mode, so clients cannot write. nn2 can take over',
    finding: 'error active-in-safe-mode nn1',
    advice: /If not, start the DataNodes/,
    never: /^fail over/,
  },
})

test.each([
  [JAVA, 0, ['no-datanodes']],
  [JAVA, 3, []],
  [{ implementation: 'baton', version: null }, 0, []],
])('a new cluster of %j with %i DataNodes has the findings %j', (software, count, rules) => {
  const dataNodes = { liveCount: count, heardCount: count, blockCount: 0 }
  const nameNodes = [nn1, nn2].map(node => ({ ...node, software, dataNodes }))
  const { findings, verdict } = buildStatus({ ...well, nameNodes })
  expect(findings.map(({ rule }) => rule)).toEqual(rules)
  expect(verdict.outcome).toBe('ready')
})

const rebooted = blockCount => ({ dataNodes: { liveCount: 0, heardCount: 0, blockCount } })
const starting = { safeMode: tell('Safe mode is ON. The reported blocks 0 needs additional 7') }
const manual = { safeMode: tell('Safe mode is ON. It was turned on manually.') }

test.each([
  ['no DataNode reaches the standby', {}, reached(0), ['error not-ready nn2']],
  ['no DataNode reaches the active NameNode', reached(0), {}, ['error active-cannot-serve nn1']],
  ['all DataNodes are down', reached(0), reached(0), ['error active-without-datanodes nn1']],
  [
    'no DataNode has returned after a reboot',
    rebooted(1),
    rebooted(1),
    ['error active-without-datanodes nn1'],
  ],
  ['there are neither DataNodes nor blocks', rebooted(0), rebooted(0), []],
  [
    'safe mode waits for the first DataNode',
    { ...rebooted(7), ...starting },
    { ...rebooted(7), ...starting },
    ['error active-in-safe-mode nn1', 'error not-ready nn2'],
  ],
  [
    'all DataNodes have been declared dead',
    { dataNodes: { liveCount: 0, heardCount: 0, lostNames: ['dn1'] } },
    { dataNodes: { liveCount: 0, heardCount: 0 } },
    ['error active-without-datanodes nn1'],
  ],
  [
    'two of three DataNodes reach only the standby',
    reached(1),
    {},
    ['error active-without-datanodes nn1'],
  ],
  ['one of three DataNodes reaches only the standby', reached(2), {}, []],
  [
    'only the active NameNode is in startup safe mode',
    starting,
    {},
    ['error active-cannot-serve nn1'],
  ],
  [
    'both NameNodes are starting',
    starting,
    starting,
    ['error active-in-safe-mode nn1', 'error not-ready nn2'],
  ],
  ['an administrator has entered safe mode', manual, {}, ['error active-in-safe-mode nn1']],
  ['the standby has the usual lag', { lastTxid: tell(50_000) }, {}, []],
  ['the lag delays a failover', { lastTxid: tell(500_000) }, {}, ['notice standby-lags nn2']],
  ['the lag makes the standby unready', { lastTxid: tell(2e6) }, {}, ['warning standby-lags nn2']],
])('the findings about readiness if %s', (_, ofActive, ofStandby, expected) => {
  const nameNodes = [
    nameNode('nn1', 'active', { ...reached(3), ...ofActive }),
    nameNode('nn2', 'standby', { ...reached(3), ...ofStandby }),
  ]
  const { findings } = buildStatus({ ...well, nameNodes })
  expect(findings.map(({ severity, rule, about }) => `${severity} ${rule} ${about}`)).toEqual(
    expected,
  )
})

test.each([
  ['standby', 'in-progress to false'],
  ['observer', 'in-progress to true'],
])('beside a third NameNode in the state %s, a lag on Hadoop 3.4 sets %s', (state, change) => {
  const software = { implementation: 'java', version: '3.4.3' }
  const nameNodes = [
    nameNode('nn1', 'active', { software, lastTxid: tell(500_000) }),
    nameNode('nn2', 'standby', { software }),
    nameNode('nn3', state, { software, lastTxid: tell(500_000) }),
  ]
  const { findings } = buildStatus({ ...well, nameNodes })
  expect(findings.find(({ rule }) => rule === 'standby-lags')?.remedy).toContain(change)
})

test.each([
  ['journalNodes', /^let nn2.example.com connect to the JournalNodes/],
  ['journalNodeName', /^make that name resolve on nn2.example.com/],
  ['disk', /^on nn2.example.com: read dmesg/],
  ['unknownNameNode', /lists that NameNode, then systemctl restart baton-zkfc$/],
  ['election', /^check again in a few seconds/],
])(
  'status promises no takeover if the controller of the standby reports the obstacle %s, which this host cannot see',
  (kind, remedy) => {
    const takeover = { isPossible: false, obstacles: [{ kind, text: 'why' }], isConfirmed: true }
    const standby = { ...nn2, controller: { ...nn2.controller, takeover } }
    const { verdict, findings, hostLoss } = buildStatus({ ...well, nameNodes: [nn1, standby] })
    expect([verdict.outcome, hostLoss]).toEqual(['notReady', null])
    expect(verdict.survival).toMatch(/^No standby can take over: /)
    expect(findings).toMatchObject([{ rule: 'not-ready', remedy: expect.stringMatching(remedy) }])
  },
)

test('while the lists of JournalNodes differ, a standby that reaches too few is not sent to the firewall first', () => {
  const obstacles = [{ kind: 'journalNodes', text: 'why' }]
  const takeover = { isPossible: false, obstacles, isConfirmed: true }
  const nameNodes = [nn1, { ...nn2, controller: { ...nn2.controller, takeover } }]
  const addresses = well.journalNodes.map(({ address }) => address)
  const lists = [
    { part: 'journalnode', party: 'namenode', name: 'nn1', addresses },
    { part: 'journalnode', party: 'zkfc', name: 'nn2', addresses: addresses.with(0, 'old:8485') },
  ]
  const { findings } = buildStatus({ ...well, nameNodes, lists })
  expect(findings.find(({ rule }) => rule === 'not-ready')?.remedy).toMatch(/^first make the lists/)
})

const withoutVerdict = (...ids: string[]) => {
  const places = ids.map(namenodeId => ({ namenodeId }))
  return told('nn2', { ...MEETS, health: { state: 'healthy' }, places })
}
const hadoops = { controller: { address: 'nn2.example.com:8019', answer: tell(null) } }

test.each([
  ["Hadoop's", hadoops, {}, 'nn2 can take over (unconfirmed by its controller)'],
  [
    "Baton's, and gives no verdict",
    withoutVerdict('nn1', 'nn2'),
    {},
    'nn2 can take over (unconfirmed by its controller)',
  ],
  [
    "Baton's, and got no answer to one of its checks",
    {
      controller: {
        ...withoutVerdict('nn1', 'nn2').controller,
        takeover: { isPossible: true, isConfirmed: true, obstacles: [], unchecked: ['the disk'] },
      },
    },
    {},
    'nn2 can take over (unconfirmed: its controller could not check the disk)',
  ],
  [
    "Baton's, and was started without nn1",
    withoutVerdict('nn0', 'nn2'),
    {},
    'No standby can take over: the controller of nn2 does not know nn1',
  ],
  [
    "Hadoop's, and the name of a JournalNode is lost",
    hadoops,
    { journalNodes: [...journalNodes.slice(0, 2), nameless] },
    'No standby can take over: the name of the JournalNode jn3.example.com does not resolve',
  ],
])(
  'status uses what it can observe if the controller of the standby is %s',
  (_, of, more, text) => {
    const nameNodes = [nn1, nameNode('nn2', 'standby', of)]
    expect(asPiped(buildFromAnswers({ ...well, nameNodes, ...more })).verdict.survival).toBe(text)
  },
)

const lost = { dataNodes: { liveCount: 2, heardCount: 0, lostNames: ['dn1', 'dn2'] } }
const hearing = (...heardNames: string[]) => ({
  dataNodes: { liveCount: 2, heardCount: heardNames.length, heardNames },
})
const permanent = {
  safeMode: tell('The reported blocks 7 needs additional 3 blocks to reach the threshold 1.5000'),
}

test.each([
  [
    'is starting',
    starting,
    { pendingReportCount: 0 },
    /^baton switchover --to nn2$/,
    'from an old image',
  ],
  [
    'is starting, and the standby has unknown blocks',
    starting,
    { pendingReportCount: 5 },
    /^wait while/,
    'nn2 holds 5 reports',
  ],
  [
    'is in permanent safe mode',
    permanent,
    {},
    /threshold-pct is above 1/,
    'an administrator keeps nn1 in safe mode',
  ],
  [
    'has lost its DataNodes',
    lost,
    hearing('dn1', 'dn2'),
    /^baton switchover --to nn2. The controller does this/,
    undefined,
  ],
  [
    'has lost DataNodes that the standby lacks',
    lost,
    hearing('dn1'),
    /^let the DataNodes connect.*nn2 lacks DataNodes/,
    undefined,
  ],
])('the advice if the active NameNode %s', (_, ofActive, ofStandby, remedy, never) => {
  const nameNodes = [
    nameNode('nn1', 'active', { ...reached(3), ...ofActive }),
    nameNode('nn2', 'standby', { ...reached(3), ...ofStandby }),
  ]
  const [finding] = buildStatus({ ...well, nameNodes }).findings
  expect(finding?.remedy).toMatch(remedy)
  expect(finding?.never).toEqual(never && expect.stringContaining(never))
})

test('a safe mode that protects blocks from the future gets no advice to wait or to fail over', () => {
  const safeMode = tell(
    'Safe mode is ON. The reported blocks 7 has reached the threshold 0.9990 of total blocks 7.' +
      ' Name node detected blocks with generation stamps in future.',
  )
  const nameNodes = [
    nameNode('nn1', 'active', { ...reached(3), safeMode }),
    nameNode('nn2', 'standby', reached(3)),
  ]
  const { verdict, findings } = buildStatus({ ...well, nameNodes })
  expect(verdict.outcome).toBe('notReady')
  expect(findings).toMatchObject([
    {
      rule: 'active-in-safe-mode',
      remedy: expect.stringMatching(/^this safe mode does not end by itself/),
      never: expect.stringMatching(/^fail over/),
    },
  ])
})

test('the advice for a standby without DataNodes names a host whose log says why', () => {
  const nameNodes = [
    { ...nn1, dataNodes: { liveCount: 1, heardCount: 1, heardNames: ['worker7:9866'] } },
    { ...nn2, dataNodes: { liveCount: 0, heardCount: 0, heardNames: [] } },
  ]
  const { findings } = buildStatus({ ...well, nameNodes })
  expect(findings[0].remedy).toContain('On worker7, baton status quotes that log')
})

test('a standby that cannot load edits cannot take over', () => {
  const obstacles = [{ kind: 'edits', text: 'nn2 cannot load the edits after txid 7' }]
  const controller = {
    ...nn2.controller,
    takeover: { isPossible: false, isConfirmed: true, obstacles },
  }
  const { verdict, findings } = buildStatus({ ...well, nameNodes: [nn1, { ...nn2, controller }] })
  expect(verdict.survival).toBe(`No standby can take over: ${obstacles[0].text}`)
  expect(findings).toMatchObject([{ severity: 'error', remedy: expect.stringContaining('MTU') }])
})
