import { silentLogger } from '@baton/runtime'
import { nodeClock } from '@baton/runtime/node'
import { describe, expect, test } from 'vitest'
import { Configuration } from '../conf/index.ts'
import { serviceAuthorization } from './service-authorization.ts'
import { UserGroups } from './user-groups.ts'

const ZKFC = 'org.apache.hadoop.ha.ZKFCProtocol'
const QJOURNAL = 'org.apache.hadoop.hdfs.qjournal.protocol.QJournalProtocol'
const NN = 'nn/nn1.example@EXAMPLE.TEST'

/** Authorizes one caller. The fake DNS has a single entry: nn1.example is 10.0.0.1. */
async function ask(
  entries: Readonly<Record<string, string>>,
  protocol: string,
  caller: { user: string; principal?: string; host?: string },
): Promise<{ told: string | undefined; audit: readonly string[] }> {
  const audit: string[] = []
  const log = (_fields: object, text: string): void => void audit.push(text)
  const logger = { ...silentLogger, info: log, warn: log }
  const network = {
    resolve: async (name: string) => (name === 'nn1.example' ? ['10.0.0.1'] : [name]),
    reverse: async (ip: string) => (ip === '10.0.0.1' ? 'nn1.example' : ip),
  }
  const exec = {
    run: async (words: readonly string[]) => ({
      ...{ exitCode: 0, stderr: '', timedOut: words.at(-1) === 'hung' },
      stdout: `uid=9(u) gid=1(users) groups=1(users)${words.at(-1) === 'gina' ? ',2(ops)' : ''}\n`,
    }),
  }
  const conf = Configuration.fromEntries(
    Object.entries({ 'hadoop.security.authorization': 'true', ...entries }),
  )
  const runtime = {
    clock: nodeClock,
    exec,
    network,
    logger: { ...logger, child: () => logger },
  } as never
  const groups = new UserGroups({ conf, runtime, env: {} })
  const authorize = serviceAuthorization({ conf, runtime, groups, ownUser: 'hdfs' })
  const { host = '10.0.0.1', ...who } = caller
  const context = { ...who, remote: { host, port: 1 }, callerContext: undefined }
  const told = await authorize?.(protocol, context).then(
    () => undefined,
    (error: Error) => error.message,
  )
  return { told, audit }
}

test('service authorization is off by default', () => {
  const conf = Configuration.fromEntries([])
  expect(serviceAuthorization({ conf } as never)).toBeUndefined()
})

describe('service authorization by ACL, with simple authentication', () => {
  const acl = { 'security.zkfc.protocol.acl': 'hdfs,bob ops' }
  test.each([
    ['hdfs', true],
    ['bob', true],
    ['gina', true],
    ['gina@corp.example', true],
    ['alice', false],
    ['', false],
  ])(
    'the user "%s" is checked against the ACL, and the result is written to the audit log',
    async (user, isAllowed) => {
      const { told, audit } = await ask(acl, ZKFC, { user })
      const who = `${user} (auth:SIMPLE)`
      if (isAllowed) {
        const text = `Authorization successful for ${who} for protocol=interface ${ZKFC}`
        return expect([told, ...audit]).toEqual([undefined, text])
      }
      expect(told).toBe(
        `User ${who} is not authorized for protocol interface ${ZKFC}: denied by configured ACL`,
      )
      expect(audit).toEqual([
        `Authorization failed for ${who} for protocol=interface ${ZKFC}: denied by configured ACL`,
      ])
    },
  )

  test.each([
    [{}, undefined],
    [{ 'security.service.authorization.default.acl': 'hdfs' }, /denied by configured ACL/],
    [{ 'security.zkfc.protocol.acl.blocked': 'alice' }, /denied by configured ACL/],
    [{ 'security.zkfc.protocol.acl': ' *' }, undefined],
    [{ 'security.zkfc.protocol.acl': 'hdfs,*' }, /denied by configured ACL/],
    [{ 'security.zkfc.protocol.hosts': '10.0.0.0/30' }, undefined],
    [{ 'security.zkfc.protocol.hosts': '10.0.0.2, nn1.example' }, undefined],
    [{ 'security.zkfc.protocol.hosts': '10.0.1.0/24' }, /^Host 10.0.0.1 is not authorized for/],
    [{ 'security.zkfc.protocol.hosts.blocked': '10.0.0.1' }, /^Host 10.0.0.1 is not authorized/],
  ])('a caller is allowed or denied according to the policy %j', async (entries, message) => {
    const { told } = await ask(entries, ZKFC, { user: 'alice' })
    if (message === undefined) expect(told).toBeUndefined()
    else expect(told).toMatch(message)
  })

  test('an invalid CIDR range in a list of hosts causes a configuration error at startup', async () => {
    const wrong = { 'security.zkfc.protocol.hosts': '10.0.0.0/33' }
    await expect(ask(wrong, ZKFC, { user: 'a' })).rejects.toThrow(
      /hosts = "10.0.0.0\/33".*not a CIDR range/,
    )
  })
})

