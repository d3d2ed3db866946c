/**
 * HTTPS settings for Hadoop's web ports. `dfs.http.policy` enables HTTPS, ssl-server.xml configures
 * servers, and ssl-client.xml configures clients. The keys of both files are loaded into the main
 * configuration.
 */
import { DiskError, readFile, type Runtime, type TlsSource } from '@baton/runtime'
import { JAVA_SUITES, JavaPattern, KeyStoreError, opensslCipher } from '@baton/security'
import { hostnameVerifier, TLS_1_3_SUITES, TLS_VERSIONS, TlsStores } from '@baton/security'
import type { StoreSettings, TlsSettings, TlsVersion } from '@baton/security'
import { ConfigurationError } from './configuration-error.ts'
import type { Configuration } from './configuration.ts'
import { getPassword } from './credentials.ts'
import { hadoopDefault } from './defaults.ts'
import { COMMON_KEYS } from './hadoop-settings.ts'
import { findJavaTrustStore, isVisible } from './java-trust-store.ts'

const POLICY = 'dfs.http.policy'
const PROTOCOLS = 'hadoop.ssl.enabled.protocols'
const INCLUDED_SUITES = 'ssl.server.include.cipher.list'
const EXCLUDED_SUITES = 'ssl.server.exclude.cipher.list'
const VERIFIER = 'hadoop.ssl.hostname.verifier'
const STORE_BYTES_MAX = 16 * 1024 * 1024

export interface HttpPolicy {
  readonly http: boolean
  readonly https: boolean
}

const POLICIES: Readonly<Record<string, HttpPolicy>> = {
  HTTP_ONLY: { http: true, https: false },
  HTTPS_ONLY: { http: false, https: true },
  HTTP_AND_HTTPS: { http: true, https: true },
}

export function httpPolicy(conf: Configuration): HttpPolicy {
  const found = POLICIES[(conf.getTrimmed(POLICY) ?? 'HTTP_ONLY').toUpperCase()]
  if (found !== undefined) return found
  throw conf.problem(POLICY, `expected ${Object.keys(POLICIES).join(' or ')}`)
}

export type TlsRuntime = Pick<Runtime, 'disk' | 'clock' | 'logger'>

/** Loads the TLS settings for a web server. Rejects with a `ConfigurationError`. */
export async function openWebServerTls(
  conf: Configuration,
  runtime: TlsRuntime,
): Promise<TlsSource> {
  conf.requireFile('tlsServer')
  const keyStore = await readStoreSettings(conf, 'server.keystore', runtime.disk)
  if (keyStore === undefined) {
    const text = 'HTTPS requires a key store; set this key in ssl-server.xml'
    throw conf.problem('ssl.server.keystore.location', text)
  }
  const needsClient = conf.read(COMMON_KEYS.needsClientCertificate)
  const trustStore = await readStoreSettings(conf, 'server.truststore', runtime.disk)
  return openTls(runtime, {
    keyStore,
    // As in Hadoop, without a trust store the server trusts only the certificates in its own key
    // store, not the public CAs.
    trustStore: trustStore ?? keyStore,
    ...readVersionsAndCiphers(conf),
    clientAuth: needsClient ? 'need' : 'none',
  })
}

/** Loads a web server's certificate and key from PEM files. Rejects with a `ConfigurationError`. */
export function openPemServerTls(
  { certificate, key }: { readonly certificate: string; readonly key: string },
  runtime: TlsRuntime,
): Promise<TlsSource> {
  const keyStore = { file: certificate, keyFile: key }
  return openTls(runtime, { keyStore, clientAuth: 'none' })
}

/** Loads the TLS settings for an HTTPS client. Rejects with a `ConfigurationError`. */
export async function openWebClientTls(
  conf: Configuration,
  runtime: TlsRuntime,
): Promise<TlsSource> {
  conf.requireFile('tlsClient')
  const { disk, logger } = runtime
  const acceptsServerName = hostnameVerifier(conf.getTrimmed(VERIFIER)?.toUpperCase() ?? 'DEFAULT')
  if (acceptsServerName === undefined) conf.warn(VERIFIER, 'Hadoop has no verifier of this name')
  const settings = {
    keyStore: await readClientKeyStore(conf, disk),
    trustStore: await readStoreSettings(conf, 'client.truststore', disk),
    ...(acceptsServerName && { acceptsServerName }),
  }
  const ofJava = settings.trustStore ? undefined : await findJavaTrustStore(conf, disk)
  if (ofJava === undefined) return openTls(runtime, settings)
  // A list of authorities replaces Node's own, which includes those in this variable.
  const file = conf.environment('NODE_EXTRA_CA_CERTS')
  const moreTrustStores = file && (await isVisible(disk, file)) ? [ofJava, { file }] : [ofJava]
  return openTls(runtime, { ...settings, moreTrustStores }).catch(async (error: unknown) => {
    if (!(error instanceof ConfigurationError)) throw error
    const source = await openTls(runtime, settings)
    const text = 'only public authorities are trusted until you set ssl.client.truststore.location'
    logger.warn({}, `${error.message}: ${text}`)
    return source
  })
}

