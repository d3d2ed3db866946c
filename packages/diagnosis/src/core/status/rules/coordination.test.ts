import { expect, test } from 'vitest'
import { CLOSED, NO_ANSWER } from '../../facts/facts.ts'
import {
  MEETS,
  SERVES,
  buildStatus,
  election,
  findingOf,
  nameNode,
  nn1,
  nn2,
  nobody,
  server,
  serving,
  silent,
  tell,
  testSituations,
  told,
  well,
} from '../../../../test/status-fixtures.ts'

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

testSituations({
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
  'a coordination server was replaced while the others served': {
    differs: {
      coordinationServers: serving.slice(1),
      furtherServers: [server(1, silent)],
      lists: [
        {
          ...listOf(serving.slice(1)),
          rule: { config: 'server.2=a:1:2\nserver.3=b:1:2', sids: [2, 3] },
        },
      ],
      differingFiles: [{ ...listOf(serving.slice(0, 2)), party: 'files' }],
    },
    outcome: 'ready',
    says: SERVES,
    finding: "warning list-outdated clients' lists of servers",
    advice:
      /observer, only start it: systemctl .* list zk2\S+, zk3\S+, write it into ha\.zookeeper\.quorum in core-site.* restart nothing/,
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
  'one coordination server has lost its leader, and is read-only': {
    differs: {
      coordinationServers: serving.with(0, server(1, tell({ mode: 'read-only', zxid: '0x9' }))),
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning coordination-server-down zk1.example.com:2181',
  },
})

test("the subject of a finding on the leader's list is that server, with its host", () => {
  const list = listOf(well.coordinationServers)
  const { findings } = buildStatus({ ...well, lists: [{ ...list, shown: list }] })
  expect(findings.find(({ rule }) => rule === 'list-outdated')?.subjects).toMatchObject([
    { kind: 'server', id: list.name, host: list.name.split(':')[0] },
  ])
})

test('slow disks of the coordination servers are named, and are a warning once the lock cannot be read', () => {
  const coordinationServers = serving.map(one => ({ ...one, diskWaitMs: 7_000 }))
  expect(findingOf('coordination-disk-slow', { coordinationServers })?.severity).toBe('notice')
  const facts = { coordinationServers, election: NO_ANSWER }
  expect(findingOf('coordination-disk-slow', facts)?.severity).toBe('warning')
  expect(findingOf('coordination-slow', facts)?.remedy).toMatch(/^correct the slow disks/)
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

test('a coordination server whose tree differs gets a warning', () => {
  const coordinationServers = serving.with(1, { ...serving[1], hasOtherTree: true })
  expect(findingOf('coordination-tree-differs', { coordinationServers })?.severity).toBe('warning')
})

function listOf(servers) {
  const addresses = servers.map(({ address }) => address)
  return { part: 'server', party: 'server', name: addresses[0], addresses }
}
