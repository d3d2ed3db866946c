/**
 * Reads ZooKeeper's TLS settings (3.10 `X509Util`). Keys for client connections start with `ssl.`,
 * and keys for connections between servers start with `ssl.quorum.`.
 */
import { opensslCipher } from './cipher-suites.ts'
import { TLS_VERSIONS } from './tls-settings.ts'
import type { StoreSettings, TlsSettings, TlsVersion } from './tls-settings.ts'

const STORES = ['keyStore', 'trustStore', 'client.keyStore', 'server.trustStore'] as const
type StoreKind = (typeof STORES)[number]

interface Draft {
  readonly stores: Partial<Record<StoreKind, Partial<Record<keyof StoreSettings, string>>>>
  readonly rest: { -readonly [K in keyof TlsSettings]: TlsSettings[K] }
  hostNames?: boolean
  clientHostNames?: boolean
}

/**
 * Parses the value of one TLS setting and stores it in `draft`, the settings read so far. Returns
 * an error message if the value is invalid.
 */
type Reader = (draft: Draft, value: string) => string | undefined

const AUTH = ['none', 'want', 'need'] as const

const ignored: Reader = () => undefined
const flag =
  (set: (draft: Draft, value: boolean) => void): Reader =>
  (draft, text) => {
    const value = text.toLowerCase()
    if (value !== 'true' && value !== 'false') return 'expected true or false'
    set(draft, value === 'true')
    return undefined
  }
const unsupported =
  (text: string): Reader =>
  (_draft, value) =>
    value.toLowerCase() === 'false' ? undefined : text

/** Reads `enabledProtocols`, which enables exactly the listed TLS versions. */
function readEnabled({ rest }: Draft, value: string): string | undefined {
  const asked = value.split(',').map(word => word.trim().toLowerCase())
  const found = TLS_VERSIONS.filter(version => asked.includes(version.toLowerCase()))
  if (found.length === 0) return `expected ${TLS_VERSIONS.join(' or ')}`
  rest.versions = found
  return undefined
}

/**
 * The TLS versions that each value of `ssl.protocol` allows. As in Java, the value names the newest
 * allowed version.
 */
const PROTOCOLS: Readonly<Record<string, readonly TlsVersion[]>> = {
  'tlsv1.2': ['TLSv1.2'],
  'tlsv1.3': TLS_VERSIONS,
  tls: TLS_VERSIONS,
  ssl: TLS_VERSIONS,
  default: TLS_VERSIONS,
}

function readProtocol(draft: Draft, value: string): string | undefined {
  const name = value.trim().toLowerCase()
  if (!Object.hasOwn(PROTOCOLS, name)) return `expected TLS, ${TLS_VERSIONS.join(' or ')}`
  draft.rest.versions = PROTOCOLS[name]
  return undefined
}

function storeRows(kind: StoreKind): Record<string, Reader> {
  const put =
    (name: keyof StoreSettings): Reader =>
    (draft, value) => {
      draft.stores[kind] = { ...draft.stores[kind], [name]: value }
      return undefined
    }
  return {
    [`${kind}.location`]: put('file'),
    [`${kind}.password`]: put('password'),
    [`${kind}.passwordPath`]: put('passwordFile'),
    // Baton detects a store's format from the file's content and does not need the `type` setting.
    // The setting is checked only to reject BCFKS, a format that Baton cannot read.
    [`${kind}.type`]: (_draft, value) =>
      /^bcfks$/i.test(value) ? 'expected JKS, PKCS12 or PEM' : undefined,
  }
}

