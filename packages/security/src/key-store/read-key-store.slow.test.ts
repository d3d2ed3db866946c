import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { bestKey, readKeyStore, trustedCertificates } from './read-key-store.ts'
import { isX500Name, subjectOf } from './x500-name.ts'

/**
 * Reads a test store. The stores were created by Java 17's keytool (java8.p12 with
 * -Dkeystore.pkcs12.legacy), OpenSSL and `hadoop credential`.
 */
const read = name => readFileSync(new URL(`../../test/key-stores/${name}`, import.meta.url))

/** The subject of the test certificate, as Java's `X500Principal.getName()` returns it. */
const SUBJECT =
  '1.2.840.113549.1.9.1=#16056140622e63,CN=Smith\\, J\\+\\"x,OU=Ops,O=Ünï,ST=BW,DC=example,' +
  'UID=u1,2.5.4.5=#130135,C=DE'

test.each([
  ['key.jks', { store: 'secret', key: 'other12' }],
  ['key.jceks', { store: 'secret' }],
  ['key.p12', { store: 'secret' }],
  ['java8.p12', { store: 'secret' }],
  ['key.pem', { store: 'secret' }],
])(
  'readKeyStore reads the private key and its certificate chain from %s',
  async (name, passwords) => {
    const { key, chain } = bestKey(await readKeyStore(read(name), passwords))
    const [own, authority] = chain.map(pem => new X509Certificate(pem))
    expect(chain).toHaveLength(2)
    expect(own.checkPrivateKey(createPrivateKey(key))).toBe(true)
    expect(own.verify(authority.publicKey)).toBe(true)
    expect(subjectOf(own.raw)).toBe(SUBJECT)
  },
)

test.each(['trust.jks', 'trust.p12'])(
  'readKeyStore reads the trusted certificate from %s',
  async name => {
    const [authority, ...more] = trustedCertificates(
      await readKeyStore(read(name), { store: 'secret' }),
    )
    expect(new X509Certificate(authority).subject).toBe('CN=Test authority')
    expect(more).toEqual([])
  },
)

test('readKeyStore reads the secrets of a Hadoop credential store by alias', async () => {
  const { secrets } = await readKeyStore(read('credentials.jceks'), { store: 'none' })
  expect([...secrets.keys()].sort()).toEqual(['ssl.server.keystore.password', 'zk.pass'])
  expect(secrets.get('zk.pass')().toString()).toBe('digest:hdfs-zkfcs:sécret')
})

test.each(['key.jks', 'key.jceks', 'key.p12', 'java8.p12', 'key.pem', 'trust.p12'])(
  'readKeyStore reports a wrong password for %s',
  async name => {
    await expect(readKeyStore(read(name), { store: 'wrong' })).rejects.toThrow(
      /^the password is incorrect/,
    )
  },
)

test('readKeyStore reports a truncated store and a file that is not a key store', async () => {
  const short = read('key.p12').subarray(0, 300)
  await expect(readKeyStore(short, { store: 'secret' })).rejects.toThrow('the file is damaged')
  await expect(readKeyStore(Buffer.from('hello'), { store: '' })).rejects.toThrow('not a key store')
})

test('readKeyStore says how to convert a certificate in DER format', async () => {
  const { raw } = new X509Certificate(read('key.pem'))
  await expect(readKeyStore(raw, { store: 'secret' })).rejects.toThrow('openssl x509 -inform der')
})

test('readKeyStore reads a password that keytool has imported', async () => {
  const { secrets } = await readKeyStore(read('quick.jceks'), { store: 'secret' })
  expect(secrets.get('zk.pass')().toString()).toBe('hello')
})

test('readKeyStore refuses an iteration count that would block the process', async () => {
  // The store ends with the salt of its MAC, and the count 10,000. The count takes five salt bytes.
  const bytes = read('key.p12')
  const saltAt = bytes.length - 4 - 22
  expect(bytes.toString('hex', saltAt)).toMatch(/^0414.{40}02022710$/)
  bytes[saltAt + 1] -= 5
  bytes.write('02077fffffffffffff', bytes.length - 9, 'hex')
  await expect(readKeyStore(bytes, { store: 'secret' })).rejects.toThrow('an iteration count')
})

test('isX500Name accepts only distinguished names', () => {
  const names = [SUBJECT, 'CN=x', 'x', 'CN', '']
  expect(names.map(isX500Name)).toEqual([true, true, false, false, false])
})
