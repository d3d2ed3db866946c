import { expect, test } from 'vitest'
import { DigestMd5Acceptance, DigestMd5Login, computeResponseDigest } from './digest-md5.ts'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const options = {
  service: 'zookeeper',
  server: 'zk-sasl-md5',
  randomBytes: (count: number) => new Uint8Array(count).fill(7),
}

test('DIGEST-MD5 computes the digests of the example in RFC 2831', () => {
  const said = {
    username: 'chris',
    realm: 'elwood.innosoft.com',
    nonce: 'OA6MG9tEQGm2hh',
    cnonce: 'OA6MHXh6VqTrRk',
    uri: 'imap/elwood.innosoft.com',
    authzid: undefined,
  }
  expect(computeResponseDigest(said, 'secret', 'AUTHENTICATE')).toBe(
    'd388dad90d4bbd760a152321f2143af7',
  )
  expect(computeResponseDigest(said, 'secret', '')).toBe('ea40f60335c427b5527b84dbabcdfffd')
})

async function logIn(username: string, password: string): Promise<string | undefined> {
  const login = new DigestMd5Login({ username, password }, options)
  const users = new Map([
    ['bob', 'hunter2'],
    ['jörg "x"', 'Grüße €'],
  ])
  const acceptance = new DigestMd5Acceptance(users, options)
  const first = await login.evaluate()
  const challenge = await acceptance.evaluate(first ?? bytes('x'))
  const proof = await acceptance.evaluate((await login.evaluate(challenge)) ?? bytes('x'))
  expect(await login.evaluate(proof), 'the server knows the password, too').toBeUndefined()
  return acceptance.user
}

test.each([
  ['bob', 'hunter2'],
  ['jörg "x"', 'Grüße €'],
])('the user %s logs in with the correct password', async (username, password) => {
  expect(await logIn(username, password)).toBe(username)
})

test.each([
  ['bob', 'x'],
  ['nobody', ''],
])('the user %s is rejected with a wrong password', async (username, password) => {
  await expect(logIn(username, password)).rejects.toThrow(/Mismatched response/)
})

test("if the server sends an empty challenge, the client's error says that the server has no SASL configuration", async () => {
  const login = new DigestMd5Login({ username: 'bob', password: 'hunter2' }, options)
  await login.evaluate()
  await expect(login.evaluate(new Uint8Array(0))).rejects.toThrow('does not accept SASL logins')
})

test('a client whose SASL authorization ID names another user is refused', async () => {
  const acceptance = new DigestMd5Acceptance(new Map([['bob', 'hunter2']]), options)
  const challenge = new TextDecoder().decode(await acceptance.evaluate(bytes('')))
  const [, nonce = ''] = /nonce="([^"]*)"/.exec(challenge) ?? []
  const said = {
    ...{ username: 'bob', realm: options.server, nonce, cnonce: 'c', authzid: 'super' },
    uri: 'zookeeper/zk-sasl-md5',
  }
  const response = computeResponseDigest(said, 'hunter2', 'AUTHENTICATE')
  const names = `username="bob",realm="${said.realm}",digest-uri="${said.uri}",authzid="super"`
  const answer = `${names},nonce="${nonce}",cnonce="c",nc=00000001,qop=auth,response=${response}`
  await expect(acceptance.evaluate(bytes(answer))).rejects.toThrow('Mismatched response')
})
