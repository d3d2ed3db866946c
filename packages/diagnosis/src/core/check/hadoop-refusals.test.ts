import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { findClientRefusals, findOtherDefault } from './default-file-system.ts'
import { applyRules } from './findings.ts'
import { NAMENODE_REFUSAL_RULES } from './name-node-refusals.ts'

const FS = 'fs.defaultFS'
const EDITS = 'dfs.namenode.shared.edits.dir'
const RPC = 'dfs.namenode.rpc-address.sales.a'
const PROVIDER = 'dfs.client.failover.proxy.provider.sales'
const PACKAGE = 'org.apache.hadoop.hdfs.server.namenode.ha'

function findKeys(keys) {
  const site = { 'dfs.nameservices': 'sales', 'dfs.ha.namenodes.sales': 'a,b', ...keys }
  const conf = Configuration.fromEntries(Object.entries(site))
  const ofNameNode = applyRules(NAMENODE_REFUSAL_RULES, { conf })
  const found = [...ofNameNode, ...findClientRefusals(conf), ...findOtherDefault(conf, false)]
  return found.map(({ key }) => key)
}

test.each([
  [EDITS, 'qjournal://a:8485,b:8485,c:8485/sales'],
  [EDITS, 'qjournal://a_1:8485;b:8485;c:8485/sales'],
  [RPC, '\n  a:8020\n'],
  [FS, 'file:///'],
  [FS, 'hfds://sales'],
  [FS, 'hdfs://sale'],
  [PROVIDER, `${PACKAGE}.ConfiguredFailOverProxyProvider`],
])('%s = %j is reported', (key, value) => {
  expect(findKeys({ [key]: value })).toEqual([key])
})

test('the advice does not repeat a nameservice that clients refuse', () => {
  const site = {
    'dfs.nameservices': 'my_ha',
    'dfs.ha.namenodes.my_ha': 'a,b',
    [FS]: 'hdfs://my_ha',
  }
  const [found] = findClientRefusals(Configuration.fromEntries(Object.entries(site)))
  expect(found.remedy).toContain('rename the nameservice my_ha')
})

test('a misspelt key of the default file system is reported', () => {
  expect(findKeys({ 'fs.defaultFs': 'hdfs://sales' })).toEqual([FS])
})

test.each([
  [EDITS, 'qjournal://10.0.0.1;[fd00::2]:8485;c.example.:8485/my_sales'],
  [EDITS, 'qjournal://a:8485;b:8485;c:8485;/sales'],
  [EDITS, '/mnt/shared edits'],
  [FS, 'viewfs://sales'],
  [FS, 'hdfs://${cluster}'],
  [PROVIDER, '${provider}'],
  [FS, 's3a://my_bucket'],
  [FS, 'hdfs://router:8888/user'],
  [PROVIDER, `${PACKAGE}.AdaptiveFailoverProxyProvider`],
])('%s = %j is accepted', (key, value) => {
  expect(findKeys({ [key]: value })).toEqual([])
})
