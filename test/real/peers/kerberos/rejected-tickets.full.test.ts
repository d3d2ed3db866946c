/** Gives servers new keys while a client has tickets for the old ones. */
import { once } from 'node:events'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { connect, createServer as createTcpServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { kerberosLogin, ZooKeeper } from '@baton/client'
import { Configuration, implement, IpcClient, IpcServer, ZKFCProtocol } from '@baton/hadoop'
import { isDenial, openKerberosLogIn, openWebLogIn, openWebTickets } from '@baton/hadoop'
import { parseAddress, silentLogger } from '@baton/runtime'
import { askHttp } from '@baton/runtime/http-client'
import { createNodeRuntime } from '@baton/runtime/node'
import { GssapiLogin, KerberosAcceptance, LibGssapi } from '@baton/security'
import { kerberosServerLogIn } from '../../../../packages/hadoop/src/security/kerberos-server-log-in.ts'
import { AuthenticatedNetwork } from '../../../../packages/server/src/quorum-auth/authenticated-network.ts'
import { Teardown } from '../../../support/child.ts'
import { clientFile, hasKdc, Kdc, REALM, startHungKdc } from '../../../support/kdc.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { startCoordination } from '../../../support/zookeeper.ts'

const ANY_PORT = { host: '127.0.0.1', port: 0 }
const LIMIT_MS = 20_000
const runtime = { ...createNodeRuntime(), logger: silentLogger }
const teardown = new Teardown()
let directory
let gssapi
let kdc
let clientCount = 0

const confOf = ({ keytab, principal }) =>
  Configuration.fromEntries([
    ['hadoop.security.authentication', 'kerberos'],
    ['dfs.namenode.kerberos.principal', principal],
    ['hadoop.http.authentication.type', 'kerberos'],
    ['hadoop.http.authentication.kerberos.keytab', keytab],
  ])

/*
 * Each of the next functions starts a server, and returns a function that logs in on a new
 * connection. With `closes`, the server rejects a ticket by closing the connection.
 */

async function rpc(identity, credential, { closes = false } = {}) {
  const conf = confOf(identity)
  const listen = (address, accept) =>
    runtime.network.listen(address, link => accept(closes ? closingAt('GSS init', link) : link))
  const server = new IpcServer(
    { ...runtime, network: { listen } },
    { address: ANY_PORT, logIn: kerberosServerLogIn({ ...runtime, conf, gssapi, identity }) },
  )
  const method = ZKFCProtocol.gracefulFailover
  server.register(ZKFCProtocol.name, { gracefulFailover: implement(method, () => ({})) })
  const address = await server.listen()
  onTestFinished(() => server.close())
  const logIn = await openKerberosLogIn({ runtime, conf, credential })
  return async (rpcTimeoutMs = LIMIT_MS, callEarlier = undefined) => {
    const client = new IpcClient(runtime, { user: '', logIn })
    const call = limitMs => client.call(address, method, {}, { rpcTimeoutMs: limitMs })
    const earlier = Promise.allSettled([callEarlier?.(call)])
    await call(rpcTimeoutMs).finally(() => client.close())
    return earlier
  }
}

async function spnego(identity, credential, { closes = false, status = 200 } = {}) {
  const conf = confOf(identity)
  const guard = await openWebLogIn({ conf, runtime, hostName: 'localhost', part: 'namenode' })
  const server = createServer(async ({ url, headers }, response) => {
    const found = await guard.identify(url, { header: name => headers[name] })
    if (closes && 'status' in found) response.destroy()
    else if ('status' in found) response.writeHead(found.status).end()
    else response.writeHead(status, found.headers).end()
  })
  await once(server.listen(ANY_PORT), 'listening')
  onTestFinished(() => void server.close())
  const access = { ...runtime, ticketFor: await openWebTickets({ runtime, conf, credential }) }
  const url = `http://localhost:${server.address().port}/`
  return async (withinMs = LIMIT_MS) => {
    const answer = await askHttp(access, url, { withinMs, bytesMax: 100 })
    if (answer.status !== 200) throw new Error(answer.statusText)
  }
}

async function quorum({ keytab, principal }, credential, { closes = false } = {}) {
  const auth = {
    learnerRequireSasl: true,
    serverRequireSasl: true,
    begin: () => new GssapiLogin(gssapi.initiate(principal, credential)),
    accept: () => new KerberosAcceptance(gssapi.accept(keytab, principal)),
    mayJoin: () => true,
  }
  const options = { ...runtime, auth, timeoutMs: LIMIT_MS, warnings: { warn() {} } }
  const refusal = Buffer.from('edccffffffff', 'hex')
  const listen = (address, accept) =>
    runtime.network.listen(address, link => accept(closes ? closingAt(refusal, link) : link))
  const server = new AuthenticatedNetwork({ ...options, network: { listen } })
  const listener = await server.listen(ANY_PORT, link => link.close())
  onTestFinished(() => listener.close())
  const client = new AuthenticatedNetwork(options)
  return async () => (await client.connect(listener.address, { timeoutMs: LIMIT_MS })).close()
}

async function session({ keytab, principal }, credential, { kind = 'baton', closes = false } = {}) {
  const file = join(directory, 'jaas.conf')
  const module =
    'com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true'
  writeFileSync(file, `Server { ${module} keyTab="${keytab}" principal="${principal}"; };`)
  const jaas = `java.security.auth.login.config=${file}`
  const server = await startCoordination(kind, {
    directory: join(directory, `server${clientCount}`),
    teardown,
    extra: ['authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider', jaas],
    java: { flags: [`-D${jaas}`] },
  })
  onTestFinished(() => server.stop())
  const sasl = kerberosLogin({ credential, serverPrincipal: principal })
  const connectString = closes ? await hidingRefusals(server.connectString) : server.connectString
  return async (sessionTimeoutMs = LIMIT_MS) => {
    const client = new ZooKeeper({ runtime, connectString, sasl, sessionTimeoutMs })
    await client.whoAmI().finally(() => client.close())
  }
}

/** Returns the address of a proxy that closes a connection instead of passing `authFailed` on. */
async function hidingRefusals(server) {
  const authFailed = Buffer.from('ffffff8d', 'hex')
  const proxy = createTcpServer(client => {
    const link = connect(parseAddress(server))
    link.on('data', bytes => (bytes.includes(authFailed) ? client.destroy() : client.write(bytes)))
    pipeline(client, link, () => client.destroy())
  })
  await once(proxy.listen(ANY_PORT), 'listening')
  onTestFinished(() => void proxy.close())
  return `${ANY_PORT.host}:${proxy.address().port}`
}

/** Makes a connection close instead of sending a message that contains `mark`. */
function closingAt(mark, link) {
  const send = link.send.bind(link)
  link.send = bytes => (Buffer.from(bytes).includes(mark) ? link.close() : send(bytes))
  return link
}

const identityOf = name => ({ keytab: kdc.keytab(name), principal: `${name}@${REALM}` })

/** Starts a server, and a new client that has a ticket for it. */
async function start(protocol, options = {}) {
  const [service, name] = [options.service ?? 'HTTP/localhost', `client${++clientCount}`]
  const [identity, credential] = [service, name].map(identityOf)
  await gssapi.renew(credential, [identity.principal])
  const logIn = await protocol(identity, options.credential ?? credential, options)
  const before = kdc.requestsOf(name).length
  const changeKey = () => {
    rmSync(identity.keytab)
    kdc.keytab(service)
  }
  const requests = () => kdc.requestsOf(name).slice(before)
  return { name, service, credential, logIn, changeKey, requests }
}

/** Lets this process find only a KDC that never answers. The returned function ends that. */
async function silenceKdc() {
  const { port, close } = await startHungKdc()
  process.env['KRB5_CONFIG'] = join(directory, `silent${port}.conf`)
  writeFileSync(process.env['KRB5_CONFIG'], clientFile(port))
  const repair = () => {
    process.env['KRB5_CONFIG'] = kdc.configuration
    close()
  }
  onTestFinished(repair)
  return repair
}

/** Acts as a client whose connection broke just after it had sent a working ticket. */
async function loseConnection({ service, credential }) {
  const context = gssapi.initiate(service, credential)
  await context.step().finally(() => context.release())
  return { replacement: context.sentTicket.replace('closed') }
}

const untilSucceeds = logIn => expect.poll(() => logIn().then(() => true)).toBe(true)

describe.skipIf(!hasKdc())('a rejected ticket', () => {
  beforeAll(async () => {
    const { path, remove } = temporaryDirectory('rejected')
    teardown.add(remove)
    directory = path
    kdc = await Kdc.start(path, teardown)
    gssapi = await LibGssapi.load()
  })
  afterAll(() => teardown.run())

  test.each([
    ['RPC', rpc, {}],
    ['SPNEGO', spnego, {}],
    ["a session with Baton's server", session, {}],
    ["a session with Apache's server", session, { kind: 'apache' }],
  ])('is replaced with one request, and fails no login, in %s', async (_, protocol, options) => {
    const { logIn, changeKey, requests } = await start(protocol, options)
    changeKey()
    await Promise.all([logIn(), logIn(), logIn()])
    await logIn()
    expect(requests()).toEqual(['TGS_REQ'])
  })

  // These logins wait only briefly for the KDC, or not at all, so the first one may fail.
  test.each([
    ['a peer of the quorum refuses it', quorum, {}],
    ['a peer of the quorum closes the connection', quorum, { closes: true }],
    ['an RPC server closes the connection', rpc, { closes: true }],
    ['a coordination server closes the connection', session, { closes: true }],
    ['a web server closes the connection', spnego, { closes: true }],
  ])('is replaced if %s', async (_, protocol, options) => {
    const { logIn, changeKey, requests } = await start(protocol, options)
    changeKey()
    await untilSucceeds(logIn)
    expect(requests()).toEqual(['TGS_REQ'])
  })

  test.each([
    ['RPC', rpc, 'rejected the ticket'],
    ['SPNEGO', spnego, '403'],
    ['the quorum login', quorum, 'refused the login'],
    ['a session', session, 'refused the SASL login'],
  ])('is reported without waiting for a silent KDC, in %s', async (_, protocol, refusal) => {
    const { logIn, changeKey } = await start(protocol)
    changeKey()
    const repair = await silenceKdc()
    const startedMs = performance.now()
    await expect(logIn(2_000)).rejects.toThrow(refusal)
    // A request to the KDC is given up after 9 s at the earliest.
    expect(performance.now() - startedMs).toBeLessThan(9_000)
    repair()
    await untilSucceeds(logIn)
  })

  test('does not fail a call that shares its connection with a call that cannot wait', async () => {
    const { logIn, changeKey } = await start(rpc)
    changeKey()
    const callBriefly = call => kdc.holdDuring(() => call(100))
    expect(await logIn(LIMIT_MS, callBriefly)).toMatchObject([{ status: 'rejected' }])
  })

  test("is replaced for a command, and the user's cache stays as it is", async () => {
    await kdc.logIn('alice', kdc.keytab('alice'))
    const { logIn, changeKey } = await start(rpc, { credential: 'ticketCache' })
    await logIn()
    const cache = process.env['KRB5CCNAME']
    const before = readFileSync(cache)
    changeKey()
    await logIn()
    expect(readFileSync(cache)).toEqual(before)
    rmSync(cache)
    await expect(logIn()).rejects.toThrow('no valid Kerberos ticket')
    await expect(logIn()).rejects.toSatisfy(isDenial)
  })

  test('is replaced for a monitor that has KRB5_CLIENT_KTNAME', async () => {
    vi.stubEnv('KRB5_CLIENT_KTNAME', kdc.keytab('monitor'))
    vi.stubEnv('KRB5CCNAME', 'MEMORY:')
    onTestFinished(() => void vi.unstubAllEnvs())
    // The rate limit of the previous test's service may still be in force.
    const options = { credential: 'ticketCache', service: 'nn/localhost' }
    const { logIn, changeKey } = await start(rpc, options)
    await logIn()
    changeKey()
    await logIn()
    expect(kdc.requestsOf('monitor')).toEqual(['AS_REQ', 'TGS_REQ', 'TGS_REQ'])
  })

  test('is replaced with the keytab if the KDC refuses the ticket-granting ticket', async () => {
    const { logIn, changeKey, requests } = await start(rpc)
    changeKey()
    kdc.changeKey(`krbtgt/${REALM}`)
    await logIn()
    expect(requests()).toEqual(['AS_REQ', 'TGS_REQ'])
  })

  test('causes few requests and no lockout while both keytabs stay outdated', async () => {
    const { name, service, credential, logIn, changeKey, requests } = await start(rpc)
    changeKey()
    for (const principal of [name, service]) kdc.changeKey(principal)
    const startedMs = performance.now()
    const fail = () => expect(logIn()).rejects.toThrow('rejected the ticket')
    while (requests().length < 2) await fail()
    expect(performance.now() - startedMs).toBeGreaterThan(1_000)
    expect(requests()).not.toContain('AS_REQ')

    // Without a usable ticket-granting ticket, the client must try its keytab.
    kdc.lockAfter(name, 2)
    kdc.changeKey(`krbtgt/${REALM}`)
    const errors = []
    gssapi.watchReplacements(credential, (_, error) => error && errors.push(error.message))
    while (errors.length < 2) await fail()
    expect(errors).toEqual(Array(2).fill(expect.stringContaining('Preauthentication failed')))
    await kdc.logIn(name, kdc.currentKeytab(name), '1h', join(directory, 'not-locked'))
  })

  test('stays in use while the KDC is silent', async () => {
    const client = await start(rpc)
    const repair = await silenceKdc()
    const { replacement } = await loseConnection(client)
    await client.logIn()
    repair()
    expect(await replacement).toBe(false)
    await client.logIn()
    expect(client.requests()).toEqual([])
  })

  test("is used again if the server does not have the KDC's new key yet", async () => {
    const client = await start(rpc)
    kdc.changeKey(client.service)
    const { replacement } = await loseConnection(client)
    expect(await replacement).toBe(true)
    await untilSucceeds(client.logIn)
  })

  test.each([
    ['RPC', rpc],
    ['SPNEGO', spnego],
    ['a session', session],
  ])("fails no login in %s if two replacements have the KDC's newer key", async (_, protocol) => {
    const client = await start(protocol)
    kdc.changeKey(client.service)
    const { replacement } = await loseConnection(client)
    await replacement
    // A minute later, the rate limit permits a second replacement.
    const now = performance.now.bind(performance)
    const later = vi.spyOn(performance, 'now').mockImplementation(() => now() + 60_000)
    onTestFinished(() => later.mockRestore())
    await client.logIn()
    expect(client.requests().length).toBeGreaterThanOrEqual(2)
  })

  test('is not confused with a page that the caller may not read', async () => {
    const { logIn, requests } = await start(spnego, { status: 403 })
    await expect(logIn()).rejects.toThrow('403')
    expect(requests()).toEqual([])
  })
})
