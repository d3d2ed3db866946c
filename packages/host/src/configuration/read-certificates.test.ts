import { X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { applyRules, CERTIFICATE_RULES } from '@baton/diagnosis/check'
import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, expect, test } from 'vitest'
import { expired } from '../../../runtime/test/node/certificates.ts'
import { readCertificates } from './read-certificates.ts'

const root = mkdtempSync(join(tmpdir(), 'baton-certificates-'))
afterAll(() => rmSync(root, { recursive: true }))
const file = join(root, 'store.pem')
writeFileSync(file, `${expired.key}\n${expired.certificates}\n`)
const END_MS = Date.parse(new X509Certificate(expired.certificates).validTo)

const WEB = { 'dfs.http.policy': 'HTTPS_ONLY', 'ssl.server.keystore.location': file }
const site = (keys, isHere = true) => ({
  sites: [{ isHere, conf: Configuration.fromEntries(Object.entries(keys)) }],
})

async function check(files, daysLeft = 3) {
  const read = await readCertificates(createNodeRuntime(), { sites: [], servers: [], ...files })
  return applyRules(CERTIFICATE_RULES, { ...read, nowMs: END_MS - daysLeft * 86_400_000 })
}

test('check tells of a certificate from 14 days before its end', async () => {
  const notice = why => [{ severity: 'notice', files: [file], why: expect.stringMatching(why) }]
  expect(await check(site(WEB), 14.1)).toEqual([])
  expect(await check(site(WEB), 14)).toMatchObject(notice(/of CN=.* expires on 2021-/))
  expect(await check(site(WEB), -1)).toMatchObject(notice(/has expired on 2021-/))
})

test('check reads the key stores of the coordination server and of its clients', async () => {
  const keyStore = { name: 'ssl.quorum.keyStore.location', file }
  const found = await check({
    servers: [{ isHere: true, config: { tls: { peers: { keyStore } } } }],
    ...site({
      'hadoop.zk.ssl.enabled': 'true',
      'hadoop.zk.ssl.keystore.location': file,
      'hadoop.zk.ssl.truststore.location': file,
    }),
  })
  expect(found.map(({ key }) => key)).toEqual(['hadoop.zk.ssl.keystore.location', keyStore.name])
})

test.each([
  ['is not used', site({ ...WEB, 'dfs.http.policy': 'HTTP_ONLY' })],
  ['belongs to another host', site(WEB, false)],
  ['is missing', site({ ...WEB, 'ssl.server.keystore.location': join(root, 'missing') })],
])('check tells of no expiry if the key store %s', async (_, files) => {
  expect(await check(files)).toEqual([])
})
