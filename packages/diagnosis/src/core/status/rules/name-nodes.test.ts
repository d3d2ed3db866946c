import { expect, test } from 'vitest'
import { completeReport } from '../../../../test/controller-report.ts'
import { listCauses } from '../../findings.ts'
import { unlessStuck } from '../../facts/answers.ts'
import { NO_ANSWER, REFUSED } from '../../facts/facts.ts'
import {
  REPORT,
  SERVES,
  SINCE,
  besideHadoop,
  buildStatus,
  down,
  findingOf,
  nameNode,
  nn1,
  nn2,
  nobody,
  reached,
  silent,
  tell,
  testSituations,
  told,
  well,
} from '../../../../test/status-fixtures.ts'

const atPort = (port: number) => `nn1.example.com:${port}`
const places = [{ namenodeId: 'nn1', address: atPort(8020), controllerAddress: atPort(8019) }]
const askedInVain = {
  ...{ status: silent, address: atPort(9020) },
  ...told('nn1', {
    ...{ places, health: { state: 'healthy' }, nameNode: { reported: 'active' } },
  }),
}

testSituations({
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
  'the standby is unhealthy': {
    differs: { nameNodes: [nn1, nameNode('nn2', 'standby', { health: tell('no resources') })] },
    outcome: 'notReady',
    says: nobody('nn2 is not healthy'),
    finding: 'error unhealthy nn2',
  },
  'this host has a wrong port for the active NameNode': {
    differs: { nameNodes: [nameNode('nn1', 'active', askedInVain), nn2] },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning wrong-address nn1',
    advice: /^do not start anything\. Correct dfs\.namenode\.rpc-address\.mycluster\.nn1/,
  },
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
  ['two periods old', 2, 500, []],
  ['four periods old', 4, 500, ['its last checkpoint is 4 h 0 min old']],
  ['old, but no edit has followed', 4, 1, []],
])('the warning about a checkpoint that is %s', (_, hours, txnCount, expected) => {
  const checkpoint = { ageMs: hours * 3_600_000, periodMs: 3_600_000, txnCount }
  const { findings, verdict } = buildStatus({ ...well, nameNodes: [{ ...nn1, checkpoint }, nn2] })
  expect(findings.map(({ why }) => why.split(',')[0])).toEqual(expected)
  expect(verdict.outcome).toBe('ready')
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
