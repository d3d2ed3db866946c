import {
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { DiskError } from '@baton/runtime'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { withNames } from '../../test/check/name-servers.ts'
import { run as runProgram } from '../../test/test-io.ts'

const NAMES = withNames({ 'zk1.example.com': '192.0.2.11', first: '192.0.2.11' })
const run = (words, { io = {} } = {}) => runProgram(words, { io: { ...NAMES, ...io } })

const SAMPLES = join(import.meta.dirname, '../../../../deploy/conf')

/** Copies the shipped samples to two NameNode hosts and three coordination servers. */
let root = ''
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'baton-check-'))
  for (const host of ['nn1', 'nn2']) {
    for (const file of ['core-site.xml', 'hdfs-site.xml']) copy(file, `${host}/${file}`)
  }
  for (const id of [1, 2, 3]) {
    copy('zoo-ensemble.cfg', `zk${id}/zoo.cfg`)
    writeFileSync(join(root, `zk${id}/myid`), `${id}\n`)
  }
})
afterEach(() => rmSync(root, { recursive: true }))

function copy(sample: string, to: string): void {
  mkdirSync(dirname(join(root, to)), { recursive: true })
  cpSync(join(SAMPLES, sample), join(root, to))
}

function edit(file: string, from: string | RegExp, to: string): void {
  const text = readFileSync(join(root, file), 'utf8')
  const edited = text.replace(from, to)
  expect(edited, `${from} stands in ${file}`).not.toBe(text)
  writeFileSync(join(root, file), edited)
}

interface Told {
  readonly severity: string
  readonly key: string
  readonly files: readonly string[]
  readonly why: string
}

async function check(...args: readonly string[]): Promise<{ rc: number; findings: Told[] }> {
  const { rc, stdout, stderr } = await run(['check', '--offline', '--json', ...args, root])
  expect(stderr).toBe('')
  return { rc, findings: JSON.parse(stdout).findings }
}

test('baton check finds no problem in the sample configuration files that Baton ships', async () => {
  expect(await check()).toEqual({ rc: 0, findings: [] })
})

test.each([
  ['dataDir=/tmp/zookeeper', ['dataDir']],
  ['dataDir=/data\ndataLogDir=/var/tmp/log/', ['dataLogDir']],
  ['dataDir=/tmpdata/zookeeper', []],
  ['dataDir=ROOT/beside-the-configuration', []],
])('baton check finds the temporary directories in %j', async (lines, keys) => {
  edit('zk1/zoo.cfg', /^dataDir=.*/m, lines.replace('ROOT', root))
  const rule = 'data-directory-temporary'
  expect((await check()).findings).toMatchObject(
    keys.map(key => ({ rule, key, severity: 'warning' })),
  )
})

test('baton check does not compare the named files with the installed Hadoop of another cluster', async () => {
  for (const file of ['core-site.xml', 'hdfs-site.xml']) copy(file, `home/etc/hadoop/${file}`)
  edit('home/etc/hadoop/core-site.xml', 'zk1.example.com', 'other.example.com')
  const io = { env: { HADOOP_HOME: join(root, 'home') } }
  const { stdout } = await run(['check', '--offline', '--json', join(root, 'nn1')], { io })
  expect(JSON.parse(stdout).findings).toEqual([])
})

test("baton check skips this host's zoo.cfg while it is the unchanged sample, and checks it once it is edited", async () => {
  const defaultZooCfg = join(root, 'zk1/zoo.cfg')
  const look = async () => {
    const words = ['check', '--offline', '--json', '--conf', join(root, 'nn1')]
    return JSON.parse((await run(words, { io: { defaultZooCfg } })).stdout).findings.length
  }
  const before = await look()
  edit('zk1/zoo.cfg', 'server.1=zk1.example.com:2888', 'server.1=zk9.example.com:28x8')
  expect(await look()).toBeGreaterThan(before)
})

test("baton check says that it has skipped a server whose data only the server's user may read", async () => {
  edit('zk1/zoo.cfg', 'zk1.example.com', 'first')
  edit('zk1/zoo.cfg', /^dataDir=.*/m, `dataDir=${root}/private`)
  const runtime = await NAMES.runtime()
  const stat = runtime.disk.stat.bind(runtime.disk)
  runtime.disk.stat = path =>
    path.includes('/private/') ? Promise.reject(new DiskError('EACCES', path)) : stat(path)
  const io = { runtime: async () => runtime, defaultZooCfg: join(root, 'zk1/zoo.cfg') }
  const { rc, stdout } = await run(['check', '--offline'], { io })
  expect(stdout).toMatch(/NOTICE the start of the coordination server was not checked.*myid/)
  expect(stdout).not.toMatch(/EACCES|checked for a start/)
  expect(rc).toBe(0)
})

