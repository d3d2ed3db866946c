import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DiskError } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { MemoryDisk } from '../../test/storage/memory-disk.ts'
import { readZooCfg } from './read-zoo-cfg.ts'

const { disk } = createNodeRuntime()
let directory = ''
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'baton-zoo-cfg-'))
})
afterEach(() => rm(directory, { recursive: true }))

const write = (name: string, content: string | Uint8Array): Promise<void> =>
  writeFile(join(directory, name), content)

test('the quorum configuration is read from a dynamic file that ZooKeeper wrote', async () => {
  const list = join(directory, 'zoo.cfg.dynamic.10000000a')
  const server = (sid: number): string =>
    `server.${sid}=zk${sid}:2888:3888:participant;0.0.0.0:2181\n`
  await write('zoo.cfg.dynamic.10000000a', [1, 2, 3].map(server).join(''))
  await write('myid', '2\n')
  const text = `dataDir=${directory}\ninitLimit=5\nsyncLimit=2\ndynamicConfigFile=`
  await write('zoo.cfg', `${text}${list}\n`)
  const { clientAddress, quorum } = await readZooCfg(disk, join(directory, 'zoo.cfg'))
  expect(clientAddress).toEqual({ host: '0.0.0.0', port: 2181 })
  expect([quorum?.myId, quorum?.verifier.voters.size]).toEqual([2, 3])
  expect(quorum?.verifier.text).toContain('version=10000000a')

  await write('zoo.cfg', `${text}/none\nserver.1=a:1:2\n`)
  await expect(readZooCfg(disk, join(directory, 'zoo.cfg'))).rejects.toThrow(
    'line 4: dynamicConfigFile=/none: no such file',
  )
  await write('zoo.cfg', `${text}/dev/null\n`)
  await expect(readZooCfg(disk, join(directory, 'zoo.cfg'))).rejects.toThrow('no regular file')
  await write('zoo.cfg', `${text}${list}\nserver.1=a:1:2\n`)
  await expect(readZooCfg(disk, join(directory, 'zoo.cfg'))).rejects.toThrow('not in both')
})

test('if the dynamic configuration file is empty, the error or warning says that it has no server.N line', async () => {
  const list = join(directory, 'zoo.cfg.dynamic')
  const read = () => readZooCfg(disk, join(directory, 'zoo.cfg'))
  await write('zoo.cfg.dynamic', '')
  await write('zoo.cfg', `dataDir=/data\ndynamicConfigFile=${list}\n`)
  await expect(read()).rejects.toThrow(`line 2: dynamicConfigFile=${list}: this file contains no`)
  await write('zoo.cfg', `dataDir=/data\nclientPort=2181\ndynamicConfigFile=${list}\n`)
  expect((await read()).warnings[0]).toContain('no server.N line, so the server is standalone')
})

test('JVM flags are read from the environment and from java.env', async () => {
  await write('zoo.cfg', 'dataDir=/data\nclientPort=2181\n')
  await write('java.env', 'export SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Dzookeeper.skipACL=yes"\n')
  const environment = { SERVER_JVMFLAGS: '-Xmx1g -Djute.maxbuffer=0x400000' }
  const config = await readZooCfg(disk, join(directory, 'zoo.cfg'), { environment })
  expect([config.skipAcl, config.frameBytesMax]).toEqual([true, 0x40_0000])
})

test('the SASL credentials are read from the JAAS file that a JVM flag names', async () => {
  const jaas = join(directory, 'jaas.conf')
  const read = (...lines: readonly string[]) =>
    write('zoo.cfg', ['dataDir=/data', 'clientPort=2181', ...lines].join('\n')).then(() =>
      readZooCfg(disk, join(directory, 'zoo.cfg')),
    )
  await write('java.env', `SERVER_JVMFLAGS="-Djava.security.auth.login.config=${jaas}"\n`)
  await expect(read()).rejects.toThrow('jaas.conf: no such file')
  await write('jaas.conf', 'Server { x.DigestLoginModule required user_super=a user_bob=b; };')
  const { auth } = await read('SASLAuthenticationProvider.superPassword=c')
  const passwords = new Map([
    ['super', 'c'],
    ['bob', 'b'],
  ])
  expect(auth.sasl).toEqual({ kind: 'digest', passwords })
  await expect(read('sasl.serverconfig=Other')).rejects.toThrow('has no section "Other"')
  await write('jaas.conf', 'Client { x.DigestLoginModule required username=a password=b; };')
  expect((await read()).auth.sasl).toBeUndefined()
})