/** Hadoop opens this store only if clients need certificates, so sites often name a missing or private file. */
async function readClientKeyStore(
  conf: Configuration,
  disk: Runtime['disk'],
): Promise<StoreSettings | undefined> {
  const file = conf.getPath('ssl.client.keystore.location')
  const isNeeded =
    conf.read(COMMON_KEYS.needsClientCertificate) ||
    conf.getBoolean('hadoop.ssl.require.client.cert', false)
  const isUsed = file !== undefined && (isNeeded || (await isReadable(disk, file)))
  return isUsed ? readStoreSettings(conf, 'client.keystore', disk) : undefined
}

async function isReadable(disk: Runtime['disk'], path: string): Promise<boolean> {
  try {
    return (await readFile(disk, path, STORE_BYTES_MAX)) !== undefined
  } catch (error) {
    if (error instanceof DiskError) return false
    throw error
  }
}

/** Opens the key store and trust store in `settings`. Rejects with a `ConfigurationError`. */
export async function openTls(
  { disk, clock, logger }: TlsRuntime,
  settings: TlsSettings,
): Promise<TlsSource> {
  const read = (path: string) => readFile(disk, path, STORE_BYTES_MAX)
  try {
    return (await TlsStores.open(settings, { read, clock, logger })).current
  } catch (error) {
    if (error instanceof KeyStoreError) throw new ConfigurationError([error.message])
    throw error
  }
}

async function readStoreSettings(
  conf: Configuration,
  kind: string,
  disk: Runtime['disk'],
): Promise<StoreSettings | undefined> {
  const name = `ssl.${kind}.location`
  const file = conf.getPath(name)
  if (file === undefined) return undefined
  const password = await getPassword(conf, `ssl.${kind}.password`, disk)
  const keyPassword = kind.endsWith('keystore')
    ? await getPassword(conf, `ssl.${kind}.keypassword`, disk)
    : undefined
  return { name, file, password, keyPassword }
}

/**
 * Returns the TLS versions that the configuration enables. If the setting is empty or has Hadoop's
 * default value, the result is undefined, which means that all supported versions are enabled. Any
 * other value enables only the versions that it lists. Hadoop behaves in the same way.
 */
function readTlsVersions(conf: Configuration): readonly TlsVersion[] | undefined {
  const asked = conf.getTrimmedStrings(PROTOCOLS)
  if (asked.length === 0 || asked.join() === hadoopDefault(PROTOCOLS)) return undefined
  const found = TLS_VERSIONS.filter(version => asked.includes(version))
  if (found.length > 0) return found
  throw conf.problem(
    PROTOCOLS,
    'older TLS versions are not supported:',
    `use ${TLS_VERSIONS.join(' or ')}`,
  )
}

function readVersionsAndCiphers(conf: Configuration): Pick<TlsSettings, 'versions' | 'ciphers'> {
  const asked = readTlsVersions(conf)
  const included = readSuites(conf, INCLUDED_SUITES)
  const excluded = readSuites(conf, EXCLUDED_SUITES)
  if (included === undefined && excluded === undefined) return { versions: asked }
  const suites = (included ?? JAVA_SUITES).filter(suite => excluded?.includes(suite) !== true)
  // Node would use its default suites for a version of TLS that has none in the list.
  const versions = (asked ?? TLS_VERSIONS).filter(version =>
    suites.some(suite => TLS_1_3_SUITES.includes(suite) === (version === 'TLSv1.3')),
  )
  if (versions.length > 0) return { versions, ciphers: suites.map(opensslCipher) }
  const key = included === undefined ? EXCLUDED_SUITES : INCLUDED_SUITES
  throw conf.problem(key, `no cipher suite is left; allow one such as ${JAVA_SUITES.at(3)}`)
}

/**
 * Returns the cipher suites that a list names, or undefined if it is empty. Hadoop gives the list to
 * Jetty, which reads each entry as a regular expression. Baton also takes OpenSSL's names.
 */
function readSuites(conf: Configuration, key: string): readonly string[] | undefined {
  const entries = conf.getTrimmedStrings(key)
  if (entries.length === 0) return undefined
  try {
    return entries.flatMap(entry => {
      const pattern = new JavaPattern(entry)
      return JAVA_SUITES.filter(suite => pattern.matches(suite) || opensslCipher(suite) === entry)
    })
  } catch (error) {
    throw error instanceof SyntaxError ? conf.problem(key, error.message) : error
  }
}
