import { GssError, LibGssapi } from '@baton/security'
import { expect, onTestFinished, test, vi } from 'vitest'
import { PlayedGssapi } from '../../../security/test/played-gssapi.ts'
import { ManualClock, settled } from '../../test/ipc/fake-link.ts'
import { Configuration } from '../conf/index.ts'
import { QJournalProtocol } from '../protocol/index.ts'
import { fetchUserTickets, peerPrincipals } from './peer-tickets.ts'
import { webPrincipal, webTickets } from './web-ticket.ts'

function site(webLogin) {
  const conf = Configuration.fromEntries([
    ['hadoop.security.authentication', 'kerberos'],
    ['hadoop.http.authentication.type', webLogin],
    ['dfs.journalnode.kerberos.principal', 'jn/_HOST@EXAMPLE.TEST'],
  ])
  const network = { resolve: async () => ['10.0.0.1'], reverse: async () => 'j1.test' }
  const peers = [{ protocol: QJournalProtocol.name, address: { host: 'alias', port: 8485 } }]
  const runtime = { network, clock: new ManualClock() }
  return { conf, runtime, peers, webUrls: ['https://N1.test:9871'] }
}

test.each([
  ['kerberos', ['HTTP/n1.test@EXAMPLE.TEST']],
  ['simple', []],
])('with the web login %s, a program asks the KDC unprompted for %j', async (type, expected) => {
  const [options, gssapi] = [site(type), new PlayedGssapi()]
  expect(await peerPrincipals(options, gssapi)).toEqual(['jn/j1.test@EXAMPLE.TEST', ...expected])
  const ticketFor = webTickets({
    ...options,
    ...options.runtime,
    gssapi,
    credential: 'ticketCache',
  })
  await ticketFor('n1.test', { isDemanded: false })
  expect(gssapi.asked).toEqual(expected)
})

test.each([
  ['j1', ['HTTP/j1.east.test@EXAMPLE.TEST', 'HTTP/j1@EXAMPLE.TEST']],
  ['J1.east', ['HTTP/j1.east.test@EXAMPLE.TEST', 'HTTP/j1.east@EXAMPLE.TEST']],
  ['j1.east.test', 'HTTP/j1.east.test@EXAMPLE.TEST'],
  ['j1.ea', 'HTTP/j1.ea@EXAMPLE.TEST'],
])('the web port of %s may have the principal %j', async (host, expected) => {
  const network = { resolve: async () => ['10.0.0.1'], reverse: async () => 'j1.east.test' }
  const gssapi = { readSetting: (_, key) => (key === 'default_realm' ? 'EXAMPLE.TEST' : undefined) }
  expect(await webPrincipal(host, { ...site('kerberos'), gssapi, network })).toEqual(expected)
})

test.each([
  ['n1.test:8020', []],
  ['web1.test:8020', ['10.0.0.1']],
  ['web1.test.example:8020', ['10.0.0.1']],
])('with the RPC address %s, a web port needs the reverse lookups %j', async (rpc, expected) => {
  const conf = site('kerberos').conf.with([
    ['dfs.namenode.rpc-address.c.n1', rpc],
    ['dfs.namenode.https-address.c.n1', 'Web1.test:9871'],
  ])
  const reverse = vi.fn(async ip => ip)
  const network = { resolve: async () => ['10.0.0.1'], reverse }
  await webPrincipal('web1.test', { conf, gssapi: new PlayedGssapi(), network })
  expect(reverse.mock.calls.flat()).toEqual(expected)
})

test.each([
  ['refuses it', false, ['n1.mgmt', 'n1.mgmt.test', 'n1.mgmt', 'n1.mgmt.test', 'n1.mgmt']],
  ['is silent', true, ['n1.mgmt', 'n1.mgmt']],
])(
  'the name of a separate web host is completed only after a refusal, here if the KDC %s',
  async (_, isSilent, hosts) => {
    const conf = site('kerberos').conf.with([['dfs.namenode.http-address.c.n1', 'n1.mgmt:9870']])
    const network = { resolve: async () => ['10.0.0.1'], reverse: async () => 'n1.mgmt.test' }
    const gssapi = new PlayedGssapi()
    gssapi.firstStep = vi
      .fn(gssapi.firstStep)
      .mockRejectedValueOnce(new GssError('no', false, isSilent))
    const ticketFor = webTickets({ conf, gssapi, network, credential: 'ticketCache' })
    expect((await ticketFor('n1.mgmt')).problem).toBe(isSilent ? 'no' : undefined)
    await ticketFor('n1.mgmt')
    expect(gssapi.asked).toEqual(hosts.map(host => `HTTP/${host}@EXAMPLE.TEST`))
  },
)

test('a command waits for its tickets only up to the limit', async () => {
  const [options, gssapi] = [site('simple'), new PlayedGssapi()]
  gssapi.firstStep = () => new Promise(() => {})
  const loaded = vi.spyOn(LibGssapi, 'load').mockResolvedValue(gssapi)
  onTestFinished(() => loaded.mockRestore())
  const fetched = fetchUserTickets({ ...options, otherPrincipals: [] }, 5_000)
  await settled()
  options.runtime.clock.advance(5_000)
  await fetched
  expect(gssapi.asked).toEqual(['jn/j1.test@EXAMPLE.TEST'])
})
