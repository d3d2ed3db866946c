/** One name in the DNS may stand for several coordination servers. Its answer is that of any one. */
import { findAddresses, isLoopback, parseAddress, type Address, type Runtime } from '@baton/runtime'
import { readQuorumRule } from '@baton/server/membership'
import { isStandalone } from '../core/status/ensemble.ts'
import type { CoordinationServerFacts } from '../core/status/facts.ts'
import { configOf, isSameServer } from '../core/status/server-lists.ts'

type Resolver = Pick<Runtime, 'clock' | 'network'>

/** Returns the addresses of a name that has several. One of IPv4 and one of IPv6 are a single host. */
export async function listSharedAddresses(
  runtime: Resolver,
  { host, port }: Address,
): Promise<readonly Address[]> {
  const ips = [...new Set(await findAddresses(runtime, host))].filter(ip => !isLoopback(ip))
  const ofIpv4 = ips.filter(ip => !ip.includes(':'))
  const distinct = ofIpv4.length > 0 ? ofIpv4 : ips
  return distinct.length < 2 ? [] : distinct.toSorted().map(ip => ({ host: ip, port }))
}

/** Leaves out the servers whose names have several addresses, because such a name is no host. */
export async function withoutSharedNames(
  runtime: Resolver,
  servers: readonly CoordinationServerFacts[],
): Promise<readonly CoordinationServerFacts[]> {
  const shared = await Promise.all(
    servers.map(({ address }) => listSharedAddresses(runtime, parseAddress(address))),
  )
  return servers.filter((_, at) => shared[at]?.length === 0)
}

/**
 * True if the answers at the addresses of one name can replace the answer of that name. They cannot
 * if one server has several of the addresses, if a login works only under the name, or if the
 * addresses are those of a load balancer.
 */
export async function areSeparateServers(
  runtime: Resolver,
  servers: readonly CoordinationServerFacts[],
): Promise<boolean> {
  const isSeparate = (server: CoordinationServerFacts): boolean =>
    !isStandalone(server) &&
    server.own?.kind !== 'withheld' &&
    servers.every(other => other === server || !isSameServer(server, other))
  if (servers.length === 0 || !servers.every(isSeparate)) return false
  const hosts = servers
    .flatMap(server => [...(readQuorumRule(configOf(server) ?? '')?.servers.values() ?? [])])
    .flatMap(({ quorumAddress, clientAddress = quorumAddress }) => [
      quorumAddress.host,
      clientAddress.host,
    ])
  const ips = (
    await Promise.all([...new Set(hosts)].map(host => findAddresses(runtime, host)))
  ).flat()
  // Without a majority, no server tells its list.
  return (
    hosts.length === 0 || servers.every(({ address }) => ips.includes(parseAddress(address).host))
  )
}
