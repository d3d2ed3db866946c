import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { applyRules, CLIENT_RULES, SITE_RULES } from '@baton/diagnosis/check'
import { Configuration } from '@baton/hadoop'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { javaCommand } from '../../../support/java.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'

/* Makes one mistake at a time in a good site, and compares the verdicts of Hadoop and `baton check`. */
const EDITS = 'dfs.namenode.shared.edits.dir'
const GOOD = {
  'fs.defaultFS': 'hdfs://sales',
  'dfs.nameservices': 'sales',
  'dfs.ha.namenodes.sales': 'nn1,nn2',
  'dfs.namenode.rpc-address.sales.nn1': 'host1:8020',
  'dfs.namenode.rpc-address.sales.nn2': 'host2:8020',
  'dfs.namenode.servicerpc-address.sales.nn1': 'host1:8022',
  'dfs.namenode.servicerpc-address.sales.nn2': 'host2:8022',
  'dfs.namenode.lifeline.rpc-address.sales.nn1': 'host1:8050',
  'dfs.namenode.http-address.sales.nn1': 'host1:9870',
  'dfs.namenode.http-address.sales.nn2': 'host2:9870',
  [EDITS]: 'qjournal://host1:8485;host2:8485;host3:8485/sales',
  'dfs.http.policy': 'HTTP_ONLY',
  'dfs.client.failover.proxy.provider.sales':
    'org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider',
  'dfs.ha.fencing.methods': 'sshfence',
}
const HOSTS = ['host_1', '-host1', 'host1-', 'host1.2a', 'host1.', '1host', 'HOST1', 'a-b.example']
const REPLACEMENTS = [
  ...HOSTS.map(host => [/host\d/, host]),
  ...[',', ', ', '; ', ';\n', ' ', ';;', ';'].map(separator => [/[,;]/, separator]),
  ...['', ':', ':port', ':99999', ': 80', '：80'].map(port => [/:\d+/, port]),
  ...[':/', '//', ':///', '://\n'].map(slashes => ['://', slashes]),
  ...['/', ',', ';', ' ', '\n', '\u00a0', '/more', ':9000'].map(end => [/$/, end]),
  ...['', '/', '/.sales', ';/sales', '/Sales', '/sale', '/sa_les'].map(end => [/\/sales$/, end]),
  ...['hfds', 'hdfs', 'HDFS', 'file'].map(scheme => [/^\w+(?=:\/)/, scheme]),
  ...['file:///', 'local', '/data'].map(value => [/^hdfs:.*/, value]),
  [/^\w+:\/\//, ''],
  [/^(?=host)/, 'hdfs://'],
  [/^/, '\n  '],
  [/.*/, '"$&"'],
  ['qjournal', 'qjournl'],
  [/^org.*\./, ''],
  ['Failover', 'FailOver'],
  ['_ONLY', ''],
]

function listMistakes() {
  const sites = Object.entries(GOOD).flatMap(([key, value]) => {
    const others = Object.fromEntries(Object.entries(GOOD).filter(([name]) => name !== key))
    const values = new Set(REPLACEMENTS.map(([part, by]) => value.replace(part, by)))
    values.delete(value)
    const names = [key.replace(/.$/, last => last.toUpperCase() + 'x'), key.toLowerCase()]
    return [
      ...[...values].map(other => [`${key}=${other}`, { ...others, [key]: other }]),
      ...names.map(name => [`${key} as ${name}`, { ...others, [name]: value }]),
      [`without ${key}`, others],
    ]
  })
  const renamed = JSON.parse(JSON.stringify(GOOD).replaceAll('sales', 'my_sales'))
  return [['no mistake', GOOD], ['the nameservice my_sales', renamed], ...sites]
}

async function askHadoop(sites) {
  const { path, remove } = temporaryDirectory('site-mistakes')
  onTestFinished(remove)
  // This file replaces the DNS.
  const hosts = join(path, 'hosts')
  const names = ['host1', 'host2', 'host3', 'localhost', ...HOSTS]
  writeFileSync(hosts, names.map((name, at) => `127.0.0.${at + 1} ${name}\n`).join(''))
  const program = join(ROOT, 'test/real/peers/java/SiteMistakes.java')
  const [java, ...words] = javaCommand('hadoop', program)
  const encode = site => Object.entries(site).map(pair => encodeURIComponent(pair.join('=')))
  const input = sites.map(site => encode(site).join(' ')).join('\n')
  const { stdout } = await execa(java, [`-Djdk.net.hosts.file=${hosts}`, ...words], { input })
  return stdout.split('\n').map(line => line.split(' ').map(word => word === 'true'))
}

test('baton check reports each mistake that a NameNode or a client refuses', async () => {
  const mistakes = listMistakes()
  const verdicts = await askHadoop(mistakes.map(([, site]) => site))
  expect(verdicts).toHaveLength(mistakes.length)
  expect(verdicts[0]).toEqual([true, true])

  const differences = mistakes.flatMap(([name, site], at) => {
    const [starts, connects] = verdicts[at]
    const conf = Configuration.fromEntries(Object.entries(site))
    const ofClient = applyRules(CLIENT_RULES, { conf, tcpRetries: 15, isClient: true })
    const found = [...applyRules(SITE_RULES, { conf, directory: '/conf' }), ...ofClient]
    const has = (...rules) => found.some(({ rule }) => rules.includes(rule))
    const wrong = [
      !starts && !found.some(({ severity }) => severity === 'error') && 'a NameNode refuses',
      !connects && ofClient.length === 0 && 'a client refuses',
      starts && has('namenode-refuses') && 'a NameNode accepts',
      connects &&
        has('client-refuses', 'client-refuses-address', 'default-file-system') &&
        'a client accepts',
    ]
    return wrong.filter(Boolean).map(what => `${what} ${JSON.stringify(name)}`)
  })
  expect(differences).toEqual([])
})
