import { formatAddress, parseAddress } from '@baton/runtime'
import { expect, test } from 'vitest'
import { REFUSED } from '../../core/facts/facts.ts'
import { SharedNames, withoutSharedNames } from './shared-names.ts'

const [A, B, C] = ['10.0.0.1', '10.0.0.2', '10.0.0.3']
const IPS = {
  all: [B, A, C, 'fd00::1'],
  two: [A, B],
  a: [A],
  b: [B],
  c: [C],
  twoNetworks: [A, '10.0.1.1'],
  balancer: ['10.9.0.1', '10.9.0.2', '10.9.0.3'],
  dual: [A, 'fd00::1'],
  localhost: ['127.0.0.1', '127.0.1.1', '::1'],
}
const runtime = {
  clock: { now: () => 0, after: () => () => {} },
  network: {
    resolve: async name => IPS[name] ?? [name],
    secured: () => ({ connect: async (_, { serverName }) => serverName }),
  },
}
const PEERS = '10.5.0.1 10.5.0.2 10.5.0.3'
const entriesOf = names => names.split(' ').map(name => parseAddress(`${name}:2181`))

/** Server 1 leads, and the host of server 2 is down. Returns the hosts that replace shared names. */
async function split(names, lines) {
  const hosts = lines ? lines.split(' ') : []
  const config = hosts.map((host, at) => `server.${at + 1}=${host}:2888:3888`).join('\n')
  let turn = 0
  const ask = async address => {
    const sid = IPS.balancer.includes(address.host) ? (turn++ % 3) + 1 : Number(address.host.at(-1))
    if (address.host === B || address.host === '10.0.1.1')
      return { address: formatAddress(address), answer: REFUSED }
    return {
      address: formatAddress(address),
      answer: { kind: 'answered', value: { mode: sid === 1 ? 'leader' : 'follower' } },
      own: { kind: 'answered', value: { sid, config } },
    }
  }
  const queries = { askState: ask, askAgain: ask, addList: async server => server }
  const found = await new SharedNames(runtime, entriesOf(names)).split(config, queries)
  return [...found.values()].flat().map(({ address }) => parseAddress(address).host)
}

test.each([
  ['the only entry', 'all', 'a b c', [A, B, C]],
  ['the only entry, while no server tells its list', 'all', '', [A, B, C]],
  ['one entry of a list', 'two c', 'a b c', [A, B]],
  ['listed beside one of its servers', 'all a', 'a b c', [B, C]],
  ['that of servers in containers', 'all', '0.0.0.0 b c', [A, B, C]],
  ['that of servers whose peers use another network', 'all', PEERS, [A, B, C]],
  ['in a list of such servers', 'two c', PEERS, [A, B]],
  ['that of one server', 'twoNetworks', 'twoNetworks b c', []],
  ['that of one server in a list', 'twoNetworks b c', 'a b c', []],
  ['that of one server whose peers use a third network', 'twoNetworks b c', PEERS, []],
  ['that of one server, while no server tells its list', 'twoNetworks b c', '', []],
  ['that of a load balancer', 'balancer', 'a b c', []],
])(
  'a name with several addresses is split as needed if it is %s',
  async (_, names, lines, expected) => {
    expect(await split(names, lines)).toEqual(expected)
  },
)

test('the certificate at an address of a shared name must be valid for that name', async () => {
  const names = new SharedNames(runtime, entriesOf('two c'))
  await names.resolve()
  const { connect } = names.runtime.network.secured()
  const verified = await Promise.all(entriesOf(`${A} c`).map(address => connect(address, {})))
  expect(verified).toEqual(['two', undefined])
})

test('a shared name is no host', async () => {
  const servers = ['all', 'dual', 'localhost'].map(name => ({ address: `${name}:2181` }))
  expect(await withoutSharedNames(runtime, servers)).toEqual(servers.slice(1))
})
