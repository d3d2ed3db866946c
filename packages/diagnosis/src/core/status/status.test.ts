import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { completeReport } from '../../../test/controller-report.ts'
import { merged } from '../check/findings.ts'
import { joinFindings, judgeRunning } from '../check/running-rules.ts'
import { listCauses } from '../findings.ts'
import { unlessStuck } from './facts/answers.ts'
import { CLOSED, NO_ANSWER, REFUSED } from './facts/facts.ts'
import type { ControllerReport } from '@baton/zkfc'
import type { Answer, NameNodeFacts, NameserviceFacts } from './facts/facts.ts'
import { takeoverBy } from './evidence/readiness.ts'
import { buildStatus as buildFromAnswers } from './verdict/status.ts'
import { asPiped } from '../../../../runtime/test/as-piped.ts'

/** Lets each of Baton's controllers that has no answer yet confirm what the facts show. */
function buildStatus(facts: NameserviceFacts) {
  const nameNodes = facts.nameNodes.map(node => {
    const { controller } = node
    if (controller?.answer.kind !== 'answered' || !controller.answer.value) return node
    const answer = tell(
      completeReport({ ...controller.answer.value, ...MEETS, health: { state: 'healthy' } }),
    )
    const seen = takeoverBy({ ...node, controller: { ...controller, answer } }, facts)
    const takeover = seen && { ...seen, isConfirmed: true, unreached: [] }
    return { ...node, controller: { takeover, ...controller } }
  })
  return asPiped(buildFromAnswers({ ...facts, nameNodes }))
}

const tell = <T>(value: T): Answer<T> => ({ kind: 'answered', value })
const silent: Answer<never> = REFUSED
const withheld: Answer<never> = {
  kind: 'withheld',
  cause: 'denied',
  why: 'Access denied for user alice',
}
const SINCE = Date.parse('2026-12-21T03:00:00Z')

const LEASE = { leaseMs: 4_000, quorum: 'jn1,jn2,jn3', problem: '', isFrozen: false }
const activatedIn = (durationMs: number) => ({
  ok: true,
  steps: [{ name: 'activation', durationMs }],
})
const REPORT = {
  lastFailover: activatedIn(200),
  ...{ atMs: SINCE, lease: LEASE },
  health: { state: 'notResponding' },
}
/** Builds a controller that answers with the given report. */
function told(id: string, report: object): Pick<NameNodeFacts, 'controller'> {
  const answer = tell(completeReport({ ...REPORT, ...report }) as unknown as ControllerReport)
  return { controller: { address: `${id}.example.com:8019`, answer } }
}

function nameNode(id: string, state: 'active' | 'standby', more: object = {}): NameNodeFacts {
  return {
    id,
    address: `${id}.example.com:8020`,
    host: `${id}.example.com`,
    status: tell({ state, readyToBecomeActive: true }),
    health: tell(''),
    lastTxid: tell(100),
    safeMode: tell(''),
    ...told(id, { lease: { ...LEASE, problem: state === 'active' ? '' : null } }),
    fencing: { methods: ['sshfence'], mistakes: [], failures: tell([]) },
    ...more,
  }
}

const nn1 = nameNode('nn1', 'active')
const nn2 = nameNode('nn2', 'standby')
const lock = {
  ...{ namenodeId: 'nn1', session: '0x1', sinceMs: SINCE },
  controllerAddress: 'nn1.example.com:8019',
}
const election = { isFormatted: true, lock, breadcrumb: 'nn1', pauses: [] }
const server = (id: number, answer: Answer<{ mode: string; zxid: string } | null>) => {
  return { address: `zk${id}.example.com:2181`, answer }
}
const serving = [1, 2, 3].map(id => server(id, tell({ mode: 'follower', zxid: '0x9' })))
const held = { lastTxid: 100, epoch: 2, isBehind: false }
const journalNode = (id: number, answer: Answer<typeof held | null>) => {
  return { address: `jn${id}.example.com:8485`, answer }
}
const journalNodes = [1, 2, 3].map(id => journalNode(id, tell(held)))

const well: NameserviceFacts = {
  nameservice: 'mycluster',
  atMs: SINCE,
  adviceOnRights: 'ask as hdfs',
  nameNodes: [nn1, nn2],
  election: tell(election),
  misconfigured: '',
  coordinationServers: serving,
  journalNodes,
  sessionTimeoutMs: 10_000,
  healthTimeoutMs: 45_000,
  deleteBreadcrumbCommand: 'DELETE',
}

test("the advice for a silent controller also names the command for Hadoop's own", () => {
  const nameNodes = [nn1, nameNode('nn2', 'standby', noController)]
  expect(buildStatus({ ...well, nameNodes }).findings[0]?.remedy).toContain(
    "systemctl start baton-zkfc (Hadoop's own: hdfs --daemon start zkfc)",
  )
})

test('a healthy cluster is ready for a failover and has no findings', () => {
  const { verdict, findings, nameNodes } = buildStatus(well)
  expect(verdict).toEqual({
    outcome: 'ready',
    text: 'nn1 is active. nn2 can take over',
    serving: 'nn1 is active',
    headline: 'nn1 is active',
    reason: null,
    survival: 'nn2 can take over',
    severity: null,
  })
  expect(findings).toEqual([])
  expect(nameNodes[0]?.controller?.lock).toEqual({
    session: '0x1',
    sinceMs: SINCE,
  })
})

const unready = {
  status: tell({ state: 'standby', readyToBecomeActive: false, notReadyReason: 'safemode' }),
}
const HOST_OFF = { method: 'shell(host-off.sh)', outcome: 'proven' }
/**
 * Builds the report of nn2's controller, with the given results of its fencing dry runs against
 * nn1.
 */
const provenBy = (...proofs: readonly object[]): object => {
  const common = { namenodeId: 'nn1', method: 'sshfence', text: 'it may', isOld: false }
  const fencingProofs = proofs.map(proof => {
    return { ...common, outcome: 'proven', atMs: SINCE - 120_000, ...proof }
  })
  return told('nn2', { fencingProofs })
}
const noController = { controller: { address: 'nn2.example.com:8019', answer: silent } }
const cannotFence = { methods: ['sshfence'], mistakes: ['no such method'], failures: tell([]) }
const notTried = { methods: ['sshfence'], mistakes: [], failures: withheld }
const wouldNotFence = {
  methods: ['sshfence'],
  mistakes: [],
  failures: tell(['fence.sh is not there']),
}

const pause = {
  reason: 'disks',
  owner: 'hdfs at admin',
  sinceMs: SINCE,
  untilMs: SINCE + 3_600_000,
}
const knows = (id: string, ...pauses: object[]) => told(id, { pauses })

const notStarted = (id: string) => nameNode(id, 'standby', { status: silent, ...noController })
const single = { ...notStarted('nn1'), status: { kind: 'withheld', cause: 'withoutHa', why: '' } }
const [BLANK, COPIED] = [tell(null), tell({ ...held, epoch: 1 })]

/** Returns the status of a cluster whose second NameNode has never run. */
function duringConversion(first, answers, asked = tell({ isFormatted: true, pauses: [] })) {
  return buildStatus({
    ...well,
    nameNodes: [first, notStarted('nn2')],
    journalNodes: answers.map((answer, at) => {
      return { ...journalNode(at + 1, answer), sharesHostWith: [`nn${at + 1}`] }
    }),
    ...(first !== nn1 && { election: asked }),
  })
}

test.each([
  ['a host is not prepared', single, [silent, BLANK, silent], /"step prepare" on jn3\.\S+ By/],
  ['the other hosts are prepared', single, [silent, BLANK, BLANK], /"step convert" on nn1/],
  ['the NameNode is stopped', notStarted('nn1'), [BLANK, BLANK, BLANK], /-initializeSharedEdits/],
  ['the edits are copied', notStarted('nn1'), [COPIED, COPIED, COPIED], /has the namespace/],
  ['nn1 is active', nn1, [COPIED, COPIED, COPIED], /"step standby".*-bootstrapStandby -non/],
  ['nn1 is single again', single, [silent, silent, COPIED], /"step undo"/],
])('the first advice is the next step of the conversion if %s', (_, first, answers, step) => {
  const { findings } = duringConversion(first, answers)
  expect(listCauses(findings)[0]?.remedy).toMatch(step)
  expect(findings.map(({ remedy }) => remedy).join()).not.toMatch(/-format\b|ask as hdfs/)
})

test('a NameNode that runs without HA is no outage', () => {
  const { verdict } = duringConversion(single, [silent, BLANK, BLANK])
  expect(verdict).toMatchObject({ outcome: 'notReady', serving: 'nn1 runs without HA' })
})

test.each([
  ['one JournalNode has edits', [BLANK, BLANK, COPIED], undefined],
  ['a NameNode has been active', [BLANK, BLANK, BLANK], tell(election)],
  ['the coordination service is down', [BLANK, BLANK, BLANK], silent],
])('no advice starts or initializes blank JournalNodes if %s', (_, answers, asked) => {
  const { findings } = duringConversion(notStarted('nn1'), answers, asked)
  const found = findings.find(({ about }) => about === 'JournalNodes')
  expect(found?.remedy).toMatch(
    /^they are running.* do not format\..*"Lost journals"[^.]*\.md[^.]*$/,
  )
})

test('the status advises -formatZK if ZooKeeper has lost its data', () => {
  const waiting = told('nn2', { ...MEETS, task: 'awaitParent' })
  const { findings } = buildStatus({
    ...well,
    nameNodes: [nn1, nameNode('nn2', 'standby', waiting)],
    election: tell({ ...election, isFormatted: false, lock: undefined, breadcrumb: undefined }),
  })
  const found = findings.find(({ about }) => about === 'coordination service')
  expect(found?.remedy).toMatch(/^baton zkfc -formatZK on one host/)
})

