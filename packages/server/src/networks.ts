/** Creates the networks for a server's ports, with TLS if the configuration requires it. */
import { readFile, type Network, type Runtime, type TlsSource } from '@baton/runtime'
import { TlsStores, type TlsSettings } from '@baton/security'
import type { ServerConfig } from './config/config.ts'

export interface ServerNetworks {
  /** The network for `clientPort`. */
  readonly clients: Network
  /** The network for `secureClientPort`, or undefined if there is no such port. */
  readonly secureClients: Network | undefined
  /** The network for the quorum port and the election port. */
  readonly peers: Network
}

const STORE_BYTES_MAX = 16 * 1024 * 1024

/** Loads the key stores. If one is unusable, rejects with a message that names its key and file. */
export async function openNetworks(
  { network, disk, clock, logger }: Pick<Runtime, 'network' | 'disk' | 'clock' | 'logger'>,
  { tls }: ServerConfig,
): Promise<ServerNetworks> {
  const read = (path: string) => readFile(disk, path, STORE_BYTES_MAX)
  const open = async (settings: TlsSettings): Promise<TlsSource> =>
    (await TlsStores.open(settings, { read, clock, logger })).current
  const clients = tls.clients && (await open(tls.clients))
  const peers = tls.peers && (await open(tls.peers))
  const { secureClientPort, unifiesClientPort: acceptsPlain } = tls
  return {
    clients: clients && acceptsPlain ? network.secured(clients, { acceptsPlain }) : network,
    secureClients: clients && secureClientPort >= 0 ? network.secured(clients) : undefined,
    peers: peers === undefined ? network : peerNetwork(network, peers, tls),
  }
}

/**
 * Returns the network between servers. With `portUnification`, used for a rolling switch to TLS, a
 * server accepts both plain and TLS connections. `sslQuorum` alone decides which kind it opens.
 */
function peerNetwork(
  network: Network,
  peers: TlsSource,
  { sslQuorum, unifiesPeerPorts: acceptsPlain }: ServerConfig['tls'],
): Network {
  const secured = network.secured(peers, { acceptsPlain })
  if (sslQuorum) return secured
  return {
    listen: (address, onConnection) => secured.listen(address, onConnection),
    connect: (address, options) => network.connect(address, options),
    resolve: host => network.resolve(host),
    reverse: ip => network.reverse(ip),
    secured: (tls, options) => network.secured(tls, options),
  }
}
