import { describe, expect, test } from 'vitest'
import { JaasFile } from './jaas.ts'

const SERVER = `/* ZooKeeper */
Server {
  com.sun.security.auth.module.Krb5LoginModule required
  useKeyTab=true // the host's own
  keyTab="/etc/security/zk.keytab"
  storeKey=true principal="zookeeper/host1@EXAMPLE.TEST";
};
`

test('JaasFile reads a server section with a Kerberos login module', () => {
  expect(new JaasFile(SERVER, 'jaas.conf').server('Server')).toEqual({
    kind: 'kerberos',
    keytab: '/etc/security/zk.keytab',
    principal: 'zookeeper/host1@EXAMPLE.TEST',
  })
})

test('JaasFile reads the users of a server section, even with punctuation and quotes in their passwords', () => {
  const text = `\uFEFFServer{\r\n org.apache.zookeeper.server.auth.DigestLoginModule required
    user_super='a;b{c}' user_bob="say \\"ja\\" // \\\\" user_x=plain;};`
  const identity = new JaasFile(text, 'jaas.conf').server('Server')
  expect(identity).toMatchObject({ kind: 'digest' })
  expect(identity.kind === 'digest' && [...identity.passwords]).toEqual([
    ['super', 'a;b{c}'],
    ['bob', 'say "ja" // \\'],
    ['x', 'plain'],
  ])
})

describe('the client section of a JAAS file', () => {
  const client = (module: string): unknown =>
    new JaasFile(`Client { ${module}; };`, 'jaas.conf').client('Client')
  const KERBEROS = 'com.sun.security.auth.module.Krb5LoginModule required'
  const DIGEST = 'org.apache.zookeeper.server.auth.DigestLoginModule required'

  test.each([
    [`${KERBEROS} useTicketCache=true`, { kind: 'kerberos', credential: 'ticketCache' }],
    [
      `${KERBEROS} useKeyTab=True keyTab=/k principal="nn/h"`,
      { kind: 'kerberos', credential: { keytab: '/k', principal: 'nn/h' } },
    ],
    [
      `${DIGEST} username="bob" password="p"`,
      { kind: 'digest', identity: { username: 'bob', password: 'p' } },
    ],
  ])("the client's credentials are read from the login module %s", (module, identity) => {
    expect(client(module)).toEqual(identity)
  })

  test.each([
    [
      `${KERBEROS} useKeyTab=true principal=nn`,
      /"Client": Krb5LoginModule needs the option keyTab/,
    ],
    [`${DIGEST} username=bob`, /DigestLoginModule needs the option password/],
    ['org.example.Own required', /login module org\.example\.Own is not supported/],
    [`${DIGEST} username="bob`, /line 1: a quoted string is not closed/],
    [`${DIGEST} password hunter2`, /line 1 has a word where = is expected/],
    [`${DIGEST} username=;`, /line 1 has ";" where the value of username is expected/],
    [`${KERBEROS} useTicketCache=true ticketCache=/t`, /ticketCache is not supported.*KRB5CCNAME/],
  ])('the error says what is wrong with the login module %s', (module, message) => {
    expect(() => client(module)).toThrow(message)
  })
})

test('serializing a JaasFile does not reveal passwords', () => {
  const text = 'Client { x.DigestLoginModule required username=bob password=hunter2; };'
  expect(JSON.stringify(new JaasFile(text, 'jaas.conf'))).not.toContain('hunter2')
})

test('a placeholder without a property is refused only in a section that is used, and no password is quoted', () => {
  const text = `Client { x.DigestLoginModule required username=bob password="a\${hunter2}"; };
    Server { x.Krb5LoginModule required principal="\${who}"; };
    Other { x.DigestLoginModule required user_bob="\${known}"; };`
  const file = new JaasFile(text, 'jaas.conf', name => (name === 'known' ? 'secret' : undefined))
  expect(file.server('Other').passwords.get('bob')).toBe('secret')
  expect(() => file.server('Server')).toThrow('add -Dwho=VALUE')
  expect(() => file.client('Client')).toThrow(/^(?!.*hunter2).*the value of password contains/)
})
