import { Configuration } from '@baton/hadoop'
import { NetworkError, silentLogger } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, test } from 'vitest'
import { DaemonHosts } from './daemon-hosts.ts'

const OWN_IP = '10.0.0.11'
const STRANGER = '10.0.0.99'
const KEYS = {
  'dfs.namenode.kerberos.principal': 'nn/_HOST@R',
  'dfs.journalnode.kerberos.principal': 'jn/_HOST@R',
  'dfs.namenode.rpc-address.c.nn1': 'nn1:8020',
  'dfs.namenode.servicerpc-address.c.nn1': 'nn1-back:8022',
  'dfs.namenode.http-address.c.nn2': '[fd00::0:2]:9870',
}

/** Returns the recognizer of jn1, and the DNS, which a test may change. */
function create({ isDown = false, members = ['jn1', 'jn2'] } = {}) {
  const ips = { nn1: ['10.0.0.1'], 'nn1-back': ['10.1.0.1'], jn1: [OWN_IP], jn2: ['10.0.0.12'] }
  const dns = { isDown, ips, names: {} }
  const network = {
    async resolve(name) {
      const found = name.includes(':') ? [name] : !dns.isDown && dns.ips[name]
      if (!found) throw new NetworkError('ENOTFOUND', name)
      return found
    },
    reverse: async ip => (!dns.isDown && dns.names[ip]) || ip,
  }
  const conf = Configuration.fromEntries(Object.entries(KEYS))
  const all = members.map((host, at) => ({ host, port: 8485 + at }))
  const hosts = new DaemonHosts({
    conf,
    runtime: { clock: createNodeRuntime().clock, network, logger: silentLogger },
    peers: [{ journalId: 'c', all }],
    ownUser: 'hdfs',
    localAddresses: ['127.0.0.1', OWN_IP],
    attachedNetworksOf: ip => /^10\.[02]\./.exec(ip) ?? [],
  })
  const admits = async ip => (await hosts.whyRefused(ip)) === undefined
  const logIn = (principal, host, user = 'hdfs') =>
    hosts.onLogin({ principal, user, remote: { host } })
  return { dns, hosts, admits, logIn }
}

test('a stranger is refused with the key that opens the port', async () => {
  expect(await create().hosts.whyRefused(`::ffff:${STRANGER}`)).toMatch(
    /^the caller at 10\.0\.0\.99 .*baton\.journalnode\.http\.trust-user-name=true$/,
  )
})

test.each(['10.0.0.1', '::ffff:10.1.0.1', 'fd00::2', '10.0.0.12'])(
  'the configured address %s needs no login, also once the DNS is down',
  async ip => {
    const { dns, admits } = create()
    dns.isDown = true
    expect([await admits(ip), await admits(STRANGER), await admits(ip)]).toEqual([
      true,
      false,
      true,
    ])
  },
)

test('a login admits a host that neither the DNS nor the configuration knows', async () => {
  const { admits, logIn } = create({ isDown: true })
  expect(await admits('192.0.2.3')).toBe(false)
  logIn('nn/nn3@R', '192.0.2.3', 'nn')
  expect([await admits('192.0.2.3'), await admits(STRANGER)]).toEqual([true, false])
})

test('a new standby may download from its other addresses, which either lookup finds', async () => {
  const { dns, admits, logIn } = create()
  dns.ips['nn3'] = ['10.0.0.3', '10.1.0.3']
  dns.names['10.2.0.3'] = 'NN3'
  logIn('nn/nn3@R', '10.0.0.3')
  expect([await admits('10.1.0.3'), await admits('10.2.0.3')]).toEqual([true, true])
})

test.each([
  ['in the network to which the name leads', STRANGER],
  ['in a network that this host is not in', '10.7.0.1'],
])('a reverse record without a forward match opens no address %s', async (_, ip) => {
  const { dns, admits } = create()
  dns.names[ip] = 'nn1'
  expect(await admits(ip)).toBe(false)
})

test('a host that has moved is admitted at its new address, and no longer at the old one', async () => {
  const { dns, admits } = create()
  expect(await admits('10.0.0.12')).toBe(true)
  dns.ips.jn2 = ['10.0.0.22']
  expect([await admits('10.0.0.22'), await admits('10.0.0.12')]).toEqual([true, false])
})

test.each([
  ['joe@R', 'joe', false],
  ['hdfs@R', 'hdfs', false],
  ['yarn/worker@R', 'yarn', false],
  ['other-name/nn3@R', 'hdfs', true],
])('whether a login of %s as %s opens its host is %s', async (principal, user, isOpened) => {
  const { admits, logIn } = create()
  logIn(principal, STRANGER, user)
  expect(await admits(STRANGER)).toBe(isOpened)
})

test("a loopback address to which the JournalNode's own name leads is refused", async () => {
  const { dns, admits } = create({ members: ['here', 'jn2'] })
  dns.ips['here'] = ['127.0.1.1']
  expect([await admits(STRANGER), await admits('127.0.1.1')]).toEqual([false, false])
})

test("the JournalNode's own host counts only if another daemon runs there", async () => {
  const alone = create()
  alone.logIn('nn/nn1@R', '10.0.0.1')
  expect([await alone.admits(OWN_IP), await alone.admits('127.0.0.1')]).toEqual([false, false])
  alone.logIn('nn/jn1@R', '127.0.1.1')
  expect(await alone.admits(OWN_IP)).toBe(true)

  const withPeer = create({ members: ['jn1', 'jn1', 'jn2'] })
  expect(await withPeer.admits(OWN_IP)).toBe(false)
  withPeer.logIn('nn/nn1@R', '10.0.0.1')
  expect(await withPeer.admits(OWN_IP)).toBe(true)
})
