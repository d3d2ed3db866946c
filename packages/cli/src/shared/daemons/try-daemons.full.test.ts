/*
 * Starts the real daemons with wrong files, and compares their answer with that of baton check. The
 * wrong values are derived from the keys that a daemon reads, so a new key needs no new test.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Configuration } from '@baton/hadoop'
import { SERVER_SETTINGS } from '@baton/server'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { SWITCHES } from '../../../../hadoop/src/conf/protecting-keys.ts'
import { withNames } from '../../../test/check/name-servers.ts'
import { startServer } from '../../../test/running-server.ts'
import { run } from '../../../test/test-io.ts'

const root = mkdtempSync(join(tmpdir(), 'baton-refusals-'))
const HOST = { ...withNames(), localAddresses: () => ['127.0.0.1'] }
const FOREIGN_ADDRESS = '192.0.2.1'
const A_FILE = join(root, 'file')
/** This is no number, address or regular expression, and no path that can be created. */
const NONSENSE = `${A_FILE}/(?:`
const STORE = join(import.meta.dirname, '../../../../security/test/key-stores/quick.p12')
let zooKeeper
let count = 0
// A server sets this variable for its whole process, which later test files share.
vi.stubEnv('KRB5_CONFIG', process.env.KRB5_CONFIG)

beforeAll(async () => {
  writeFileSync(A_FILE, 'text')
  zooKeeper = await startServer()
  await run(['--conf', writeSite({}), 'zkfc', '-formatZK'], { io: HOST })
})
afterAll(async () => {
  vi.unstubAllEnvs()
  await zooKeeper.stop()
  rmSync(root, { recursive: true })
})

function writeFiles(files) {
  const directory = join(root, `${count++}`)
  mkdirSync(directory)
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(join(directory, name), text.replaceAll('DIR', directory), { mode: 0o600 })
  }
  return directory
}

function writeSite(changes) {
  const all = {
    'baton.log.level': 'silent',
    'baton.zkfc.state-dir': 'DIR/state',
    'ha.zookeeper.quorum': zooKeeper.address,
    'dfs.nameservices': 'c',
    'dfs.ha.namenodes.c': 'n1,n2',
    'dfs.ha.namenode.id': 'n1',
    'dfs.ha.automatic-failover.enabled': 'true',
    'dfs.ha.fencing.methods': 'shell(/bin/false)',
    'dfs.ha.zkfc.port': '0',
    'dfs.namenode.rpc-address.c.n1': '127.0.0.1:1',
    'dfs.namenode.rpc-address.c.n2': '127.0.0.2:1',
    'dfs.namenode.shared.edits.dir': 'qjournal://127.0.0.1:2/c',
    'dfs.journalnode.edits.dir': 'DIR/edits',
    'dfs.journalnode.rpc-address': '127.0.0.1:0',
    'dfs.journalnode.http-address': '127.0.0.1:0',
    'dfs.journalnode.https-address': '127.0.0.1:0',
    ...changes,
  }
  const xml = Object.entries(all).map(
    ([key, value]) => `<property><name>${key}</name><value>${value}</value></property>`,
  )
  return writeFiles({ 'hdfs-site.xml': `<configuration>${xml.join('')}</configuration>` })
}

function writeServer(lines, files = {}) {
  const base = 'dataDir=DIR\nclientPort=0\nclientPortAddress=127.0.0.1\nadmin.enableServer=false'
  return join(writeFiles({ 'zoo.cfg': `${base}\n${lines}\n`, ...files }), 'zoo.cfg')
}

/** Starts a daemon, and stops it once it is ready. Returns its message if it refuses to start. */
async function whyRefused(words) {
  const handlers = []
  let isReady = false
  const io = {
    ...HOST,
    onSignal: (_names, handler) => (handlers.push(handler), () => {}),
    reportReady: () => {
      isReady = true
      setImmediate(() => handlers.forEach(handler => handler('SIGTERM')))
    },
  }
  const { stderr } = await run(words, { io })
  return isReady ? undefined : stderr
}

async function errorsOf(words, io = {}) {
  const { stdout } = await run(['check', '--offline', '--json', ...words], {
    io: { ...HOST, ...io },
  })
  return JSON.parse(stdout).findings.filter(({ severity }) => severity === 'error')
}

const startSite = (daemon, directory) => whyRefused(['--conf', directory, daemon])
const startZoo = file => whyRefused(['server', '--log-level', 'silent', file])

const PROTECTED = {
  'hadoop.security.authorization': 'true',
  'dfs.http.policy': 'HTTP_AND_HTTPS',
  'ssl.server.keystore.location': STORE,
  'ssl.server.keystore.password': 'secret',
  'ssl.client.truststore.location': STORE,
  'ssl.client.truststore.password': 'secret',
}

