import { fail, succeed } from '@baton/runtime'
import { expect, test } from 'vitest'
import { compareSettings } from './differences.ts'

function nameNode(id, keys = {}, flags = [], heapBytes = 2 ** 30) {
  const set = Object.entries(keys).filter(([, value]) => value !== undefined)
  return {
    id,
    keys: succeed(new Map(set.map(([key, value]) => [key, { value, isDefault: false }]))),
    jvm: succeed({ flags, heapBytes, uptimeMs: 0 }),
  }
}

test.each([
  ['hadoop.security.key.provider.path', 'kms://SECRET', undefined, ['protection']],
  ['hadoop.security.key.provider.path', undefined, 'kms://SECRET', ['other']],
  ['hadoop.security.key.provider.path', 'kms://SECRET', 'kms://new', ['other']],
  ['dfs.permissions.enabled', 'TRUE', 'false', ['protection']],
  ['dfs.permissions.enabled', 'false', 'true', ['other']],
  ['dfs.protected.subdirectories.enable', 'false', undefined, ['other']],
  ['hadoop.rpc.protection', 'privacy', 'privacy,authentication', ['protection']],
  ['fs.protected.directories', '/a,/b', '/a', ['protection']],
  ['fs.protected.directories', '/a,/b', '/a, /b', []],
  ['fs.protected.directories', '/b/,//a/./c,relative,hdfs://x/y,/.reserved/raw', '/a/c,/b', []],
  ['fs.protected.directories', '/a,/b/', '/a/b', ['protection']],
  ['fs.trash.interval', '1440', '0', ['protection']],
  ['fs.trash.interval', '10080', '360', ['protection']],
  ['fs.trash.interval', '360', '10080', ['other']],
  ['fs.trash.interval', '0', '360', ['other']],
  ['dfs.hosts', '/etc/hosts.include', undefined, ['protection']],
  ['a.key.of.this.site', 'SECRET', 'other', ['other']],
  ['ldap.bind.password', '<redacted>', '<redacted>', ['unread']],
  ['ldap.bind.password', '<redacted>', undefined, ['other']],
  ['dfs.namenode.name.dir', '/one', '/two', []],
  ['dfs.namenode.shared.edits.dir', 'qjournal://a/j', 'qjournal://b/j', ['other']],
])(
  '%s with %s on the active NameNode and %s on the standby counts as %j',
  (key, ofActive, ofStandby, kinds) => {
    const found = compareSettings([
      nameNode('nn1', { [key]: ofActive }),
      nameNode('nn2', { [key]: ofStandby }),
    ])
    expect(found).toEqual(kinds.map(kind => ({ kind, text: expect.stringContaining(key) })))
    expect(JSON.stringify(found)).not.toContain('SECRET')
  },
)

test.each([
  [['INFO,RFAAUDIT'], ['INFO,NullAppender'], ['protection']],
  [['INFO,RFAAUDIT'], ['WARN,RFAAUDIT'], ['protection']],
  [['INFO,RFAAUDIT'], ['INFO,NullAppender', 'INFO,RFAAUDIT'], []],
  [['INFO,RFAAUDIT'], ['INFO,DRFAAUDIT'], ['other']],
  [['INFO,NullAppender'], [], []],
])('the audit loggers %j and %j count as %j', (ofActive, ofStandby, kinds) => {
  const pair = [ofActive, ofStandby].map(loggers =>
    nameNode(
      'nn',
      {},
      loggers.map(one => `-Dhdfs.audit.logger=${one}`),
    ),
  )
  expect(compareSettings(pair).map(({ kind }) => kind)).toEqual(kinds)
})

test('a smaller heap and an unreadable configuration are named', () => {
  const standby = { ...nameNode('nn2', {}, [], 2 ** 29), keys: fail('HTTP status 403') }
  expect(compareSettings([nameNode('nn1'), standby])).toEqual([
    { kind: 'other', text: 'its heap may grow to 512 MiB, and that of nn1 to 1024 MiB' },
    { kind: 'unread', text: 'the configuration of nn2 could not be compared: HTTP status 403' },
  ])
})

test('dfs.hosts is not judged by /conf after -refreshNodes', () => {
  const standby = { ...nameNode('nn2'), mayHaveRefreshed: true }
  const found = compareSettings([nameNode('nn1', { 'dfs.hosts': '/include' }), standby])
  expect(found).toEqual([{ kind: 'unread', text: expect.stringContaining('dfs.hosts') }])
})

test('a default that differs between two releases does not stop a rolling upgrade', () => {
  const pair = ['true', 'false'].map(value => ({
    ...nameNode('nn'),
    keys: succeed(new Map([['dfs.namenode.acls.enabled', { value, isDefault: true }]])),
  }))
  expect(compareSettings(pair).map(({ kind }) => kind)).toEqual(['other'])
})
