/**
 * Runs a real cluster with TLS and HTTPS whose files contain secrets, and checks that no output
 * reveals one. The same cluster shows that `baton status`, `check` and `console` work over TLS and
 * HTTPS.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { IpcClient } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { ControlClient } from '@baton/zkfc'
import { execaSync } from 'execa'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { authority, own } from '../../../packages/runtime/test/node/certificates.ts'
import { pemOf } from '../../support/certificates.ts'
import { canConnect, freePorts, run, Teardown, until } from '../../support/child.ts'
import { BATON, ROOT, temporaryDirectory } from '../../support/paths.ts'
import { IDS, Rig } from './rig.ts'

const SECRETS = {
  keyStore: 'planted-of-key-store',
  trustStore: 'planted-of-trust-store',
  digest: 'planted-of-digest',
  jaas: 'planted-of-jaas',
  redis: 'planted-of-redis',
  credentialStore: 'planted-of-credential-store',
  fencing: 'planted-of-fencing',
}
const CREDENTIALS = join(ROOT, 'packages/security/test/key-stores/credentials.jceks')

const teardown = new Teardown()
afterAll(() => teardown.run())
let directory
let ports
let server
let rig
/** The output of every program and page, by its source. */
const outputs = new Map()
const at = name => join(directory, name)

beforeAll(async () => {
  const { path, remove } = temporaryDirectory('secrets')
  teardown.add(remove)
  directory = path
  const [plain, secure, metrics, redis, zkfcWeb, page, ...others] = await freePorts(10)
  const [journalWeb, journalSecureWeb, ...webs] = others
  ports = { plain, secure, metrics, redis, zkfcWeb, page, journalWeb, journalSecureWeb, webs }
  writeStores()
  await startServer()
  rig = await Rig.create('secrets', { core: coreSite(), hdfs: hdfsSite() })
  teardown.add(() => rig.stop())
  for (const id of IDS) rig.startNameNode(id)
  rig.startController('nn1')
  await rig.untilActive('nn1')
  rig.startController('nn2', ['-D', `baton.zkfc.http-address=127.0.0.1:${zkfcWeb}`])
  await rig.untilHeard('nn2', 'lockHeldByOther')
  for (const [index, id] of IDS.entries()) await serveByHttps(webs[index], rig.ports[id].http)
})

function writeStores() {
  writeFileSync(at('own.pem'), pemOf('own'))
  writeFileSync(at('authority.pem'), `${authority}\n`)
  const files = ['-in', at('own.pem'), '-out', at('own.p12')]
  execaSync('openssl', ['pkcs12', '-export', ...files, '-passout', `pass:${SECRETS.keyStore}`])
  writeFileSync(at('fence.sh'), '#!/bin/sh\nexit 0\n', { mode: 0o755 })
  writeFileSync(
    at('jaas.conf'),
    `Server {
  org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="${SECRETS.jaas}";
};
Client {
  org.apache.zookeeper.server.auth.DigestLoginModule required
  username="bob" password="${SECRETS.jaas}";
};
`,
  )
}

async function startServer() {
  mkdirSync(at('data'))
  const lines = [
    `dataDir=${at('data')}`,
    'tickTime=2000',
    `clientPort=${ports.plain}`,
    'clientPortAddress=127.0.0.1',
    `secureClientPort=${ports.secure}`,
    `ssl.keyStore.location=${at('own.p12')}`,
    `ssl.keyStore.password=${SECRETS.keyStore}`,
    `ssl.trustStore.location=${at('authority.pem')}`,
    `ssl.trustStore.password=${SECRETS.trustStore}`,
    'authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
    '4lw.commands.whitelist=*',
    'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
    'metricsProvider.httpHost=127.0.0.1',
    `metricsProvider.httpPort=${ports.metrics}`,
  ]
  writeFileSync(at('zoo.cfg'), `${lines.join('\n')}\n`)
  server = teardown.start({
    name: 'secured-server',
    command: [...BATON, 'server', '--log-level', 'debug', at('zoo.cfg')],
    logFile: at('server.log'),
    env: { SERVER_JVMFLAGS: `-Djava.security.auth.login.config=${at('jaas.conf')}` },
  })
  const serves = () => canConnect('127.0.0.1', ports.secure)
  await until('the server serves by TLS', serves, { watch: [server] })
}