test.each(['zkfc', 'journalnode'])(
  'baton check reports each wrong value that baton %s refuses, for every key that it reads',
  async daemon => {
    const get = vi.spyOn(Configuration.prototype, 'get')
    expect(await startSite(daemon, writeSite(PROTECTED))).toBeUndefined()
    const keys = new Set([...get.mock.calls.map(([key]) => key), ...SWITCHES.map(({ key }) => key)])
    get.mockRestore()
    expect(keys.size).toBeGreaterThan(40)
    expect(await errorsOf(['--conf', writeSite(PROTECTED)])).toEqual([])
    // Without automatic failover, which any value but true turns off, no controller is needed.
    keys.delete('dfs.ha.automatic-failover.enabled')
    // With another nameservice's znode or another ensemble, only the running daemons can tell.
    keys.delete('ha.zookeeper.quorum')
    keys.delete('ha.zookeeper.parent-znode')
    // Only the ensemble knows which schemes it accepts, because ZooKeeper can load providers.
    keys.delete('ha.zookeeper.auth')
    const missed = []
    for (const key of keys) {
      const directory = writeSite({ ...PROTECTED, [key]: NONSENSE })
      if ((await errorsOf(['--conf', directory])).length > 0) continue
      const why = await startSite(daemon, directory)
      if (why !== undefined) missed.push(`${key}: ${why}`)
    }
    expect(missed).toEqual([])
  },
)

test('baton check reports a wrong value in zoo.cfg exactly if baton server refuses it, for every key', async () => {
  const missed = []
  for (const { key } of SERVER_SETTINGS) {
    const file = writeServer(`${key}=${A_FILE}/below`)
    const isReported = (await errorsOf([file])).length > 0
    const why = await startZoo(file)
    if (isReported !== (why !== undefined)) missed.push(`${key}: ${why}`)
  }
  expect(missed).toEqual([])
})

const KERBEROS = { 'hadoop.security.authentication': 'kerberos' }
const FILTER = 'org.apache.hadoop.security.AuthenticationFilterInitializer'

test.each([
  ['zkfc', { 'hadoop.rpc.protection': 'privacy' }, /need Kerberos/],
  ['zkfc', { 'ha.zookeeper.quorum': '' }, /is not set/],
  ['zkfc', { 'ha.zookeeper.auth': '@DIR/missing' }, /does not exist/],
  ['zkfc', { 'hadoop.zk.ssl.enabled': 'true' }, /needs this file/],
  ['zkfc', { 'hadoop.security.credential.provider.path': 'kms://a/b' }, /only jceks/],
  ['zkfc', { 'java.security.auth.login.config': A_FILE }, /the file ends/],
  ['zkfc', { 'dfs.ha.fencing.methods': 'com.example.Fencer' }, /com.example.Fencer/],
  ['zkfc', { 'dfs.namenode.rpc-bind-host': FOREIGN_ADDRESS }, /not an address of this host/],
  ['zkfc', { 'baton.events.redis.url': 'http://a' }, /redis/],
  ['zkfc', KERBEROS, /required because/],
  ['journalnode', KERBEROS, /required because/],
  ['journalnode', { 'hadoop.http.filter.initializers': 'com.example.Sso' }, /is a Java class/],
  [
    'journalnode',
    { 'hadoop.http.filter.initializers': FILTER, 'hadoop.http.authentication.type': 'kerberos' },
    /only "simple"/,
  ],
  ['journalnode', { 'dfs.http.policy': 'HTTPS_ONLY' }, /requires a key store/],
  ['journalnode', { 'dfs.journalnode.edits.dir': `${A_FILE}/edits` }, /cannot be written/],
  ['journalnode', { 'dfs.journalnode.rpc-bind-host': FOREIGN_ADDRESS }, /not an address/],
])('baton %s refuses %j, and baton check says why', async (daemon, changes, why) => {
  const directory = writeSite(changes)
  expect(await startSite(daemon, directory)).toBeDefined()
  expect((await errorsOf(['--conf', directory])).map(one => one.why).join()).toMatch(why)
})

test("the JVM's flags for TLS to ZooKeeper are refused or reported, and never ignored silently", async () => {
  const HADOOP_OPTS = '-Dzookeeper.client.secure=true -Dzookeeper.ssl.trustStore.password=hunter2'
  const check = changes =>
    run(['check', '--offline', '--conf', writeSite(changes)], { io: HOST, env: { HADOOP_OPTS } })
  const plain = await check({})
  expect(plain.stdout).toMatch(/ERROR .*zookeeper.client.secure[^]*does not turn on TLS/)
  const started = await run(['--conf', writeSite({}), 'zkfc'], { io: HOST, env: { HADOOP_OPTS } })
  expect(started).toMatchObject({ rc: 1, stderr: expect.stringContaining('does not turn on TLS') })
  const secure = await check({
    'hadoop.zk.ssl.enabled': 'true',
    'hadoop.zk.ssl.truststore.location': STORE,
    'hadoop.zk.ssl.truststore.password': 'secret',
  })
  expect(secure.stdout).toMatch(/WARNING .*zookeeper.ssl.trustStore.password[^]*is ignored/)
  expect(secure.stdout).not.toMatch(/ERROR|hunter2/)
})

