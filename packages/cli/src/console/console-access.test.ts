import { createPrivateKey, X509Certificate } from 'node:crypto'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { serveConsole } from '@baton/console/node'
import { ConsoleFeed } from '@baton/console/web'
import { Configuration } from '@baton/hadoop'
import { createNodeRuntime, nodeClock } from '@baton/runtime/node'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { openAccess } from './console-access.ts'

const PEM = fileURLToPath(new URL('../../../security/test/key-stores/key.pem', import.meta.url))
const LOOPBACK = { host: '127.0.0.1', port: 0 }
const EVERYWHERE = { host: '0.0.0.0', port: 8490 }

let directory = ''
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'baton-access-'))
})
afterAll(() => rm(directory, { recursive: true }))

const warnings = []
const logger = { debug() {}, info() {}, warn: (_, text) => warnings.push(text) }
const open = (options, entries = []) =>
  openAccess(
    { address: LOOPBACK, isSecured: false, withoutLogin: false, ...options },
    {
      conf: Configuration.fromEntries(entries),
      runtime: { ...createNodeRuntime(), logger },
      hostName: 'localhost',
    },
  )

async function passwords(text) {
  const passwordFile = join(directory, 'passwords')
  await writeFile(passwordFile, text)
  return { passwordFile }
}

/** Uses separate files for the certificate and the key, as certbot does. */
async function pemFiles() {
  const pem = await readFile(PEM, 'utf8')
  const [certificate, key] = [join(directory, 'cert.pem'), join(directory, 'privkey.pem')]
  await writeFile(certificate, new X509Certificate(pem).toString())
  const opened = createPrivateKey({ key: pem, passphrase: 'secret' })
  await writeFile(key, opened.export({ type: 'pkcs8', format: 'pem' }))
  return { certificate, key }
}

test('the console refuses to start on a public address unless a login method is chosen', async () => {
  await expect(open({ address: EVERYWHERE })).rejects.toThrow(/--password-file.*--without-login/)
  const kerberos = [['hadoop.http.authentication.type', 'kerberos']]
  await expect(open({ address: EVERYWHERE }, kerberos)).rejects.toThrow(/keytab/)
  expect((await open({ address: EVERYWHERE, withoutLogin: true })).logIn).toBeUndefined()
  expect((await open({})).logIn).toBeUndefined()
  expect(warnings).toEqual([])
  await open({ address: EVERYWHERE, ...(await passwords('ops:secret')) })
  expect(warnings.join()).toMatch(/--https/)
})

test.each([
  ['', /no line name:password/],
  ['ops:secret\nsecret', /line 2 is not name:password/],
  ['ops:$apr1$x$y', /line 1 has an htpasswd hash/],
])('the password file "%s" is refused, and its contents are not shown', async (text, message) => {
  const error = await open(await passwords(text)).catch(caught => caught)
  expect(error.message).toMatch(message)
  expect(error.message).not.toMatch(/secret|apr1/)
})

test('over HTTPS, the web console requires a password for every page except its liveness check', async () => {
  const file = await passwords('\uFEFF# ours\r\n\r\nops:se:cret \r\n')
  const access = await open({ isSecured: true, ...(await pemFiles()), ...file })
  const history = { problems: [], failovers: [] }
  const feed = new ConsoleFeed(nodeClock, { poll: async () => [], history: async () => history })
  for (const name of ['index.html', 'page.css', 'page.js', 'icon.svg']) {
    await writeFile(join(directory, name), name)
  }
  const server = await serveConsole(LOOPBACK, feed, directory, access)
  const { port } = server.address
  const ask = (path, auth) =>
    new Promise((resolve, reject) => {
      const options = { host: '127.0.0.1', port, path, auth, rejectUnauthorized: false }
      const asked = request(options, answer => {
        answer.resume()
        resolve([answer.statusCode, answer.headers['www-authenticate']])
      })
      asked.on('error', reject).end()
    })
  try {
    const refused = [401, 'Basic realm="Baton", charset="UTF-8"']
    expect(await ask('/status.json')).toEqual(refused)
    expect(await ask('/', 'ops:wrong')).toEqual(refused)
    expect(await ask('/health/live')).toEqual([200, undefined])
    expect(await ask('/status.json', 'ops:se:cret')).toEqual([200, undefined])
  } finally {
    await server.close()
  }
})
