/**
 * The addresses of the TLS port and the metrics port if `secureClientPortAddress` or
 * `metricsProvider.httpHost` is not set.
 *
 * ZooKeeper opens both ports on every interface. Baton's default is narrower: loopback, the address
 * in the server's own `server.N` line, and the address of the plain client port. The plain port can
 * therefore add an address, but never removes one.
 */
import { isLoopback } from '@baton/runtime'
import { isWildcard } from '../core/membership/server-line.ts'

/**
 * The hosts on which a port listens. A failure to bind the first host is an error. A failure to
 * bind any other host causes only a warning.
 */
export type Hosts = readonly [string, ...string[]]

/**
 * Returns the default hosts of the TLS port and the metrics port for a member of an ensemble.
 * `peerHost` is the address on which that member listens for the other servers.
 */
export function memberHosts(clientHost: string, peerHost: string): Hosts {
  const wildcard = [clientHost, peerHost].find(isWildcard)
  if (wildcard !== undefined) return [wildcard]
  return isLoopback(clientHost)
    ? [peerHost, clientHost, 'localhost']
    : [clientHost, peerHost, 'localhost']
}

/**
 * Returns the default hosts of the TLS port and the metrics port for a standalone server, which has
 * no `server.N` address. If the plaintext client port is restricted to loopback, remote hosts can
 * reach the server only through the TLS and metrics ports. In that case these two ports listen on
 * every interface, as in ZooKeeper.
 */
export function standaloneHosts(configuredClientHost: string | undefined): Hosts {
  if (configuredClientHost === undefined) return ['localhost']
  return isLoopback(configuredClientHost) ? ['0.0.0.0'] : [configuredClientHost, 'localhost']
}
