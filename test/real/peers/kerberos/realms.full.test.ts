/** Shows with two realms which ticket each kind of login asks for, in Java and in Baton. */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { kerberosLogin, saslServerPrincipal, ZooKeeper } from '@baton/client'
import { ClientProtocol, Configuration, IpcClient, IpcServer } from '@baton/hadoop'
import { openKerberosLogIn, openWebLogIn, openWebTickets, QJournalProtocol } from '@baton/hadoop'
import { parseAddress, silentLogger } from '@baton/runtime'
import { askHttp } from '@baton/runtime/http-client'
import { createNodeRuntime } from '@baton/runtime/node'
import { LibGssapi } from '@baton/security'
import { kerberosServerLogIn } from '../../../../packages/hadoop/src/security/kerberos-server-log-in.ts'
import { webPrincipal } from '../../../../packages/hadoop/src/security/web-ticket.ts'
import { AuthenticatedNetwork } from '../../../../packages/server/src/quorum-auth/authenticated-network.ts'
import { openQuorumAuth } from '../../../../packages/server/src/quorum-auth/quorum-auth.ts'
import { run, Teardown } from '../../../support/child.ts'
import { classesOf, javaCommand, QUICK_JAVA } from '../../../support/java.ts'
import { hasKdc, Kdc, REALM as HADOOP, startHungKdc } from '../../../support/kdc.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { startCoordination } from '../../../support/zookeeper.ts'

/** This realm and Hadoop's trust each other. It has the same services, with keys that no server has. */
const TWIN = 'TWIN.TEST'
/** This realm has no services, and no trust. */
const CORP = 'CORP.TEST'
const HOST = 'one.hadoop.test'
const LOOPBACK = '127.0.0.1'
const ANY_PORT = { host: LOOPBACK, port: 0 }
const LIMIT_MS = 30_000
/** SPNEGO, RPC with a pattern, the client agent's RPC, a ZooKeeper session and the quorum login. */
const SERVICES = ['HTTP', 'jn', 'nn', 'zookeeper', 'quorum']
const SITE = {
  'hadoop.security.authentication': 'kerberos',
  'hadoop.security.auth_to_local': 'RULE:[1:$1] RULE:[2:$1]',
  'hadoop.http.authentication.type': 'kerberos',
  'dfs.journalnode.kerberos.principal.pattern': '*',
}

const real = createNodeRuntime()
const network = {
  listen: (address, accept) => real.network.listen(address, accept),
  connect: ({ port }, options) => real.network.connect({ host: LOOPBACK, port }, options),
  resolve: async () => [LOOPBACK],
  reverse: async () => HOST,
}
const runtime = { ...real, network, logger: silentLogger }
const teardown = new Teardown()
const ports = {}
let directory, gssapi, kdc, keytab
let count = 0

const confWith = more => Configuration.fromEntries(Object.entries({ ...SITE, ...more }))
const identityOf = service => ({ keytab, principal: `${service}/${HOST}@${HADOOP}` })
const ticketsIn = realm => SERVICES.map(service => `${service}/${HOST}@${realm}`)

function newFile(text) {
  const file = join(directory, `file${++count}`)
  writeFileSync(file, text)
  return file
}

function jaasProperty(section, login) {
  const module =
    'com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true'
  const text = `${section} { ${module} keyTab="${login.keytab}" principal="${login.principal}"; };`
  return `java.security.auth.login.config=${newFile(text)}`
}

function useKrb5Conf({ defaultRealm, mapping = '', twinPort }) {
  const text = readFileSync(kdc.configuration, 'utf8')
    .replace(/default_realm = .*/, `default_realm = ${defaultRealm}`)
    .replace(/.*dns_canonicalize_hostname.*\n/, '')
    .replace(new RegExp(`(?<=${TWIN} = {\n.*:)\\d+`), port => twinPort ?? port)
  process.env['KRB5_CONFIG'] = newFile(`${text}[domain_realm]\n${mapping}\n`)
}

function newClient(realm = HADOOP) {
  const principal = `client${++count}@${realm}`
  return { principal, keytab: kdc.keytab(principal) }
}

async function quorumNetwork(credential) {
  const accepts = { kind: 'kerberos', ...identityOf('quorum') }
  const config = {
    quorum: { verifier: { servers: new Map([[1, { quorumAddress: { host: HOST } }]]) } },
    auth: {
      peers: { accepts, logsInAs: { kind: 'kerberos', credential } },
      learnerRequireSasl: true,
      serverRequireSasl: true,
      quorumServicePrincipal: 'quorum/_HOST',
    },
  }
  const auth = { ...(await openQuorumAuth({ ...runtime, config })), mayJoin: () => true }
  await auth.tickets?.confirmLogin()
  teardown.add(auth.close)
  return new AuthenticatedNetwork({
    ...runtime,
    auth,
    timeoutMs: LIMIT_MS,
    warnings: { warn() {} },
  })
}