const ROWS: Readonly<Record<string, Reader>> = {
  ...Object.fromEntries(STORES.flatMap(kind => Object.entries(storeRows(kind)))),
  protocol: readProtocol,
  // `enabledProtocols` must come after `protocol` in this table, so that it overrides `protocol`.
  enabledProtocols: readEnabled,
  ciphersuites({ rest }, value) {
    rest.ciphers = value.split(',').map(opensslCipher)
    return undefined
  },
  clientAuth({ rest }, value) {
    const found = AUTH.find(word => word === value.toLowerCase())
    if (found === undefined) return `expected ${AUTH.join(', ')}`
    rest.clientAuth = found
    return undefined
  },
  hostnameVerification: flag((draft, value) => (draft.hostNames = value)),
  clientHostnameVerification: flag((draft, value) => (draft.clientHostNames = value)),
  allowReverseDnsLookup: flag(({ rest }, value) => (rest.asksClientName = value)),
  crl: unsupported('certificate revocation lists are not supported; remove the line'),
  ocsp: unsupported('OCSP is not supported; remove the line'),
  'context.supplier.class': unsupported('plug-ins are not supported; remove the line'),
  authProvider: (_draft, value) =>
    value === 'x509' ? undefined : 'only x509 is supported; remove the line',
  sslProvider: ignored,
  handshakeDetectionTimeoutMillis: ignored,
}

const PREFIXES = { clients: 'ssl.', servers: 'ssl.quorum.' }
export type TlsPeers = keyof typeof PREFIXES

export const ZOOKEEPER_TLS_KEYS: readonly string[] = Object.values(PREFIXES).flatMap(prefix =>
  Object.keys(ROWS).map(name => `${prefix}${name}`),
)

export interface ZooKeeperTls {
  /** The settings for connections that this process accepts. */
  readonly accepting: TlsSettings
  /** The settings for connections that it opens. Without separate stores, this is `accepting`. */
  readonly connecting: TlsSettings
  /** The error message for each key that is unknown or has an invalid value. */
  readonly problems: ReadonlyMap<string, string>
}

/**
 * Reads ZooKeeper's TLS settings from the map `values`. The keys in that map must not have the
 * prefix `zookeeper.` that the corresponding Java system properties have.
 */
export function readZooKeeperTls(
  peers: TlsPeers,
  values: ReadonlyMap<string, string>,
): ZooKeeperTls {
  const prefix = PREFIXES[peers]
  const draft: Draft = { stores: {}, rest: {} }
  const problems = new Map<string, string>()
  for (const [name, read] of Object.entries(ROWS)) {
    const key = `${prefix}${name}`
    const value = values.get(key)
    const problem = value === undefined || value === '' ? undefined : read(draft, value)
    if (typeof problem === 'string') problems.set(key, problem)
  }
  for (const key of values.keys()) {
    const isOurs =
      key.startsWith(prefix) && (peers === 'servers' || !key.startsWith(PREFIXES.servers))
    if (isOurs && !ZOOKEEPER_TLS_KEYS.includes(key))
      problems.set(key, 'unknown setting of TLS, which Baton does not ignore; correct or remove it')
  }
  const [keyStore, trustStore, clientKeyStore, serverTrustStore] = STORES.map(kind =>
    buildStoreSettings(draft, kind, prefix),
  )
  const checksServerName = draft.hostNames ?? true
  const shared: TlsSettings = {
    ...draft.rest,
    clientAuth: draft.rest.clientAuth ?? 'need',
    keyStore,
    trustStore,
    checksServerName,
    checksClientName: checksServerName && (draft.clientHostNames ?? peers === 'servers'),
    // A server's certificate contains its host name, but an incoming connection reveals only the
    // peer's IP address. So servers ask DNS by default, as in ZooKeeper 3.9.
    asksClientName: draft.rest.asksClientName ?? peers === 'servers',
  }
  return {
    accepting: serverTrustStore ? { ...shared, trustStore: serverTrustStore } : shared,
    connecting: clientKeyStore ? { ...shared, keyStore: clientKeyStore } : shared,
    problems,
  }
}

function buildStoreSettings(
  draft: Draft,
  kind: StoreKind,
  prefix: string,
): StoreSettings | undefined {
  const { file, ...rest } = draft.stores[kind] ?? {}
  return file === undefined ? undefined : { ...rest, file, name: `${prefix}${kind}.location` }
}
