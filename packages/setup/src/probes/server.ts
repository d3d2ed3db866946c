/** Finds out what an adoption must know about a coordination server and its ensemble. */
import type { Observation } from '@baton/diagnosis/spare'
import { inspectEnsemble } from '@baton/diagnosis/status'
import type { Runtime } from '@baton/runtime'
import { isWildcard, secureClientAddress, type ServerConfig } from '@baton/server'
import type { Trial } from '../adopt/cluster.ts'

export async function viewEnsemble(runtime: Runtime, config: ServerConfig): Promise<Observation> {
  const { quorum, clientAddress } = config
  const inLines = [...(quorum?.verifier.servers.values() ?? [])].map(server => {
    const isHere = server.sid === quorum?.myId
    const inLine = quorum?.clientAddresses.get(server.sid)
    const named = isHere ? clientAddress.host : inLine?.host
    const host = named === undefined || named === '0.0.0.0' ? server.quorumAddress.host : named
    // Without ports in the server.N lines, servers on different hosts normally share theirs.
    return { address: { host, port: inLine?.port ?? clientAddress.port }, isHere }
  })
  const single = {
    ...clientAddress,
    ...(clientAddress.host === '0.0.0.0' && { host: 'localhost' }),
  }
  const servers = quorum === undefined ? [{ address: single, isHere: true }] : inLines
  return inspectEnsemble(runtime, {
    addresses: servers.map(({ address }) => address),
    own: servers.find(({ isHere }) => isHere)?.address,
    config: quorum?.verifier.text ?? '',
  })
}

/** By default, ZooKeeper listens on every interface, and Baton on fewer. */
export function findNarrowPorts(config: ServerConfig): Trial['narrowPorts'] {
  const addresses = {
    clientPortAddress: config.clientAddress,
    secureClientPortAddress: secureClientAddress(config),
    'metricsProvider.httpHost': config.metricsAddress,
    'admin.serverAddress': { host: config.adminHost, port: config.adminPort },
  }
  return Object.entries(addresses).flatMap(([key, address]) =>
    address === undefined || isWildcard(address.host) ? [] : { key, port: address.port },
  )
}