function coreSite() {
  return {
    'ha.zookeeper.quorum': `localhost:${ports.secure}`,
    'ha.zookeeper.auth': `digest:zkfc:${SECRETS.digest}`,
    'ha.zookeeper.session-timeout.ms': '20000',
    'java.security.auth.login.config': at('jaas.conf'),
    'hadoop.zk.ssl.enabled': 'true',
    'hadoop.zk.ssl.keystore.location': at('own.p12'),
    'hadoop.zk.ssl.keystore.password': SECRETS.keyStore,
    'hadoop.zk.ssl.truststore.location': at('authority.pem'),
    'hadoop.zk.ssl.truststore.password': SECRETS.trustStore,
    'ssl.server.keystore.location': at('own.p12'),
    'ssl.server.keystore.password': SECRETS.keyStore,
    'ssl.client.truststore.location': at('authority.pem'),
    'ssl.client.truststore.password': SECRETS.trustStore,
    // Nothing listens on this port, so the controller logs errors about the URL.
    'baton.events.redis.url': `redis://:${SECRETS.redis}@127.0.0.1:${ports.redis}`,
    'baton.log.level': 'debug',
    'baton.zkfc.fence-dead-process': 'true',
  }
}

function hdfsSite() {
  const [nn1, nn2] = ports.webs
  return {
    'dfs.http.policy': 'HTTP_AND_HTTPS',
    'dfs.journalnode.http-address': `127.0.0.1:${ports.journalWeb}`,
    'dfs.journalnode.https-address': `127.0.0.1:${ports.journalSecureWeb}`,
    'dfs.namenode.https-address.mycluster.nn1': `127.0.0.1:${nn1}`,
    'dfs.namenode.https-address.mycluster.nn2': `127.0.0.1:${nn2}`,
    'dfs.ha.fencing.methods': `shell(${at('fence.sh')} --password=${SECRETS.fencing})`,
  }
}

/** Starts an HTTPS proxy for a reference NameNode, which has no HTTPS of its own. */
async function serveByHttps(port, plainPort) {
  const { key, certificates: cert } = own
  const proxy = createServer({ key, cert }, (asked, answer) => {
    const { method, url: path } = asked
    const passed = request({ host: '127.0.0.1', port: plainPort, method, path }, got => {
      answer.writeHead(got.statusCode, got.headers)
      got.pipe(answer)
    })
    passed.on('error', () => answer.destroy())
    passed.end()
  })
  await new Promise(resolve => proxy.listen(port, '127.0.0.1', resolve))
  teardown.add(() => {
    proxy.closeAllConnections()
    proxy.close()
  })
}

const BY_HTTPS = ['-D', 'dfs.http.policy=HTTPS_ONLY']

/** Runs a command with only TLS and HTTPS, and records its output. */
async function ask(...args) {
  const ended = await rig.baton([...BY_HTTPS, ...args])
  outputs.set(args.join(' '), ended.text)
  return ended
}

async function get(url) {
  const text = await (await fetch(url)).text()
  expect(text, url).not.toBe('')
  outputs.set(url, text)
  return text
}

// These tests poll, because on a busy machine a single answer may come too late.
test('baton status reaches every daemon over TLS and HTTPS', async () => {
  await until('a failover would work', async () => {
    const { stdout } = await ask('status', '--json')
    const [{ verdict, nameNodes }] = JSON.parse(stdout).nameservices
    // The NameNodes' last txid comes from their web ports.
    return verdict.outcome === 'ready' && nameNodes.every(({ lastTxid }) => lastTxid !== null)
  })
})

test('baton check reaches every daemon over TLS and HTTPS', async () => {
  await until('everybody is asked', async () => {
    const { findings } = JSON.parse((await ask('check', '--json')).stdout)
    return !findings.some(({ why }) => /cannot be (asked|reached at)|web port failed/.test(why))
  })
})

test('the console reaches every daemon over TLS and HTTPS', async () => {
  const command = [...BATON, ...BY_HTTPS, 'console', '--http', String(ports.page)]
  const env = { HADOOP_CONF_DIR: rig.conf }
  const child = teardown.start({ name: 'console', command, logFile: at('console.log'), env })
  await until('it serves', () => canConnect('127.0.0.1', ports.page), { watch: [child] })
  const url = `http://127.0.0.1:${ports.page}/status.json`
  const isReady = async () =>
    JSON.parse(await get(url)).nameservices[0]?.verdict.outcome === 'ready'
  await until('a failover would work', isReady, { watch: [child], everyMs: 500 })
  expect(await child.stop()).toBe(0)
  outputs.set('console', child.log)
})

