import { hasLocalAddress } from '@baton/hadoop'
import { findAddresses, type Runtime } from '@baton/runtime'
import type { HostFacts } from '../core/status/facts.ts'

/**
 * Groups host names by host. It compares IP addresses, because the configuration often has several
 * names for one host.
 */
export async function groupByHost(
  runtime: Pick<Runtime, 'clock' | 'network'>,
  localAddresses: readonly string[],
  names: readonly string[],
): Promise<readonly HostFacts[]> {
  const resolve = async (name: string) => {
    // An address has brackets around an IPv6 literal.
    const ips = await findAddresses(runtime, name.replace(/^\[(.*)\]$/, '$1'))
    return { name, ips: ips.length > 0 ? ips : [name] }
  }
  const hosts: { names: string[]; ips: string[] }[] = []
  for (const { name, ips } of await Promise.all([...new Set(names)].map(resolve))) {
    const same = hosts.find(host => host.ips.some(ip => ips.includes(ip)))
    same?.names.push(name)
    for (const ip of ips) same?.ips.push(ip)
    if (same === undefined) hosts.push({ names: [name], ips: [...ips] })
  }
  return hosts.map(host => ({
    names: host.names,
    ips: [...new Set(host.ips)],
    isLocal: hasLocalAddress(host.ips, localAddresses),
  }))
}
