import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Configuration } from '@baton/hadoop'
import { expect, onTestFinished, test } from 'vitest'
import { run } from '../../test/test-io.ts'
import { clientWait } from './client-wait.ts'

const DEPLOY = join(import.meta.dirname, '../../../../deploy')
const PROVIDER = 'dfs.client.failover.proxy.provider.mycluster'
const PROVIDERS = 'org.apache.hadoop.hdfs.server.namenode.ha'

/** Runs a command with the sample configuration and these keys. */
function baton(command: string, keys: readonly string[] = []) {
  return run(['--conf', DEPLOY, ...keys.flatMap(key => ['-D', key]), ...command.split(' ')])
}

async function recommended(...keys: readonly string[]): Promise<Record<string, string>> {
  const { rc, stdout, stderr } = await baton('client-config --json', keys)
  expect({ rc, stderr }).toEqual({ rc: 0, stderr: '' })
  return JSON.parse(stdout)
}

test('client-config prints the addresses of the nameservice and no key of the servers', async () => {
  const settings = await recommended()
  expect(settings).toMatchObject({
    'fs.defaultFS': 'hdfs://mycluster',
    'dfs.nameservices': 'mycluster',
    'dfs.ha.namenodes.mycluster': 'nn1,nn2',
    'dfs.namenode.rpc-address.mycluster.nn1': 'nn1.example.com:8020',
    'dfs.namenode.rpc-address.mycluster.nn2': 'nn2.example.com:8020',
    [PROVIDER]: `${PROVIDERS}.ConfiguredFailoverProxyProvider`,
  })
  expect(Object.keys(settings).filter(key => /fencing|zookeeper|edits/.test(key))).toEqual([])
})

test('the XML is a site file with the same settings as the JSON, and a reason for each', async () => {
  const keys = ['hadoop.security.authentication=kerberos', 'dfs.namenode.kerberos.principal=a&<b>']
  const { stdout } = await baton('client-config', keys)
  const directory = mkdtempSync(join(tmpdir(), 'baton-client-config-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  writeFileSync(join(directory, 'hdfs-site.xml'), stdout)
  const settings = await recommended(...keys)
  expect(settings['dfs.namenode.kerberos.principal']).toBe('a&<b>')
  const again = await run(['--conf', directory, 'client-config'])
  expect(again).toEqual({ rc: 0, stdout, stderr: '' })
  const printed = [...stdout.matchAll(/<name>(.*)<\/name>\n.*\n *<description>.+<\/description>/g)]
  expect(printed.map(([, key]) => key)).toEqual(Object.keys(settings))
  expect(stdout).toMatch(/NOT FOR DAEMONS[^]*NOT FOR LONG CALLS/)
})

test.each([
  [10_000, '13500'],
  [4_000, '7500'],
  [1_000, '5000'],
])('with a session timeout of %d ms, a call times out after %s ms', async (sessionMs, value) => {
  const settings = await recommended(`ha.zookeeper.session-timeout.ms=${sessionMs}`)
  expect(settings['ipc.ping.interval']).toBe(value)
})

test.each([
  ['ObserverReadProxyProvider', 'ObserverReadProxyProvider'],
  ['RequestHedgingProxyProvider', 'ConfiguredFailoverProxyProvider'],
])('a cluster with %s gets %s', async (chosen, printed) => {
  const settings = await recommended(`${PROVIDER}=${PROVIDERS}.${chosen}`)
  expect(settings[PROVIDER]).toBe(`${PROVIDERS}.${printed}`)
})

test('client-config names a NameNode that has no address, and prints no settings', async () => {
  const ran = await baton('client-config', ['dfs.ha.namenodes.mycluster=nn1,nn2,nn3'])
  expect(ran).toMatchObject({ rc: 2, stdout: '' })
  expect(ran.stderr).toContain('dfs.namenode.rpc-address.mycluster.nn3 (not set)')
})

const RPC_TIMEOUT = 'ipc.client.rpc-timeout.ms'
const TCP_RETRIES = 'net.ipv4.tcp_retries2'

test.each([
  [{}, 15, 120_000, RPC_TIMEOUT],
  [{ [RPC_TIMEOUT]: '0' }, 15, 984_600, TCP_RETRIES],
  [{ [RPC_TIMEOUT]: '70000' }, 15, 120_000, RPC_TIMEOUT],
  [{ [RPC_TIMEOUT]: '70000', 'ipc.client.ping': 'false' }, 15, 70_000, RPC_TIMEOUT],
  [{ [RPC_TIMEOUT]: '5000' }, 15, 36_500, RPC_TIMEOUT],
  [{}, 5, 72_600, TCP_RETRIES],
  [{ 'ipc.ping.interval': '1000' }, 5, 13_600, TCP_RETRIES],
])('a client with %j and tcp_retries2=%d waits %d ms', (keys, tcpRetries, waitMs, limitedBy) => {
  const all = { 'dfs.ha.namenodes.a': 'nn1,nn2', ...keys }
  const conf = Configuration.fromEntries(Object.entries(all))
  expect(clientWait(conf, 'a', tcpRetries)).toMatchObject({ waitMs, limitedBy })
})

test.each([15, 5, 3])(
  'the recommended settings keep the estimate for three NameNodes within 15 s at tcp_retries2=%d',
  async tcpRetries => {
    const all = { ...(await recommended()), 'dfs.ha.namenodes.mycluster': 'nn1,nn2,nn3' }
    const wait = clientWait(Configuration.fromEntries(Object.entries(all)), 'mycluster', tcpRetries)
    expect(Math.max(wait.waitMs, wait.beforeHadoop34Ms)).toBeLessThanOrEqual(15_000)
  },
)

test('baton check says how long clients wait, and the advice does not change its exit code', async () => {
  const fencing = [
    'dfs.ha.fencing.methods=shell(/bin/false)',
    'dfs.ha.fencing.ssh.private-key-files=',
  ]
  const check = (key: string) => baton('check --offline', [...fencing, key])
  const usual = await check(`${RPC_TIMEOUT}=20000`)
  expect(usual.stdout).toMatch(/clients of mycluster[^]* wait up to \d+[^]*baton client-config/)
  const unreadable = await check('dfs.client.failover.sleep.max.millis=soon')
  expect(unreadable.stdout).toMatch(
    /is unknown: dfs\.client\.failover\.sleep\.max\.millis = "soon"/,
  )
  expect([usual.rc, unreadable.rc]).toEqual([0, 0])
})