interface Situation {
  readonly differs: Partial<NameserviceFacts>
  readonly outcome: string
  /** The expected text of the verdict. */
  readonly says: string
  /**
   * The most severe problem expected, as its severity, rule name and component, joined by spaces.
   */
  readonly finding: string
  /**
   * Patterns that the status must match: one for its advice, and one for its warning of what not to
   * do.
   */
  readonly advice?: RegExp
  readonly never?: RegExp
}

const SERVES = 'nn1 is active. nn2 can take over'
const nobody = (why: string): string => `nn1 is active. No standby can take over: ${why}`
const FORCE = /--forcemanual.*skip fencing/
const down = (id: string, status = REFUSED) => nameNode(id, 'standby', { status })
const noLease = { lease: null }
const FAILURE = {
  ...{ sinceMs: SINCE - 180_000, triedCount: 5, kind: 'unfenced', unfenced: 'nn1' },
  ...{ reason: 'Unable to fence mycluster/nn1: sshfence: no route to host', output: '' },
}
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
const MEETS = { role: 'standby', session: { state: 'connected' } }
const atPort = (port: number) => `nn1.example.com:${port}`
const places = [{ namenodeId: 'nn1', address: atPort(8020), controllerAddress: atPort(8019) }]
const askedInVain = {
  ...{ status: silent, address: atPort(9020) },
  ...told('nn1', {
    ...{ places, health: { state: 'healthy' }, nameNode: { reported: 'active' } },
  }),
}

