import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync } from 'node:fs'
import { readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { NetworkError, wrapNetwork } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { ownProperties } from '@baton/setup'
import { execa } from 'execa'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { run } from '../../test/test-io.ts'

const HOSTS = ['h1', 'h2', 'h3']
const SINGLE = { 'fs.defaultFS': 'hdfs://h1:9000' }
const KERBEROS = {
  'hadoop.security.authentication': 'kerberos',
  'dfs.namenode.kerberos.principal': 'nn/_HOST@R',
  'dfs.namenode.keytab.file': '/keys/nn',
}

let root = ''
beforeEach(() => void (root = mkdtempSync(join(tmpdir(), 'baton-init-'))))
afterEach(() => rmSync(root, { recursive: true }))

const at = (path: string): string => join(root, path)
const read = (path: string): string => readFileSync(at(path), 'utf8')
const keysIn = (path: string) => Object.fromEntries(ownProperties(read(path)))
const property = (key: string, value: string, more = ''): string =>
  `<property><name>${key}</name><value>${value}</value>${more}</property>`
const site = (keys: Record<string, string>, more = ''): string =>
  `<configuration>${Object.entries(keys)
    .map(([key, value]) => property(key, value))
    .join('')}${more}</configuration>`

function write(path: string, content: string | Buffer): void {
  mkdirSync(dirname(at(path)), { recursive: true })
  writeFileSync(at(path), content)
}

/** In this network, hN and hN.example.com have the address 192.0.2.N, and only zN listens. */
function baton(...args: string[]) {
  const real = createNodeRuntime()
  const resolve = async (host: string) => [`192.0.2.${/\d/.exec(host) ?? 9}`]
  const connect = async ({ host }) => {
    if (host.startsWith('z')) return { destroy() {} }
    throw new NetworkError('ECONNREFUSED', host)
  }
  const runtime = async () => ({
    ...real,
    network: wrapNetwork(real.network, { resolve, connect }),
  })
  return run(args, { io: { runtime } })
}

function tryInit(...args: string[]) {
  mkdirSync(at('conf'), { recursive: true })
  return baton('init', '--conf', at('conf'), '--out', at('out'), '--user', 'ada', ...args)
}

async function init(...args: string[]) {
  const { rc, stdout, stderr } = await tryInit('--json', ...args, ...HOSTS)
  expect({ rc, stderr }).toEqual({ rc: 0, stderr: '' })
  return JSON.parse(stdout)
}

test.each([
  ['a new cluster', {}],
  ['a single NameNode', SINGLE],
  ['a NameNode under another name of its host', { 'fs.default.name': 'hdfs://h1.example.com' }],
  [
    'a NameNode with a nameservice',
    { 'dfs.nameservices': 'a', 'dfs.namenode.rpc-address.a': 'h1:1' },
  ],
  ['a NameNode with Kerberos', { ...SINGLE, ...KERBEROS }],
])('the result for %s passes baton check', async (_, keys) => {
  write('conf/hdfs-site.xml', site(keys))
  await init()
  const { checked, findings } = JSON.parse(
    (await baton('check', '--offline', '--json', at('out'))).stdout,
  )
  expect(findings).toEqual([])
  expect(checked).toHaveLength(7)
  expect(HOSTS.map(host => read(`out/${host}/myid`))).toEqual(['1\n', '2\n', '3\n'])
})

test.each([
  ['UTF-8', (text: string) => Buffer.from(`\ufeff${text}`)],
  ['UTF-16', (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['ISO-8859-1', (text: string) => Buffer.from(text, 'latin1')],
])('a file in %s keeps its comments, includes, final keys and line ends', async (name, encode) => {
  const head = (encoding: string, address: string): string =>
    `<?xml version="1.0" encoding="${encoding}"?>\r\n<configuration>\r\n<!-- Zoë: ${property('fs.defaultFS', 'old')} -->\r\n` +
    `\t${property('fs.defaultFS', address, '<final>true</final>')}\r\n<xi:include href="more/a.xml"/>\r\n`
  const original = encode(`${head(name, 'hdfs://h1')}</configuration>\r\n<!-- </configuration> -->`)
  write('conf/core-site.xml', original)
  write('conf/hdfs-site.xml', '<configuration/>')
  write('conf/more/a.xml', site({ 'hadoop.tmp.dir': '/srv' }))
  expect((await init()).storage.name).toEqual(['/srv/dfs/name'])
  expect(read('out/h1/core-site.xml')).toContain(head('UTF-8', 'hdfs://mycluster'))
  expect(read('out/h1/core-site.xml')).not.toMatch(/[^\r]\n/)
  expect(read('out/h1/more/a.xml')).toBe(read('conf/more/a.xml'))
  expect(readFileSync(at('conf/core-site.xml'))).toEqual(original)
})

test.each([
  ['', '/tmp/hadoop-ada'],
  ['BASE=/srv/$USER\nexport HADOOP_OPTS="-Dhadoop.tmp.dir=$BASE"', '/srv/ada'],
])('storage from defaults stays where hadoop-env.sh %j puts it', async (script, base) => {
  write('conf/core-site.xml', site(SINGLE))
  write('conf/hadoop-env.sh', script)
  const { storage, differences, steps } = await init()
  expect(storage).toMatchObject({ name: [`${base}/dfs/name`], data: [`${base}/dfs/data`] })
  expect(JSON.stringify([differences, steps])).not.toMatch(
    /(name|data|tmp)\.dir(?!\.mycluster\.nn2)|-format/,
  )
  expect(read('out/h1/hadoop-env.sh')).toContain(`${script}\n# Added`)
})

test('both NameNodes get the ports and interfaces of the single one', async () => {
  const service = '<property name="dfs.namenode.servicerpc-address" value="0.0.0.0:8022"/>'
  write(
    'conf/hdfs-site.xml',
    site({ 'dfs.namenode.rpc-address': 'h1:9', 'dfs.http.address': 'h1:50070' }, service),
  )
  await init('-ns', 'a')
  const keys = keysIn('out/h1/hdfs-site.xml')
  expect(keys).toMatchObject({
    'dfs.namenode.rpc-address.a.nn2': 'h2:9',
    'dfs.namenode.http-address.a.nn2': 'h2:50070',
    'dfs.namenode.servicerpc-address.a.nn1': 'h1:8022',
    'dfs.namenode.servicerpc-bind-host': '0.0.0.0',
  })
  expect(Object.keys(keys).filter(key => /rpc-address$|http-bind/.test(key))).toEqual([])
})

test("the values of Baton's keys that can carry a password get private files", async () => {
  const secrets = {
    'baton.zkfc.notify': '/opt/page hush',
    'baton.events.redis.url': 'redis://hush',
  }
  write('conf/hdfs-site.xml', site({ 'baton.events.redis.url': 'redis://hush' }))
  const { rc, stdout } = await tryInit('-D', 'baton.zkfc.notify=/opt/page hush', ...HOSTS)
  expect([rc, stdout.includes('hush')]).toEqual([0, false])
  for (const [key, value] of Object.entries(secrets)) {
    expect(keysIn('out/h2/hdfs-site.xml')[key]).toBe(`@/etc/baton/${key}.secret`)
    expect(read(`out/h2/${key}.secret`)).toBe(`${value}\n`)
  }
  const isPublic = path => statSync(at(path)).isFile() && (statSync(at(path)).mode & 0o044) !== 0
  const files = readdirSync(at('out'), { recursive: true }).map(name => `out/${name}`)
  expect(files.filter(path => isPublic(path) && read(path).includes('hush'))).toEqual([])
})

test.each([
  'baton.events.redis.url=redis://hush:${env.PW}@redis.example.com',
  'ha.zookeeper.auth=digest:hdfs:hush',
  'fs.obs.secret.key=hush',
  'dfs.ha.fencing.methods=shell(ipmitool -P hush power off)',
])('-D %s is refused, because the site files are public', async option => {
  const { stdout, stderr } = await tryInit('-D', option, ...HOSTS)
  expect(stderr).toContain(`-D ${option.split('=')[0]} can carry a secret`)
  expect(stdout + stderr).not.toContain('hush')
  expect(existsSync(at('out'))).toBe(false)
})

test('a fencing command with arguments is copied with one note, from -D or from a site file', async () => {
  write('conf/hdfs-site.xml', site({ 'dfs.ha.fencing.methods': 'shell(/opt/off\tops)' }))
  const method = '# The rack\nshell(ssh pdu off $target_host)'
  for (const given of [[], ['-D', `dfs.ha.fencing.methods=${method}`]]) {
    rmSync(at('out'), { recursive: true, force: true })
    const { notes } = await init(...given)
    expect(notes.filter(note => note.includes('cannot tell'))).toHaveLength(1)
  }
  expect(keysIn('out/h2/hdfs-site.xml')['dfs.ha.fencing.methods']).toBe(method)
})

test("a secret's variables get a note, and neither they nor unknown keys are printed", async () => {
  write('conf/hdfs-site.xml', site({ 'baton.zkfc.notify': '/opt/page ${a}', a: 'ops:${b}' }))
  const report = await init('-D', 'b=hush', '-D', 'baton.zkfc.notfy=/opt/page hush')
  expect(read('out/h2/baton.zkfc.notify.secret')).toBe('/opt/page ops:hush\n')
  expect(report.notes.flatMap(note => /^\w+(?= stays in)/.exec(note) ?? [])).toEqual(['a', 'b'])
  expect(JSON.stringify(report) + read('out/steps.txt')).not.toContain('hush')
})

test('a step refuses a release that would not install the secret files', async () => {
  await init('-D', 'baton.zkfc.notify=/opt/page')
  write('bin/baton', '#!/bin/sh\necho "$RELEASE (commit 0)"\n')
  chmodSync(at('bin/baton'), 0o755)
  const prepare = (folder: string, RELEASE: string) =>
    execa(at(`out/${folder}/step`), ['prepare'], {
      env: { RELEASE, PATH: `${at('bin')}:${process.env.PATH}` },
      reject: false,
    })
  expect(await prepare('h2', '0.13.0')).toMatchObject({ exitCode: 1, stdout: '' })
  expect(await prepare('h2', '0.14.0')).toMatchObject({ exitCode: 0 })
  expect(await prepare('others', '0.13.0')).toMatchObject({ exitCode: 0 })
})

test('secrets stay out of the output, and away from other users and hosts', async () => {
  write('conf/core-site.xml', site({ ...SINGLE, 'a.password': 'hush', 'b.secret': 'hush' }))
  chmodSync(at('conf/core-site.xml'), 0o640)
  const { stdout } = await tryInit('-D', 'a.password=hush&<', ...HOSTS)
  expect(stdout).toContain('+ a.password = (hidden)')
  expect(
    stdout + readdirSync(at('out/others')).map(name => read(`out/others/${name}`)),
  ).not.toContain('hush')
  expect(keysIn('out/h1/core-site.xml')['a.password']).toBe('hush&<')
  const modes = ['', 'h2', 'h2/core-site.xml', 'h2/id_ecdsa'].map(
    name => statSync(at(`out/${name}`)).mode & 0o777,
  )
  expect(modes).toEqual([0o700, 0o700, 0o640, 0o600])
  expect(read('out/h1/id_ecdsa')).not.toBe(read('out/h2/id_ecdsa'))
  expect(existsSync(at('out/h3/id_ecdsa'))).toBe(false)
})

test('an existing ZooKeeper gets no servers beside it', async () => {
  await init('--zookeeper', 'z4:2181,z5:2181,z6:2181')
  expect(keysIn('out/h1/core-site.xml')['ha.zookeeper.quorum']).toBe('z4:2181,z5:2181,z6:2181')
  expect(existsSync(at('out/h1/zoo.cfg'))).toBe(false)
})

test("the standby's host keeps its disks, and gets the NameNode's keys that it lacks", async () => {
  const own = { ...SINGLE, 'dfs.datanode.data.dir': '[SSD]/b', 'fs.trash.interval': '5' }
  write(
    'conf/hdfs-site.xml',
    site({ ...SINGLE, 'dfs.datanode.data.dir': '/a', 'dfs.name.dir': '/name' }),
  )
  write('h2/hdfs-site.xml', site(own))
  await init()
  const { stdout } = await baton(
    'init',
    '--conf',
    at('h2'),
    '--like',
    at('out/h2'),
    '--out',
    at('merged'),
  )
  expect(stdout).toContain('fs.trash.interval')
  expect(keysIn('merged/conf/hdfs-site.xml')).toMatchObject({
    ...own,
    'fs.defaultFS': 'hdfs://mycluster',
  })
  expect([read('merged/name-directories'), read('merged/data-directories')]).toEqual([
    '/name\n',
    '/b\n',
  ])
})

test.each([
  [{ 'dfs.hosts.exclude': '/no/such/file' }, 'the standby needs this file'],
  [{ 'ha.zookeeper.auth': 'digest:a:b' }, 'is in the private file'],
])("the standby's host does not just take over %j", async (keys, reason) => {
  write('conf/core-site.xml', site({ ...SINGLE, ...keys }))
  chmodSync(at('conf/core-site.xml'), 0o600)
  write('h2/hdfs-site.xml', site(SINGLE))
  await init()
  const { stderr } = await baton(
    'init',
    '--conf',
    at('h2'),
    '--like',
    at('out/h2'),
    '--out',
    at('merged'),
  )
  expect(stderr).toContain(reason)
})

test.each([
  [{ 'dfs.nameservices': 'a', 'dfs.ha.namenodes.a': 'x,y' }, HOSTS, 'already set up'],
  [{ 'dfs.nameservices': 'a, b' }, HOSTS, 'several nameservices'],
  [{ 'fs.defaultFS': 'viewfs://a' }, HOSTS, 'not HDFS'],
  [{ 'dfs.namenode.shared.edits.dir': 'file:///nfs' }, HOSTS, 'edits in a directory'],
  [{ 'dfs.namenode.name.dir': '${env.DISK}/name' }, HOSTS, 'Write the absolute path'],
  [{ 'dfs.namenode.name.dir': '/tmp/a' }, [...HOSTS, '--new'], "may delete the NameNode's image"],
  [{ 'dfs.namenode.name.dir.mycluster.nn1': '/b' }, HOSTS, 'would move the name directories'],
  [{}, ['-D', 'dfs.datanode.data.dir=/b', ...HOSTS], 'would move the data directories'],
  [{ 'dfs.namenode.servicerpc-address': 'net5:8022' }, HOSTS, 'mycluster.nn2=HOST:PORT'],
  [{ ...KERBEROS, 'dfs.namenode.kerberos.principal': 'nn/h1@R' }, HOSTS, 'NAME/_HOST@REALM'],
  [KERBEROS, ['--zookeeper', 'z4,z5,z6', ...HOSTS], 'could take the lock'],
  [{ ...KERBEROS, 'security.client.protocol.acl': 'bob' }, HOSTS, 'could lock users out'],
  [{}, [...HOSTS, 'h4'], 'one, three or five'],
  [{}, ['--journalnodes', 'h1,h2', ...HOSTS], 'three or five different'],
  [{}, ['--servers', 'h1,h2,h3', '--zookeeper', 'z4', ...HOSTS], 'leave out --servers'],
  [{}, ['-D', 'dfs.ha.namenodes.mycluster=nn1,nn2,nn3', ...HOSTS], 'do not build'],
  [{}, ['-D', 'dfs.namenode.rpc-address.mycluster.nn3=h3:9000', ...HOSTS], 'do not build'],
  [{}, ['-D', 'dfs.namenode.rpc-address.mycluster.nn2=h4:9000', ...HOSTS], 'at h2:9000'],
  [{}, ['h2', 'h1', 'h3'], 'name that host first'],
  [{}, ['h1', 'h2', 'H2'], 'three different hosts'],
  [{}, ['h1', 'h2:8020', 'h3'], 'without a port'],
  [{}, ['-ns', 'a_b', ...HOSTS], 'cannot be the nameservice'],
])('%j with %j is refused: %s', async (keys, args, reason) => {
  write('conf/hdfs-site.xml', site({ ...SINGLE, ...keys }))
  expect(await tryInit(...args)).toEqual({
    rc: 2,
    stdout: '',
    stderr: expect.stringContaining(reason),
  })
  expect(readdirSync(root)).toEqual(['conf'])
})

test('a key of an included file is overridden, unless it is final', async () => {
  write('conf/core-site.xml', site({}, '<xi:include href="a.xml"/>'))
  write('conf/a.xml', site({}, property('fs.defaultFS', 'hdfs://h1', '<final>true</final>')))
  expect((await tryInit(...HOSTS)).stderr).toMatch(/fs.defaultFS .*a\.xml.* final/)
  write('conf/a.xml', site(SINGLE))
  await init()
  expect(keysIn('out/h1/core-site.xml')['fs.defaultFS']).toBe('hdfs://mycluster')
})

test('a NameNode with data never gets the steps of a new cluster', async () => {
  write('conf/core-site.xml', site({ 'hadoop.tmp.dir': root }))
  write('dfs/name/current/VERSION', '')
  expect((await tryInit('--new', ...HOSTS)).stderr).toContain('not a new cluster')
})

test('an existing directory is left as it is', async () => {
  write('out/mine', '')
  expect(await tryInit(...HOSTS)).toMatchObject({ rc: 2, stderr: expect.stringContaining('--out') })
  expect(readdirSync(root, { recursive: true })).toEqual(['conf', 'out', 'out/mine'])
})

test('all problems are refused in one list', async () => {
  write('conf/core-site.xml', site(SINGLE))
  const journal = '-Ddfs.namenode.shared.edits.dir=qjournal://h4;h5;h6/mycluster'
  const { stderr } = await tryInit(journal, '-Ddfs.datanode.data.dir=/b', 'h2', 'h1', 'z3')
  expect(stderr).toMatch(
    /4 problems.*\n- .*--journalnodes.*\n- .*runs at z3:2181.*\n- .*host first.*\n- .*would move/,
  )
})

test.each([
  ['h1 h2 h3 h4 h5', 'h3 h4 h5', 'h3 h4 h5'],
  ['h1 h2 --journalnodes h1,h2,h3 --servers h7,h6,h5,h4,h3', 'h1 h2 h3', 'h7 h6 h5 h4 h3'],
  ['h1 h2 h3 --journalnodes h1,h2,h3,h4,h5', 'h1 h2 h3 h4 h5', 'h1 h2 h3'],
])('%s puts JournalNodes on %s, and servers on %s', async (args, journalNodes, servers) => {
  const { stdout } = await tryInit(...args.split(' '))
  const edits = keysIn('out/h1/hdfs-site.xml')['dfs.namenode.shared.edits.dir']
  expect(edits.match(/h\d/g).join(' ')).toBe(journalNodes)
  expect(keysIn('out/h1/core-site.xml')['ha.zookeeper.quorum'].match(/h\d/g).join(' ')).toBe(
    servers,
  )
  for (const host of args.match(/h\d/g)) expect(stdout).toContain(`/${host}/step prepare`)
  for (const host of servers.split(' '))
    expect(read(`out/${host}/zoo.cfg`)).toContain(
      `server.${read(`out/${host}/myid`).trim()}=${host}:`,
    )
})

test('each worker has its steps once, and every host is checked before the first change', async () => {
  write('conf/core-site.xml', site({ ...SINGLE, 'dfs.namenode.secondary.http-address': 'h7:1' }))
  write(
    'conf/workers',
    '\ufeffh4 # rack 1\r\n#h8\r\nlocalhost\r\nh2.example.com\r\n192.0.2.1\r\nh5\r\n-oOption',
  )
  const { steps, wayBack } = await init('--workers', 'h6,h4')
  const hostsOf = name =>
    [...steps, ...wayBack]
      .filter(one => one.name === name)
      .map(one => one.host)
      .join(' ')
  expect(['check', 'prepare', 'undo'].map(hostsOf)).toEqual([
    'h1 h2 h3 h6 h4 h5 h7',
    'h2 h3 h6 h4 h5 h7',
    'h2 h1 h3 h6 h4 h5 h7',
  ])
  expect(steps.map(one => one.name).join('')).toMatch(/^(check)+(prepare)+convertstandby$/)
})

test('Hadoop 2 keeps its web port, and gets its own variable', async () => {
  write('conf/core-site.xml', site(SINGLE))
  write('conf/slaves', 'h4\n')
  expect((await init()).layout.workers).toEqual(['h4'])
  expect(keysIn('out/h1/hdfs-site.xml')['dfs.namenode.http-address.mycluster.nn1']).toBe('h1:50070')
  expect(read('out/h1/hadoop-env.sh')).toContain('export HADOOP_NAMENODE_OPTS=')
})

test.each([
  [{}, 'commands'],
  [{ 'dfs.ha.fencing.ssh.private-key-files': '/own' }, 'login'],
  [{ 'dfs.ha.fencing.methods': 'sshfence(fencer)' }, 'login'],
])('with %j, the rehearsal of sshfence is %s', async (keys, rehearsal) => {
  write('conf/hdfs-site.xml', site(keys))
  await init()
  expect(keysIn('out/h1/hdfs-site.xml')['baton.fencing.ssh.rehearsal']).toBe(rehearsal)
})

/** Merges the folder of h2 into its files, and returns the notes. */
async function mergeStandby() {
  const paths = ['--conf', at('h2'), '--like', at('out/h2'), '--out', at('merged')]
  const { stdout, stderr } = await baton('init', '--user', 'ada', '--json', ...paths)
  expect(stderr).toBe('')
  return JSON.parse(stdout).notes.join('\n')
}

test('the standby gets any key and file of the first NameNode, and the rest is listed', async () => {
  const shared = {
    'hadoop.security.key.provider.path': `jceks://file${at('keys')}`,
    'of.a.plugin': 'on',
  }
  write('keys', '')
  write('conf/core-site.xml', site({ ...SINGLE, ...shared, 'dfs.datanode.hostname': 'h1' }))
  write('h2/core-site.xml', site({ ...SINGLE, 'of.a.plugin': 'off', 'only.here': '1' }))
  for (const name of ['log4j.properties', 'ssl-server.xml', 'yarn-site.xml', 'nn.keytab'])
    write(`conf/${name}`, 'first')
  for (const name of ['log4j.properties', 'ssl-server.xml']) write(`h2/${name}`, 'second')
  await init()
  for (const name of ['keys', 'conf']) rmSync(at(name), { recursive: true })
  const notes = await mergeStandby()
  expect(keysIn('merged/conf/core-site.xml')).toMatchObject(shared)
  expect(readdirSync(at('merged/conf'))).toEqual([
    'core-site.xml',
    'hadoop-env.sh',
    'hdfs-site.xml',
    'log4j.properties',
  ])
  expect(notes).toMatch(/NOT carried.*: dfs.datanode.hostname, only.here, ssl-server.xml\./)
  expect(notes).toMatch(/only on the first host.*nn.keytab, \S+keys\./)
})

test.each([
  ['my keys', 'jceks://file'],
  ["bob's keys", ''],
])("the standby's host is told that it lacks the file %s", async (name, scheme) => {
  write(name, '')
  write('conf/core-site.xml', site({ ...SINGLE, 'of.a.plugin': `${scheme}${at(name)}` }))
  write('h2/core-site.xml', site(SINGLE))
  await init()
  rmSync(at(name))
  expect(await mergeStandby()).toMatch(new RegExp(`only on the first host.*/${name}`))
})

/** No other account can enter the usual temporary directory of the tests. */
function makeRootPublic(): void {
  rmSync(root, { recursive: true })
  root = mkdtempSync('/tmp/baton-init-')
  chmodSync(root, 0o755)
}

test.runIf(process.getuid() === 0).each(['nobody', 'ada'])(
  'root passes on no file that the account %s cannot read',
  async user => {
    makeRootPublic()
    write('conf/core-site.xml', site(SINGLE))
    for (const name of ['conf/public.conf', 'conf/private.conf', 'secret']) write(name, 'text')
    for (const name of ['conf/private.conf', 'secret']) chmodSync(at(name), 0o600)
    symlinkSync(at('secret'), at('conf/linked.conf'))
    await init('--user', user)
    expect(readdirSync(at('out/h2/files'))).toEqual(['public.conf'])
    expect(read('out/h2/namenode.json')).toMatch(/linked.conf[^]*private.conf/)
  },
)

test.runIf(process.getuid() === 0)(
  'root lends the account no site file on either host',
  async () => {
    makeRootPublic()
    for (const host of ['conf', 'h2']) write(`${host}/core-site.xml`, site(SINGLE))
    await init('--user', 'nobody')
    write('secret', '')
    chmodSync(at('secret'), 0o600)
    for (const [host, words] of [
      ['conf', HOSTS],
      ['h2', ['--like', at('out/h2')]],
    ]) {
      symlinkSync(at('secret'), at(`${host}/hadoop-env.sh`))
      const paths = ['--conf', at(host), '--out', at('again')]
      const { stderr } = await baton('init', '--user', 'nobody', ...paths, ...words)
      expect(stderr.replaceAll(/\s+/g, ' ')).toContain(
        `nobody cannot read ${at(host)}/hadoop-env.sh`,
      )
    }
  },
)

test("the standby gets the first NameNode's flags and variables, each flag once", async () => {
  for (const host of ['conf', 'h2']) write(`${host}/core-site.xml`, site(SINGLE))
  write(
    'conf/hadoop-env.sh',
    `export JAVA_HOME=/first
export HDFS_AUDIT_LOGGER=INFO,RFAAUDIT
export HADOOP_CREDSTORE_PASSWORD=hush
export HDFS_NAMENODE_OPTS="-Xmx8g -Dpin=hush -javaagent:/a.jar --add-opens a/b=c -Djava.rmi.server.hostname=h1"`,
  )
  write('h2/hadoop-env.sh', 'export JAVA_HOME=/second\nexport HDFS_NAMENODE_OPTS=-Xmx1g')
  await init()
  const notes = await mergeStandby()
  const script = `HADOOP_OPTS=-javaagent:/a.jar
    ${read('merged/conf/hadoop-env.sh').replaceAll('/etc/baton', at('merged'))}
    echo $JAVA_HOME $HADOOP_CREDSTORE_PASSWORD $HDFS_NAMENODE_OPTS`
  const settingsOf = async daemon => (await execa('bash', ['-c', script, 'hdfs', daemon])).stdout
  expect(await settingsOf('datanode')).toBe('/second -Xmx1g -XX:+StartAttachListener')
  expect(await settingsOf('namenode')).toBe(
    '/second hush -Xmx1g -XX:+StartAttachListener -Dhdfs.audit.logger=INFO,RFAAUDIT -Xmx8g -Dpin=hush --add-opens=a/b=c',
  )
  expect(notes).toMatch(/NOT carried.*: -Djava.rmi.server.hostname\./)
  expect(notes + script).not.toContain('hush')
})

test.each([
  [{}, '/data/dfs/name', '/tmp/hadoop-ada/dfs/data'],
  [{ base: '/own', 'hadoop.tmp.dir': '${base}' }, '/own/dfs/name', '/own/dfs/data'],
  [{ 'dfs.namenode.name.dir': '/tmp/name' }, '/data/dfs/name', '/tmp/hadoop-ada/dfs/data'],
  [{ 'dfs.namenode.name.dir': '/tmp/name,/own' }, '/own', '/tmp/hadoop-ada/dfs/data'],
])('a standby with %j stores its namespace in %s, and blocks in %s', async (keys, name, data) => {
  write('conf/core-site.xml', site({ ...SINGLE, base: '/data', 'hadoop.tmp.dir': '${base}' }))
  write('h2/core-site.xml', site({ ...SINGLE, ...keys }))
  await init()
  const notes = await mergeStandby()
  expect(read('merged/name-directories') + read('merged/data-directories')).toBe(
    `${name}\n${data}\n`,
  )
  expect(notes).toContain(`namespace in: ${name}.`)
})

test.each([
  [{}, {}, '/var/lib/hadoop/name'],
  [{ 'dfs.name.dir': '/tmp/a' }, { 'dfs.name.dir': '/tmp/a' }, '/var/lib/hadoop/name'],
  [{}, { 'hadoop.tmp.dir': '/own' }, '/own/dfs/name'],
])('after a NameNode in /tmp with %j, a standby with %j uses %s', async (first, own, name) => {
  write('conf/core-site.xml', site({ ...SINGLE, ...first }))
  write('h2/core-site.xml', site({ ...SINGLE, ...own }))
  await init()
  expect(await mergeStandby()).not.toContain('A REBOOT MAY DELETE')
  expect(read('merged/name-directories')).toBe(`${name}\n`)
})

test('the standby keeps its own options for an agent, because it must not load it twice', async () => {
  for (const host of ['conf', 'h2']) {
    write(`${host}/core-site.xml`, site(SINGLE))
    write(`${host}/hadoop-env.sh`, `export HDFS_NAMENODE_OPTS=-javaagent:/a.jar=/${host}.yml`)
  }
  await init()
  expect(await mergeStandby()).toMatch(/NOT carried.*-javaagent/)
  expect(read('merged/namenode.env')).toBe('')
})

test('a heap that is raised in hadoop-env.sh later overrides the carried one', async () => {
  for (const host of ['conf', 'h2']) write(`${host}/core-site.xml`, site(SINGLE))
  write('conf/hadoop-env.sh', 'export HDFS_NAMENODE_OPTS=-Xmx8g')
  write('h2/hadoop-env.sh', 'export HDFS_NAMENODE_OPTS="-Xmx1g"')
  await init()
  await mergeStandby()
  const script = read('merged/conf/hadoop-env.sh').replaceAll('/etc/baton', at('merged'))
  for (const [edited, heap] of [
    ['-Xms16g -Xmx16g', '16g'],
    ['-Xmx1g -Xmx9000M', '9000M'],
    ['-Xmx16g -Xmx900m', '8g'],
    ['', '8g'],
  ]) {
    const text = `${script.replace('-Xmx1g', edited)}\necho $HDFS_NAMENODE_OPTS`
    const { stdout, stderr } = await execa('bash', ['-c', text, 'hdfs', 'namenode'])
    expect([/.*-Xmx(\S+)/.exec(stdout)[1], stderr]).toEqual([heap, ''])
  }
})

test('a folder of release 0.5.0 can still be merged', async () => {
  for (const host of ['conf', 'h2']) write(`${host}/core-site.xml`, site(SINGLE))
  await init()
  rmSync(at('out/h2/namenode.json'))
  write('out/h2/plan.sh', 'KIND=conversion\nROLE=nn2\n')
  await mergeStandby()
  expect(keysIn('merged/conf/core-site.xml')['fs.defaultFS']).toBe('hdfs://mycluster')
})

test('the standby admits the same DataNodes if dfs.hosts names the file of the workers', async () => {
  write('conf/core-site.xml', site({ ...SINGLE, 'dfs.hosts': at('conf/workers') }))
  write('conf/workers', 'h2\nh3\n')
  write('h2/workers', 'localhost\n')
  await init()
  await mergeStandby()
  expect(read('merged/conf/workers')).toBe('h2\nh3\n')
})

test("the standby's DataNode keeps the values to which its own keys refer", async () => {
  const keys = { ...SINGLE, 'dfs.datanode.address': '${this.host}:9866' }
  write('conf/core-site.xml', site({ ...keys, 'this.host': 'h1' }))
  write('h2/core-site.xml', site({ ...keys, 'this.host': 'h2' }))
  await init()
  const notes = await mergeStandby()
  expect(keysIn('merged/conf/core-site.xml')['this.host']).toBe('h2')
  expect(notes).toMatch(/NOT carried.*this\.host/)
})

test('keytabs, key stores and certificates stay on their host, whatever their names', async () => {
  const files = {
    'hdfs.kt': '\x05\x02\0\0',
    'host.ks': '\xfe\xed\xfe\xed',
    'host.bcfks': '\x30\x82\x0a\x01',
    'host.crt': 'subject=h1\n-----BEGIN CERTIFICATE-----\n',
    'racks.data': '0a1 /rack1\n',
  }
  for (const [name, text] of Object.entries(files))
    write(`conf/${name}`, Buffer.from(text, 'latin1'))
  await init()
  expect(readdirSync(at('out/h2/files'))).toEqual(['racks.data'])
})