test('baton check also repeats the warnings with which a daemon would start', async () => {
  const directory = writeSite({ 'security.zkfc.protocol.acl': 'hdfs' })
  const { stdout } = await run(['check', '--offline', '--conf', directory], { io: HOST })
  expect(stdout).toMatch(/WARNING security.zkfc.protocol.acl: .*has no effect without/)
})

test('without --offline, baton check reports a znode that has not been formatted', async () => {
  const directory = writeSite({ 'ha.zookeeper.parent-znode': '/other' })
  expect(await startSite('zkfc', directory)).toMatch(/Parent znode does not exist/)
  const { stdout } = await run(['check', '--json', '--conf', directory], { io: HOST })
  expect(JSON.parse(stdout).findings).toContainEqual(
    expect.objectContaining({ severity: 'error', remedy: expect.stringContaining('-formatZK') }),
  )
})

test('baton check --client reports what the client agent refuses', async () => {
  const directory = writeSite({ ...KERBEROS, 'baton.client-agent.keytab.file': A_FILE })
  expect(await startSite('client-agent', directory)).toMatch(/required because/)
  expect(await errorsOf(['--client', '--conf', directory])).toMatchObject([
    { key: 'baton.client-agent.kerberos.principal' },
  ])
  expect(await errorsOf(['--client', '--conf', writeSite(KERBEROS)])).toEqual([])
})

const jaas = module => ({
  'java.env': 'export SERVER_JVMFLAGS=-Djava.security.auth.login.config=DIR/jaas.conf',
  'jaas.conf': `Server { ${module}; };`,
})
const PLAIN = jaas('x.PlainLoginModule required user_a="b"')
const MEMBERS =
  'initLimit=5\nsyncLimit=5\nserver.1=127.0.0.1:3:4\nserver.2=127.0.0.2:3:4\nserver.3=127.0.0.3:3:4'

test.each([
  ['an unknown login module', '', PLAIN, /PlainLoginModule is not supported/],
  [
    'a placeholder without a value',
    '',
    jaas('x.DigestLoginModule required user_a="${b}"'),
    /not set/,
  ],
  [
    'a wrong keytab',
    '',
    jaas(`x.Krb5LoginModule required keyTab="${A_FILE}" principal="a@B"`),
    /not a keytab/,
  ],
  [
    'a wrong key store',
    `secureClientPort=0\nssl.clientAuth=none\nssl.keyStore.location=${A_FILE}`,
    {},
    /keyStore/,
  ],
  ['a missing myid', MEMBERS, {}, /the file is missing/],
  ['a myid without a line', MEMBERS, { myid: '4' }, /no line server.4/],
  [
    'SASL between servers without a JAAS file',
    `${MEMBERS}\nquorum.auth.enableSasl=true`,
    { myid: '1' },
    /JAAS file is needed/,
  ],
  [
    'a directory that it may not create',
    'datadir.autocreate=false',
    {},
    /not created automatically/,
  ],
  [
    'an audit log that it cannot write',
    `audit.enable=true\nbaton.server.auditLogFile=${A_FILE}/a`,
    {},
    /cannot be written/,
  ],
  ["another host's address", `clientPortAddress=${FOREIGN_ADDRESS}`, {}, /not an address/],
])('baton server refuses %s, and baton check says so once', async (_name, lines, files, why) => {
  const file = writeServer(lines, files)
  expect(await errorsOf([file])).toMatchObject([{ why: expect.stringMatching(why) }])
  expect(await startZoo(file)).toBeDefined()
})

test('the JAAS file of a copy from another host is not searched for on this one', async () => {
  expect(await errorsOf([`zk2=${writeServer('', PLAIN)}`])).toEqual([])
})

test('a refusal is a warning if the JVM flags come from a script that baton check does not run', async () => {
  const file = writeServer('', { ...PLAIN, 'java.env': `${PLAIN['java.env']}\ntrue` })
  const { rc, stdout } = await run(['check', '--offline', file], { io: HOST })
  expect(stdout).toMatch(/WARNING .*PlainLoginModule is not supported/)
  expect(rc).toBe(1)
})

test('a host without a JournalNode needs no key store for one', async () => {
  const elsewhere = { 'dfs.namenode.shared.edits.dir': `qjournal://${FOREIGN_ADDRESS}:2/c` }
  const directory = writeSite({ ...elsewhere, 'dfs.http.policy': 'HTTPS_ONLY' })
  expect(await errorsOf(['--conf', directory])).toEqual([])
})
