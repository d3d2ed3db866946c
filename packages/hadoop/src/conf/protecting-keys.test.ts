import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { Configuration, requireOffered } from './index.ts'
import type { Surface } from './index.ts'
import { NAMED_SETTINGS } from './hadoop-settings.ts'
import { filesDisk } from '../../test/conf/files-disk.ts'

type Entries = Readonly<Record<string, string>>

/** Returns the errors and warnings for a configuration, as the operator sees them. */
async function judge(surfaces: readonly Surface[], entries: Entries): Promise<string[]> {
  const said: string[] = []
  const warn = (text: string): void => void said.push(`warned: ${text}`)
  const overrides = Object.entries(entries)
  const conf = await Configuration.load({ disk: filesDisk({}), env: {}, overrides, warn })
  try {
    requireOffered(conf, surfaces)
  } catch (error) {
    said.push(...(error as Error).message.split('\n').map(text => `refused: ${text}`))
  }
  return said
}

const KERBEROS = { 'hadoop.security.authentication': 'Kerberos' }
const SPNEGO = { 'hadoop.http.authentication.type': 'kerberos' }
const AUTHENTICATED = {
  'hadoop.http.filter.initializers': 'org.apache.hadoop.security.AuthenticationFilterInitializer',
}

test.each<[Surface, Entries, RegExp]>([
  ['standIn', { 'hadoop.security.authentication': 'kerberos' }, /refused.*"kerberos" \(-D\)/],
  ['standIn', { 'hadoop.security.authentication': '' }, /refused.*authentication/],
  ['standIn', { 'hadoop.rpc.protection': 'privacy' }, /refused.*"privacy"/],
  ['standIn', { 'hadoop.rpc.protection': 'authentication,integrity' }, /refused.*need Kerberos/],
  ['standIn', { 'hadoop.rpc.protection': 'nonsense' }, /refused.*expected authentication/],
  ['rpc', { 'hadoop.security.authentication': 'kerberoz' }, /refused.*simple or kerberos/],
  ['rpc', { 'hadoop.rpc.protection': 'privacy' }, /refused.*need Kerberos/],
  [
    'rpc',
    { ...KERBEROS, 'hadoop.security.saslproperties.resolver.class': 'org.example.Resolver' },
    /warned.*only hadoop\.rpc\.protection applies/,
  ],
  ['standIn', { 'hadoop.security.authorization': 'true' }, /refused.*has no ACLs/],
  ['rpcServer', { 'hadoop.security.authorization': 'ture' }, /refused.*expected true or false/],
  [
    'rpcServer',
    { 'security.zkfc.protocol.acl': 'hdfs', 'security.zkfc.protocol.hosts': '192.0.2.1' },
    /warned: security\.zkfc\.protocol\.acl.*no effect without.*also security\.zkfc\.protocol\.hosts/,
  ],
  [
    'rpcServer',
    {
      'hadoop.security.group.mapping': 'org.apache.hadoop.security.LdapGroupsMapping',
      'dfs.cluster.administrators': 'hdfs admins',
    },
    /warned.*groups in dfs.cluster.administrators.*on this host instead(?!.*blocked)/,
  ],
  [
    'rpcServer',
    {
      'hadoop.security.authorization': 'true',
      'hadoop.security.group.mapping': 'com.example.ShellBasedUnixGroupsMapping',
      'security.zkfc.protocol.acl.blocked': ' guests',
    },
    /warned.*acl\.blocked.*admits only its own user.*static\.mapping\.overrides/,
  ],
  ['webServer', { ...SPNEGO, ...AUTHENTICATED }, /refused.*read the edit log/],
  ['webServer', SPNEGO, /warned.*no effect without.*as in Hadoop/],
  [
    'webServer',
    { 'hadoop.http.authentication.simple.anonymous.allowed': 'false' },
    /warned.*still allows anonymous requests/,
  ],
  [
    'webServer',
    { 'hadoop.http.filter.initializers': 'org.apache.hadoop.http.lib.X, com.example.Login' },
    /refused.*com\.example\.Login is a Java class/,
  ],
])(
  'the security check for "%s" reports the unsupported setting %j',
  async (surface, entries, message) => {
    const [said = '', ...more] = await judge([surface], entries)
    expect(said).toMatch(message)
    expect(more).toEqual([])
  },
)

const ALL: readonly Surface[] = ['standIn', 'rpcServer', 'webServer']

test.each<[Entries]>([
  [{}],
  [{ 'hadoop.security.authentication': ' SIMPLE ', 'hadoop.rpc.protection': 'authentication' }],
  [{ 'hadoop.http.authentication.type': 'simple', 'hadoop.security.authorization': 'false' }],
  [{ 'hadoop.http.filter.initializers': 'org.apache.hadoop.http.lib.StaticUserWebFilter' }],
])('the check of security settings accepts %j without an error or warning', async entries => {
  expect(await judge(ALL, entries)).toEqual([])
})

