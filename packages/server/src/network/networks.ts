/** Creates the networks for a server's ports, with TLS if the configuration requires it. */
import { readFile, wrapNetwork, type Network, type Runtime, type TlsSource } from '@baton/runtime'
import { TlsStores, type TlsSettings } from '@baton/security'
import type { ServerConfig } from '../config/config.ts'

export interface ServerNetworks {
  /** The network for `clientPort`. */
  readonly clients: Network
  /** The network for `secureClientPort`, or undefined if there is no such port. */
  readonly secureClients: Network | undefined
  /** The network for the quorum port and the election port. */
  readonly peers: Network
}

const STORE_BYTES_MAX = 16 * 1024 * 1024

/**
 * Loads the TLS key stores and creates the networks. If a key store is unusable, rejects with a
 * message that names the setting and the file.
 */
export async function openNetworks(
  { network, disk, clock, logger }: Pick<Runtime, 'network' | 'disk' | 'clock' | 'logger'>,
  { tls }: ServerConfig,
): Promise<ServerNetworks> {
  const read = (path: string) => readFile(disk, path, STORE_BYTES_MAX)
  const open = async (settings: TlsSettings): Promise<TlsSource> =>
    (await TlsStores.open(settings, { read, clock, logger })).current
  const clients = tls.clients && (await open(tls.clients))
  const peers = tls.peers && (await open(tls.peers))
  const toPeers = tls.toPeers === tls.peers ? peers : tls.toPeers && (await open(tls.toPeers))
  const { secureClientPort, unifiesClientPort: acceptsPlain } = tls
  return {
    clients: clients && acceptsPlain ? network.secured(clients, { acceptsPlain }) : network,
    secureClients: clients && secureClientPort >= 0 ? network.secured(clients) : undefined,
    peers: peers && toPeers ? peerNetwork(network, { peers, toPeers }, tls) : network,
  }
}

/**
 * Returns the network between servers. With `portUnification`, which is used for a rolling switch
 * to TLS, a server accepts both plaintext and TLS connections. Whether its outgoing connections use
 * TLS depends only on `sslQuorum`.
 */
function peerNetwork(
  network: Network,
  { peers, toPeers }: Readonly<Record<'peers' | 'toPeers', TlsSource>>,
  { sslQuorum, unifiesPeerPorts: acceptsPlain }: ServerConfig['tls'],
): Network {
  const secured = network.secured(peers, { acceptsPlain })
  return wrapNetwork(sslQuorum ? network.secured(toPeers) : network, {
    listen: (address, onConnection, options) => secured.listen(address, onConnection, options),
  })
}
