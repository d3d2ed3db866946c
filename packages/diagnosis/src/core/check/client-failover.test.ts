import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { findFailoverMistakes } from './client-failover.ts'

const FS = 'fs.defaultFS'
const PROVIDER = 'dfs.client.failover.proxy.provider.c'
const LIST = 'dfs.ha.namenodes.c'
const RIGHT = {
  [FS]: 'hdfs://c',
  'dfs.nameservices': 'c',
  [LIST]: 'a,b',
  'dfs.namenode.rpc-address.c.a': 'a.example.com:8020',
  'dfs.namenode.rpc-address.c.b': 'b.example.com:8020',
  [PROVIDER]: 'org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider',
}

test.each([
  ['are right', {}, [], []],
  ['lack the provider', { [PROVIDER]: undefined }, [PROVIDER], [PROVIDER]],
  ['lack the provider of a mount', { [PROVIDER]: undefined, [FS]: 'viewfs://x' }, [PROVIDER], []],
  ['name one NameNode', { [FS]: 'hdfs://b.example.com:8020/' }, [FS], [FS]],
  ['name one NameNode briefly', { [FS]: 'hdfs://A' }, [FS], [FS]],
  ['name a Router on its host', { [FS]: 'hdfs://a.example.com:8888' }, [], []],
  ['give the nameservice a port', { [FS]: 'hdfs://c:9000' }, [FS], [FS]],
  ['give the nameservice the usual port', { [FS]: 'hdfs://c:8020' }, [], []],
  ['lack an address', { 'dfs.namenode.rpc-address.c.b': undefined }, [LIST], []],
  ['list one NameNode', { [LIST]: 'a' }, [LIST], []],
  ['resolve one name', { [LIST]: 'a', 'dfs.client.failover.resolve-needed.c': 'true' }, [], []],
  ['have a provider of their own', { [LIST]: undefined, [PROVIDER]: 'com.example.Own' }, [], []],
  ['lack the nameservice', { 'dfs.nameservices': undefined }, ['dfs.nameservices'], []],
])('the findings about failover for files that %s', (_, changes, ofClient, ofDaemon) => {
  const entries = Object.entries({ ...RIGHT, ...changes }).filter(([, value]) => value)
  const find = isClient =>
    findFailoverMistakes(Configuration.fromEntries(entries), isClient).map(({ key }) => key)
  expect([find(true), find(false)]).toEqual([ofClient, ofDaemon])
})
