import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { createNodeRuntime } from '@baton/runtime/node'
import { silentLogger, textAnswer } from '@baton/runtime'
import type { AnswerHttp, HttpAnswer } from '@baton/runtime'
import { expect, onTestFinished, test, vi } from 'vitest'
import { LibGssapi } from '@baton/security'
import { PlayedGssapi, TOKENS } from '../../../security/test/played-gssapi.ts'
import { Configuration } from '../conf/index.ts'
import { guardHttp } from './web-log-in.ts'

const NN = 'nn/localhost@EXAMPLE.TEST'
const TRUST = 'trust.names'
const TICKET = `Negotiate ${Buffer.from(TOKENS.first).toString('base64')}`

type Ask = (
  method: string,
  headers?: Readonly<Record<string, string>>,
  target?: string,
  isSecured?: boolean,
) => Promise<HttpAnswer & { readonly text: string }>

/** Starts an authenticating web server that responds with the caller's user name and principal. */
async function guarded(
  entries: Readonly<Record<string, string>> = {},
  onUnprotected = () => {},
): Promise<Ask> {
  vi.spyOn(LibGssapi, 'load').mockResolvedValue(new PlayedGssapi() as never)
  const runtime = { ...createNodeRuntime(), logger: silentLogger }
  const conf = Configuration.fromEntries(Object.entries(entries))
  let answer: AnswerHttp = async () => textAnswer(500, '')
  const start = await guardHttp(
    async (address, given) => {
      answer = given
      return { address, close: async () => {} }
    },
    { conf, runtime, hostName: 'localhost', part: 'journalnode', trustKey: TRUST, onUnprotected },
  )
  await start({ host: 'localhost', port: 0 }, async (_target, { caller }) =>
    textAnswer(200, `${caller?.user} ${caller?.principal}${caller?.claimedFrom ? ' claimed' : ''}`),
  )
  return async (method, headers = {}, target = '/jmx', isSecured = false) => {
    const found = await answer(target, {
      method,
      header: name => headers[name],
      isSecured,
      remote: '10.0.0.9',
    })
    return { ...found, text: new TextDecoder().decode(found.body as Uint8Array) }
  }
}

