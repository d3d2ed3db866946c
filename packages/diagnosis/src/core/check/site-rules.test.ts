import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { SITE_RULES } from './site-rules.ts'

/** The second host has nn2 of both nameservices. */
function find(rule: string, more: Record<string, string>): string[] {
  const keys = { 'dfs.nameservices': 'sales,logs', 'dfs.ha.zkfc.port.logs': '8029' }
  for (const [at, name] of ['sales', 'logs'].entries()) {
    keys[`dfs.ha.namenodes.${name}`] = 'nn1,nn2'
    keys[`dfs.namenode.rpc-address.${name}.nn1`] = `${name}1:8020`
    keys[`dfs.namenode.rpc-address.${name}.nn2`] = `shared:802${at}`
    keys[`dfs.namenode.shared.edits.dir.${name}`] = `qjournal://a:1;b:1;c:1/${name}`
  }
  const conf = Configuration.fromEntries(Object.entries({ ...keys, ...more }))
  const found = SITE_RULES.find(({ name }) => name === rule).find({ conf })
  return found.map(({ key, why }) => `${key}: ${why}`)
}

const OWN_HTTPS = { 'dfs.namenode.https-address.logs.nn2': 'shared:9881' }
const OWN_HTTP = { 'dfs.namenode.http-address.logs.nn2': 'shared:9880' }

test.each([
  ['HTTPS_ONLY', OWN_HTTPS, []],
  ['HTTP_ONLY', OWN_HTTP, []],
  ['HTTPS_ONLY', OWN_HTTP, ['shared:9871 is both the HTTPS port of nn2 of logs and']],
  ['HTTP_AND_HTTPS', OWN_HTTPS, ['shared:9870 is both the web port of nn2 of logs and']],
])('with %s and %j, only ports that are opened can clash', (policy, keys, clashes) => {
  expect(find('port-twice', { 'dfs.http.policy': policy, ...keys })).toEqual(
    clashes.map(text => expect.stringContaining(text)),
  )
})

test('the controllers of two NameNodes with the same id cannot share a port', () => {
  expect(find('port-twice', { ...OWN_HTTP, 'dfs.ha.zkfc.port.logs': '8019' })).toEqual([
    expect.stringMatching(/controller of nn2 of logs and .* controller of nn2 of sales/),
  ])
})

test("a time-out with a nameservice's suffix is judged, and one without is reported once", () => {
  const key = 'ha.zookeeper.session-timeout.ms'
  expect(find('time-out', { [`${key}.logs`]: '1000' })).toEqual([
    expect.stringContaining(`${key}.logs: 1000 ms`),
  ])
  expect(find('time-out', { [key]: '1000' })).toEqual([expect.stringContaining(`${key}: 1000 ms`)])
})

test.each([
  ['shell(/bin/true)', 1],
  ['shell(echo "switching")', 1],
  ['shell(echo off | nc pdu 23)', 0],
])('the method %s gets %i warnings that it fences nothing', (method, count) => {
  expect(find('fences-nothing', { 'dfs.ha.fencing.methods': method })).toHaveLength(count)
})

test('sshfence alone is reported if one nameservice has no lease', () => {
  const keys = { 'dfs.ha.fencing.methods': 'sshfence' }
  expect(find('ssh-alone', keys)).toEqual([])
  expect(find('ssh-alone', { ...keys, 'baton.zkfc.lease.ms.sales': '0' })).toHaveLength(1)
})

test.each([
  ['', 0],
  ['file:///mnt/edits', 1],
])(
  'if one nameservice has the shared edits "%s", sshfence alone gets %i warnings',
  (uri, count) => {
    const keys = { 'dfs.ha.fencing.methods': 'sshfence', 'dfs.namenode.shared.edits.dir.logs': uri }
    expect(find('ssh-alone', keys)).toHaveLength(count)
  },
)

test('servers that may be Routers get no ports of NameNodes from a general automatic failover', () => {
  const keys = {
    ...OWN_HTTP,
    'dfs.ha.automatic-failover.enabled': 'true',
    'dfs.nameservices': 'sales,logs,fed',
    'dfs.ha.namenodes.fed': 'r1,r2',
    'dfs.namenode.rpc-address.fed.r1': 'sales1:8888',
    'dfs.namenode.rpc-address.fed.r2': 'logs1:8888',
  }
  expect(find('port-twice', keys)).toEqual([])
  expect(find('port-twice', { ...keys, 'dfs.internal.nameservices': 'sales,fed' })).toHaveLength(2)
})

test('a second name for the same NameNodes causes no clash of ports', () => {
  const alias = {
    'dfs.namenode.rpc-address.logs.nn1': 'sales1:8020',
    'dfs.namenode.rpc-address.logs.nn2': 'shared:8020',
    'dfs.ha.zkfc.port.logs': '8019',
  }
  expect(find('port-twice', alias)).toEqual([])
})
