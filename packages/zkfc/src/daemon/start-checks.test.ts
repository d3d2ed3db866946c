import { Configuration } from '@baton/hadoop'
import { NetworkError } from '@baton/runtime'
import { expect, test } from 'vitest'
import { createOtherTargets, createTarget } from '../config/ha-service-target.ts'
import { asStartError, leaseWarning, loopbackWarning } from './start-checks.ts'

const IPS: Readonly<Record<string, string>> = { here: '127.0.1.1', there: '192.0.2.2' }
const network = {
  resolve: (host: string) => Promise.resolve([IPS[host] ?? host]),
  reverse: (ip: string) => Promise.resolve(ip),
}

async function warning(entries: Readonly<Record<string, string>>): Promise<string | undefined> {
  const conf = Configuration.fromEntries([
    ['dfs.nameservices', 'ns'],
    ['dfs.ha.namenodes.ns', 'nn1,nn2'],
    ['dfs.namenode.rpc-address.ns.nn1', 'here:8020'],
    ['dfs.namenode.rpc-address.ns.nn2', 'there:8020'],
    ...Object.entries(entries),
  ])
  const identity = { nameserviceId: 'ns', namenodeId: 'nn1' }
  const local = await createTarget(conf, identity, network)
  return loopbackWarning({ local, others: await createOtherTargets(conf, identity, network) })
}

test('a controller on a loopback address warns that other hosts cannot reach it', async () => {
  expect(await warning({})).toMatch(/^here is a loopback address here.*rpc-bind-host to 0\.0\.0\.0/)
  expect(await warning({ 'dfs.namenode.rpc-bind-host': '0.0.0.0' })).toBeUndefined()
  expect(await warning({ 'dfs.namenode.rpc-address.ns.nn1': '192.0.2.1:8020' })).toBeUndefined()
  // There is no warning if all NameNodes are on loopback, as in a trial on one machine.
  expect(await warning({ 'dfs.namenode.rpc-address.ns.nn2': '127.0.0.1:8021' })).toBeUndefined()
})

test.each([
  [
    'EADDRNOTAVAIL',
    /not an address of this host.*dfs\.ha\.namenode\.id.*rpc-bind-host to 0\.0\.0\.0/,
  ],
  ['ENOTFOUND', /does not resolve here/],
  ['EADDRINUSE', /port 8019 \(dfs\.ha\.zkfc\.port\) is in use/],
])('the bind error %s is explained', (code, message) => {
  const error = new NetworkError(code, { host: 'nn1', port: 8019 }, code)
  expect(asStartError(error).message).toMatch(message)
})

test('a lease time that does not fit the write timeout gets a warning with the limit', () => {
  const warn = (leaseMs: number) => leaseWarning({ leaseMs, writeTxnsMs: 6000 }, true)
  expect([warn(4000), warn(4001)]).toEqual([undefined, expect.stringContaining('at most 4000')])
})
