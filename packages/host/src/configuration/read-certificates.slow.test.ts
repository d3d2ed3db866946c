import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { applyRules, CERTIFICATE_RULES } from '@baton/diagnosis/check'
import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { parseZooCfg } from '@baton/server'
import { afterAll, expect, test } from 'vitest'
import { REFUSED_ONLY_BY_JAVA, TRUST_TABLE } from '../../../security/test/trust-table.ts'
import { readCertificates } from './read-certificates.ts'

const root = mkdtempSync(join(tmpdir(), 'baton-trust-stores-'))
afterAll(() => rmSync(root, { recursive: true }))
const [keyFile, trustFile] = [join(root, 'keys.pem'), join(root, 'trusted.pem')]
const rowOf = title => TRUST_TABLE.find(row => row.title === title)

const peers = { keyStore: { file: keyFile }, trustStore: { file: trustFile } }
const QUORUM = { servers: [{ isHere: true, config: { tls: { peers, toPeers: peers } } }] }
const conf = Configuration.fromEntries([
  ['dfs.http.policy', 'HTTPS_ONLY'],
  ['ssl.server.keystore.location', keyFile],
  ['ssl.client.truststore.location', trustFile],
])
const WEB = { sites: [{ isHere: true, conf }] }

async function check(files, { identity, trusted }) {
  writeFileSync(keyFile, identity.key + identity.certificates)
  writeFileSync(trustFile, trusted.join(''))
  const read = await readCertificates(createNodeRuntime(), { sites: [], servers: [], ...files })
  return applyRules(CERTIFICATE_RULES, read)
}

test.each(TRUST_TABLE)('check objects only to what Java refuses: $title', async row => {
  const objects = async files => (await check(files, row)).some(one => one.severity !== 'notice')
  expect(await objects(WEB)).toBe(!row.accepted.includes('server'))
  expect(await objects(QUORUM)).toBe(row.accepted.length < 2)
})

test.each([
  ['a certificate of a trusted root, expired', 'error', 'has expired'],
  ['a signature with MD5', 'error', 'too weak'],
  ['an unknown authority', 'warning', 'not signed by a trusted authority'],
])('check explains %s', async (title, severity, why) => {
  const [first] = await check(QUORUM, rowOf(title))
  expect(first).toMatchObject({ severity, files: [keyFile, trustFile] })
  expect(first.why).toContain(why)
})

test('check tells of an expired authority that is only in the trust store', async () => {
  expect(await check(WEB, rowOf('a trusted root, expired'))).toContainEqual(
    expect.objectContaining({
      severity: 'notice',
      files: [trustFile],
      why: expect.stringContaining('CN=root has expired'),
    }),
  )
})

test.each(REFUSED_ONLY_BY_JAVA)(
  'check finds on a web port what only Java refuses: $title',
  async row => {
    const found = (await check(WEB, row)).filter(one => one.severity !== 'notice')
    expect(found).toMatchObject([{ rule: 'certificate-refused-by-java' }])
  },
)

test.each([
  ['localhost', '', []],
  ['127.0.0.1', '', []],
  ['zk1', '', ['certificate-for-other-host']],
  ['10.0.0.1', '', ['certificate-for-other-host']],
  ['zk1', 'ssl.quorum.hostnameVerification=false', []],
  ['0.0.0.0', '', ['certificate-host-unknown']],
])('check compares a certificate for localhost with server.1=%s %s', async (host, line, rules) => {
  const text = `dataDir=/d\nclientPort=1\ninitLimit=5\nsyncLimit=2\nsslQuorum=true\n${line}
    server.1=${host}:2:3\nserver.2=b:2:3\nserver.3=c:2:3
    ssl.quorum.keyStore.location=${keyFile}\nssl.quorum.trustStore.location=${trustFile}`
  const config = parseZooCfg(text, 'zoo.cfg')
  for (const myId of [1, undefined]) {
    const servers = [{ isHere: true, config, myId }]
    const found = await check({ servers }, rowOf('a trusted root, valid'))
    expect(found.map(one => one.rule).filter(rule => rule.includes('host'))).toEqual(rules)
  }
})