const TEXT = 'dataDir=/data\nadmin.commandURL=/d\u00e4ta\nclientPort=2181\n'

test.each([
  ['UTF-8 with a byte order mark', Buffer.from(`\ufeff${TEXT}`)],
  ['little-endian UTF-16', Buffer.from(`\ufeff${TEXT}`, 'utf16le')],
  ['big-endian UTF-16', Buffer.from(`\ufeff${TEXT}`, 'utf16le').swap16()],
  ['Latin-1', Buffer.from(TEXT, 'latin1')],
  ['Latin-1 after the mark of UTF-8', Buffer.from(`\xef\xbb\xbf${TEXT}`, 'latin1')],
  ['the Windows format with CRLF line ends', Buffer.from(TEXT.replaceAll('\n', '\r\n'))],
])('a zoo.cfg in %s is read correctly', async (_, bytes) => {
  await write('zoo.cfg', bytes)
  const { dataDir, adminUrl, clientAddress } = await readZooCfg(disk, join(directory, 'zoo.cfg'))
  expect([dataDir, adminUrl, clientAddress.port]).toEqual(['/data', '/d\u00e4ta', 2181])
})

test('an inspection command, which does not run java.env, can still read a zoo.cfg that depends on JVM flags from that script', async () => {
  await write('zoo.cfg', 'dataDir=/data\nclientPort=2181\nsecureClientPort=2281\n')
  await write('java.env', '. "$ZOOCFGDIR/key-stores.sh"\n')
  const { dataDir, warnings } = await readZooCfg(disk, join(directory, 'zoo.cfg'))
  expect(dataDir).toBe('/data')
  expect(warnings[0]).toContain('java.env line 1 is not a plain assignment')
})

test("JVM flags in Debian's /etc/default/zookeeper cause a warning, because the server does not read that file", async () => {
  const memory = Object.assign(new MemoryDisk(), { realPath: async (path: string) => path })
  const warningsWith = async (defaults: string) => {
    memory.files.set('/etc/default/zookeeper', Buffer.from(defaults))
    return (await readZooCfg(memory, '/c/zoo.cfg')).warnings
  }
  memory.files.set('/c/zoo.cfg', Buffer.from('dataDir=/d\nclientPort=2181\nclientPortAddress=::'))
  memory.files.set('/c/environment', Buffer.from('JAVA_OPTS=""\n'))
  expect(await warningsWith('#JAVA_OPTS=""\n')).toEqual([])
  const warnings = await warningsWith('# ours\nJAVA_OPTS=-Dzookeeper.ssl.keyStore.password=secret')
  expect(warnings).toEqual([
    expect.stringContaining('/etc/default/zookeeper line 2 sets JVM flags'),
  ])
  expect(warnings.join()).not.toContain('secret')
})

test('a file named environment that belongs to another program does not stop the server', async () => {
  await write('zoo.cfg', 'dataDir=/data\nclientPort=2181\nclientPortAddress=::\n')
  await write('environment', 'GREETING=not (a shell) word\n')
  const file = join(directory, 'zoo.cfg')
  expect((await readZooCfg(disk, file)).warnings).toEqual([])
  const open = (path, ...more) =>
    path.endsWith('/environment')
      ? Promise.reject(new DiskError('EACCES', path, 'permission denied'))
      : disk.open(path, ...more)
  const forbidding = { stat: path => disk.stat(path), open }
  expect((await readZooCfg(forbidding, file)).warnings).toEqual([
    expect.stringContaining('environment cannot be read (EACCES)'),
  ])
})

