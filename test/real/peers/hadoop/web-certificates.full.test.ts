/* Hadoop's HTTPS client and Baton's meet the same certificates, whose authority only the JVM trusts. */
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { connect } from 'node:net'
import { join } from 'node:path'
import { Configuration, openWebClientTls } from '@baton/hadoop'
import { silentLogger } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { execaSync } from 'execa'
import { afterAll, beforeAll, expect, test } from 'vitest'
import {
  checkTls,
  connectSecurely,
  tlsFault,
} from '../../../../packages/runtime/src/node/tls/node-tls.ts'
import { run } from '../../../support/child.ts'
import { javaCommand, QUICK_JAVA } from '../../../support/java.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'

const { path: directory, remove } = temporaryDirectory('web-certificates')
const TRUST_STORE = join(directory, 'lib/security/cacerts')
const runtime = { ...createNodeRuntime(), logger: silentLogger }
const servers = []

const inDirectory = (program, words) => execaSync(program, words.split(' '), { cwd: directory })
const EC = 'ec -pkeyopt ec_paramgen_curve:P-256'

beforeAll(() => {
  inDirectory(
    'openssl',
    `req -x509 -newkey ${EC} -nodes -subj /CN=authority -keyout ca.key -out ca`,
  )
  mkdirSync(join(directory, 'lib/security'), { recursive: true })
  const store = `-keystore ${TRUST_STORE} -storetype JKS -storepass changeit`
  inDirectory('keytool', `-importcert -noprompt -file ca ${store}`)
})

afterAll(() => {
  for (const server of servers) server.close()
  remove()
})

function issue({ subject, names, key = EC, digest = 'sha256', signer = '-CA ca -CAkey ca.key' }) {
  const extensions = [names && `subjectAltName=${names}`, 'basicConstraints=CA:FALSE']
  const added = extensions.flatMap(one => (one ? `-addext ${one}` : [])).join(' ')
  const request = `-newkey ${key} -nodes -subj ${subject} ${added} -keyout key -out own`
  inDirectory('openssl', `req -x509 -${digest} ${request} ${signer}`.trim())
  const read = name => readFileSync(join(directory, name), 'utf8')
  return { key: read('key'), cert: read('own') }
}

async function serve(certificate) {
  const options = { ...issue(certificate), ciphers: 'DEFAULT:@SECLEVEL=0' }
  const server = createServer(options, (_, response) => response.end()).listen(0, '127.0.0.1')
  servers.push(server)
  await once(server, 'listening')
  return server.address().port
}

/** Returns why Baton rejects the server, or undefined. */
async function faultOf(port, host, entries = [], env = { JAVA_HOME: directory }) {
  const conf = Object.assign(Configuration.fromEntries(entries), { environment: name => env[name] })
  const options = (await openWebClientTls(conf, runtime))()
  const socket = connectSecurely(connect(port, '127.0.0.1'), host, options)
  const fault = await once(socket, 'verified').then(() => undefined, tlsFault)
  socket.destroy()
  return fault
}

const OTHER = 'DNS:other.test'
/** For each case: the host that the client asks for, and the server's certificate. */
const CASES = {
  alternativeName: ['a.site.test', { subject: '/CN=x', names: 'DNS:a.site.test' }],
  commonNameBesideOthers: ['a.site.test', { subject: '/CN=A.site.test', names: OTHER }],
  firstCommonName: ['a.site.test', { subject: '/CN=x/CN=a.site.test', names: OTHER }],
  secondCommonName: ['a.site.test', { subject: '/CN=a.site.test/CN=x', names: OTHER }],
  addressAsCommonName: ['127.0.0.1', { subject: '/CN=127.0.0.1' }],
  wildcardForTwoLabels: ['a.site.test', { subject: '/CN=x', names: 'DNS:*.test' }],
  wildcardForCountry: ['a.b.co.uk', { subject: '/CN=*.co.uk' }],
  localhost: ['localhost', { subject: '/CN=x' }],
  otherHost: ['a.site.test', { subject: '/CN=b.site.test', names: OTHER }],
  smallKey: ['a.site.test', { subject: '/CN=a.site.test', key: 'rsa:1024' }],
  unknownAuthority: ['a.site.test', { subject: '/CN=a.site.test', signer: '' }],
}
const VERIFIERS = ['DEFAULT', 'DEFAULT_AND_LOCALHOST', 'STRICT', 'STRICT_IE6', 'ALLOW_ALL']

test('Baton accepts and rejects the same certificates as Hadoop, with each verifier', async () => {
  const [args, ours, labels] = [[], [], []]
  for (const [name, [host, certificate]] of Object.entries(CASES)) {
    const port = await serve(certificate)
    for (const verifier of VERIFIERS) {
      const fault = await faultOf(port, host, [['hadoop.ssl.hostname.verifier', verifier]])
      args.push(verifier, `https://${host}:${port}/`)
      labels.push(`${name} ${verifier}`)
      ours.push(`${labels.at(-1)} ${fault === undefined ? 'accepted' : 'rejected'}`)
    }
  }
  const hosts = join(directory, 'hosts')
  writeFileSync(hosts, '127.0.0.1 localhost a.site.test a.b.co.uk\n')
  const properties = [`-Djdk.net.hosts.file=${hosts}`, `-Djavax.net.ssl.trustStore=${TRUST_STORE}`]
  const program = join(ROOT, 'test/real/peers/java/WebCertificates.java')
  const java = javaCommand('hadoop', program, { flags: [...QUICK_JAVA, ...properties] })
  const { stdout } = await run([...java, ...args])
  const answers = stdout.match(/^(accepted|rejected)$/gm)
  expect(ours).toEqual(labels.map((label, at) => `${label} ${answers[at]}`))
  expect(ours).toContain('commonNameBesideOthers DEFAULT accepted')
  expect(ours).toContain('otherHost DEFAULT rejected')
})

test("the JVM's trust store is also found by its property, and a configured store replaces it", async () => {
  const port = await serve({ subject: '/CN=a' })
  const env = { HADOOP_OPTS: `-Xmx1g -Djavax.net.ssl.trustStore=${TRUST_STORE}` }
  const missingKeyStore = ['ssl.client.keystore.location', join(directory, 'missing.jks')]
  expect(await faultOf(port, 'a', [missingKeyStore], env)).toBeUndefined()
  issue({ subject: '/CN=another', signer: '' })
  const trustStore = ['ssl.client.truststore.location', join(directory, 'own')]
  expect(await faultOf(port, 'a', [trustStore], env)).toContain('not signed by a trusted authority')
})

test("a damaged trust store of the JVM does not prevent Baton's start", async () => {
  const env = { HADOOP_OPTS: `-Djavax.net.ssl.trustStore=${join(ROOT, 'package.json')}` }
  expect(await faultOf(await serve({ subject: '/CN=a' }), 'a', [], env)).toContain('not signed')
})

test('a server may have an RSA key of 1024 bits, and anything weaker is refused with advice', async () => {
  const check = key => {
    const own = issue({ subject: '/CN=a', key })
    checkTls({ key: own.key, certificates: own.cert })
  }
  check('rsa:1024')
  expect(() => check('rsa:512')).toThrow(/key too small.*2048 bits/)
  const port = await serve({ subject: '/CN=a', digest: 'sha1' })
  expect(await faultOf(port, 'a')).toMatch(/too weak.*SHA-256/)
})
