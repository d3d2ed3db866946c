import { mkdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { nodeClock } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { Collector } from '@baton/host/collection/collector'
import { freePorts, mustRun } from '../../../../test/support/child.ts'
import { BATON, temporaryDirectory } from '../../../../test/support/paths.ts'
import { run } from '../../test/test-io.ts'

const property = (name, value) => `<property><name>${name}</name><value>${value}</value></property>`
const site = (...parts) => `<configuration>\n${parts.join('\n')}\n</configuration>`
const utf16 = text => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')

/** Creates a host with these files. Its PATH has only the programs in its folder `bin`. */
function openHost(files: Record<string, string | Buffer>) {
  const { path, remove } = temporaryDirectory('bug-report')
  onTestFinished(() => void remove())
  const at = (name: string) => join(path, name)
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(at(name)), { recursive: true })
    writeFileSync(at(name), content, { mode: 0o700 })
  }
  const archive = at('report.tar.gz')
  const argv = ['--conf', at('conf'), 'bug-report', '--output', archive, '--logs', at('logs')]
  return {
    at,
    archive,
    report: (program: readonly string[] = ['/bin/true'], env = {}) =>
      run(argv, { env: { PATH: at('bin'), ZOOCFGDIR: at('zk'), ...env }, io: { program } }),
    everything: () => gunzipSync(readFileSync(archive)).toString().replaceAll('\0', ''),
    read: (name: string) => mustRun(['tar', '-xzOf', archive, '--wildcards', `*/${name}`]),
  }
}

/** Each planted secret has the form `Zq` and two digits, followed by `x`. */
const PLANTED = /Zq\d\dx/g
const hdfsSite = (...parts) => ({ 'conf/hdfs-site.xml': site(...parts) })
const fencing = methods => property('dfs.ha.fencing.methods', methods)

test.each<[string, Record<string, string | Buffer>]>([
  ['values', hdfsSite(property('a.keypassword', 'Zq01x'), property('fs.gs.proxy.x', '\n Zq02x\n'))],
  [
    'attributes and CDATA',
    hdfsSite(
      '<property value="Zq01x" name="a.secret"/>',
      property('A.PASSWORD.ns', '<![CDATA[Zq02x]]>'),
    ),
  ],
  ['unknown keys of Baton', hdfsSite(property('baton.zkfc.notfy', '/opt/page Zq01x'))],
  ['comments', hdfsSite(`<!-- ${property('a.password', 'Zq01x')} -->`, '<!-- password: Zq02x -->')],
  [
    'entities',
    {
      'conf/core-site.xml': `<!DOCTYPE c [<!ENTITY e "Zq01x">]>${site(property('a.token', '&e;'))}`,
    },
  ],
  [
    'variables',
    hdfsSite(property('c', 'Zq01x'), property('b', '${c}'), property('a.password', '${b}')),
  ],
  [
    "the site's own keys",
    hdfsSite(
      property('my.word', 'Zq01x'),
      property('hadoop.security.sensitive-config-keys', 'word$'),
    ),
  ],
  [
    'UTF-16',
    {
      'conf/ssl-server.xml': utf16(site(property('a.password', 'Zq01x'))),
      'zk/zoo.cfg': utf16('a.password=Zq02x\n'),
    },
  ],
  [
    'undeclared Latin-1',
    {
      'conf/core-site.xml': Buffer.from(
        site(property('a', 'ä'), property('a.password', 'Zq01x')),
        'latin1',
      ),
    },
  ],
  [
    'includes',
    {
      ...hdfsSite('<xi:include href="../more"/>'),
      more: site(property('a.password', 'Zq01x'), '<include href="../more"/>'),
    },
  ],
  [
    'broken XML',
    hdfsSite(property('a.password', 'Zq01x&Zq02x'), '<property><value>Zq03x</value><name>b.secret'),
  ],
  [
    'zoo.cfg',
    {
      'zk/zoo.cfg':
        'ssl.keyStore.password \\\n Zq01x\nDigestAuthenticationProvider.superDigest=super:Zq02x\n#a.superPassword=Zq03x',
    },
  ],
  [
    'JAAS',
    {
      'zk/jaas.conf':
        'Server { a.DigestLoginModule required\n user_bob="Zq01x" password =\n "a; Zq02x" other=Zq03x; };\n// user_old="Zq04x"',
    },
  ],
  [
    'env files',
    {
      'conf/hadoop-env.sh': `export BMC='Zq01x'\nHADOOP_OPTS="-Xmx1g \\\n -Da.trustStorePassword=Zq02x"\n# export A_PASSWORD=Zq03x`,
    },
  ],
  [
    'URLs',
    hdfsSite(
      property('baton.zkfc.notify', 'https://chat.invalid/hooks/Zq01x?k=Zq02x'),
      property('a', 'redis://:Zq03x/@Zq04x@db.invalid'),
    ),
  ],
  [
    'fencing commands',
    hdfsSite(
      fencing(
        `shell(/a/b $target_host Zq01x -pZq02x --x=Zq03x 'a) Zq04x')\nshell(A=Zq05x /a/b)\nshell(/a/b \\\n Zq06x)\nsshfence # Zq07x`,
      ),
    ),
  ],
  [
    'digests',
    hdfsSite(
      property('ha.zookeeper.auth', 'digest:hdfs:Zq01x'),
      property('ha.zookeeper.acl', 'digest:hdfs:Zq02x:rwcda'),
    ),
  ],
])('a bug report removes the secrets in %s, also where they recur in logs', async (_, files) => {
  const planted = Object.values(files).join().replaceAll('\0', '').match(PLANTED)
  const host = openHost({
    ...files,
    'logs/zkfc.log': planted.map(one => `got ${one} here\n{"msg":"got\\n${one}"}\n`).join(''),
    'bin/journalctl': `#!/bin/sh\necho got ${planted.join(' ')}`,
    'bin/systemctl': `#!/bin/sh\necho got ${planted.join(' ')} >&2`,
  })
  const { rc, stdout, stderr } = await host.report()
  expect(rc, stderr).toBe(0)
  expect((host.everything() + stdout).match(PLANTED)).toBeNull()
  expect(await host.read('logs/zkfc.log')).toContain('got [removed] here')
  expect(await host.read('journal/zkfc.log')).toContain('got [removed]')
})