test('baton check reports a configured fencing script that does not exist on this host', async () => {
  const hdfs = 'nn1/hdfs-site.xml'
  edit(hdfs, 'sshfence(hdfs)', `$&\nshell(${root}/power-off.sh)`)
  const look = async () => {
    const { stdout } = await run(['check', '--offline', '--json', '--conf', join(root, 'nn1')])
    return JSON.parse(stdout).findings.filter(({ why }) => /power-off/.test(why))
  }
  expect(await look()).toMatchObject([{ severity: 'error', key: 'dfs.ha.fencing.methods' }])
  writeFileSync(join(root, 'power-off.sh'), '#!/bin/sh\n', { mode: 0o755 })
  expect(await look()).toEqual([])
})

test('baton check reports a zoo.cfg whose server list is out of date after a reconfig', async () => {
  const list = (version, ...ids) =>
    [
      ...ids.map(id => `server.${id}=zk${id}.example.com:2888:3888:participant`),
      `version=${version}`,
    ].join('\n')
  const data = join(root, 'data')
  edit('zk1/zoo.cfg', /^dataDir=.*$/m, `dataDir=${data}`)
  mkdirSync(join(data, 'version-2'), { recursive: true })
  const changed = `${list(0, 1, 2, 3)}\n\n${list('500000007', 1, 2, 4)}\n`
  writeFileSync(join(data, 'version-2/changedServers'), changed)
  const find = async () => {
    const { stdout } = await run(['check', '--offline', '--json', join(root, 'zk1')])
    return JSON.parse(stdout).findings.find(({ rule }) => rule === 'list-changed')
  }
  const found = await find()
  expect(found.why).toContain('it is now 1, 2, 4, and this file has 1, 2, 3')
  expect(found.remedy).toContain('server.4=zk4.example.com:2888:3888:participant')

  // A server refuses to start if both files have server lines, so the finding must name the right one.
  const dynamic = join(root, 'zoo.cfg.dynamic')
  writeFileSync(dynamic, list(0, 1, 2, 3).replace('version=0', ''))
  edit('zk1/zoo.cfg', /(^server\..*\n)+/m, `dynamicConfigFile=${dynamic}\n`)
  expect((await find()).files).toEqual([dynamic])

  // In a copy of the configuration, the list is read from the file beside zoo.cfg.
  const beside = join(root, 'zk1/zoo.cfg.dynamic')
  writeFileSync(beside, readFileSync(dynamic))
  expect((await find()).files).toEqual([beside])
})

test.each([
  ['hadoop.security.auth_to_local', 'RULE:[1:$1](a*+)s/a/b/', 'error', /possessive quantifier/],
  ['hadoop.security.auth_to_local', 'RULE:[1:$1](\\Qa*+\\E)s/a/b/', undefined, undefined],
  ['hadoop.security.sensitive-config-keys', '(?>a)', 'error', /regular expression/],
  ['baton.zkfc.lease.ms', '13334', 'warning', /delays a takeover/],
  ['baton.zkfc.lease.ms', '13333', undefined, undefined],
])('baton check judges %s = %s as the controller does', async (key, value, severity, why) => {
  const added = Object.entries({ 'hadoop.security.authentication': 'kerberos', [key]: value })
  const xml = added.map(([k, v]) => `<property><name>${k}</name><value>${v}</value></property>`)
  for (const host of ['nn1', 'nn2']) {
    edit(`${host}/hdfs-site.xml`, '</configuration>', `${xml.join('')}</configuration>`)
  }
  const found = (await check()).findings.filter(one => one.key === key)
  expect(found).toMatchObject(why ? [{ severity, why: expect.stringMatching(why) }] : [])
})

const NAME_DIR = 'dfs.namenode.name.dir'
const OF_NN1 = `${NAME_DIR}.mycluster.nn1`