async function startServers() {
  // No key names the web port's principal, so the port has to find its realm.
  useKrb5Conf({ defaultRealm: CORP, mapping: `${HOST} = ${HADOOP}` })
  const conf = confWith({ 'hadoop.http.authentication.kerberos.keytab': keytab })
  const guard = await openWebLogIn({ conf, runtime, hostName: HOST, part: 'namenode' })
  const web = createServer(async ({ url, headers }, response) => {
    const found = await guard.identify(url, { header: name => headers[name] })
    response.writeHead(found.status ?? 200, found.headers).end()
  })
  await once(web.listen(ANY_PORT), 'listening')
  teardown.add(() => void web.close())
  ports.HTTP = web.address().port

  for (const service of ['jn', 'nn']) {
    const logIn = kerberosServerLogIn({ ...runtime, conf, gssapi, identity: identityOf(service) })
    const server = new IpcServer(runtime, { address: ANY_PORT, logIn })
    ports[service] = (await server.listen()).port
    teardown.add(() => server.close())
  }

  const provider = 'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider'
  const extra = [provider, jaasProperty('Server', identityOf('zookeeper'))]
  const server = await startCoordination('baton', {
    directory: join(directory, 'zk'),
    teardown,
    extra,
  })
  ports.zookeeper = parseAddress(server.connectString).port

  const peer = await (await quorumNetwork('ticketCache')).listen(ANY_PORT, link => link.close())
  teardown.add(() => peer.close())
  ports.quorum = peer.address.port
}

/** Returns the services that have let Baton in. */
async function logInWithBaton(credential, { host = HOST, keys = {} } = {}) {
  const options = { runtime, conf: confWith(keys), credential }
  const call = async (port, method, request) => {
    const client = new IpcClient(runtime, { user: '', logIn: await openKerberosLogIn(options) })
    const answer = client.call({ host, port }, method, request, { rpcTimeoutMs: LIMIT_MS })
    // The servers offer no protocol, and say so only after the login.
    await expect(answer.finally(() => client.close())).rejects.toThrow('Unknown protocol')
  }
  const logins = {
    async HTTP(port) {
      const access = { ...runtime, ticketFor: await openWebTickets(options) }
      const limits = { withinMs: LIMIT_MS, bytesMax: 100 }
      expect((await askHttp(access, `http://${host}:${port}/`, limits)).status).toBe(200)
    },
    jn: port => call(port, QJournalProtocol.isFormatted, { jid: { identifier: 'a' } }),
    nn: port => call(port, ClientProtocol.getHAServiceState, {}),
    async zookeeper(port) {
      const sasl = kerberosLogin({ credential, canonicalizeHostName: false })
      const connectString = `${host}:${port}`
      const client = new ZooKeeper({ runtime, connectString, sasl, sessionTimeoutMs: LIMIT_MS })
      await client.whoAmI().finally(() => client.close())
    },
    async quorum(port) {
      const peer = await quorumNetwork(credential)
      const connect = () => peer.connect({ host: HOST, port }, { timeoutMs: LIMIT_MS })
      // This login waits only briefly for a new ticket, and a server repeats it.
      const link = await connect().catch(connect)
      link.close()
    },
  }
  const admitted = []
  for (const service of SERVICES) {
    const [{ status }] = await Promise.allSettled([logins[service](ports[service])])
    if (status === 'fulfilled') admitted.push(service)
  }
  return admitted
}

async function ticketsOfJava({ clientRealm, host = HOST }) {
  const client = newClient(clientRealm)
  const flags = [
    ...QUICK_JAVA,
    `-D${jaasProperty('Client', client)}`,
    `-Djava.security.krb5.conf=${process.env['KRB5_CONFIG']}`,
    `-Djdk.net.hosts.file=${newFile(`${LOOPBACK} ${HOST} one localhost\n`)}`,
    '-Dzookeeper.sasl.client.canonicalize.hostname=false',
  ]
  const java = javaCommand('hadoop', 'ServiceTickets', {
    flags,
    classPath: [classesOf('ServiceTickets')],
  })
  const args = [client.principal, client.keytab, host, ...SERVICES.map(name => `${ports[name]}`)]
  const { exitCode, text } = await run([...java, ...args])
  expect(exitCode, text).toBe(0)
  return kdc.servicesAskedBy(client.principal)
}