test('no configured secret appears in a log, a response or an error message', async () => {
  // A failover with fencing makes the controller log the most.
  const passwords = [sessionPasswordOf('nn1')]
  await rig.nameNode('nn1').kill()
  await rig.untilActive('nn2')
  await rig.untilHeard('nn2', 'activationEnded')
  passwords.push(sessionPasswordOf('nn2'))

  await ask('history', '--json')
  await ask('status')
  await get(`http://127.0.0.1:${ports.metrics}/metrics`)
  await get(`http://127.0.0.1:${ports.zkfcWeb}/metrics`)
  for (const path of ['jmx', 'prom', '']) await get(`http://127.0.0.1:${ports.journalWeb}/${path}`)
  await askController()
  await askWrongly()
  for (const name of readdirSync(join(rig.directory, 'logs'))) {
    outputs.set(name, readFileSync(join(rig.directory, 'logs', name), 'utf8'))
  }
  outputs.set('server.log', server.log)
  expect(outputs.get('baton-zkfc-nn2.log')).toContain('Fencing successful')
  expect(outputs.get('baton-journalnode-nn1.log')).toContain('serves NameNodes')
  expect(outputs.get('baton-zkfc-nn2.log')).toContain('events cannot be written')

  const secrets = [...Object.values(SECRETS).map(text => Buffer.from(text)), ...passwords]
  const forms = secrets.flatMap(bytes => ['latin1', 'hex', 'base64'].map(as => bytes.toString(as)))
  const leaks = [...outputs].flatMap(([where, text]) =>
    forms
      .filter(form => text.includes(form))
      .map(form => `${where}: ${text.split('\n').find(line => line.includes(form))}`),
  )
  expect(leaks).toEqual([])
})

/**
 * Returns a controller's session password, with which anybody could take over the session and its
 * lock.
 */
function sessionPasswordOf(id) {
  const directory = rig.stateDirectory(id)
  const names = readdirSync(directory, { recursive: true })
  const file = names.find(name => name.endsWith('.session'))
  expect(file, names.join()).toBeDefined()
  const { session } = JSON.parse(readFileSync(join(directory, file), 'utf8'))
  expect(session.password).toMatch(/^[0-9a-f]{32}$/)
  return Buffer.from(session.password, 'hex')
}

async function askController() {
  const client = new IpcClient(createNodeRuntime(), { user: 'hdfs' })
  teardown.add(() => client.close())
  const control = new ControlClient(client, { rpcTimeoutMs: 20_000, connectTimeoutMs: 20_000 })
  const address = { host: '127.0.0.1', port: rig.ports.nn2.zkfc }
  const answers = {
    getControllerStatus: await control.getControllerStatus(address),
    getEvents: await control.getEvents(address, { sinceMs: 0 }),
  }
  for (const [name, answer] of Object.entries(answers)) {
    expect(answer.kind, name).toBe('answered')
    outputs.set(name, JSON.stringify(answer))
  }
}

/**
 * Records the errors for wrong settings that contain secrets. `packages/cli` tests the other
 * refusals.
 */
async function askWrongly() {
  const { digest, fencing, keyStore, redis, credentialStore } = SECRETS
  const methods = `dfs.ha.fencing.methods=shell(/bin/true --password=${fencing}`
  const wrong = [
    methods,
    `ha.zookeeper.auth=${digest}`,
    `hadoop.zk.ssl.keystore.password=${keyStore}-wrong`,
    `baton.events.redis.url=redis:/:${redis}@:x`,
    `hadoop.security.credential.provider.path=localjceks://file${CREDENTIALS}`,
  ]
  const env = { HADOOP_CONF_DIR: rig.conf, HADOOP_CREDSTORE_PASSWORD: credentialStore }
  const all = wrong.flatMap(entry => ['-D', entry])
  const checked = await run([...BATON, ...all, 'check'], { env })
  expect(checked.exitCode, checked.text).not.toBe(0)
  outputs.set('check of wrong settings', checked.text)
  const started = await rig.baton(['-D', 'dfs.ha.namenode.id=nn1', '-D', methods, 'zkfc'])
  expect(started.text).toContain('dfs.ha.fencing.methods')
  outputs.set('zkfc with wrong settings', started.text)
}
