import { expect, test } from 'vitest'
import { Configuration } from './configuration.ts'
import { consistsOfRouters, hasNameNodeKeys, mayBeRouters } from './nameservice-kinds.ts'

function site(more = {}, port = 8888) {
  const keys = { 'dfs.nameservices': 'c,fed' }
  for (const [name, own] of Object.entries({ c: 9000, fed: port })) {
    keys[`dfs.ha.namenodes.${name}`] = 'a,b'
    for (const id of 'ab') keys[`dfs.namenode.rpc-address.${name}.${id}`] = `${id}:${own}`
  }
  return Configuration.fromEntries(Object.entries({ ...keys, ...more }))
}

const SILENT = [undefined, undefined]
const ONE = [true, undefined]
const onPort = port => ({ 'dfs.federation.router.rpc-address': `0.0.0.0:${port}` })

test.each([
  [
    'all say so, although they are internal',
    site({ 'dfs.internal.nameservices': 'c,fed' }),
    [true, true],
    true,
  ],
  ['one says so', site(), ONE, true],
  ['one is a NameNode', site(onPort(8888)), [true, false], false],
  ['all are silent', site(), SILENT, false],
  ["all are silent on the Routers' port", site(onPort(8888)), SILENT, true],
  [
    'all are silent on the default port, and not internal',
    site({ 'dfs.internal.nameservices': 'c' }),
    SILENT,
    false,
  ],
  ["the Routers have the NameNodes' usual port", site(onPort(8020), 8020), SILENT, false],
  ['another nameservice has that port too', site(onPort(9000), 9000), SILENT, false],
  ['a silent one is internal', site({ 'dfs.internal.nameservices': 'c,fed' }), ONE, false],
  [
    'a silent one is monitored',
    site({ 'dfs.federation.router.monitor.namenode': 'fed.b' }),
    ONE,
    false,
  ],
  [
    'a silent one has failover',
    site({ 'dfs.ha.automatic-failover.enabled.fed': 'true' }),
    ONE,
    false,
  ],
])('servers count as Routers only with evidence: %s', (_, conf, answers, expected) => {
  expect(consistsOfRouters(conf, 'fed', answers)).toBe(expected)
})

test.each([
  ['the files of a client give no hint', site({}, 8020), false],
  ["it has the Routers' default port", site(), true],
  ['only the other nameservice has NameNodes', site({ 'dfs.nameservice.id': 'c' }, 8020), true],
  ['it has NameNodes', site({ 'dfs.nameservice.id': 'fed' }), false],
  ['it is internal', site({ 'dfs.internal.nameservices': 'fed' }), false],
])('only a hint makes a nameservice doubtful: %s', (_, conf, expected) => {
  expect(mayBeRouters(conf, 'fed')).toBe(expected)
})

test.each([
  { 'dfs.namenode.shared.edits.dir': 'qjournal://j:8485/c' },
  { 'dfs.namenode.shared.edits.dir.c': 'qjournal://j:8485/other' },
  { 'dfs.namenode.servicerpc-address.c.b': 'b:8022' },
  { 'dfs.nameservice.id': 'c' },
])('%j shows that only c has NameNodes', keys => {
  expect(['c', 'fed'].filter(name => hasNameNodeKeys(site(keys), name))).toEqual(['c'])
})