test('a bug report removes secrets that only a log has, and other spellings of known ones', async () => {
  const known = 'ä"Zq00x+'
  const base64 = Buffer.from(known).toString('base64')
  const log = `Trying method 1/1: org.apache.hadoop.ha.ShellCommandFencer(/a/off.sh Zq01x)
Launched fencing command '/a/off.sh Zq02x' with pid 7
[PID 7] /a/off.s...h Zq03x: done
host baton[7]: {"password":"Zq04x","msg":"POST https://chat.invalid/Zq05x, token=\\"a Zq06x\\""}
GET /webhdfs/v1/a?op=OPEN&delegation=Zq10x
login with hadoop.
Authorization: Basic Zq07x
+ ipmitool -H bmc -P Zq08x power off
-----BEGIN EC PRIVATE KEY-----\nZq09x\n-----END EC PRIVATE KEY-----
${encodeURIComponent(known)} ${JSON.stringify(known)} ${base64}
method 1/1 shell(/a/off.sh …): fenced`
  const host = openHost({
    'logs/a.log': log,
    'logs/b.log': utf16(log),
    'logs/c.out': Buffer.from(log, 'latin1'),
  })
  await host.report(undefined, { HADOOP_CREDSTORE_PASSWORD: known, WEAK_PASSWORD: 'hadoop' })
  expect(host.everything().match(PLANTED)).toBeNull()
  expect(host.everything()).not.toContain(base64)
  expect(await host.read('a.log')).toMatch(/apache\.hadoop\.ha[^]*login with \[removed]/)
  expect(await host.read('a.log')).toContain('shell(/a/off.sh …): fenced')
})

test('a bug report names the files that it cannot decode, and leaves them and their secrets out', async () => {
  const secret = number => property(`a${number}.password`, `Zq0${number}x`)
  const undecodable = {
    'conf/core-site.xml': Buffer.from(site(property('a', 'ä'), secret(1)), 'latin1'),
    'conf/hdfs-site.xml': Buffer.from(site(secret(2)), 'utf16le'),
    'zk/zoo.cfg': utf16('a.password=Zq03x\nb').subarray(0, -1),
    'logs/mixed.log': Buffer.concat([
      utf16('a\n'),
      Buffer.from('13:00:00 logging in with password=Zq04x\n'),
    ]),
    'logs/mixed-short.log': Buffer.concat([utf16('a\n'), Buffer.from('password=Zq05x!\n')]),
    // One byte of 不 is a carriage return.
    'logs/unmarked-le.log': Buffer.from('password=不Zq06x\n', 'utf16le'),
    'logs/unmarked-be.log': Buffer.from('password=不Zq07x\n', 'utf16le').swap16(),
    'logs/mixed-unmarked.log': Buffer.concat([Buffer.from('a\n'), utf16('password=不Zq08x\n')]),
  }
  const host = openHost({
    ...undecodable,
    'logs/a.log': 'got Zq01x Zq02x Zq03x',
    'logs/b.log': Buffer.from('zurück password=Zq09x', 'utf16le'),
  })
  const { stdout } = await host.report()
  for (const name of Object.keys(undecodable)) {
    expect(stdout).toContain(`Missing: ${host.at(name)}: the file is not valid UTF-`)
  }
  expect(await mustRun(['tar', '-tzf', host.archive])).not.toMatch(/site\.xml|zoo\.cfg|mixed/)
  expect(host.everything()).not.toMatch(PLANTED)
  expect(await host.read('b.log')).toBe('zurück password=[removed]')
  expect(await host.read('a.log')).toBe('got [removed] [removed] [removed]')
})

