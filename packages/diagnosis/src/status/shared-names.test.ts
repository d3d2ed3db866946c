import { expect, test } from 'vitest'
import { areSeparateServers, listSharedAddresses, withoutSharedNames } from './shared-names.ts'

const IPS = {
  all: ['10.0.0.2', '10.0.0.1', 'fd00::1'],
  a: ['10.0.0.1', '10.0.1.1'],
  b: ['10.0.0.2'],
  dual: ['10.0.0.1', 'fd00::1'],
  localhost: ['127.0.0.1', '127.0.1.1', '::1'],
}
const runtime = {
  clock: { now: () => 0, after: () => () => {} },
  network: { resolve: async name => IPS[name] },
}

test('each address of a shared name is a server, and the name itself is no host', async () => {
  const addresses = await listSharedAddresses(runtime, { host: 'all', port: 2181 })
  expect(addresses.map(({ host }) => host)).toEqual(['10.0.0.1', '10.0.0.2'])
  const servers = ['all', 'dual', 'localhost'].map(name => ({ address: `${name}:2181` }))
  expect(await withoutSharedNames(runtime, servers)).toEqual(servers.slice(1))
})

test.each([
  ['two servers', { '10.0.0.1': 1, '10.0.0.2': 2 }, true],
  ['one server', { '10.0.0.1': 1, '10.0.1.1': 1 }, false],
  ['a load balancer', { '10.9.0.1': 1, '10.9.0.2': 2 }, false],
])('whether two addresses of %s count as two servers', async (_, sids, expected) => {
  const config = 'server.1=a:2888:3888\nserver.2=b:2888:3888'
  const servers = Object.entries(sids).map(([ip, sid]) => ({
    address: `${ip}:2181`,
    answer: { kind: 'answered', value: { mode: 'follower' } },
    own: { kind: 'answered', value: { sid, config } },
  }))
  expect(await areSeparateServers(runtime, servers)).toBe(expected)
})
