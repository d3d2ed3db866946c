import { fileURLToPath } from 'node:url'
import { silentLogger } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, test } from 'vitest'
import { Configuration } from './configuration.ts'
import { openWebServerTls } from './web-tls.ts'

const KEY_STORE = fileURLToPath(
  new URL('../../../security/test/key-stores/key.p12', import.meta.url),
)

const runtime = { ...createNodeRuntime(), logger: silentLogger }
const STORE = [
  ['ssl.server.keystore.location', KEY_STORE],
  ['ssl.server.keystore.password', 'secret'],
] as const

test.each([
  ['TLSv1.2', 'TLSv1.2 TLSv1.3'],
  ['TLSv1.3', 'TLSv1.3 TLSv1.3'],
  ['TLSv1,TLSv1.1, TLSv1.2', 'TLSv1.2 TLSv1.2'],
])(
  'hadoop.ssl.enabled.protocols=%s enables the same TLS versions as in Hadoop',
  async (value, range) => {
    const conf = Configuration.fromEntries([...STORE, ['hadoop.ssl.enabled.protocols', value]])
    const { minVersion, maxVersion } = (await openWebServerTls(conf, runtime))()
    expect(`${minVersion} ${maxVersion}`).toBe(range)
  },
)

test('HTTPS fails to start if only unsupported TLS versions are enabled', async () => {
  const conf = Configuration.fromEntries([...STORE, ['hadoop.ssl.enabled.protocols', 'TLSv1.1']])
  await expect(openWebServerTls(conf, runtime)).rejects.toThrow(
    /TLSv1\.1.*use TLSv1\.2 or TLSv1\.3/,
  )
})

test("without a trust store, client certificates are checked against the server's key store", async () => {
  const conf = Configuration.fromEntries([
    // This is the deprecated name of dfs.client.https.need-auth.
    ['dfs.https.need.client.auth', 'true'],
    ...STORE,
  ])
  const { clientAuth, certificates, trusted } = (await openWebServerTls(conf, runtime))()
  expect([clientAuth, trusted?.length]).toEqual(['need', 1])
  expect(certificates).toContain(trusted?.[0])
})

test.each([
  ['TLS_ECDHE_RSA_.*GCM.*', '.*_128_.*', 'ECDHE-RSA-AES256-GCM-SHA384', 'TLSv1.2'],
  ['', '.*_WITH_.*, ^.*(128|POLY).*$', 'TLS_AES_256_GCM_SHA384', 'TLSv1.3'],
])(
  'the cipher suites %j without %j are read as regular expressions',
  async (included, excluded, ciphers, version) => {
    const conf = Configuration.fromEntries([
      ...STORE,
      ['ssl.server.include.cipher.list', included],
      ['ssl.server.exclude.cipher.list', excluded],
    ])
    const options = (await openWebServerTls(conf, runtime))()
    expect(options).toMatchObject({ ciphers, minVersion: version, maxVersion: version })
  },
)

test.each([
  ['.*', 'no cipher suite is left'],
  ['.*+CBC', 'possessive quantifier'],
])('HTTPS fails to start if the cipher suites %j are excluded', async (excluded, text) => {
  const conf = Configuration.fromEntries([...STORE, ['ssl.server.exclude.cipher.list', excluded]])
  await expect(openWebServerTls(conf, runtime)).rejects.toThrow(text)
})
