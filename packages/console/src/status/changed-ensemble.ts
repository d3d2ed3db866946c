/** Compares `ha.zookeeper.quorum` with the ensemble's members after a dynamic reconfiguration. */
import { formatAddress, NetworkError, type Address, type Network } from '@baton/runtime'

/** Stands for the client port of a member whose `server.N` line has none. It matches any port. */
export const ANY_PORT = 0

export interface ChangedEnsemble {
  /** Servers that are configured but are no longer members. */
  readonly removed: readonly Address[]
  /** Members that are not configured. */
  readonly added: readonly Address[]
}

interface Place extends Address {
  /** The host name and its IP addresses, because one host may be spelled in several ways. */
  readonly names: readonly string[]
}

/** `members` is empty if the ensemble was never reconfigured. */
export async function changedEnsemble(
  network: Pick<Network, 'resolve'>,
  configured: readonly Address[],
  members: readonly Address[],
): Promise<ChangedEnsemble> {
  const [first] = configured
  if (first === undefined || members.length === 0) return { removed: [], added: [] }
  const resolveAddresses = (all: readonly Address[]): Promise<readonly Place[]> =>
    Promise.all(all.map(async one => ({ ...one, names: await resolveAliases(network, one.host) })))
  const [ours, theirs] = await Promise.all([
    resolveAddresses(configured),
    resolveAddresses(members),
  ])
  const added = theirs
    .filter(member => !ours.some(one => isSame(one, member)))
    .map(({ host, port }) => ({ host, port: port === ANY_PORT ? first.port : port }))
  return {
    removed: ours.filter(one => !theirs.some(member => isSame(one, member))),
    added: [...new Map(added.map(one => [formatAddress(one), one])).values()],
  }
}

function isSame(configured: Place, member: Place): boolean {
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