test.each([
  ['the samples are added to a name directory', { [NAME_DIR]: '@/old/dfs/name' }, []],
  ['the samples are added to hadoop.tmp.dir', { 'hadoop.tmp.dir': '@/old' }, []],
  [
    'a key with a suffix overrides the plain one',
    { [NAME_DIR]: 'file://@/old/dfs/name', [OF_NN1]: '@/new' },
    [`error ${OF_NN1}`],
  ],
  [
    'keys override the defaults',
    { 'hadoop.tmp.dir': '@/old', [NAME_DIR]: '@/new', 'dfs.datanode.data.dir': '[SSD]@/blocks' },
    [`error ${NAME_DIR}`, 'warning dfs.datanode.data.dir'],
  ],
  [
    'a directory is added',
    { [NAME_DIR]: '@/old/dfs/name', [OF_NN1]: '@/new, file:@/old/dfs/name/' },
    [],
  ],
  [
    'the key belongs to another host',
    { [NAME_DIR]: '@/old/dfs/name', [`${NAME_DIR}.mycluster.nn2`]: '@/new' },
    [],
  ],
  [
    'the key is set twice, first under its old name',
    { 'dfs.name.dir': '@/old/dfs/name', [NAME_DIR]: '@/new' },
    [`error ${NAME_DIR}`],
  ],
  ['no key keeps the namespace out of /tmp', {}, [`notice ${NAME_DIR}`]],
])('baton check says whether the storage stays in use if %s', async (_, keys, expected) => {
  for (const kind of ['name', 'data']) {
    mkdirSync(join(root, `old/dfs/${kind}/current`), { recursive: true })
    writeFileSync(join(root, `old/dfs/${kind}/current/VERSION`), '')
  }
  const xml = Object.entries({ ...keys, 'dfs.ha.namenode.id': 'nn1' })
    .map(([key, value]) => `<property><name>${key}</name><value>${value}</value></property>`)
    .join('')
  edit('nn1/hdfs-site.xml', '<configuration>', `$&${xml.replaceAll('@', root)}`)
  const { stdout } = await run(['check', '--offline', '--json', '--conf', join(root, 'nn1')])
  const found = JSON.parse(stdout).findings.filter(({ rule }) => rule.includes('-directory-'))
  expect(found.map(({ severity, key }) => `${severity} ${key}`)).toEqual(expected)
})

