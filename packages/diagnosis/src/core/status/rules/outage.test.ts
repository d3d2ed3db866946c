import { expect, test } from 'vitest'
import { NO_ANSWER, REFUSED, type Answer } from '../../facts/facts.ts'
import {
  FAILURE,
  FORCE,
  LEASE,
  SINCE,
  STARTING,
  buildStatus,
  down,
  election,
  journalNode,
  journalNodes,
  knowing,
  knows,
  lock,
  nameNode,
  nn1,
  nn2,
  noController,
  pause,
  safeModePause,
  seenFromFirstHost,
  server,
  silent,
  tell,
  testSituations,
  told,
  well,
} from '../../../../test/status-fixtures.ts'

const failing = (failure: object) =>
  nameNode('nn2', 'standby', told('nn2', { failure, retryAtMs: SINCE + 12_000 }))
const fencing = (forMs: number, step?: object) =>
  nameNode(
    'nn2',
    'standby',
    told('nn2', { fencing: { namenodeId: 'nn1', sinceMs: SINCE - forMs, step } }),
  )
const inTransition = (to: string) => {
  const times = { runningMs: 70_000, idleMs: 1000, leftMs: 59_000, isLimitFixed: false }
  const transition = { to, txid: 40, fileCount: 30, ...times }
  return { ...down('nn1', NO_ANSWER), ...told('nn1', { transition }) }
}

