import { expect, test } from 'vitest'
import { joinFindings } from '../../check/running-rules.ts'
import {
  HOST_OFF,
  LEASE,
  SERVES,
  SINCE,
  buildStatus,
  election,
  knows,
  nameNode,
  nn1,
  nn2,
  notTried,
  pause,
  provenBy,
  tell,
  testSituations,
  told,
  well,
} from '../../../../test/status-fixtures.ts'

const cannotFence = { methods: ['sshfence'], mistakes: ['no such method'], failures: tell([]) }
const wouldNotFence = {
  methods: ['sshfence'],
  mistakes: [],
  failures: tell(['fence.sh is not there']),
}
const noLease = { lease: null }

testSituations({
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

test('the status shows the result and the age of a fencing dry run that another host performed', () => {
  const nameNodes = [
    nameNode('nn1', 'active', { fencing: notTried }),
    nameNode('nn2', 'standby', provenBy({})),
  ]
  const status = buildStatus({ ...well, nameNodes })
  expect(status.findings).toEqual([])
  expect(status.nameNodes[0]?.fencing).toEqual({ outcome: 'proven', ageMs: 120_000 })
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