const MISTAKES: readonly (readonly [string, string | RegExp, string, number, string, RegExp])[] = [
  // Each row has the file, the original text, the mistaken text, the exit code, the key and the
  // reason.
  [
    'nn2/hdfs-site.xml',
    'jn3.example.com:8485',
    'jn4.example.com:8485',
    2,
    'dfs.namenode.shared.edits.dir',
    /jn3.*on nn1; .*jn4.*on nn2: each NameNode could find a different majority/,
  ],
  [
    'nn2/hdfs-site.xml',
    'nn1.example.com:8020',
    'nn1.example.com:9000',
    2,
    'dfs.namenode.rpc-address.mycluster.nn1',
    /:8020" on nn1; .*:9000" on nn2/,
  ],
  [
    'nn2/hdfs-site.xml',
    '>nn2.example.com:8020',
    '>nn1.example.com:8020',
    2,
    'dfs.namenode.rpc-address.mycluster.nn2',
    /is both the RPC port of nn2 and the RPC port of nn1/,
  ],
  [
    'nn2/hdfs-site.xml',
    '>nn2.example.com:8020',
    '>localhost:8020',
    2,
    'dfs.namenode.rpc-address.mycluster.nn2',
    /other hosts cannot reach/,
  ],
  [
    'nn2/hdfs-site.xml',
    'rpc-address.mycluster.nn2',
    'rpc-address.mycluster.nn22',
    2,
    'dfs.namenode.rpc-address.mycluster.nn2',
    /is not set, and .* names nn2/,
  ],
  ['nn2/hdfs-site.xml', />\s*sshfence[^<]*/, '>', 2, 'dfs.ha.fencing.methods', /names no method/],
  [
    'nn2/hdfs-site.xml',
    'sshfence(hdfs)',
    'sshfence()',
    2,
    'dfs.ha.fencing.methods',
    /leave "\(\)" out/,
  ],
  ['nn2/hdfs-site.xml', '</configuration>', '', 2, '', /not well-formed/],
  [
    'nn2/hdfs-site.xml',
    '</configuration>',
    '<property><name>baton.zkfc.lease.ms</name><value>5</value></property></configuration>',
    2,
    'baton.zkfc.lease.ms',
    /"5": expected 1000 ms or more/,
  ],
  [
    'nn2/core-site.xml',
    'zk3',
    'zk4',
    2,
    'ha.zookeeper.quorum',
    /zk4.example.com:2181 is not in any server.N line/,
  ],
  [
    'nn2/core-site.xml',
    /zk2.*</,
    'zk2.example.com:2181<',
    1,
    'ha.zookeeper.quorum',
    /two coordination servers tolerate no failure/,
  ],
  ['zk3/myid', '3', '2', 2, 'myid', /^zk2 and zk3 have the id 2/],
  ['zk3/myid', '3', 'zk3', 2, 'myid', /"zk3" is not a number/],
  ['zk3/myid', '3', '4', 2, 'server.4', /has no line server.4/],
  [
    'zk3/zoo.cfg',
    'zk1.example.com:2888',
    'zk9.example.com:2888',
    2,
    'server.N',
    /server.1=zk1\S+ only on zk1, zk2; server.1=zk9\S+ only on zk3/,
  ],
  [
    'zk3/zoo.cfg',
    'tickTime=2000',
    'tickTime=3000',
    1,
    'syncLimit',
    /keeps its clients for 15000 ms/,
  ],
  ['zk3/zoo.cfg', 'tickTime=2000', 'tickTime=2 s', 2, 'tickTime', /expected a whole number/],
  ['zk3/zoo.cfg', 'tickTime=2000', 'tickTime=2000\nsnapCuont=5', 0, 'snapCuont', /^unknown key/],
  [
    'nn1/core-site.xml',
    '</configuration>',
    '<property><name>hadoop.security.authorization</name><value>true</value></property>' +
      '<property><name>hadoop.security.instrumentation.requires.admin</name><value>true</value></property></configuration>',
    1,
    'hadoop.security.instrumentation.requires.admin',
    /may read the NameNodes' \/jmx/,
  ],
  [
    'zk3/zoo.cfg',
    'tickTime=2000',
    'tickTime=2000\nkerberos.removeHostFromPrincipal=true',
    1,
    'kerberos.removeHostFromPrincipal',
    /"false" on zk1, zk2; "true" on zk3: a controller may be allowed to take the lock/,
  ],
]

test.each(MISTAKES)(
  'baton check reports the mistake in %s when %s is changed to %s',
  async (file, from, to, code, key, why) => {
    edit(file, from, to)
    const { rc, findings } = await check()
    const found = findings.find(one => one.key === key && why.test(one.why))
    expect(found, JSON.stringify(findings, undefined, 1)).toBeDefined()
    expect(found?.files.join()).toContain(join(root, dirname(file)))
    expect(rc).toBe(code)
  },
)

test.each([
  ['not reported on a host without a NameNode', '192.0.2.3', [], 0],
  ['reported on the host of a NameNode', '192.0.2.2', [], 2],
  ['reported if the host has a NameNode id', '192.0.2.3', ['-D', 'dfs.ha.namenode.id=nn1'], 2],
])('a missing ssh key and fencing script are %s', async (_name, address, more, count) => {
  edit('nn1/hdfs-site.xml', /nn(\d)\.example\.com/g, '192.0.2.$1')
  edit('nn1/hdfs-site.xml', '/etc/baton/fencing/id_ecdsa', join(root, 'id'))
  edit('nn1/hdfs-site.xml', 'sshfence(hdfs)', `$&\nshell(${root}/power-off.sh)`)
  const words = [...more, 'check', '--offline', '--json', '--conf', join(root, 'nn1')]
  const { stdout } = await run(words, { io: { localAddresses: () => [address] } })
  const { findings } = JSON.parse(stdout)
  expect(findings.filter(({ rule }) => rule === 'key-missing')).toHaveLength(count)
})

test.each([
  ['shell(off) => status', []],
  ['shell(of) => status', ['does not begin with an exact line']],
  ['shell(off) => off --check', ['is refused']],
  ['sshfence(hdfs) => status', ['does not have the form']],
])('baton check says whether the fencing check "%s" is used', async (line, texts) => {
  const property = `<property><name>baton.fencing.shell.checks</name><value>${line}</value></property>`
  for (const file of ['nn1/hdfs-site.xml', 'nn2/hdfs-site.xml']) {
    edit(file, 'sshfence(hdfs)', '$&\nshell(off)')
    edit(file, '</configuration>', `${property}$&`)
  }
  const findings = (await check()).findings.filter(({ rule }) => rule !== 'secret-published')
  expect(findings.map(({ why }) => why)).toEqual(texts.map(text => expect.stringContaining(text)))
})