test('a bug report has the whole lines at the end of a large log in UTF-16', async () => {
  const host = openHost({ 'logs/a.log': utf16('вход password=Zq01x\n'.repeat(30_000)) })
  await host.report()
  const lines = (await host.read('a.log')).trim().split('\n')
  expect([...new Set(lines)]).toEqual(['[earlier lines are left out]', 'вход password=[removed]'])
})

test('a bug report has no comments, keytabs, password files, audit logs or targets of links', async () => {
  const host = openHost({
    'conf/hdfs.keytab': 'Zq01x',
    'conf/zk-auth.txt': 'Zq02x',
    'zk/fencing/agents.conf': 'a = Zq03x',
    'logs/hdfs-audit.log': 'Zq04x',
    'logs/zkfc.log': 'the login with Zq02x failed',
  })
  const parts = [
    property('dfs.namenode.keytab.file', host.at('conf/hdfs.keytab')),
    property('ha.zookeeper.auth', `@${host.at('conf/zk-auth.txt')}`),
    '<include href="zk-auth.txt"/><!-- log in with Zq05x -->',
  ]
  writeFileSync(host.at('conf/hdfs-site.xml'), site(...parts))
  symlinkSync(host.at('conf/hdfs.keytab'), host.at('logs/link.log'))
  expect((await host.report()).stdout).toContain('link.log: it is a symbolic link')
  expect(host.everything().match(PLANTED)).toBeNull()
  expect(await host.read('hdfs-site.xml')).toContain(parts[0])
})

test('a bug report describes a cluster that is down, and one whose configuration is broken', async () => {
  const [zk, ...ports] = await freePorts(7)
  const keys = [
    property('dfs.nameservices', 'prod'),
    property('dfs.ha.namenodes.prod', 'nn1,nn2'),
    property('ha.zookeeper.quorum', `127.0.0.1:${zk}`),
    ...['nn1', 'nn2'].flatMap(id => [
      property(`dfs.namenode.rpc-address.prod.${id}`, `127.0.0.1:${ports.pop()}`),
      property(`dfs.namenode.http-address.prod.${id}`, `127.0.0.1:${ports.pop()}`),
      property(`dfs.ha.zkfc.port.prod.${id}`, ports.pop()),
    ]),
    fencing('sshfence(hdfs)\nshell(baton fence agent)'),
  ]
  const down = openHost(hdfsSite(...keys))
  expect((await down.report(BATON)).rc).toBe(0)
  expect(JSON.parse(await down.read('status.json')).nameservices).toMatchObject([
    { nameservice: 'prod' },
  ])
  expect(await down.read('versions.txt')).toContain(process.version)

  const broken = openHost(hdfsSite(property('a', 'b & c'), ...keys))
  expect((await broken.report(BATON)).stdout).toContain(
    'hdfs-site.xml: not well-formed XML in line 2',
  )
  expect(await broken.read('check.txt')).toContain('a bare "&"')
  for (const key of keys) expect(broken.everything()).toContain(key)
})

test('a bug report keeps the end of a long log, and lists what it could not get', async () => {
  const host = openHost({ 'logs/a.log': `${'an early line\n'.repeat(200_000)}the last line\n` })
  await mustRun(['mkfifo', host.at('logs/pipe.log')])
  await host.report()
  expect(host.everything().length).toBeLessThan(1_100_000)
  expect(host.everything()).toContain('the last line')
  const contents = await host.read('contents.txt')
  expect(contents).toContain('pipe.log: it is not a regular file')
  expect(contents).toContain('hdfs-site.xml: it does not exist')
  expect(contents).toContain('journalctl (zkfc): the program is not installed')
})

test('a source that hangs is listed as missing after a minute', async () => {
  let nowMs = 0
  const collector = new Collector({}, { after: nodeClock.after.bind(nodeClock), now: () => nowMs })
  nowMs = 59_999
  await collector.attempt('a hung disk', () => new Promise(() => {}))
  expect(collector.missing).toEqual([{ source: 'a hung disk', why: 'it did not answer in time' }])
})

test('the archive is private, and replaces no file, not even one that appears meanwhile', async () => {
  const host = openHost({})
  await host.report()
  expect(statSync(host.archive).mode & 0o777).toBe(0o600)
  expect(await host.report()).toMatchObject({
    rc: 1,
    stderr: expect.stringContaining('exists already'),
  })

  const other = openHost({})
  expect((await other.report(['/bin/sh', '-c', `echo mine > ${other.archive}`])).rc).toBe(1)
  expect(readFileSync(other.archive, 'utf8')).toBe('mine\n')
})

test.runIf(process.platform === 'linux')(
  'the archive is written although the working and temporary directories are read-only, as in a pod',
  async () => {
    const { at } = openHost({})
    // Not even root can write to /proc/sys.
    const inPod = ['env', '-C', '/proc/sys', 'TMPDIR=/proc/sys', ...BATON, '--conf', at('conf')]
    const { archive } = JSON.parse(await mustRun([...inPod, 'bug-report', '--json']))
    onTestFinished(() => rmSync(archive))
    expect(await mustRun(['tar', '-tzf', archive])).toContain('versions.txt')
  },
  90_000,
)
