import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Configuration } from '@baton/hadoop'
import { expect, onTestFinished, test } from 'vitest'
import { run } from '../../test/test-io.ts'
import { applyRules, CLIENT_RULES, clientWait } from '@baton/diagnosis/check'

const SAMPLES = join(import.meta.dirname, '../../../../deploy/conf')
const PROVIDER = 'dfs.client.failover.proxy.provider.mycluster'
const PROVIDERS = 'org.apache.hadoop.hdfs.server.namenode.ha'
const RPC_TIMEOUT = 'ipc.client.rpc-timeout.ms'
const TCP_RETRIES = 'net.ipv4.tcp_retries2'
const WRITE_TIMEOUT = 'dfs.qjournal.write-txns.timeout.ms'
const FENCING = [
  'dfs.ha.fencing.methods=shell(/bin/false)',
  'dfs.ha.fencing.ssh.private-key-files=',
]

const pairs = keys => Object.entries(keys).map(pair => pair.join('='))

/** Runs a command with the sample configuration and these keys. */
function baton(command: string, keys: readonly string[] = []) {
  return run(['--conf', SAMPLES, ...keys.flatMap(key => ['-D', key]), ...command.split(' ')])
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

test('the settings of one nameservice do not hide the others from a client', async () => {
  const { stdout } = await baton('client-config -ns mycluster --json', [
    'dfs.nameservices=other,mycluster',
  ])
  expect(JSON.parse(stdout)['dfs.nameservices']).toBe('other,mycluster')
})

test('no reason promises an order of the NameNodes, which Hadoop 3.4 shuffles', async () => {
  expect((await baton('client-config')).stdout).not.toMatch(/\border\b/)
})

test('--fast says what pods need before its first step', async () => {
  const { stderr } = await baton('client-config --fast')
  expect(stderr).toMatch(/allowedUnsafeSysctls[^]*^1\. /m)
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
  expect((await run(['--conf', directory, 'check', '--client'])).rc).toBe(0)
  const printed = [...stdout.matchAll(/<name>(.*)<\/name>\n.*\n *<description>.+<\/description>/g)]
  expect(printed.map(([, key]) => key)).toEqual(Object.keys(settings))
})

test('the default settings shorten no timeout of a call, and say what a shorter wait needs', async () => {
  const settings = await recommended()
  expect(settings).toMatchObject({ 'ipc.client.ping': 'true', 'ipc.ping.interval': '60000' })
  expect(Object.keys(settings)).not.toContain(RPC_TIMEOUT)
  const text = (await baton('client-config')).stdout.replaceAll(/\s+/g, ' ')
  expect(text).toMatch(
    /waits for 2 minutes.*14 s needs the sysctl net.ipv4.tcp_retries2=5.*write-txns/,
  )
})

test.each([
  [10_000, 5, '12000', 15_000],
  [4_000, 4, '6000', 7_000],
  [20_000, 6, undefined, 27_000],
])(
  'with a session timeout of %d ms, --fast asks for tcp_retries2=%d and the write timeout %s, and prints the risks',
  async (sessionMs, tcpRetries, writeTimeout, waitMsMax) => {
    const keys = { 'ha.zookeeper.session-timeout.ms': String(sessionMs) }
    const { stdout, stderr } = await baton('client-config --fast --json', pairs(keys))
    expect(stderr).toContain(`${TCP_RETRIES}=${tcpRetries}`)
    expect(/write-txns.timeout.ms=(\d+)/.exec(stderr)?.[1]).toBe(writeTimeout)
    expect(stderr).toMatch(/^RISK: [^]*hdfs:\/\/host:8020/m)
    const all = { ...JSON.parse(stdout), ...keys, [WRITE_TIMEOUT]: writeTimeout ?? '20000' }
    const conf = Configuration.fromEntries(Object.entries(all))
    expect(clientWait(conf, 'mycluster', tcpRetries).waitMs).toBeLessThanOrEqual(waitMsMax)
    expect(applyRules(CLIENT_RULES, { conf, tcpRetries })).toEqual([])
  },
)

test.each([
  `${PROVIDER}=${PROVIDERS}.ObserverReadProxyProvider`,
  'dfs.namenode.enable.retrycache=false',
  'dfs.namenode.retrycache.expirytime.millis=60000',
])("with %s, clients keep Hadoop's number of attempts", async key => {
  const keys = Object.keys(await recommended(key))
  expect(keys.filter(each => /attempts|sleep|connect/.test(each))).toEqual([])
  expect((await baton('client-config', [key])).stdout).toContain('Leave the retries')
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

test.each([
  [{}, 14_000],
  [{ [RPC_TIMEOUT]: '0' }, 14_000],
  [{ 'dfs.ha.namenodes.a': 'nn1,nn2,nn3' }, 15_500],
  [{ 'ha.zookeeper.session-timeout.ms': '4000' }, 8_000],
])('with the agent, a client with %j waits %d ms', (keys, withAgentMs) => {
  const all = { 'dfs.ha.namenodes.a': 'nn1,nn2', ...keys }
  const conf = Configuration.fromEntries(Object.entries(all))
  expect(clientWait(conf, 'a', 15)).toMatchObject({ withAgentMs })
})

test('baton check warns about the short timeout that client-config once printed, and not about its output', async () => {
  const old = { 'ipc.client.ping': 'false', 'ipc.ping.interval': '13500', [RPC_TIMEOUT]: '0' }
  const check = keys => baton('check --client --json', pairs(keys))
  const { rc, stdout } = await check(old)
  expect(rc).toBe(1)
  expect(JSON.parse(stdout).findings).toContainEqual(
    expect.objectContaining({
      rule: 'client-timeout-short',
      remedy: expect.stringContaining('ipc.client.ping=true'),
    }),
  )
  expect((await check({ ...old, ...(await recommended()) })).rc).toBe(0)
})

test.each([
  [{ [RPC_TIMEOUT]: '15000' }, 15, ['client-timeout-short']],
  [{ [WRITE_TIMEOUT]: '120000' }, 15, ['client-timeout-short']],
  [{ 'ipc.ping.interval': '1000' }, 5, ['client-gives-up-early']],
  [{ 'ipc.ping.interval': '1000' }, 15, []],
  [{ 'dfs.client.failover.max.attempts': '2000' }, 15, ['client-retries-too-long']],
  [{}, 5, ['client-gives-up-early']],
])('a client with %j and tcp_retries2=%d gets the warnings %j', (keys, tcpRetries, rules) => {
  const conf = Configuration.fromEntries(Object.entries(keys))
  expect(applyRules(CLIENT_RULES, { conf, tcpRetries }).map(({ rule }) => rule)).toEqual(rules)
})

test('baton check says how long clients wait, and the advice does not change its exit code', async () => {
  const check = (key: string) => baton('check --offline', [...FENCING, key])
  const usual = await check(`${RPC_TIMEOUT}=90000`)
  expect(usual.stdout).toMatch(/clients of mycluster[^]* wait up to \d+[^]*client-agent[^]*14\.0 s/)
  const unreadable = await check('dfs.client.failover.sleep.base.millis=soon')
  expect(unreadable.stdout).toMatch(
    /is unknown: dfs\.client\.failover\.sleep\.base\.millis = "soon"/,
  )
  expect([usual.rc, unreadable.rc]).toEqual([0, 0])
})