test('a fencing check with arguments in a file that everybody can read gets only a notice', async () => {
  const key = 'baton.fencing.shell.checks'
  const property = `<property><name>${key}</name><value>shell(off) => status hunter2</value></property>`
  for (const file of ['nn1/hdfs-site.xml', 'nn2/hdfs-site.xml']) {
    edit(file, 'sshfence(hdfs)', 'shell(off)')
    edit(file, '</configuration>', `${property}$&`)
    chmodSync(join(root, file), 0o644)
  }
  const { findings } = await check('--conf', join(root, 'nn1'))
  expect(findings.filter(finding => finding.key === key)).toMatchObject([{ severity: 'notice' }])
})

const IN_POD = { KUBERNETES_SERVICE_HOST: '127.0.0.1' }

async function listRulesAt(address: string, env: object): Promise<readonly string[]> {
  const words = ['check', '--offline', '--json', '--conf', join(root, 'nn1')]
  const { stdout } = await run(words, { io: { env, localAddresses: () => [address] } })
  return JSON.parse(stdout).findings.map(({ rule }) => rule)
}

test("among pods, only a NameNode's needs a fencing method", async () => {
  edit('nn1/hdfs-site.xml', /nn(\d)\.example\.com/g, '192.0.2.$1')
  edit('nn1/hdfs-site.xml', 'sshfence(hdfs)', '')
  expect(await listRulesAt('192.0.2.3', IN_POD)).not.toContain('no-fencing')
  expect(await listRulesAt('192.0.2.2', IN_POD)).toContain('no-fencing')
  expect(await listRulesAt('192.0.2.3', {})).toContain('no-fencing')
})

test.each([
  [0o440, 'a pod', false],
  [0o444, 'a pod', true],
  [0o440, 'a host', true],
])('a secret file with the mode %d on %s is reported: %s', async (mode, place, isReported) => {
  writeFileSync(join(root, 'id'), '')
  chmodSync(join(root, 'id'), mode)
  edit('nn1/hdfs-site.xml', '/etc/baton/fencing/id_ecdsa', join(root, 'id'))
  const rules = await listRulesAt('192.0.2.2', place === 'a pod' ? IN_POD : {})
  expect(rules.includes('open-to-others')).toBe(isReported)
})

test('an ssh key for fencing that other users can read is reported', async () => {
  const key = join(root, 'id')
  writeFileSync(key, '', { mode: 0o644 })
  chmodSync(key, 0o644)
  edit('nn1/hdfs-site.xml', '/etc/baton/fencing/id_ecdsa', key)
  const { rc, findings } = await check('--conf', join(root, 'nn1'))
  expect(findings).toMatchObject(
    [{ severity: 'warning', key: 'dfs.ha.fencing.ssh.private-key-files', why: /mode 644/ }].map(
      one => ({ ...one, why: expect.stringMatching(one.why) }),
    ),
  )
  expect(rc).toBe(1)
})

test.each([
  ['ecdsa-sha2-nistp256 AAAAE2VjZHNh hdfs@nn1\n', 0o644, ['public-key']],
  ['---- BEGIN SSH2 PUBLIC KEY ----\r\nAAAA\r\n', 0o600, ['public-key']],
  ['-----BEGIN PUBLIC KEY-----\nMFkw\n', 0o600, ['public-key']],
  ['-----BEGIN EC PRIVATE KEY-----\nMHcC\nssh-rsa AAAAB3\n', 0o600, []],
])('the fencing key %j with mode %i gets the findings %j', async (text, mode, rules) => {
  const key = join(root, 'id.pub')
  writeFileSync(key, text)
  chmodSync(key, mode)
  edit('nn1/hdfs-site.xml', '/etc/baton/fencing/id_ecdsa', key)
  const { findings } = await check('--conf', join(root, 'nn1'))
  expect(findings.map(({ rule }) => rule)).toEqual(rules)
})