describe('a blocked group', () => {
  const BLOCKED = { 'security.service.authorization.default.acl.blocked': ' ops,@guests' }
  const mapping = name => ({
    'hadoop.security.group.mapping': `org.apache.hadoop.security.${name}`,
  })
  const overrides = text => ({ 'hadoop.user.group.static.mapping.overrides': text })
  const LDAP = mapping('LdapGroupsMapping')

  test.each([
    ['alice', {}, 'admitted'],
    ['gina', {}, 'denied'],
    ['hung', {}, 'unknown'],
    ['alice', overrides('alice=ops'), 'denied'],
    ['gina', overrides('bob=ops;gina=;'), 'admitted'],
    ['alice', mapping('ShellBasedUnixGroupsMapping'), 'admitted'],
    ['alice', mapping('NullGroupsMapping'), 'admitted'],
    ['alice', mapping('JniBasedUnixGroupsNetgroupMapping'), 'unknown'],
    ['alice', LDAP, 'unknown'],
    ['gina', LDAP, 'denied'],
    ['hdfs', LDAP, 'admitted'],
    ['hdfs', { ...LDAP, ...overrides('hdfs=ops') }, 'denied'],
    ['alice', { ...LDAP, ...overrides('alice=staff') }, 'admitted'],
  ])('leaves %s with %j %s', async (user, entries, expected) => {
    const { told } = await ask({ ...BLOCKED, ...entries }, ZKFC, { user })
    const refusal = told?.includes('cannot tell') ? 'unknown' : 'denied'
    expect(told === undefined ? 'admitted' : refusal).toBe(expected)
  })

  test("of LDAP does not keep out the NameNode's principal", async () => {
    const kerberos = {
      'hadoop.security.authentication': 'kerberos',
      'dfs.namenode.kerberos.principal': NN,
    }
    const caller = { user: 'nn', principal: NN }
    expect((await ask({ ...BLOCKED, ...LDAP, ...kerberos }, QJOURNAL, caller)).told).toBeUndefined()
  })

  const ON_NN1 = { 'dfs.namenode.rpc-address.c.nn1': 'NN1.example:8020' }
  const KERBEROS = { 'hadoop.security.authentication': 'kerberos' }

  test.each([
    [QJOURNAL, { user: 'hadoop' }, true],
    [QJOURNAL, { user: 'hadoop', principal: NN }, true],
    [QJOURNAL, { user: 'hadoop', host: '10.0.0.7' }, false],
    [QJOURNAL, { user: 'alice', principal: 'alice@EXAMPLE.TEST' }, false],
    [QJOURNAL, { user: 'gina' }, false],
    [ZKFC, { user: 'hadoop' }, false],
  ])(
    'of LDAP keeps out no NameNode that runs as another user: %s %j',
    async (protocol, caller, isAdmitted) => {
      const entries = { ...BLOCKED, ...LDAP, ...ON_NN1, ...(caller.principal && KERBEROS) }
      expect((await ask(entries, protocol, caller)).told === undefined).toBe(isAdmitted)
    },
  )

  test('is the only reason to refuse a user whom this host has in a listed group of LDAP', async () => {
    const acl = {
      'security.zkfc.protocol.acl': ' ops',
      'security.zkfc.protocol.acl.blocked': 'bob',
    }
    expect((await ask({ ...acl, ...LDAP }, ZKFC, { user: 'gina' })).told).toBeUndefined()
  })
})

test('with Kerberos, a JournalNode accepts only the NameNode principal of the calling host', async () => {
  const kerberos = {
    'hadoop.security.authentication': 'kerberos',
    'dfs.namenode.kerberos.principal': 'nn/_HOST@EXAMPLE.TEST',
  }
  expect((await ask(kerberos, QJOURNAL, { user: 'hdfs', principal: NN })).told).toBeUndefined()
  const elsewhere = { user: 'hdfs', principal: NN, host: '10.0.0.7' }
  expect((await ask(kerberos, QJOURNAL, elsewhere)).told).toBe(
    `User ${NN} (auth:KERBEROS) is not authorized for protocol interface ${QJOURNAL}: ` +
      'this service is only accessible by nn/10.0.0.7@EXAMPLE.TEST',
  )
  const listed = { ...kerberos, 'security.qjournal.service.protocol.acl': 'other' }
  expect((await ask(listed, QJOURNAL, { user: 'hdfs', principal: NN })).told).toMatch(
    /only accessi/,
  )
})
