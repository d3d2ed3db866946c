/**
 * Reads PKCS #12 key stores (RFC 7292). Node's own reader cannot load a store without a private
 * key, or a store whose certificates were encrypted by Java 8.
 */
import { createHmac, createPrivateKey, timingSafeEqual, X509Certificate } from 'node:crypto'
import { derAt, derValues, objectIdentifier, octets, iterationCount } from './der.ts'
import { KeyStoreError, toPem, WrongPasswordError, type KeyStore } from './key-store.ts'
import { deriveBytes, decrypt } from './pkcs12-cipher.ts'

const INTEGER = 0x02
const ENCRYPTED_DATA = '1.2.840.113549.1.7.6'
const LOCAL_KEY_ID = '1.2.840.113549.1.9.21'
const BAG = '1.2.840.113549.1.12.10.1.'
const BAGS = { key: `${BAG}1`, shroudedKey: `${BAG}2`, certificate: `${BAG}3` }

const MAC_DIGESTS: Readonly<Record<string, string>> = {
  '1.3.14.3.2.26': 'sha1',
  '2.16.840.1.101.3.4.2.1': 'sha256',
  '2.16.840.1.101.3.4.2.2': 'sha384',
  '2.16.840.1.101.3.4.2.3': 'sha512',
}

interface Bag {
  readonly pem: string
  /** The `localKeyId` attribute, which has the same value for a key and its certificate. */
  readonly id: string | undefined
}

/** Reads a PKCS #12 store. If the password is empty, the MAC is not verified. */
export async function readPkcs12(bytes: Buffer, password: string): Promise<KeyStore> {
  // A store begins with its version number. A certificate, as in a `.cer` file, does not.
  if (derAt(bytes, 0).tag !== INTEGER) {
    throw new KeyStoreError(
      'the file is not a key store. If it is a certificate in DER format, convert it with openssl x509 -inform der -in FILE -out FILE.pem',
    )
  }
  const content = octets(derAt(bytes, 1, 1, 0))
  const [, , mac] = derValues(derAt(bytes).content)
  if (mac !== undefined && password !== '') checkMac(mac.whole, content, password)
  const keys: Bag[] = []
  const certificates: Bag[] = []
  for (const { whole } of derValues(derAt(content).content)) {
    for (const bag of derValues(derAt(await readSafeContents(whole, password)).content)) {
      const kind = objectIdentifier(derAt(bag.whole, 0))
      const value = derAt(bag.whole, 1, 0)
      const id = localKeyId(derValues(bag.content)[2]?.content)
      if (kind === BAGS.certificate) {
        certificates.push({ pem: toPem('CERTIFICATE', octets(derAt(value.whole, 1, 0))), id })
      } else if (kind === BAGS.key) keys.push({ pem: toPem('PRIVATE KEY', value.whole), id })
      else if (kind === BAGS.shroudedKey) {
        const ciphertext = octets(derAt(value.whole, 1))
        const key = await decrypt(derAt(value.whole, 0).whole, ciphertext, password)
        keys.push({ pem: toPem('PRIVATE KEY', key), id })
      }
    }
  }
  return buildChains(keys, certificates)
}

function readSafeContents(contentInfo: Buffer, password: string): Buffer | Promise<Buffer> {
  if (objectIdentifier(derAt(contentInfo, 0)) !== ENCRYPTED_DATA)
    return octets(derAt(contentInfo, 1, 0))
  const encryptedContentInfo = derAt(contentInfo, 1, 0, 1).whole
  return decrypt(
    derAt(encryptedContentInfo, 1).whole,
    octets(derAt(encryptedContentInfo, 2)),
    password,
  )
}

function checkMac(mac: Buffer, content: Buffer, password: string): void {
  const digest = MAC_DIGESTS[objectIdentifier(derAt(mac, 0, 0, 0))]
  if (digest === undefined)
    throw new KeyStoreError('the MAC of the store uses an unsupported algorithm')
  const expected = octets(derAt(mac, 0, 1))
  const [, salt, iterations] = derValues(derAt(mac).content)
  if (salt === undefined) throw new RangeError('the MAC salt is missing')
  const count = iterations === undefined ? 1 : iterationCount(iterations)
  const size = expected.length
  const key = deriveBytes({ digest, id: 3, password, salt: octets(salt), count, size })
  const found = createHmac(digest, key).update(content).digest()
  if (!timingSafeEqual(found, expected)) throw new WrongPasswordError()
}

function localKeyId(attributes: Buffer | undefined): string | undefined {
  const found = derValues(attributes ?? Buffer.alloc(0)).find(
    ({ whole }) => objectIdentifier(derAt(whole, 0)) === LOCAL_KEY_ID,
  )
  return found && derAt(found.whole, 1, 0).content.toString('hex')
}

/**
 * Builds the certificate chain of each key from the store's unordered certificates. Certificates
 * that belong to no chain are returned as trusted certificates.
 */
function buildChains(keys: readonly Bag[], certificates: readonly Bag[]): KeyStore {
  const inChains = new Set<string>()
  const parsed = certificates.map(({ pem }) => new X509Certificate(pem))
  const entries = keys.map(({ pem: key, id }) => {
    const secret = createPrivateKey(key)
    const chain: string[] = []
    let at = certificates.findIndex(
      (bag, index) => bag.id === id && parsed[index]?.checkPrivateKey(secret) === true,
    )
    for (let bag = certificates[at]; bag !== undefined; bag = certificates[at]) {
      if (chain.includes(bag.pem)) break
      chain.push(bag.pem)
      inChains.add(bag.pem)
      const below = parsed[at]
      at = parsed.findIndex((issuer, index) => index !== at && below?.checkIssued(issuer) === true)
    }
    return { key, chain }
  })
  const trusted = certificates.map(({ pem }) => pem).filter(pem => !inChains.has(pem))
  return { keys: entries, trusted, secrets: new Map() }
}
