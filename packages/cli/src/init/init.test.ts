import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync } from 'node:fs'
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { wrapNetwork } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { ownProperties } from '@baton/setup'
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

/** In this network, hN and hN.example.com have the address 192.0.2.N. */
function baton(...args: string[]) {
  const real = createNodeRuntime()
  const resolve = async (host: string) => [`192.0.2.${/\d/.exec(host) ?? 9}`]
  const runtime = async () => ({ ...real, network: wrapNetwork(real.network, { resolve }) })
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
  expect(JSON.stringify([differences, steps])).not.toMatch(/(name|data|tmp)\.dir|-format/)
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
  [{ 'dfs.namenode.name.dir.mycluster.nn1': '/b' }, HOSTS, 'would move the name directories'],
  [{}, ['-D', 'dfs.datanode.data.dir=/b', ...HOSTS], 'would move the data directories'],
  [{ 'dfs.namenode.servicerpc-address': 'net5:8022' }, HOSTS, 'mycluster.nn2=HOST:PORT'],
  [{ ...KERBEROS, 'dfs.namenode.kerberos.principal': 'nn/h1@R' }, HOSTS, 'NAME/_HOST@REALM'],
  [KERBEROS, ['--zookeeper', 'z4,z5,z6', ...HOSTS], 'could take the lock'],
  [{ ...KERBEROS, 'security.client.protocol.acl': 'bob' }, HOSTS, 'could lock users out'],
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
