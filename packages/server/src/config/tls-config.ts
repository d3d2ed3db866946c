/**
 * The TLS configuration for clients and between servers (ZooKeeper 3.9 `QuorumPeerConfig`,
 * `X509Util`). `readZooKeeperTls` parses the options, such as the key stores.
 */
import type { Address, Property } from '@baton/runtime'
import {
  readZooKeeperTls,
  ZOOKEEPER_TLS_KEYS,
  type TlsPeers,
  type TlsSettings,
  type ZooKeeperTls,
} from '@baton/security'
import type { Hosts } from './default-hosts.ts'
import type { TlsValues } from './server-settings.ts'

export interface TlsConfig extends TlsValues {
  /** True if there is no plaintext client port. `clientAddress` is then the TLS port's address. */
  readonly isSecureOnly: boolean
  /** The TLS options for clients, or undefined if no client port uses TLS. */
  readonly clients: TlsSettings | undefined
  /** The TLS options between servers, or undefined if servers neither use nor accept TLS. */
  readonly peers: TlsSettings | undefined
  /** The options for connections to other servers. Without separate stores, this is `peers`. */
  readonly toPeers: TlsSettings | undefined
}

const SETTINGS: ReadonlySet<string> = new Set([...ZOOKEEPER_TLS_KEYS, 'fips-mode'])

/** Whether the key is a TLS option, which matters only if TLS is enabled. */
export function isTlsSetting(key: string): boolean {
  return SETTINGS.has(key)
}

/**
 * The end of the error message for a missing trust store. Without a trust store, Node trusts all
 * public certificate authorities, as Java does.
 */
const ANYBODY = 'any certificate from a public authority would be accepted; set a trust store'
const TRUST_MISSING: Readonly<Record<TlsPeers, string>> = {
  clients: `ssl.trustStore.location is missing: ${ANYBODY}, or set ssl.clientAuth=none`,
  servers: `ssl.quorum.trustStore.location is missing: ${ANYBODY}`,
}

interface TlsDraft {
  readonly values: TlsValues
  /** The settings whose keys match `isTlsSetting`. */
  readonly listed: readonly Property[]
  readonly report: (line: number, text: string) => void
}

export function buildTlsConfig({
  values,
  listed,
  report,
}: TlsDraft): Omit<TlsConfig, 'isSecureOnly'> {
  const { secureClientPort, unifiesClientPort, sslQuorum, unifiesPeerPorts } = values
  const given = new Map(listed.map(({ key, value }) => [key, value]))
  const readOptions = (peers: TlsPeers, cause: string): ZooKeeperTls => {
    const tls = readZooKeeperTls(peers, given)
    const { accepting, connecting, problems } = tls
    for (const [key, problem] of problems) {
      const line = listed.findLast(found => found.key === key)?.line ?? 0
      report(line, `${key}=${given.get(key)}: ${problem}`)
    }
    const location = peers === 'clients' ? 'ssl.keyStore.location' : 'ssl.quorum.keyStore.location'
    if (accepting.keyStore === undefined) report(0, `${location} is missing: ${cause} needs it`)
    const lacksTrustStore =
      peers === 'servers'
        ? connecting.trustStore === undefined
        : accepting.trustStore === undefined && accepting.clientAuth !== 'none'
    if (lacksTrustStore) report(0, TRUST_MISSING[peers])
    return tls
  }
  const hasClients = secureClientPort >= 0 || unifiesClientPort
  const clientCause = secureClientPort >= 0 ? 'secureClientPort' : 'client.portUnification'
  const peerCause = sslQuorum ? 'sslQuorum' : 'portUnification'
  const clients = hasClients ? readOptions('clients', clientCause) : undefined
  const peers = sslQuorum || unifiesPeerPorts ? readOptions('servers', peerCause) : undefined
  return {
    ...values,
    clients: clients?.accepting,
    peers: peers?.accepting,
    toPeers: peers?.connecting,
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
