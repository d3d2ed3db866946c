import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { HADOOP_SETTINGS } from '@baton/hadoop'
import { beforeAll, expect, test } from 'vitest'
import { isNamedBy, SWITCHES } from '../../../../packages/hadoop/src/conf/protecting-keys.ts'
import { parseXml } from '../../../../packages/hadoop/src/conf/xml-document.ts'
import { jarsOf } from '../../../support/java.ts'

/** These keys only configure details. They protect nothing unless one of `SWITCHES` is on. */
const DETAILS: readonly string[] = [
  'dfs.journalnode.kerberos.*',
  'dfs.journalnode.keytab.file',
  'dfs.web.authentication.*',
  'hadoop.http.authentication.*',
  'hadoop.kerberos.*',
  'hadoop.security.auth_to_local*',
  'hadoop.security.dns.*',
  'hadoop.security.group.mapping.*',
  'hadoop.security.groups.*',
  'hadoop.security.hostname.cache.*',
  'hadoop.security.impersonation.provider.class',
  'hadoop.security.instrumentation.requires.admin',
  'hadoop.security.kerberos.*',
  'hadoop.security.sasl.*',
  'hadoop.security.saslproperties.*',
  'hadoop.security.service.user.name.key',
  'ipc.client.fallback-to-simple-auth-allowed',
]

/** These keys belong to programs that Baton does not replace, so Hadoop itself enforces them. */
const ELSEWHERE: readonly string[] = [
  'adl.*',
  'datanode.*',
  'fs.*',
  'hadoop.registry.*',
  'nfs.*',
  'dfs.balancer.*',
  'dfs.block.*',
  'dfs.client.*',
  'dfs.data.transfer.*',
  'dfs.datanode.*',
  'dfs.encrypt.*',
  'dfs.hosts*',
  'dfs.https.port',
  'dfs.mover.*',
  'dfs.namenode.*',
  'dfs.permissions.*',
  'dfs.protected.*',
  'dfs.provided.*',
  'dfs.secondary.*',
  'dfs.storage.*',
  'dfs.web.*',
  'dfs.webhdfs.*',
  'hadoop.http.cross-origin.*',
  'hadoop.security.crypto.*',
  'hadoop.security.java.*',
  'hadoop.security.key.*',
  'hadoop.security.kms.*',
  'hadoop.security.openssl.*',
  'hadoop.security.random.*',
  'hadoop.security.resolver.impl',
  'hadoop.security.secret-manager.*',
  'hadoop.security.secure.*',
  'hadoop.security.token.*',
  'hadoop.security.uid.cache.secs',
  'hadoop.ssl.enabled',
  'hadoop.ssl.require.client.cert',
  'hadoop.ssl.server.conf',
  'hadoop.token*',
  'hadoop.zk.acl',
  'hadoop.zk.auth',
  'hadoop.zk.kerberos.*',
  'hadoop.zk.server.principal',
]

/** The keys that Hadoop 2.10, 3.2 and 3.5 know. The releases in between add hardly any. */
let keys: readonly string[] = []

beforeAll(() => {
  const releases = jarsOf('hadoop-keys')
  const files = readdirSync(releases, { recursive: true, encoding: 'utf8' })
  const lists = files
    .filter(file => file.endsWith('-default.xml'))
    .map(file => join(releases, file))
  keys = [...new Set(lists.flatMap(keysOf))]
})

function keysOf(file: string): readonly string[] {
  const { children } = parseXml(readFileSync(file, 'utf8'))
  return children.flatMap(property => {
    return property.children.filter(({ name }) => name === 'name').map(({ text }) => text.trim())
  })
}

/** Matches the names of keys that control access or keep something secret. */
const PROTECTS = new RegExp(
  [
    'secur',
    'ssl',
    'tls',
    'https',
    'http\\.(policy|filter)',
    'auth',
    '\\bacl',
    'passw',
    'credential',
    'crypt',
    'kerberos',
    'keytab',
    'token',
    'admin',
    'permission',
    '\\.perm$',
    'principal',
    'protect',
    'secret',
    'spnego',
    'whitelist',
    'superuser',
    'impersonat',
  ].join('|'),
  'i',
)

test("each of Hadoop's security configuration keys is classified: Baton handles it, it is a minor detail, or it belongs to another program", () => {
  const known = [...SWITCHES, ...HADOOP_SETTINGS].map(({ key }) => key)
  const rows = [...known, ...DETAILS, ...ELSEWHERE]
  const protecting = keys.filter(key => PROTECTS.test(key))
  expect(protecting.length).toBeGreaterThan(200)
  expect(protecting.filter(key => !rows.some(row => isNamedBy(row, key)))).toEqual([])
})