const SITUATIONS: Readonly<Record<string, Situation>> = {
  // Critical: HDFS is unavailable, or its data is in danger.
  'two NameNodes are active': {
    differs: { nameNodes: [nn1, nameNode('nn2', 'active')] },
    outcome: 'twoActive',
    says: 'TWO NameNodes are active: nn1, nn2',
    finding: 'critical two-active nn1, nn2',
    advice: /^on nn2\.example\.com: stop the NameNode process of nn2;/,
  },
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
    advice: /^nn2 cannot become active: read the log of that NameNode/,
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
  'two of three JournalNodes are down': {
    differs: { journalNodes: [1, 2, 3].map(id => journalNode(id, id === 1 ? tell(held) : silent)) },
    outcome: 'notReady',
    says: `nn1 is active, but may be unable to write. No standby can take over: no answer from 2 of 3 JournalNodes`,
    finding: 'critical journal-majority JournalNodes',
    advice: /^if ss -ltn .* start them: systemctl start baton-journalnode on jn2/,
    never: /fail over before that: .* both would shut down/,
  },

  // Errors: HDFS is available, but would not survive the next failure.
  'the standby is down': {
    differs: { nameNodes: [nn1, down('nn2')] },
    outcome: 'notReady',
    says: nobody('nn2 is down'),
    finding: 'error namenode-down nn2',
    advice: /^on nn2\.example\.com: hdfs --daemon start namenode/,
  },
  'both standbys are down': {
    differs: { nameNodes: [nn1, down('nn2'), down('nn3')] },
    outcome: 'notReady',
    says: nobody('nn2 is down, nn3 is down'),
    finding: 'error namenode-down nn2',
  },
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
  'the standby is unhealthy': {
    differs: { nameNodes: [nn1, nameNode('nn2', 'standby', { health: tell('no resources') })] },
    outcome: 'notReady',
    says: nobody('nn2 is not healthy'),
    finding: 'error unhealthy nn2',
  },
  'the standby is in safe mode': {
    differs: { nameNodes: [nn1, nameNode('nn2', 'standby', unready)] },
    outcome: 'notReady',
    says: nobody('nn2 is not ready'),
    finding: 'error not-ready nn2',
  },
  'all other NameNodes are observers': {
    differs: { nameNodes: [nn1, nameNode('nn2', 'observer' as 'standby')] },
    outcome: 'notReady',
    says: nobody('all other NameNodes are observers'),
    finding: 'error no-standby nn1',
    advice: /baton haadmin -transitionToStandby --forcemanual nn2. Answer Y/,
  },
  'the coordination service is down': {
    differs: { election: silent, coordinationServers: [1, 2, 3].map(id => server(id, silent)) },
    outcome: 'notReady',
    says: nobody('the coordination service does not answer'),
    finding: 'error coordination-down coordination service',
    advice: /Otherwise, start the missing servers: systemctl start baton-server on zk1/,
    never: /restart the active NameNode/,
  },
  'the coordination service was never formatted': {
    differs: {
      election: tell({ ...election, isFormatted: false, lock: undefined, breadcrumb: undefined }),
    },
    outcome: 'notReady',
    says: nobody('the znode of the controllers is missing'),
    finding: 'error not-formatted coordination service',
  },
  'failovers are paused': {
    differs: {
      nameNodes: [
        nameNode('nn1', 'active', knows('nn1', pause)),
        nameNode('nn2', 'standby', knows('nn2', pause)),
      ],
    },
    outcome: 'notReady',
    says: nobody('failovers are paused'),
    finding: 'error paused mycluster',
    advice: /baton resume$/,
  },
  'failovers are paused and no controller is running': {
    differs: {
      nameNodes: [
        nameNode('nn1', 'active', noController),
        nameNode('nn2', 'standby', noController),
      ],
      election: tell({ ...election, pauses: [pause] }),
    },
    outcome: 'notReady',
    says: nobody('failovers are paused'),
    finding: 'error paused mycluster',
  },
  'another controller holds the lock': {
    differs: { election: tell({ ...election, lock: { ...lock, namenodeId: 'nn2' } }) },
    outcome: 'notReady',
    says: nobody('the lock belongs to nn2'),
    finding: 'error lock-of-other nn1',
  },
  'no controller holds the lock': {
    differs: { election: tell({ ...election, lock: undefined }) },
    outcome: 'notReady',
    says: nobody('no controller holds the lock'),
    finding: 'error no-lock controllers',
  },
  'the breadcrumb names another NameNode': {
    differs: { election: tell({ ...election, breadcrumb: 'nn2' }) },
    outcome: 'notReady',
    says: nobody('nn2 would be fenced in place of nn1'),
    finding: 'error breadcrumb-of-other nn1',
    advice: /baton switchover$/,
    never: /restart a working controller/,
  },
  'the breadcrumb is missing': {
    differs: { election: tell({ ...election, breadcrumb: undefined }) },
    outcome: 'notReady',
    says: nobody('nobody would be fenced in place of nn1'),
    finding: 'error breadcrumb-of-other nn1',
    never: /restart a working controller/,
  },
  "Hadoop's controller would not fence a NameNode that may be active": {
    differs: {
      nameNodes: [
        nameNode(
          'nn1',
          'active',
          told('nn1', {
            breadcrumb: {
              names: ['nn1', 'nn2'],
              readers: [{ namenodeId: 'nn3', isForeign: true, misses: ['nn2'] }],
            },
          }),
        ),
        nn2,
        nameNode('nn3', 'standby', { controller: { address: 'nn3:8019', answer: tell(null) } }),
      ],
    },
    outcome: 'notReady',
    says: nobody('it would not fence nn2'),
    finding: 'error breadcrumb-misread controller of nn3',
    advice: /^stop the NameNode process of nn2 before this controller takes over/,
  },
  'fencing is configured wrongly': {
    differs: { nameNodes: [nameNode('nn1', 'active', { fencing: cannotFence }), nn2] },
    outcome: 'notReady',
    says: 'nn1 is active. If it hangs, no standby can take over: nn1 could not be fenced',
    finding: 'error fencing-would-fail fencing of nn1',
  },
  'the fencing method would fail and there is no lease': {
    differs: {
      nameNodes: [
        nameNode('nn1', 'active', { fencing: wouldNotFence, ...told('nn1', noLease) }),
        nn2,
      ],
    },
    outcome: 'notReady',
    says: 'nn1 is active. If it hangs, no standby can take over: nn1 could not be fenced',
    finding: 'error fencing-would-fail fencing of nn1',
  },
  'a rehearsal by the controller of the standby failed and there is no lease': {
    differs: {
      nameNodes: [
        nameNode('nn1', 'active', told('nn1', noLease)),
        nameNode('nn2', 'standby', provenBy({ outcome: 'failed' })),
      ],
    },
    outcome: 'notReady',
    says: 'nn1 is active. If it hangs, no standby can take over: nn1 could not be fenced',
    finding: 'error fencing-would-fail fencing of nn1',
  },
  'the last fencing rehearsal is too old and there is no lease': {
    differs: {
      nameNodes: [
        nameNode('nn1', 'active', told('nn1', noLease)),
        nameNode('nn2', 'standby', provenBy({ outcome: 'failed' }, { ...HOST_OFF, isOld: true })),
      ],
    },
    outcome: 'notReady',
    says: 'nn1 is active. If it hangs, no standby can take over: nn1 could not be fenced',
    finding: 'error fencing-would-fail fencing of nn1',
  },
  'the fencing method does nothing and the edits are not on JournalNodes': {
    differs: {
      journalNodes: undefined,
      nameNodes: [
        nameNode('nn1', 'active', told('nn1', noLease)),
        nameNode('nn2', 'standby', provenBy({ method: 'shell(/bin/true)', outcome: 'partly' })),
      ],
    },
    outcome: 'notReady',
    says: 'nn1 is active. A failover could damage the file system: shell(/bin/true) fences nothing',
    finding: 'error fences-nothing fencing of nn1',
    advice: /^put sshfence on a line before it/,
  },

  // The state cannot be determined.
  'the coordination service denies access': {
    differs: { election: withheld },
    outcome: 'cannotTell',
    says: 'nn1 is active. It is unknown whether nn2 could take over: the coordination service does not say who holds the lock',
    finding: 'unclear election-not-told coordination service',
  },
  'the configuration of this host is invalid': {
    differs: { election: withheld, misconfigured: 'no quorum' },
    outcome: 'cannotTell',
    says: 'nn1 is active. It is unknown whether nn2 could take over: the settings of this host for the coordination service cannot be used',
    finding: 'unclear controllers-misconfigured configuration',
  },

  // Warnings: HDFS would survive a failure, but has less redundancy.
  'one standby of two is paused': {
    differs: {
      nameNodes: [
        ...['nn1', 'nn3'].map(id => {
          const state = id === 'nn1' ? 'active' : 'standby'
          return nameNode(id, state, knows(id, { ...pause, namenodeId: 'nn2' }))
        }),
        nameNode('nn2', 'standby', knows('nn2', { ...pause, namenodeId: 'nn2' })),
      ],
    },
    outcome: 'ready',
    says: 'nn1 is active. nn3 can take over',
    finding: 'warning paused nn2',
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
  'this host has a wrong address for the coordination service': {
    differs: {
      nameNodes: [nn1, nameNode('nn2', 'standby', told('nn2', MEETS))],
      election: silent,
      coordinationServers: [server(1, silent)],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning wrong-coordination coordination service',
    advice: /^do not start or format anything\. Correct ha\.zookeeper\.quorum/,
  },
  'this host has used up its connections to the coordination service': {
    differs: {
      nameNodes: [nn1, nameNode('nn2', 'standby', told('nn2', MEETS))],
      election: CLOSED,
      coordinationServers: [server(1, CLOSED)],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning wrong-coordination coordination service',
    advice: /^a server closes new connections .*maxClientCnxns.*Otherwise .*ha.zookeeper.quorum/,
  },
  'this host has a wrong parent znode': {
    differs: {
      nameNodes: [nn1, nameNode('nn2', 'standby', told('nn2', MEETS))],
      election: tell({ ...election, isFormatted: false, lock: undefined, breadcrumb: undefined }),
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning wrong-coordination coordination service',
    advice: /ha\.zookeeper\.parent-znode in core-site\.xml of this host/,
  },
  'this host has a wrong port for the active NameNode': {
    differs: { nameNodes: [nameNode('nn1', 'active', askedInVain), nn2] },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning wrong-address nn1',
    advice: /^do not start anything\. Correct dfs\.namenode\.rpc-address\.mycluster\.nn1/,
  },
  'fencing a standby would fail': {
    differs: { nameNodes: [nn1, nameNode('nn2', 'standby', { fencing: wouldNotFence })] },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning fencing-method-fails fencing of nn2',
    advice: /^correct this cause.* is already gone/,
  },
  'fencing a standby would fail, and its controller has no lease': {
    differs: {
      nameNodes: [
        nn1,
        nameNode('nn2', 'standby', { fencing: wouldNotFence, ...told('nn2', noLease) }),
      ],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning fencing-of-standby fencing of nn2',
    advice: /no standby takes over from nn2 if it hangs while it is active/,
  },
  'a controller refuses the check of a fencing method': {
    differs: {
      nameNodes: [
        nn1,
        nameNode(
          'nn2',
          'standby',
          provenBy({ outcome: 'partly', isUntried: true, isCheckRefused: true }),
        ),
      ],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning fencing-check-refused fencing of nn1',
    advice: /baton\.fencing\.shell\.checks/,
  },
  'one fencing method fails but another would succeed': {
    differs: {
      nameNodes: [nn1, nameNode('nn2', 'standby', provenBy({ outcome: 'failed' }, HOST_OFF))],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning fencing-method-fails fencing of nn1',
  },
  'a rehearsal on this host fails for one method but passes for another': {
    differs: {
      nameNodes: [
        nameNode('nn1', 'active', { fencing: { ...wouldNotFence, spare: 'x would do it' } }),
        nn2,
      ],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning fencing-method-fails fencing of nn1',
  },
  'every fencing method fails but the lease is enough': {
    differs: { nameNodes: [nn1, nameNode('nn2', 'standby', provenBy({ outcome: 'failed' }))] },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning fencing-method-fails fencing of nn1',
  },
  'the fencing method does nothing': {
    differs: {
      nameNodes: [
        nn1,
        nameNode('nn2', 'standby', provenBy({ method: 'shell(/bin/true)', outcome: 'partly' })),
      ],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning fences-nothing fencing of nn1',
    advice: /^put sshfence on a line before it/,
  },
  'always-fail.sh leaves the failover to a person': {
    differs: {
      nameNodes: [
        nn1,
        nameNode('nn2', 'standby', provenBy({ method: 'shell(/etc/always-fail.sh)' })),
      ],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning fencing-by-people fencing of nn1',
  },
  'no standby could take over from a host without power': {
    differs: { nameNodes: [nameNode('nn1', 'active', told('nn1', noLease)), nn2] },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning host-loss nn1',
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
  'a coordination server was replaced while the others served': {
    differs: {
      coordinationServers: serving.slice(1),
      staleQuorum: {
        isFollowed: true,
        removed: ['zk1.example.com:2181'],
        added: ['zk3.example.com:2181'],
        chroot: '/hdfs',
      },
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning quorum-out-of-date coordination service',
    advice: /set ha\.zookeeper\.quorum to zk2\S*,zk3\S*:2181\/hdfs in/,
  },
  'one coordination server is down': {
    differs: { coordinationServers: [...serving.slice(1), server(1, silent)] },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning coordination-server-down zk1.example.com:2181',
  },
  'one coordination server cannot reach the others': {
    differs: { coordinationServers: [...serving.slice(1), server(1, tell(null))] },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning coordination-server-down zk1.example.com:2181',
  },
  'one JournalNode is down': {
    differs: { journalNodes: [...journalNodes.slice(1), journalNode(1, silent)] },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning journalnode-down jn1.example.com:8485',
  },
  'one JournalNode has no data': {
    differs: { journalNodes: [...journalNodes.slice(1), journalNode(1, tell(null))] },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning journalnode-down jn1.example.com:8485',
  },
  'one JournalNode is behind': {
    differs: {
      journalNodes: [...journalNodes.slice(1), journalNode(1, tell({ ...held, isBehind: true }))],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning journalnode-behind jn1.example.com:8485',
  },
  'a JournalNode gets no new Kerberos tickets': {
    differs: {
      journalNodes: [
        ...journalNodes.slice(1),
        journalNode(1, tell({ ...held, areTicketsOverdue: true })),
      ],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning tickets-overdue jn1.example.com:8485',
  },
  'the open segment of a JournalNode was overwritten': {
    differs: {
      journalNodes: [
        ...journalNodes.slice(1),
        journalNode(1, tell({ ...held, faults: ['overwritten'] })),
      ],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning journalnode-overwritten jn1.example.com:8485',
  },
  'a JournalNode has kept committed edits that the log has lost': {
    differs: {
      journalNodes: [
        ...journalNodes.slice(1),
        journalNode(1, tell({ ...held, conflictFileCount: 1 })),
      ],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning journalnode-kept-lost-edits jn1.example.com:8485',
    never: /its old name back/,
  },
  'two JournalNodes have finalized different segments for the same txids': {
    differs: {
      journalNodes: [
        journalNode(1, tell({ ...held, conflict: { own: '1-9', peer: 'jn2', ofPeer: '1-3' } })),
        journalNode(2, tell({ ...held, conflict: { own: '1-3', peer: 'jn1', ofPeer: '1-9' } })),
        journalNodes[2],
      ],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning journalnode-segments-conflict jn1.example.com:8485',
  },
  'the web port of a JournalNode trusts user names': {
    differs: {
      journalNodes: [
        ...journalNodes.slice(1),
        journalNode(1, tell({ ...held, isWebUnprotected: true })),
      ],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning journalnode-web-unprotected jn1.example.com:8485',
  },

  // Notices.
  'a NameNode refuses to report its health': {
    differs: { nameNodes: [nn1, nameNode('nn2', 'standby', { health: withheld })] },
    outcome: 'ready',
    says: SERVES,
    finding: 'notice not-told nn2',
  },
  'fencing has not been rehearsed': {
    differs: { nameNodes: [nameNode('nn1', 'active', { fencing: notTried }), nn2] },
    outcome: 'ready',
    says: SERVES,
    finding: 'notice fencing-not-tried fencing of nn1',
  },
  'a JournalNode denies access': {
    differs: { journalNodes: [...journalNodes.slice(1), journalNode(1, withheld)] },
    outcome: 'ready',
    says: SERVES,
    finding: 'notice service-not-told jn1.example.com:8485',
  },
  'automatic failover is off': {
    differs: {
      election: undefined,
      coordinationServers: [],
      journalNodes: undefined,
      nameNodes: [nn1, nn2].map(node => ({ ...node, controller: undefined })),
    },
    outcome: 'ready',
    says: 'nn1 is active. nn2 can take over, by hand',
    finding: 'notice manual mycluster',
  },
}

test.each(Object.entries(SITUATIONS))(
  'the status gives the right verdict and advice when %s',
  (_name, { differs, outcome, says, finding, advice = /./, never }) => {
    const { verdict, findings } = buildStatus({ ...well, ...differs })
    const [first] = findings
    expect(verdict).toMatchObject({ outcome, text: says })
    expect(`${first?.severity} ${first?.rule} ${first?.about}`).toBe(finding)
    expect(first?.why).not.toBe('')
    expect(first?.remedy).toMatch(advice)
    if (never === undefined) expect(first?.never).toBeUndefined()
    else expect(first?.never).toMatch(never)
  },
)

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

const hung: Answer<never> = NO_ANSWER
const withHung: readonly (readonly [string, Partial<NameserviceFacts>])[] = [
  [
    'baton-zkfc',
    {
      nameNodes: [
        nn1,
        nameNode('nn2', 'standby', { controller: { address: 'nn2:8019', answer: hung } }),
      ],
    },
  ],
  ['baton-server', { coordinationServers: [...serving.slice(1), server(1, hung)] }],
  [
    'baton-server',
    {
      election: hung,
      coordinationServers: [1, 2, 3].map(id => server(id, id === 1 ? hung : silent)),
    },
  ],
  ['baton-journalnode', { journalNodes: [...journalNodes.slice(1), journalNode(1, hung)] }],
  [
    'baton-journalnode',
    { journalNodes: [1, 2, 3].map(id => journalNode(id, id === 1 ? hung : silent)) },
  ],
]
test.each(withHung)('the status advises a restart, not a start, for a hung %s', (unit, differs) => {
  const [first] = buildStatus({ ...well, ...differs }).findings
  expect(first?.remedy).toContain(`systemctl restart ${unit}`)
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

test('advice for a host with several NameNodes names no command that fails there', () => {
  const sharedHosts = [nameNode('nn2', 'standby').host]
  const advise = nn2 =>
    buildStatus({ ...well, sharedHosts, nameNodes: [nn1, nn2] }).findings.map(one => one.remedy)
  const standby = nameNode('nn2', 'standby', told('nn2', { isUnsupervised: true }))
  expect(advise(standby)).toEqual([expect.stringContaining('in a unit of its own')])
  const neverRun = {
    ...standby,
    status: REFUSED,
    controller: { ...standby.controller, answer: REFUSED },
  }
  expect(advise(neverRun).join()).toContain(
    `hdfs namenode -D dfs.nameservice.id=${well.nameservice} -bootstrapStandby`,
  )
})

test("the subject of a finding on the leader's list is that server, with its host", () => {
  const addresses = well.coordinationServers.map(({ address }) => address)
  const list = { part: 'server', party: 'server', name: addresses[0], addresses }
  const { findings } = buildStatus({ ...well, lists: [{ ...list, shown: list }] })
  expect(findings.find(({ rule }) => rule === 'leader-list-unconfirmed')?.subjects).toMatchObject([
    { kind: 'server', id: list.name, host: list.name.split(':')[0] },
  ])
})

test('baton status names the JVM flag without which a deadlock cannot be proven', () => {
  const standby = told('nn2', { lacksAttachSocket: true })
  const status = buildStatus({ ...well, nameNodes: [nn1, nameNode('nn2', 'standby', standby)] })
  const remedy = expect.stringContaining('-XX:+StartAttachListener')
  expect(status.findings).toMatchObject([{ severity: 'notice', about: 'nn2', remedy }])
})

test('baton status gives the cause and a remedy if a controller would be unable to stop its standby NameNode with SIGSTOP', () => {
  const freezeProblem = { cause: 'it runs as user hdfs', remedy: 'run the controller as hdfs' }
  const standby = told('nn2', { lease: { ...LEASE, problem: null, freezeProblem } })
  const status = buildStatus({ ...well, nameNodes: [nn1, nameNode('nn2', 'standby', standby)] })
  const why = expect.stringContaining(freezeProblem.cause)
  expect(status.findings).toMatchObject([
    { rule: 'cannot-freeze', about: 'nn2', why, remedy: freezeProblem.remedy },
  ])
  expect(status.hostLoss?.outcome).toBe('covered')
})

test.each([
  ['', [{ method: 'shell(/bin/false)', limitMs: 300_000 }]],
  ['', [{ method: 'shell(/bin/true)', limitMs: 300_000 }, HOST_OFF]],
  [', plus the time for shell(host-off.sh)', [HOST_OFF]],
  [
    ', plus up to 325 s for shell(host-off.sh) and shell(own.sh)',
    [
      { ...HOST_OFF, limitMs: 25_000 },
      { method: 'shell(own.sh)', limitMs: 300_000 },
    ],
  ],
])(
  'the estimated failover time after a host loss includes the fencing scripts: "19 s%s"',
  (delay, scripts) => {
    const standby = nameNode('nn2', 'standby', provenBy({}, ...scripts))
    const { hostLoss } = buildStatus({ ...well, nameNodes: [nn1, standby] })
    expect(hostLoss).toEqual({ outcome: 'covered', text: `nn2 takes over in about 19 s${delay}` })
  },
)

const BATON = { mode: 'follower', zxid: '0x9', isBaton: true, hostTimeoutMs: 2_000 }
const ledBy = (id: string, member: object) => [
  { ...server(1, tell({ ...BATON, ...member, mode: 'leader' })), sharesHostWith: [id] },
  server(2, tell(BATON)),
  server(3, tell(BATON)),
]
const marking = (id: string) => told(id, { lease: { ...LEASE, marksProbes: true } })
const allBaton = {
  nameNodes: [
    nameNode('nn1', 'active', marking('nn1')),
    nameNode('nn2', 'standby', marking('nn2')),
  ],
  coordinationServers: ledBy('nn2', {}),
  journalNodes: [1, 2, 3].map(id => journalNode(id, tell({ ...held, reportsLeaseProbes: true }))),
}
test.each([
  ["all parts are Baton's", {}, '11 s'],
  ['the session is shorter than the lease', { sessionTimeoutMs: 2_000 }, '6 s'],
  ["the JournalNodes are Java's", { journalNodes }, '18 s'],
  [
    'the host leads the ensemble',
    { coordinationServers: ledBy('nn1', {}) },
    '13 s (including 2 s because that host leads the ensemble)',
  ],
  [
    "the host leads an ensemble with one of ZooKeeper's servers",
    { coordinationServers: ledBy('nn1', { isBaton: false, hostTimeoutMs: 0 }) },
    '22 s (including 10 s because that host leads the ensemble)',
  ],
  [
    'the standby is a million edits behind',
    { nameNodes: [{ ...allBaton.nameNodes[0], lastTxid: tell(1_000_100) }, allBaton.nameNodes[1]] },
    '61 s (including 50 s to load 1000000 edits)',
  ],
  [
    'the speed of that standby has been measured',
    {
      nameNodes: [
        { ...allBaton.nameNodes[0], lastTxid: tell(1_000_100) },
        { ...allBaton.nameNodes[1], loadedTxnsPerSecond: 200_000 },
      ],
    },
    '16 s (including 5 s to load 1000000 edits)',
  ],
])('the estimated failover time after a host loss if %s', (_, differs, time) => {
  const { hostLoss } = buildStatus({ ...well, ...allBaton, ...differs })
  expect(hostLoss?.text).toBe(`nn2 takes over in about ${time}`)
})

const spread = members => members.map((one, at) => ({ ...one, sharesHostWith: [`nn${at + 1}`] }))
const together = members => members.map(one => ({ ...one, sharesHostWith: ['nn1', 'nn2'] }))
const without = (members, at, answer = silent) => members.with(at, { ...members[at], answer })
const minority = (left: string) => ({
  outcome: 'nobody',
  text: `no standby takes over: without that host, only ${left} are available, which is no majority`,
})
const COVERED = { outcome: 'covered', text: 'nn2 takes over in about 19 s' }
test.each([
  ['all members work', spread(serving), spread(journalNodes), COVERED],
  [
    'a server on another host is down',
    spread(without(serving, 2)),
    spread(journalNodes),
    minority('1 of 3 coordination servers'),
  ],
  [
    'a JournalNode on another host has no data',
    spread(serving),
    spread(without(journalNodes, 1, tell(null))),
    minority('1 of 3 JournalNodes'),
  ],
  [
    'only members on that host are down',
    spread(without(serving, 0)),
    spread(without(journalNodes, 0)),
    COVERED,
  ],
  [
    'a server does not report its state',
    spread(without(serving, 2, withheld)),
    journalNodes,
    COVERED,
  ],
  ['the members have hosts of their own', without(serving, 2), without(journalNodes, 2), COVERED],
  [
    'everything runs on one host',
    together(without(serving, 2)),
    together(without(journalNodes, 2)),
    COVERED,
  ],
  [
    'there is a single server',
    spread(serving.slice(0, 1)),
    journalNodes,
    { ...minority('0 of 1 coordination servers'), remedy: expect.stringMatching(/^Add or move/) },
  ],
])(
  'the prediction for a host loss counts the majorities if %s',
  (_, coordinationServers, nodes, expected) => {
    const status = buildStatus({
      ...well,
      coordinationServers,
      journalNodes: nodes,
      isOneMachine: nodes[0].sharesHostWith?.length === 2,
    })
    expect(status.hostLoss).toEqual(expected)
    expect(status.verdict.outcome).toBe('ready')
    expect(status.findings.map(({ rule }) => rule)).not.toContain('host-loss')
  },
)

/** Builds three hosts as host 1 sees them. All daemons of the hosts in `lost` give `answer`. */
function seenFromFirstHost(lost: readonly number[], answer, differs = {}) {
  const lose = (members, change) =>
    members.map((one, at) => (lost.includes(at + 1) ? { ...one, ...change(one) } : one))
  const facts = {
    ...well,
    nameNodes: lose([nn1, nn2], ({ controller }) => ({
      status: answer,
      controller: { ...controller, answer },
    })),
    coordinationServers: lose(serving, () => ({ answer })),
    journalNodes: lose(journalNodes, () => ({ answer })),
    ...differs,
  }
  const hosts = [1, 2, 3].map(id => ({
    names: ['nn', 'zk', 'jn'].map(kind => `${kind}${id}.example.com`),
    isLocal: id === 1,
  }))
  const [plain, status] = [buildStatus(facts), buildStatus({ ...facts, hosts })]
  expect(status.verdict).toEqual(plain.verdict)
  const rules = status.findings.map(({ rule }) => rule)
  expect(rules).toEqual(expect.arrayContaining(plain.findings.map(({ rule }) => rule)))
  return {
    rules,
    status,
    shown: listCauses(status.findings),
    first: status.findings[0],
    advice: status.findings.map(({ remedy }) => remedy).join('\n'),
  }
}

test.each([NO_ANSWER, { kind: 'silent', cause: 'unreachable', why: 'there is no route to it' }])(
  'a host that is cut off says so first, and advises no restart elsewhere ($cause)',
  answer => {
    const { first, advice, shown } = seenFromFirstHost([2, 3], answer, { election: silent })
    expect(first).toMatchObject({ rule: 'host-cut-off', severity: 'critical' })
    expect(shown).toHaveLength(1)
    expect(advice).toMatch(/^run baton status on another host/)
    expect(advice).not.toMatch(/kill|start/)
  },
)

test('names that do not resolve are not called a cut of the network', () => {
  const answer = { ...REFUSED, cause: 'unreachable', isUnknownHost: true }
  const { first } = seenFromFirstHost([2, 3], answer, { election: silent })
  expect(first?.why).toMatch(/^this host cannot resolve nn2.example.com, /)
  expect(first?.remedy).toContain('/etc/hosts')
})

test('a silent host is named once, in place of the advice to restart each of its daemons', () => {
  const { first, rules, advice } = seenFromFirstHost([2], NO_ANSWER)
  expect(first).toMatchObject({ rule: 'host-silent', severity: 'error', about: 'nn2.example.com' })
  expect(rules.filter(rule => rule.startsWith('host-'))).toHaveLength(1)
  expect(advice).not.toMatch(/kill|start/)
})

test('if all daemons of this host hang, that is one finding too, which does not blame the power', () => {
  const { shown } = seenFromFirstHost([1], NO_ANSWER)
  expect(shown).toMatchObject([{ rule: 'host-silent', about: 'nn1.example.com' }])
  expect(shown[0]?.remedy).toMatch(/processes are stopped/)
})

test('a dead host is one finding on the screen, also with the rehearsals of fencing that need it', () => {
  const failures = { kind: 'withheld', cause: 'wrongHost', why: 'only from another host' }
  const proof = { namenodeId: 'nn2', method: 'sshfence', outcome: 'failed', text: 'timeout' }
  const active = nameNode('nn1', 'active', {
    fencing: { ...notTried, failures },
    ...told('nn1', { fencingProofs: [{ ...proof, atMs: SINCE }] }),
  })
  const lost = { ...nn2, status: NO_ANSWER, controller: { ...nn2.controller, answer: NO_ANSWER } }
  const { shown, status } = seenFromFirstHost([2], NO_ANSWER, { nameNodes: [active, lost] })
  expect(shown.map(({ why }) => why)).toEqual([
    'none of its 4 daemons answers (nn2, its controller, a coordination server, a JournalNode): that host is down, or cut off from this one',
  ])
  const causedBy = { rule: 'host-silent', about: 'nn2.example.com' }
  expect(status.findings.slice(1)).toMatchObject(Array(6).fill({ causedBy }))
})

test('the finding about the dead host of the active NameNode reports the outage, and says to wait', () => {
  const { shown } = seenFromFirstHost([2], NO_ANSWER, {
    nameNodes: [
      nameNode('nn1', 'standby'),
      { ...nn2, status: NO_ANSWER, controller: { ...nn2.controller, answer: NO_ANSWER } },
    ],
    election: tell({
      ...election,
      lock: { ...lock, namenodeId: 'nn2', controllerAddress: 'nn2.example.com:8019' },
      breadcrumb: 'nn2',
    }),
  })
  expect(shown).toMatchObject([{ rule: 'host-silent', severity: 'critical' }])
  expect(shown[0]?.remedy).toMatch(/^wait: nn1 takes over by itself.*Then check the power/)
  expect(shown[0]?.never).toMatch(FORCE)
})

test('the advice on the outage stays if the dead host of the active NameNode has lost its name', () => {
  const answer = { ...REFUSED, cause: 'unreachable', isUnknownHost: true }
  const { shown } = seenFromFirstHost([2], answer, {
    nameNodes: [
      nameNode('nn1', 'standby'),
      { ...nn2, status: answer, controller: { ...nn2.controller, answer } },
    ],
    election: tell({ ...election, breadcrumb: 'nn2' }),
  })
  expect(shown[0]).toMatchObject({ rule: 'host-silent', severity: 'critical' })
  expect(shown[0]?.remedy).toMatch(
    /^nn1 holds the lock and takes over.*Then check that nn2.example.com runs.*\/etc\/hosts/,
  )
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

test('a host on which nothing runs is one finding, which starts the daemons in order', () => {
  const { shown } = seenFromFirstHost([2], REFUSED)
  expect(shown).toMatchObject([{ rule: 'host-stopped', severity: 'error' }])
  expect(shown[0]?.remedy).toMatch(/start baton-server.*journalnode.*start namenode.*baton-zkfc/)
})

test.each([
  ['host-silent', [2], NO_ANSWER, {}, 4],
  ['host-stopped', [2], REFUSED, {}, 4],
  ['host-cut-off', [2, 3], NO_ANSWER, { election: silent }, 6],
])(
  'baton check shows only %s for the daemons that it explains',
  (rule, lost, answer, differs, count) => {
    const { status } = seenFromFirstHost(lost, answer, differs)
    const site = { name: 'nn1', isHere: true, conf: Configuration.fromEntries([]) }
    const unasked = { servers: [], zooCfgs: [], clocks: [], unreadableClocks: [] }
    const findings = merged(asPiped(judgeRunning({ site, statuses: [status], ...unasked })))
    expect(listCauses(findings)).toMatchObject([{ rule, severity: 'warning' }])
    expect(findings.filter(one => one.rule === 'no-answer')).toHaveLength(count)
  },
)

const JAVA = { implementation: 'java', version: null }
const besideHadoop = (node: NameNodeFacts) => ({
  ...node,
  controller: { address: `${node.host}:8019`, answer: tell(null), software: JAVA },
})
const findingOf = (name: string, facts: object) =>
  buildStatus({ ...well, ...facts }).findings.find(({ rule }) => rule === name)

test.each(['editLogSync', 'namespaceLock', 'unknown'])(
  "beside Hadoop's controllers, a stall by %s names only the command that takes a dump",
  cause => {
    const stall = { cause, durationMs: 12_000, symptom: 'waited', why: 'why', advice: 'suspects' }
    const nameNodes = [{ ...nn1, service: { stall } }, nn2].map(besideHadoop)
    expect(findingOf('namenode-stalls', { nameNodes })?.remedy).toMatch(
      /^run baton status --thread-dump(?!.*suspects)/,
    )
    expect(findingOf('namenode-stalls', { nameNodes, mayDump: true })?.remedy).toBe('suspects')
  },
)

test('a dump names the place where the calls of a busy NameNode wait', () => {
  const handlers = 'all 10 handlers wait in ScriptBasedMapping.resolve'
  const status = tell({ state: 'active', readyToBecomeActive: true, isBusy: true })
  const nameNodes = [{ ...nn1, status, handlers }, nn2].map(besideHadoop)
  expect(findingOf('namenode-busy', { nameNodes, mayDump: true })?.why).toContain(handlers)
})

test.each([
  ["Hadoop's controllers run", besideHadoop, 'nn2', null],
  ['the breadcrumb names another', node => ({ ...node, ...noController }), 'nn1', null],
  ['the breadcrumb agrees', node => ({ ...node, ...noController }), 'nn2', 'nn2'],
])('the last active NameNode of old event files, if %s', (_, change, namenodeId, shown) => {
  const { lastActive } = buildStatus({
    ...well,
    nameNodes: [nameNode('nn1', 'standby'), { ...nn2, status: NO_ANSWER }].map(change),
    election: tell({ ...election, lock: undefined, breadcrumb: 'nn2' }),
    lastActive: { namenodeId, untilMs: SINCE, precision: 'most' },
  })
  expect(lastActive?.namenodeId ?? null).toBe(shown)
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

test('slow disks of the coordination servers are named, and are a warning once the lock cannot be read', () => {
  const coordinationServers = serving.map(one => ({ ...one, diskWaitMs: 7_000 }))
  expect(findingOf('coordination-disk-slow', { coordinationServers })?.severity).toBe('notice')
  const facts = { coordinationServers, election: NO_ANSWER }
  expect(findingOf('coordination-disk-slow', facts)?.severity).toBe('warning')
  expect(findingOf('coordination-slow', facts)?.remedy).toMatch(/^correct the slow disks/)
})

const checkWith = (facts: object) => {
  const site = { name: 'nn1', isHere: true, conf: Configuration.fromEntries([]) }
  const unasked = { servers: [], zooCfgs: [], clocks: [], unreadableClocks: [] }
  return asPiped(judgeRunning({ site, statuses: [buildStatus({ ...well, ...facts })], ...unasked }))
}
const takesPart = { role: 'active', session: { state: 'connected' } }

test.each([
  ['a healthy cluster', {}, []],
  [
    'a parent znode that the controllers do not use',
    {
      nameNodes: [{ ...nn1, ...told('nn1', takesPart) }, nn2],
      election: tell({ isFormatted: false, pauses: [] }),
    },
    [{ rule: 'wrong-coordination', severity: 'warning', key: 'ha.zookeeper.parent-znode' }],
  ],
  [
    'a damaged breadcrumb',
    { election: tell({ ...election, breadcrumb: undefined, unreadableZnodes: ['/crumb'] }) },
    [{ rule: 'znode-unreadable', severity: 'error', about: '/crumb' }],
  ],
  [
    'safe mode, which does not change the exit code',
    { nameNodes: [{ ...nn1, safeMode: tell('Safe mode is ON.') }, nn2] },
    [{ rule: 'active-in-safe-mode', severity: 'notice' }],
  ],
])('baton check knows from the status about %s', (_, facts, expected) => {
  expect(checkWith(facts)).toMatchObject(expected)
})

test('without a ticket, baton check shows one finding, and does not advise starting what runs', () => {
  const status = buildStatus({
    ...well,
    nameNodes: [nn1, nn2].map(node => ({ ...node, status: withheld })),
    journalNodes: journalNodes.map(node => ({ ...node, answer: withheld })),
    adviceOnRights: 'run kinit',
  })
  const site = { name: 'nn1', isHere: true, conf: Configuration.fromEntries([]) }
  const unasked = { servers: [], zooCfgs: [], clocks: [], unreadableClocks: [] }
  const findings = merged(asPiped(judgeRunning({ site, statuses: [status], ...unasked })))
  expect(listCauses(findings)).toMatchObject([{ rule: 'not-let-in', remedy: 'run kinit' }])
  expect(findings.map(({ remedy }) => remedy).join()).not.toContain('start it')
})

test.each([
  [['sshfence'], false],
  [['sshfence', 'shell(/bin/true)'], false],
  [['sshfence', 'shell(/power-off)'], true],
])('if the first of the methods %j fails, the advice offers to remove it: %s', (methods, isSo) => {
  const fencingProofs = methods.map((method, at) => ({
    ...{ namenodeId: 'nn1', method, text: 'no route', atMs: SINCE },
    outcome: at === 0 ? 'failed' : 'partly',
  }))
  const standby = { ...nn2, ...told('nn2', { fencingProofs, lease: { ...LEASE, problem: null } }) }
  const { findings } = buildStatus({ ...well, nameNodes: [nn1, standby] })
  const { remedy } = findings.find(({ rule }) => rule === 'fencing-method-fails')
  expect(remedy.includes('remove it')).toBe(isSo)
})

const inSafeMode = { safeMode: tell('Safe mode is ON. It was turned on manually.') }
const cannotFreeze = {
  lease: { ...LEASE, freezeProblem: { cause: 'no rights', remedy: 'allow it' } },
}
test.each([
  [
    'an administrator has put both NameNodes into safe mode',
    { nameNodes: [nn1, nn2].map(node => ({ ...node, ...inSafeMode })) },
    'error active-in-safe-mode nn1',
  ],
  [
    'neither controller can freeze its NameNode, so the loss of a host is not covered',
    { nameNodes: [nn1, nn2].map(node => ({ ...node, ...told(node.id, cannotFreeze) })) },
    'warning cannot-freeze nn1, nn2',
  ],
  [
    'no NameNode is active, because the coordination service is down',
    {
      nameNodes: [nameNode('nn1', 'standby'), nn2],
      election: silent,
      coordinationServers: [1, 2, 3].map(id => server(id, silent)),
    },
    'critical coordination-down coordination service',
  ],
])('the screen shows only the cause if %s', (_, differs, expected) => {
  const { findings } = buildStatus({ ...well, ...differs })
  const shown = listCauses(findings).map(one => `${one.severity} ${one.rule} ${one.about}`)
  expect(shown).toEqual([expected])
  expect(findings.length).toBeGreaterThan(1)
})

test('hosts that refuse connections are up, so the advice is to start their daemons', () => {
  const { rules, advice } = seenFromFirstHost([2, 3], silent, { election: silent })
  expect(rules.filter(rule => rule.startsWith('host-'))).toEqual([])
  expect(advice).toContain('systemctl start baton-journalnode')
})

test("a method that fences nothing lets the standby take over from Hadoop's controller, after sshfence", () => {
  const fencing = { methods: ['sshfence', 'shell(/bin/true)'], mistakes: [], failures: tell([]) }
  const ofJava = (node, more) => {
    const software = { implementation: 'java', version: null }
    return { ...node, controller: { ...node.controller, answer: tell(null), software }, ...more }
  }
  const predict = more =>
    buildStatus({ ...well, nameNodes: [ofJava(nn1, more), ofJava(nn2, more)] }).hostLoss
  expect(predict({ fencing })).toEqual({
    outcome: 'unfenced',
    text: 'nn2 takes over once sshfence has given up, but nn1 may keep running: shell(/bin/true) fences nothing',
    assumptions: [expect.stringContaining('nn2 does not check its links')],
  })
  expect(predict({})?.text).toMatch(/the controller of nn1 is Hadoop's own, which has no lease$/)
})

const reached = (heardCount: number) => ({ dataNodes: { liveCount: 3, heardCount } })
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
  ['journalNodes', /^let nn2.example.com connect to these JournalNodes/],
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

test.each([
  [
    'would exit',
    {},
    { isPossible: false, obstacles: [{ kind: 'disk', text: 'why' }], mayFailWithLock: true },
  ],
  ['hangs', { status: { kind: 'silent', cause: 'late', why: 'no answer' } }, undefined],
])('status limits its promise if a third NameNode %s and cannot be fenced', (_, more, ofThird) => {
  const takeover = { isPossible: true, isConfirmed: true, obstacles: [], unfenceableIds: ['nn3'] }
  const standby = { ...nn2, controller: { ...nn2.controller, takeover } }
  const controller = { ...told('nn3', { role: 'standby' }).controller, takeover: ofThird }
  const third = nameNode('nn3', 'standby', { ...more, controller })
  const facts = { ...well, nameNodes: [nn1, standby, third] }
  const { verdict, nameNodes, hostLoss } = buildStatus(facts)
  expect(nameNodes[1]?.takeover?.isPossible).toBe(false)
  expect(verdict.survival).toContain('but nn3 may get the lock first and fail')
  expect(hostLoss?.text).toContain('no takeover is promised: nn3')
})

const withoutVerdict = (...ids: string[]) => {
  const places = ids.map(namenodeId => ({ namenodeId }))
  return told('nn2', { ...MEETS, health: { state: 'healthy' }, places })
}
const hadoops = { controller: { address: 'nn2.example.com:8019', answer: tell(null) } }
const nameless = journalNode(3, { ...REFUSED, cause: 'unreachable', isUnknownHost: true })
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

test('JournalNodes whose names do not resolve here are not called down', () => {
  const unnamed = [1, 2, 3].map(id => journalNode(id, nameless.answer))
  const { verdict, findings } = buildStatus({ ...well, journalNodes: unnamed })
  expect(verdict.serving).toBe('nn1 is active, but may be unable to write')
  expect(findings.map(({ remedy }) => remedy).join('\n')).not.toMatch(/^start them/m)
})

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

test('the status shows the result and the age of a fencing dry run that another host performed', () => {
  const nameNodes = [
    nameNode('nn1', 'active', { fencing: notTried }),
    nameNode('nn2', 'standby', provenBy({})),
  ]
  const status = buildStatus({ ...well, nameNodes })
  expect(status.findings).toEqual([])
  expect(status.nameNodes[0]?.fencing).toEqual({ outcome: 'proven', ageMs: 120_000 })
})

test('the cluster status is unknown if no server answers and some queries time out', () => {
  const late = NO_ANSWER
  const more = { status: late, controller: { address: 'nn:8019', answer: late } }
  const { verdict, findings } = buildStatus({
    ...well,
    election: silent,
    nameNodes: [nameNode('nn1', 'active', more), nameNode('nn2', 'active', more)],
    coordinationServers: [1, 2, 3].map(id => server(id, silent)),
    journalNodes: [1, 2, 3].map(id => journalNode(id, silent)),
  })
  expect(verdict.outcome).toBe('cannotTell')
  expect(findings.map(({ rule }) => rule)).toEqual(['nothing-answers'])
})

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
  expect(none?.rule).toBe('no-active')
  for (const { why } of missing.slice(0, 2)) expect(why).toContain('no NameNode becomes active')
})

test.each([
  ['active', true, 'ready'],
  ['active', false, 'cannotTell'],
  ['standby', true, 'cannotTell'],
])(
  'with the lock denied, the role %s and isConfirmed=%s from the controllers mean %s',
  (role, isConfirmed, outcome) => {
    const takeover = { isPossible: true, isConfirmed, obstacles: [] }
    const nameNodes = [
      { ...nn1, ...told('nn1', { role, session: { state: 'connected' } }) },
      { ...nn2, controller: { ...nn2.controller, takeover } },
    ]
    const caller = { name: 'hdfs@EXAMPLE.COM', usesKerberos: true, isNameNode: false }
    const { verdict, findings } = buildStatus({ ...well, caller, nameNodes, election: withheld })
    expect([verdict.outcome, findings]).toMatchObject([outcome, [{ rule: 'caller-denied' }]])
  },
)

test('the cluster status is unknown if every NameNode denies access', () => {
  const more = { status: withheld, health: withheld }
  const nameNodes = [nameNode('nn1', 'active', more), nameNode('nn2', 'standby', more)]
  const { verdict, findings } = buildStatus({ ...well, nameNodes })
  expect(verdict.outcome).toBe('cannotTell')
  expect(findings.map(({ rule }) => rule)).toEqual(['not-let-in'])
})

test('the status advises copying the configuration if the cluster uses Kerberos but this host does not', () => {
  const why = 'SIMPLE authentication is not enabled.  Available:[TOKEN, KERBEROS]'
  const more = { status: { kind: 'withheld', cause: 'needsKerberos', why } }
  for (const nameNodes of [
    [nn1, nameNode('nn2', 'standby', more)],
    [nameNode('nn1', 'active', more), nameNode('nn2', 'standby', more)],
  ]) {
    const { findings } = buildStatus({ ...well, nameNodes })
    expect(findings[0].remedy).toContain('copy the files of a NameNode')
  }
})

test.each([
  ['that has fallen behind', 101, 'nn1'],
  ['without the lock if their txids are equal', 100, 'nn2'],
])('with two active NameNodes, the status advises stopping the one %s', (_, lastTxid, stopped) => {
  const nameNodes = [nn1, nameNode('nn2', 'active', { lastTxid: tell(lastTxid) })]
  const [finding] = buildStatus({ ...well, nameNodes }).findings
  expect(finding?.remedy).toMatch(`stop the NameNode process of ${stopped};`)
})

test('a JournalNode without data is not called missing', () => {
  const [found] = buildStatus({
    ...well,
    journalNodes: without(journalNodes, 0, tell(null)),
  }).findings
  expect(found?.why).toMatch(/^this JournalNode answers, but has no data yet/)
})

const safeModePause = { ...pause, namenodeId: 'nn1', cause: 'safeMode' }
const knowing = nameNode('nn2', 'standby', knows('nn2', safeModePause))

test.each([
  [
    'is stopped',
    noController,
    /Otherwise, on nn1.example.com: .*start.*zkfc.* The pause ends by itself/,
  ],
  ['runs again', knows('nn1', safeModePause), /^wait: .* by itself/],
])(
  'the status warns against ending a pause that protects safe mode if the controller %s',
  (_, controller, remedy) => {
    const nameNodes = [nameNode('nn1', 'active', controller), knowing]
    const { findings } = buildStatus({ ...well, nameNodes })
    expect(findings[0]?.rule).toBe('paused')
    expect(findings[0]?.remedy).toMatch(remedy)
    expect(findings[0]?.never).toContain('baton resume')
    expect(findings.map(found => found.remedy).join()).not.toContain('baton resume')
  },
)

test('the status needs no command to end such a pause after a restart of its NameNode', () => {
  const nameNodes = [nameNode('nn1', 'standby', knows('nn1', safeModePause)), knowing]
  const [first] = buildStatus({ ...well, nameNodes }).findings
  expect(first?.rule).toBe('no-active')
  expect(first?.remedy).toMatch(/ends the pause by itself/)
  expect(first?.remedy).not.toContain('baton resume')
})

const futurePause = { ...safeModePause, hasFutureBlocks: true }

test('the status promises no takeover during the pause for newer blocks, even if one controller does not know its cause yet', () => {
  const nameNodes = [nameNode('nn1', 'active', knows('nn1', futurePause)), knowing]
  const { findings, verdict } = buildStatus({ ...well, nameNodes })
  expect(findings[0]).toMatchObject({
    rule: 'paused',
    remedy: expect.stringMatching(/^follow the advice on the safe mode of nn1/),
    never: expect.stringContaining('baton resume --force'),
  })
  expect(JSON.stringify(verdict)).not.toContain('nn2 can take over')
})

const STARTING = {
  safeMode: tell('Safe mode is ON. The reported blocks 0 needs additional 3 blocks'),
  dataNodes: { liveCount: 0, heardCount: 0 },
  ...unready,
}

test.each([
  [
    'the DataNodes have reported',
    {},
    /Stop all DataNodes, and then restart nn1.*nn2.*resume --force/,
  ],
  [
    'no DataNode has reported',
    STARTING,
    /^(?!.*restart).*Stop all DataNodes.*check again.*resume --force.*start the DataNodes/,
  ],
  [
    'no NameNode may become active in safe mode',
    { ...STARTING, health: tell('configured to report UNHEALTHY to ZKFC in Safemode.') },
    /restart nn1.*not-become-active-in-safemode.*false.*resume --force/,
  ],
])(
  'in a pause for newer blocks, the status names steps for right and old files if %s',
  (_, more, steps) => {
    const nameNodes = ['nn1', 'nn2'].map(id =>
      nameNode(id, 'standby', { ...knows(id, futurePause), ...more }),
    )
    const [first] = buildStatus({ ...well, nameNodes }).findings
    expect(first?.remedy).toMatch(/right files now, or still old ones/)
    expect(first?.remedy).toMatch(steps)
  },
)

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

test('a journal that cannot be opened is moved away only if the other JournalNodes are a majority', () => {
  const damaged = journalNode(1, { kind: 'silent', cause: 'outOfService', why: 'VERSION is empty' })
  const remedyWith = second =>
    buildStatus({ ...well, journalNodes: [damaged, second, journalNodes[2]] }).findings[0].remedy
  expect(remedyWith(journalNodes[1])).toMatch(
    /damaged .*, move the directory .* Then systemctl restart/,
  )
  expect(remedyWith(journalNode(2, silent))).toMatch(/VERSION is empty.* backup, move nothing/)
})

test('a JournalNode that rejects the ticket gets advice on its keytab, not on its journal', () => {
  const rejecting = journalNode(1, { kind: 'silent', cause: 'rejectsTicket', why: 'it rejects' })
  const [finding] = buildStatus({ ...well, journalNodes: journalNodes.with(0, rejecting) }).findings
  expect(finding.remedy).toContain('tests its keytab')
  expect(finding.why + finding.remedy).not.toContain('journal')
})

test('a conflict of segments is named, and no failover is promised without controllers', () => {
  const why = 'A and B both hold txid 3'
  const refusing = journalNode(1, { kind: 'silent', cause: 'outOfService', why })
  const restarted = journalNode(2, tell({ ...journalNodes[1].answer.value, faults: ['restarted'] }))
  const { findings, verdict } = buildStatus({
    ...well,
    election: undefined,
    journalNodes: [refusing, restarted, journalNodes[2]],
  })
  expect(findings[0].why).toContain(`${refusing.address} cannot use its journal (${why})`)
  expect(findings[0].remedy).toContain('Only if a file is damaged or was restored from a backup')
  expect(verdict.text).toBe('nn1 is active, but cannot write. nn2 can take over, by hand')
})

test.each([
  ['two periods old', 2, 500, []],
  ['four periods old', 4, 500, ['its last checkpoint is 4 h 0 min old']],
  ['old, but no edit has followed', 4, 1, []],
])('the warning about a checkpoint that is %s', (_, hours, txnCount, expected) => {
  const checkpoint = { ageMs: hours * 3_600_000, periodMs: 3_600_000, txnCount }
  const { findings, verdict } = buildStatus({ ...well, nameNodes: [{ ...nn1, checkpoint }, nn2] })
  expect(findings.map(({ why }) => why.split(',')[0])).toEqual(expected)
  expect(verdict.outcome).toBe('ready')
})

test('the advice for a standby without DataNodes names a host whose log says why', () => {
  const nameNodes = [
    { ...nn1, dataNodes: { liveCount: 1, heardCount: 1, heardNames: ['worker7:9866'] } },
    { ...nn2, dataNodes: { liveCount: 0, heardCount: 0, heardNames: [] } },
  ]
  const { findings } = buildStatus({ ...well, nameNodes })
  expect(findings[0].remedy).toContain('On worker7, baton status quotes that log')
})

const foreign = { id: 'nn1', address: 'prod1.example.com:8020', znode: '/hadoop-ha/mycluster' }

test("another cluster's lock is not taken for ours, and its address is named with the remedy", () => {
  const nameNodes = [nameNode('nn1', 'standby'), nn2]
  const status = buildStatus({ ...well, nameNodes, election: tell({ ...election, foreign }) })
  expect(status.verdict.text).toBe(
    'NO NameNode is active: the election belongs to prod1.example.com:8020',
  )
  expect(status.findings.map(({ rule, remedy }) => [rule, remedy])).toEqual([
    ['foreign-election', expect.stringContaining('ha.zookeeper.parent-znode')],
  ])
  expect(status.nameNodes[0]?.controller?.lock).toBeNull()
})

test('the active NameNode may have another name in the lock, unless a controller stays out', () => {
  const facts = { ...well, election: tell({ ...election, foreign }) }
  expect(buildStatus(facts).findings).toEqual([])
  const heldBack = nameNode('nn2', 'standby', told('nn2', { task: 'heldBack' }))
  const { findings } = buildStatus({ ...facts, nameNodes: [nn1, heldBack] })
  expect(findings[0]).toMatchObject({ rule: 'foreign-election', severity: 'error' })
})

test('a kill explains why a NameNode is down until it has run again, and is listed for a day', () => {
  const text = 'the controller of nn2 killed its NameNode: it was replaced'
  const statusAfter = more => {
    const actions = [{ kind: 'kill', namenodeId: 'nn2', atMs: SINCE - 60_000, text, ...more }]
    const killed = { ...nn2, status: silent, ...told('nn2', { actions }) }
    const status = buildStatus({ ...well, nameNodes: [nn1, killed] })
    const { why } = status.findings.find(({ rule }) => rule === 'namenode-down')
    return { why, listedCount: status.actions.length }
  }
  const named = expect.stringContaining(text)
  expect(statusAfter({}).why).toMatch(/^at 02:59:00 UTC, .* ago, the controller of nn2 killed/)
  expect(statusAfter({ atMs: SINCE - 25 * 3_600_000 })).toEqual({ why: named, listedCount: 0 })
  expect(statusAfter({ restartedAtMs: SINCE })).toEqual({
    why: expect.not.stringContaining('killed'),
    listedCount: 1,
  })
})

const IDLE = { method: 'shell(/bin/true)', outcome: 'partly' }
const adviceOnIdle = (nameNodes, more = {}) =>
  buildStatus({ ...well, nameNodes, ...more })
    .findings.filter(({ rule }) => rule === 'fences-nothing')
    .map(({ remedy }) => remedy)

test('the advice to remove shell(/bin/true) names the host, stays during a pause, and ends when followed', () => {
  const standby = nameNode('nn2', 'standby', provenBy({}, IDLE))
  const advice = adviceOnIdle([nn1, standby])
  expect(advice).toEqual([expect.stringMatching(/^remove it from \S+ on nn2.example.com:/)])
  const paused = { election: tell({ ...election, pauses: [pause] }) }
  const active = nameNode('nn1', 'active', knows('nn1', pause))
  expect(adviceOnIdle([active, standby], paused)).toEqual(advice)
  expect(adviceOnIdle([nn1, nameNode('nn2', 'standby', provenBy({}))])).toEqual([])
})

test.each([
  ['is off', told('nn1', noLease), {}],
  [
    'has failed',
    told('nn1', {
      lease: {
        ...LEASE,
        problem: 'the disk is full. Free it',
        failure: { cause: 'the disk is full', remedy: 'Free it' },
      },
    }),
    {},
  ],
  ['has other JournalNodes', told('nn1', { lease: { ...LEASE, quorum: 'jn9' } }), {}],
  ['is ruled out by always-fail.sh', {}, { method: 'shell(/etc/always-fail.sh)' }],
])('shell(/bin/true) is to stay while the lease %s', (_, ofActive, first) => {
  const standby = nameNode('nn2', 'standby', provenBy(first, IDLE))
  expect(adviceOnIdle([nameNode('nn1', 'active', ofActive), standby])).toEqual([
    expect.stringMatching(/^remove it only when the lease works/),
  ])
})

test('baton check gives one piece of advice on shell(/bin/true), that of the running controllers', () => {
  const ofFile = { rule: 'fences-nothing', files: ['hdfs-site.xml'], remedy: 'ask baton status' }
  const ofDaemons = { rule: 'fences-nothing', files: [], remedy: 'remove it' }
  expect(joinFindings([ofFile], [ofDaemons])).toEqual([{ ...ofDaemons, files: ofFile.files }])
  expect(joinFindings([ofFile], [])).toEqual([ofFile])
})

const busy = (state: string) => ({
  status: tell({ state, readyToBecomeActive: true, isBusy: true }),
  health: NO_ANSWER,
  dataNodes: { liveCount: 3, heardCount: 0 },
})

test.each([
  ['active', busy('active'), reached(3), 'nn1 is active, but busy', 'warning'],
  ['standby', reached(3), busy('standby'), 'nn1 is active', 'notice'],
])(
  'a busy %s NameNode is no error, although it processes no heartbeats',
  (_, first, second, serving, severity) => {
    const nameNodes = [
      { ...nn1, ...first },
      { ...nn2, ...second },
    ]
    const { verdict, findings } = buildStatus({ ...well, nameNodes })
    expect(verdict).toMatchObject({ outcome: 'ready', serving, survival: 'nn2 can take over' })
    expect(findings).toMatchObject([{ rule: 'namenode-busy', severity }])
  },
)

test.each([
  ['answered', { silence: { sinceMs: SINCE - 30_000 } }],
  ['silent', { silence: { sinceMs: SINCE - 46_000 } }],
  ['silent', { silence: { sinceMs: SINCE - 12_000, isProven: true } }],
  ['silent', { transition: { to: 'active' } }],
  ['silent', { health: { state: 'notResponding' } }],
])('a busy NameNode counts as %s if its controller reports %j', (kind, more) => {
  const report = completeReport({ ...REPORT, health: { state: 'healthy' }, ...more })
  expect(unlessStuck(busy('active').status, report, 45_000).kind).toBe(kind)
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

test.each([
  [activatedIn(6000), '24 s (including 6 s to become active)'],
  [{ ...activatedIn(60_000), ok: false }, '19 s, plus an unknown time to become active'],
  [null, '19 s, plus an unknown time to become active'],
])('after the failover %j, a takeover is expected in %s', (lastFailover, time) => {
  const nameNodes = [nn1, nn2].map(node => ({ ...node, ...told(node.id, { lastFailover }) }))
  expect(buildStatus({ ...well, nameNodes }).hostLoss?.text).toBe(`nn2 takes over in about ${time}`)
})

test('the advice on a suspended NameNode says that it will be killed, and how to prevent that', () => {
  const silence = { text: 'it was stopped', pid: 4711, isProven: true, heldLeftMs: 28_000 }
  const { findings } = buildStatus({ ...well, nameNodes: [silentWith('nn1', { silence }), nn2] })
  expect(findings[0]?.remedy).toMatch(/28 s\. Then nn1 is killed\..* baton pause --reason/)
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

test('missing edits are in the headline, and have one finding that describes them once', () => {
  const failure = { ...FAILURE, kind: 'missingEdits', unfenced: null, reason: 'Edits 5 to 9' }
  const { verdict, findings } = buildStatus({
    ...well,
    nameNodes: ['nn1', 'nn2'].map(id => nameNode(id, 'standby', told(id, { failure }))),
    journalNodes: [...journalNodes.slice(1), journalNode(1, tell({ ...held, isBehind: true }))],
  })
  expect(verdict.serving).toMatch(/^NO NameNode is active: committed edits are missing/)
  const texts = listCauses(findings).flatMap(({ why, remedy, facts = [] }) => [
    why,
    remedy,
    ...facts.map(({ text }) => text),
  ])
  expect(texts.filter(text => text.includes(failure.reason))).toHaveLength(1)
  expect(findings.map(({ rule }) => rule)).not.toContain('journalnode-behind')
})

test('status promises no writes to a JournalNode that is behind while no NameNode is active', () => {
  const found = findingOf('journalnode-behind', {
    nameNodes: [nameNode('nn1', 'standby'), nn2],
    journalNodes: [...journalNodes.slice(1), journalNode(1, tell({ ...held, isBehind: true }))],
  })
  expect(found?.remedy).toMatch(/^wait until a NameNode is active/)
})

test('status reports no missing edits once another NameNode has become active', () => {
  const nameNodes = [nn1, failing({ ...FAILURE, kind: 'missingEdits' })]
  const { findings } = buildStatus({ ...well, nameNodes })
  expect(findings.map(({ remedy }) => remedy).join()).not.toContain('missing edits')
})

test.each([
  ['garbageCollection', ['namenode-stalls']],
  ['logging', ['namenode-stalls', 'not-told']],
])(
  'only garbage collection explains the silent web port of a stalled NameNode: %s',
  (cause, rules) => {
    const service = { stall: { cause, durationMs: 12_000, advice: '' } }
    const stalled = nameNode('nn1', 'active', { service, lastTxid: NO_ANSWER })
    const { findings, nameNodes } = buildStatus({ ...well, nameNodes: [stalled, nn2] })
    expect(listCauses(findings).map(({ rule }) => rule)).toEqual(rules)
    expect(nameNodes[0].isHealthy).toBe(true)
  },
)

test('the advice to start the unit of a NameNode says that systemd may be faster', () => {
  const setup = { units: { namenode: { name: 'nn' } } }
  const { findings } = buildStatus({ ...well, setup, nameNodes: [nn1, { ...nn2, status: silent }] })
  expect(findings[0].remedy).toContain('systemctl start nn. systemd may')
})

test('a coordination server whose tree differs gets a warning', () => {
  const coordinationServers = serving.with(1, { ...serving[1], hasOtherTree: true })
  expect(findingOf('coordination-tree-differs', { coordinationServers })?.severity).toBe('warning')
})

test('a NameNode that still has manual failover is restarted only when that is safe', () => {
  const advice = (nameNodes, more = {}) =>
    buildStatus({ ...well, nameNodes, ...more }).findings.flatMap(one =>
      one.rule === 'still-manual' ? `${one.severity} ${one.about}: ${one.remedy}` : [],
    )
  const [old1, old2] = [nn1, nn2].map(node => ({ ...node, isManual: true }))
  const wait = expect.stringMatching(/^\w+ nn1: leave it running/)
  expect(advice([old1, old2], { election: tell({ ...election, lock: undefined }) })).toEqual([
    expect.stringMatching(/^error nn2: once the controller of nn1 holds the lock: .*restart it/),
    wait,
  ])
  expect(advice([old1, old2])).toEqual([expect.stringMatching(/^error nn2: check .*restart/), wait])
  expect(advice([{ ...old1, safeMode: tell('Safe mode is ON') }, nn2])).toEqual([wait])
  expect(advice([old1, nn2])).toEqual([
    expect.stringMatching(/^warning nn1: check .*restart it on nn1.*nn2 takes over/),
  ])
})