test('a placeholder in the JAAS file stands for a JVM flag, a line of zoo.cfg, or a -D option', async () => {
  const flags = `-Djava.security.auth.login.config=${join(directory, 'jaas.conf')} -Da=1 -Dc=0`
  await write('zoo.cfg', 'dataDir=/data\nclientPort=2181\nb=2')
  await write(
    'jaas.conf',
    'Server { x.DigestLoginModule required user_bob="${a}${zookeeper.b}${c}"; };',
  )
  const options = { environment: { SERVER_JVMFLAGS: flags }, overrides: [['c', '3']] }
  const { auth } = await readZooCfg(disk, join(directory, 'zoo.cfg'), options)
  expect(auth.sasl.passwords.get('bob')).toBe('123')
})

const KEY_STORE = 'ssl.keyStore.location=/k.jks\nssl.clientAuth=none\n'

async function readAsServer2(ports: string, more: string) {
  const servers = `server.1=a:1:2;;3381\nserver.2=b:1:2${ports}\nserver.3=c:1:2;;3381`
  await write('myid', '2')
  await write('zoo.cfg', `dataDir=${directory}\ninitLimit=5\nsyncLimit=5\n${servers}\n${more}`)
  return readZooCfg(disk, join(directory, 'zoo.cfg'))
}

test.each([
  [';2181', '', 2181, { secureClientPort: -1, clients: undefined }],
  [';2181;2281', KEY_STORE, 2181, { secureClientPort: 2281, secureClientHost: undefined }],
  [';2181;tls:2281', KEY_STORE, 2181, { secureClientHost: 'tls', isSecureOnly: false }],
  [';2181;0.0.0.0:2281', `${KEY_STORE}secureClientPortAddress=x`, 2181, { secureClientHost: 'x' }],
  [';;2281', KEY_STORE, 2281, { isSecureOnly: true }],
  [';;2281', `${KEY_STORE}clientPort=2181`, 2181, { secureClientPort: 2281, isSecureOnly: false }],
])("only the server's own line decides on its TLS port: %s", async (ports, more, port, tls) => {
  expect(await readAsServer2(ports, more)).toMatchObject({ clientAddress: { port }, tls })
})

test.each([
  ['ssl.keyStore.location is missing', ''],
  ['ssl.ocsp', `${KEY_STORE}ssl.ocsp=true`],
  ['secureClientPort says 1 and', `${KEY_STORE}secureClientPort=1`],
  ['secureClientPortAddress says x and', `${KEY_STORE}secureClientPortAddress=x`],
])('a TLS port in a server line is refused with "%s"', async (message, more) => {
  await expect(readAsServer2(';2181;b:2281', more)).rejects.toThrow(message)
})

test.each([
  ['12', 43_200_000],
  ['12h', 43_200_000],
  ['1D', 86_400_000],
  ['30m', 1_800_000],
  ['5s', 5000],
  ['500MS', 500],
  ['1w', expect.stringContaining('autopurge.purgeInterval=1w')],
])('autopurge.purgeInterval=%s is read as by ZooKeeper 3.10', async (value, expected) => {
  await write('zoo.cfg', `dataDir=/data\nclientPort=2181\nautopurge.purgeInterval=${value}`)
  const read = readZooCfg(disk, join(directory, 'zoo.cfg'))
  expect(await read.then(config => config.purgeIntervalMs, String)).toEqual(expected)
})

test('fips-mode=true does not go together with passwords in the JAAS file', async () => {
  await write(
    'jaas.conf',
    'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_a="b"; };',
  )
  const text = `dataDir=/d\nclientPort=1\njava.security.auth.login.config=${directory}/jaas.conf\n`
  await write('zoo.cfg', `${text}fips-mode=true`)
  await expect(readZooCfg(disk, join(directory, 'zoo.cfg'))).rejects.toThrow('forbids DIGEST-MD5')
})
