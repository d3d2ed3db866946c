/*
 * Proves that an address of the NameNode, which this host does not have, is translated back to it.
 *
 * A listener at the same port proves nothing, because it may be the NameNode of another nameservice.
 * But if a connection returns to this host, the kernel lists its other end too: a socket at the
 * NameNode's port whose peer has our source port. That peer's address is either our own or, after a
 * one-to-one translation, the NameNode's.
 *
 * Another connection may have such a source port by chance. So the ends of several new connections
 * must appear as well, at the moment when they are opened.
 */
import { findAddresses, NetworkError } from '@baton/runtime'
import type { Address, Connection, Runtime } from '@baton/runtime'
import type { LocalProcesses } from './local-processes.ts'

const PROBE_COUNT = 3
const CONNECT_MS = 1000

export interface Ends {
  readonly local: Address
  readonly remote: Address
}

/** True if it is proven that a connection of this process ends at the same port of this host. */
export async function returnsToThisHost(
  runtime: Pick<Runtime, 'clock' | 'network'>,
  processes: Pick<LocalProcesses, 'peerPorts'>,
  { local, remote }: Ends,
): Promise<boolean> {
  const peerIps = [local.host, ...(await findAddresses(runtime, remote.host))]
  const readPeerPorts = async () => (await processes.peerPorts?.(remote.port, peerIps)) ?? []
  const before = await readPeerPorts()
  if (!before.includes(local.port)) return false
  const connect = (): Promise<Connection | undefined> =>
    runtime.network.connect(remote, { timeoutMs: CONNECT_MS }).catch(unlessOfNetwork)
  const probes = await Promise.all(Array.from({ length: PROBE_COUNT }, connect))
  try {
    const added = (await readPeerPorts()).filter(port => !before.includes(port))
    return probes.every(probe => probe !== undefined && added.includes(probe.local.port))
  } finally {
    for (const probe of probes) probe?.close()
  }
}

function unlessOfNetwork(error: unknown): undefined {
  if (!(error instanceof NetworkError)) throw error
}
