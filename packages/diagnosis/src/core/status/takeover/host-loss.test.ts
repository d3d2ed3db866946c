import { expect, test } from 'vitest'
import {
  HOST_OFF,
  LEASE,
  activatedIn,
  buildStatus,
  held,
  journalNode,
  journalNodes,
  nameNode,
  nn1,
  nn2,
  provenBy,
  server,
  serving,
  tell,
  told,
  well,
  withheld,
  without,
} from '../../../../test/status-fixtures.ts'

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

test.each([
  [activatedIn(6000), '24 s (including 6 s to become active)'],
  [{ ...activatedIn(60_000), ok: false }, '19 s, plus an unknown time to become active'],
  [null, '19 s, plus an unknown time to become active'],
])('after the failover %j, a takeover is expected in %s', (lastFailover, time) => {
  const nameNodes = [nn1, nn2].map(node => ({ ...node, ...told(node.id, { lastFailover }) }))
  expect(buildStatus({ ...well, nameNodes }).hostLoss?.text).toBe(`nn2 takes over in about ${time}`)
})