testSituations({
  'everything is down': {
    differs: {
      nameNodes: ['nn1', 'nn2'].map(id => ({ ...down(id), ...noController })),
      election: silent,
      coordinationServers: [1, 2, 3].map(id => server(id, silent)),
      journalNodes: [1, 2, 3].map(id => journalNode(id, silent)),
      lastActive: { namenodeId: 'nn1', untilMs: SINCE - 300_000, precision: 'exact' },
    },
    outcome: 'noneActive',
    says: 'NO NameNode answers: all daemons refuse connections. nn1 was the last active NameNode, until 02:55:00 UTC, 5 min ago',
    finding: 'critical everything-down mycluster',
    advice: /baton-server \(on zk1.*baton-journalnode.*start namenode \(on nn1.*baton-zkfc \(on/,
    never: /-format/,
  },
  'all NameNodes are standby, and a controller holds the lock': {
    differs: { nameNodes: [nameNode('nn1', 'standby'), nn2] },
    outcome: 'noneActive',
    says: 'NO NameNode is active',
    finding: 'critical no-active mycluster',
    advice: /^nn1 holds the lock and takes over/,
    never: FORCE,
  },
  'the old active NameNode cannot be fenced': {
    differs: { nameNodes: [down('nn1', NO_ANSWER), failing(FAILURE)] },
    outcome: 'noneActive',
    says: 'NO NameNode says that it is active: nn1 cannot be fenced',
    finding: 'critical fencing-failed fencing of nn1',
    advice:
      /^read the log of nn1 .* none of these: kill its process \(kill -9\), then hdfs --daemon start namenode/,
    never: FORCE,
  },
  'the old active NameNode is being fenced': {
    differs: { nameNodes: [down('nn1', NO_ANSWER), fencing(5_000)] },
    outcome: 'noneActive',
    says: 'NO NameNode says that it is active: nn1 is being fenced',
    finding: 'critical fencing-runs fencing of nn1',
    advice: /^wait: nn2 takes over/,
    never: FORCE,
  },
  'the new active NameNode is catching up on edits': {
    differs: { nameNodes: [inTransition('active'), down('nn2')] },
    outcome: 'noneActive',
    says: 'NO NameNode says that it is active: nn1 is catching up',
    finding: 'critical transition-runs nn1',
    advice: /^wait\. Its controller waits as long as the NameNode makes progress/,
    never: FORCE,
  },
  'the active NameNode is slow to step down': {
    differs: { nameNodes: [inTransition('standby'), nn2] },
    outcome: 'noneActive',
    says: 'NO NameNode says that it is active: nn1 is stepping down',
    finding: 'critical transition-runs nn1',
    advice: /^wait\..* baton haadmin -failover nn1 nn2$/,
    never: FORCE,
  },
  'a script runs long after the lease has fenced': {
    differs: {
      nameNodes: [
        down('nn1', NO_ANSWER),
        fencing(70_000, { waitsFor: 'shell(off)', hasLeaseFenced: true, untilMs: SINCE + 20_000 }),
      ],
    },
    outcome: 'noneActive',
    says: 'NO NameNode says that it is active: nn1 is being fenced',
    finding: 'critical fencing-runs fencing of nn1',
    advice: /^wait: nn2 takes over .* waits for shell\(off\) \(at most 20 s more\)/,
    never: FORCE,
  },
  'the fencing method hangs': {
    differs: { nameNodes: [down('nn1', NO_ANSWER), fencing(40_000)] },
    outcome: 'noneActive',
    says: 'NO NameNode says that it is active: nn1 is being fenced',
    finding: 'critical fencing-runs fencing of nn1',
    advice:
      /^read the log of nn1 .* kill its process .* When it answers again, on nn2\.example\.com: systemctl restart baton-zkfc/,
    never: FORCE,
  },
  'fencing fails for a NameNode that has exited': {
    differs: { nameNodes: [down('nn1'), failing(FAILURE)] },
    outcome: 'noneActive',
    says: 'NO NameNode says that it is active: nn1 cannot be fenced',
    finding: 'critical fencing-failed fencing of nn1',
    advice: /^on nn1\.example\.com: hdfs --daemon start namenode\./,
    never: FORCE,
  },
  'the standby cannot become active': {
    differs: {
      nameNodes: [
        down('nn1'),
        failing({ ...FAILURE, kind: 'notActivated', unfenced: null, reason: "Couldn't make nn2" }),
      ],
      election: tell({ ...election, lock: undefined }),
    },
    outcome: 'noneActive',
    says: 'NO NameNode says that it is active',
    finding: 'critical no-active mycluster',
    advice: /^nn2 cannot become active: .* read the log of that NameNode/,
    never: FORCE,
  },
  'both NameNodes are down': {
    differs: {
      nameNodes: [down('nn1'), down('nn2')],
      election: tell({ ...election, lock: undefined }),
    },
    outcome: 'noneActive',
    says: 'NO NameNode says that it is active: nn1 is down, nn2 is down',
    finding: 'critical no-active mycluster',
    advice: /^correct the problems below/,
    never: FORCE,
  },
  'the active NameNode hangs': {
    differs: { nameNodes: [down('nn1', NO_ANSWER), nn2] },
    outcome: 'noneActive',
    says: 'NO NameNode says that it is active: nn1 does not answer',
    finding: 'critical active-hangs nn1',
    advice: /^wait: nn2 takes over by itself/,
    never: FORCE,
  },
  'the active NameNode hangs and no standby can take over': {
    differs: {
      nameNodes: [
        {
          ...down('nn1', NO_ANSWER),
          ...told('nn1', { silence: { text: 'it was stopped', pid: 4711, isProven: true } }),
        },
        down('nn2'),
      ],
    },
    outcome: 'noneActive',
    says: 'NO NameNode says that it is active: nn1 does not answer',
    finding: 'critical active-hangs nn1',
    advice: /on nn1\.example\.com: kill -9 4711, then hdfs --daemon start namenode$/,
    never: FORCE,
  },
  'the active NameNode reports healthy while its requests are stuck': {
    differs: {
      nameNodes: [
        nameNode(
          'nn1',
          'active',
          told('nn1', { silence: { text: 'a deadlock', pid: 4711, isProven: true } }),
        ),
        nn2,
      ],
    },
    outcome: 'notReady',
    says: 'nn1 is active, but hangs. nn2 is about to take over',
    finding: 'critical active-hangs nn1',
    advice: /^wait: nn2 takes over by itself/,
    never: FORCE,
  },
  'the active NameNode is frozen and this host is cut off with it': {
    differs: {
      nameNodes: [
        { ...down('nn1', NO_ANSWER), ...told('nn1', { lease: { ...LEASE, isFrozen: true } }) },
        { ...down('nn2', NO_ANSWER), ...noController },
      ],
      election: silent,
      journalNodes: [1, 2, 3].map(id => journalNode(id, silent)),
    },
    outcome: 'noneActive',
    says: 'NO NameNode says that it is active: nn1 is frozen',
    finding: 'critical frozen nn1',
    advice: /^restore the network of nn1\.example\.com/,
    never: /kill -CONT/,
  },
  'automatic failover is off and the old active NameNode does not answer': {
    differs: {
      ...{ election: undefined, coordinationServers: [] },
      nameNodes: [down('nn1', NO_ANSWER), nn2].map(node => ({ ...node, controller: undefined })),
    },
    outcome: 'noneActive',
    says: 'NO NameNode says that it is active',
    finding: 'critical no-active mycluster',
    advice: /^baton haadmin -failover nn1 nn2, which fences nn1 first$/,
    never: FORCE,
  },
})

const silentWith = (id: string, report: object, status = NO_ANSWER) => ({
  ...down(id, status),
  ...told(id, report),
})
const HEALTHY = { health: { state: 'healthy', leftMs: null }, nameNode: { reported: 'standby' } }
const BUSY = { ...HEALTHY, health: { state: 'healthy', leftMs: 31_000 } }
const controlledBy = (answer: Answer<null>) => ({ controller: { address: 'nn1:8019', answer } })
const observer = { ...nn2, status: tell({ state: 'observer', readyToBecomeActive: false }) }
const refusing = (ids: string[]) =>
  nameNode(
    'nn2',
    'standby',
    told('nn2', {
      failure: { ...FAILURE, kind: 'unusableBreadcrumb', unfenced: null },
      places: ids.map(namenodeId => ({ namenodeId, address: `${namenodeId}.example.com:8020` })),
    }),
  )
const unlocked = (breadcrumb: string) => ({
  election: tell({ ...election, lock: undefined, breadcrumb }),
})
const withoutWeb = (cause: string) => ({
  ...nn2,
  lastTxid: { kind: 'withheld', cause, why: cause },
})

test.each([
  // A NameNode that does not answer this host.
  [
    'a standby answers only its controller',
    [nn1, silentWith('nn2', HEALTHY)],
    {},
    /^do not restart it.*Too many open files.* connect to nn2\S+:8020/,
  ],
  [
    'the active NameNode answers only its controller',
    [silentWith('nn1', { ...HEALTHY, nameNode: { reported: 'active' } }, REFUSED), nn2],
    {},
    /^do not restart it.* connect to nn1\S+:8020/,
  ],
  ['a standby is busy', [nn1, silentWith('nn2', BUSY)], {}, /^wait.* gives up in 31 s/],
  [
    'the only NameNode is busy',
    [silentWith('nn1', BUSY), down('nn2')],
    {},
    /, so wait.* gives up in 31 s/,
  ],
  [
    "a standby with Hadoop's controller is silent",
    [nn1, { ...down('nn2', NO_ANSWER), ...controlledBy(tell(null)) }],
    {},
    /^run baton status on nn2\S+ If nn2 answers there, check the firewall. Otherwise read the log .* Only if it does none of these: kill/,
  ],
  [
    'a standby loads its image',
    [nn1, { ...withoutWeb('starting'), status: REFUSED }],
    {},
    /^wait while it makes progress: its web port answers/,
  ],
  // The limits are those that apply.
  [
    'the active NameNode is busy',
    [silentWith('nn1', BUSY), nn2],
    {},
    /^wait: nn2 .* another 31 s$/,
  ],
  [
    "the active NameNode with Hadoop's controller is silent",
    [{ ...down('nn1', NO_ANSWER), ...controlledBy(tell(null)) }, nn2],
    { healthTimeoutMs: 20_000 },
    /^wait: nn2 .* silent for 20 s and has been fenced\. If it does not, run baton status on nn1/,
  ],
  [
    'the host of the active NameNode is silent',
    [{ ...down('nn1', NO_ANSWER), ...controlledBy(NO_ANSWER) }, nn2],
    { sessionTimeoutMs: 40_000 },
    /^wait: nn2 .* expires, 40 s after/,
  ],
  // Only an observer is left.
  [
    'the active NameNode hangs beside an observer',
    [down('nn1', NO_ANSWER), observer],
    {},
    /-transitionToStandby --forcemanual nn2. Answer Y/,
  ],
  [
    'an observer without a controller is left',
    [down('nn1'), { ...observer, ...noController }],
    unlocked('nn1'),
    /--forcemanual nn2.* Otherwise, on nn2\S+ systemctl start baton-zkfc$/,
  ],
  // A controller cannot activate its NameNode.
  [
    'the NameNode that has moved may be active at its new address',
    [down('nn1', NO_ANSWER), failing({ ...FAILURE, kind: 'oldAddress' })],
    {},
    /at the old address and nn1 is off, and then delete the breadcrumb: DELETE$/,
  ],
  [
    'only the waiting controller misses the old active NameNode',
    [nameNode('nn1', 'standby'), failing(FAILURE)],
    {},
    /let nn2\S+ connect to nn1\S+:8020/,
  ],
  [
    'the waiting controller has no tickets',
    [nameNode('nn1', 'standby'), failing({ ...FAILURE, kind: 'noTickets' })],
    {},
    /^start a KDC/,
  ],
  [
    'the NameNode to fence is not in the files of this host',
    [nn2, failing({ ...FAILURE, unfenced: 'nn9' })],
    {},
    /When every method fails/,
  ],
  [
    'the breadcrumb names an added NameNode',
    [down('nn1'), refusing(['nn2'])],
    unlocked('nn1'),
    /does not know nn1.* restart baton-zkfc$/,
  ],
  [
    'the breadcrumb names a removed NameNode',
    [refusing(['nn2'])],
    unlocked('nn9'),
    /names nn9.* If it was removed, .*DELETE$/,
  ],
  [
    'the breadcrumb is of another nameservice',
    [refusing(['nn2'])],
    unlocked('nn2'),
    /If no other cluster uses.*DELETE$/,
  ],
  [
    'a NameNode was added, and its controller has not started yet',
    [
      nn1,
      { ...nn2, ...told('nn2', { places: ['nn1', 'nn2'].map(namenodeId => ({ namenodeId })) }) },
      { ...nameNode('nn3', 'standby'), ...noController },
    ],
    {},
    /^on nn2\S+ make sure that .* restart baton-zkfc$/,
  ],
  // The web port gives no values.
  ['/jmx is locked', [nn1, withoutWeb('webForbidden')], {}, /instrumentation.requires.admin/],
  [
    'the web port is elsewhere',
    [nn1, withoutWeb('noWeb')],
    {},
    /dfs.namenode.http-address.mycluster.nn2/,
  ],
  [
    'two JournalNodes do not answer this host',
    [nn1, nn2],
    {
      journalNodes: journalNodes.map((one, at) => (at === 0 ? one : { ...one, answer: NO_ANSWER })),
    },
    /^run baton status on nn1\S+ and on their own hosts.*firewall. Only if they are silent everywhere/,
  ],
])('the first advice fits the cause if %s', (_name, nameNodes, more, advice) => {
  expect(buildStatus({ ...well, nameNodes, ...more }).findings[0]?.remedy).toMatch(advice)
})

test('baton status gives no advice about the old active NameNode while another NameNode is taking over', () => {
  const { findings } = buildStatus({
    ...well,
    nameNodes: [down('nn1', NO_ANSWER), nn2],
    election: tell({ ...election, lock: { ...lock, namenodeId: 'nn2' } }),
  })
  expect(findings.map(({ rule }) => rule)).toEqual(['no-active'])
  expect(findings[0]?.remedy).toMatch(/^nn2 holds the lock and takes over/)
})

test.each([[[2]], [[2, 3]]])(
  'the running method is shown although the hosts %j are silent',
  lost => {
    const step = { waitsFor: 'shell(off)', hasLeaseFenced: false, untilMs: SINCE + 20_000 }
    const report = { fencing: { namenodeId: 'nn2', sinceMs: SINCE - 70_000, step } }
    const { shown } = seenFromFirstHost(lost, NO_ANSWER, {
      nameNodes: [
        nameNode('nn1', 'standby', told('nn1', report)),
        { ...nn2, status: NO_ANSWER, controller: { ...nn2.controller, answer: NO_ANSWER } },
      ],
      election: tell({ ...election, breadcrumb: 'nn2' }),
    })
    expect(shown.map(({ remedy }) => remedy).join()).not.toMatch(/kill|start/)
    expect(shown.map(({ why, remedy }) => why + remedy).join()).toContain(
      'shell(off) (at most 20 s more)',
    )
  },
)

test('a report of lost JournalNodes or ZooKeeper servers does not mention an active NameNode if none is active', () => {
  const noJournal = [1, 2, 3].map(id => journalNode(id, silent))
  const coordinationServers = [1, 2, 3].map(id => server(id, silent))
  const without = { ...well, election: silent, coordinationServers, journalNodes: noJournal }
  const [journal, service] = buildStatus(without).findings
  expect(service?.why).toContain('the active NameNode keeps working')
  expect(journal?.why).toContain('the active NameNode shuts down')
  const nameNodes = [nameNode('nn1', 'standby'), nn2]
  const [none, ...missing] = buildStatus({ ...without, nameNodes }).findings
  expect(none?.remedy).toContain('correct the problems below')
  expect(none).toMatchObject({ rule: 'no-active', refersToOthers: true })
  for (const { why } of missing.slice(0, 2)) expect(why).toContain('no NameNode becomes active')
})

test('the status needs no command to end such a pause after a restart of its NameNode', () => {
  const nameNodes = [nameNode('nn1', 'standby', knows('nn1', safeModePause)), knowing]
  const [first] = buildStatus({ ...well, nameNodes }).findings
  expect(first?.rule).toBe('no-active')
  expect(first?.remedy).toMatch(/ends the pause by itself/)
  expect(first?.remedy).not.toContain('baton resume')
})

test('at a cold start, the status advises the controllers, and no DataNode before a NameNode is active', () => {
  const nameNodes = ['nn1', 'nn2'].map(id =>
    nameNode(id, 'standby', { ...STARTING, ...noController }),
  )
  const remedies = buildStatus({ ...well, nameNodes })
    .findings.map(({ remedy }) => remedy)
    .join()
  expect(remedies).toContain('start baton-zkfc')
  expect(remedies).not.toContain('start the DataNodes')
})

test('the status asks about an old image before the first controller activates a standby that holds reports', () => {
  const nameNodes = ['nn1', 'nn2'].map(id =>
    nameNode(id, 'standby', { pendingReportCount: 10, ...noController }),
  )
  const [first] = buildStatus({
    ...well,
    nameNodes,
    election: tell({ ...election, lock: undefined }),
  }).findings
  expect(first?.remedy).toMatch(/^if the NameNodes were started from an old image, follow/)
})

test('the advice on a suspended NameNode says that it will be killed, and how to prevent that', () => {
  const silence = { text: 'it was stopped', pid: 4711, isProven: true, heldLeftMs: 28_000 }
  const { findings } = buildStatus({ ...well, nameNodes: [silentWith('nn1', { silence }), nn2] })
  expect(findings[0]?.remedy).toMatch(/28 s\. Then nn1 is killed\..* baton pause --reason/)
})

test('a silent NameNode whose controller has stopped may be frozen, so the advice is to start that', () => {
  const silent = silentWith('nn1', {})
  const left = { ...silent, controller: { ...silent.controller, answer: REFUSED } }
  const unlocked = tell({ ...election, lock: undefined })
  const other = { ...nn2, controller: left.controller }
  const { findings } = buildStatus({ ...well, election: unlocked, nameNodes: [left, other] })
  const remedies = findings.map(({ remedy }) => remedy).join('\n')
  expect(remedies).toMatch(/nn1 may have been left frozen .* start its controller/)
  expect(remedies).not.toMatch(/kill -|wait while/)
})

test('during a pause, the advice is to wait for a dump before a resume or a kill', () => {
  const nameNodes = [
    silentWith('nn1', { pauses: [pause] }),
    nameNode('nn2', 'standby', knows('nn2', pause)),
  ]
  const remedies = buildStatus({ ...well, nameNodes }).findings.map(({ remedy }) => remedy)
  const waits = expect.stringMatching(/^if a dump or a snapshot has suspended nn1, wait/)
  expect(remedies.filter(remedy => /end the pause|kill -9/.test(remedy))).toEqual([waits, waits])
})

test('status does not advise deleting the breadcrumb once another controller has replaced it', () => {
  const nameNodes = [nn1, failing({ ...FAILURE, kind: 'oldAddress' })]
  const { findings } = buildStatus({ ...well, nameNodes })
  expect(findings.map(({ remedy }) => remedy).join()).not.toContain('delete the breadcrumb')
})

test('status reports no missing edits once another NameNode has become active', () => {
  const nameNodes = [nn1, failing({ ...FAILURE, kind: 'missingEdits' })]
  const { findings } = buildStatus({ ...well, nameNodes })
  expect(findings.map(({ remedy }) => remedy).join()).not.toContain('missing edits')
})

test('the advice to start the unit of a NameNode says that systemd may be faster', () => {
  const setup = { units: { namenode: { name: 'nn' } } }
  const { findings } = buildStatus({ ...well, setup, nameNodes: [nn1, { ...nn2, status: silent }] })
  expect(findings[0].remedy).toContain('systemctl start nn. systemd may')
})
