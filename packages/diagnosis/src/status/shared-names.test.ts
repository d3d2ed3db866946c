import { expect, test } from 'vitest'
import { areSeparateServers, listSharedAddresses, withoutSharedNames } from './shared-names.ts'

const IPS = {
  all: ['10.0.0.2', '10.0.0.1', 'fd00::1'],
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
  const servers = Object.keys(IPS).map(name => ({ address: `${name}:2181` }))
  expect(await withoutSharedNames(runtime, servers)).toEqual(servers.slice(1))
})

test('one server with two addresses does not count twice', () => {
  const config = 'server.1=a:2888:3888\nserver.2=b:2888:3888'
  const server = sid => ({
    answer: { kind: 'answered', value: { mode: 'follower' } },
    own: { kind: 'answered', value: { sid, config } },
  })
  expect(areSeparateServers([server(1), server(2)])).toBe(true)
  expect(areSeparateServers([server(1), server(1)])).toBe(false)
})