test.each([[[1, 2, 3]], [[3]]])(
  'it is an error if the servers %j of ha.zookeeper.quorum are standalone',
  async ids => {
    for (const id of ids) edit(`zk${id}/zoo.cfg`, /^server\./gm, 'Server.')
    const { rc, findings } = await check()
    const names = ids.map(id => `zk${id}`).join(', ')
    expect(findings.filter(({ severity }) => severity === 'error')).toMatchObject([
      { rule: 'standalone-in-quorum', why: expect.stringContaining(`zoo.cfg of ${names} conf`) },
    ])
    expect(rc).toBe(2)
  },
)

test.each([
  ['is the only one in the list', 'zk1.example.com:2181', ''],
  ['is listed under two names', 'zk1.example.com:2181,first:2181', ''],
  ['has another port', 'zk1.example.com:2182,zk2.example.com:2182', ''],
  ['has another address', '192.0.2.11:2181,192.0.2.12:2181', 'clientPortAddress=192.0.2.99'],
])('a standalone server is no error if it %s', async (_, list, line) => {
  for (const id of [2, 3]) rmSync(join(root, `zk${id}`), { recursive: true })
  writeFileSync(join(root, 'zk1/zoo.cfg'), `dataDir=/data/zk\nclientPort=2181\n${line}\n`)
  for (const host of ['nn1', 'nn2']) edit(`${host}/core-site.xml`, /zk1\.example[^<]*/, list)
  expect((await check()).findings.map(({ rule }) => rule)).not.toContain('standalone-in-quorum')
})

test.each([
  ['nn1', '192.0.2.1', []],
  ['nn1', '192.0.2.11', ['standalone-in-quorum']],
  ['zk2', '192.0.2.1', ['standalone-in-quorum']],
])('a standalone zoo.cfg in %s, checked on %s, gives the errors %j', async (host, ip, rules) => {
  for (const id of [1, 2, 3]) rmSync(join(root, `zk${id}`), { recursive: true })
  mkdirSync(join(root, host), { recursive: true })
  writeFileSync(join(root, host, 'zoo.cfg'), 'dataDir=/data/zk\nclientPort=2181\n')
  const io = { localAddresses: () => [ip] }
  const { stdout } = await run(['check', '--offline', '--json', root], { io })
  const errors = JSON.parse(stdout).findings.filter(({ severity }) => severity === 'error')
  expect(errors.map(({ rule }) => rule)).toEqual(rules)
})

test('an unused standalone zoo.cfg does not stand in for the file of a listed server', async () => {
  rmSync(join(root, 'zk3'), { recursive: true })
  writeFileSync(join(root, 'nn1/zoo.cfg'), 'dataDir=/var/lib/zookeeper\nclientPort=2181\n')
  expect((await check()).findings.filter(({ severity }) => severity === 'error')).toEqual([])
})

test('baton check reports files with passwords that other users of the host can read', async () => {
  const password = join(root, 'password')
  writeFileSync(password, 'x')
  chmodSync(password, 0o640)
  const name = 'hadoop.security.credstore.java-keystore-provider.password-file'
  const properties = [
    [name, password],
    ['ssl.server.keystore.password', 'x'],
    ['ssl.client.truststore.password', 'x'],
    ['baton.events.redis.url', 'redis://redis.example.com'],
    ['baton.zkfc.notify', 'mail admins@example.com'],
  ].map(([key, value]) => `<property><name>${key}</name><value>${value}</value></property>`)
  const file = 'nn1/core-site.xml'
  edit(file, '</configuration>', `${properties.join('')}</configuration>`)
  chmodSync(join(root, file), 0o644)
  const { findings } = await check('--conf', join(root, 'nn1'))
  const open = findings.filter(({ why }) => /^other users of this host have access to/.test(why))
  expect(open.map(({ key, why }) => [key, why.replace(/.* in /, '')])).toEqual([
    ['ssl.server.keystore.password', `${join(root, file)} (mode 644)`],
    [name, `${password} (mode 640)`],
  ])
})

test('a directory in place of a password file is an error, and its mode is left alone', async () => {
  chmodSync(join(root, 'nn1'), 0o755)
  const property = `<property><name>ha.zookeeper.auth</name><value>@${root}/nn1</value></property>`
  edit('nn1/core-site.xml', '</configuration>', `${property}$&`)
  const { findings } = await check('--conf', join(root, 'nn1'))
  expect(findings.filter(({ why }) => why.includes('password of the znodes'))).toMatchObject([
    { rule: 'key-missing', why: expect.stringContaining('is a directory') },
  ])
})

