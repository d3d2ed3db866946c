/** Generates the facts of clusters in which a few things are wrong. */
import fc from 'fast-check'
import { NO_ANSWER, REFUSED, type NameserviceFacts } from '../src/core/facts/facts.ts'
import { completeReport } from './controller-report.ts'

export const answered = value => ({ kind: 'answered', value })
export const refused = REFUSED
export const late = NO_ANSWER
/** Mostly generates `usual`, because the interesting reports are close to a healthy cluster. */
const mostly = (usual, ...others) =>
  fc.oneof(
    { weight: 6, arbitrary: fc.constant(usual) },
    { weight: 1, arbitrary: fc.constantFrom(...others) },
  )

export const state = (name, readyToBecomeActive = true) =>
  answered({ state: name, readyToBecomeActive })
const LEASE = { leaseMs: 4_000, quorum: 'jn', problem: '', isFrozen: false }
export const report = (more = {}) =>
  answered(
    completeReport({
      ...{ atMs: 0, lease: LEASE },
      nameNode: { reported: 'standby' },
      ...{ health: { state: 'healthy' }, role: 'standby', session: { state: 'connected' } },
      ...more,
    }),
  )
const PAUSE = { reason: 'disks', owner: 'hdfs', sinceMs: 0, untilMs: 1 }

const nameNode = (id, usual) =>
  fc.record(
    {
      id: fc.constant(id),
      address: fc.constant(`${id}:8020`),
      host: fc.constant(id),
      status: mostly(
        state(usual),
        state('active'),
        state('standby', false),
        state('observer', false),
        answered({ state: usual, readyToBecomeActive: true, isBusy: true }),
        refused,
        late,
      ),
      health: mostly(answered(''), answered('no disk space'), late),
      lastTxid: fc.constant(answered(9)),
      safeMode: mostly(
        answered(''),
        answered('Safe mode is ON. The reported blocks 0 needs additional 7'),
      ),
      dataNodes: mostly({ liveCount: 3, heardCount: 3 }, { liveCount: 3, heardCount: 0 }),
      controller: mostly(
        report(),
        ...[refused, late, answered(null)],
        report({ nameNode: { reported: 'active' } }),
        report({ health: { state: 'healthy', leftMs: 9_000 } }),
        report({ health: { state: 'notResponding' } }),
        ...[report({ pauses: [PAUSE] }), report({ silence: { text: 'stuck', isProven: true } })],
        ...[report({ role: 'init' }), report({ places: [{ namenodeId: id }] })],
      ).map(answer => ({ address: `${id}:8019`, answer })),
      fencing: mostly([], ['no such method']).map(mistakes => {
        return { methods: ['sshfence'], mistakes, failures: answered([]) }
      }),
    },
    { noNullPrototype: true },
  )

export const serving = answered({ mode: 'follower', zxid: '0x1' })
const server = id =>
  mostly(
    { answer: serving },
    ...[refused, late, answered(null)].map(answer => ({ answer })),
    { answer: serving, isDiskFull: true },
    { answer: serving, isDiskHung: true },
    { answer: answered(null), isBlank: true },
  ).map(facts => ({ address: `zk${id}:2181`, sharesHostWith: [`nn${id}`], ...facts }))

export const journal = (...faults) => answered({ lastTxid: 9, epoch: 1, isBehind: false, faults })
export const FAULTS = [
  'otherCluster',
  'diskFull',
  'diskHung',
  'overwritten',
  'leftSegment',
  'restarted',
  'newerEpoch',
  'outOfSync',
]
const journalNode = id =>
  fc
    .oneof(
      { weight: 3, arbitrary: fc.constant(journal()) },
      fc.constantFrom(refused, late, answered(null), ...FAULTS.map(fault => journal(fault))),
    )
    .map(answer => ({ address: `jn${id}:8485`, sharesHostWith: [`nn${id}`], answer }))

const lockOf = namenodeId => ({ namenodeId, controllerAddress: `${namenodeId}:8019`, sinceMs: 0 })
export const election = (more = {}) =>
  answered({ isFormatted: true, lock: lockOf('nn1'), breadcrumb: 'nn1', pauses: [], ...more })

export const clusters = fc
  .record({
    nameNodes: fc.tuple(nameNode('nn1', 'active'), nameNode('nn2', 'standby')),
    coordinationServers: fc.tuple(server(1), server(2), server(3)),
    journalNodes: fc.tuple(journalNode(1), journalNode(2), journalNode(3)),
    election: mostly(
      election(),
      { kind: 'silent', why: 'no server accepts a session' },
      { kind: 'withheld', why: 'no permission' },
      election({ lock: undefined }),
      election({ lock: lockOf('nn2') }),
      election({ breadcrumb: 'nn2' }),
      election({ isFormatted: false, lock: undefined, breadcrumb: undefined }),
    ),
  })
  .map((parts): NameserviceFacts => {
    const fixed = { nameservice: 'ns', atMs: 0, adviceOnRights: 'sudo', misconfigured: '' }
    const hosts = [1, 2, 3].map(id => ({
      names: [`nn${id}`, `zk${id}`, `jn${id}`],
      isLocal: id === 1,
    }))
    return { ...fixed, sessionTimeoutMs: 10_000, healthTimeoutMs: 45_000, hosts, ...parts }
  })
