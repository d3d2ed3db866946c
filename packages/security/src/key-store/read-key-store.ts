import { createPrivateKey } from 'node:crypto'
import { certificateEndMs } from '../node/certificate-end.ts'
import { isJavaKeyStore, readJavaKeyStore, type Passwords } from './java-key-store.ts'
import { asKeyStoreError, KeyStoreError, type KeyEntry, type KeyStore } from './key-store.ts'
import { readPem } from './pem.ts'
import { readPkcs12 } from './pkcs12.ts'

const SEQUENCE = 0x30

/**
 * Reads a key store in JKS, JCEKS, PKCS #12 or PEM format. The format is detected from the content,
 * so a wrong file extension or type setting does not matter. Throws `KeyStoreError`.
 */
export async function readKeyStore(content: Uint8Array, passwords: Passwords): Promise<KeyStore> {
  const bytes = Buffer.from(content.buffer, content.byteOffset, content.byteLength)
  try {
    const store = await readByFormat(bytes, passwords)
    // Parse the keys and their certificates now, so that a damaged store never replaces a good one.
    for (const { key, chain } of store.keys) {
      createPrivateKey(key)
      for (const certificate of chain) certificateEndMs(certificate)
    }
    return store
  } catch (error) {
    throw asKeyStoreError(error)
  }
}

function readByFormat(bytes: Buffer, passwords: Passwords): KeyStore | Promise<KeyStore> {
  if (bytes.includes('-----BEGIN ')) return readPem(bytes.toString('latin1'), passwords.store)
  if (isJavaKeyStore(bytes)) return readJavaKeyStore(bytes, passwords)
  if (bytes[0] === SEQUENCE) return readPkcs12(bytes, passwords.store)
  throw new KeyStoreError('the file is not a key store in JKS, JCEKS, PKCS#12 or PEM format')
}

/**
 * Returns the private key to use from a key store. After a certificate renewal, a store can contain
 * both the old and the new key, so the function selects the key whose certificate expires last.
 */
export function bestKey({ keys }: KeyStore): KeyEntry | undefined {
  const end = ({ chain: [own] }: KeyEntry): number =>
    own === undefined ? 0 : certificateEndMs(own)
  return keys.toSorted((a, b) => end(b) - end(a))[0]
}

/**
 * Returns the certificates that a trust store trusts. As in Java, these include the certificate of
 * each private key in the store.
 */
export function trustedCertificates({ keys, trusted }: KeyStore): string[] {
  return [...trusted, ...keys.flatMap(({ chain }) => chain.slice(0, 1))]
}