test('a web client gets a 401 response, authenticates with its Kerberos ticket, and then uses the signed cookie', async () => {
  const ask = await guarded()
  const asked = await ask('OPTIONS')
  expect([asked.status, asked.headers['WWW-Authenticate']]).toEqual([401, 'Negotiate'])
  const known = await ask('OPTIONS', { authorization: TICKET })
  expect(known.status).toBe(200)
  expect(known.headers['WWW-Authenticate']).toMatch(/^Negotiate [A-Za-z0-9+/=]{100,}$/)
  const cookie = known.headers['Set-Cookie']?.split(';')[0] ?? ''
  expect(cookie).toMatch(/^hadoop\.auth="u=nn&p=nn\/localhost@EXAMPLE\.TEST&t=kerberos&e=\d+&s=/)
  expect(await ask('GET', { cookie })).toMatchObject({ status: 200, text: `nn ${NN}` })
  const forged = cookie.replace('u=nn', 'u=jn')
  expect(await ask('GET', { cookie: forged })).toMatchObject({ status: 401 })
})

test('the web server accepts the user.name query parameter as a login only if it is configured to trust it', async () => {
  const target = `/jmx?user.name=${encodeURIComponent(NN)}`
  expect((await (await guarded())('GET', {}, target)).status).toBe(401)
  const trusting = await guarded({ [TRUST]: 'true' })
  const named = await trusting('GET', {}, target)
  expect(named).toMatchObject({ status: 200, text: `nn ${NN} claimed` })
  const cookie = named.headers['Set-Cookie']?.split(';')[0] ?? ''
  expect((await trusting('GET', { cookie })).text).toBe(`nn ${NN} claimed`)
  expect((await trusting('GET')).text).toBe('undefined undefined')
})

test('only the health check paths are accessible without authentication', async () => {
  const ask = await guarded()
  expect((await ask('GET', {}, '/health/ready?from=lb')).status).toBe(200)
  for (const target of ['/health/../getJournal', '/health/live/', '/health/live#/../jmx', '/']) {
    expect((await ask('GET', {}, target)).status, target).toBe(401)
  }
})

test.each(['joe&u=hdfs', 'joe\r\nX: y', 'joe"; u=hdfs', '王'])(
  'the web server sets no cookie for the user name %j, which is not valid in a cookie',
  async name => {
    const ask = await guarded({ [TRUST]: 'true' })
    const found = await ask('GET', {}, `/jmx?user.name=${encodeURIComponent(name)}`)
    expect([found.status, found.headers['Set-Cookie']]).toEqual([200, undefined])
  },
)

test('a cookie that is set over HTTPS has the Secure attribute', async () => {
  const { headers } = await (await guarded())('GET', { authorization: TICKET }, '/jmx', true)
  expect(headers['Set-Cookie']).toMatch(/"; Path=\/; Secure; HttpOnly$/)
})

test('the web server rejects an invalid Kerberos ticket without telling the client the reason', async () => {
  const ask = await guarded()
  expect(await ask('GET', { authorization: 'Negotiate QUJD' })).toMatchObject({
    status: 403,
    text: 'the ticket was refused\n',
  })
})

/** Returns the path of a keytab whose entries have no keys. Without principals, the file is missing. */
function keytabWith(principals) {
  const directory = mkdtempSync(`${tmpdir()}/keytab-`)
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const entries = principals.flatMap(principal => {
    const [service, host, realm] = principal.split(/[/@]/)
    const names = [realm, service, host].flatMap(name => [0, name.length, ...Buffer.from(name)])
    return [0, 0, 0, names.length + 2, 0, 2, ...names]
  })
  if (entries.length > 0) writeFileSync(`${directory}/keytab`, Uint8Array.of(5, 2, ...entries))
  return `${directory}/keytab`
}

const PRINCIPAL = 'dfs.web.authentication.kerberos.principal'
const SHARED = 'HTTP/cluster.svc@EXAMPLE.TEST'
const LONG = 'HTTP/localhost.example.test@EXAMPLE.TEST'

test.each([
  ['has no HTTP principal', [NN], {}, 200],
  ['has one HTTP principal for the cluster', [NN, SHARED], { [PRINCIPAL]: SHARED }, 200],
  ['has the principal of the host', ['HTTP/localhost@EXAMPLE.TEST'], {}, 401],
  ['has that principal with a domain that no lookup gave', [LONG], { [PRINCIPAL]: LONG }, 401],
  ['has the principal of another host', ['HTTP/other@EXAMPLE.TEST'], {}, 401],
  ['has an alias, and all its principals count', [SHARED], { [PRINCIPAL]: '*' }, 401],
  ['cannot be read', [], { [PRINCIPAL]: SHARED }, 401],
  [
    'has none, and the ports need SPNEGO',
    [NN],
    { 'hadoop.http.authentication.type': 'kerberos' },
    401,
  ],
  ['has none, and trust is forbidden', [NN], { [TRUST]: 'false' }, 401],
])(
  'if the keytab %s, the port admits or refuses a mere user name',
  async (_, keys, entries, status) => {
    const onUnprotected = vi.fn()
    const warn = vi.spyOn(Configuration.prototype, 'warn').mockClear()
    const kerberos = {
      'hadoop.security.authentication': 'kerberos',
      'dfs.journalnode.keytab.file': keytabWith(keys),
    }
    const ask = await guarded({ ...kerberos, ...entries }, onUnprotected)
    expect((await ask('GET', {}, `/getJournal?user.name=${NN}`)).status).toBe(status)
    expect(onUnprotected).toHaveBeenCalledTimes(status === 200 ? 1 : 0)
    expect(warn.mock.calls.join().includes('master keys of delegation tokens')).toBe(status === 200)
  },
)
