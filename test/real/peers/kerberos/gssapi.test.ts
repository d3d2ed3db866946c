import { copyFileSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { serveConsole } from '@baton/console/node'
import { ConsoleFeed } from '@baton/console/web'
import { Configuration, openWebTickets } from '@baton/hadoop'
import { silentLogger } from '@baton/runtime'
import { createNodeRuntime, nodeClock } from '@baton/runtime/node'
import { GssError, LibGssapi } from '@baton/security'
import type { SecurityContext } from '@baton/security'
import { openAccess } from '../../../../packages/cli/src/console/console-access.ts'
import { PAGE_DIRECTORY } from '../../../../packages/cli/src/shared/about.ts'
import { Teardown } from '../../../support/child.ts'
import { clientFile, hasKdc, Kdc, REALM, startHungKdc } from '../../../support/kdc.ts'
import { temporaryDirectory } from '../../../support/paths.ts'

const KERBEROS = Buffer.from('2a864886f712010202', 'hex')

/** Wraps a Kerberos token in an initial SPNEGO token (RFC 4178) that offers only Kerberos. */
function negotiating(token: Uint8Array): Buffer {
  const offered = part(0x30, part(0x06, KERBEROS))
  const fields = part(0x30, part(0xa0, offered), part(0xa2, part(0x04, token)))
  return part(0x60, part(0x06, Buffer.from('2b0601050502', 'hex')), part(0xa0, fields))
}

/** Encodes one DER element. */
function part(tag: number, ...contents: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(contents)
  const long = [0x82, body.length >> 8, body.length & 0xff]
  return Buffer.concat([Buffer.from([tag, ...(body.length < 0x80 ? [body.length] : long)]), body])
}

/** Tests the binding to the system's Kerberos library against a real KDC. */
describe.skipIf(!hasKdc())('GSSAPI', () => {
  const teardown = new Teardown()
  const service = `nn/localhost@${REALM}`
  let directory: string
  let gssapi: LibGssapi
  let kdc: Kdc
  let keytabs: { readonly alice: string; readonly service: string }

  beforeAll(async () => {
    const { path, remove } = temporaryDirectory('gssapi')
    teardown.add(remove)
    directory = path
    kdc = await Kdc.start(path, teardown)
    keytabs = { alice: kdc.keytab('alice'), service: kdc.keytab('nn/localhost') }
    await kdc.logIn('alice', keytabs.alice)
    gssapi = await LibGssapi.load()
  })
  afterAll(() => teardown.run())

  test('a daemon with an outdated keytab does not lock its principal, and uses a new keytab at once', async () => {
    const credential = { keytab: join(directory, 'copy.keytab'), principal: `shared@${REALM}` }
    copyFileSync(kdc.keytab('shared'), credential.keytab)
    kdc.lockAfter('shared', 3)
    await gssapi.renew(credential)
    const withNewKey = kdc.keytab('shared')
    for (let count = 0; count < 5; count++) {
      await expect(gssapi.renew(credential)).rejects.toThrow('Preauthentication failed')
    }
    copyFileSync(withNewKey, credential.keytab)
    expect((await gssapi.renew(credential)).lifeMs).toBeGreaterThan(0)
  })

  test.each(['ticket cache', 'keytab'])(
    'client and server authenticate each other with a %s',
    async source => {
      const keytab = { keytab: keytabs.alice, principal: `alice@${REALM}` }
      const client = gssapi.initiate(service, source === 'keytab' ? keytab : 'ticketCache')
      const server = gssapi.accept(keytabs.service)
      await client.step(await server.step(await client.step()))
      expect([client.isEstablished, server.isEstablished]).toEqual([true, true])
      expect([client.initiator, server.initiator]).toEqual([`alice@${REALM}`, `alice@${REALM}`])
      const secret = new TextEncoder().encode('what nobody else may read')
      const encrypted = client.wrap(secret, { encrypted: true })
      expect(Buffer.from(encrypted).includes(secret)).toBe(false)
      expect(server.unwrap(encrypted)).toEqual({ bytes: secret, encrypted: true })
      expect(() => server.unwrap(encrypted), 'it comes again').toThrow(/replayed/)
      const signed = client.wrap(secret, { encrypted: false })
      signed[signed.length - 1] = (signed.at(-1) ?? 0) ^ 1
      expect(() => server.unwrap(signed), 'it was changed').toThrow(/Integrity|integrity/)
      client.release()
      server.release()
    },
  )

  test("Baton's web console requires a Kerberos ticket when it listens on a public address", async () => {
    const keytab = kdc.keytab('HTTP/localhost')
    const conf = Configuration.fromEntries([
      ['hadoop.security.authentication', 'kerberos'],
      ['hadoop.http.authentication.kerberos.keytab', keytab],
    ])
    const runtime = { ...createNodeRuntime(), logger: silentLogger }
    const address = { host: '0.0.0.0', port: 8490 }
    const access = await openAccess(
      { address, isSecured: false, withoutLogin: false },
      { conf, runtime, hostName: 'localhost' },
    )
    const history = { problems: [], failovers: [], turns: [], heard: [] }
    const feed = new ConsoleFeed(nodeClock, { poll: async () => [], history: async () => history })
    const loopback = { host: '127.0.0.1', port: 0 }
    const server = await serveConsole(loopback, feed, PAGE_DIRECTORY, access)
    teardown.add(() => server.close())
    const ask = (headers: Record<string, string>): Promise<Response> =>
      fetch(`http://127.0.0.1:${server.address.port}/status.json`, { headers })

    const refused = await ask({})
    expect([refused.status, refused.headers.get('www-authenticate')]).toEqual([401, 'Negotiate'])
    const getTicket = await openWebTickets({ conf, runtime, credential: 'ticketCache' })
    const { authorization = '' } = (await getTicket?.('localhost')) ?? {}
    const shown = await ask({ authorization })
    expect(shown.status).toBe(200)
    const [cookie = ''] = (shown.headers.get('set-cookie') ?? '').split(';')
    expect((await ask({ cookie })).status).toBe(200)
  })

  test('a Kerberos service accepts only tickets for its own principal, whose key must be in its keytab', async () => {
    const other = `zookeeper/localhost@${REALM}`
    const keytab = kdc.keytab('nn/localhost', 'zookeeper/localhost')
    const alice = gssapi.initiate(service, 'ticketCache')
    const token = await alice.step()
    await expect(gssapi.accept(keytab, other).step(token)).rejects.toThrow(GssError)
    await expect(gssapi.accept(keytab, service).step(token)).resolves.toBeDefined()
    await gssapi.checkKeytab(keytab, other)
    await expect(gssapi.checkKeytab(keytab, `hive/x@${REALM}`)).rejects.toThrow(/hive\/x/)
    await expect(gssapi.checkKeytab('/none', other)).rejects.toThrow(/\/none/)
  })

  test('a service refuses a replayed login, and needs no disk to do so', async () => {
    process.env['KRB5RCACHEDIR'] = join(directory, 'missing')
    const token = await gssapi.initiate(service, 'ticketCache').step()
    await expect(gssapi.accept(keytabs.service).step(token)).resolves.toBeDefined()
    await expect(gssapi.accept(keytabs.service).step(token)).rejects.toThrow(/replay/)
    const forWeb = gssapi.accept(keytabs.service, undefined, 'spnego')
    await expect(forWeb.step(negotiating(token))).rejects.toThrow(GssError)
    delete process.env['KRB5RCACHEDIR']
  })

  test("the principal of the user's ticket cache is known", async () => {
    expect(await gssapi.userPrincipal()).toBe(`alice@${REALM}`)
  })

  test('a service accepts a Kerberos ticket that is wrapped in SPNEGO only if the service has enabled SPNEGO', async () => {
    const alice = gssapi.initiate(service, 'ticketCache')
    const ticket = await alice.step()
    const wrapped = negotiating(ticket)
    await expect(gssapi.accept(keytabs.service).step(wrapped)).rejects.toThrow(
      /mechanism other than/,
    )
    const forWeb = (): SecurityContext => gssapi.accept(keytabs.service, undefined, 'spnego')
    for (const token of [wrapped, await gssapi.initiate(service, 'ticketCache').step()]) {
      const server = forWeb()
      await server.step(token)
      expect([server.isEstablished, server.initiator]).toEqual([true, `alice@${REALM}`])
    }
  })

  test('an expired ticket is treated as no ticket, but established GSSAPI contexts keep working', async () => {
    await kdc.logIn('alice', keytabs.alice, '6s')
    const client = gssapi.initiate(service, 'ticketCache')
    const server = gssapi.accept(keytabs.service)
    await client.step(await server.step(await client.step()))
    const ask = async (): Promise<unknown> => {
      const context = gssapi.initiate(service, 'ticketCache')
      return context.step().catch((error: unknown) => error)
    }
    await expect.poll(ask).toMatchObject({ message: 'Ticket expired', lacksCredential: true })
    const bytes = new Uint8Array([1, 2, 3])
    expect(server.unwrap(client.wrap(bytes, { encrypted: true })).bytes).toEqual(bytes)
    await kdc.logIn('alice', keytabs.alice)
  })

  test('a process that has logged in from a keytab can still use its tickets while the KDC is down', async () => {
    const credential = { keytab: keytabs.alice, principal: `alice@${REALM}` }
    const nobody = `xx/localhost@${REALM}`
    const { lifeMs, refused } = await gssapi.renew(credential, [service, nobody])
    expect(lifeMs).toBeGreaterThan(3_600_000)
    expect([...refused]).toEqual([[nobody, expect.stringContaining('not found in Kerberos')]])
    await kdc.stop()
    for (const when of ['before a renewal failed', 'after it']) {
      const client = gssapi.initiate(service, credential)
      expect((await client.step()).length, when).toBeGreaterThan(500)
      client.release()
      await expect(gssapi.renew(credential)).rejects.toMatchObject({
        message: expect.stringContaining(`cannot log in as alice@${REALM} with ${keytabs.alice}`),
        isKdcSilent: true,
      })
    }
    await kdc.begin()
  })

  test('logins from two keytabs of the same principal do not share their tickets', async () => {
    const copy = join(directory, 'copy.keytab')
    copyFileSync(keytabs.service, copy)
    const first = { keytab: keytabs.service, principal: service }
    const second = { keytab: copy, principal: service }
    await gssapi.renew(first)
    await gssapi.renew(second, [service])
    for (let count = 0; count < 2; count += 1) await gssapi.renew(first)
    await kdc.stop()
    const client = gssapi.initiate(service, second)
    expect((await client.step()).length).toBeGreaterThan(500)
    client.release()
    await kdc.begin()
  })

  test('a process can read files and log in with its tickets while other calls wait for a silent KDC', async () => {
    const keytab = { keytab: keytabs.alice, principal: `alice@${REALM}` }
    await gssapi.renew(keytab, [service])
    await gssapi.initiate(service, 'ticketCache').step()
    const { sockets, file, close } = await startSilentKdc()
    process.env['KRB5_CONFIG'] = file
    let failedCount = 0
    const asked = Array.from({ length: 8 }, async (_, at) => {
      const context = gssapi.initiate(`s${at}/localhost@${REALM}`, 'ticketCache')
      const token = context.step()
      expect(context.waitsForKdc).toBe(true)
      await expect(token).rejects.toThrow(/Cannot contact any KDC/)
      failedCount += 1
      context.release()
    })
    await expect.poll(() => sockets.size).toBeGreaterThan(0)
    // File access uses the same thread pool as the calls that wait for the KDC.
    expect(await readFile(file, 'utf8')).toContain(REALM)
    for (const credential of ['ticketCache', keytab]) {
      const client = gssapi.initiate(service, credential)
      await client.step(await gssapi.accept(keytabs.service).step(await client.step()))
      expect(client.isEstablished).toBe(true)
    }
    expect(failedCount).toBe(0)
    close()
    await Promise.all(asked)
  })

  test('a process exits at once, after its exit listeners, although a call waits for a silent KDC', async () => {
    const { sockets, file, close } = await startSilentKdc()
    const script = `
      const { LibGssapi } = await import('@baton/security')
      const context = (await LibGssapi.load()).initiate('other/localhost', 'ticketCache')
      void context.step()
      process.on('exit', () => console.log('flushed'))
      process.stdin.on('end', () => process.exit(7)).resume()`
    const flags = ['--conditions=source', '--import', 'tsx', '--input-type=module']
    const child = execa('node', [...flags, '-e', script], {
      env: { KRB5_CONFIG: file },
      reject: false,
    })
    await expect.poll(() => sockets.size).toBeGreaterThan(0)
    const startedMs = performance.now()
    child.stdin.end()
    expect(await child).toMatchObject({ exitCode: 7, stdout: 'flushed' })
    // The library would wait for 25 s.
    expect(performance.now() - startedMs).toBeLessThan(15_000)
    close()
  })

  test('every kind of request leaves a hung KDC for the next one, and no other connection is ended', async () => {
    const { port, sockets, close } = await startHungKdc()
    teardown.add(close)
    const usual = await readFile(kdc.configuration, 'utf8')
    const file = join(directory, 'two.conf')
    writeFileSync(file, usual.replace('  kdc =', `  kdc = 127.0.0.1:${port}\n$&`))
    process.env['KRB5_CONFIG'] = file
    kdc.keytab('late/localhost')
    const keytab = { keytab: keytabs.alice, principal: `alice@${REALM}` }
    const renewal = gssapi.renew(keytab, [service])
    const bystander = connect(port, '127.0.0.1').resume()
    bystander.write('a request')
    expect((await renewal).lifeMs).toBeGreaterThan(0)
    for (const credential of ['ticketCache', keytab]) {
      const [startedMs, count] = [performance.now(), sockets.size]
      const token = await gssapi.initiate('late/localhost', credential).step()
      expect([token.length > 500, sockets.size > count]).toEqual([true, true])
      // By itself, no release of the library waits less than 10 s.
      expect(performance.now() - startedMs).toBeLessThan(10_000)
    }
    expect(bystander.readyState).toBe('open')
    bystander.destroy()
  })

  /** Starts a KDC that accepts connections and never answers. `file` is a krb5.conf that names it. */
  async function startSilentKdc() {
    const { port, sockets, close } = await startHungKdc()
    const file = join(directory, 'silent.conf')
    writeFileSync(file, clientFile(port))
    return { sockets, file, close }
  }
})