describe.skipIf(!hasKdc())("the realm of a service's principal", () => {
  beforeAll(async () => {
    const { path, remove } = temporaryDirectory('realms')
    teardown.add(remove)
    directory = path
    kdc = await Kdc.start(path, teardown, [TWIN, CORP])
    kdc.trust(TWIN)
    kdc.keytab(...ticketsIn(TWIN))
    keytab = kdc.keytab(...ticketsIn(HADOOP))
    gssapi = await LibGssapi.load()
    await startServers()
  })
  afterAll(() => teardown.run())

  test.each([
    ['[domain_realm]', { defaultRealm: CORP, mapping: `.hadoop.test = ${HADOOP}` }],
    ['no [domain_realm]', { defaultRealm: HADOOP }],
    [
      'a trusted client, the most specific line of [domain_realm], and a short host name',
      {
        defaultRealm: TWIN,
        mapping: `.test = ${TWIN}\nhadoop.test = ${HADOOP}`,
        clientRealm: TWIN,
        host: 'one',
        // ZooKeeper's logins begin with the client's realm.
        triedFirst: [`zookeeper/one@${TWIN}`, `quorum/${HOST}@${TWIN}`],
      },
    ],
  ])('is the same as in Java, with %s', async (_, site) => {
    useKrb5Conf(site)
    expect(await ticketsOfJava(site)).toEqual(ticketsIn(HADOOP))
    const client = newClient(site.clientRealm)
    expect(await logInWithBaton(client, site)).toEqual(SERVICES)
    const asked = kdc.servicesAskedBy(client.principal)
    expect(asked.filter(name => !site.triedFirst?.includes(name))).toEqual(ticketsIn(HADOOP))
  })

  test("is the default realm, as in Java, if ZooKeeper is not in the client's realm", async () => {
    useKrb5Conf({ defaultRealm: HADOOP })
    expect(await ticketsOfJava({ clientRealm: TWIN })).toEqual(ticketsIn(HADOOP))
    expect(await logInWithBaton(newClient(TWIN))).toEqual(SERVICES)
  })

  test("is the client's or the configured one where Java fails without [domain_realm]", async () => {
    useKrb5Conf({ defaultRealm: TWIN })
    expect(await ticketsOfJava({})).toEqual(ticketsIn(TWIN))
    const keys = { 'dfs.namenode.kerberos.principal': `nn/_HOST@${HADOOP}` }
    expect(await logInWithBaton(newClient(), { keys })).toEqual(['nn', 'zookeeper', 'quorum'])
  })

  test.each([CORP, TWIN, 'UNKNOWN.TEST'])(
    'is found and kept for an outage of the KDC, although [domain_realm] wrongly names %s',
    async realm => {
      useKrb5Conf({ defaultRealm: HADOOP, mapping: `.test = ${realm}` })
      const keys = {
        'dfs.namenode.kerberos.principal': `nn/_HOST@${HADOOP}`,
        'hadoop.http.authentication.kerberos.principal': `HTTP/_HOST@${realm}`,
      }
      const client = newClient()
      expect(await logInWithBaton(client, { keys })).toEqual(SERVICES)
      expect((await gssapi.renew(client)).refused.size).toBe(0)
      await kdc.stop()
      onTestFinished(() => kdc.begin())
      expect(await logInWithBaton(client, { keys })).toEqual(SERVICES)
    },
  )

  test("is found with the user's ticket cache too", async () => {
    useKrb5Conf({ defaultRealm: HADOOP, mapping: `.test = ${TWIN}` })
    await kdc.logIn('alice', kdc.keytab('alice'))
    const keys = { 'dfs.namenode.kerberos.principal': `nn/_HOST@${HADOOP}` }
    expect(await logInWithBaton('ticketCache', { keys })).toEqual(SERVICES)
  })

  test('is found without the silent KDC of a realm that [domain_realm] wrongly names', async () => {
    const hung = await startHungKdc()
    onTestFinished(hung.close)
    useKrb5Conf({ defaultRealm: HADOOP, mapping: `.test = ${TWIN}`, twinPort: hung.port })
    await kdc.logIn('bob', kdc.keytab('bob'))
    const keys = {
      'dfs.namenode.kerberos.principal': `nn/_HOST@${HADOOP}`,
      'dfs.journalnode.kerberos.principal': `jn/_HOST@${HADOOP}`,
    }
    expect(await logInWithBaton(newClient(), { keys })).toEqual(SERVICES)
    const [ofUser] = await saslServerPrincipal({ host: HOST }, network, {})
    expect(ofUser).toBe(`zookeeper/${HOST}@${HADOOP}`)
    expect(hung.sockets.size).toBe(0)
  })

  test('needs no reverse lookup of a short name with dns_canonicalize_hostname = false', async () => {
    process.env['KRB5_CONFIG'] = kdc.configuration
    const watched = { ...network, reverse: vi.fn(network.reverse) }
    await saslServerPrincipal({ host: 'one' }, watched, { canonicalizeHostName: false })
    await webPrincipal('one', { conf: confWith({}), gssapi, network: watched })
    expect(watched.reverse).not.toHaveBeenCalled()
  })

  test('is never one that a pattern excludes', async () => {
    useKrb5Conf({ defaultRealm: HADOOP, mapping: `.test = ${CORP}` })
    const keys = {
      'dfs.journalnode.kerberos.principal.pattern': `*@${CORP}`,
      'dfs.namenode.kerberos.principal.pattern': `*@${TWIN}`,
    }
    expect(await logInWithBaton(newClient(), { keys })).toEqual(['HTTP', 'zookeeper', 'quorum'])
  })
})
