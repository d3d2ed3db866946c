/** Tests SASL logins of clients, and the ACLs and settings that depend on them. */
import { decode, encode, ErrorCode, GetACLResponse, OpCode, SaslToken } from '@baton/jute'
import { DigestMd5Login } from '@baton/security'
import { expect, test } from 'vitest'
import { create, read } from '../../../test/support/pipeline-world.ts'
import { withServer } from '../../../test/support/server-world.ts'

const PROVIDER = 'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n'
const USERS = { kind: 'digest', passwords: new Map([['bob', 'hunter2']]) }
const SASL_BOB = [{ perms: 31, id: { scheme: 'sasl', id: 'bob' } }]

const encoded = token => encode(SaslToken, { token })

/** Logs in with DIGEST-MD5 and returns the server's last reply. */
async function logIn(client, username, password) {
  const login = new DigestMd5Login(
    { username, password },
    { service: 'zookeeper', server: 'zk-sasl-md5', randomBytes: count => new Uint8Array(count) },
  )
  let token = await login.evaluate()
  let answer
  while (token !== undefined) {
    answer = await client.call(OpCode.sasl, encoded(token))
    if (answer.err !== ErrorCode.ok) return answer
    token = await login.evaluate(decode(SaslToken, answer.body).token ?? new Uint8Array(0))
  }
  return answer
}

test('a znode that a SASL user protects with the ACL scheme auth is accessible to that user, but not to other clients', () =>
  withServer(
    async world => {
      const bob = await world.session()
      expect(await logIn(bob, 'bob', 'hunter2')).toMatchObject({ err: 0, zxid: 0 })
      const auth = [{ perms: 31, id: { scheme: 'auth', id: '' } }]
      expect(await bob.call(OpCode.create, create('/a', 0, auth))).toMatchObject({ err: 0 })
      const { body } = await bob.call(OpCode.getACL, read('/a').subarray(0, -1))
      expect(decode(GetACLResponse, body).acl).toEqual(SASL_BOB)
      const other = await world.session()
      expect(await other.call(OpCode.getData, read('/a'))).toMatchObject({ err: ErrorCode.noAuth })
    },
    { config: PROVIDER, sasl: USERS },
  ))

test('a SASL login with a wrong password closes the connection', () =>
  withServer(
    async world => {
      const client = await world.session()
      expect(await logIn(client, 'bob', 'x')).toMatchObject({ err: ErrorCode.authFailed })
      expect(await client.next()).toBeUndefined()
    },
    { sasl: USERS },
  ))

test('with allowSaslFailedClients, a client with a wrong password stays connected but unauthenticated', () =>
  withServer(
    async world => {
      const client = await world.session()
      await expect(logIn(client, 'bob', 'x')).rejects.toThrow()
      expect(await client.call(OpCode.getData, read('/'))).toMatchObject({ err: 0 })
      const body = create('/a', 0, [{ perms: 31, id: { scheme: 'auth', id: '' } }])
      expect(await client.call(OpCode.create, body)).toMatchObject({ err: ErrorCode.invalidACL })
    },
    { config: 'allowSaslFailedClients=true\n', sasl: USERS },
  ))

test('a request that follows a SASL token waits until the token is evaluated', () =>
  withServer(
    async world => {
      const client = await world.session()
      client.send(OpCode.sasl, encoded(new Uint8Array(0)), 1)
      client.send(OpCode.getData, read('/'), 2)
      expect(await client.reply()).toMatchObject({ xid: 1, err: 0 })
      expect(await client.reply()).toMatchObject({ xid: 2, err: 0 })
    },
    { sasl: USERS },
  ))

test('if SASL is required, a request before the login closes the connection', () =>
  withServer(
    async world => {
      const client = await world.session()
      const refused = { err: ErrorCode.sessionClosedRequireSaslAuth }
      expect(await client.call(OpCode.getData, read('/'))).toMatchObject(refused)
      expect(await client.next()).toBeUndefined()
      const bob = await world.session()
      await logIn(bob, 'bob', 'hunter2')
      expect(await bob.call(OpCode.getData, read('/'))).toMatchObject({ err: 0 })
    },
    { config: `${PROVIDER}sessionRequireClientSASLAuth=true\n`, sasl: USERS },
  ))

test('a SASL super user may access a znode whatever its ACL is', () =>
  withServer(
    async world => {
      const bob = await world.session()
      await logIn(bob, 'bob', 'hunter2')
      const nobody = [{ perms: 31, id: { scheme: 'digest', id: 'x:y' } }]
      await bob.call(OpCode.create, create('/a', 0, nobody))
      expect(await bob.call(OpCode.getData, read('/a'))).toMatchObject({ err: 0 })
    },
    { config: 'superUser=bob\n', sasl: USERS },
  ))

test('without a JAAS file, a SASL request gets an empty token', () =>
  withServer(async world => {
    const client = await world.session()
    const answer = await client.call(OpCode.sasl, encoded(new Uint8Array(0)))
    expect(decode(SaslToken, answer.body)).toEqual({ token: null })
  }))