test('the check of security settings accepts Kerberos with RPC privacy and SPNEGO', async () => {
  const entries = { ...KERBEROS, ...SPNEGO, ...AUTHENTICATED, 'hadoop.rpc.protection': 'privacy' }
  expect(await judge(['rpc', 'rpcServer', 'webServer'], entries)).toEqual([])
})

test('the check of security settings reports all unsupported settings at once', async () => {
  const entries = { 'hadoop.rpc.protection': 'x', 'hadoop.security.authentication': 'kerberos' }
  expect(await judge(ALL, entries)).toHaveLength(2)
})

test('a pattern for sensitive keys that cannot be translated is refused, and hides every value', async () => {
  const entries = { 'hadoop.security.sensitive-config-keys': '\\p{IsLatin}+$', 'my.pin': '1234' }
  expect(await judge(['rpc'], entries)).toEqual([expect.stringContaining('has "\\p{IsLatin}"')])
  const conf = Configuration.fromEntries(Object.entries(entries))
  expect(conf.describe('my.pin', 'bad')).toContain('(hidden)')
})

test('messages hide the values of well-known secret keys and of keys that the operator marks as sensitive', () => {
  const conf = Configuration.fromEntries([
    ['hadoop.security.sensitive-config-keys', 'secret$, (?i)\\A\\QMY.pin\\E'],
    ['my.pin.code', '1234'],
    ['baton.events.redis.url', 'redis://u:1234@h'],
    ['baton.zkfc.notify', 'https://u:1234@h/hook'],
    ['ha.zookeeper.auth', 'digest:u:1234'],
  ])
  for (const key of [
    'my.pin.code',
    'baton.zkfc.notify',
    'baton.events.redis.url',
    'ha.zookeeper.auth',
  ]) {
    expect(conf.describe(key, 'bad')).toContain('(hidden)')
  }
})

/**
 * Turns each key-like string in a source file into a pattern. Constants in template strings are
 * substituted, and other interpolations match anything.
 */
function textsOf(file: string): readonly RegExp[] {
  const source = readFileSync(file, 'utf8')
  const constants = new Map(
    [...source.matchAll(/^(?:export )?const (\w+) = '([^']+)'/gm)].map(([, name, text]) => [
      name,
      text,
    ]),
  )
  const texts = [...source.matchAll(/'([^'\n]+)'|`([^`\n]+)`/g)].map(([, plain, template]) =>
    (plain ?? template ?? '').replace(/\$\{(\w+)\}/g, (all, name) => constants.get(name) ?? all),
  )
  return texts
    .filter(text => /^[a-z]+\.(?! )/.test(text))
    .map(text => text.split(/\$\{.*?\}/).map(part => part.replaceAll('.', '\\.')))
    .map(parts => new RegExp(`^${parts.join('[\\w.-]+')}$`))
}

test('every key in NAMED_SETTINGS is read by some source file', () => {
  const packages = fileURLToPath(new URL('../../..', import.meta.url))
  const lists = /[/](?:gen[/].*|dist[/].*|hadoop-settings|protecting-keys|[^/]*\.test)\.ts$/
  const texts = readdirSync(packages, { recursive: true, encoding: 'utf8' })
    .filter(file => /^[^/]+[/]src[/].*\.ts$/.test(file) && !lists.test(file))
    .flatMap(file => textsOf(join(packages, file)))
  const keys = NAMED_SETTINGS.map(({ key }) => key)
  expect(keys.filter(key => !texts.some(text => text.test(key)))).toEqual([])
})

test('the ACLs come from the file that -Dhadoop.policy.file names, or else from the usual one', async () => {
  const xml = (name, value) =>
    `<configuration><property name="${name}" value="${value}"/></configuration>`
  const key = 'security.zkfc.protocol.acl'
  const disk = filesDisk({
    '/conf/core-site.xml': xml('hadoop.security.authorization', 'true'),
    '/conf/hadoop-policy.xml': xml(key, 'usual'),
    '/conf/strict.xml': xml(key, 'strict'),
  })
  const read = async name => {
    const said = []
    const env = { HADOOP_OPTS: `-Xmx1g -Dhadoop.policy.file=${name}` }
    const conf = await Configuration.load({
      directory: '/conf',
      disk,
      env,
      warn: t => said.push(t),
    })
    return [conf.get(key), ...said]
  }
  expect(await read('hadoop-policy.xml')).toEqual(['usual'])
  expect(await read('strict.xml')).toEqual(['strict'])
  expect(await read('none.xml')).toEqual(['usual', expect.stringMatching(/none.xml.*not exist/)])
})
