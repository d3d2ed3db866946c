/** Describes a member of an ensemble with the fields of ZooKeeper's AdminServer. */
import { formatAddress, type Address } from '@baton/runtime'
import type { QuorumConfig } from '../config/quorum-config.ts'
import { addressesOf } from '../core/membership/quorum-verifier.ts'
import type { QuorumServer } from '../core/membership/quorum-verifier.ts'
import type { Json } from './json-text.ts'

export interface PeerStanding {
  /** The id of the leader, if this server knows it. */
  readonly leader: number | undefined
  readonly phase: 'election' | 'discovery' | 'synchronization' | 'broadcast'
  readonly clientAddress: Address
  /** The observers that are in sync with the leader. Only the leader has this information. */
  readonly observers: readonly { readonly sid: number; readonly remote: Address }[]
}

export interface PeerView {
  readonly sid: number
  readonly leader: { readonly sid: number; readonly host: string } | undefined
  readonly phase: PeerStanding['phase']
  readonly isVoting: boolean
  readonly quorumAddress: Json
  readonly electionAddress: Json
  readonly clientAddress: string
  /** The voting members, by server id. */
  readonly voters: Json
  readonly observers: readonly Json[]
}

export function peerView({ myId, verifier }: QuorumConfig, standing: PeerStanding): PeerView {
  const { leader, phase, clientAddress } = standing
  const own = verifier.servers.get(myId)
  const leading = leader === undefined ? undefined : verifier.servers.get(leader)
  const voters = [...verifier.servers.values()].filter(({ sid }) => verifier.voters.has(sid))
  return {
    sid: myId,
    leader: leading && { sid: leading.sid, host: leading.quorumAddress.host },
    phase,
    isVoting: verifier.voters.has(myId),
    quorumAddress: addressFields(own && addressesOf(own).map(endpoint => endpoint.quorumAddress)),
    electionAddress: addressFields(
      own && addressesOf(own).map(endpoint => endpoint.electionAddress),
    ),
    clientAddress: formatAddress(clientAddress),
    voters: new Map(voters.map(server => [server.sid, serverFields(server)])),
    observers: standing.observers.map(({ sid, remote }) => ({
      remote_socket_address: formatAddress(remote),
      sid,
    })),
  }
}

function serverFields(server: QuorumServer): Json {
  const { clientAddress, observer } = server
  const endpoints = addressesOf(server)
  return {
    server_addresses: endpoints.map(endpoint => formatAddress(endpoint.quorumAddress)),
    election_addresses: endpoints.map(endpoint => formatAddress(endpoint.electionAddress)),
    client_address: clientAddress === undefined ? '' : formatAddress(clientAddress),
    learner_type: observer ? 'observer' : 'participant',
  }
}

/**
 * Returns a server's addresses in the AdminServer's format. ZooKeeper tests which of the addresses
 * are reachable, but Baton reports all of them as reachable.
 */
function addressFields(addresses: readonly Address[] | undefined): Json {
  const [first] = addresses ?? []
  if (addresses === undefined || first === undefined) return null
  const all = addresses.map(formatAddress)
  const ports = [...new Set(addresses.map(({ port }) => port))]
  const one = formatAddress(first)
  return {
    empty: false,
    all_addresses: all,
    wildcard_addresses: ports.map(port => `0.0.0.0:${port}`),
    all_ports: ports,
    all_host_strings: [...new Set(addresses.map(({ host }) => host))],
    reachable_address: one,
    all_reachable_addresses: all,
    all_reachable_addresses_or_all: all,
    reachable_or_one: one,
    one,
  }
}
