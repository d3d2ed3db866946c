/**
 * Reads ZooKeeper's TLS settings (3.9 `X509Util`). Keys for client connections start with `ssl.`,
 * and keys for connections between servers start with `ssl.quorum.`.
 */
import { opensslCipher } from './cipher-suites.ts'
import { TLS_VERSIONS } from './tls-settings.ts'
import type { StoreSettings, TlsSettings, TlsVersion } from './tls-settings.ts'

interface Draft {
  readonly keyStore: Partial<Record<keyof StoreSettings, string>>
  readonly trustStore: Partial<Record<keyof StoreSettings, string>>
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

function storeRows(kind: 'keyStore' | 'trustStore'): Record<string, Reader> {
  const put =
    (name: keyof StoreSettings): Reader =>
    (draft, value) => {
      draft[kind][name] = value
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
  ...storeRows('keyStore'),
  ...storeRows('trustStore'),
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
  readonly settings: TlsSettings
  /** The error message for each key that has an invalid value. */
  readonly problems: ReadonlyMap<string, string>
  /** The warning for each key for which Baton behaves differently from ZooKeeper. */
  readonly warnings: ReadonlyMap<string, string>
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
  const draft: Draft = { keyStore: {}, trustStore: {}, rest: {} }
  const problems = new Map<string, string>()
  for (const [name, read] of Object.entries(ROWS)) {
    const key = `${prefix}${name}`
    const value = values.get(key)
    const problem = value === undefined || value === '' ? undefined : read(draft, value)
    if (typeof problem === 'string') problems.set(key, problem)
  }
  const isFips = values.get('fips-mode')?.toLowerCase() !== 'false'
  // ZooKeeper runs in FIPS mode by default, and in that mode it does not verify host names on
  // connections between servers. Unless the operator has configured the check, Baton does the same.
  const checksServerName = draft.hostNames ?? (peers === 'clients' || !isFips)
  const byDefault = peers === 'servers' && !isFips
  return {
    settings: {
      ...draft.rest,
      clientAuth: draft.rest.clientAuth ?? 'need',
      keyStore: buildStoreSettings(draft, 'keyStore', prefix),
      trustStore: buildStoreSettings(draft, 'trustStore', prefix),
      checksServerName,
      checksClientName: draft.hostNames !== false && (draft.clientHostNames ?? byDefault),
      // A server's certificate contains its host name, but an incoming connection reveals only the
      // peer's IP address. To compare the two on connections between servers, Baton by default
      // looks up the host name of that address in reverse DNS.
      asksClientName: draft.rest.asksClientName ?? peers === 'servers',
    },
    problems,
    warnings: new Map(
      peers === 'servers' && isFips && draft.hostNames === true
        ? [[`${prefix}hostnameVerification`, HOSTNAME_VERIFICATION_WARNING]]
        : [],
    ),
  }
}

const HOSTNAME_VERIFICATION_WARNING =
  'Baton verifies the host names in certificates, but ZooKeeper servers do so only with fips-mode=false'

function buildStoreSettings(
  draft: Draft,
  kind: 'keyStore' | 'trustStore',
  prefix: string,
): StoreSettings | undefined {
  const { file, ...rest } = draft[kind]
  return file === undefined ? undefined : { ...rest, file, name: `${prefix}${kind}.location` }
}
