/** Compares `ha.zookeeper.quorum` with the ensemble's members. */
import { formatAddress, NetworkError, type Address, type Network } from '@baton/runtime'
import type { EnsembleMembers } from '../../core/facts/facts.ts'

/**
 * A placeholder that matches any port. It is used as the client port of an ensemble member whose
 * `server.N` line gives no client port.
 */
export const ANY_PORT = 0

export interface ChangedEnsemble {
  /**
   * The servers that `ha.zookeeper.quorum` lists, but that are no longer members of the ensemble.
   */
  readonly removed: readonly Address[]
  /** The members of the ensemble that `ha.zookeeper.quorum` does not list. */
  readonly added: readonly Address[]
}

interface ResolvedAddress extends Address {
  /** The host name and its IP addresses, because one host may be spelled in several ways. */
  readonly names: readonly string[]
}

/**
 * Compares the configured ZooKeeper servers with the current members of the ensemble. The lines of
 * a zoo.cfg may use other names than clients do, such as those of a private network. So without a
 * dynamic reconfiguration, a difference counts only if every configured server is among the members.
 */
export async function changedEnsemble(
  network: Pick<Network, 'resolve'>,
  configured: readonly Address[],
  { servers: members, isReconfigured }: EnsembleMembers,
): Promise<ChangedEnsemble> {
  const [first] = configured
  const isComparable = isReconfigured || members.length > configured.length
  if (first === undefined || !isComparable) return { removed: [], added: [] }
  const resolveAddresses = (all: readonly Address[]): Promise<readonly ResolvedAddress[]> =>
    Promise.all(all.map(async one => ({ ...one, names: await resolveAliases(network, one.host) })))
  const [ours, theirs] = await Promise.all([
    resolveAddresses(configured),
    resolveAddresses(members),
  ])
  const removed = ours.filter(one => !theirs.some(member => isSame(one, member)))
  if (removed.length > 0 && !isReconfigured) return { removed: [], added: [] }
  const added = theirs
    .filter(member => !ours.some(one => isSame(one, member)))
    .map(({ host, port }) => ({ host, port: port === ANY_PORT ? first.port : port }))
  return {
    removed,
    added: [...new Map(added.map(one => [formatAddress(one), one])).values()],
  }
}

function isSame(configured: ResolvedAddress, member: ResolvedAddress): boolean {
  const isPort = member.port === ANY_PORT || member.port === configured.port
  return isPort && member.names.some(name => configured.names.includes(name))
}

async function resolveAliases(
  network: Pick<Network, 'resolve'>,
  host: string,
): Promise<readonly string[]> {
  try {
    return [host.toLowerCase(), ...(await network.resolve(host))]
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    return [host.toLowerCase()]
  }
}
