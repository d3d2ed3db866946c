import { expect, test } from 'vitest'
import { clusterAddresses, eventsOfCluster } from './clusters.ts'

/** Each entry is `[source, addresses, rpcAddress]`. Returns the sources that `own` gets to see. */
function sourcesFor(own, entries) {
  const stored = entries.map(([source, addresses = [], rpcAddress]) => {
    const kind = rpcAddress === undefined ? 'decision' : 'controllerStarted'
    return { source, addresses, event: { kind, namenodeId: 'nn1', rpcAddress, text: source } }
  })
  return [...new Set(eventsOfCluster(stored, own).map(({ text }) => text))]
}

test("a cluster keeps its history while its NameNodes are replaced, and never gets another one's", () => {
  const entries = [
    ['first', ['a', 'b']],
    ['other', ['x', 'y']],
    ['second', ['b', 'c']],
    ['third', ['c', 'd']],
  ]
  expect(sourcesFor(['d', 'e'], entries)).toEqual(['first', 'second', 'third'])
  expect(sourcesFor(['x', 'y'], entries)).toEqual(['other'])
  expect(sourcesFor(['new'], entries)).toEqual([])
})

test('entries without addresses are shown, also after a move, an upgrade and a rollback', () => {
  const entries = [
    ['moved', [], '10.0.0.9:8019'],
    ['trimmed'],
    ['upgraded', ['a'], '10.0.0.1:8019'],
    ['upgraded', ['a']],
    ['back'],
  ]
  expect(sourcesFor(['a'], entries)).toEqual(['moved', 'trimmed', 'upgraded', 'back'])
})

test("entries without addresses are hidden if their controller is provably another cluster's", () => {
  const upgraded = [
    ['old', [], '10.0.0.1:8019'],
    ['new', ['x'], '10.0.0.1:8019'],
  ]
  expect(sourcesFor(['a'], upgraded)).toEqual([])
  expect(sourcesFor(['x'], upgraded)).toEqual(['old', 'new'])
  expect(
    sourcesFor(
      ['a'],
      [
        ['old', [], '0.0.0.0:8019'],
        ['new', ['x'], '0.0.0.0:8019'],
      ],
    ),
  ).toEqual(['old'])
  expect(sourcesFor(['a'], [['beside'], ['own', ['a']], ['beside']])).toEqual(['own'])
})

test('the addresses of a cluster ignore case, the default port and wildcards', () => {
  const keys = {
    'dfs.ha.namenodes.ns': 'nn1, nn2,nn3,unset',
    'dfs.namenode.rpc-address.ns.nn1': 'One.test:8020',
    'dfs.namenode.rpc-address.ns.nn2': 'two.test:9000',
    'dfs.namenode.rpc-address.ns.nn3': '0.0.0.0:8020',
  }
  expect(clusterAddresses({ getTrimmed: key => keys[key] }, 'example.com')('ns')).toEqual([
    'one.test',
    'two.test:9000',
  ])
})

test('in Kubernetes, short names get their namespace, and so match those of a client', () => {
  const spell = (address, namespace) => {
    const keys = { 'dfs.ha.namenodes.ns': 'nn1', 'dfs.namenode.rpc-address.ns.nn1': address }
    const search = `${namespace}.svc.cluster.local svc.cluster.local cluster.local`
    return clusterAddresses({ getTrimmed: key => keys[key] }, search)('ns')
  }
  expect(spell('namenode-0:8020', 'test')).toEqual(['namenode-0.test.svc'])
  expect(spell('namenode-0:8020', 'hdfs')).toEqual(['namenode-0.hdfs.svc'])
  expect(spell('namenode-0.hdfs.svc.cluster.local:8020', 'app')).toEqual(['namenode-0.hdfs.svc'])
})

test('a short host name matches a full one, unless several clusters have it', () => {
  expect(sourcesFor(['nn.a.test'], [['short', ['nn']]])).toEqual(['short'])
  expect(sourcesFor(['nn'], [['a', ['nn.a.test']]])).toEqual(['a'])
  expect(sourcesFor(['nn.b.test'], [['a', ['nn.a.test']]])).toEqual([])
  expect(
    sourcesFor(
      ['nn'],
      [
        ['a', ['nn.a.test']],
        ['b', ['nn.b.test']],
      ],
    ),
  ).toEqual([])
})
