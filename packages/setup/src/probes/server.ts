/** Finds out what an adoption must know about a coordination server and its ensemble. */
import { askWord, readSrvr } from '@baton/client'
import { formatAddress, type Address, type Runtime } from '@baton/runtime'
import { isWildcard, secureClientAddress, type ServerConfig } from '@baton/server'
import type { Member, Trial, View } from '../adopt/cluster.ts'

export async function viewEnsemble(runtime: Runtime, config: ServerConfig): Promise<View> {
  const { quorum, clientAddress } = config
  const asked = [...(quorum?.verifier.servers.values() ?? [])].map(server => {
    const isHere = server.sid === quorum?.myId
    const inLine = quorum?.clientAddresses.get(server.sid)
    const named = isHere ? clientAddress.host : inLine?.host
    const host = named === undefined || named === '0.0.0.0' ? server.quorumAddress.host : named
    // Without ports in the server.N lines, servers on different hosts normally share theirs.
    return askServer(
      runtime,
      { host, port: inLine?.port ?? clientAddress.port },
      isHere,
      !server.observer,
    )
  })
  const single = {
    ...clientAddress,
    ...(clientAddress.host === '0.0.0.0' && { host: 'localhost' }),
  }
  const members = await Promise.all(
    quorum === undefined ? [askServer(runtime, single, true, true)] : asked,
  )
  return { groups: [{ nameNodes: [], members }], servers: members }
}

async function askServer(
  runtime: Runtime,
  address: Address,
  isHere: boolean,
  isVoter: boolean,
): Promise<Member> {
  const answer = await askWord(runtime, address, 'srvr')
  const { mode, software, isNotServing, isDiskFull, isDiskHung } = readSrvr(
    answer.kind === 'text' ? answer.text : '',
  )
  // A port that needs TLS closes the connection.
  const isRefusing = mode === undefined && !isNotServing && ['text', 'closed'].includes(answer.kind)
  const fault =
    isDiskFull || isDiskHung
      ? 'cannot write to its disk'
      : mode === undefined || mode === 'read-only'
        ? isNotServing || mode
          ? 'is not in a quorum'
          : 'does not report its state (the command srvr)'
        : undefined
  const isBaton = isRefusing ? undefined : software.implementation === 'baton'
  return {
    address: formatAddress(address),
    isHere,
    isVoter,
    isBaton,
    isRefusing,
    ...(fault && { fault }),
  }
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