test.each([
  [['/no/such'], /no such file or directory/],
  [['--ofline'], /unknown option '--ofline'/],
  [[], /no configuration was read/],
])(
  'baton check with the invalid arguments %j exits with 3 and explains the error',
  async (args, text) => {
    const { rc, stderr } = await run(['check', ...args])
    expect(stderr).toMatch(text)
    expect(rc).toBe(3)
  },
)

test('a private ssl-server.xml leaves the start of the JournalNode unchecked for another user', async () => {
  const path = join(root, 'nn1/ssl-server.xml')
  writeFileSync(path, '<configuration/>')
  const runtime = await NAMES.runtime()
  const open = runtime.disk.open.bind(runtime.disk)
  runtime.disk.open = (at, ...rest) =>
    at === path ? Promise.reject(new DiskError('EACCES', at)) : open(at, ...rest)
  edit('nn1/hdfs-site.xml', /qjournal:\/\/[^:]+/, 'qjournal://first')
  const io = {
    processUser: 'alice',
    localAddresses: () => ['192.0.2.11'],
    runtime: async () => runtime,
  }
  const site = ['--conf', join(root, 'nn1'), '-D', 'dfs.http.policy=HTTPS_ONLY']
  const { stdout } = await run([...site, 'check', '--offline'], { io })
  expect(stdout).toMatch(/NOTICE the start of the JournalNode was not checked.*ssl-server\.xml/)
  expect(stdout).not.toContain('checked for a start')
})

test('with Kerberos, a keytab that lacks the key of a local daemon is reported', async () => {
  const keytab = join(root, 'nn.keytab')
  writeFileSync(keytab, 'no key', { mode: 0o600 })
  const property = (key: string, value: string): string =>
    `<property><name>${key}</name><value>${value}</value></property>`
  edit('nn1/hdfs-site.xml', 'nn1.example.com:8020', '127.0.0.1:8020')
  edit(
    'nn1/hdfs-site.xml',
    '</configuration>',
    property('hadoop.security.authentication', 'kerberos') +
      property('dfs.namenode.keytab.file', keytab) +
      property('hadoop.security.auth_to_local', 'RULE:[2:$1]') +
      property('dfs.namenode.kerberos.principal', 'nn/host1@EXAMPLE.COM') +
      '</configuration>',
  )
  const io = { localAddresses: () => ['127.0.0.1'] }
  const args = ['--conf', join(root, 'nn1'), 'check', '--offline', '--json']
  const { stdout } = await run(args, { io })
  expect(JSON.parse(stdout).findings).toContainEqual(
    expect.objectContaining({
      rule: 'keytab-unfit',
      why: `cannot log in as nn/host1@EXAMPLE.COM with ${keytab}: the file is not a keytab`,
    }),
  )
})

const errors = findings => findings.filter(({ severity }) => severity === 'error')

test.each([
  ['short names in zoo.cfg', ['zk1/zoo.cfg', 'zk2/zoo.cfg', 'zk3/zoo.cfg'], /\.example\.com/g, ''],
  ['short names in one zoo.cfg', ['zk2/zoo.cfg'], /\.example\.com/g, ''],
  ['an address in one zoo.cfg', ['zk2/zoo.cfg'], 'zk1.example.com:', '192.0.2.11:'],
  ['an alias in one zoo.cfg', ['zk2/zoo.cfg'], 'zk1.example.com:', 'first:'],
  [
    'an address whose name does not resolve here',
    ['zk1/zoo.cfg'],
    'zk2.example.com:',
    '192.0.2.12:',
  ],
  [
    'an address in one ha.zookeeper.quorum',
    ['nn1/core-site.xml'],
    'zk1.example.com:',
    '192.0.2.11:',
  ],
  ['short names in one ha.zookeeper.quorum', ['nn1/core-site.xml'], /(zk\d)\.example\.com/g, '$1'],
])('baton check finds nothing wrong with %s', async (_name, files, from, to) => {
  for (const file of files) edit(file, from, to)
  expect(await check()).toEqual({ rc: 0, findings: [] })
})

