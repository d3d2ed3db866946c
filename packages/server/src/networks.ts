/** The networks of a server's ports, with TLS where the configuration asks for it. */
import { readFile, type Network, type Runtime, type TlsSource } from '@baton/runtime'
import { TlsStores, type TlsSettings } from '@baton/security'
import type { ServerConfig } from './config/config.ts'

export interface ServerNetworks {
  /** Of `clientPort`. */
  readonly clients: Network
  /** Of `secureClientPort`; undefined: there is none. */
  readonly secureClients: Network | undefined
  /** Of the quorum and election ports. */
  readonly peers: Network
}

const STORE_BYTES_MAX = 16 * 1024 * 1024

/** Rejects where a key store cannot be used, in words that name its key and file. */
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
 * While an ensemble is switched over, its servers take both kinds of links; which kind they make
 * says `sslQuorum` alone.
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
