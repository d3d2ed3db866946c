import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execaSync } from 'execa'
import { siteXml } from './site.ts'
import {
  authority,
  expired,
  foreign,
  other,
  own,
} from '../../packages/runtime/test/node/certificates.ts'

export const PASSWORD = 'storepass'
const OWNERS = { own, other, expired, foreign }

/**
 * Returns the private key and certificate chain of a test identity in PEM format. The text can also
 * be used as a key store file.
 */
export function pemOf(owner: keyof typeof OWNERS): string {
  const { key, certificates: chain } = OWNERS[owner]
  return `${key}\n${chain}\n`
}

/**
 * The `node:tls` options with which a client connects to a test server. The server must use the key
 * store and trust store that `writeStores` writes.
 */
export const CLIENT_TLS = {
  ca: authority,
  key: own.key,
  cert: own.certificates,
  servername: 'localhost',
}

export interface StoreFiles {
  /** A JKS file with the server's key for `localhost`. */
  readonly keyStore: string
  readonly trustStore: string
}

/** Writes a key store and a trust store with OpenSSL and Java's `keytool`. */
export function writeStores(directory: string): StoreFiles {
  const at = (name: string): string => join(directory, name)
  writeFileSync(at('own.pem'), pemOf('own'))
  writeFileSync(at('authority.pem'), `${authority}\n`)
  const password = `pass:${PASSWORD}`
  const [p12, keyStore, trustStore] = [at('own.p12'), at('own.jks'), at('trust.jks')]
  const files = ['-in', at('own.pem'), '-out', p12]
  execaSync('openssl', ['pkcs12', '-export', ...files, '-passout', password])
  const source = ['-srckeystore', p12, '-srcstoretype', 'PKCS12', '-srcstorepass', PASSWORD]
  const target = ['-destkeystore', keyStore, '-deststoretype', 'JKS', '-deststorepass', PASSWORD]
  execaSync('keytool', ['-importkeystore', '-noprompt', ...source, ...target])
  const trusted = ['-alias', 'authority', '-file', at('authority.pem')]
  const store = ['-keystore', trustStore, '-storetype', 'JKS', '-storepass', PASSWORD]
  execaSync('keytool', ['-importcert', '-noprompt', ...trusted, ...store])
  return { keyStore, trustStore }
}

/**
 * Returns the text of ssl-server.xml or ssl-client.xml. `changed` overrides properties; undefined
 * removes one.
 */
export function sslSite(
  side: 'server' | 'client',
  { keyStore, trustStore }: StoreFiles,
  changed: Readonly<Record<string, string | undefined>> = {},
): string {
  return siteXml({
    [`ssl.${side}.keystore.location`]: keyStore,
    [`ssl.${side}.keystore.password`]: PASSWORD,
    [`ssl.${side}.keystore.keypassword`]: PASSWORD,
    [`ssl.${side}.truststore.location`]: trustStore,
    [`ssl.${side}.truststore.password`]: PASSWORD,
    ...changed,
  })
}

/**
 * Returns the `key=value` lines that configure the TLS key store and trust store. They work in
 * zoo.cfg and as system properties. `prefix` is `ssl` or `ssl.quorum`.
 */
export function storeLines(prefix: string, { keyStore, trustStore }: StoreFiles): string[] {
  return [
    `${prefix}.keyStore.location=${keyStore}`,
    `${prefix}.keyStore.password=${PASSWORD}`,
    `${prefix}.trustStore.location=${trustStore}`,
    `${prefix}.trustStore.password=${PASSWORD}`,
  ]
}