test("0.0.0.0 is right in a server's own line, and wrong in the line for another server", async () => {
  for (const id of [1, 2, 3]) edit(`zk${id}/zoo.cfg`, `=zk${id}.example.com`, '=0.0.0.0')
  expect(await check()).toEqual({ rc: 0, findings: [] })
  const words = ['check', '--offline', join(root, 'nn1'), join(root, 'zk1')]
  expect((await run(words)).rc).toBe(0)
  edit('zk1/zoo.cfg', '=0.0.0.0', '=zk1.example.com')
  edit('zk1/zoo.cfg', '=zk2.example.com', '=0.0.0.0')
  expect(errors((await check()).findings)).toMatchObject([{ rule: 'servers-differ' }])
})

test('an address beside a name that resolves to another address is an error', async () => {
  edit('zk2/zoo.cfg', '=zk1.example.com', '=192.0.2.99')
  expect(errors((await check()).findings)).toMatchObject([{ rule: 'servers-differ' }])
})

test('JournalNodes that two hosts spell differently get a warning, because the lease compares their names', async () => {
  edit('nn2/hdfs-site.xml', 'jn1.example.com:8485', 'jn1:8485')
  expect(await check()).toMatchObject({
    rc: 1,
    findings: [{ why: expect.stringMatching(/the same hosts/) }],
  })
})

test('baton check warns if authorization is on without hadoop-policy.xml', async () => {
  const on = '<property><name>hadoop.security.authorization</name><value>true</value></property>'
  edit('nn1/core-site.xml', '</configuration>', `${on}</configuration>`)
  const rules = async () => (await check('--conf', join(root, 'nn1'))).findings.map(one => one.rule)
  expect(await rules()).toContain('no-policy')
  const acl = '<property><name>security.zkfc.protocol.acl</name><value>hdfs</value></property>'
  writeFileSync(join(root, 'nn1/hadoop-policy.xml'), `<configuration>${acl}</configuration>`)
  expect(await rules()).not.toContain('no-policy')
})

test("a manager's files for clients get one finding, which points to the steps for Cloudera Manager", async () => {
  edit('nn1/hdfs-site.xml', 'dfs.namenode.shared.edits.dir<', 'unused.1<')
  edit('nn1/hdfs-site.xml', 'dfs.ha.fencing.methods<', 'unused.2<')
  const { stdout } = await run(['check', '--offline', '--json', '--conf', join(root, 'nn1')])
  expect(JSON.parse(stdout).findings).toMatchObject([
    {
      severity: 'error',
      remedy: expect.stringContaining(
        '"With Ambari or Cloudera Manager" in deploy/manual/migrate.md',
      ),
    },
  ])
})

test.each([
  ['ipc.8020.backoff.enable', undefined, 1],
  ['ipc.8020.backoff.enable', 'servicerpc', 0],
  ['ipc.8020.backoff.enable', 'lifeline.rpc', 0],
  ['ipc.8050.backoff.enable', 'servicerpc', 1],
  ['ipc.backoff.enable', 'lifeline.rpc', 1],
])('%s with the further port %s gets %i warnings', async (key, port, count) => {
  const hosts = ['nn1', 'nn2']
  const ports = hosts.map(id => [
    `dfs.namenode.${port}-address.mycluster.${id}`,
    `${id}.example.com:8050`,
  ])
  const added = [[key, 'true'], ...(port ? ports : [])].map(
    ([name, value]) => `<property name="${name}" value="${value}"/>`,
  )
  for (const id of hosts) edit(`${id}/hdfs-site.xml`, '</configuration>', `${added.join('')}$&`)
  const warning = { key, rule: 'health-backoff', severity: 'warning' }
  expect((await check()).findings).toMatchObject(Array(count).fill(warning))
})

test.each([
  ['nn1/hdfs-site.xml', '8 MiB'],
  ['zk1/zoo.cfg', '1 MiB'],
  ['zk1/java.env', '1 MiB'],
  ['zk1/myid', '1 KiB'],
])('baton check refuses a %s of 10 GB, and names the limit of %s', async (name, limit) => {
  const path = join(root, name)
  writeFileSync(path, '')
  truncateSync(path, 10e9)
  const { rc, findings } = await check()
  expect(rc).toBe(2)
  expect(findings).toContainEqual(
    expect.objectContaining({
      files: expect.arrayContaining([path]),
      why: expect.stringContaining(`is larger than the limit of ${limit}`),
    }),
  )
})
