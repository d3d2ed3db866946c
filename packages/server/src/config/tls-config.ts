/**
 * TLS for clients and between servers (ZooKeeper 3.9 `QuorumPeerConfig`, `X509Util`). Where the keys
 * come from stands in the settings that `readZooKeeperTls` reads.
 */
import type { Address, Property } from '@baton/runtime'
import {
  readZooKeeperTls,
  ZOOKEEPER_TLS_KEYS,
  type TlsPeers,
  type TlsSettings,
} from '@baton/security'
import type { Hosts } from './default-hosts.ts'
import type { TlsValues } from './server-settings.ts'

export interface TlsConfig extends TlsValues {
  /** `clientAddress` is that of the port with TLS: there is no other. */
  readonly isSecureOnly: boolean
  /** undefined: no port takes clients by TLS. */
  readonly clients: TlsSettings | undefined
  /** undefined: servers speak without TLS, and take no other. */
  readonly peers: TlsSettings | undefined
}

const SETTINGS: ReadonlySet<string> = new Set([...ZOOKEEPER_TLS_KEYS, 'fips-mode'])

/** Keys that say how, once TLS is on. */
export function isTlsSetting(key: string): boolean {
  return SETTINGS.has(key)
}

/** Node, as Java, believes all public authorities where none is named. */
const ANYBODY = 'whoever has a certificate of a public authority would be let in; name the store'
const TRUST_MISSING: Readonly<Record<TlsPeers, string>> = {
  clients: `ssl.trustStore.location is missing: ${ANYBODY}, or set ssl.clientAuth=none`,
  servers: `ssl.quorum.trustStore.location is missing: ${ANYBODY}`,
}

interface TlsDraft {
  readonly values: TlsValues
  /** Those of `isTlsSetting`. */
  readonly listed: readonly Property[]
  readonly report: (line: number, text: string) => void
  readonly warn: (text: string) => void
}

export function tlsOf({ values, listed, report, warn }: TlsDraft): Omit<TlsConfig, 'isSecureOnly'> {
  const { secureClientPort, unifiesClientPort, sslQuorum, unifiesPeerPorts } = values
  const given = new Map(listed.map(({ key, value }) => [key, value]))
  const settingsOf = (peers: TlsPeers, cause: string): TlsSettings => {
    const { settings, problems, warnings } = readZooKeeperTls(peers, given)
    for (const [key, text] of warnings) warn(`${key}=${given.get(key)}: ${text}`)
    for (const [key, problem] of problems) {
      const line = listed.findLast(found => found.key === key)?.line ?? 0
      report(line, `${key}=${given.get(key)}: ${problem}`)
    }
    const location = peers === 'clients' ? 'ssl.keyStore.location' : 'ssl.quorum.keyStore.location'
    if (settings.keyStore === undefined) report(0, `${location} is missing: ${cause} needs it`)
    const believesAnybody = peers === 'servers' || settings.clientAuth !== 'none'
    if (settings.trustStore === undefined && believesAnybody) report(0, TRUST_MISSING[peers])
    return settings
  }
  const hasClients = secureClientPort >= 0 || unifiesClientPort
  const clientCause = secureClientPort >= 0 ? 'secureClientPort' : 'client.portUnification'
  const peerCause = sslQuorum ? 'sslQuorum' : 'portUnification'
  return {
    ...values,
    clients: hasClients ? settingsOf('clients', clientCause) : undefined,
    peers: sslQuorum || unifiesPeerPorts ? settingsOf('servers', peerCause) : undefined,
  }
}

/** Returns the first address of `secureClientPort`. */
export function secureClientAddress(config: {
  readonly clientAddress: Address
  readonly defaultHosts: Hosts
  readonly tls: TlsConfig
}): Address {
  const { secureClientHost, secureClientPort: port, isSecureOnly } = config.tls
  const defaultHost = isSecureOnly ? config.clientAddress.host : config.defaultHosts[0]
  return { host: secureClientHost ?? defaultHost, port }
}
